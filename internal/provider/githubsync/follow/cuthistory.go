package follow

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/internal/provider/githubsync"
	"github.com/triggerd/triggerd/internal/rule/editplan"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// GitHub can omit entries from a batch of timelines, without an error. A change without its entry counts as an unknown
// person's, so only the timeline of a single issue may show that there is no entry.

// histories is githubapi.Client.Recent. It reads an issue again, alone, if the batch doesn't explain the issue's changes.
func (t *turn) histories(ctx context.Context, c *githubapi.Client, gaps []*githubsync.Found, projectID string, since time.Time) ([]*githubapi.Recent, error) {
	recent, err := c.Recent(ctx, idsOf(gaps), projectID, since)
	if err != nil || len(gaps) == 1 {
		return recent, err
	}
	cards, err := t.cardsOf(ctx, gaps)
	if err != nil {
		return nil, err
	}
	for i, g := range gaps {
		if recent[i] == nil || g.Issue == nil || explains(recent[i].History, live(cards[g.CardID(t.Hook.TenantID)]), g.Issue) {
			continue
		}
		alone, err := c.Recent(ctx, idsOf(gaps[i:i+1]), projectID, since)
		if err != nil {
			return nil, err
		}
		recent[i] = alone[0]
	}
	return recent, nil
}

// explains reports whether a history has an entry for each label, assignee and state in which an issue differs from
// what its card has last heard. card may be nil.
func explains(history []githubapi.Past, card *tracker.Card, issue *githubsync.Issue) bool {
	var labels, assignees []string
	for _, label := range issue.Labels {
		labels = append(labels, label.Name)
	}
	for _, user := range issue.Assignees {
		assignees = append(assignees, user.Login)
	}
	state := toggle{history, provider.Closed, provider.Reopened}
	wasClosed := card != nil && !editplan.IsOpen(card)
	if isClosed := issue.State == "closed"; isClosed != wasClosed && !state.ends("", isClosed) {
		return false
	}
	return toggle{history, provider.Labeled, provider.Unlabeled}.explains(knownValues(card, "label/"), labels) &&
		toggle{history, provider.Assigned, provider.Unassigned}.explains(knownValues(card, "assignee/"), assignees)
}

// knownValues returns the values that GitHub has last reported for the facts with a prefix. card may be nil.
func knownValues(card *tracker.Card, prefix string) (values []string) {
	if card == nil {
		return nil
	}
	for key, fact := range card.Upstream.Facts {
		if strings.HasPrefix(key, prefix) && fact.Value != "" {
			values = append(values, fact.Value)
		}
	}
	return values
}

// toggle is a history, with the kinds of entries that add and remove a value.
type toggle struct {
	history       []githubapi.Past
	adds, removes provider.Kind
}

// explains reports whether the history leads from one list of values to another.
func (t toggle) explains(was, is []string) bool {
	return !slices.ContainsFunc(slices.Concat(was, is), func(value string) bool {
		present := tracker.ContainsFold(is, value)
		return present != tracker.ContainsFold(was, value) && !t.ends(value, present)
	})
}

// ends reports whether the latest entry about a value adds it, or for !present removes it. "" stands for any value.
func (t toggle) ends(value string, present bool) bool {
	for _, entry := range slices.Backward(t.history) {
		kind := provider.Kind(entry.Action)
		ofValue := value == "" || strings.EqualFold(entry.Value, value)
		if ofValue && (kind == t.adds || kind == t.removes) {
			return (kind == t.adds) == present
		}
	}
	return false
}

// withCloser reads the summary of a newly closed pull request again, alone, if that does not say who closed it.
func (t *turn) withCloser(ctx context.Context, c *githubapi.Client, f *githubsync.Found, summary *githubapi.PullDetails) (*githubapi.PullDetails, error) {
	newlyClosed := summary.MergedAt.IsZero() && summary.ClosedAt.After(t.recent(f.Since).Add(-window.GitHubOverlap))
	if !newlyClosed || summary.ClosedBy.Login != "" {
		return summary, nil
	}
	alone, err := c.PullSummaries(ctx, f.Repository, []string{f.Issue.NodeID})
	if err != nil || alone[0] == nil {
		return summary, err
	}
	return alone[0], nil
}
