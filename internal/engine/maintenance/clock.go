package maintenance

import (
	"context"
	"time"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/base/loop"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// With a loop's jitter, the clock is measured every 30 seconds, and a change of
// the primary is seen within one.
const (
	clockEvery = 29 * time.Second
	epochEvery = 800 * time.Millisecond
)

// ClockWatch measures the store's clock regularly, and when its primary changes
// (W11, clocks).
type ClockWatch struct {
	*loop.Loop

	Epochs trigger.Epochs

	epoch int64
	next  time.Time // of the next measurement
}

// NewClockWatch returns a watch of the store's clock.
func NewClockWatch(epochs trigger.Epochs, log zerolog.Logger) *ClockWatch {
	w := &ClockWatch{Epochs: epochs}
	w.Loop = loop.New(loop.Config{Logger: log, Interval: epochEvery, Failed: "the database's clock could not be measured"}, w.Look)
	return w
}

// Look measures the clock if it is time to. The first call only notes the epoch:
// the clock was measured when the store was opened.
func (w *ClockWatch) Look(ctx context.Context) error {
	now := w.Epochs.Epoch()
	if w.next.IsZero() {
		w.epoch, w.next = now, time.Now().Add(clockEvery)
	}
	if now == w.epoch && time.Now().Before(w.next) {
		return nil
	}
	err := w.Epochs.ClockSync(ctx)
	w.next = time.Now().Add(clockEvery)
	if err == nil {
		w.epoch = now // after an error, measure again in the next round
	}
	return err
}
