package links

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Feedback returns the latest report about a pull request that had a Feedback; nil if there is none.
func (l Links) Feedback(ctx context.Context, tenantID, url string) (*tracker.PullRequest, error) {
	known, err := feedbackReceipt(ctx, l.Store, tenantID, url)
	if err != nil {
		return nil, fmt.Errorf("read the feedback on %s: %w", url, err)
	}
	return known.Pull, nil
}

// Pulls returns the card's pull requests that a run reported or a trusted person opened, oldest link first.
// Each has the state of its link, and a Feedback, which is empty if nothing was reported.
func (l Links) Pulls(ctx context.Context, card *tracker.Card) (pulls []tracker.PullRequest, err error) {
	for i := range card.Links {
		link := &card.Links[i]
		if !card.Counts(link) {
			continue
		}
		pr, err := l.Feedback(ctx, card.TenantID, link.Value)
		if err != nil {
			return nil, err
		}
		if pr == nil {
			pr = &tracker.PullRequest{URL: link.Value, State: tracker.PullOpen, Feedback: &tracker.PullFeedback{}}
		}
		if link.State != "" {
			pr.State = link.State
		}
		pulls = append(pulls, *pr)
	}
	return pulls, nil
}

// OpenPulls returns the sorted URLs of the open, linked pull requests on the server of l.Hook, except those that
// are known to be an outsider's.
func (l Links) OpenPulls(ctx context.Context) ([]string, error) {
	if !l.Hook.LinkPullRequests {
		return nil, nil
	}
	cards, err := l.Store.CardsWithOpenPulls(ctx, l.Hook.TenantID, 0)
	var urls []string
	for i := range cards {
		for _, link := range cards[i].Links {
			if cards[i].Watches(&link) && l.Hook.IsOn(link.Key) {
				urls = append(urls, link.Key)
			}
		}
	}
	slices.Sort(urls)
	return slices.Compact(urls), err
}

// feedbackReceipt returns the receipt with a pull request's feedback. If there is none, its revision is 0. It is
// not the receipt of its state, which reports without feedback replace.
func feedbackReceipt(ctx context.Context, store trigger.Tables, tenantID, url string) (*trigger.Receipt, error) {
	id := "feedback/" + tracker.LinkKey(url)
	known, err := store.Receipts().Get(ctx, tenantID, id)
	if errors.Is(err, tracker.ErrNotFound) {
		return &trigger.Receipt{TenantID: tenantID, ID: id}, nil
	}
	return known, err
}
