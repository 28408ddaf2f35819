package alerts

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// tellOwners makes the messages say whose problem has opened or cleared.
func (w *world) tellOwners() {
	sub, err := w.store.Subscriptions().Get(w.t.Context(), tenant, "tell-ops")
	require.NoError(w.t, err)
	sub.Args = map[string]string{"text": `${event.kind} ${event.problem.kind} ${event.problem.by_member ? "members" : "operator"}: ${event.problem.summary}`}
	sub.Revision++
	require.NoError(w.t, w.store.Subscriptions().Save(w.t.Context(), sub))
}

func ofMembers(s *trigger.BotSpec) { s.SetOfMembers(true) }
func offered(s *trigger.BotSpec)   { s.ForMembers = true }

// memberRule adds a bot that responds with err, and a members' trigger of the same name that a new card fires.
func (w *world) memberRule(name string, bot func(*trigger.BotSpec), err error, change func(*trigger.Subscription)) {
	w.ReportingBot(w.t, name, func(s *trigger.BotSpec) {
		s.Reports = false
		bot(s)
	})
	w.Subscribe(w.t, tenant, name, name, name, func(s *trigger.Subscription) {
		s.ByMember = true
		if change != nil {
			change(s)
		}
	})
	w.respond(name, err)
	w.CreateCard(w.t, tenant, name, name)
}

func TestW30_AProblemBelongsToTheOwnerOfWhatIsBroken(t *testing.T) {
	storm := func(s *trigger.Subscription) {
		s.Paused = true
		s.PausedBy = trigger.StormGuard
	}
	for name, c := range map[string]struct {
		bot    func(*trigger.BotSpec)
		err    error
		change func(*trigger.Subscription)
		want   string
	}{
		"their webhook rejects":  {ofMembers, rejectionWith(404, "secret"), nil, "failed members: requests to the webhook “hook” have failed with status 404$"},
		"their webhook is down":  {ofMembers, errRefused, nil, "(retrying|paused) members: the webhook “hook” keeps failing, so its requests are delayed$"},
		"an offered bot rejects": {offered, rejectionWith(404, ""), nil, "failed operator"},
		"an offered bot is down": {offered, errRefused, nil, "(retrying|paused) operator"},
		"their rule is paused":   {offered, nil, storm, "subscription_paused members: the trigger “When .*, M hook” was paused automatically, .* resume it$"},
		"their condition fails":  {offered, nil, func(s *trigger.Subscription) { s.When = `card.labels[7] == "x"` }, "failed members: the condition of the trigger “When .*, M hook”"},
	} {
		t.Run(name, func(t *testing.T) {
			watched(t, func(_ *testing.T, w *world) {
				w.tellOwners()
				w.memberRule("m-hook", c.bot, c.err, c.change)
				w.expect(3*time.Minute, "^opened "+c.want)
			})
		})
	}
}

// A member can neither see nor discard the failed event, so nothing else would ever clear the problem.
func TestW30_AMembersFailedConditionClearsWithItsTrigger(t *testing.T) {
	for name, fix := range map[string]func(*world, *trigger.Subscription) error{
		"edited": func(w *world, s *trigger.Subscription) error {
			s.When = ""
			s.Failing = ""
			s.UpdatedAt = time.Now()
			s.Revision++
			return w.store.Subscriptions().Save(w.t.Context(), s)
		},
		"deleted": func(w *world, s *trigger.Subscription) error {
			return w.store.Subscriptions().Delete(w.t.Context(), tenant, s.ID, s.Revision)
		},
	} {
		t.Run(name, func(t *testing.T) {
			watched(t, func(t *testing.T, w *world) {
				w.tellOwners()
				w.memberRule("hook", offered, nil, func(s *trigger.Subscription) { s.When = `card.labels[7] == "x"` })
				w.expect(10*time.Minute, "^opened failed members")

				sub, err := w.store.Subscriptions().Get(t.Context(), tenant, "hook")
				require.NoError(t, err)
				require.NoError(t, fix(w, sub))
				w.expect(10*time.Minute, "^cleared failed members")
			})
		})
	}
}

// An application shows a member's problem as a banner.
func TestW30_AMembersProblemThatHasReturnedEndsWithItsRepair(t *testing.T) {
	watched(t, func(_ *testing.T, w *world) {
		w.editBot(ofMembers)
		w.Edit(w.t, "work", func(s *trigger.Subscription) { s.ByMember = true })
		for range 2 {
			w.work(1, rejectionWith(404, ""))
			w.expect(time.Minute, "^opened failed")
			w.retry()
			w.expect(time.Minute, "^cleared failed")
			pass(20 * time.Minute)
		}
	})
}

func TestW30_MembersHaveTheirOwnHourlyLimit(t *testing.T) {
	watched(t, func(t *testing.T, w *world) {
		w.tellOwners()
		for i := range openingsMax + 1 {
			w.memberRule(fmt.Sprint("hook", i), ofMembers, rejectionWith(404, ""), nil)
		}
		pass(time.Minute)
		w.mu.Lock()
		slices.SortFunc(w.messages, strings.Compare)
		w.mu.Unlock()
		w.expect(0, append(slices.Repeat([]string{"^opened failed members"}, openingsMax), "^opened more members")...)
		w.work(1, rejection("no invoice"))
		w.expect(time.Minute, "^opened failed operator")
	})
}
