package compat_test

import (
	"context"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// This file checks what the stores have since 0.5.0.

// get reads a resource of the tenant with the viewer's token.
func (f *fixture) get(t *testing.T, handler http.Handler, path string, into any) {
	t.Helper()
	r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/v1/tenants/acme/"+path, nil)
	r.Header.Set("Authorization", "Bearer "+f.ViewerToken)
	w := httptest.NewRecorder()
	handler.ServeHTTP(w, r)
	require.Equal(t, http.StatusOK, w.Code, w.Body.String())
	require.NoError(t, json.Unmarshal(w.Body.Bytes(), into))
}

// checkRecord checks that the API shows the log, the cost and the merged pull request of a launch with two runs.
func (u *upgraded) checkRecord(t *testing.T, handler http.Handler) {
	t.Helper()
	var launch struct{ Output string }
	u.get(t, handler, "effects/"+url.PathEscape(u.row(t, "logged").ID), &launch)
	require.Regexp(t, `(?s)The first run reads the code\..*The second run fixes the login\.`, launch.Output)

	var stats ops.WorkStats
	u.get(t, handler, "stats/bots", &stats)
	at := slices.IndexFunc(stats.Bots, func(b ops.BotStats) bool { return b.Bot == "metered" })
	require.NotEqual(t, -1, at, "the statistics lack the bot")
	metered := stats.Bots[at]
	require.Equal(t, []trigger.Cost{{Cost: 1.25, Currency: "EUR"}}, metered.Usage.Costs())
	require.Equal(t, 1, metered.Questions)
	require.Equal(t, new(1), metered.Merged)
}

// checkBudget checks that a launch waits for the budget that the release's run has spent, until that is raised.
func (u *upgraded) checkBudget(t *testing.T) {
	t.Helper()
	bot, err := u.store.Bots().Get(t.Context(), tenant, u.row(t, "budget").BotID)
	require.NoError(t, err)
	fetch := func(id string) []engine.Fetched {
		ctx, cancel := context.WithTimeout(t.Context(), 0) // it claims what is due, and does not wait
		defer cancel()
		fetched, err := u.Worker.Fetch(ctx, bot, engine.Fetch{ID: id, Instance: "laptop", Max: 1})
		require.NoError(t, err)
		return fetched
	}
	fetched := fetch("with-the-spent-budget")
	spentAt := u.row(t, "logged").Run.Days[0].At
	if today := time.Now().Truncate(duration.Day); !spentAt.Before(today) { // the budget starts again at midnight
		require.Empty(t, fetched, "the budget is spent")
	}

	bot.DailyBudget.Cost = 2
	bot.Revision++
	require.NoError(t, u.store.Bots().Save(t.Context(), bot))
	fetched = append(fetched, fetch("with-a-higher-budget")...)
	require.Len(t, fetched, 1)
	require.Equal(t, u.Keys["budget"], fetched[0].Key)
}

// checkUnattended checks that a run still gets the permission and the edit that it had not acknowledged.
func (u *upgraded) checkUnattended(t *testing.T) {
	t.Helper()
	stored := u.row(t, "permission")
	row, err := u.Runs.Report(t.Context(), tenant, stored.ID, 0, &trigger.Report{Unattended: true, Claim: stored.ClaimID})
	require.NoError(t, err)
	require.Len(t, row.Run.Replies, 1)
	require.Equal(t, trigger.PermissionAllowed, row.Run.Replies[0].Permission)
	require.True(t, row.Run.Replies[0].Unused)
	edit := row.EditAfter(row.CardRev)
	require.NotNil(t, edit)
	require.Equal(t, "It fails on Sundays.", edit.Body)
}

// checkThreads releases a round, which gets the threads, the review of a review bot, and the check that is not ignored.
func (u *upgraded) checkThreads(t *testing.T) {
	t.Helper()
	_, feedback := u.releaseRound(t, "threads")
	threads := make(map[string][]string)
	for _, thread := range feedback.Threads {
		for _, comment := range thread.Comments {
			threads[thread.Path] = append(threads[thread.Path], comment.Text)
		}
	}
	require.Equal(t, map[string][]string{"a.go": {"Rename this.", "To login, please."}, "b.go": {"Check it."}}, threads)
	require.Len(t, feedback.BotReviews, 1)
	require.Equal(t, "The error is dropped.", feedback.BotReviews[0].Text)
	require.Len(t, feedback.FailedChecks, 1)
	require.Contains(t, feedback.FailedChecks[0].Log, "FAIL: TestLogin")
}

// nextWeek is a clock that is past the retention of launches, and within that of runs.
type nextWeek struct{}

func (nextWeek) Now() time.Time { return time.Now().Add(8 * duration.Day) }

// checkRetention checks that a run and its log outlast a launch without a run. It stops the engine.
func (u *upgraded) checkRetention(t *testing.T) {
	t.Helper()
	ctx := t.Context()
	u.Stop()
	janitor := engine.New(engine.Params{Store: u.store}).Janitor
	janitor.Clock = nextWeek{}
	require.NoError(t, janitor.Clean(ctx))
	_, err := u.store.EffectGet(ctx, tenant, u.Keys["done"])
	require.ErrorIs(t, err, tracker.ErrNotFound)
	_, err = u.store.RunOutputGet(ctx, tenant, u.row(t, "logged").ID)
	require.NoError(t, err)
}
