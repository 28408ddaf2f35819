package undo

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

var thanks = trigger.SubscriptionSpec{On: trigger.EventFilter{To: "done"}, Do: &trigger.CardAction{AddLabels: []string{"fixed"}, Comment: "This is fixed."}}

func adding(label string) *trigger.CardAction { return &trigger.CardAction{AddLabels: []string{label}} }

// undoWith undoes sweep, and requires that a dry run foretells the result.
func (w *world) undoWith(o Options) *Summary {
	w.t.Helper()
	u := newUndo(w.Replica, "sweep", w.since)
	u.Options = o
	dry := *u
	dry.DryRun = true
	plan := complete(w.t, &dry)
	done := complete(w.t, u)
	require.Equal(w.t, plan, done)
	return done
}

// queued saves a paused trigger, whose rows stay unsent.
func (w *world) queued(name string, spec trigger.SubscriptionSpec) {
	w.t.Helper()
	w.rule(name, spec)
	w.PauseSub(w.t, name)
}

func (w *world) rowsOfTrigger(name string) []trigger.Effect {
	w.t.Helper()
	return slices.DeleteFunc(w.Rows(w.t, tenant), func(row trigger.Effect) bool { return tracker.NameOf(row.SubscriptionID) != name })
}

// statesOf returns the state of a trigger's latest row for each card.
func (w *world) statesOf(name string) map[string]string {
	w.t.Helper()
	states := make(map[string]string)
	for _, row := range w.rowsOfTrigger(name) {
		states[row.CardID] = string(row.State)
	}
	return states
}

// marks returns what a trigger's log says about the undoing of each card's change.
func (w *world) marks(name string) map[string]string {
	w.t.Helper()
	log, err := ops.NewExplainer(w.Store).RecentLog(w.t.Context(), tenant, name, 10)
	require.NoError(w.t, err)
	marks := make(map[string]string)
	for _, e := range log.Entries {
		marks[e.CardID] = e.Undone
	}
	return marks
}

func (w *world) set(row trigger.Effect, field string, value any) {
	w.t.Helper()
	n, err := w.Store.EffectUpdateMany(w.t.Context(), []trigger.Effect{row}, trigger.SetField(field, value, row.State))
	require.NoError(w.t, err)
	require.Equal(w.t, 1, n)
}

// inVirtualTime runs a test beside a whole engine.
func inVirtualTime(t *testing.T, test func(*testing.T, *world)) {
	t.Helper()
	enginetest.Virtual(t, enginetest.AcceptsAll, func(t *testing.T, r *enginetest.Replica) {
		w := &world{Replica: r, t: t, since: r.Store.Now()}
		require.NoError(t, w.Store.Boards().Save(t.Context(), enginetest.WorkBoard()))
		w.Bot(t, tenant, "bot")
		w.CreateCard(t, tenant, "c1", "bug")
		w.StartAll(t)
		w.StartScheduler(t)
		test(t, w)
	})
}

func TestA5_EndsWhatTheChangesCaused(t *testing.T) {
	onBothStores(t, func(t *testing.T, w *world) {
		w.CreateCard(t, tenant, "c2")
		w.action("sweep", closeStale)
		w.rule("thanks", thanks)
		w.queued("next", trigger.SubscriptionSpec{If: having("fixed"), Do: adding("shipped")})
		for _, name := range []string{"deploy", "doubtful", "consumer"} {
			w.queued(name, trigger.SubscriptionSpec{If: having("fixed")})
		}
		w.apply("sweep", "c1")
		w.set(w.rowsOfTrigger("doubtful")[0], "maybe_sent", true)
		w.set(w.rowsOfTrigger("consumer")[0], "consume_marked", true)
		w.edit("c2", tracker.Edit{Column: "done"})
		w.settle()

		require.Equal(t, Ended{Actions: 1, Launches: 1, Held: 1}, w.undoWith(Options{}).Ended)
		require.Equal(t, "open [bug fixed] []", w.state("c1"))
		require.Equal(t, map[string]string{"c1": "discarded", "c2": "held"}, w.statesOf("next"))
		require.Equal(t, map[string]string{"c1": "discarded", "c2": "held"}, w.statesOf("deploy"))
		require.Equal(t, trigger.ReasonPaused, w.rowsOfTrigger("doubtful")[0].Reason)
		require.Equal(t, trigger.ReasonChanged, w.rowsOfTrigger("consumer")[0].Reason)

		require.Zero(t, w.undoWith(Options{Reactions: true}).Ended)
		require.Equal(t, untouched, w.state("c1"))
	})
}

func TestA5_RevertsOnlyTheReactions(t *testing.T) {
	onBothStores(t, func(t *testing.T, w *world) {
		w.CreateCard(t, tenant, "c2")
		w.action("sweep", closeStale)
		w.rule("thanks", thanks)
		w.rule("park", trigger.SubscriptionSpec{If: having("fixed"), Do: &trigger.CardAction{Move: "review", RemoveLabels: []string{"stale"}, Due: "2032-03-04"}})
		w.edit("c2", tracker.Edit{Column: "done"})
		w.apply("sweep", "c1")

		require.Equal(t, []string{
			"Reverted 2 reactions of other triggers.", "Other triggers posted 1 comment in reaction, which undo can't remove.",
		}, w.undoWith(Options{Reactions: true}).Consequences(true))
		require.Equal(t, untouched, w.state("c1"))
		require.Equal(t, "review [fixed] []2032-03-04", w.state("c2"))
		require.False(t, w.Subscription(t, "thanks").Paused)
		require.Equal(t, map[string]string{"c1": "undone", "c2": ""}, w.marks("thanks"))
		again := w.undoWith(Options{Reactions: true})
		require.Zero(t, again.Cards+again.CardsLeft)
	})
}

func TestA5_ReactionsToALeftValueStay(t *testing.T) {
	onBothStores(t, func(t *testing.T, w *world) {
		w.action("sweep", closeStale)
		w.rule("thanks", thanks)
		w.rule("dust", trigger.SubscriptionSpec{If: having("stale"), Do: adding("dusty")})
		w.queued("deploy", trigger.SubscriptionSpec{On: thanks.On})
		w.queued("warn", trigger.SubscriptionSpec{If: having("stale")})
		w.apply("sweep", "c1")
		w.edit("c1", tracker.Edit{Column: "review"})

		done := w.undoWith(Options{Reactions: true})
		require.Contains(t, done.Reactions, Reaction{Trigger: "thanks", Actions: 1, Comments: 1, Command: done.Command("thanks")})
		require.Contains(t, done.Reactions, Reaction{Trigger: "deploy", Launches: 1, Queued: 1})
		require.Equal(t, "review [bug fixed] []", w.state("c1"))
		require.Equal(t, "held", w.statesOf("deploy")["c1"])
		require.Equal(t, "discarded", w.statesOf("warn")["c1"])
		require.Equal(t, "partly undone", w.marks("sweep")["c1"])
	})
}

func TestATimerThatTheChainOnlyInterruptedStays(t *testing.T) {
	onBothStores(t, func(t *testing.T, w *world) {
		w.action("sweep", closeStale)
		w.rule("relabel", trigger.SubscriptionSpec{If: having("stale"), Do: adding("bug")})
		w.rule("remind", trigger.SubscriptionSpec{If: having("bug"), When: "card.finished || !card.finished", For: "1d"})
		w.apply("sweep", "c1")
		w.undoWith(Options{Reactions: true})
		w.Drain(t, tenant)
		require.Equal(t, "waiting", w.statesOf("remind")["c1"])
	})
}

func TestA5_FollowsAChainToAMirror(t *testing.T) {
	onBothStores(t, func(t *testing.T, w *world) {
		other := enginetest.WorkBoard()
		other.ID = "b2"
		require.NoError(t, w.Store.Boards().Save(t.Context(), other))
		copied := trigger.ProjectionSpec{FromBoardID: "b1", ToBoardID: "b2", Columns: map[string]string{"ready": "ready", "done": "done"}}
		require.NoError(t, w.Store.Projections().Save(t.Context(), &trigger.Projection{TenantID: tenant, ID: "copy", Revision: 1, ProjectionSpec: copied}))
		w.edit("c1", tracker.Edit{Column: "ready"})
		w.settle()
		onMirror := trigger.EventFilter{BoardID: "b2", To: "done"}
		w.rule("thanks", trigger.SubscriptionSpec{On: onMirror, Do: thanks.Do})
		w.queued("deploy", trigger.SubscriptionSpec{On: onMirror})
		w.action("sweep", closeStale)
		w.apply("sweep", "c1")
		require.Equal(t, "done [fixed] []", w.state("c1@b2"))

		require.Equal(t, Ended{Launches: 1}, w.undoWith(Options{Reactions: true}).Ended)
		w.settle()
		require.Equal(t, "ready [] []", w.state("c1@b2"))
	})
}

func TestA5_WaitsForAChainInProgress(t *testing.T) {
	onBothStores(t, func(t *testing.T, w *world) {
		require.NoError(t, w.Store.Replicas().Save(t.Context(), &trigger.Replica{Name: "r2", Revision: 1, At: w.Store.Now().Add(time.Hour)}))
		w.rule("thanks", thanks)
		w.Change(t, tenant, "c1", byAction(tracker.Edit{Column: "done"}))
		u := newUndo(w.Replica, "sweep", w.since)
		requireWaiting := func(why string) {
			for tried := false; !tried; {
				tried = u.Phase == reverting
				_, err := u.Step(t.Context(), 0)
				require.NoError(t, err)
			}
			require.Equal(t, "done [bug] []", w.state("c1"), why)
		}
		requireWaiting("the tail has yet to match the change")
		w.Drain(t, tenant)
		now := w.Store.Now()
		claimed, err := w.Store.EffectClaim(t.Context(), trigger.ClaimParams{
			TenantID: tenant, Lane: trigger.LaneActions, ClaimID: "claim", Worker: "r2", Limit: 1, Now: now.Add(time.Minute), LeaseEnd: now.Add(time.Hour),
		})
		require.NoError(t, err)
		requireWaiting("a worker has the reaction")

		// The worker plans its write, and stalls until its lease has ended.
		require.NoError(t, w.Store.EffectUpdate(t.Context(), claimed[0].Fence(), trigger.CardWriteStep(&trigger.LaunchPlan{}, nil)))
		w.set(w.rowsOfTrigger("thanks")[0], "not_before", w.since)
		rev := w.card("c1").Rev
		require.Equal(t, Ended{Actions: 1}, complete(t, u).Ended)
		require.Equal(t, rev+2, w.card("c1").Rev, "one write fences the worker")
		w.settle()
		require.Equal(t, untouched, w.state("c1"))
	})
}

func TestUnmatchedChangesAreReportedWithoutAReplica(t *testing.T) {
	onBothStores(t, func(t *testing.T, w *world) {
		w.Change(t, tenant, "c1", byAction(tracker.Edit{Column: "done"}))
		require.Equal(t, 1, w.undo("sweep").Unmatched)
	})
}

func TestA5_CorrectsOnce(t *testing.T) {
	onBothStores(t, func(t *testing.T, w *world) {
		w.CreateCard(t, tenant, "c2")
		w.Change(t, tenant, "unposted", enginetest.Issue("unposted"))
		w.action("sweep", trigger.CardAction{Move: "done", Comment: "Closing."})
		w.apply("sweep", "c1", "c2", "unposted")
		w.edit("c2", tracker.Edit{Column: "review"})
		w.rule("reply", trigger.SubscriptionSpec{On: trigger.EventFilter{Kinds: []tracker.Kind{tracker.KindCommented, tracker.KindActivity}}})
		active := w.card("c1").LastActive()

		done := w.undoWith(Options{Comment: "Sorry."})
		require.Equal(t, 2, done.Comments)
		require.Equal(t, 1, done.Corrections)
		require.Zero(t, w.undoWith(Options{Comment: "Sorry again."}).Corrections)
		w.settle()
		require.Equal(t, 2, w.card("c1").CommentCount)
		require.Equal(t, active, w.card("c1").LastActive())
		require.Empty(t, w.rowsOfTrigger("reply"))
	})
}

func TestA5_PostsNoFurtherComment(t *testing.T) {
	onBothStores(t, func(t *testing.T, w *world) {
		w.Change(t, tenant, "c2", enginetest.Issue("c2"))
		w.action("sweep", trigger.CardAction{Move: "done", Comment: "Closing."})
		w.rule("thanks", thanks)
		w.apply("sweep", "c2")
		events, err := w.Store.EventList(t.Context(), tenant, w.head().Seq-2, w.head().Seq)
		require.NoError(t, err)
		for i, state := range []trigger.State{trigger.StateFailed, trigger.StatePending} {
			e := events[i]
			_, err := w.Store.EffectMaterialize(t.Context(), tenant, []trigger.Effect{{
				ID: trigger.HookEffectID(e.ID(), "hook", ""), TenantID: tenant, Kind: trigger.KindProjection, HookID: "hook", Lane: trigger.LaneHook("hook"),
				State: state, Event: e, EventSeq: e.Seq, CardID: e.CardID, CardRev: e.CardRev, UpdatedAt: e.At,
			}})
			require.NoError(t, err)
		}

		require.Equal(t, Ended{Comments: 2, FailedWrites: 1}, w.undoWith(Options{}).Ended)
		writes := w.rowsOfTrigger("")
		require.Equal(t, trigger.StateDiscarded, writes[0].State)
		require.Equal(t, trigger.StatePending, writes[1].State, "the reaction's label stays, and has to reach the issue")
		events[1].Comment = nil
		continued, err := w.Store.EffectGet(t.Context(), tenant, writes[1].ID)
		require.NoError(t, err)
		require.Equal(t, events[1], continued.Event)
	})
}

func TestActionsThatTheEngineDiscardedCount(t *testing.T) {
	onBothStores(t, func(t *testing.T, w *world) {
		w.action("sweep", closeStale)
		w.fire("sweep", "c1", "c1")
		u := newUndo(w.Replica, "sweep", w.since)
		_, err := u.Step(t.Context(), 0)
		require.NoError(t, err)
		w.settle()
		require.Equal(t, 2, complete(t, u).Discarded)
	})
}

func TestA5_TheTimersOfMessagesStartAgain(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, w *world) {
		require.NoError(t, w.Store.Bots().Save(t.Context(), &trigger.Bot{TenantID: tenant, ID: "chat", Revision: 1, BotSpec: trigger.BotSpec{Kind: trigger.BotSlack}}))
		for _, name := range []string{"remind", "agent"} {
			w.rule(name, trigger.SubscriptionSpec{On: trigger.EventFilter{To: "ready"}, For: "1d"})
		}
		w.Edit(t, "remind", func(s *trigger.Subscription) { s.BotID = "chat" })
		enginetest.Pass(time.Minute)
		w.edit("c1", tracker.Edit{Column: "ready"})
		w.Change(t, tenant, "c1", byAction(tracker.Edit{Column: "done"}))
		enginetest.Pass(time.Minute)
		for range 2 {
			w.undo("sweep")
			enginetest.Pass(time.Minute)
			require.Equal(t, []string{"agent no_longer_matches", "remind no_longer_matches", "remind waiting"}, w.rows(0))
		}
	})
}

func TestCanceledAndReleasedLaunches(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, w *world) {
		w.queued("ship", trigger.SubscriptionSpec{On: trigger.EventFilter{To: "ready"}, OnLeave: trigger.LeaveCancel})
		w.rule("deploy", trigger.SubscriptionSpec{On: trigger.EventFilter{To: "review"}, WaitForBlockers: true})
		w.CreateCard(t, tenant, "c2")
		w.Change(t, tenant, "c2", func(card *tracker.Card, now time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
			card.BlockedBy = []tracker.Blocker{{CardID: "c1"}}
			return enginetest.EditBy(enginetest.Mona, tracker.Edit{Column: "review"})(card, now)
		})
		w.edit("c1", tracker.Edit{Column: "ready"})
		enginetest.Pass(time.Minute)
		w.Change(t, tenant, "c1", byAction(tracker.Edit{Column: "done"}))
		enginetest.Pass(time.Minute)

		done := w.undoWith(Options{})
		require.Equal(t, []string{"3/deploy"}, done.Released)
		require.Equal(t, "triggerd launches rerun 4/ship", done.RerunCommand())
		w.ResumeSub(t, "ship")
		w.Decide(t, w.rowsOfTrigger("ship")[0].ID, trigger.ActionRerun)
		enginetest.Pass(time.Minute)
		require.Equal(t, []string{"deploy launched", "ship launched"}, w.rows(0))
		require.Empty(t, w.undo("sweep").Canceled)
	})
}

func TestTheDefaultPeriod(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, w *world) {
		w.rule("sweep", trigger.SubscriptionSpec{On: trigger.EventFilter{Schedule: "*/5 * * * *"}, If: having("bug"), Do: adding("stale")})
		requireDefault := func(want time.Time) {
			since, err := newUndo(w.Replica, "sweep", time.Time{}).DefaultSince(t.Context())
			require.NoError(t, err)
			require.WithinDuration(t, want, since, 0)
		}
		requireDefault(w.Store.Now().Add(-24 * time.Hour))
		enginetest.Pass(6 * time.Minute)
		w.CreateCard(t, tenant, "c2", "bug")
		enginetest.Pass(10 * time.Minute)
		second := w.since.Add(10 * time.Minute)
		requireDefault(second) // the third sweep has changed nothing

		w.since = w.Store.Now()
		w.since = w.undo("sweep").LatestChange
		require.WithinDuration(t, second, w.since, time.Minute)
		require.Equal(t, 1, w.undo("sweep").Cards)
	})
}
