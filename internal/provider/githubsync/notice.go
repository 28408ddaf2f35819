package githubsync

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// Notice is something that happened around pull requests: a check or a workflow has ended, or a
// review was submitted.
type Notice struct {
	tracker.Notice
	Kind tracker.Kind
	// ID tells it from others of its kind. Another attempt of a workflow run is another one.
	ID     string
	Sender User
	// AppID is the GitHub App that made a check.
	AppID int64
	// RunID is the id of a workflow run.
	RunID string
	// At is when it happened; zero if the delivery does not say.
	At time.Time

	verdict     string // a review's result if its author is trusted
	association string // of a review's author
	repository  *Repository
	pulls       []int64
}

// ByBot reports whether a bot caused it.
func (n *Notice) ByBot() bool { return n.Sender.isBot() }

// CardIDs returns the ids that the cards of the pull requests have, if there are any.
func (n *Notice) CardIDs(tenantID string) (ids []string) {
	for _, number := range n.pulls {
		ids = append(ids, cardID(tenantID, n.repository.HTMLURL, n.repository.ID, number))
	}
	return ids
}

// Actor returns who caused it, as events name people and bots. hookID is the hook that got it.
func (n *Notice) Actor(hookID string) tracker.Actor {
	return n.Sender.person().Actor(hookID)
}

// Account returns the sender's account if that may be an outsider: a reviewer, or the author of the
// card's pull request, whose push started a check.
func (n *Notice) Account(hookID string, card *tracker.Card) tracker.Account {
	switch {
	case n.Kind == tracker.KindReview:
		return account(hookID, n.Sender, n.association, n.repository)
	case n.Sender.Login == card.Author.Login:
		return card.Author
	}
	return tracker.Account{}
}

// HasVerdict reports whether the notice is a review that is more than a comment, so that its result
// depends on its author's trust.
func (n *Notice) HasVerdict() bool {
	return n.Kind == tracker.KindReview && n.verdict != reviewCommented
}

// SetTrust sets a review's result by its author's trust. On a public repository, anybody can approve.
func (n *Notice) SetTrust(t tracker.Trust) {
	n.Result = n.verdict
	if t == tracker.Outsider {
		n.Result = reviewCommented
	}
}

// reviewCommented is the result of a review that neither approves nor requests changes.
const reviewCommented = "commented"

// pullRequest is a pull request to which a check belongs.
type pullRequest struct {
	Number int64 `json:"number"`
	Base   struct {
		Repository struct {
			ID int64 `json:"id"`
		} `json:"repo"`
	} `json:"base"`
}

// noticeBody is what is needed of the deliveries.
type noticeBody struct {
	Action     string      `json:"action"`
	Repository *Repository `json:"repository"`
	Sender     User        `json:"sender"`
	Check      *struct {
		ID          int64     `json:"id"`
		Name        string    `json:"name"`
		Conclusion  string    `json:"conclusion"`
		HTMLURL     string    `json:"html_url"`
		CompletedAt time.Time `json:"completed_at"`
		App         struct {
			ID int64 `json:"id"`
		} `json:"app"`
		Pulls boundedList[pullRequest] `json:"pull_requests"`
	} `json:"check_run"`
	Run *struct {
		ID         int64                    `json:"id"`
		Attempt    int64                    `json:"run_attempt"`
		Name       string                   `json:"name"`
		Path       string                   `json:"path"`
		Conclusion string                   `json:"conclusion"`
		HTMLURL    string                   `json:"html_url"`
		Pulls      boundedList[pullRequest] `json:"pull_requests"`
		UpdatedAt  time.Time                `json:"updated_at"`
	} `json:"workflow_run"`
	Review *struct {
		ID      int64     `json:"id"`
		State   string    `json:"state"`
		HTMLURL string    `json:"html_url"`
		By      string    `json:"author_association"`
		At      time.Time `json:"submitted_at"`
	} `json:"review"`
	Pull *pullRequest `json:"pull_request"`
}

// ParseNotice decodes the body of a `check_run`, `workflow_run` or `pull_request_review` delivery. It
// returns ErrUnused unless that is about an end, or a new review.
func ParseNotice(body []byte) (*Notice, error) {
	var b noticeBody
	if err := decode(body, &b); err != nil {
		return nil, err
	}
	n := &Notice{Sender: b.Sender, repository: b.Repository}
	var pulls []pullRequest
	switch check, run, review := b.Check, b.Run, b.Review; {
	case b.Action == "":
		return nil, &InputError{"action: is missing"}
	case b.Action == "completed" && check != nil:
		n.Kind, n.ID, n.AppID = tracker.KindCheckRun, fmt.Sprintf("%d/%d", check.ID, check.CompletedAt.Unix()), check.App.ID
		n.Notice, pulls = tracker.Notice{Name: check.Name, Result: check.Conclusion, URL: check.HTMLURL}, check.Pulls
		n.At = check.CompletedAt
	case b.Action == "completed" && run != nil:
		n.Kind, n.RunID = tracker.KindWorkflowRun, strconv.FormatInt(run.ID, 10)
		n.ID = fmt.Sprintf("%d/%d", run.ID, run.Attempt)
		n.Notice, pulls = tracker.Notice{Name: cmp.Or(run.Name, run.Path), Result: run.Conclusion, URL: run.HTMLURL}, run.Pulls
		n.At = run.UpdatedAt
	case b.Action == "submitted" && review != nil && b.Pull != nil:
		n.Kind, n.ID = tracker.KindReview, strconv.FormatInt(review.ID, 10)
		n.Notice = tracker.Notice{Result: strings.ToLower(review.State), URL: review.HTMLURL}
		n.At = review.At
		n.association = cmp.Or(review.By, "NONE")
		pulls = append(pulls, *b.Pull)
	default:
		return nil, ErrUnused
	}
	switch {
	case b.Repository == nil || b.Repository.ID <= 0:
		return nil, &InputError{"repository.id: is missing"}
	case b.Sender.Login == "":
		return nil, &InputError{"sender.login: is missing"}
	case !tracker.IsWebURL(n.URL):
		return nil, &InputError{"html_url: must be an http or https URL"}
	}
	for _, s := range []*string{&n.Name, &n.Result, &n.URL} {
		*s = tracker.Clip(redact.OneLine(*s), tracker.LabelMaxBytes)
	}
	if n.Kind == tracker.KindReview {
		n.verdict = n.Result
		n.SetTrust(presume(n.association, b.Repository))
	}
	for _, p := range pulls {
		// A check in a fork also belongs to pull requests of the repository that was forked.
		if p.Base.Repository.ID == b.Repository.ID {
			n.pulls = append(n.pulls, p.Number)
		}
	}
	return n, nil
}
