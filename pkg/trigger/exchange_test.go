package trigger_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestExchangesWith_KeepsFiveFailuresAndOneSuccess(t *testing.T) {
	t.Parallel()
	var row trigger.Effect
	for i, result := range "--+---++-" {
		row.Exchanges = row.ExchangesWith(&trigger.Exchange{Attempt: i, Accepted: result == '+'})
	}
	var kept []int
	for _, x := range row.Exchanges {
		kept = append(kept, x.Attempt)
	}
	require.Equal(t, []int{1, 3, 4, 5, 7, 8}, kept)
}
