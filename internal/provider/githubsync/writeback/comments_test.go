package writeback_test

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider/githubsync"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func byAction(e *tracker.BoardEvent) {
	e.Actor = tracker.Actor{Kind: tracker.ActorSystem, ID: "nudge~1", Name: "nudge"}
	e.Action = &tracker.ActionRef{Effect: "e"}
}

func byRun(e *tracker.BoardEvent) {
	e.Actor = tracker.Actor{Kind: tracker.ActorBot, ID: "coder~1"}
	e.ByRun = "e"
}

func byPerson(e *tracker.BoardEvent) { e.Actor = tracker.Actor{Kind: tracker.ActorHuman, ID: "lisa"} }

func (w *world) edit(t *testing.T, issue *githubtest.Issue, by func(*tracker.BoardEvent), edit tracker.Edit) {
	t.Helper()
	_, err := w.engine.Board.Change(t.Context(), tenant, w.card(t, issue).ID, func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		e, err := edit.Apply(card)
		by(e)
		return card, e, err
	})
	require.NoError(t, err)
}

func comment(text string) tracker.Edit {
	return tracker.Edit{Comment: &tracker.Comment{ID: uuid.NewString(), Body: text}}
}

func TestCommentsOfActionsAndRunsAreDisarmed(t *testing.T) {
	w := newWorld(t)
	issue := w.repo.Open("mona", githubtest.IssueSpec{})
	w.edit(t, issue, byPerson, comment("stays here"))
	require.Empty(t, w.writeAll(t))

	w.gh.Wait()
	var heard []error
	w.gh.OnDelivery(func(d *githubtest.Delivery) {
		_, _, err := githubsync.ParseComment(w.hook.ID, d.Body)
		heard = append(heard, err)
	})
	pull := w.gh.URL + "/octo/hello/pull/7"
	w.edit(t, issue, byAction, comment("/fix @mona closes #2\r\n\n``` <b>\nReady: "+pull+" https://example.com/pull/7"))
	require.Equal(t, []trigger.Outcome{trigger.OutcomeWritten}, w.writeAll(t))
	w.edit(t, issue, byRun, comment("done"))
	require.Equal(t, []trigger.Outcome{trigger.OutcomeWritten}, w.writeAll(t))
	text, _, _ := strings.Cut(issue.Comments()[0].Text, "\n\n<!-- triggerd ")
	require.Equal(t, "**nudge** commented:\n\n/\u2060fix @\u2060mona c\u2060loses #2\r\n\n``` &lt;b>\nReady: "+pull+" https://example.com/pull/7\n```", text, "an event without Markdown, as earlier releases wrote it")
	own := issue.Comments()[1].Text
	require.Contains(t, own, "**coder** commented:\n\ndone")

	quoted := "> " + strings.ReplaceAll(own, "\n", "\n> ")
	for _, reply := range []string{quoted + "\n\nyes", "**yes** indeed\n\n" + quoted, own + "\nyes", "yes\n\n" + own} {
		issue.Comment(githubtest.Me, reply)
	}
	w.gh.Wait()
	require.ErrorIs(t, heard[0], githubsync.ErrUnused)
	require.ErrorIs(t, heard[1], githubsync.ErrUnused)
	require.Equal(t, make([]error, 4), heard[2:], "a person who quotes is heard")
}

func TestALostResponseRepeatsNoCommentOrAssignee(t *testing.T) {
	t.Parallel()
	for _, lost := range []string{"issues/create-comment", "issues/add-assignees"} {
		t.Run(lost, func(t *testing.T) {
			w := newWorld(t)
			issue := w.repo.Open("mona", githubtest.IssueSpec{})
			edit := comment("yours")
			edit.Assign = []string{"Mona"}
			edit.AddLabels = []string{"review"}
			w.edit(t, issue, byAction, edit)
			w.gh.LoseAnswer(lost)
			row := &w.claim(t)[0]
			_, err := w.write(t, row)
			require.Error(t, err)
			require.Equal(t, []trigger.Outcome{trigger.OutcomeWritten}, w.writeAll(t))
			require.Len(t, issue.Comments(), 1)
			require.Equal(t, []string{"mona"}, issue.Assignees())
			require.Equal(t, []string{"review"}, issue.Labels())
		})
	}
}

func TestAnAssigneeHasNoEcho(t *testing.T) {
	w := newWorld(t)
	issue := w.repo.Open("mona", githubtest.IssueSpec{Assignees: []string{"lisa"}})
	w.edit(t, issue, byPerson, tracker.Edit{Assign: []string{"local"}})
	require.Empty(t, w.writeAll(t))

	var late []*githubtest.Delivery
	w.gh.OnDelivery(func(d *githubtest.Delivery) { late = append(late, d) })
	w.edit(t, issue, byAction, tracker.Edit{Assign: []string{"mona"}, Unassign: []string{"lisa"}})
	require.Equal(t, []trigger.Outcome{trigger.OutcomeWritten}, w.writeAll(t))
	require.Equal(t, []string{"mona"}, issue.Assignees())
	w.edit(t, issue, byPerson, tracker.Edit{Unassign: []string{"mona"}})
	require.Len(t, late, 2)
	for _, d := range late {
		w.deliver(t, d)
	}
	require.Equal(t, []string{"local"}, w.card(t, issue).Assignees, "the webhooks undo nothing")
}

func TestWhatGitHubDoesNotTake(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		prepare  func(w *world, issue *githubtest.Issue)
		assign   []string
		outcome  trigger.Outcome
		err      string
		comments int
	}{
		"an assignee without access": {
			prepare: func(w *world, _ *githubtest.Issue) { w.repo.Grant("eve", "none") },
			assign:  []string{"eve"}, err: `GitHub did not assign "eve"`, comments: 1,
		},
		"a locked issue": {
			prepare: func(w *world, issue *githubtest.Issue) {
				w.repo.Grant(githubtest.Me, "triage")
				issue.SetLock(githubtest.Me, true)
			},
			outcome: trigger.OutcomeNoComments,
		},
		"a missing permission": {
			prepare: func(w *world, _ *githubtest.Issue) {
				w.hook.Token = trigger.Sealed(w.gh.NewToken("robot", "issues:read"))
			},
			err: http.StatusText(http.StatusForbidden),
		},
		"the documented permission": {
			prepare: func(w *world, _ *githubtest.Issue) {
				w.hook.Token = trigger.Sealed(w.gh.NewToken("robot", "issues:write"))
			},
			assign: []string{"mona"}, outcome: trigger.OutcomeWritten, comments: 1,
		},
		"writes that are turned off later": {
			prepare: func(w *world, _ *githubtest.Issue) {
				w.hook.Writes = trigger.HookWrites{Comments: trigger.Off, Assignees: trigger.Off}
			},
			assign: []string{"mona"}, outcome: trigger.OutcomeBoardOnly,
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			issue := w.repo.Open("mona", githubtest.IssueSpec{})
			edit := comment("hello")
			edit.Assign = c.assign
			w.edit(t, issue, byAction, edit)
			row := &w.claim(t)[0]
			c.prepare(w, issue)
			w.hook.Revision++
			require.NoError(t, w.store.Hooks().Save(t.Context(), w.hook))
			outcome, err := w.write(t, row)
			if c.err == "" {
				require.NoError(t, err)
				require.Equal(t, c.outcome, outcome)
			} else {
				var failed *trigger.LaunchError
				require.ErrorAs(t, err, &failed)
				require.True(t, failed.Permanent)
				require.Contains(t, failed.Message, c.err)
			}
			require.Len(t, issue.Comments(), c.comments)
		})
	}
}

func TestAQuestionSaysHowToAnswer(t *testing.T) {
	t.Parallel()
	for hint, comments := range map[string]bool{"To answer, write a comment here.": true, "Answer on the card": false} {
		t.Run(hint, func(t *testing.T) {
			w := newWorld(t, func(w *world) { w.hook.Comments = new(comments) })
			require.NoError(t, w.store.Bots().Save(t.Context(), &trigger.Bot{TenantID: tenant, ID: "hubot~1", Revision: 1, BotSpec: trigger.BotSpec{Kind: trigger.BotPull}}))
			issue := w.repo.Open("mona", githubtest.IssueSpec{})
			w.launch(t, issue).is(t, trigger.StateRunning, ran(trigger.RunNeedsInput, "Which branch?\n@main or dev"))
			require.Contains(t, issue.Comments()[0].Text, "**hubot** needs input:\n\nWhich branch?\n@\u2060main or dev\n\n"+hint)
		})
	}
}
