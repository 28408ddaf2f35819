// Package servertest is shared by the tests of the API and those of a whole replica. It
// has a store whose calls can fail, two tenants, and a client that looks for secrets in
// every answer.
package servertest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"

	"github.com/triggerd/triggerd/internal/testing/enginetest/intercept"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// ErrFault is the error of a call that fails on purpose. Its text contains a secret,
// which must not reach any answer.
var ErrFault = errors.New("the database is gone (u:pw@db.internal)")

// Store wraps a store whose calls can fail. A fault before the call means that it never
// reached the database; a fault after the call means that its answer was lost. Calls
// are named by their operation, such as "CardsWrite".
type Store struct {
	trigger.Store
	mu     sync.Mutex
	before map[string]func(context.Context) error
	after  map[string]func(context.Context) error
	// unused has the calls of Fail and Lose that have not failed a call of the store yet.
	unused map[string]bool
}

// Fail makes calls of the operations fail before they reach the store, until Heal.
func (f *Store) Fail(ops ...string) {
	fault := f.fault(fmt.Sprintf("Fail(%q)", ops))
	for _, op := range ops {
		f.On(op, fault)
	}
}

// fault returns a function that fails a call. The test fails if it is never called.
func (f *Store) fault(name string) func(context.Context) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.unused == nil {
		f.unused = make(map[string]bool)
	}
	f.unused[name] = true
	return func(context.Context) error {
		f.mu.Lock()
		defer f.mu.Unlock()
		delete(f.unused, name)
		return ErrFault
	}
}

func (f *Store) checkInjected(t *testing.T) {
	t.Helper()
	if t.Skipped() {
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	for name := range f.unused {
		t.Errorf("%s injected no fault", name)
	}
}

// On sets a function to run before each call of the operation. If it returns an error,
// the call fails with that error and does not reach the store.
func (f *Store) On(op string, do func(context.Context) error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.before == nil {
		f.before = make(map[string]func(context.Context) error)
	}
	f.before[op] = do
}

// Lose makes each call of the operation take effect and then return an error.
func (f *Store) Lose(op string) {
	fault := f.fault(fmt.Sprintf("Lose(%q)", op))
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.after == nil {
		f.after = make(map[string]func(context.Context) error)
	}
	f.after[op] = fault
}

// Heal ends all faults.
func (f *Store) Heal() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.before, f.after = nil, nil
}

func (f *Store) at(ctx context.Context, points *map[string]func(context.Context) error, op string) error {
	f.mu.Lock()
	do := (*points)[op]
	f.mu.Unlock()
	if do == nil {
		return nil
	}
	return do(ctx)
}

func (f *Store) call(ctx context.Context, op string, do func() error) error {
	if err := f.at(ctx, &f.before, op); err != nil {
		return err
	}
	if err := do(); err != nil {
		return err
	}
	return f.at(ctx, &f.after, op)
}

// ask is call for operations that return a value. An error comes with the zero value.
func ask[T any](ctx context.Context, f *Store, op string, do func() (T, error)) (v T, err error) {
	err = f.call(ctx, op, func() error {
		v, err = do()
		return err
	})
	if err != nil {
		v = *new(T)
	}
	return v, err
}

func (f *Store) ClockSync(ctx context.Context) error {
	return f.call(ctx, "ClockSync", func() error { return f.Store.ClockSync(ctx) })
}

func (f *Store) CardsWrite(ctx context.Context, ws ...tracker.CardWrite) (errs []error) {
	if err := f.call(ctx, "CardsWrite", func() error { errs = f.Store.CardsWrite(ctx, ws...); return nil }); err != nil {
		return slices.Repeat([]error{err}, len(ws))
	}
	return errs
}

func (f *Store) CardPendingRemove(ctx context.Context, tenantID string, cards []*tracker.Card) error {
	return f.call(ctx, "CardPendingRemove", func() error { return f.Store.CardPendingRemove(ctx, tenantID, cards) })
}

func (f *Store) CardsGet(ctx context.Context, tenantID string, ids []string) ([]*tracker.Card, error) {
	return ask(ctx, f, "CardsGet", func() ([]*tracker.Card, error) { return f.Store.CardsGet(ctx, tenantID, ids) })
}

func (f *Store) HeadList(ctx context.Context, after string, limit int) ([]trigger.Head, error) {
	return ask(ctx, f, "HeadList", func() ([]trigger.Head, error) { return f.Store.HeadList(ctx, after, limit) })
}

func (f *Store) SeqAllocate(ctx context.Context, tenantID string, n int, lost bool) (int64, error) {
	return ask(ctx, f, "SeqAllocate", func() (int64, error) { return f.Store.SeqAllocate(ctx, tenantID, n, lost) })
}

func (f *Store) EventInsertMany(ctx context.Context, tenantID string, events []trigger.Event) error {
	return f.call(ctx, "EventInsertMany", func() error { return f.Store.EventInsertMany(ctx, tenantID, events) })
}

func (f *Store) EventFillVoids(ctx context.Context, tenantID string, seqs []int64) error {
	return f.call(ctx, "EventFillVoids", func() error { return f.Store.EventFillVoids(ctx, tenantID, seqs) })
}

func (f *Store) EventSeqsByEID(ctx context.Context, tenantID string, eids []string) (map[string]int64, error) {
	return ask(ctx, f, "EventSeqsByEID", func() (map[string]int64, error) { return f.Store.EventSeqsByEID(ctx, tenantID, eids) })
}

func (f *Store) EventList(ctx context.Context, tenantID string, after, upTo int64) ([]trigger.Event, error) {
	return ask(ctx, f, "EventList", func() ([]trigger.Event, error) { return f.Store.EventList(ctx, tenantID, after, upTo) })
}

func (f *Store) EffectGet(ctx context.Context, tenantID, effectID string) (*trigger.Effect, error) {
	return ask(ctx, f, "EffectGet", func() (*trigger.Effect, error) { return f.Store.EffectGet(ctx, tenantID, effectID) })
}

func (f *Store) EffectList(ctx context.Context, p trigger.EffectQuery) ([]trigger.Effect, error) {
	return ask(ctx, f, "EffectList", func() ([]trigger.Effect, error) { return f.Store.EffectList(ctx, p) })
}

func (f *Store) Boards() trigger.Table[tracker.Board] {
	return intercept.Table(f.Store.Boards(), f.table("Board"))
}

func (f *Store) Bots() trigger.Table[trigger.Bot] {
	return intercept.Table(f.Store.Bots(), f.table("Bot"))
}

func (f *Store) Hooks() trigger.Table[trigger.Hook] {
	return intercept.Table(f.Store.Hooks(), f.table("Hook"))
}

func (f *Store) Subscriptions() trigger.Table[trigger.Subscription] {
	return intercept.Table(f.Store.Subscriptions(), f.table("Subscription"))
}

func (f *Store) Projections() trigger.Table[trigger.Projection] {
	return intercept.Table(f.Store.Projections(), f.table("Projection"))
}

func (f *Store) Audit() trigger.Table[trigger.AuditEntry] {
	return intercept.Table(f.Store.Audit(), f.table("Audit"))
}

func (f *Store) Bulks() trigger.Table[trigger.Bulk] {
	return intercept.Table(f.Store.Bulks(), f.table("Bulk"))
}

func (f *Store) BulkRows() trigger.Table[trigger.BulkRows] {
	return intercept.Table(f.Store.BulkRows(), f.table("BulkRows"))
}

func (f *Store) HookStates() trigger.Table[trigger.HookState] {
	return intercept.Table(f.Store.HookStates(), f.table("HookState"))
}

func (f *Store) Receipts() trigger.Table[trigger.Receipt] {
	return intercept.Table(f.Store.Receipts(), f.table("Receipt"))
}

func (f *Store) Tenants() trigger.Table[trigger.Tenant] {
	return intercept.Table(f.Store.Tenants(), f.table("Tenant"))
}

func (f *Store) Tokens() trigger.Table[trigger.Token] {
	return intercept.Table(f.Store.Tokens(), f.table("Token"))
}

func (f *Store) Pauses() trigger.Table[trigger.Pause] {
	return intercept.Table(f.Store.Pauses(), f.table("Pause"))
}

// table names the calls of a table: "TenantGet" and the like.
func (f *Store) table(kind string) intercept.Do {
	return func(ctx context.Context, call, _ string, do func() error) error { return f.call(ctx, kind+call, do) }
}

func (f *Store) TokenByHash(ctx context.Context, hash string) (*trigger.Token, error) {
	return ask(ctx, f, "TokenByHash", func() (*trigger.Token, error) { return f.Store.TokenByHash(ctx, hash) })
}

func (f *Store) HeadLift(ctx context.Context, id string) (trigger.Lifted, error) {
	return ask(ctx, f, "HeadLift", func() (trigger.Lifted, error) { return f.Store.HeadLift(ctx, id) })
}

func (f *Store) HeadGet(ctx context.Context, id string) (*trigger.Head, error) {
	return ask(ctx, f, "HeadGet", func() (*trigger.Head, error) { return f.Store.HeadGet(ctx, id) })
}

func (f *Store) CardCount(ctx context.Context, tenantID, board, column string) (int, error) {
	return ask(ctx, f, "CardCount", func() (int, error) { return f.Store.CardCount(ctx, tenantID, board, column) })
}

func (f *Store) CardComments(ctx context.Context, tenantID, card string) ([]tracker.Comment, error) {
	return ask(ctx, f, "CardComments", func() ([]tracker.Comment, error) { return f.Store.CardComments(ctx, tenantID, card) })
}

func (f *Store) EventListByCard(ctx context.Context, tenantID, card string, before int64, limit int) ([]trigger.Event, error) {
	return ask(ctx, f, "EventListByCard", func() ([]trigger.Event, error) {
		return f.Store.EventListByCard(ctx, tenantID, card, before, limit)
	})
}

func (f *Store) EffectUpdateMany(ctx context.Context, rows []trigger.Effect, step trigger.Step) (int, error) {
	return ask(ctx, f, "EffectUpdateMany", func() (int, error) { return f.Store.EffectUpdateMany(ctx, rows, step) })
}

func (f *Store) CardsNamed(ctx context.Context, id string, names []tracker.CardName) ([]tracker.Card, error) {
	return ask(ctx, f, "CardsNamed", func() ([]tracker.Card, error) { return f.Store.CardsNamed(ctx, id, names) })
}

func (f *Store) CardList(ctx context.Context, p tracker.CardListParams) (tracker.CardPage, error) {
	return ask(ctx, f, "CardList", func() (tracker.CardPage, error) { return f.Store.CardList(ctx, p) })
}

// LoseOnce is Lose for the first call of the operation only.
func (f *Store) LoseOnce(op string) {
	f.Lose(op)
	f.mu.Lock()
	defer f.mu.Unlock()
	lose := f.after[op]
	lost := false
	f.after[op] = func(ctx context.Context) error {
		if lost {
			return nil
		}
		lost = true
		return lose(ctx)
	}
}
