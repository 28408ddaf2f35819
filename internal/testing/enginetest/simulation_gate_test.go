package enginetest

import (
	"cmp"
	"context"
	"fmt"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/triggerd/triggerd/internal/testing/enginetest/intercept"
	"github.com/triggerd/triggerd/internal/testing/enginetest/scan"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// gate stops each call to a shared store, and each request to a bot, until the simulation says
// what becomes of it. It lets one through at a time, so that a seed repeats a history.
type gate struct {
	mu    sync.Mutex
	calls []*gated
	turn  int // counts what was let through
	// one is held while a call takes effect.
	one  sync.Mutex
	late []*lateWrite
	// injected counts the calls that failed on purpose.
	injected atomic.Int64
	// scans makes the reads of due work repeat and miss what is written while they wait at the gate.
	scans scan.Injector
	// saved is when each subscription was last changed.
	saved map[string]time.Time
	// chains is nil unless the store chains writes.
	chains *chainCuts
}

// gated is a call that waits at the gate.
type gated struct {
	of      *view
	name    string
	writes  bool
	since   time.Time
	until   time.Time // when a slow one may go on
	verdict chan verdict
	turn    int // in which it came
	// by is the number of the goroutine that reads, and parent that of the one that started it. Of those
	// that one goroutine starts, the first has the lowest.
	parent, by int
}

// goroutine returns the numbers of the calling goroutine's parent and of itself.
func goroutine() (parent, n int) {
	const createdIn = " in goroutine "
	stack := string(debug.Stack())
	_, _ = fmt.Sscanf(stack, "goroutine %d", &n)
	_, _ = fmt.Sscanf(stack[max(0, strings.LastIndex(stack, createdIn)):], createdIn+"%d", &parent)
	return parent, n
}

// polls reports whether the call begins a round of a loop. Loops make no pauses in a simulation, but
// begin one round in each tick.
func (c *gated) polls() bool {
	return c.name == "HeadsDirty" || c.name == "LanesDue" || c.name == "SchedulesDue"
}

// works reports whether the call changes more than a hint.
func (c *gated) works() bool {
	return c.writes && !strings.HasPrefix(c.name, "Lane") && !strings.HasPrefix(c.name, "Replica")
}

func (g *gate) remove(c *gated) (was bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	n := len(g.calls)
	g.calls = slices.DeleteFunc(g.calls, func(o *gated) bool { return o == c })
	return len(g.calls) < n
}

// waiting returns the calls that the filter selects, in an order that does not depend on which of
// them came first.
func (g *gate) waiting(selects func(c *gated) bool) []*gated {
	g.mu.Lock()
	defer g.mu.Unlock()
	var out []*gated
	for _, c := range g.calls {
		if selects(c) {
			out = append(out, c)
		}
	}
	slices.SortStableFunc(out, func(a, b *gated) int {
		return cmp.Or(strings.Compare(a.of.name, b.of.name), strings.Compare(a.name, b.name), cmp.Compare(a.turn, b.turn),
			cmp.Compare(a.parent, b.parent), cmp.Compare(a.by, b.by))
	})
	return out
}

// view is a shared store as one process sees it.
type view struct {
	trigger.Store
	*gate
	name string
	// off is how far the process is wrong about the database's time.
	off time.Duration
	// epoch is what the process knows of the database's primary.
	epoch int64
	// lastClaim has the latest claim that got a row, by lane.
	lastClaim sync.Map
	dead      chan struct{} // closed when the process dies
}

var _ trigger.Store = (*view)(nil)

// tick is the time between two rounds of a process. What happens between two ticks takes no time.
const tick = time.Second

func (v *view) Now() time.Time {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.Store.Now().Truncate(tick).Add(v.off)
}

func (v *view) Epoch() int64 {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.epoch
}

func (v *view) ClockSync(ctx context.Context) error {
	return v.call(ctx, "ClockSync", false, func() error {
		v.mu.Lock()
		defer v.mu.Unlock()
		if v.off.Abs() > tick {
			v.off = 0
			v.epoch++ // it was another primary, or the machine has slept
		}
		return nil
	})
}

// personKey has the name of the person in whose name a call is made.
type personKey struct{}

// call makes a call when the simulation lets it through.
func (v *view) call(ctx context.Context, name string, writes bool, do func() error) error {
	return v.answer(ctx, name, writes, 0, do)
}

// answer is a call that takes some time.
func (v *view) answer(ctx context.Context, name string, writes bool, takes time.Duration, do func() error) error {
	select {
	case <-v.dead: // its goroutines come to an end, and take their time
		time.Sleep(tick)
		return errDead
	default:
	}
	person, ok := ctx.Value(personKey{}).(string)
	if ok {
		name = person + " " + name
	}
	c := &gated{of: v, name: name, writes: writes, since: time.Now(), until: time.Now().Add(takes), verdict: make(chan verdict, 1)}
	if !writes && !ok && !c.polls() {
		c.parent, c.by = goroutine()
	}
	v.mu.Lock()
	c.turn = v.turn
	v.calls = append(v.calls, c)
	v.mu.Unlock()
	// Whoever gives up waits too: if several do, their order is the same in each run.
	said := <-c.verdict
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case said == failed:
		v.injected.Add(1)
		return errInjected
	case said == delayed:
		v.mu.Lock()
		defer v.mu.Unlock()
		v.late = append(v.late, &lateWrite{name: v.name + " " + name, parts: []func() error{func() error {
			if strings.Contains(name, "SubscriptionSave") && time.Since(c.since) > trigger.StoreTimeoutDefault {
				return errInjected // fsck takes for granted that a subscription is saved within this time
			}
			return do()
		}}})
		v.injected.Add(1)
		return errInjected
	}
	v.one.Lock()
	defer v.one.Unlock()
	if err := do(); err != nil {
		return err
	}
	if said == lost {
		v.injected.Add(1)
		return errInjected
	}
	return nil
}

// sorted puts in order what a store returns in any.
func sorted[T any](id func(v T) string) func(all []T, err error) ([]T, error) {
	return func(all []T, err error) ([]T, error) {
		slices.SortStableFunc(all, func(a, b T) int { return strings.Compare(id(a), id(b)) })
		return all, err
	}
}

func gatedCall[T any](ctx context.Context, v *view, name string, writes bool, do func() (T, error)) (T, error) {
	var out T
	err := v.call(ctx, name, writes, func() (err error) {
		out, err = do()
		return err
	})
	if err != nil {
		return *new(T), err
	}
	return out, nil
}

// gatedScan is a read that begins when it arrives at the gate, and ends when it is let through.
func gatedScan[T any](ctx context.Context, v *view, name string, index scan.Index[T], limit int, read func() ([]T, error)) ([]T, error) {
	v.one.Lock()
	first, _ := read() // the second read reports an error
	v.one.Unlock()
	return gatedCall(ctx, v, name, false, func() ([]T, error) {
		last, err := read()
		return index.Merge(&v.scans, first, last, limit), err
	})
}

func (v *view) table(kind string) intercept.Do {
	return func(ctx context.Context, call, id string, do func() error) error {
		return v.call(ctx, strings.TrimSpace(kind+call+" "+id), call == "Save" || call == "Delete", do)
	}
}

func (v *view) Subscriptions() trigger.Table[trigger.Subscription] {
	return intercept.Table(v.Store.Subscriptions(), func(ctx context.Context, call, id string, do func() error) error {
		return v.table("Subscription")(ctx, call, id, func() error {
			err := do()
			if call == "Save" && err == nil {
				v.saved[id] = time.Now()
			}
			return err
		})
	})
}

func (v *view) Bots() trigger.Table[trigger.Bot] {
	return intercept.Table(v.Store.Bots(), v.table("Bot"))
}

func (v *view) Boards() trigger.Table[tracker.Board] {
	return intercept.Table(v.Store.Boards(), v.table("Board"))
}

func (v *view) Pauses() trigger.Table[trigger.Pause] {
	return intercept.Table(v.Store.Pauses(), v.table("Pause"))
}

func (v *view) Replicas() trigger.Table[trigger.Replica] {
	return intercept.Table(v.Store.Replicas(), v.table("Replica"))
}

func (v *view) SubscriptionRefs(ctx context.Context, tenantID string) ([]trigger.SubscriptionRef, error) {
	return gatedScan(ctx, v, "SubscriptionRefs", scan.Refs, 0, func() ([]trigger.SubscriptionRef, error) { return v.Store.SubscriptionRefs(ctx, tenantID) })
}

func (v *view) CardsGet(ctx context.Context, tenantID string, ids []string) ([]*tracker.Card, error) {
	return gatedCall(ctx, v, fmt.Sprint("CardsGet ", ids), false, func() ([]*tracker.Card, error) { return v.Store.CardsGet(ctx, tenantID, ids) })
}

func (v *view) CardsWrite(ctx context.Context, ws ...tracker.CardWrite) (errs []error) {
	name := []string{"CardsWrite"}
	lives := make([]int, len(ws))
	v.one.Lock()
	for i := range ws {
		ws[i].Next = ws[i].Next.Clone()
		name = append(name, fmt.Sprintf("%s@%d", ws[i].Next.ID, ws[i].Next.Rev))
		if e := ws[i].Event; e != nil {
			name = append(name, fmt.Sprintf("%s by %s", e.Kind, e.Actor.ID))
		}
		lives[i] = v.under().ledger.buried[ws[i].Next.ID]
	}
	v.one.Unlock()
	err := v.call(ctx, strings.Join(name, " "), true, func() error {
		for i, w := range ws {
			if w.PrevRev == 0 && lives[i] != v.under().ledger.buried[w.Next.ID] {
				return tracker.ErrConflict // as in stepped.cardWrite
			}
		}
		errs = v.Store.CardsWrite(context.WithoutCancel(ctx), ws...)
		return nil
	})
	if err != nil {
		return slices.Repeat([]error{err}, len(ws))
	}
	return errs
}

// under returns the store that the processes share.
func (v *view) under() *stepped { return v.Store.(*stepped) }

func (v *view) CardPendingRemove(ctx context.Context, tenantID string, cards []*tracker.Card) error {
	name := []string{"CardPendingRemove"}
	for i, card := range cards {
		name = append(name, fmt.Sprintf("%s (%d)", card.ID, len(card.Pending)))
		cards[i] = card.Clone()
	}
	return v.call(ctx, strings.Join(name, " "), true, func() error { return v.Store.CardPendingRemove(ctx, tenantID, cards) })
}

func (v *view) CardsPending(ctx context.Context, before time.Time, limit int) ([]tracker.PendingCard, error) {
	return gatedScan(ctx, v, "CardsPending", scan.PendingCards, limit, func() ([]tracker.PendingCard, error) { return v.Store.CardsPending(ctx, before, limit) })
}

func (v *view) CardPendingTouch(ctx context.Context, p tracker.PendingCard, now time.Time) (bool, error) {
	return gatedCall(ctx, v, "CardPendingTouch "+p.CardID, true, func() (bool, error) { return v.Store.CardPendingTouch(ctx, p, now) })
}

func (v *view) SeqAllocate(ctx context.Context, tenantID string, n int, lost bool) (int64, error) {
	return gatedCall(ctx, v, fmt.Sprint("SeqAllocate ", n), true, func() (int64, error) { return v.Store.SeqAllocate(ctx, tenantID, n, lost) })
}

func (v *view) EventInsertMany(ctx context.Context, tenantID string, events []trigger.Event) error {
	events = slices.Clone(events)
	return v.call(ctx, fmt.Sprintf("EventInsertMany %d to %d", events[0].Seq, events[len(events)-1].Seq), true, func() error {
		return v.Store.EventInsertMany(ctx, tenantID, events)
	})
}

func (v *view) EventFillVoids(ctx context.Context, tenantID string, seqs []int64) error {
	return v.call(ctx, fmt.Sprint("EventFillVoids ", seqs), true, func() error { return v.Store.EventFillVoids(ctx, tenantID, seqs) })
}

func (v *view) EventRefs(ctx context.Context, tenantID string, after, upTo int64, limit int) ([]trigger.EventRef, error) {
	return gatedCall(ctx, v, "EventRefs", false, func() ([]trigger.EventRef, error) { return v.Store.EventRefs(ctx, tenantID, after, upTo, limit) })
}

func (v *view) EventList(ctx context.Context, tenantID string, after, upTo int64) ([]trigger.Event, error) {
	return gatedCall(ctx, v, "EventList", false, func() ([]trigger.Event, error) { return v.Store.EventList(ctx, tenantID, after, upTo) })
}

func (v *view) EventSeqsByEID(ctx context.Context, tenantID string, eids []string) (map[string]int64, error) {
	return gatedCall(ctx, v, "EventSeqsByEID", false, func() (map[string]int64, error) { return v.Store.EventSeqsByEID(ctx, tenantID, eids) })
}

func (v *view) HeadGet(ctx context.Context, tenantID string) (*trigger.Head, error) {
	return gatedCall(ctx, v, "HeadGet", false, func() (*trigger.Head, error) { return v.Store.HeadGet(ctx, tenantID) })
}

func (v *view) HeadsDirty(ctx context.Context, now time.Time, limit int) ([]trigger.Head, error) {
	return gatedScan(ctx, v, "HeadsDirty", scan.Heads, limit, func() ([]trigger.Head, error) { return v.Store.HeadsDirty(ctx, now, limit) })
}

func (v *view) HeadLift(ctx context.Context, tenantID string) (trigger.Lifted, error) {
	return gatedCall(ctx, v, "HeadLift", true, func() (trigger.Lifted, error) { return v.Store.HeadLift(ctx, tenantID) })
}

func (v *view) HeadUpdate(ctx context.Context, have, next *trigger.Head, wait time.Duration) (bool, error) {
	h, n := *have, *next
	return gatedCall(ctx, v, fmt.Sprintf("%s from %d to %d", headStep(have, next), have.Cursor, max(next.Cursor, next.HoleUpTo)), true, func() (bool, error) {
		return v.Store.HeadUpdate(ctx, &h, &n, wait)
	})
}

func (v *view) EffectMaterialize(ctx context.Context, tenantID string, rows []trigger.Effect) ([]trigger.EffectRef, error) {
	rows = slices.Clone(rows)
	return gatedCall(ctx, v, "EffectMaterialize "+rowIDs(rows), true, func() ([]trigger.EffectRef, error) { return v.Store.EffectMaterialize(ctx, tenantID, rows) })
}

func rowIDs(rows []trigger.Effect) string {
	ids := make([]string, len(rows))
	for i := range rows {
		ids[i] = rows[i].ID
	}
	slices.Sort(ids)
	return strings.Join(ids, " ")
}

// EffectClaim claims one row at a time, so that its worker's goroutines do one thing at a time.
func (v *view) EffectClaim(ctx context.Context, p trigger.ClaimParams) ([]trigger.Effect, error) {
	p.Limit = min(p.Limit, 1)
	return gatedCall(ctx, v, "EffectClaim "+p.Lane, true, func() ([]trigger.Effect, error) {
		if last, _ := v.lastClaim.Load(p.Lane); last == p.ClaimID { // a bot with slots gets its rows by several calls
			return nil, nil
		}
		rows, err := v.Store.EffectClaim(ctx, p)
		if len(rows) > 0 {
			v.lastClaim.Store(p.Lane, p.ClaimID)
		}
		return rows, err
	})
}

func (v *view) EffectReclaim(ctx context.Context, p trigger.ClaimParams) (*trigger.Effect, error) {
	return gatedCall(ctx, v, "EffectReclaim "+p.Lane, true, func() (*trigger.Effect, error) { return v.Store.EffectReclaim(ctx, p) })
}

func (v *view) EffectSettleMany(ctx context.Context, settles []trigger.Settle) ([]bool, error) {
	settles = slices.Clone(settles)
	name := make([]string, len(settles))
	for i := range settles {
		name[i] = fmt.Sprintf(" %s %s %s", settles[i].EffectID, settles[i].To, settles[i].Outcome)
	}
	slices.Sort(name)
	return gatedCall(ctx, v, "EffectSettleMany"+strings.Join(name, ""), true, func() ([]bool, error) { return v.Store.EffectSettleMany(ctx, settles) })
}

func (v *view) EffectUpdate(ctx context.Context, f trigger.Fence, step trigger.Step) error {
	return v.call(ctx, "EffectUpdate "+f.EffectID+" "+kindOf(step), true, func() error { return v.Store.EffectUpdate(ctx, f, step) })
}

func (v *view) EffectUpdateMany(ctx context.Context, rows []trigger.Effect, step trigger.Step) (int, error) {
	rows = slices.Clone(rows)
	return gatedCall(ctx, v, "EffectUpdateMany "+rowIDs(rows)+" "+kindOf(step), true, func() (int, error) { return v.Store.EffectUpdateMany(ctx, rows, step) })
}

func (v *view) EffectGet(ctx context.Context, tenantID, id string) (*trigger.Effect, error) {
	return gatedCall(ctx, v, "EffectGet "+id, false, func() (*trigger.Effect, error) { return v.Store.EffectGet(ctx, tenantID, id) })
}

func (v *view) EffectList(ctx context.Context, q trigger.EffectQuery) ([]trigger.Effect, error) {
	return gatedCall(ctx, v, strings.TrimSpace("EffectList "+q.EventID+q.SubscriptionID), false, func() ([]trigger.Effect, error) { return v.Store.EffectList(ctx, q) })
}

func (v *view) EffectsHeld(ctx context.Context) ([]trigger.SubscriptionKey, error) {
	return gatedCall(ctx, v, "EffectsHeld", false, func() ([]trigger.SubscriptionKey, error) {
		return sorted(func(k trigger.SubscriptionKey) string { return k.SubscriptionID })(v.Store.EffectsHeld(ctx))
	})
}

func (v *view) EffectsUnannounced(ctx context.Context, due time.Time, limit int) ([]trigger.Effect, error) {
	return gatedScan(ctx, v, "EffectsUnannounced", scan.Unannounced, limit, func() ([]trigger.Effect, error) {
		return sorted(func(e trigger.Effect) string { return e.ID })(v.Store.EffectsUnannounced(ctx, due, limit))
	})
}

func (v *view) EffectNextDue(ctx context.Context, tenantID, lane string) (due time.Time, ok bool, err error) {
	return scan.NextDue(gatedScan(ctx, v, "EffectNextDue "+lane, scan.Live, 0, func() ([]trigger.Effect, error) {
		return scan.LiveRows(ctx, v.Store, tenantID, lane)
	}))
}

func (v *view) LaneMarkMany(ctx context.Context, marks []trigger.LaneMark) error {
	lanes := make([]string, len(marks))
	for i := range marks {
		lanes[i] = marks[i].Lane
	}
	slices.Sort(lanes)
	return v.call(ctx, fmt.Sprint("LaneMarkMany ", lanes), true, func() error { return v.Store.LaneMarkMany(ctx, marks) })
}

func (v *view) LanesDue(ctx context.Context, now time.Time, limit int) ([]trigger.Lane, error) {
	return gatedScan(ctx, v, "LanesDue", scan.Lanes, limit, func() ([]trigger.Lane, error) {
		return sorted(func(l trigger.Lane) string { return l.DueAt.Format(time.RFC3339Nano) + l.Lane })(v.Store.LanesDue(ctx, now, limit))
	})
}

func (v *view) LaneReschedule(ctx context.Context, lane trigger.Lane, due time.Time) (bool, error) {
	return gatedCall(ctx, v, "LaneReschedule "+lane.Lane, true, func() (bool, error) { return v.Store.LaneReschedule(ctx, lane, due) })
}

func (v *view) LanesLate(ctx context.Context) ([]trigger.LaneMark, error) {
	return gatedCall(ctx, v, "LanesLate", false, func() ([]trigger.LaneMark, error) {
		return sorted(func(m trigger.LaneMark) string { return m.Lane })(v.Store.LanesLate(ctx))
	})
}

func (v *view) SchedulesDue(ctx context.Context, now time.Time, limit int) ([]trigger.SubscriptionKey, error) {
	return gatedCall(ctx, v, "SchedulesDue", false, func() ([]trigger.SubscriptionKey, error) {
		return sorted(func(k trigger.SubscriptionKey) string { return k.SubscriptionID })(v.Store.SchedulesDue(ctx, now, limit))
	})
}

func (v *view) ScheduleMove(ctx context.Context, s *trigger.Subscription, to trigger.ScheduleStatus) (bool, error) {
	return gatedCall(ctx, v, "ScheduleMove "+s.ID, true, func() (bool, error) { return v.Store.ScheduleMove(ctx, s, to) })
}
