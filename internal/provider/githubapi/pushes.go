package githubapi

import (
	"context"
	"net/url"
	"slices"
	"time"
)

// GitHub does not say when a commit was pushed. This file reads what comes closest. It uses the REST API, because in
// GraphQL a commit needs the permission Contents.

// PushTrace is a commit or a workflow run.
type PushTrace struct {
	// By is zero if no account is known.
	By Account
	At time.Time
}

// webCommitter is the committer of what is committed on GitHub's pages or through its API.
const webCommitter = "web-flow"

// PullCommits returns the committers and dates of a pull request's first 250 commits. A date precedes its push by any
// time, and is only as right as the committer's clock. It sends a request for each 100 commits.
func (c *Client) PullCommits(ctx context.Context, repo string, number int64) (all []PushTrace, _ error) {
	type commit struct {
		Author, Committer *actor
		Commit            struct{ Committer struct{ Date time.Time } }
	}
	path := Diff{Repo: repo, Number: number}.path() + "/commits"
	err := each(ctx, c, textsMaxBytes, path, url.Values{}, func(page *[100]*commit) bool {
		for _, listed := range page {
			if listed == nil {
				continue
			}
			by := listed.Committer.account()
			if by.Login == webCommitter {
				by = listed.Author.account()
			}
			if fits(by.Login) {
				all = append(all, PushTrace{By: by, At: listed.Commit.Committer.Date})
			}
		}
		return true
	})
	return all, err
}

// FirstRun returns the earliest workflow run of a commit that a push may have started; zero if there is none. Such a
// run follows its push within seconds, and a re-run keeps its time and its actor.
func (c *Client) FirstRun(ctx context.Context, repo, commit string) (first PushTrace, _ error) {
	type run struct {
		Event     string
		Actor     *actor
		CreatedAt time.Time `json:"created_at"`
	}
	runs, err := listOf[run](ctx, c, "repos/"+repo+"/actions/runs", url.Values{"head_sha": {commit}, "exclude_pull_requests": {"true"}})
	for _, r := range runs {
		mayFollowPush := slices.Contains([]string{"push", "pull_request", "pull_request_target"}, r.Event)
		earliest := first.At.IsZero() || r.CreatedAt.Before(first.At)
		if by := r.Actor.account(); mayFollowPush && earliest && fits(by.Login) {
			first = PushTrace{By: by, At: r.CreatedAt}
		}
	}
	return first, err
}
