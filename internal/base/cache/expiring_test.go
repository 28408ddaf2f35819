package cache

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestExpiringReadsAgainAfterAnErrorOrItsTime(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var e Expiring[string, int]
		reads := 0
		read := func(failure error) int {
			value, err := e.Read("key", time.Second, 1, func() (int, error) {
				reads++
				return reads, failure
			})
			require.ErrorIs(t, err, failure)
			return value
		}
		require.Zero(t, read(errors.New("the read failed")))
		require.Equal(t, 2, read(nil))
		time.Sleep(time.Second - 1)
		require.Equal(t, 2, read(nil))
		time.Sleep(time.Nanosecond)
		require.Equal(t, 3, read(nil))
	})
}
