package githubsync

import (
	"cmp"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/githubapi"
)

// DependencyDelivery reports that an issue has gained or lost a blocker.
type DependencyDelivery struct {
	// Blocked is a snapshot of the blocked issue.
	Blocked *IssueDelivery

	blocker           githubapi.IssueRef
	blockerRepository string
	added             bool
}

// ParseDependency decodes the body of an `issue_dependencies` delivery. GitHub reports a change for both
// issues: the delivery for the blocking one is ErrUnused. So is one that does not name the blocker.
func ParseDependency(body []byte) (*DependencyDelivery, error) {
	var b struct {
		envelope
		Blocked  *Issue `json:"blocked_issue"`
		Blocking struct {
			Number int64 `json:"number"`
		} `json:"blocking_issue"`
		BlockingRepo Repository `json:"blocking_issue_repo"`
	}
	if err := decode(body, &b); err != nil {
		return nil, err
	}
	d := &DependencyDelivery{blocker: githubapi.IssueRef{RepositoryID: b.BlockingRepo.ID, Number: b.Blocking.Number}, added: b.Action == "blocked_by_added"}
	if (!d.added && b.Action != "blocked_by_removed") || d.blocker.RepositoryID <= 0 || d.blocker.Number <= 0 {
		return nil, ErrUnused
	}
	d.blockerRepository = b.BlockingRepo.FullName
	var err error
	if d.Blocked, err = b.snapshot(b.Blocked); err == nil {
		d.Blocked.dependency = d
	}
	return d, err
}

func (d *DependencyDelivery) action(tenantID string) provider.Action {
	ids := BlockerCardIDs(tenantID, d.Blocked.Repository.HTMLURL, []githubapi.IssueRef{d.blocker})
	a := provider.Action{Kind: provider.Unblocked, Value: provider.Named{ID: ids[0]}}
	if d.added {
		a.Kind = provider.Blocked
	}
	return a
}

// BlockerCardIDs returns the ids of the cards of some issues on the server of a URL. Nil stays nil.
func BlockerCardIDs(tenantID, url string, blockers []githubapi.IssueRef) []string {
	if blockers == nil {
		return nil
	}
	ids := make([]string, len(blockers))
	for i, b := range blockers {
		ids[i] = cmp.Or(b.FormerCardID, cardID(tenantID, url, b.RepositoryID, b.Number))
	}
	return ids
}
