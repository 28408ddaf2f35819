package rows

import (
	"context"
	"time"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/base/batch"
	"github.com/triggerd/triggerd/internal/base/task"
	"github.com/triggerd/triggerd/internal/store/storeports"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Settler settles rows in batches: settles that arrive while a command is under way are
// sent together with the next one. Each caller waits for its own result, so the number of
// waiting settles is bounded by the worker.
type Settler struct {
	outbox  trigger.EffectOutbox
	lanes   trigger.Lanes
	timeout time.Duration // of one command
	log     zerolog.Logger
	group   batch.Group[*SettleRequest, bool]
}

// SettleRequest is a settle that waits to be sent.
type SettleRequest struct {
	trigger.Settle
	Lane     string
	Deadline time.Time       // no retry begins later
	Hurry    <-chan struct{} // when closed, don't pause between retries, and stop soon
	// Patient is set if the settle may wait for others (CanWait).
	Patient bool
}

// CanWait reports whether a settle ends a launch that holds up no other, and that needs no person if the settle is lost.
func CanWait(row *trigger.Effect, s *trigger.Settle) bool {
	holdsUpOthers := row.OrderKey != "" || row.Slot != "" || s.FreesSlot || len(row.Consume) > 0
	repeatable := row.Replay != trigger.ReplayUnsafe
	return row.Job() == trigger.JobLaunch && s.To == trigger.StateDone && repeatable && !holdsUpOthers
}

// NewSettler returns a settler whose commands have the given timeout.
func NewSettler(outbox trigger.EffectOutbox, lanes trigger.Lanes, timeout time.Duration, log zerolog.Logger) *Settler {
	s := &Settler{outbox: outbox, lanes: lanes, timeout: timeout, log: log}
	pace := batch.Pace{PerCall: 8, Max: batch.MaxWait, Enough: 50} // only a launch behind an order, a limit or a label waits for a settle
	s.group.Delay = func() time.Duration { return s.group.Load.Delay(pace) }
	return s
}

// Settle sends a settle and reports whether the store applied it. After an error it retries
// until the request's Deadline. Sending the same settle twice is safe (W2, fencing). ctx must never end.
func (s *Settler) Settle(ctx context.Context, r *SettleRequest) (bool, error) {
	if r.Patient && storeports.Chains(s.outbox) != nil {
		ctx = batch.WithPatience(ctx, batch.MaxWait)
	}
	applied, err := s.group.Do(ctx, "", r.TenantID, r, s.sendCalls)
	if err != nil {
		return s.retry(r, err)
	}
	return applied, nil
}

func (s *Settler) sendCalls(ctx context.Context, calls []*batch.Call[*SettleRequest, bool]) error {
	requests := make([]*SettleRequest, len(calls))
	for i, c := range calls {
		requests[i] = c.In
	}
	applied, err := s.send(ctx, requests)
	for i := range applied {
		calls[i].Out = applied[i]
	}
	return err
}

// retry sends a settle that has failed with err until it succeeds or its deadline has passed. It shares no
// command, because the store may reject the command because of this row.
func (s *Settler) retry(r *SettleRequest, err error) (bool, error) {
	for pause := 50 * time.Millisecond; ; pause = min(2*pause, 2*time.Second) {
		last := false
		select {
		case <-r.Hurry:
			last = true
		default:
		}
		if time.Now().Add(pause).After(r.Deadline) {
			return false, err
		}
		if !last {
			select {
			case <-time.After(pause):
			case <-r.Hurry:
			}
		}
		var applied []bool
		if applied, err = s.send(context.Background(), []*SettleRequest{r}); err == nil {
			return applied[0], nil
		}
		if last {
			return false, err
		}
	}
}

// send settles rows with one command, and reports which settles were applied.
func (s *Settler) send(ctx context.Context, requests []*SettleRequest) ([]bool, error) {
	ctx, cancel := context.WithTimeout(ctx, s.timeout)
	defer cancel()
	settles := make([]trigger.Settle, len(requests))
	for i, r := range requests {
		settles[i] = r.Settle
	}
	var applied []bool
	err := task.Run(&s.log, func() (err error) { // the result of an attempt must survive a panic
		if applied, err = s.outbox.EffectSettleMany(ctx, settles); err == nil {
			s.markLanes(requests, applied)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	return applied, nil
}

// markLanes marks the lanes of rows that are pending again. After an error the lane sweeper
// marks them.
func (s *Settler) markLanes(requests []*SettleRequest, applied []bool) {
	marks := LaneMarks{}
	for i, r := range requests {
		if applied[i] && r.To == trigger.StatePending {
			marks.Due(r.TenantID, r.Lane, r.NotBefore)
		}
		if applied[i] && r.FreesSlot {
			marks.Due(r.TenantID, r.Lane, r.At)
		}
	}
	if len(marks) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), s.timeout)
	defer cancel()
	if err := MarkLanes(ctx, s.lanes, marks.List()...); err != nil {
		s.log.Warn().Err(err).Int("lanes", len(marks)).Msg("worker: lanes of effects that will be retried could not be marked; the lane sweeper will mark them")
	}
}
