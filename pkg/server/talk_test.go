package server

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/botkit"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// attach returns a process of a run.
func (b *talk) attach(t *testing.T, launch trigger.LaunchBody) *botkit.Run {
	t.Helper()
	_, path, _ := strings.Cut(launch.ReportURL, trigger.ReportPath)
	run, err := botkit.Attach(b.URL + trigger.ReportPath + path)
	require.NoError(t, err)
	return run
}

// asking is a question that a process waits for.
type asking struct {
	// result gets the answer's text, or the error.
	result  chan string
	timeOut func()
}

// ask calls AskAndWait or Confirm, and returns when the question is open.
func (b *talk) ask(t *testing.T, launch trigger.LaunchBody, call func(context.Context, string) (trigger.Reply, error), question string) asking {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	result := make(chan string, 1)
	go func() {
		reply, err := call(ctx, question)
		if err != nil {
			reply.Text = err.Error()
		}
		result <- reply.Text
	}()
	b.awaitQuestion(t, launch, question)
	return asking{result, func() {
		cancel()
		require.Equal(t, context.Canceled.Error(), servertest.Recv(t, result))
	}}
}

func (b *talk) awaitQuestion(t *testing.T, launch trigger.LaunchBody, question string) {
	t.Helper()
	require.Eventually(t, func() bool { return b.rowOf(t, launch).Question() == question }, servertest.Wait, servertest.Tick, question)
}

// say comments, and waits until the runs have the comment.
func (b *talk) say(t *testing.T, text string) {
	t.Helper()
	b.comment(t, text)
	b.matched(t)
}

func unheard(t *testing.T, run *botkit.Run) (texts []string) {
	t.Helper()
	replies, err := run.Unheard(t.Context())
	require.NoError(t, err)
	for _, reply := range replies {
		texts = append(texts, reply.Text)
	}
	return texts
}

func waiting(t *testing.T, run *botkit.Run) bool {
	t.Helper()
	status, err := run.Status(t.Context())
	require.NoError(t, err)
	require.False(t, status.Stopping)
	return status.Waiting
}

func TestW16_AnotherProcessSwallowsNoComment(t *testing.T) {
	t.Parallel()
	b := startTalk(t)
	launch := b.begin(t)
	b.post(t, "subscriptions", `{"name":"fix","bot":"coder","on":{"command":"fix"}}`)
	b.post(t, "subscriptions", `{"name":"review","bot":"implementer","on":{"command":"review"}}`)
	runner, tool := b.attach(t, launch), b.attach(t, launch)
	for _, text := range []string{"not the schema", "/fix later", "/review it"} {
		b.say(t, text)
	}
	require.False(t, waiting(t, runner))
	question := b.ask(t, launch, tool.AskAndWait, "Which branch?")
	require.True(t, waiting(t, runner))
	b.say(t, "main")
	require.Equal(t, "main", servertest.Recv(t, question.result))
	b.say(t, "sorry, develop")
	require.False(t, waiting(t, runner))
	require.Equal(t, []string{"not the schema", "/review it", "sorry, develop"}, unheard(t, runner))
	require.Empty(t, unheard(t, runner))
}

func TestW16_AnAnswerAfterATimeoutIsHeardOnce(t *testing.T) {
	t.Parallel()
	for _, next := range []string{"nothing", "another question", "a confirmation"} {
		t.Run("before "+next, func(t *testing.T) {
			t.Parallel()
			b := startTalk(t)
			launch := b.begin(t)
			runner, tool := b.attach(t, launch), b.attach(t, launch)
			b.ask(t, launch, tool.AskAndWait, "Which branch?").timeOut()
			b.say(t, "main")
			require.True(t, waiting(t, runner), "the answer is unread")
			if next != "nothing" {
				call := tool.AskAndWait
				if next == "a confirmation" {
					call = runner.Confirm
				}
				question := b.ask(t, launch, call, "Go on?")
				b.say(t, "yes")
				require.Equal(t, "yes", servertest.Recv(t, question.result))
			}
			require.Equal(t, []string{"main"}, unheard(t, runner))
			require.Empty(t, unheard(t, runner))
			require.False(t, waiting(t, runner))
		})
	}
}

func TestConfirm_LeavesOtherQuestionsOpen(t *testing.T) {
	t.Parallel()
	b := startTalk(t)
	launch := b.begin(t)
	runner, tool := b.attach(t, launch), b.attach(t, launch)
	b.ask(t, launch, runner.Confirm, "May I?").timeOut()
	require.Empty(t, b.rowOf(t, launch).Question(), "nobody could use the answer")

	b.ask(t, launch, tool.AskAndWait, "Which branch?").timeOut()
	confirmation := b.ask(t, launch, runner.Confirm, "May I?")
	b.say(t, "yes")
	require.Equal(t, "yes", servertest.Recv(t, confirmation.result))
	require.Equal(t, "Which branch?", b.rowOf(t, launch).Question())
	require.False(t, b.rowOf(t, launch).Run.Confirm)
}

func TestQuestions_StayWhole(t *testing.T) {
	t.Parallel()
	b := startTalk(t)
	launch := b.begin(t)
	tool := b.attach(t, launch)
	_, err := tool.AskAndWait(t.Context(), strings.Repeat("é", trigger.DetailMaxBytes/2)+"?")
	require.ErrorContains(t, err, "shorten it")
	require.Empty(t, b.rowOf(t, launch).Question())

	answer := func(read string) int {
		body, err := json.Marshal(map[string]string{"text": "yes", "question": read})
		require.NoError(t, err)
		return b.Send(t, b.admin, http.MethodPost, "/v1/tenants/acme/"+effectPath(launch, "answer"), "", string(body)).Status
	}
	options := strings.Repeat("1. <a> & <b>\n", 2000)[:trigger.DetailMaxBytes-len("\nKeep it?")]
	first, second := options+"\nKeep it?", options+"\nDrop it?"
	question := b.ask(t, launch, tool.AskAndWait, first)
	summary := b.rowOf(t, launch).Run.Text
	require.Equal(t, http.StatusConflict, answer(second))
	require.Equal(t, http.StatusCreated, answer(summary), "as released clients answer")
	require.Equal(t, "yes", servertest.Recv(t, question.result))

	question = b.ask(t, launch, tool.AskAndWait, second)
	require.Equal(t, http.StatusConflict, answer(first))
	require.Equal(t, http.StatusConflict, answer(summary), "it may mean the first question")
	require.Equal(t, http.StatusCreated, answer(strings.ReplaceAll(second, "\n", "\r\n")), "as a form sends it")
	require.Equal(t, "yes", servertest.Recv(t, question.result))
	answers := b.rowOf(t, launch).Answers()
	require.Equal(t, []string{first, second}, []string{answers[0].Question, answers[1].Question})
}

// A runner of 0.3.0 cuts its question itself, and looks for exactly that text.
func TestQuestions_OfAnOlderRunner(t *testing.T) {
	t.Parallel()
	b := startTalk(t)
	launch := b.begin(t)
	cut := strings.Repeat("word ", 100) + "…"
	ask := fmt.Sprintf(`{"state":"needs_input","text":%q,"after":0}`, cut)
	require.Equal(t, cut, b.report(t, launch, ask).Question)
	b.say(t, "main")
	response := b.report(t, launch, ask)
	require.Empty(t, response.Question)
	require.Equal(t, cut, response.Replies[0].Question)
}

func TestW16_FinishingACardClosesItsQuestion(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	move := func(column string) func(*testing.T, *talk) {
		return func(t *testing.T, b *talk) {
			t.Helper()
			b.post(t, "cards/work-1/move", `{"column":"`+column+`"}`)
		}
	}
	remove := func(path string) func(*testing.T, *talk) {
		return func(t *testing.T, b *talk) {
			t.Helper()
			require.Less(t, b.Send(t, b.admin, http.MethodDelete, "/v1/tenants/acme/"+path, "", "").Status, 300)
		}
	}
	type changes = []func(*testing.T, *talk)
	for name, tc := range map[string]struct {
		trigger, column   string
		before, afterExit changes
		stays             bool
	}{
		"a terminal column":     {afterExit: changes{move("done")}},
		"on_leave: keep":        {trigger: `,"on_leave":"keep","then":{"succeeded":{"move":"review"}}`, afterExit: changes{move("done")}},
		"a deleted card":        {afterExit: changes{remove("cards/work-1")}},
		"a deleted trigger":     {afterExit: changes{remove("subscriptions/ship"), move("done")}},
		"during the run":        {before: changes{move("done")}},
		"on_leave: cancel":      {trigger: `,"on_leave":"cancel"`, before: changes{move("done")}},
		"another column":        {afterExit: changes{move("review")}, stays: true},
		"reopened in time":      {before: changes{move("done"), move("todo")}, stays: true},
		"finished at its start": {column: "done", stays: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := startTalk(t)
			b.post(t, "boards", `{"name":"work","columns":[{"id":"todo"},{"id":"review"},{"id":"done","terminal":true}]}`)
			b.post(t, "subscriptions", `{"name":"ship","bot":"coder","on":{"board":"work","kinds":["card.created"]}`+tc.trigger+`}`)
			b.post(t, "cards", `{"board":"work","column":"`+cmp.Or(tc.column, "todo")+`","title":"Fix the door"}`)
			launch := b.launched(t)
			b.report(t, launch, `{"state":"needs_input","text":"Which branch?"}`)
			for _, change := range tc.before {
				change(t, b)
			}
			b.matched(t)
			require.NotEmpty(t, b.rowOf(t, launch).Question(), "its process still waits")
			b.report(t, launch, `{"state":"succeeded","keep_question":true}`)
			for _, change := range tc.afterExit {
				change(t, b)
			}
			if tc.stays {
				b.post(t, "cards/work-1/comments", `{"body":"main"}`)
				require.Equal(t, "main", b.launched(t).Event.Answers[0].Text)
				return
			}
			require.Eventually(t, func() bool { return b.rowOf(t, launch).Outcome == trigger.OutcomeStopped }, servertest.Wait, servertest.Tick)
			b.Send(t, b.admin, http.MethodPost, "/v1/tenants/acme/cards/work-1/comments", "", `{"body":"Done by hand, thanks."}`)
			b.matched(t)
			require.Zero(t, b.rowOf(t, launch).Generation)
		})
	}
}

// pulled is a run of a pull bot. Its work returns what end gets.
type pulled struct {
	*botkit.Run
	end chan error
}

// pull creates a pull bot with more JSON fields, and returns its runs.
func (b *talk) pull(t *testing.T, name, fields string) <-chan pulled {
	t.Helper()
	b.post(t, "bots", `{"name":"`+name+`","kind":"pull"`+fields+`}`)
	runs := make(chan pulled, 10)
	ctx, cancel := context.WithCancel(context.WithoutCancel(t.Context()))
	p := &botkit.Puller{Server: b.URL, Token: b.admin, Tenant: "acme", Bot: name, Instance: "laptop"}
	ended := make(chan error)
	go func() {
		ended <- p.Run(ctx, func(ctx context.Context, run *botkit.Run) error {
			run.KeepQuestions()
			end := make(chan error)
			runs <- pulled{run, end}
			select {
			case err := <-end:
				return err
			case <-ctx.Done():
				return ctx.Err()
			}
		})
	}()
	t.Cleanup(func() {
		cancel()
		require.NoError(t, <-ended)
	})
	return runs
}

// succeed ends a run. It returns in a later millisecond, because a story is ordered by stored times.
func (b *talk) succeed(t *testing.T, run pulled) {
	t.Helper()
	run.end <- nil
	require.Eventually(t, func() bool {
		row := b.rowOf(t, run.LaunchBody)
		return row.Outcome == trigger.OutcomeSucceeded && b.Mem.Now().Sub(row.DoneAt) >= time.Millisecond
	}, servertest.Wait, servertest.Tick)
}

func TestW16_ACommentAfterTheLastTurnStartsANewRun(t *testing.T) {
	t.Parallel()
	b := startTalk(t)
	runs := b.pull(t, "local", `,"may":[]`)
	b.post(t, "subscriptions", `{"name":"ship","bot":"local","on":{"kinds":["card.created"]}}`)
	b.newCard(t)
	run := servertest.Recv(t, runs)
	require.Empty(t, unheard(t, run.Run))
	b.say(t, "add a test")
	run.end <- nil

	run = servertest.Recv(t, runs)
	require.Equal(t, "Comment by test:\n> add a test", run.Event.TranscriptSince(time.Now().Add(time.Hour)))
	b.say(t, "a script never reads this")
	b.succeed(t, run)
}

func TestALaunchHasItsCardsStory(t *testing.T) {
	t.Parallel()
	const pullRequest = "https://git.example.com/octo/hello/pulls/2"
	b := startTalk(t)
	runs, reviews := b.pull(t, "local", ""), b.pull(t, "reviewer", "")
	b.post(t, "subscriptions", `{"name":"ship","bot":"local","on":{"kinds":["card.created"]}}`)
	for command, bot := range map[string]string{"fix": "local", "review": "reviewer", "notify": "coder"} {
		b.post(t, "subscriptions", fmt.Sprintf(`{"name":%q,"bot":%q,"on":{"command":%[1]q}}`, command, bot))
	}
	b.newCard(t)
	run := servertest.Recv(t, runs)
	question := b.ask(t, run.LaunchBody, run.AskAndWait, "A or B?\n\n- A\n- B")
	b.say(t, "B")
	servertest.Recv(t, question.result)
	require.NoError(t, run.Comment(t.Context(), "Trying B"))
	run.Link(pullRequest)
	run.SetWork(trigger.RunWork{Branch: "local/1", Commits: 1})
	run.SetResult("## Done\n\nIt works.")
	b.succeed(t, run)

	b.say(t, "/review")
	review := servertest.Recv(t, reviews)
	require.Contains(t, review.Event.Transcript(), "A run of local asked: A or B?")
	review.SetWork(trigger.RunWork{Branch: "reviewer/1"})
	review.SetResult("Use the cache.")
	b.succeed(t, review)

	require.Less(t, b.Send(t, b.admin, http.MethodPatch, "/v1/tenants/acme/cards/issues-1", "", `{"body":"It squeaks."}`).Status, 300)
	b.say(t, "/fix use the cache")
	run = servertest.Recv(t, runs)
	require.Equal(t, "local/1", run.Card.Branch)
	require.Equal(t, pullRequest, run.Card.PullRequest)
	require.NotZero(t, run.Event.Story.EditedAt)
	require.Equal(t, `You asked: A or B?
>
> - A
> - B
Answer by test:
> B

A run of local commented:
> Trying B

A run of local succeeded:
> ## Done
>
> It works.

Comment by test:
> /review

A run of reviewer succeeded:
> Use the cache.

Comment by test:
Command: /fix use the cache`, run.Event.Transcript())

	b.say(t, "/notify")
	other := b.launched(t)
	require.Nil(t, other.Event.Story, "other kinds of bots cost no more")
}
