package engine_test

import (
	"context"
	"runtime"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// A replica's heartbeat reads the gauges. Only the race detector shows an unguarded read.
func TestStartStopWhileGaugesAreRead(t *testing.T) {
	t.Parallel()
	worker := setup(t, 0, nil).worker
	reading, stopReading := context.WithCancel(t.Context())
	var reader sync.WaitGroup
	defer reader.Wait()
	defer stopReading()
	reader.Go(func() {
		for reading.Err() == nil {
			worker.Gauges()
			runtime.Gosched()
		}
	})
	for slots := 1; slots <= 200; slots++ {
		worker.Slots = slots
		require.NoError(t, worker.Start(t.Context()))
		worker.Stop()
		require.Equal(t, engine.WorkerGauges{Free: slots}, worker.Gauges())
	}
}
