package writeback

import (
	"context"
	"errors"
	"strconv"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/internal/provider/outbound"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func (a issues) CreateComment(ctx context.Context, issue *tracker.External, p provider.Post) (string, error) {
	return postID(a.client.Comment(ctx, issue.Repo, issue.Number, p.Text))
}

func (a issues) EditComment(ctx context.Context, issue *tracker.External, id string, p provider.Post) error {
	number, _ := strconv.ParseInt(id, 10, 64)
	_, err := postID(number, a.client.EditComment(ctx, issue.Repo, number, p.Text))
	return err
}

func (a issues) FindComment(ctx context.Context, issue *tracker.External, p provider.Post, since time.Time) (string, error) {
	return postID(a.client.FindComment(ctx, issue.Repo, issue.Number, provider.Marker(p.Key), since))
}

// postID translates the result of a request about a comment or a check run.
func postID(id int64, err error) (string, error) {
	switch {
	case noComments(err):
		return "", errors.Join(err, provider.ErrNoComments)
	case id == 0:
		return "", err
	}
	return strconv.FormatInt(id, 10), err
}

// noComments reports whether GitHub takes no comments on the issue. That is no fault: anybody can block an
// account on their own issues.
func noComments(err error) bool {
	le := (*trigger.LaunchError)(nil)
	return errors.As(err, &le) && le.Permanent && (strings.Contains(le.Said, "issue is locked") || strings.Contains(le.Said, "User is blocked"))
}

// check returns the check run of a launch.
func (a *attempt) check(p outbound.Progress) outbound.Part {
	repo, posted := a.Issue.Repo, &a.Row.Posted
	check := githubapi.Check{
		Name:       "triggerd: " + tracker.NameOf(p.Launch.BotID), // so that no bot passes for a check that a branch requires
		ExternalID: p.Key, URL: p.Launch.LatestRun().URL, Conclusion: p.Conclusion, Title: p.Title, Summary: p.Text,
	}
	return outbound.Part{
		Post: &posted.Check, Digest: p.Digest,
		Find: func(ctx context.Context) (string, error) {
			if posted.Head == "" {
				return "", nil
			}
			return postID(a.client.FindCheck(ctx, repo, posted.Head, check.Name, check.ExternalID))
		},
		Create: func(ctx context.Context) (id string, err error) {
			if posted.Head == "" {
				if posted.Head, err = a.client.Head(ctx, repo, a.Issue.Number); err == nil {
					err = a.Save(ctx)
				}
				if err != nil {
					return "", err
				}
			}
			check.HeadSHA = posted.Head
			return postID(a.client.CreateCheck(ctx, repo, check))
		},
		Edit: func(ctx context.Context) error {
			completed, err := a.client.UpdateCheck(ctx, repo, posted.Check.ID, check)
			if err != nil || !completed || check.Conclusion != "" {
				return err
			}
			return a.replaceCheck(ctx, check)
		},
	}
}

// replaceCheck creates another check run for a launch that runs again, because the completed one can't be
// reopened.
func (a *attempt) replaceCheck(ctx context.Context, check githubapi.Check) error {
	repo, posted := a.Issue.Repo, &a.Row.Posted
	id, err := a.client.FindCheck(ctx, repo, posted.Head, check.Name, check.ExternalID)
	switch {
	case err != nil:
	case id > posted.Check.ID: // an earlier attempt created it, and lost the response
		_, err = a.client.UpdateCheck(ctx, repo, id, check)
	default:
		check.HeadSHA = posted.Head
		id, err = a.client.CreateCheck(ctx, repo, check)
	}
	if err == nil {
		posted.Check.ID = id
	}
	return err
}
