package enginetest

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/engine/outsiders"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

var (
	outsider = tracker.Account{Login: "eve", Presumed: tracker.Outsider}
	trusted  = tracker.Account{Login: "max", Presumed: tracker.Trusted}
)

// openedBy creates an outsider's card with the label "agent", by an event of the account.
func openedBy(account tracker.Account) tracker.Changer {
	return func(*tracker.Card, time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		return &tracker.Card{BoardID: "b1", ColumnID: "open", Title: "First", Labels: []string{"agent"}, Author: outsider},
			&tracker.BoardEvent{Kind: tracker.KindCreated, Actor: Mona, ToColumn: "open", Account: account}, nil
	}
}

// openedAndApproved is openedBy a trusted account, with an approval of the first text.
func openedAndApproved(card *tracker.Card, now time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
	card, event, err := openedBy(trusted)(card, now)
	card.Approvals = []tracker.Approval{{Rev: 1}}
	return card, event, err
}

func authorEdits(card *tracker.Card, now time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
	card.Title += "!"
	card.AuthorEdit = tracker.TextEdit{Rev: card.Rev + 1, At: now}
	return card, &tracker.BoardEvent{Kind: tracker.KindEdited, Actor: Mona, Account: outsider}, nil
}

// onLookUp is a trigger.TrustChecker that calls the function, and confirms what was presumed.
type onLookUp func()

func (f onLookUp) Trust(_ context.Context, _ string, a tracker.Account) (tracker.Trust, error) {
	f()
	return a.Presumed, nil
}

// settled lets the replica work, and returns the first row.
func (r *Replica) settled(t *testing.T) trigger.Effect {
	t.Helper()
	Pass(time.Second)
	return r.Rows(t, Tenant)[0]
}

func (r *Replica) releaseAt(t *testing.T, row trigger.Effect, cardRev int64) {
	t.Helper()
	_, err := r.Dead.Decide(t.Context(), trigger.Decision{
		TenantID: Tenant, EffectID: row.ID, Action: trigger.ActionRelease, By: "mona", CardRev: cardRev,
	})
	require.NoError(t, err)
}

func TestW15_AnEditDuringAnAttemptKeepsTheLabel(t *testing.T) {
	Virtual(t, AcceptsAll, func(t *testing.T, r *Replica) {
		r.ReportingBot(t, "bot", SilentAfterAMinute)
		r.Subscribe(t, Tenant, "s1", "bot", "agent", func(s *trigger.Subscription) { s.Consume = []string{"agent"} })
		r.Worker.Evaluator.Trust = onLookUp(sync.OnceFunc(func() { r.Change(t, Tenant, "c1", authorEdits) }))
		r.StartCore(t)
		r.Change(t, Tenant, "c1", openedAndApproved)
		row := r.settled(t)
		require.Equal(t, trigger.ReasonOutsiderEdit, row.Reason)
		require.False(t, row.ConsumeMarked)
	})
}

// Also for a pull bot, whose lane no worker serves.
func TestW15_ApprovalIsRequestedAfterScreening(t *testing.T) {
	Virtual(t, AcceptsAll, func(t *testing.T, r *Replica) {
		r.ReportingBot(t, "bot", Pulls)
		r.Subscribe(t, Tenant, "s1", "bot", "agent", func(s *trigger.Subscription) { s.Approve = true })
		r.StartCore(t)
		r.Change(t, Tenant, "c1", openedAndApproved)
		require.Equal(t, trigger.ReasonApproval, r.settled(t).Reason)
	})
}

func TestW15_TheNotificationOfAHoldIsSent(t *testing.T) {
	Virtual(t, AcceptsAll, func(t *testing.T, r *Replica) {
		r.ReportingBot(t, "bot", Pulls)
		r.ReportingBot(t, "chat", func(b *trigger.BotSpec) { b.Reports = false })
		r.Subscribe(t, Tenant, "s1", "bot", "agent")
		r.Subscribe(t, Tenant, "s2", "chat", "agent", func(s *trigger.Subscription) { s.On.Kinds = []tracker.Kind{trigger.KindEffectHeld} })
		r.StartCore(t)
		r.Change(t, Tenant, "c1", openedBy(tracker.Account{}))
		Pass(time.Second)
		require.NoError(t, outsiders.Rescreen(t.Context(), r.Store, r.Change(t, Tenant, "c1", authorEdits).Card))
		require.Equal(t, trigger.ReasonOutsiderEdit, r.settled(t).Reason)
		require.NoError(t, r.Announcer.Announce(t.Context(), r.Store.Now()))
		Pass(time.Second)
		rows := r.Rows(t, Tenant)
		require.Len(t, rows, 2)
		require.Equal(t, trigger.OutcomeLaunched, rows[1].Outcome)
	})
}

func TestW15_AReleaseCoversNoFutureRevision(t *testing.T) {
	Virtual(t, AcceptsAll, func(t *testing.T, r *Replica) {
		r.ReportingBot(t, "bot", Pulls)
		r.Subscribe(t, Tenant, "s1", "bot", "agent")
		r.StartCore(t)
		r.Change(t, Tenant, "c1", openedBy(outsider))
		r.releaseAt(t, r.settled(t), 1000)
		require.Equal(t, trigger.StatePending, r.settled(t).State)
		r.Change(t, Tenant, "c1", authorEdits)
		require.Empty(t, r.Fetch(t, "one", "1"))
		require.Equal(t, trigger.ReasonOutsiderEdit, r.settled(t).Reason)
	})
}

func TestW15_ABulkRerunApprovesNothing(t *testing.T) {
	Virtual(t, AcceptsAll, func(t *testing.T, r *Replica) {
		r.ReportingBot(t, "bot", SilentAfterAMinute)
		r.Subscribe(t, Tenant, "s1", "bot", "agent", func(s *trigger.Subscription) { s.Outsiders = trigger.OutsidersIgnore })
		r.StartCore(t)
		r.Change(t, Tenant, "c1", openedBy(outsider))
		require.Equal(t, trigger.OutcomeOutsiderIgnored, r.settled(t).Outcome)
		bulk, err := r.Dead.BulkPrepare(t.Context(), ops.BulkParams{
			TenantID: Tenant, Action: trigger.ActionRerun, Filter: trigger.EffectFilter{State: trigger.StateDone}, By: "mona",
		})
		require.NoError(t, err)
		_, err = r.Dead.BulkRun(t.Context(), Tenant, bulk.ID, bulk.Digest, time.Minute)
		require.NoError(t, err)
		row := r.settled(t)
		require.Equal(t, 1, row.Generation)
		require.Equal(t, trigger.OutcomeOutsiderIgnored, row.Outcome)
	})
}
