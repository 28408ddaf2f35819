package repair_test

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// history leads a new launch to a state.
type history struct {
	name    string
	state   trigger.State
	arrange func(*scene)
	// unclear is set if prod may have the launch.
	unclear bool
}

func histories() []history {
	fails := func(statuses ...int) func(*scene) {
		return func(s *scene) {
			s.fire()
			for _, status := range statuses {
				s.failWith(status)
			}
		}
	}
	with := func(field string) func(*scene) {
		return func(s *scene) {
			s.rule.more = append(s.rule.more, field)
			s.apply()
			s.fire()
		}
	}
	unsafe := func(then func(*scene)) func(*scene) {
		return func(s *scene) {
			for _, id := range []string{"prod", "staging"} {
				s.editBot(id, func(b *trigger.Bot) { b.Replay = trigger.ReplayUnsafe })
			}
			then(s)
		}
	}
	return []history{
		{"queued", trigger.StatePending, fails(), false},
		{"unavailable", trigger.StatePending, fails(503), false},
		{"unsafe and unavailable", trigger.StatePending, unsafe(fails(503)), false},
		{"timed out", trigger.StatePending, fails(504), true},
		{"rejected", trigger.StateFailed, fails(401), false},
		{"timed out and rejected", trigger.StateFailed, fails(504, 401), true},
		{"unconfirmed", trigger.StateReconcile, unsafe(fails(504)), true},
		{"unapproved", trigger.StateHeld, with("approve: true"), false},
		{"timer", trigger.StateWaiting, with("for: 3d"), false},
		{"paused", trigger.StateHeld, func(s *scene) {
			s.PauseSub(s.t, "ship")
			s.fire()
		}, false},
		{"abandoned", trigger.StateClaimed, func(s *scene) {
			s.fire()
			now := s.Store.Now()
			_, err := s.Store.EffectClaim(s.t.Context(), trigger.ClaimParams{
				TenantID: tenant, Lane: s.row().Lane, ClaimID: "lost", Worker: "dead", Now: now, LeaseEnd: now.Add(time.Millisecond), Limit: 1,
			})
			require.NoError(s.t, err)
		}, true},
		{"accepted", trigger.StateDone, func(s *scene) {
			s.fire()
			s.settle()
		}, true},
		{"running", trigger.StateRunning, func(s *scene) {
			s.editBot("prod", func(b *trigger.Bot) { b.Reports = true })
			s.fire()
			s.settle()
		}, true},
		{"discarded", trigger.StateDiscarded, func(s *scene) {
			s.fire()
			s.do(trigger.ActionDiscard)
		}, false},
	}
}

// edit changes the configuration.
type edit struct {
	name string
	make func(*scene)
	// holds is the reason for which a retry is held, if it is. ends is set if queued launches may end.
	holds trigger.Reason
	ends  bool
}

func edits() []edit {
	return []edit{
		{name: "none", make: func(*scene) {}},
		{name: "rename", holds: trigger.ReasonDisabled, make: (*scene).rename},
		{name: "prune", holds: trigger.ReasonDisabled, make: func(s *scene) {
			s.prune = true
			s.rename()
		}},
		{name: "disable", holds: trigger.ReasonDisabled, ends: true, make: func(s *scene) {
			s.rule.more = append(s.rule.more, "disabled: true")
			s.apply()
		}},
		{name: "delete", holds: trigger.ReasonDeleted, ends: true, make: func(s *scene) {
			s.said = s.foreseeDeletion()
			s.deleteTrigger()
		}},
		{name: "conditions", holds: trigger.ReasonChanged, ends: true, make: func(s *scene) {
			s.rule.label = "go, urgent"
			s.apply()
		}},
		{name: "args", make: func(s *scene) {
			s.rule.env = "prod-eu"
			s.apply()
		}},
		{name: "bot", make: (*scene).toStaging},
		{name: "bot in the store", make: func(s *scene) {
			s.rule.bot = "staging"
			s.Edit(s.t, "ship", func(sub *trigger.Subscription) {
				sub.BotID = "staging"
				sub.Args = map[string]string{"env": "staging"}
			})
		}},
		{name: "deleted bot", make: func(s *scene) {
			s.toStaging()
			s.deleteBot("prod")
		}},
	}
}

// cell is one case of the table. Without an action, nobody decides about the launch.
type cell struct {
	history history
	edit    edit
	action  trigger.Action
	oneShot bool
}

func cells() (all []cell) {
	for _, h := range histories() {
		for _, e := range edits() {
			for _, action := range append(trigger.Actions(), "") {
				if action == "" || action.CheckState(h.state) == nil {
					all = append(all, cell{h, e, action, false}, cell{h, e, action, true})
				}
			}
		}
	}
	return all
}

func (c cell) String() string {
	name := c.history.name + "/" + c.edit.name + "/" + string(c.action)
	if c.oneShot {
		return name + "/one-shot"
	}
	return name
}

func TestW37_EveryStateEditAndDecision(t *testing.T) {
	t.Parallel()
	for _, c := range cells() {
		t.Run("embedded/"+c.String(), func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) { c.play(t, boardmem.New()) })
		})
		// These cells have each new write.
		changesBot := c.edit.name == "deleted bot" || c.edit.name == "bot in the store"
		sends := c.action == trigger.ActionReplay || (c.action == "" && c.history.state == trigger.StatePending)
		if changesBot && sends && c.oneShot {
			t.Run("mongo/"+c.String(), func(t *testing.T) {
				t.Parallel()
				c.play(t, testdb.Store(t))
			})
		}
	}
}

func (c cell) play(t *testing.T, store trigger.Store) {
	t.Helper()
	var more []string
	if c.oneShot {
		more = []string{"consume: [go]"}
	}
	s := newScene(t, store, more...)
	c.history.arrange(s)
	require.Equal(t, c.history.state, s.row().State)
	earlier := len(s.requests)
	c.edit.make(s)
	if endedByEdit := s.row().State.Over() && !c.history.state.Over(); endedByEdit && c.edit.ends && c.action != "" {
		require.Contains(t, s.said, "ends 1 queued launch")
		_, err := s.decide(c.action)
		require.ErrorIs(t, err, tracker.ErrConflict)
		c.action = ""
	}

	asked := slices.Contains([]trigger.Action{trigger.ActionReplay, trigger.ActionRerun, trigger.ActionForce, trigger.ActionRelease}, c.action)
	prunedAway := c.edit.name == "prune" && strings.Contains(s.said, "- trigger ship:")
	if prunedAway {
		require.Contains(t, []trigger.State{trigger.StateDone, trigger.StateDiscarded, trigger.StateWaiting}, c.history.state, "pruned with unfinished work")
		c.edit.holds = trigger.ReasonDeleted
	}
	if c.action != "" {
		decided, err := s.decide(c.action)
		require.NoError(t, err)
		if asked && c.action != trigger.ActionRelease && c.edit.holds != "" {
			require.Equal(t, c.edit.holds, decided.Reason, "the decision says that the launch is held")
		}
	} else if c.history.name == "paused" && c.edit.name != "delete" {
		s.ResumeSub(t, "ship")
	}
	s.settle()

	rerun := c.action == trigger.ActionRerun
	if held := s.row(); held.State == trigger.StateHeld && !held.Reason.AsksPerson() {
		require.Len(t, s.requests, earlier, "a held launch was sent")
		rerun = rerun || held.Reason == "bot_deleted" || held.Reason == "no_body"
		asked = true
		s.do(trigger.ActionRelease)
	}
	c.checkResult(s, s.requests[earlier:], asked, rerun)
	c.checkRequests(s, rerun)
}

// checkResult checks that the launch was sent to the right bot, still needs attention, or has ended as announced.
func (c cell) checkResult(s *scene, sent []request, asked, rerun bool) {
	t := s.t
	row := s.row()
	queued := c.action == "" && (c.history.state.Live() || c.history.name == "paused")
	switch {
	case !asked && !queued:
		require.Empty(t, sent)
	case len(sent) > 0:
		require.Len(t, sent, 1)
		want := s.rule.bot
		if c.history.unclear && !rerun {
			want = "prod"
		}
		require.Equal(t, want, sent[0].bot)
		require.Equal(t, c.oneShot, row.ConsumeMarked)
	case asked:
		require.Equal(t, trigger.ReasonDeleted, c.edit.holds, "it is %s %s%s", row.State, row.Reason, row.Outcome)
		require.Equal(t, trigger.Reason("no_body"), row.Reason)
		bodyWasKept := len(s.requests) > 0 && (c.oneShot || c.history.state != trigger.StateDone)
		require.False(t, bodyWasKept)
	default:
		require.True(t, c.edit.ends, "it is %s %s", row.State, row.Outcome)
		require.False(t, row.ConsumeMarked)
		require.Contains(t, s.said, "ends 1 queued launch")
	}
}

// checkRequests checks what the bots have seen.
func (c cell) checkRequests(s *scene, rerun bool) {
	first := make(map[string]request)
	started := make(map[string]bool)
	for _, r := range s.requests {
		require.True(s.t, strings.HasPrefix(r.env, r.bot), "%s got the args of %s", r.bot, r.env)
		if same, repeats := first[r.key]; repeats {
			require.Equal(s.t, same.bot+same.body, r.bot+r.body, "same key, same bot and bytes")
		}
		first[r.key] = r
		if r.mayHaveStarted {
			started[r.key] = true
		}
	}
	if !rerun {
		require.LessOrEqual(s.t, len(started), 1, "accepted twice")
	}
	if c.edit.name == "args" && c.history.state == trigger.StateFailed && rerun {
		require.Equal(s.t, "prod-eu", s.requests[len(s.requests)-1].env, "the rerun is corrected")
	}
}
