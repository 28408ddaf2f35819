package writeback

import (
	"cmp"
	"context"
	"time"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/outbound"
)

// closeWithReason closes the issue with the reason that a state stands for, unless a person has closed or reopened
// it and the card has not been told. Their reason counts, and so does their merge.
func (a *attempt) closeWithReason(ctx context.Context, state string) (time.Time, error) {
	client, err := a.client.Turn(ctx)
	if err != nil {
		return time.Time{}, err
	}
	if unseen, err := a.unseenState(ctx, client); err != nil || unseen != nil {
		return time.Time{}, cmp.Or(err, outbound.ErrMoved)
	}
	if a.Card.External.PullRequest { // only the card has its reason
		return client.SetClosed(ctx, a.Card.External.Repo, a.Card.External.Number, true)
	}
	reason := "completed"
	if state == provider.StateNotPlanned {
		reason = state
	}
	return client.CloseAs(ctx, a.Card.External.Repo, a.Card.External.Number, reason)
}
