package provider

import (
	"context"
	"slices"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// HistoryReader reads an issue for the check before it is closed (W33, a mishap closes nothing).
type HistoryReader interface {
	// ReadHistory returns nil if there is no such issue. It fails unless it has read all that the query needs.
	ReadHistory(ctx context.Context, issue *tracker.External, q HistoryQuery) (*History, error)
}

// HistoryQuery says how far back to read.
type HistoryQuery struct {
	// News is the argument of IssueReader.Read.
	News time.Time
	// Since is the time from which all entries are needed.
	Since time.Time
	// Labels extends that to the latest addition of each of these labels.
	Labels []string
	// CardCreatedAt is the time from which the card's log has the pushes.
	CardCreatedAt time.Time
}

// Start returns the time from which to read, as long as it is unknown when the labels were added.
func (q HistoryQuery) Start() time.Time {
	switch {
	case len(q.Labels) > 0:
		return time.Unix(1, 0)
	case q.Since.Before(q.News):
		return q.Since
	}
	return q.News
}

// History is the result of a HistoryQuery.
type History struct {
	// News is what IssueReader.Read would return. Only this is applied to the card.
	News *Report
	// Past has all entries that the query needs. That includes triggerd's own comments, and those that no card gets.
	Past *Report
	// HasReviews is set if News has the pull request with all its reviews.
	HasReviews bool
	// OmitsPushes is set if a push may have no entry, and only update its pull request.
	OmitsPushes bool
}

// From returns a copy of the report without the entries before a time.
func (r *Report) From(since time.Time) *Report {
	earlier := func(a Action) bool { return a.At.Before(since) }
	out := *r
	out.Actions = slices.DeleteFunc(slices.Clone(r.Actions), earlier)
	out.Others = slices.DeleteFunc(slices.Clone(r.Others), earlier)
	out.Comments = slices.DeleteFunc(slices.Clone(r.Comments), func(c Comment) bool { return c.At.Before(since) })
	return &out
}

// LastChange returns the latest entry that is Labeled or Unlabeled for a label; the zero value if there is none.
func (r *Report) LastChange(kind Kind, label string) Action {
	for _, a := range slices.Backward(r.Actions) {
		if a.Kind == kind && tracker.Fold(r.NameOf(&a)) == tracker.Fold(label) {
			return a
		}
	}
	return Action{}
}

// NameOf returns the name of an entry's label or assignee. If the history omits it, the snapshot may have it.
func (r *Report) NameOf(a *Action) string {
	if a.Value.Name != "" {
		return a.Value.Name
	}
	for _, known := range slices.Concat(r.Issue.Labels, r.Issue.Assignees) {
		if known.ID == a.Value.ID {
			return known.Name
		}
	}
	return ""
}
