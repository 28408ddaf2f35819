package gitea

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/checktext"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// eventStatus is the event of a commit's status. Forgejo and older versions of Gitea lack it.
const eventStatus = "status"

// reviewEvents has the verdict of each event of a review.
var reviewEvents = map[string]tracker.Verdict{
	"pull_request_approved": tracker.VerdictApproved,
	"pull_request_rejected": tracker.VerdictChangesRequested,
	"pull_request_comment":  tracker.VerdictCommented,
}

// parseStatus translates a commit's status. Only a look-up can tell whether the others have finished.
func parseStatus(hook *trigger.Hook, body []byte) (*provider.Delivery, error) {
	var p struct {
		payload
		SHA         string `json:"sha"`
		State       string `json:"state"`
		Context     string `json:"context"`
		Description string `json:"description"`
	}
	if json.Unmarshal(body, &p) != nil || p.SHA == "" || !tracker.IsRepo(p.Repository.FullName) {
		return nil, errors.New("the body lacks the commit or its repository")
	}
	switch {
	case !hook.IsOn(p.Repository.URL):
		return &provider.Delivery{Ignored: otherServer(hook)}, nil
	case !hook.LinkPullRequests || !hook.HasToken():
		return &provider.Delivery{Ignored: "checks are read only by a connection that has a token and links pull requests"}, nil
	case p.State == statusPending && !checktext.WaitsForPerson(p.Context, p.Description):
		return &provider.Delivery{Ignored: "the check has not finished"}, nil
	}
	return &provider.Delivery{Commits: []provider.Commit{{Repo: p.Repository.FullName, ID: tracker.Clip(p.SHA, tracker.LabelMaxBytes)}}}, nil
}

func otherServer(hook *trigger.Hook) string {
	return "its repository is not on the connection's server, which is " + hook.ServerURL()
}

// addFeedback has a pull request looked up, unless it is merged. Without a token, the webhook's own feedback is
// added to its report. verdict is set for the webhook of a review.
func (p *payload) addFeedback(t translator, d *provider.Delivery, verdict tracker.Verdict) {
	changes := slices.Contains([]string{"opened", "edited", "reopened", "closed", "synchronized", "reviewed"}, p.Action)
	if !t.hook.LinkPullRequests || p.Pull == nil || p.Pull.Merged || !changes {
		return
	}
	d.Ignored = ""
	if t.hook.HasToken() {
		d.LookUp = []tracker.External{t.external(p.Issue)}
		return
	}
	r := t.linkReport(p.Issue)
	r.Pull.Feedback = p.feedback(t, verdict)
	d.Reports = []provider.Report{r}
}

// feedback returns what the webhook itself says about its pull request.
func (p *payload) feedback(t translator, verdict tracker.Verdict) *tracker.PullFeedback {
	f, url := p.Pull.feedback(), t.external(p.Issue).URL
	if p.Action == "closed" {
		f.ClosedBy = t.person(p.Sender).Actor(t.hook.ID)
	}
	if verdict != "" {
		remark := t.remark(&entry{User: p.Sender, Body: p.Review.Content, URL: url, CreatedAt: p.Issue.UpdatedAt})
		// The webhook lacks the review's id, and a redelivery has a new id of its own.
		sum := sha256.Sum256(fmt.Append(nil, url, p.Sender.ID, remark.At.Unix(), verdict, remark.Text))
		remark.ID = hex.EncodeToString(sum[:8])
		f.Reviews = []tracker.Review{{Remark: remark, Verdict: verdict, ByAuthor: p.Sender == p.Issue.User, Commit: f.Head}}
	}
	return f
}
