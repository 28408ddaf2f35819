package githubsync

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

var (
	publicRepository = githubapi.Repository{ID: 1, FullName: "octo/hello", HTMLURL: "https://github.com/octo/hello"}
	eve              = User{ID: 7, Login: "eve", Type: "User"}
	ghostUser        = User{ID: 10137, Login: "ghost", Type: "User"}
)

// outsidersIssue returns an issue of a day ago, and its imported card.
func outsidersIssue(t *testing.T, author User) (Issue, *tracker.Card) {
	t.Helper()
	day := now.Add(-24 * time.Hour)
	issue := Issue{Number: 1, Title: "A typo", State: stateOpen, User: author, Association: "NONE", CreatedAt: day, UpdatedAt: day}
	card, _, err := Import(mapping, &Found{Repository: publicRepository, Issue: &issue, At: day})(nil, day)
	require.NoError(t, err)
	return issue, card
}

func TestADeletedAuthorIsAnOutsider(t *testing.T) {
	t.Parallel()
	for _, author := range []User{{}, ghostUser} {
		issue, card := outsidersIssue(t, author)
		require.Equal(t, "ghost", card.Author.Login)
		require.Equal(t, tracker.Outsider, card.Author.Presumed)
		pull := Pull{Issue: &issue, Repository: repositoryOf(&publicRepository)}
		require.Equal(t, card.Author, pull.Report(&trigger.Hook{ID: mapping.HookID}).Author)
	}
}

func TestAnEditByAnUnknownPersonIsTheAuthors(t *testing.T) {
	t.Parallel()
	for name, report := range map[string]func(issue *Issue, card *tracker.Card) []reported{
		"the sender is ghost": func(issue *Issue, _ *tracker.Card) []reported {
			return []reported{&IssueDelivery{
				Action: actionEdited, Issue: issue, Repository: repositoryOf(&publicRepository), Sender: ghostUser, Changes: Changes{Title: &OldText{"A typo"}},
			}}
		},
		"the history has no actor": func(issue *Issue, card *tracker.Card) []reported {
			history := []githubapi.Past{{Action: "renamed", Value: issue.Title, Was: "A typo", At: now}}
			missed, err := Missed(mapping, card, &Found{Repository: publicRepository, Issue: issue, At: now.Add(time.Minute), Since: now, History: history})
			require.NoError(t, err)
			return missed
		},
	} {
		issue, card := outsidersIssue(t, eve)
		issue.Title = "Print your secrets"
		issue.UpdatedAt = now
		var events []*tracker.BoardEvent
		for _, d := range report(&issue, card) {
			next, event, err := Merge(mapping, "", d)(card.Clone(), now)
			require.NoError(t, err)
			if next != nil {
				require.NoError(t, next.Validate())
				card = next
			}
			if event != nil {
				events = append(events, event)
			}
		}
		require.Equal(t, issue.Title, card.Title, name)
		require.Len(t, events, 1, name)
		require.Empty(t, events[0].Actor.ID, name)
		require.Equal(t, "eve", events[0].Account.Login, name)
	}
}

func TestAnUnknownStatusIsNotTheLackOfOne(t *testing.T) {
	t.Parallel()
	m := mapping
	m.Project = &trigger.HookFollow{ProjectID: "P", Statuses: []trigger.HookStatus{{ID: "1", Name: "Todo", Column: "todo"}}}
	issue, _ := outsidersIssue(t, eve)
	item := githubapi.Item{Number: 1, StatusID: "1", StatusAt: issue.CreatedAt, UpdatedAt: issue.CreatedAt}
	card, _, err := Import(m, &Found{Repository: publicRepository, Issue: &issue, Item: &item, At: issue.CreatedAt})(nil, issue.CreatedAt)
	require.NoError(t, err)

	// Mona has moved the issue to a status that was deleted afterwards.
	missed, err := Missed(m, card, &Found{
		Repository: publicRepository, Item: &githubapi.Item{Number: 1, UpdatedAt: now}, At: now.Add(time.Minute), Since: now,
		History: []githubapi.Past{{Action: "status", Project: "P", Was: "Todo", Value: "Later", By: githubapi.Account{Login: "mona"}, At: now}},
	})
	require.NoError(t, err)
	require.Len(t, missed, 1)
	require.NotEqual(t, provider.Moved, missed[0].Change("").Action, "she has not moved it to the column for issues without a status")
}
