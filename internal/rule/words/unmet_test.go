package words

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

func TestAVerdictNamesThePhraseThatFailed(t *testing.T) {
	t.Parallel()
	const hidden = "its condition is not true"
	e := &trigger.Event{Source: trigger.SourceBoard}
	e.Kind = tracker.KindPushed
	e.At = time.Date(2027, 3, 1, 0, 0, 0, 0, time.UTC)
	e.Files = &tracker.PullFiles{Paths: []string{"main.go"}}
	e.After = &tracker.Snapshot{
		Due: "2027-04-01", External: &tracker.External{Repo: "Octo/Hello", PullRequest: true}, PullRequest: tracker.PullFields{Base: "main", Head: "fix", Draft: true},
	}
	for _, c := range []struct{ operand, needed, lacked, public string }{
		{`card.pull_request.files.exists(f, glob(f, "docs/**"))`, "a changed file matches docs/**", "no changed file matches docs/**", hidden},
		{`!card.pull_request.draft`, "it is not a draft", "it is a draft", "it is a draft"},
		{`has(card.due) && card.due < date(event.at, "%F", "UTC")`, "it is overdue (UTC time)", "it is not overdue (UTC time)", "it is not overdue (UTC time)"},
		{`size(card.title) > 9`, "size(card.title) > 9 is true", "size(card.title) > 9 is false", hidden},
	} {
		s := &trigger.Subscription{}
		s.On.Kinds = []tracker.Kind{tracker.KindPushed}
		s.When = `fold(card.external.repo) == "octo/hello" && ` + c.operand + ` && card.locked`
		conditions := match.Stored(s).Verdict(e).Conditions
		when := &conditions[len(conditions)-1]
		private := Of(&s.SubscriptionSpec, Names{Private: true})
		require.Equal(t, c.needed, private.Needed(when))
		require.Equal(t, c.lacked, private.Lacked(when))
		require.Equal(t, c.public, Of(&s.SubscriptionSpec, Names{}).Lacked(when))
	}
}
