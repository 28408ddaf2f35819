package enginetest

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// night is one launch of a pull bot with an unattended runner. Its trigger consumes a label.
type night struct {
	*Bundle
	t      *testing.T
	id     string
	bot    *trigger.Bot
	runs   *engine.Runs
	worker *engine.EffectWorker
	// launch is the latest that was fetched.
	launch trigger.LaunchBody
}

func (b *Bundle) newNight(t *testing.T) *night {
	t.Helper()
	n := &night{Bundle: b, t: t, runs: engine.NewRuns(b.Faults, zerolog.Nop())}
	n.bot = &trigger.Bot{TenantID: Tenant, ID: "bot1", Revision: 1, BotSpec: trigger.BotSpec{Kind: trigger.BotPull, RetryRuns: 2, MaxDuration: "1h", SilentAfter: "2h"}}
	require.NoError(t, b.Real.Bots().Save(t.Context(), n.bot))
	b.Subscribe(t, "implement", "go", OneShot("go"))
	b.Create(t, "c1", "open", "go")
	b.Relayed(t, "c1")
	b.Drain(t)
	n.id = b.Rows(t)[0].ID
	n.worker = b.Worker()
	n.worker.Runs = n.runs
	require.NoError(t, n.worker.Start(t.Context()))
	t.Cleanup(n.worker.Stop)
	return n
}

func (n *night) row() *trigger.Effect { return n.Row(n.t, n.id) }

// fetch gives the launch to a process of the instance laptop.
func (n *night) fetch(process string) {
	n.t.Helper()
	n.Pass(time.Second)
	require.False(n.t, n.row().NotBefore.After(n.Now()), "it is due")
	ctx, cancel := context.WithTimeout(n.t.Context(), wait.Deadline)
	defer cancel()
	got, err := n.worker.Fetch(ctx, n.bot, engine.Fetch{ID: process + "-" + uuid.NewString(), Instance: "laptop", Max: 1})
	require.NoError(n.t, err)
	require.Len(n.t, got, 1)
	n.launch = trigger.LaunchBody{}
	require.NoError(n.t, json.Unmarshal([]byte(got[0].Body), &n.launch))
}

func (n *night) begin(process string) {
	n.t.Helper()
	n.fetch(process)
	n.report(trigger.Report{State: trigger.RunGoing})
}

func (n *night) report(r trigger.Report) *trigger.Effect {
	n.t.Helper()
	n.Pass(2 * time.Second) // a run's state changes at most once a second
	row := n.row()
	r.Claim = row.ClaimID
	r.Unattended = true
	_, err := n.runs.Report(n.t.Context(), Tenant, n.id, row.Generation, &r)
	require.NoError(n.t, err)
	return n.row()
}

func (n *night) shutDown() *trigger.Effect {
	return n.report(trigger.Report{State: trigger.RunDeferred, ShutDown: true})
}

func (n *night) confirm(question string) *trigger.Effect {
	return n.report(trigger.Report{State: trigger.RunNeedsInput, Text: question, Confirm: true, Wait: 1})
}

func (n *night) answer(text string) {
	n.t.Helper()
	_, err := n.runs.Answer(n.t.Context(), Tenant, n.id, trigger.Reply{ID: uuid.NewString(), By: "mona", At: n.Now(), Text: text})
	require.NoError(n.t, err)
}

// restart sends the first fetch of a new process twice, as after a lost response.
func (n *night) restart(instance string, ended trigger.EndedProcess) *trigger.Effect {
	n.t.Helper()
	for range 2 {
		_, err := n.worker.Fetch(n.t.Context(), n.bot, engine.Fetch{ID: "new", Instance: instance, Busy: true, Ended: []trigger.EndedProcess{ended}})
		require.NoError(n.t, err)
	}
	return n.row()
}

// announced returns the row once the announcer has ended its run.
func (n *night) announced() *trigger.Effect {
	n.t.Helper()
	announcer := &engine.Announcer{Outbox: n.Faults, Runs: n.runs, Relay: n.Relay, Clock: n.Faults}
	require.NoError(n.t, announcer.Announce(n.t.Context(), n.Now()))
	require.Eventually(n.t, func() bool { return n.row().State != trigger.StateRunning }, wait.Deadline, 10*time.Millisecond)
	return n.row()
}

// requireShown checks that the inbox and the status name the card with a text.
func (n *night) requireShown(kind ops.InboxKind, text string) {
	n.t.Helper()
	name := n.Card(n.t, "c1").Name()
	inbox, err := ops.ReadInbox(n.t.Context(), n.Faults, Tenant, false)
	require.NoError(n.t, err)
	require.Len(n.t, inbox.Items, 1)
	require.Equal(n.t, kind, inbox.Items[0].Kind)
	require.Equal(n.t, name, inbox.Items[0].Card)
	require.Contains(n.t, inbox.Items[0].Summary, text)
	health := ops.Health{Store: n.Faults, Served: true, Config: func(context.Context, string) ([]ops.Trouble, error) { return nil, nil }}
	status, err := health.Check(n.t.Context(), Tenant)
	require.NoError(n.t, err)
	says := func(trouble ops.Trouble) bool { return trouble.Card == name && strings.Contains(trouble.Cause, text) }
	require.True(n.t, slices.ContainsFunc(status.Troubles, says), "%+v", status.Troubles)
}

// Shutdowns over several days use up neither retry_runs nor retry_for. An outage uses up the latter.
func (b *Bundle) TestW20_AShutdownCostsNothing(t *testing.T) {
	n := b.newNight(t)
	for range 4 {
		n.begin("p")
		row := n.shutDown()
		require.True(t, row.Deferred())
		require.False(t, row.NotBefore.After(b.Now()))
		require.Zero(t, row.Retries)
		b.Pass(13 * time.Hour)
	}
	outage := trigger.Report{State: trigger.RunDeferred, Text: "the disk is full", Until: b.Now().Add(time.Hour)}
	n.begin("p")
	require.WithinDuration(t, outage.Until, n.report(outage).NotBefore, 0)
	n.requireShown(ops.InboxDeferred, "the disk is full")
	b.Pass(25 * time.Hour)
	n.begin("p")
	require.True(t, n.report(outage).RunFailed())
}

func (b *Bundle) TestW16_AnAnswerOutlastsItsRunner(t *testing.T) {
	n := b.newNight(t)
	n.begin("p")
	asked := n.confirm("Run make?").Run.Steps
	require.Equal(t, asked, n.shutDown().Run.Steps, "it is not asked again")
	n.answer("ok")
	n.begin("p")
	n.shutDown()

	n.begin("p")
	row := n.confirm("Run make deploy?")
	require.NotEmpty(t, row.Question())
	require.Empty(t, row.RepliesAfter(nil))
	n.answer("ok, but only to staging")
	require.Equal(t, "mona denied the request", n.row().Run.Text)
	n.report(trigger.Report{After: new(2)})
	for range 2 { // the first response is lost
		row = n.confirm("Run make?")
		require.Empty(t, row.Question())
		require.Len(t, row.RepliesAfter(nil), 1)
		require.Equal(t, trigger.PermissionAllowed, row.RepliesAfter(nil)[0].Permission)
	}
	n.report(trigger.Report{After: new(3)})
	n.shutDown()
	n.begin("p")
	require.NotEmpty(t, n.confirm("Run make?").Question(), "it was allowed once")
}

func (b *Bundle) TestW14_ARestartedRunnerEndsItsRuns(t *testing.T) {
	n := b.newNight(t)
	n.fetch("a")
	row := n.restart("laptop", trigger.EndedProcess{ID: "a"})
	require.Equal(t, trigger.StatePending, row.State)
	require.Zero(t, row.Generation, "it had not begun")

	n.begin("b")
	require.Equal(t, trigger.StateRunning, n.restart("laptop", trigger.EndedProcess{ID: "a"}).State)
	require.Equal(t, trigger.StateRunning, n.restart("copy", trigger.EndedProcess{ID: "b"}).State)
	n.confirm("Run make?")
	n.answer("yes") // the runner is dead by now
	require.Equal(t, 1, n.restart("laptop", trigger.EndedProcess{ID: "b"}).Retries)
	b.Pass(3 * time.Second)

	n.begin("c")
	require.Len(t, n.launch.Event.Answers, 1)
	require.Empty(t, n.confirm("Run make?").Question())
	row = n.restart("laptop", trigger.EndedProcess{ID: "c", ShutDown: true}) // its last report did not arrive
	require.True(t, row.Deferred())
	require.Equal(t, 1, row.Retries)

	n.begin("d")
	n.confirm("Run make lint?")
	row = n.restart("laptop", trigger.EndedProcess{ID: "d"})
	require.Equal(t, "Run make lint?", row.Question())
	require.Empty(t, row.Slot)
	n.answer("yes")
	n.begin("e")
}

func (b *Bundle) TestW14_AnAbsentRunnersRunStopsAtOnce(t *testing.T) {
	n := b.newNight(t)
	n.begin("p")
	n.confirm("Run make?")
	b.Pass(time.Minute)
	n.answer("yes") // that is no sign of life
	n.requireShown(ops.InboxAbsent, "its runner laptop has stopped reporting")
	absent, err := b.Real.EffectGet(t.Context(), Tenant, n.id)
	require.NoError(t, err)
	explained, err := ops.NewExplainer(b.Faults).Explain(t.Context(), Tenant, absent.CardID, tracker.NameOf(absent.SubscriptionID))
	require.NoError(t, err)
	require.Contains(t, explained.Sentence, "runner laptop has stopped reporting")
	row, _, err := n.runs.Stop(t.Context(), Tenant, n.id, "mona")
	require.NoError(t, err)
	require.Equal(t, trigger.OutcomeStopped, row.Outcome)

	b.Decide(t, *row, trigger.ActionRerun)
	n.begin("p")
	row, _, err = n.runs.Stop(t.Context(), Tenant, n.id, "mona")
	require.NoError(t, err)
	require.Equal(t, trigger.StateRunning, row.State, "its runner may be alive")
	b.Pass(time.Minute)
	require.Equal(t, trigger.OutcomeStopped, n.announced().Outcome)
}

func (b *Bundle) TestW14_AnEndlessRunIsNotRetried(t *testing.T) {
	n := b.newNight(t)
	n.begin("p")
	b.Pass(61 * time.Minute)
	require.Equal(t, 1, n.announced().Retries, "its runner has died")
	b.Pass(time.Minute)
	n.begin("p")
	n.shutDown()
	b.Pass(5 * time.Hour)
	n.begin("p")
	n.confirm("Run make?")
	b.Pass(5 * time.Hour)
	n.answer("yes")
	b.Pass(59 * time.Minute)
	row := n.report(trigger.Report{})
	require.Equal(t, trigger.StateRunning, row.State, "waiting does not count")
	b.Pass(row.Run.Deadline.Sub(b.Now()) - 15*time.Second)
	n.report(trigger.Report{})
	b.Pass(15 * time.Second)
	row = n.announced()
	require.True(t, row.RunFailed())
	require.Contains(t, row.Run.Text, "max_duration")
}

func (b *Bundle) TestW16_AnEditReachesItsRun(t *testing.T) {
	n := b.newNight(t)
	edit := func(by tracker.Actor, body string) {
		b.Change(t, "c1", func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
			card.Body = body
			return card, &tracker.BoardEvent{Kind: tracker.KindEdited, Actor: by}, nil
		})
	}
	person := tracker.Actor{Kind: tracker.ActorHuman, ID: "mona"}
	n.begin("p")
	beat := trigger.Report{CardRev: n.launch.Card.Rev}
	edit(tracker.Actor{Kind: tracker.ActorBot, ID: "planner"}, "Use 1.")
	require.Nil(t, n.report(beat).Run.Edit)
	n.confirm("Run make?")
	edit(person, "yes")
	require.Nil(t, n.report(trigger.Report{}).Run.Edit, "released bots don't ask for edits")
	row := n.report(beat)
	require.Equal(t, "yes", row.EditAfter(beat.CardRev).Body)
	require.Equal(t, "Run make?", row.Question())
	require.Empty(t, row.Run.Replies)

	n.report(trigger.Report{State: trigger.RunGoing})
	edit(person, "Use 500.")
	end := trigger.Report{State: trigger.RunSucceeded, KeepQuestion: true, KeepComments: true, CardRev: row.Run.Edit.Rev}
	require.Equal(t, trigger.StatePending, n.report(end).State)
	n.begin("p")
	require.Equal(t, "Use 500.", n.launch.Card.Body)
	end.CardRev = n.launch.Card.Rev
	require.Equal(t, trigger.OutcomeSucceeded, n.report(end).Outcome)
}
