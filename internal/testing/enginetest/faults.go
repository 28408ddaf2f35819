package enginetest

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/triggerd/triggerd/internal/testing/enginetest/intercept"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Faults is a store whose durable writes can be cut: before, as a write that
// never reached the store, or after, as one whose answer was lost.
type Faults struct {
	trigger.Store
	mu sync.Mutex
	// cut is asked at each point, "op:before" and "op:after"; the error it
	// returns is the call's.
	cut func(point string) error
	// hook, if set, runs before the op's write, outside of any lock.
	hook func(op string)
	// eids are those of the card writes tried, in order.
	eids []string
	// holdCardWrite, if set, gets a card write instead of the store: its
	// answer is the call's, and apply may be called later.
	holdCardWrite func(apply func() error) error
	// hidden seqs are in the log and can't be read yet.
	hidden map[int64]bool
	// Dead: the process's view has ended, it reads nothing more either.
	Dead bool
	// Shift is how far the engine's clock runs ahead of the store's.
	Shift time.Duration
}

// Now is the database's time as the engine is told it.
func (f *Faults) Now() time.Time {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.Store.Now().Add(f.Shift)
}

// Pass lets time pass.
func (f *Faults) Pass(d time.Duration) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.Shift += d
}

func (f *Faults) EventList(ctx context.Context, tenantID string, after, upTo int64) ([]trigger.Event, error) {
	if err := f.at("EventList:before"); err != nil {
		return nil, err
	}
	events, err := f.Store.EventList(ctx, tenantID, after, upTo)
	return slices.DeleteFunc(events, func(e trigger.Event) bool { return f.hidden[e.Seq] }), err
}

// ErrCut is the error of a call that a test has cut.
var ErrCut = errors.New("cut")

// SetCut sets the function that decides which calls fail.
func (f *Faults) SetCut(cut func(point string) error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.cut = cut
}

// SetHook sets the function that runs before each write.
func (f *Faults) SetHook(hook func(op string)) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.hook = hook
}

func (f *Faults) at(point string) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.Dead {
		return ErrCut
	}
	if f.cut == nil {
		return nil
	}
	return f.cut(point)
}

func (f *Faults) write(op string, do func() error) error {
	f.mu.Lock()
	hook := f.hook
	f.mu.Unlock()
	if hook != nil {
		hook(op)
	}
	if err := f.at(op + ":before"); err != nil {
		return err
	}
	if err := do(); err != nil {
		return err
	}
	return f.at(op + ":after")
}

// MustInject fails the test at its end if the cut never failed a call.
func MustInject(t *testing.T, what string, cut func(string) error) func(string) error {
	t.Helper()
	var injected atomic.Bool
	t.Cleanup(func() {
		if !injected.Load() {
			t.Errorf("no fault was injected at %s", what)
		}
	})
	return func(point string) error {
		err := cut(point)
		if err != nil {
			injected.Store(true)
		}
		return err
	}
}

// FailOnce fails one point once.
func FailOnce(t *testing.T, point string) func(string) error {
	t.Helper()
	return failTimes(t, point, 1)
}

// failMark has the marks of one write fail: the first attempt, and the second one.
func failMark(t *testing.T) func(string) error {
	t.Helper()
	return failTimes(t, "LaneMarkMany:before", 2)
}

func failTimes(t *testing.T, point string, n int) func(string) error {
	t.Helper()
	return MustInject(t, point, func(p string) error {
		if p != point || n == 0 {
			return nil
		}
		n--
		return ErrCut
	})
}

// DieAt lets n points pass and fails every one from then on: the process's
// view ends, the store's stays. It counts the points in *seen. Callers raise n until it is past
// the last point, so only the first point must exist.
func DieAt(t *testing.T, n int, seen *int) func(string) error {
	t.Helper()
	if n == 0 {
		return MustInject(t, "the first step", failAfter(n, seen))
	}
	return failAfter(n, seen)
}

func failAfter(n int, seen *int) func(string) error {
	return func(string) error {
		*seen++
		if *seen > n {
			return ErrCut
		}
		return nil
	}
}

// kill ends the process's view; the store's stays.
func (f *Faults) kill() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.Dead = true
}

// UnlessDead is a read that a dead process does not make.
func UnlessDead[T any](f *Faults, do func() (T, error)) (T, error) {
	f.mu.Lock()
	dead := f.Dead
	f.mu.Unlock()
	if dead {
		return *new(T), ErrCut
	}
	return do()
}

func (f *Faults) Subscriptions() trigger.Table[trigger.Subscription] {
	return intercept.Table(f.Store.Subscriptions(), f.table("Subscription"))
}

func (f *Faults) Bots() trigger.Table[trigger.Bot] {
	return intercept.Table(f.Store.Bots(), f.table("Bot"))
}

func (f *Faults) table(kind string) intercept.Do {
	return func(_ context.Context, call, _ string, do func() error) error {
		switch call {
		case "Get":
			_, err := UnlessDead(f, func() (struct{}, error) { return struct{}{}, do() })
			return err
		case "Save":
			return f.write(kind+call, do)
		}
		return do()
	}
}

// EffectList can be cut where it looks for launches of a card.
func (f *Faults) EffectList(ctx context.Context, q trigger.EffectQuery) ([]trigger.Effect, error) {
	if q.CardIDs != nil {
		if err := f.at("EffectList launches:before"); err != nil {
			return nil, err
		}
	}
	return UnlessDead(f, func() ([]trigger.Effect, error) { return f.Store.EffectList(ctx, q) })
}

func (f *Faults) ScheduleMove(ctx context.Context, s *trigger.Subscription, to trigger.ScheduleStatus) (moved bool, err error) {
	err = f.write("ScheduleMove", func() error {
		moved, err = f.Store.ScheduleMove(ctx, s, to)
		return err
	})
	return moved, err
}

func (f *Faults) LanesDue(ctx context.Context, now time.Time, limit int) ([]trigger.Lane, error) {
	return UnlessDead(f, func() ([]trigger.Lane, error) { return f.Store.LanesDue(ctx, now, limit) })
}

func (f *Faults) EffectClaim(ctx context.Context, p trigger.ClaimParams) (rows []trigger.Effect, err error) {
	err = f.write("EffectClaim", func() error {
		rows, err = f.Store.EffectClaim(ctx, p)
		return err
	})
	if err != nil {
		rows = nil
	}
	return rows, err
}

func (f *Faults) EffectReclaim(ctx context.Context, p trigger.ClaimParams) (row *trigger.Effect, err error) {
	err = f.write("EffectReclaim", func() error {
		row, err = f.Store.EffectReclaim(ctx, p)
		return err
	})
	if err != nil {
		row = nil
	}
	return row, err
}

func (f *Faults) LaneReschedule(ctx context.Context, lane trigger.Lane, due time.Time) (ok bool, err error) {
	err = f.write("LaneReschedule", func() error {
		ok, err = f.Store.LaneReschedule(ctx, lane, due)
		return err
	})
	return ok, err
}

// EffectUpdate is a point for each kind of step: "EffectUpdate consume_marked".
func (f *Faults) EffectUpdate(ctx context.Context, fence trigger.Fence, step trigger.Step) error {
	return f.write("EffectUpdate "+kindOf(step), func() error { return f.Store.EffectUpdate(ctx, fence, step) })
}

func (f *Faults) EffectUpdateMany(ctx context.Context, rows []trigger.Effect, step trigger.Step) (n int, err error) {
	err = f.write("EffectUpdateMany "+kindOf(step), func() error {
		n, err = f.Store.EffectUpdateMany(ctx, rows, step)
		return err
	})
	return n, err
}

// kindOf names a step by the fields that it sets.
func kindOf(step trigger.Step) string {
	switch {
	case step.Set["history"] != nil:
		return "decide"
	case step.Set["state"] != nil:
		return "release"
	case step.Set["told"] != nil:
		return "told"
	}
	return strings.Join(slices.Sorted(maps.Keys(step.Set)), " ")
}

func (f *Faults) CardsWrite(ctx context.Context, ws ...tracker.CardWrite) (errs []error) {
	f.mu.Lock()
	for _, w := range ws {
		if w.Event != nil {
			f.eids = append(f.eids, w.Event.EID)
		}
	}
	f.mu.Unlock()
	if hold := f.holdCardWrite; hold != nil {
		next := *ws[0].Next.Clone()
		ws[0].Next = &next
		return []error{hold(func() error { return f.Store.CardsWrite(context.WithoutCancel(ctx), ws[0])[0] })}
	}
	if err := f.write("CardsWrite", func() error { errs = f.Store.CardsWrite(ctx, ws...); return nil }); err != nil {
		return slices.Repeat([]error{err}, len(ws))
	}
	return errs
}

func (f *Faults) CardsGet(ctx context.Context, tenantID string, ids []string) ([]*tracker.Card, error) {
	if err := f.at("CardsGet:before"); err != nil {
		return nil, err
	}
	return f.Store.CardsGet(ctx, tenantID, ids)
}

func (f *Faults) CardPendingRemove(ctx context.Context, tenantID string, cards []*tracker.Card) error {
	return f.write("CardPendingRemove", func() error { return f.Store.CardPendingRemove(ctx, tenantID, cards) })
}

func (f *Faults) SeqAllocate(ctx context.Context, tenantID string, n int, lost bool) (first int64, err error) {
	err = f.write("SeqAllocate", func() error {
		first, err = f.Store.SeqAllocate(ctx, tenantID, n, lost)
		return err
	})
	return first, err
}

func (f *Faults) EventInsertMany(ctx context.Context, tenantID string, events []trigger.Event) error {
	return f.write("EventInsertMany", func() error { return f.Store.EventInsertMany(ctx, tenantID, events) })
}

func (f *Faults) EffectMaterialize(ctx context.Context, tenantID string, rows []trigger.Effect) (refs []trigger.EffectRef, err error) {
	err = f.write("EffectMaterialize", func() error {
		refs, err = f.Store.EffectMaterialize(ctx, tenantID, rows)
		return err
	})
	return refs, err
}

func (f *Faults) LaneMarkMany(ctx context.Context, marks []trigger.LaneMark) error {
	return f.write("LaneMarkMany", func() error { return f.Store.LaneMarkMany(ctx, marks) })
}

// headStep names what the tail writes to a head.
func headStep(have, next *trigger.Head) string {
	switch {
	case next.Cursor != have.Cursor:
		return "HeadAdvance"
	case next.HoleUpTo != have.HoleUpTo:
		return "HeadWatchHole"
	case next.Poison != have.Poison:
		return "HeadWatchPoison"
	}
	return "HeadDefer"
}

func (f *Faults) HeadUpdate(ctx context.Context, have, next *trigger.Head, wait time.Duration) (ok bool, err error) {
	err = f.write(headStep(have, next), func() error {
		ok, err = f.Store.HeadUpdate(ctx, have, next, wait)
		return err
	})
	return ok, err
}

func (f *Faults) EffectSettleMany(ctx context.Context, settles []trigger.Settle) (stands []bool, err error) {
	err = f.write("EffectSettleMany", func() error {
		stands, err = f.Store.EffectSettleMany(ctx, settles)
		return err
	})
	return stands, err
}

// EffectsInLines implements trigger.LineReader.
func (f *Faults) EffectsInLines(ctx context.Context, tenantID string, orderKeys []string, limit int) (map[string][]trigger.Effect, error) {
	return UnlessDead(f, func() (map[string][]trigger.Effect, error) {
		return f.Store.EffectsInLines(ctx, tenantID, orderKeys, limit)
	})
}
