package loop

import (
	"bytes"
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"
)

// A panic in a round is logged and does not end the loop.
func TestLoop_APanicEndsOneRound(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		logs, rounds := new(bytes.Buffer), 0
		loop := New(Config{Interval: time.Second, Failed: "a round failed", Logger: zerolog.New(logs)},
			func(context.Context) error {
				if rounds++; rounds == 1 {
					panic("damaged")
				}
				return nil
			},
		)
		require.NoError(t, loop.Start(t.Context()))
		time.Sleep(10 * time.Second)
		loop.Stop()
		require.Greater(t, rounds, 5)
		require.Contains(t, logs.String(), "panic: damaged")
	})
}

func TestLoop_RestsAfterABacklogButNotAfterAFailover(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const fast, slow, timeout = time.Millisecond, 3 * time.Second, 10 * time.Second
		rounds := []time.Duration{fast, timeout, timeout, slow, fast, slow, slow, fast}
		var rested []bool
		ended := time.Now()
		loop := New(Config{Interval: time.Second, Rests: true}, func(ctx context.Context) error {
			if len(rested) == len(rounds) {
				<-ctx.Done()
				return nil
			}
			took := rounds[len(rested)]
			rested = append(rested, time.Since(ended) > 2*time.Second)
			time.Sleep(took)
			ended = time.Now()
			if took == timeout {
				return context.DeadlineExceeded
			}
			return nil
		})
		require.NoError(t, loop.Start(t.Context()))
		time.Sleep(time.Hour)
		loop.Stop()
		require.Equal(t, []bool{false, false, false, false, false, false, false, true}, rested)
	})
}
