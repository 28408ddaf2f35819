package scenarios_test

import (
	"bytes"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// TestW11_TheClockIsMeasuredWhenThePrimaryChanges: within a second.
func TestW11_TheClockIsMeasuredWhenThePrimaryChanges(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		store := &enginetest.ClockedStore{Store: boardmem.New()}
		clock := engine.New(engine.Params{Store: store, Logger: zerolog.Nop()}).Clock
		require.NoError(t, clock.Start(t.Context()))
		defer clock.Stop()
		time.Sleep(10 * time.Second) // of the bubble's clock
		require.Zero(t, store.Syncs.Load())
		store.CurrentEpoch.Add(1)
		time.Sleep(2 * time.Second)
		require.EqualValues(t, 1, store.Syncs.Load())
		time.Sleep(10 * time.Second)
		require.EqualValues(t, 1, store.Syncs.Load())
	})
}

// TestW11_TheClockIsMeasuredAgain: as long as the replica runs, whatever comes
// of one measurement.
func TestW11_TheClockIsMeasuredAgain(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		store := &enginetest.ClockedStore{Store: boardmem.New(), Err: errors.New("no answer")}
		logs := new(bytes.Buffer)
		clock := engine.New(engine.Params{Store: store, Logger: zerolog.New(logs)}).Clock
		require.NoError(t, clock.Start(t.Context()))
		time.Sleep(5*time.Minute + time.Second) // of the bubble's clock
		require.GreaterOrEqual(t, store.Syncs.Load(), int32(10))
		clock.Stop()
		require.Contains(t, logs.String(), "the database's clock could not be measured")
	})
}
