package outbound

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"slices"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/inbound"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// missingStatuses are those of a write to an issue that is gone. GitHub redirects after a transfer, Linear rejects
// the input, and Gitea fails for comments.
var missingStatuses = []int{
	http.StatusMovedPermanently, http.StatusTemporaryRedirect, http.StatusBadRequest, http.StatusNotFound, http.StatusGone,
	http.StatusInternalServerError,
}

// RemoveIfGone returns the result of a write that has failed. If locate returns provider.ErrIssueGone, it removes the
// card instead of failing. Until then the status 404 is retried, because a proxy or a restarting server also sends it.
func (a *Attempt) RemoveIfGone(ctx context.Context, failed error, locate func(*tracker.Card) error) (trigger.Outcome, error) {
	failure, ok := errors.AsType[*trigger.LaunchError](failed)
	if !ok || !slices.Contains(missingStatuses, failure.Status) {
		return "", failed
	}
	card := cmp.Or(a.Card, &tracker.Card{TenantID: a.Row.TenantID, ID: a.Row.CardID, External: a.Issue, CreatedAt: a.Row.CreatedAt})
	err := locate(card)
	if unknown, ok := errors.AsType[*trigger.LaunchError](err); ok && !unknown.Permanent && failure.Permanent {
		return "", err // the next attempt asks again
	}
	if failure.Status == http.StatusNotFound && failure.Permanent {
		retried := *failure
		retried.Permanent = false
		failed = &retried
	}
	if !errors.Is(err, provider.ErrIssueGone) {
		return "", failed
	}
	cards := inbound.Cards{Store: a.Store, Board: a.Board}
	wait, err := inbound.RemoveIfProven(ctx, &cards, a.Hook, card, a.Row.Event.Bulk)
	if err != nil {
		return "", err
	}
	if wait > 0 {
		return "", &trigger.LaunchError{Message: "the issue seems to be deleted, which the next attempt verifies", RetryAfter: wait, Definite: failure.Definite}
	}
	return trigger.OutcomeCardGone, nil
}

// followRename updates a card that still has the former name of one of the hook's repositories.
func (a *Attempt) followRename(ctx context.Context, client provider.Client) error {
	renamer, ok := client.(provider.Renamer)
	if !ok || a.CatchUp == nil || a.Hook.Follows(a.Issue.Repo) {
		return nil
	}
	name, err := renamer.Renamed(ctx, a.Issue.Repo)
	if err != nil && !IsPermanent(err) {
		return err
	}
	if name == "" || !a.Hook.Follows(name) {
		return nil
	}
	renamed := *a.Issue
	renamed.Repo = name
	if err := a.CatchUp(ctx, a.Hook, &renamed); err != nil {
		return err
	}
	if a.Card, err = a.card(ctx); a.Card != nil {
		a.Issue = a.Card.External
	}
	return err
}
