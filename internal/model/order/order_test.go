package order

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/triggerd/triggerd/pkg/tracker"
)

func TestCompare(t *testing.T) {
	t.Parallel()
	early, late := time.Unix(100, 0), time.Unix(101, 0)
	for name, c := range map[string]struct {
		a, b Position
		want Result
	}{
		"times":                   {Position{At: early}, Position{At: late}, Before},
		"one second":              {Position{At: early}, Position{At: early}, Unknown},
		"an entry is dated late":  {Position{At: late, Entry: 1}, Position{At: early, Entry: 2}, Before},
		"a webhook is dated late": {Position{At: early, Delivery: 2}, Position{At: late, Delivery: 1}, After},
		"one entry":               {Position{At: early, Entry: 1}, Position{At: late, Entry: 1}, Same},
		"an entry and a webhook":  {Position{At: early, Entry: 1}, Position{At: early, Delivery: 2}, Unknown},
	} {
		assert.Equal(t, c.want, Compare(c.a, c.b), name)
	}
	assert.Equal(t, Unknown, OfEntries(tracker.Entry{At: early, Seq: 1}, tracker.Entry{At: early, Seq: deliveryMin}))
	assert.Equal(t, Before, OfEntries(tracker.Entry{At: early, Seq: deliveryMin + 1}, tracker.Entry{At: late, Seq: deliveryMin}))
}
