package boardmongo

import (
	"strconv"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"
)

func TestOnlySeveralActiveReplicasDelayTheTail(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var s Store
		s.Overload()
		heads := make(map[string]int64)
		allocate := func(byOthers int64) {
			for i := range 100 {
				tenant := strconv.Itoa(i)
				_, _, end := s.seqs.begin(tenant, 1)
				heads[tenant] += byOthers + 1
				end(heads[tenant])
			}
		}
		allocate(50)
		require.Zero(t, s.SharingDelay(), "the others wrote before this replica began")
		allocate(1)
		require.Positive(t, s.SharingDelay())
		allocate(0)
		require.Zero(t, s.SharingDelay(), "the others stand by")
	})
}
