package server

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/botkit"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

// talk is a replica with an admin, and the bot coder, which reports its runs.
type talk struct {
	*bundle
	admin string
}

func startTalk(t *testing.T, opts ...option) *talk {
	t.Helper()
	return talkOn(t, start(t, opts...))
}

func talkOn(t *testing.T, started *bundle) *talk {
	t.Helper()
	b := &talk{bundle: started}
	b.admin = b.token(t, "")
	b.post(t, "bots", `{"name":"coder","url":"http://bot.invalid/","reports":true}`)
	return b
}

// post makes a call of acme's that has to succeed.
func (b *talk) post(t *testing.T, path, body string) {
	t.Helper()
	a := b.Send(t, b.admin, http.MethodPost, "/v1/tenants/acme/"+path, "", body)
	require.Less(t, a.Status, 300, a.Body)
}

func (b *talk) comment(t *testing.T, text string) {
	t.Helper()
	b.post(t, "cards/issues-1/comments", fmt.Sprintf(`{"body":%q}`, text))
}

func (b *talk) launched(t *testing.T) (body trigger.LaunchBody) {
	t.Helper()
	require.NoError(t, json.Unmarshal([]byte(servertest.Recv(t, b.Launched).Body), &body))
	return body
}

// begin creates the card issues-1, which launches coder.
func (b *talk) begin(t *testing.T) trigger.LaunchBody {
	t.Helper()
	b.post(t, "subscriptions", `{"name":"implement","bot":"coder","on":{"kinds":["card.created"]}}`)
	b.newCard(t)
	run := b.launched(t)
	b.only(t, trigger.StateRunning)
	return run
}

func (b *talk) report(t *testing.T, run trigger.LaunchBody, report string) (response reportAnswer) {
	t.Helper()
	_, path, _ := strings.Cut(run.ReportURL, trigger.ReportPath)
	a := b.Send(t, "", http.MethodPost, trigger.ReportPath+path, "", report)
	require.Equal(t, http.StatusOK, a.Status, a.Body)
	require.NoError(t, json.Unmarshal([]byte(a.Body), &response))
	return response
}

func (b *talk) rowOf(t *testing.T, run trigger.LaunchBody) *trigger.Effect {
	t.Helper()
	row, err := b.Mem.EffectGet(t.Context(), "acme", run.EffectID)
	require.NoError(t, err)
	return row
}

// matched waits until all events are matched, and returns the rows.
func (b *talk) matched(t *testing.T) []trigger.Effect {
	t.Helper()
	require.Eventually(t, func() bool {
		head, err := b.Mem.HeadGet(t.Context(), "acme")
		return err == nil && head.Cursor == head.Seq
	}, servertest.Wait, servertest.Tick)
	rows, err := b.Mem.EffectList(t.Context(), trigger.EffectQuery{TenantID: "acme", Limit: 100})
	require.NoError(t, err)
	return rows
}

// fromTracker adds a comment of the tracker to the card. Its author has the given trust there.
func (b *talk) fromTracker(t *testing.T, cardID, text string, trust tracker.Trust, with ...func(*board.TrackerComment)) {
	t.Helper()
	c := board.TrackerComment{Comment: tracker.Comment{
		ID: tracker.NameFor(text), Body: text, At: b.Mem.Now(), URL: "https://tracker.example/1",
		Actor: tracker.Actor{Kind: tracker.ActorHuman, ID: "mona", Via: servertest.HookID}, Account: tracker.Account{Login: "mona", Presumed: trust},
	}}
	for _, f := range with {
		f(&c)
	}
	_, err := b.server.engine.Board.AddTrackerComment(t.Context(), "acme", cardID, c)
	require.NoError(t, err)
}

func (b *talk) fill(t *testing.T, cardID string) {
	t.Helper()
	for n := range tracker.CommentsMax {
		b.fromTracker(t, cardID, fmt.Sprint("old ", n), tracker.Trusted, quiet)
	}
}

func quiet(c *board.TrackerComment) { c.Quiet = true }

type trustFunc func() (tracker.Trust, error)

func (f trustFunc) Trust(context.Context, string, tracker.Account) (tracker.Trust, error) { return f() }

func effectPath(run trigger.LaunchBody, verb string) string {
	return "effects/" + url.PathEscape(run.EffectID) + "/" + verb
}

func TestCommands(t *testing.T) {
	t.Parallel()
	b := startTalk(t)
	cardID := b.begin(t).Card.ID
	b.post(t, "subscriptions", `{"name":"fix","bot":"coder","on":{"command":" /Fix"},"when":"!event.comment.text.contains('later')","args":{"what":"${event.command.text}"}}`)
	sub, err := b.Mem.Subscriptions().Get(t.Context(), "acme", "fix")
	require.NoError(t, err)
	require.Equal(t, "fix", sub.On.Command)

	for _, text := range []string{"/fixed it", "please /fix", "/fix later"} {
		b.comment(t, text)
	}
	b.fromTracker(t, cardID, "/fix imported", tracker.Trusted, quiet)
	b.fromTracker(t, cardID, "/fix by a bot", "", func(c *board.TrackerComment) { c.Actor.Kind = tracker.ActorBot })
	require.Len(t, b.matched(t), 1)

	b.fromTracker(t, cardID, "/fix by a member without access", tracker.Trusted, func(c *board.TrackerComment) {
		c.Trust = trustFunc(func() (tracker.Trust, error) { return tracker.Outsider, nil })
	})
	require.Eventually(t, func() bool { return b.matched(t)[1].Outcome == trigger.OutcomeOutsiderIgnored }, servertest.Wait, servertest.Tick)

	b.comment(t, "  /FIX\nuse the cache")
	raw := servertest.Recv(t, b.Launched).Body
	var fields map[string]json.RawMessage
	var run trigger.LaunchBody
	require.NoError(t, errors.Join(json.Unmarshal([]byte(raw), &fields), json.Unmarshal([]byte(raw), &run)))
	delete(fields, "vars") // bots of the kind github don't get it
	require.Less(t, len(fields), 10, "the limit of repository_dispatch")
	require.Equal(t, tracker.Command{Name: "fix", Text: "use the cache"}, run.Event.Command)
	require.Equal(t, "use the cache", run.Args["what"])
	require.Len(t, run.Event.Comments, 5)
	require.NotContains(t, raw, "without access")
	require.NotContains(t, raw, "by a bot")

	b.fill(t, cardID)
	b.comment(t, "hello")
	b.comment(t, "/fix on a full card")
	run = b.launched(t)
	require.Equal(t, "on a full card", run.Event.Command.Text)
	require.Equal(t, "/fix on a full card", run.Event.Comments[19].Text)
	for range 2 { // by webhook and by polling
		b.fromTracker(t, cardID, "/fix "+strings.Repeat("x", 9000), tracker.Trusted)
	}
	require.Len(t, b.launched(t).Event.Command.Text, 9000)
	require.Len(t, b.matched(t), 5)
	for _, e := range b.Events(t) {
		require.Empty(t, e.Requires)
	}
}

func TestCommands_AreChecked(t *testing.T) {
	t.Parallel()
	b := startTalk(t)
	for _, on := range []string{`{"command":"/"}`, `{"command":"fix it"}`, `{"command":"fix","to":"todo"}`, `{"command":"fix","kinds":["card.moved"]}`} {
		a := b.Send(t, b.admin, http.MethodPost, "/v1/tenants/acme/subscriptions", "", `{"name":"fix","bot":"coder","on":`+on+`}`)
		require.Equal(t, http.StatusUnprocessableEntity, a.Status, on)
		require.Contains(t, a.Body, "on.command", on)
	}
}

func TestW16_WhoAnswers(t *testing.T) {
	t.Parallel()
	b := startTalk(t)
	run := b.begin(t)
	b.post(t, "subscriptions", `{"name":"review","bot":"implementer","on":{"command":"review"}}`)
	b.post(t, "subscriptions", `{"name":"fix","bot":"coder","on":{"command":"fix"}}`)
	const ask = `{"state":"needs_input","text":"Which branch?","after":0}`
	b.report(t, run, ask)
	b.report(t, run, `{"text":"still compiling","keep_question":true}`)
	b.fromTracker(t, run.Card.ID, "by an outsider", tracker.Outsider)
	b.fromTracker(t, run.Card.ID, "by a bot", "", func(c *board.TrackerComment) { c.Actor.Kind = tracker.ActorBot })
	b.fromTracker(t, run.Card.ID, "written long ago", tracker.Trusted, func(c *board.TrackerComment) { c.At = c.At.Add(-time.Hour) })
	b.post(t, "subscriptions", `{"name":"remark","on":{"kinds":["card.labeled"]},"do":{"comment":"by an action"}}`)
	b.post(t, "cards/issues-1/labels", `{"add":["x"]}`)
	require.Eventually(t, func() bool {
		return strings.Contains(b.Get(t, b.admin, "/v1/tenants/acme/cards/issues-1/comments").Body, "by an action")
	}, servertest.Wait, servertest.Tick)
	b.comment(t, "/review it")
	require.Equal(t, "implementer", b.launched(t).Bot.Name)
	b.matched(t)
	require.Equal(t, "Which branch?", b.rowOf(t, run).Question())

	b.fill(t, run.Card.ID)
	b.comment(t, "/fix main")
	rows := b.matched(t)
	require.Equal(t, trigger.OutcomeAnswered, rows[len(rows)-1].Outcome, "the answer starts no second run")
	for range 2 { // the first response was lost
		replies := b.report(t, run, ask).Replies
		require.Len(t, replies, 3)
		require.Equal(t, []string{"", "", "Which branch?"}, []string{replies[0].Question, replies[1].Question, replies[2].Question})
		require.Equal(t, "/fix main", replies[2].Text)
		require.Empty(t, b.rowOf(t, run).Question())
	}
	require.Empty(t, b.report(t, run, `{"after":3}`).Replies)

	b.report(t, run, `{"state":"needs_input","text":"Which test?"}`)
	b.comment(t, "the slow one") // the card is full
	require.Equal(t, "the slow one", b.report(t, run, `{"wait":30}`).Replies[0].Text)
	b.report(t, run, `{"state":"succeeded","keep_question":true,"after":4}`)
	require.Equal(t, trigger.OutcomeSucceeded, b.rowOf(t, run).Outcome)
	require.Empty(t, b.Launched)
}

func TestW16_AnUnreadAnswerStartsANewRun(t *testing.T) {
	t.Parallel()
	b := startTalk(t)
	run := b.begin(t)
	b.report(t, run, `{"state":"needs_input","text":"Which branch?"}`)
	answer := func(body, key string) servertest.Answer {
		req := b.Request(t, b.admin, http.MethodPost, "/v1/tenants/acme/"+effectPath(run, "answer"), "", body)
		req.Header.Set("Idempotency-Key", key)
		return b.Do(t, req)
	}
	require.Equal(t, http.StatusUnprocessableEntity, answer(`{"text":" "}`, "k1").Status)
	require.Equal(t, http.StatusConflict, answer(`{"text":"yes","question":"Ready?"}`, "k2").Status)
	require.Equal(t, http.StatusForbidden, b.Send(t, b.token(t, "acme"), http.MethodPost, "/v1/tenants/acme/"+effectPath(run, "answer"), "", `{"text":"x"}`).Status)
	for range 2 {
		require.Equal(t, http.StatusCreated, answer(`{"text":"main","question":"Which branch?"}`, "k3").Status)
	}
	require.Contains(t, answer(`{"text":"dev"}`, "k4").Body, "no open question")
	require.Len(t, b.report(t, run, `{}`).Replies, 1, "a heartbeat sees it, but acknowledges nothing")

	b.report(t, run, `{"state":"succeeded","keep_question":true,"url":"https://ci.example/7"}`)
	next := b.launched(t)
	require.Equal(t, "You asked: Which branch?\nAnswer by test:\n> main", next.Event.Transcript())
	require.Len(t, next.Event.Comments, 1)
	require.True(t, b.report(t, run, `{}`).Stop)
	require.Empty(t, b.report(t, next, `{"after":0}`).Replies)
	b.report(t, next, `{"state":"succeeded","keep_question":true}`)
	row := b.rowOf(t, run)
	require.Equal(t, trigger.OutcomeSucceeded, row.Outcome)
	require.Equal(t, "https://ci.example/7", row.Run.URL)
}

func TestQuestions_SucceededActsOnlyAfterTheAnswer(t *testing.T) {
	t.Parallel()
	b := startTalk(t)
	b.post(t, "boards", `{"name":"work","columns":[{"id":"ready"},{"id":"doing"},{"id":"waiting"},{"id":"review"}]}`)
	b.post(t, "subscriptions", `{"name":"implement","bot":"coder","on":{"board":"work","to":"ready"},"if":{"columns":["ready"]},
		"then":{"started":{"move":"doing"},"needs_input":{"move":"waiting"},"succeeded":{"move":"review"}}}`)
	b.post(t, "cards", `{"board":"work","column":"ready","title":"Fix the door"}`)
	run := b.launched(t)
	reaches := func(column string) {
		t.Helper()
		require.Eventually(t, func() bool {
			card, err := tracker.CardGet(t.Context(), b.Mem, "acme", run.Card.ID)
			return err == nil && card.ColumnID == column
		}, servertest.Wait, servertest.Tick, column)
	}
	reaches("doing")
	b.report(t, run, `{"state":"needs_input","text":"Which branch?"}`)
	b.report(t, run, `{"state":"succeeded","keep_question":true}`)
	reaches("waiting")
	b.post(t, effectPath(run, "answer"), `{"text":"main"}`)
	run = b.launched(t)
	reaches("doing")
	b.report(t, run, `{"state":"succeeded","keep_question":true}`)
	reaches("review")
	var columns []string
	require.Eventually(t, func() bool { // a card changes before its event is in the log
		columns = nil
		for _, e := range b.Events(t) {
			if e.Kind == tracker.KindMoved {
				columns = append(columns, e.ToColumn)
			}
		}
		return slices.Contains(columns, "review")
	}, servertest.Wait, servertest.Tick)
	require.Equal(t, []string{"doing", "waiting", "doing", "review"}, columns)
}

func TestQuestions_HowTheyEnd(t *testing.T) {
	t.Parallel()
	b := startTalk(t)
	b.post(t, "subscriptions", `{"name":"nightly","bot":"coder","on":{"schedule":"0 0 29 2 *"}}`)
	asking := func() trigger.LaunchBody { // without a card
		b.post(t, "subscriptions/nightly/run", `{}`)
		run := b.launched(t)
		b.report(t, run, `{"state":"needs_input","text":"Which branch?"}`)
		return run
	}
	const exit = `{"state":"succeeded","text":"bye","keep_question":true}`

	run := asking()
	b.report(t, run, `{"state":"running"}`)
	require.Empty(t, b.rowOf(t, run).Question(), "withdrawn")

	run = asking()
	b.report(t, run, `{"state":"succeeded"}`)
	require.Equal(t, trigger.OutcomeSucceeded, b.rowOf(t, run).Outcome, "as before keep_question existed")

	run = asking()
	b.report(t, run, exit)
	require.True(t, b.report(t, run, `{"state":"running"}`).Stop)
	b.post(t, effectPath(run, "stop"), `{}`)
	require.Equal(t, trigger.OutcomeStopped, b.rowOf(t, run).Outcome)

	run = asking()
	b.report(t, run, exit)
	b.post(t, effectPath(run, "answer"), `{"text":"main"}`)
	require.Equal(t, "main", b.launched(t).Event.Answers[0].Text)
}

func TestW16_AWaitingReport(t *testing.T) {
	t.Parallel()
	b := startTalk(t)
	launch := b.begin(t)
	other, err := New(Params{Store: b.Mem, Sealer: b.Sealer, Launcher: b.Launch, Listen: "127.0.0.1:0", Name: "replica-2", Timing: TimingDefault()})
	require.NoError(t, err)
	require.NoError(t, other.Start(t.Context()))
	t.Cleanup(other.Stop)
	_, path, _ := strings.Cut(launch.ReportURL, trigger.ReportPath)
	run, err := botkit.Attach("http://" + other.Addr() + trigger.ReportPath + path)
	require.NoError(t, err)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	answers := make(chan string)
	ask := func(question string) {
		go func() {
			reply, err := run.AskAndWait(ctx, question)
			answers <- fmt.Sprint(reply.Text, " ", err)
		}()
		require.Eventually(t, func() bool { return b.rowOf(t, launch).Question() == question }, servertest.Wait, servertest.Tick)
	}

	ask("Which branch?")
	b.post(t, effectPath(launch, "answer"), `{"text":"main"}`)
	require.Equal(t, "main <nil>", servertest.Recv(t, answers))
	require.Equal(t, 1, b.rowOf(t, launch).Run.Acknowledged)

	ask("Which test?")
	other.Stop()
	cancel()
	require.Equal(t, " context canceled", servertest.Recv(t, answers))
	require.Equal(t, "Which test?", b.rowOf(t, launch).Question())
}

func TestW16_AWaitingReportDoesNotDelayAStop(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		b := talkOn(t, build(t).startVirtual(t))
		launch := b.begin(t)
		const stopAfter = 5 * time.Second
		stopped := make(chan struct{})
		time.AfterFunc(stopAfter, func() {
			b.server.Stop()
			close(stopped)
		})
		began := time.Now()
		b.report(t, launch, `{"state": "needs_input", "text": "Which test?", "after": 0, "wait": 25}`)
		waited := time.Since(began)
		servertest.Recv(t, stopped)
		require.Equal(t, stopAfter, waited)
	})
}

// A script prints a question and more lines, and exits. The next run does the work.
func TestBotkit_Conversation(t *testing.T) {
	t.Parallel()
	b := startTalk(t)
	b.post(t, "bots", `{"name":"local","kind":"pull"}`)
	b.post(t, "subscriptions", `{"name":"implement","bot":"local","on":{"kinds":["card.created","card.moved"]}}`)
	b.post(t, "subscriptions", `{"name":"review","bot":"coder","on":{"kinds":["run.succeeded"]},"when":"event.effect.bot == 'local'","args":{"pr":"${event.effect.url}"}}`)
	type result struct {
		card     *botkit.Card
		comments []botkit.Comment
		label    error
	}
	results := make(chan result, 1)
	work := func(ctx context.Context, run *botkit.Run) error {
		run.KeepQuestions()
		if len(run.Event.Answers) == 0 {
			run.Ask("Which branch?")
			run.Say("bye")
			return nil
		}
		run.Link("https://ci.example/pull/7")
		moved := errors.Join(run.Move(ctx, "Done"), run.Comment(ctx, "on "+run.Event.Answers[0].Text+", see "+run.ReportURL))
		card, cardErr := run.ReadCard(ctx)
		comments, err := run.ReadComments(ctx)
		results <- result{card, comments, run.Label(ctx, []string{"x"}, nil)}
		return errors.Join(moved, cardErr, err)
	}
	ctx, cancel := context.WithCancel(context.WithoutCancel(t.Context()))
	p := &botkit.Puller{Server: b.URL, Token: b.admin, Tenant: "acme", Bot: "local", Instance: "laptop", Failed: func(_ *botkit.Run, err error) { t.Error(err) }}
	ended := make(chan error)
	go func() { ended <- p.Run(ctx, work) }()
	t.Cleanup(func() { cancel(); require.NoError(t, <-ended) })
	b.newCard(t)
	require.Eventually(t, func() bool { return b.only(t, trigger.StateRunning).Run.Exited }, servertest.Wait, servertest.Tick)
	require.Equal(t, "Which branch?", b.only(t, trigger.StateRunning).Question())

	b.comment(t, "main")
	got := servertest.Recv(t, results)
	require.Equal(t, "https://ci.example/pull/7", b.launched(t).Args["pr"])
	require.Equal(t, "done", got.card.Column)
	require.Regexp(t, `^on main, see http://\S+/1/\*\*\*`, got.comments[1].Body)
	require.ErrorContains(t, got.label, `lack the right "label"`)
	require.Len(t, b.matched(t), 2, "its own move has started nothing")
}
