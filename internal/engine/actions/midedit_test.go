package actions

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestA4_OnlyARecentChangeMayBeMidEdit(t *testing.T) {
	t.Parallel()
	stored := time.Now()
	for name, c := range map[string]struct {
		// made and seen are the tracker's times of the change and of the latest snapshot, relative to stored.
		made, seen time.Duration
		want       bool
	}{
		"a recent change":                      {-time.Second, -time.Second, true},
		"an old change":                        {-10 * time.Second, -10 * time.Second, false},
		"an old change, and then a recent one": {-10 * time.Second, -time.Second, true},
		"an old change, and a later snapshot":  {-10 * time.Second, 3 * time.Second, false},
		"a tracker whose clock is ahead":       {time.Minute, time.Minute, true},
	} {
		var event trigger.Event
		event.At = stored
		event.Entry.At = stored.Add(c.made)
		require.Equal(t, c.want, mayBeMidEdit(&event, stored.Add(c.seen)), name)
	}
}
