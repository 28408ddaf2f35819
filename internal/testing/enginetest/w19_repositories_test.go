package enginetest

import (
	"context"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// runnerIn returns the fetch of a runner in the clone of a repository.
func runnerIn(repository string, keeps ...string) engine.Fetch {
	return engine.Fetch{Instance: "in-" + repository, Repositories: []string{repository}, Keeps: keeps}
}

// take fetches for two seconds, ends the runs, and returns their cards.
func (r *Replica) take(t *testing.T, f engine.Fetch) (cards []string) {
	t.Helper()
	Pass(time.Second)
	bot, err := r.Store.Bots().Get(t.Context(), Tenant, "bot")
	require.NoError(t, err)
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
	defer cancel()
	f.Max = 1
	for ctx.Err() == nil {
		f.ID = tracker.NewBoardEID()
		got, err := r.Worker.Fetch(ctx, bot, f)
		require.NoError(t, err)
		if len(got) == 0 {
			break
		}
		require.Equal(t, 1, got[0].Attempt, "waiting uses no attempt")
		row, err := r.Store.EffectGet(t.Context(), Tenant, got[0].Key)
		require.NoError(t, err)
		_, err = r.Runs.Report(t.Context(), Tenant, row.ID, row.Generation, &trigger.Report{State: trigger.RunSucceeded, Claim: row.ClaimID})
		require.NoError(t, err)
		cards = append(cards, row.CardID)
	}
	return cards
}

// issue creates a card with the label go. Without a repository, it is a local one.
func (r *Replica) issue(t *testing.T, id, repository string) {
	t.Helper()
	card := &tracker.Card{BoardID: "b1", ColumnID: "open", Title: id, Body: "In octo/" + id, Labels: []string{"go"}}
	if repository != "" {
		card.External = &tracker.External{Provider: "github", Repo: repository, Number: 1}
	}
	r.Change(t, Tenant, id, func(*tracker.Card, time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		return card, &tracker.BoardEvent{Kind: tracker.KindCreated, Actor: Mona, ToColumn: "open"}, nil
	})
	Pass(10 * time.Millisecond)
}

func withRepository(arg string) func(*trigger.Subscription) {
	return func(s *trigger.Subscription) { s.Args = map[string]string{"repository": arg} }
}

// inRepositories runs a scenario with a pull bot and its trigger s.
func inRepositories(t *testing.T, name string, edit func(*trigger.Subscription), scenario func(t *testing.T, r *Replica)) {
	t.Helper()
	t.Run(name, func(t *testing.T) {
		Virtual(t, nil, func(t *testing.T, r *Replica) {
			r.ReportingBot(t, "bot", Pulls)
			r.Subscribe(t, Tenant, "s", "bot", "go", edit)
			r.StartAll(t)
			scenario(t, r)
		})
	})
}

func TestW19_Repositories(t *testing.T) {
	t.Parallel()
	noArgs := func(*trigger.Subscription) {}
	app, docs := runnerIn("octo/app"), runnerIn("octo/docs")

	inRepositories(t, "an issue waits for its repository", withRepository("octo/app"), func(t *testing.T, r *Replica) {
		r.issue(t, "d1", "Octo/Docs")
		r.issue(t, "a1", "octo/app")
		r.issue(t, "local", "")
		Pass(time.Second)
		require.Contains(t, r.waitText(t, 0), "The launch is for octo/docs")
		require.Equal(t, []string{"a1", "local"}, r.take(t, app))
		require.Contains(t, r.waitText(t, 0), "no runner is running for the repository octo/docs")
		require.True(t, r.Rows(t, Tenant)[0].ClaimedAt.IsZero(), "the fetch has not read it")
		r.issue(t, "s1", "octo/site")
		Pass(time.Second)
		late, err := ops.Late(t.Context(), r.Store, Tenant)
		require.NoError(t, err)
		require.Len(t, late, 2)
		require.Equal(t, []string{"octo/site", "octo/docs"}, []string{late[0].Repository, late[1].Repository})
		require.Equal(t, []string{"d1"}, r.take(t, docs))
		require.Equal(t, []string{"s1"}, r.take(t, engine.Fetch{Instance: "plain"}))
	})

	for name, arg := range map[string]string{"title": "https://github.com/Octo/${card.title}.git", "body": "${card.body.contains('docs') ? 'octo/docs' : 'octo/app'}"} {
		inRepositories(t, "an expression reads the "+name, withRepository(arg), func(t *testing.T, r *Replica) {
			r.issue(t, "docs", "")
			r.issue(t, "app", "")
			require.Equal(t, []string{"app"}, r.take(t, app))
			require.Contains(t, r.waitText(t, 0), "the repository octo/docs")
			require.Equal(t, []string{"docs"}, r.take(t, docs))
		})
	}

	inRepositories(t, "a card without a repository", noArgs, func(t *testing.T, r *Replica) {
		require.Empty(t, r.take(t, engine.Fetch{Instance: "fork", Repositories: []string{"mona/app", "octo/app"}}))
		r.issue(t, "first", "")
		require.Equal(t, []string{"first"}, r.take(t, app), "all serve the same")
		require.Empty(t, r.take(t, docs))
		r.issue(t, "second", "")
		r.issue(t, "kept", "")
		require.Empty(t, r.take(t, docs))
		require.Contains(t, r.waitText(t, 1), "Set args.repository in the trigger s to one of mona/app, octo/app, octo/docs")
		require.Equal(t, []string{"kept"}, r.take(t, runnerIn("octo/app", "kept")))

		r.Edit(t, "s", withRepository("docs"))
		Pass(5 * time.Second)
		require.Empty(t, r.take(t, docs))
		require.Contains(t, r.waitText(t, 1), "args.repository names no repository")
		r.Edit(t, "s", withRepository("git@github.com:octo/docs.git"))
		Pass(5 * time.Second)
		require.Empty(t, r.take(t, app))
		require.Equal(t, []string{"second"}, r.take(t, docs))
	})

	inRepositories(t, "rows of older versions, and outdated ones", noArgs, func(t *testing.T, r *Replica) {
		r.issue(t, "site", "octo/site")
		require.Empty(t, r.take(t, app)) // so that the next update of the rows is not due
		for i := range 20 {
			r.issue(t, "d"+strconv.Itoa(i), "octo/docs")
		}
		r.issue(t, "a1", "octo/app")
		Pass(300 * time.Millisecond)
		rows := r.Rows(t, Tenant)
		for repository, some := range map[string][]trigger.Effect{"": rows[1:11], "octo/app": rows[11:]} {
			n, err := r.Store.EffectUpdateMany(t.Context(), some, trigger.RepositoryStep(repository))
			require.NoError(t, err)
			require.Len(t, some, n)
		}
		require.Equal(t, []string{"a1"}, r.take(t, app))
		require.Len(t, r.take(t, docs), 20)
	})

	inRepositories(t, "a stored body decides", withRepository("octo/app"), func(t *testing.T, r *Replica) {
		r.issue(t, "local", "")
		Pass(time.Second)
		require.Len(t, r.Fetch(t, "crashed", "never-reports"), 1)
		r.Edit(t, "s", withRepository("octo/docs"))
		Pass(5 * time.Minute)
		require.Empty(t, r.take(t, docs))
		Pass(time.Minute)
		require.Empty(t, r.take(t, docs))
		require.Contains(t, r.waitText(t, 0), "the repository octo/app")
	})

	inRepositories(t, "people and kept cards count within a repository", noArgs, func(t *testing.T, r *Replica) {
		monas := engine.Fetch{Instance: "monas", Repositories: []string{"octo/app"}, For: []string{"mona"}, Keeps: []string{"moved"}}
		require.Empty(t, r.take(t, monas))
		r.issue(t, "a1", "octo/app")
		r.issue(t, "d1", "octo/docs")
		r.issue(t, "moved", "octo/docs")
		require.Empty(t, r.take(t, app))
		require.Equal(t, []string{"a1"}, r.take(t, monas))
		require.Equal(t, []string{"d1", "moved"}, r.take(t, docs))
	})

	for name, repositories := range map[string][]string{"with repositories": {"octo/app"}, "without": nil} {
		inRepositories(t, "a killed runner restarts, "+name, noArgs, func(t *testing.T, r *Replica) {
			killed := engine.Fetch{ID: "killed", Instance: "a", Max: 1, Repositories: repositories, Keeps: []string{"c1", "c2"}}
			bot, err := r.Store.Bots().Get(t.Context(), Tenant, "bot")
			require.NoError(t, err)
			kill := func() {
				ctx, cancel := context.WithCancel(t.Context())
				time.AfterFunc(time.Second, cancel)
				_, err := r.Worker.Fetch(ctx, bot, killed)
				require.NoError(t, err)
			}
			kill()
			r.issue(t, "c1", "octo/app")
			require.Empty(t, r.take(t, app), "it lacks the worktree")
			require.Equal(t, []string{"c1"}, r.take(t, killed))

			kill()
			r.issue(t, "c2", "octo/app")
			renamed := killed
			renamed.Instance = "b"
			require.Equal(t, []string{"c2"}, r.take(t, renamed))
		})
	}
}
