package outbound_test

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/manual"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/botkit"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func (w *world) linkedPull() (issue, pull *giteatest.Issue) {
	issue = w.repo.Open(w.t, writer, "A bug")
	pull = w.repo.OpenPull(w.t, writer, "A fix", "Fixes #1")
	w.await(func() bool { return slices.Contains(w.Kinds(w.t), tracker.KindLinksChanged) })
	return issue, pull
}

func bothWays(t *testing.T, scenario func(*testing.T, *world)) {
	t.Helper()
	t.Parallel()
	t.Run("webhooks", func(t *testing.T) { scenario(t, newWorld(t, true)) })
	t.Run("polling", func(t *testing.T) {
		tier.Slow(t)
		scenario(t, newWorld(t, false))
	})
}

// why returns the first paragraph of the reply.
func (w *world) why(on *giteatest.Issue) string {
	before := len(w.own(on))
	on.Comment(w.t, writer, "/triggerd why")
	w.await(func() bool { return len(w.own(on)) > before })
	first, _, _ := strings.Cut(w.own(on)[before], "\n")
	return first
}

func TestWhatAPullRequestStartsIsReportedThere(t *testing.T) {
	bothWays(t, func(t *testing.T, w *world) {
		for _, bot := range []string{"asker", "flaky"} {
			w.trigger(bot, `"on":{"board":"work","kinds":["pull_request.checks_failed"]},"bot":"`+bot+`"`)
		}
		w.trigger("release", `"on":{"board":"work","kinds":["pull_request.merged"]},"bot":"agent"`)
		issue, pull := w.linkedPull()
		pull.Status(t, "@lint", "failure")
		require.Regexp(t, "In response to \\[failed checks\\]\\S+ \\(@\u2060lint\\) at \\w+ ·", w.says(pull, "**flaky** failed: no disk space"))
		w.says(pull, "Which database?")
		require.Contains(t, w.why(pull), "**asker** needs input. To answer")

		pull.Comment(t, writer, "Postgres")
		w.await(func() bool { return len(w.launch(trigger.StateRunning).Run.Replies) == 1 })
		w.age(new(w.launch(trigger.StateRunning)))
		w.says(pull, "**asker** asked:\n\nWhich database?\n\n**writer** [answered](")
		w.says(pull, "**asker** is working")

		pull.Merge(t, giteatest.Owner)
		w.says(pull, "In response to the merge")
		require.Empty(t, w.own(issue))
	})
}

func TestWhyBeginsWithTheStateOfThePullRequest(t *testing.T) {
	w := newWorld(t, true)
	w.trigger("fix", `"on":{"board":"work","command":"fix"},"bot":"agent"`)
	w.trigger("back", `"on":{"board":"work","kinds":["pull_request.closed"]},"do":{"move":"todo"}`)
	issue, pull := w.linkedPull()
	begins := func(state string) {
		t.Helper()
		want := "**triggerd** is running nothing for this issue. [Pull request #2](<" + pull.URL + ">) is open. " + state
		w.await(func() bool { return w.why(issue) == want }, func() any { return w.why(issue) })
	}
	const fix = " Next step: comment `/fix` with what should change."
	begins("Next step: review the pull request.")
	pull.Review(t, giteatest.Owner, giteatest.Commented, "Is this right?")
	begins("A review by " + giteatest.Owner + " only comments, and has started no round." + fix)
	pull.Review(t, giteatest.Owner, giteatest.Approved, "It is.")
	begins("It is approved by " + giteatest.Owner + ". Next step: merge the pull request.")
	pull.Status(t, "lint", "failure")
	begins("Failed checks: lint. It is approved by " + giteatest.Owner + "." + fix)
	require.NotContains(t, strings.Join(w.own(issue), ""), "**back**")
}

func TestTheManualsSecondAgentPlansAndReviews(t *testing.T) {
	w := newWorld(t, true)
	blocks := manual.Read(t, "docs/agents.md").Blocks
	example := blocks[slices.IndexFunc(blocks, func(b manual.Block) bool { return b.Title == "reviewer.yaml" })].Text
	here := strings.NewReplacer("hello", "work", "kind: pull", "url: 'http://bot.invalid/', reports: true", "In progress", "todo", "move: Review", "move: todo")
	w.post("bots", `{"name":"reviewer","url":"http://bot.invalid/","reports":true}`)
	body, err := json.Marshal(api.ApplyBody{File: here.Replace(example)})
	require.NoError(t, err)
	w.post("apply", "%s", body)
	w.trigger("start", onLabel+`,"bot":"agent"`)
	issue, pull := w.linkedPull()
	issue.Comment(t, writer, "/plan")
	w.says(issue, "**reviewer** has finished")

	issue.Label(t, writer, "agent")
	require.Contains(t, w.says(pull, "used up its rounds"), "In response to the run of **agent**")
	var ran []string
	for _, row := range w.rows(func(row *trigger.Effect) bool { return row.Outcome == trigger.OutcomeSucceeded }) {
		ran = append(ran, tracker.NameOf(row.SubscriptionID))
	}
	require.Equal(t, []string{"plan", "start", "review", "address", "review", "address"}, ran)
}

func TestTheManualsFourthRoundIsHeld(t *testing.T) {
	w := newWorld(t, true)
	example := manual.Example(t, "docs/reviews.md", "rounds:")
	body, err := json.Marshal(api.ApplyBody{File: strings.ReplaceAll(example, "agent", "remote")})
	require.NoError(t, err)
	w.post("apply", "%s", body)
	w.trigger("start", onLabel+`,"bot":"remote"`)
	issue, pull := w.linkedPull()
	w.runner(botkit.Puller{Bot: "remote"}, func(_ context.Context, run *botkit.Run) error {
		run.Link(pull.URL)
		return nil
	})
	issue.Label(t, writer, "agent")
	w.await(func() bool {
		card, err := tracker.CardGet(t.Context(), w.Mem, tenantID, w.launch(trigger.StateDone).CardID)
		require.NoError(t, err)
		return card.Links[0].Reported
	})
	branch, _ := pull.Head(t)
	for rounds := range 4 {
		w.await(func() bool {
			return len(w.rows(func(row *trigger.Effect) bool { return row.Outcome == trigger.OutcomeSucceeded })) == 1+rounds
		})
		w.repo.Commit(t, giteatest.Robot, branch, fmt.Sprint("attempt", rounds))
		pull.Status(t, "lint", "failure")
	}
	require.Equal(t, trigger.ReasonRounds, w.launch(trigger.StateHeld).Reason)
}
