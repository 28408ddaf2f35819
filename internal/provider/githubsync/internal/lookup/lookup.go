// Package lookup reads single issues from GitHub.
package lookup

import (
	"cmp"
	"context"
	"errors"
	"net/http"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/internal/provider/githubsync"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Issue returns the issue of a card, or provider.ErrIssueGone or provider.ErrIssueHidden.
//
// GitHub responds with 410 for a deleted issue, and with 301 for a transferred one. It does the same if issues are
// turned off or the repository was renamed, so the repository is checked. 404 can mean that access is restricted.
func Issue(ctx context.Context, client *githubapi.Client, cards githubsync.FormerCards, card *tracker.Card) (*githubsync.Found, error) {
	repo, err := client.RepositoryOnceNamed(ctx, card.External.Repo)
	if err != nil {
		return nil, err
	}
	found := &githubsync.Found{Repository: repo, Issue: &githubsync.Issue{Number: card.External.Number}}
	if err := cards.OfFound(ctx, found); err != nil {
		return nil, err
	}
	if found.CardID(card.TenantID) != card.ID { // another repository has taken the name
		return nil, provider.ErrIssueHidden
	}
	*found.Issue, err = githubapi.Issue[githubsync.Issue](ctx, client, repo.FullName, card.External.Number)
	failure, failed := errors.AsType[*trigger.LaunchError](err)
	if !failed {
		return found, err
	}
	switch failure.Status {
	case http.StatusGone, http.StatusMovedPermanently:
		return nil, cmp.Or(client.CheckIssuesReadable(ctx, repo.FullName), provider.ErrIssueGone)
	case http.StatusNotFound:
		return nil, provider.ErrIssueHidden
	}
	return nil, err
}
