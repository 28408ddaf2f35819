package rows

import (
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestCompiledIsBounded(t *testing.T) {
	t.Parallel()
	var c Compiled[int]
	for i := range 2 * compiledMax {
		require.Equal(t, i, c.Of(trigger.Key{TenantID: "acme", ID: strconv.Itoa(i)}, time.Time{}, func() int { return i }))
	}
	require.Equal(t, compiledMax, c.versions.Len())
}
