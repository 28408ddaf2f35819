package enginetest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// slowTrust is a trigger.TrustChecker whose lookups of presumed outsiders fail while down is set.
type slowTrust struct {
	down   atomic.Bool
	actual tracker.Trust // of presumed outsiders
}

func (s *slowTrust) Trust(_ context.Context, _ string, a tracker.Account) (tracker.Trust, error) {
	switch {
	case a.Presumed != tracker.Outsider:
		return a.Presumed, nil
	case s.down.Load():
		return "", errors.New("the tracker is unavailable")
	}
	return s.actual, nil
}

// relabel removes the label "agent" from the card c1, and lets the account set it again.
func (r *Replica) relabel(t *testing.T, account tracker.Account) {
	t.Helper()
	r.Change(t, Tenant, "c1", DropLabel("agent"))
	r.Change(t, Tenant, "c1", func(card *tracker.Card, now time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		card, event, err := AddLabel("agent")(card, now)
		event.Account = account
		return card, event, err
	})
	Pass(time.Second)
}

// results returns the reason or outcome of each row.
func (r *Replica) results(t *testing.T) (results []string) {
	t.Helper()
	for _, row := range r.Rows(t, Tenant) {
		results = append(results, string(row.Reason)+string(row.Outcome))
	}
	return results
}

func TestW13_TheCardLimitWaitsForScreening(t *testing.T) {
	t.Parallel()
	for outcome, effect := range map[trigger.Outcome]func(*trigger.Subscription){
		trigger.OutcomeLaunched: func(*trigger.Subscription) {},
		trigger.OutcomeApplied: func(s *trigger.Subscription) {
			s.BotID = ""
			s.Do = &trigger.CardAction{Comment: "Seen."}
		},
	} {
		for actual, want := range map[tracker.Trust][]string{
			tracker.Outsider: {"outsider", "outsider", string(outcome)},
			tracker.Trusted:  {string(outcome), string(outcome), "card_limit"},
		} {
			t.Run(fmt.Sprint(outcome, "/", actual), func(t *testing.T) {
				Virtual(t, AcceptsAll, func(t *testing.T, r *Replica) {
					r.Bot(t, Tenant, "bot")
					r.Subscribe(t, Tenant, "s1", "bot", "agent", effect, func(s *trigger.Subscription) {
						s.MaxPerCard = new(2)
						s.Outsiders = trigger.OutsidersHold
					})
					trust := &slowTrust{actual: actual}
					trust.down.Store(true)
					r.Worker.Evaluator.Trust = trust
					r.StartCore(t)
					r.CreateCard(t, Tenant, "c1")
					for _, account := range []tracker.Account{outsider, outsider, trusted} {
						r.relabel(t, account)
					}
					require.Equal(t, slices.Repeat([]string{""}, 3), r.results(t))
					trust.down.Store(false)
					Pass(time.Minute)
					require.Equal(t, want, r.results(t))
				})
			})
		}
	}
}

func TestW15_AnUnscreenedRowReplacesNoReleasedOne(t *testing.T) {
	Virtual(t, AcceptsAll, func(t *testing.T, r *Replica) {
		r.Bot(t, Tenant, "bot")
		r.Subscribe(t, Tenant, "s1", "bot", "agent")
		trust := &slowTrust{actual: tracker.Outsider}
		r.Worker.Evaluator.Trust = trust
		r.StartCore(t)
		r.CreateCard(t, Tenant, "c1")
		r.relabel(t, outsider)
		trust.down.Store(true)
		r.relabel(t, outsider)
		r.releaseAt(t, r.settled(t), 0)
		require.Equal(t, trigger.OutcomeLaunched, r.settled(t).Outcome)
	})
}
