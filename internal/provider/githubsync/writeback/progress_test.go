package writeback_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// launched is a launch of a card, and its claimed progress row.
type launched struct {
	*world
	*trigger.Effect
	row trigger.Effect
}

// launch has a label fire a launch, and claims its progress row.
func (w *world) launch(t *testing.T, issue *githubtest.Issue) *launched {
	t.Helper()
	id := w.card(t, issue).ID
	launch := &trigger.Effect{
		TenantID: tenant, ID: trigger.EffectID(trigger.EventID(tenant, 99), "ship~1"), Kind: trigger.KindLaunch, HookID: w.hook.ID, SubscriptionID: "ship~1", BotID: "hubot~1",
		CardID: id, Event: trigger.Event{BoardEvent: tracker.BoardEvent{CardID: id, After: w.card(t, issue).Snapshot()}},
	}
	now := w.store.Now()
	row := trigger.Effect{
		ID: launch.ProgressID(), TenantID: tenant, Kind: trigger.KindProjection, Lane: trigger.LaneHook(w.hook.ID), State: trigger.StateClaimed, ClaimID: "c", NotBefore: now.Add(time.Hour),
		HookID: w.hook.ID, LaunchID: launch.ID, CardID: id, Event: launch.Event, CreatedAt: now, UpdatedAt: now,
	}
	_, err := w.store.EffectMaterialize(t.Context(), tenant, []trigger.Effect{row})
	require.NoError(t, err)
	return &launched{w, launch, row}
}

// post posts how the launch is now. The row is read anew, as each claim does.
func (l *launched) post(t *testing.T) (trigger.Outcome, time.Duration, error) {
	t.Helper()
	row, err := l.store.EffectGet(t.Context(), tenant, l.row.ID)
	require.NoError(t, err)
	return l.writer.Write(t.Context(), row, l.Effect)
}

// is changes the launch, and posts that.
func (l *launched) is(t *testing.T, state trigger.State, f func(e *trigger.Effect)) (trigger.Outcome, time.Duration) {
	t.Helper()
	l.State = state
	f(l.Effect)
	outcome, again, err := l.post(t)
	require.NoError(t, err)
	return outcome, again
}

func ran(state trigger.RunState, text string) func(e *trigger.Effect) {
	return func(e *trigger.Effect) {
		e.Run = &trigger.Run{State: state, Text: text, URL: "https://bots.example.com/runs/1", StartedAt: time.Now()}
	}
}

func TestOneCommentForALaunch(t *testing.T) {
	w := newWorld(t)
	issue := w.repo.Open("mona", githubtest.IssueSpec{Title: "A bug"})
	l := w.launch(t, issue)
	outcome, again := l.is(t, trigger.StatePending, func(*trigger.Effect) {})
	require.Empty(t, outcome)
	require.Positive(t, again)
	require.Empty(t, issue.Comments(), "nothing has begun")

	_, again = l.is(t, trigger.StateRunning, ran(trigger.RunGoing, "3 of 5 tests pass"))
	require.Equal(t, 30*time.Second, again)
	require.Len(t, issue.Comments(), 1)
	text, marker, _ := strings.Cut(issue.Comments()[0].Text, "\n\n<!-- triggerd ")
	require.Equal(t, "**hubot** is working on this: 3 of 5 tests pass\n\nTrigger: `ship` · [details](<https://bots.example.com/runs/1>) · [card](<https://triggerd.example.com/w/acme/cards/"+l.CardID+">)", text)
	require.NotContains(t, marker, "acme")

	edits := w.gh.Count("issues/update-comment")
	_, again = l.is(t, trigger.StateRunning, ran(trigger.RunNeedsInput, "which?"))
	require.LessOrEqual(t, again, 10*time.Second)
	require.Equal(t, edits, w.gh.Count("issues/update-comment"), "a bot that changes its mind all the time does not use up the limit")
	l.is(t, trigger.StateRunning, func(*trigger.Effect) {})
	require.Equal(t, edits, w.gh.Count("issues/update-comment"), "nothing new")
	outcome, _ = l.is(t, trigger.StateFailed, func(e *trigger.Effect) {
		e.Reason = trigger.ReasonRunFailed
		e.Run.Text = "no disk space"
	})
	require.Equal(t, trigger.OutcomeWritten, outcome)
	require.Contains(t, issue.Comments()[0].Text, "**hubot** failed: no disk space")
	// A person launches it again.
	_, again = l.is(t, trigger.StatePending, func(e *trigger.Effect) { e.Generation, e.Reason, e.Run = 1, "", nil })
	require.LessOrEqual(t, again, 10*time.Second, "then it says so")
	l.is(t, trigger.StateDone, func(e *trigger.Effect) {
		ran(trigger.RunSucceeded, "see octo/hello#8")(e)
		e.Outcome = trigger.OutcomeSucceeded
	})
	require.Len(t, issue.Comments(), 1)
	require.Contains(t, issue.Comments()[0].Text, "**hubot** has finished: see octo/hello#8")
}

// The answer to the first comment, or the process, is lost. There is no second comment.
func TestALostAnswerMakesNoSecondComment(t *testing.T) {
	w := newWorld(t)
	issue := w.repo.Open("mona", githubtest.IssueSpec{Title: "A bug"})
	l := w.launch(t, issue)
	l.State = trigger.StateRunning
	ran(trigger.RunGoing, "")(l.Effect)
	w.gh.LoseAnswer("issues/create-comment")
	_, _, err := l.post(t)
	require.Error(t, err)
	require.Len(t, issue.Comments(), 1)
	l.is(t, trigger.StateRunning, ran(trigger.RunGoing, "still here"))
	require.Len(t, issue.Comments(), 1)
	require.Contains(t, issue.Comments()[0].Text, "still here")
}

func TestACommentThatSomebodyDeleted(t *testing.T) {
	w := newWorld(t)
	issue := w.repo.Open("mona", githubtest.IssueSpec{Title: "A bug"})
	l := w.launch(t, issue)
	l.is(t, trigger.StateRunning, ran(trigger.RunGoing, ""))
	w.gh.Intercept(func(r githubtest.Request) *githubtest.Answer {
		if r.Operation == "issues/update-comment" {
			return &githubtest.Answer{Status: 404, Body: map[string]any{"message": "Not Found", "status": "404", "documentation_url": "https://docs.github.com/rest"}}
		}
		return nil
	})
	outcome, _ := l.is(t, trigger.StateDone, func(e *trigger.Effect) { e.Outcome = trigger.OutcomeSucceeded })
	require.Equal(t, trigger.OutcomeWritten, outcome)
	require.Len(t, issue.Comments(), 1)
}

// The card is deleted while the bot works on it.
func TestTheEndIsToldWithoutACard(t *testing.T) {
	w := newWorld(t)
	issue := w.repo.Open("mona", githubtest.IssueSpec{Title: "A bug"})
	l := w.launch(t, issue)
	l.is(t, trigger.StateRunning, ran(trigger.RunGoing, ""))
	w.remove(t, issue)
	l.is(t, trigger.StateDone, func(e *trigger.Effect) { e.Outcome = trigger.OutcomeSucceeded })
	require.Contains(t, issue.Comments()[0].Text, "**hubot** has finished")
}

func TestOneCheckRunForALaunch(t *testing.T) {
	w := newWorld(t, func(w *world) {
		app := w.gh.App("triggerd-octo", "", "")
		app.Install("octo")
		w.hook.AppID, w.hook.Token, w.hook.PullRequests = app.ID, trigger.Sealed(app.Key), true
		w.hook.Repositories = []string{"octo/*"}
		w.hook.Writes = trigger.HookWrites{Comments: trigger.Off, Checks: trigger.On}
	})
	pull := w.repo.OpenPull("mona", githubtest.IssueSpec{Title: "A mend"})
	l := w.launch(t, pull)
	l.State = trigger.StateRunning
	ran(trigger.RunGoing, "@mona, look")(l.Effect)
	w.gh.LoseAnswer("checks/create")
	_, _, err := l.post(t)
	require.Error(t, err)
	pull.Push("mona") // it is still looked for on the commit that has it
	l.is(t, trigger.StateRunning, func(*trigger.Effect) {})
	w.remove(t, pull) // the check run still ends
	l.is(t, trigger.StateDone, func(e *trigger.Effect) { e.Outcome = trigger.OutcomeSucceeded })
	require.Empty(t, pull.Comments())
	require.Len(t, pull.Checks(), 1)
	check := pull.Checks()[0]
	require.Equal(t, []string{"triggerd: hubot", "completed", "success", "hubot has finished"}, []string{check.Name, check.Status, check.Conclusion, check.Title})
	require.Contains(t, check.Summary, "@\u2060mona, look")
}

// No more comments may be written for now. Rows that wait for that ask GitHub nothing.
func TestACommentThatWaitsAsksNothing(t *testing.T) {
	w := newWorld(t)
	l := w.launch(t, w.repo.Open("mona", githubtest.IssueSpec{Title: "A bug"}))
	now := w.store.Now()
	require.NoError(t, w.store.HookStates().Save(t.Context(), &trigger.HookState{
		TenantID: tenant, ID: w.hook.ID + "/quota", Revision: 1, At: now, Quota: &trigger.HookQuota{CreateAt: now.Add(5 * time.Hour)},
	}))
	l.State = trigger.StateRunning
	ran(trigger.RunGoing, "")(l.Effect)
	before := w.gh.Count("")
	for range 10 {
		_, _, err := l.post(t)
		le := (*trigger.LaunchError)(nil)
		require.ErrorAs(t, err, &le)
		require.True(t, le.Busy)
	}
	require.Equal(t, before, w.gh.Count(""))
}

// A check run that has to wait for its turn costs no request, and the comment is not edited meanwhile.
func TestACheckRunThatWaitsAsksNothing(t *testing.T) {
	w := newWorld(t, func(w *world) {
		app := w.gh.App("triggerd-octo", "", "")
		app.Install("octo")
		w.hook.AppID, w.hook.Token, w.hook.PullRequests = app.ID, trigger.Sealed(app.Key), true
		w.hook.Repositories = []string{"octo/*"}
		w.hook.Writes = trigger.HookWrites{Checks: trigger.On}
	})
	pull := w.repo.OpenPull("mona", githubtest.IssueSpec{Title: "A mend"})
	l := w.launch(t, pull)
	now := w.store.Now()
	require.NoError(t, w.store.HookStates().Save(t.Context(), &trigger.HookState{ // room for one more
		TenantID: tenant, ID: w.hook.ID + "/quota/octo", Revision: 1, At: now, Quota: &trigger.HookQuota{CreateAt: now.Add(59*9*time.Second + 8*time.Second)},
	}))
	l.State = trigger.StateRunning
	ran(trigger.RunGoing, "")(l.Effect)
	_, _, err := l.post(t)
	require.Error(t, err)
	require.Len(t, pull.Comments(), 1)
	before := w.gh.Count("")
	for range 3 {
		_, _, _ = l.post(t)
	}
	require.Equal(t, before, w.gh.Count(""))
}

func TestAnIssueThatTakesNoComments(t *testing.T) {
	t.Parallel()
	for name, answer := range map[string]githubtest.Answer{
		"locked":  {Status: 403, Body: map[string]any{"message": "Unable to create comment because issue is locked."}},
		"blocked": {Status: 422, Body: map[string]any{"message": "Validation Failed", "errors": []any{map[string]any{"resource": "IssueComment", "code": "unprocessable", "field": "data", "message": "User is blocked"}}}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			l := w.launch(t, w.repo.Open("stranger", githubtest.IssueSpec{Title: "A bug"}))
			w.gh.Intercept(func(r githubtest.Request) *githubtest.Answer {
				if r.Operation == "issues/create-comment" {
					return &answer
				}
				return nil
			})
			outcome, again := l.is(t, trigger.StateRunning, ran(trigger.RunGoing, ""))
			require.Equal(t, trigger.OutcomeNoComments, outcome)
			require.Zero(t, again)
		})
	}
}
