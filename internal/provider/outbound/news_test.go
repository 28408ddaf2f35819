package outbound

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func newsAt(launch *trigger.Effect, posted bool, now time.Time) news {
	return newsOf(launch, wording.PostOf(launch, wording.Situation{}), posted, now)
}

func textOf(launch *trigger.Effect) string {
	return launchText(launch, wording.PostOf(launch, wording.Situation{}), "", "")
}

// A result is whole and keeps its formatting. It can't mention people, load images, or get out of its place.
func TestAResultIsDisarmed(t *testing.T) {
	t.Parallel()
	const paths = "Opened http://127.0.0.1:22000/acme/solo/pulls/12 for src/components/UserProfileCard2.tsx at 0123456789abcdef0123456789abcdef01234567"
	for says, want := range map[string]string{
		paths:                              " " + paths,
		"@mona, this fixes #12":            " @\u2060mona, this f\u2060ixes #12",
		"<img src=x> ![](http://x)":        " &lt;img src=x> [](http://x)",
		"## Plan\n1. **one**\n2. `@two`":   "\n\n## Plan\n1. **one**\n2. `@two`",
		"Done.\n/triggerd approve":         "\n\nDone.\n/\u2060triggerd approve",
		"```go\nopen":                      "\n\n```go\nopen\n```",
		"<!--":                             " &lt;!--",
		"ghp_0123456789abcdefABCDEF":       " ***",
		"key=Zq81xVb7Lm20aPw93KdT5nYc, ok": " key=***, ok",
		"TestOAuth2RefreshesTokensV2":      " TestOAuth2RefreshesTokensV2",
	} {
		run := &trigger.Run{State: trigger.RunSucceeded, Text: "a summary", Detail: says}
		launch := &trigger.Effect{BotID: "hubot~1", SubscriptionID: "ship~1", State: trigger.StateDone, Outcome: trigger.OutcomeSucceeded, Run: run}
		require.Equal(t, "**hubot** has finished:"+want+"\n\nTrigger: `ship`", textOf(launch))
	}
	require.Equal(t, "[x](<https://a/%3E)%60%5C%3C>)", link("x", "https://a/>)`\\<"))
}

// The errors of launches can name private hosts.
func TestNoHostIsNamed(t *testing.T) {
	t.Parallel()
	launch := &trigger.Effect{BotID: "hubot", State: trigger.StateFailed, Reason: trigger.ReasonExhausted, Errors: []trigger.AttemptError{
		{Message: "bot at secret.internal answered 500", Said: "key abc", Status: 500},
	}}
	require.True(t, strings.HasPrefix(textOf(launch), "**hubot** could not be started: its service returned 500."))
}

// Each state and outcome has its words. What is new and has not begun is not posted.
func TestNewsOfEachState(t *testing.T) {
	t.Parallel()
	now := time.Now()
	for _, state := range trigger.States() {
		for _, outcome := range trigger.Outcomes() {
			launch := &trigger.Effect{State: state, Outcome: outcome, CreatedAt: now}
			began := state == trigger.StateRunning || state == trigger.StateFailed || state == trigger.StateReconcile ||
				state == trigger.StateDone && outcome.Launched() && outcome != trigger.OutcomePromoted
			require.Equal(t, began, newsAt(launch, false, now).Says != "", "%s %s", state, outcome)
			n := newsAt(launch, true, now)
			require.NotEmpty(t, n.Says)
			over := state.Over() || state.Parked()
			require.Equal(t, over, n.again == 0)
			require.Equal(t, over, n.conclusion != "")
		}
	}
}

func TestAHeldLaunchNamesTheLimit(t *testing.T) {
	t.Parallel()
	says := func(r trigger.Reason) string { return textOf(&trigger.Effect{State: trigger.StateHeld, Reason: r}) }
	require.Contains(t, says(trigger.ReasonCardLimit), "max_per_card")
	require.NotContains(t, says(trigger.ReasonApproval), "max_per_card")
}

// Of launches that have not begun there can be very many. A change of one wakes its progress row.
func TestALaunchThatWaitsIsSeldomLookedAt(t *testing.T) {
	t.Parallel()
	now := time.Now()
	for age, again := range map[time.Duration]time.Duration{time.Minute: lookMax, 10 * time.Hour: time.Hour, 1000 * time.Hour: waitMax} {
		launch := &trigger.Effect{State: trigger.StateWaiting, Reason: trigger.ReasonBlocked, CreatedAt: now.Add(-age)}
		require.Equal(t, again, newsAt(launch, false, now).again)
	}
}

func TestAWaitIsPostedAfter30Seconds(t *testing.T) {
	t.Parallel()
	now := time.Now()
	launch := &trigger.Effect{State: trigger.StateWaiting, Reason: trigger.ReasonBlocked, CreatedAt: now.Add(-20 * time.Second)}
	require.Equal(t, news{again: 10 * time.Second}, newsAt(launch, false, now))
	require.NotEmpty(t, newsAt(launch, false, now.Add(10*time.Second)).Why)

	launch.CreatedAt = now.Add(-time.Hour)
	launch.DueAt = now
	require.Empty(t, newsAt(launch, false, now).Says, "the time of a timer does not count")
	launch.Reason = trigger.ReasonNotDue
	require.Empty(t, newsAt(launch, false, now.Add(time.Minute)).Says)
}

func TestALinkToAPullRequestIsNamedSo(t *testing.T) {
	t.Parallel()
	for url, name := range map[string]string{
		"https://github.com/octo/hello/pull/7":         "pull request",
		"https://git.example.com/octo/hello/pulls/7":   "pull request",
		"https://github.com/octo/hello/actions/runs/7": "details",
	} {
		require.Contains(t, textOf(&trigger.Effect{State: trigger.StateRunning, Run: &trigger.Run{URL: url}}), link(name, url))
	}
}

func TestEachEventOfAPullRequestHasItsOwnCause(t *testing.T) {
	t.Parallel()
	seen := make(map[string]bool)
	for _, kind := range tracker.PullKinds() {
		notice := &tracker.Notice{URL: "javascript:x"}
		cause := causeOf(&trigger.Event{BoardEvent: tracker.BoardEvent{Kind: kind, Notice: notice}})
		require.NotRegexp(t, "the event|javascript", cause)
		require.False(t, seen[cause], cause)
		seen[cause] = true
	}
}
