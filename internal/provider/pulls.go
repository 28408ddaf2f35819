package provider

import (
	"context"
	"path"
	"strconv"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// PullReader is an optional interface of a Client whose tracker hosts pull requests.
type PullReader interface {
	PullProber
	// ReadPull returns a pull request with its Feedback; nil if the token can't see it. A part that the token
	// may not read is unknown. So is one that has failed, whose error is returned with the pull request. known
	// is the stored feedback, whose logs need not be read again.
	ReadPull(ctx context.Context, repo string, number int64, known *tracker.PullFeedback) (*tracker.PullRequest, error)
	// PullsAt returns the URLs of the open pull requests whose head is a commit.
	PullsAt(ctx context.Context, commit Commit) ([]string, error)
}

// ParsePull returns the repository and the number of the pull request at a URL; "" and 0 for another URL.
func ParsePull(link string) (repo string, number int64) {
	repo, url := tracker.ParsePullURL(link)
	number, _ = strconv.ParseInt(path.Base(url), 10, 64)
	return repo, number
}

// Commit is a commit of a repository.
type Commit struct {
	Repo string `json:"repo"`
	ID   string `json:"id"`
}
