package githubsync

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Pull is a pull request, as a webhook or polling reports it.
type Pull struct {
	Issue      *Issue
	Repository *Repository
	// Base is the branch that it is merged into, and DefaultBranch that of its repository.
	Base, DefaultBranch string
	MergedAt            time.Time
	MergedBy            User
	// EditedAt is the time of the latest edit of its text, if that is known.
	EditedAt time.Time
}

// PolledPull returns a pull request that polling has found.
func PolledPull(r *githubapi.Repository, issue *Issue, p *githubapi.Pull) *Pull {
	return &Pull{
		Issue: issue, Repository: repositoryOf(r), Base: p.Base, DefaultBranch: p.DefaultBranch,
		MergedAt: p.MergedAt, MergedBy: userOf(p.MergedBy), EditedAt: p.EditedAt,
	}
}

// ParsePull returns the pull request of a delivery that ParseIssue has decoded from the body. It returns
// nil if the delivery changes no link.
func ParsePull(body []byte, d *IssueDelivery) (*Pull, error) {
	var b struct {
		Pull struct {
			Merged   bool      `json:"merged"`
			MergedAt time.Time `json:"merged_at"`
			MergedBy User      `json:"merged_by"`
			Base     struct {
				Ref string `json:"ref"`
			} `json:"base"`
		} `json:"pull_request"`
		Repository struct {
			DefaultBranch string `json:"default_branch"`
		} `json:"repository"`
	}
	if err := json.Unmarshal(body, &b); err != nil {
		return nil, jsonError(err)
	}
	p := &Pull{
		Issue: d.Issue, Repository: d.Repository, Base: b.Pull.Base.Ref, DefaultBranch: b.Repository.DefaultBranch,
		MergedAt: b.Pull.MergedAt, MergedBy: cmp.Or(b.Pull.MergedBy, d.Sender),
	}
	if b.Pull.Merged {
		p.MergedAt = cmp.Or(p.MergedAt, d.Issue.UpdatedAt)
	}
	// Of a merged pull request, only the merge's own delivery is sure to have the text that was merged.
	changesLinks := p.MergedAt.IsZero() && slices.Contains([]string{actionOpened, actionEdited, actionReopened}, d.Action)
	if d.Issue.PullRequest == nil || d.Action != actionClosed && !changesLinks {
		return nil, nil //nolint:nilnil // as documented
	}
	return p, nil
}

// Report translates the pull request for a hook that follows its repository.
func (p *Pull) Report(hook *trigger.Hook) *tracker.PullRequest {
	pr := &tracker.PullRequest{
		URL:       PullURL(p.Repository.HTMLURL, p.Issue.Number),
		Title:     tracker.Clip(redact.OneLine(p.Issue.Title), tracker.LabelMaxBytes-len("…")),
		State:     tracker.PullOpen,
		UpdatedAt: p.Issue.UpdatedAt,
		Author:    account(hook.ID, p.Issue.User, p.Issue.Association, p.Repository),
	}
	switch {
	case !p.MergedAt.IsZero():
		pr.State = tracker.PullMerged
		pr.MergedAt = p.MergedAt
		pr.MergedBy = p.MergedBy.person().Actor(hook.ID)
		// Authors can edit a merged pull request. That must not direct the merge at another card.
		pr.ClosesUnknown = p.EditedAt.After(p.MergedAt)
	case p.Issue.State == stateClosed:
		pr.State = tracker.PullClosed
	}
	// GitHub ignores the keywords of a pull request into any other than the default branch.
	if !pr.ClosesUnknown && (p.Base == p.DefaultBranch || p.Base == "" || p.DefaultBranch == "") {
		pr.Closes = provider.Closes(hook, p.Repository.FullName, p.Issue.Body)
	}
	return pr
}

// PullURL returns the address of a pull request, as cards link it.
func PullURL(repositoryURL string, number int64) string {
	return fmt.Sprintf("%s/pull/%d", repositoryURL, number)
}

// PullURLs returns the URLs of the notice's pull requests.
func (n *Notice) PullURLs() (urls []string) {
	for _, number := range n.pulls {
		urls = append(urls, PullURL(n.repository.HTMLURL, number))
	}
	return urls
}

// LinkedAccount is Account for a card that is linked to the notice's pull request. That of an outsider
// holds all that it fires, unless a run has reported it. An outsider's review is held in any case.
func (n *Notice) LinkedAccount(hookID string, link *tracker.Link) tracker.Account {
	author := link.Author
	if link.Reported {
		author = tracker.Account{}
	}
	if n.Kind != tracker.KindReview {
		return author
	}
	reviewer := account(hookID, n.Sender, n.association, n.repository)
	doubted := reviewer.Presumed == tracker.Outsider && n.Result == reviewCommented // only trusted people have a verdict
	if !doubted && author.Presumed == tracker.Outsider {
		return author
	}
	return cmp.Or(reviewer, author)
}
