package lookup

import (
	"context"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// A push has no entry in the timeline, and a card's log has none from before the import. So the check before closing
// infers those pushes (W33, a mishap closes nothing).

// mayHidePush reports whether a pull request was warned before it had a card, and was updated after that warning.
func mayHidePush(q provider.HistoryQuery, timeline *provider.Report) bool {
	return timeline.Issue.PullRequest && slices.ContainsFunc(q.Labels, func(label string) bool {
		warnedAt := timeline.LastChange(provider.Labeled, label).At
		return warnedAt.Before(q.CardCreatedAt) && timeline.Issue.UpdatedAt.After(warnedAt.Add(window.Skew))
	})
}

// inferPushes returns a push for each commit since the pull request's opening, and one for the first workflow run of
// its head. That run reveals the push of an older commit.
func (s *reading) inferPushes(ctx context.Context, pull *githubapi.PullDetails, past *provider.Report) (pushes []provider.Action, _ error) {
	repo := pull.Repository.FullName
	traces, err := s.client.PullCommits(ctx, repo, pull.Number)
	if err != nil {
		return nil, err
	}
	run, err := s.client.FirstRun(ctx, repo, pull.HeadRefOid)
	if err != nil && !githubapi.Denied(err) { // the permission Actions is optional
		return nil, err
	}
	if !hasOtherCause(run, past) {
		traces = append(traces, run)
	}
	for _, trace := range traces {
		if trace.At.After(pull.CreatedAt) {
			at := slices.MinFunc([]time.Time{trace.At, past.Issue.UpdatedAt}, time.Time.Compare) // each push is an update
			pushes = append(pushes, provider.Action{Kind: provider.Pushed, By: pusherOf(trace, past), At: at})
		}
	}
	return pushes, nil
}

// hasOtherCause reports whether the opening of a pull request, or an entry such as a label, may have started a run.
func hasOtherCause(run githubapi.PushTrace, past *provider.Report) bool {
	opening := provider.Action{By: past.Issue.Author, At: past.Issue.CreatedAt}
	return slices.ContainsFunc(append(slices.Concat(past.Actions, past.Others), opening), func(a provider.Action) bool {
		delay := run.At.Sub(a.At)
		return a.By.Login == run.By.Login && delay >= -window.Skew && delay <= window.Late
	})
}

// pusherOf returns who has presumably pushed. That is the author if the trace names no account.
func pusherOf(trace githubapi.PushTrace, past *provider.Report) provider.Person {
	if author := past.Issue.Author; trace.By.Login == "" || trace.By.Login == author.Login {
		return author
	}
	return provider.Person{Login: trace.By.Login, Bot: trace.By.Bot, Presumed: tracker.Outsider}
}
