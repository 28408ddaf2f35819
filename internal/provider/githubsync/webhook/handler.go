// Package webhook translates the webhooks of GitHub for package inbound. A delivery changes a card, is recorded on the
// timelines of cards, or is ignored.
package webhook

import (
	"context"
	"encoding/json"
	"mime"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/internal/provider/githubsync"
	"github.com/triggerd/triggerd/internal/provider/inbound"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

var (
	deliveryIDForm = lazyregexp.MustCompile(`^[A-Za-z0-9-]{1,100}$`)
	eventNameForm  = lazyregexp.MustCompile(`^[a-z0-9_]{1,64}$`)
)

// Params has what a Handler needs.
type Params struct {
	Cards
	Runs *engine.Runs
	// GitHub returns a client for a hook and an owner of repositories. Without it, changes on
	// projects are refused.
	GitHub func(ctx context.Context, hook *trigger.Hook, owner string) (*githubapi.Client, error)
	// GitHubNow, if set, returns the time on the clock of a hook's GitHub.
	GitHubNow func(hook *trigger.Hook) time.Time
	// Columns, if set, gives the hook's board a column for each status of its project.
	Columns func(ctx context.Context, hook *trigger.Hook) (*trigger.HookFollow, error)
	// Trust, if set, looks up the access of people.
	Trust trigger.TrustChecker
}

// Handler applies the deliveries of GitHub. It embeds the handler that all providers share.
type Handler struct {
	Params
	*inbound.Handler

	files inbound.InterruptedFiles
}

// Attach returns a Handler to which shared passes the deliveries of GitHub. Call it before the first request.
func Attach(shared *inbound.Handler, p Params) *Handler {
	h := &Handler{Params: p, Handler: shared}
	shared.Receive = h.receive
	shared.OwnReader = func(hook *trigger.Hook) provider.IssueReader { return h.reader(hook, time.Time{}) }
	shared.Labels = labelLister{handler: h, others: shared.Labels}
	return h
}

// delivery is a request of GitHub, with what all of their bodies say.
type delivery struct {
	*inbound.Request `json:"-"`
	Action           string                 `json:"action"`
	Repository       *githubsync.Repository `json:"repository"`
	Sender           githubsync.User        `json:"sender"`
	// Installation is set if the webhook belongs to a GitHub App.
	Installation *struct{} `json:"installation"`
}

// events has the events that are used. The provider's Envelope keeps their bodies.
var events = map[string]handleFunc{
	"ping":                       (*Handler).ping,
	"issues":                     (*Handler).issue,
	"pull_request":               withFeedback((*Handler).pull),
	"issue_comment":              (*Handler).comment,
	"issue_dependencies":         (*Handler).dependency,
	"projects_v2_item":           (*Handler).item,
	"check_run":                  withFeedback((*Handler).notice),
	"workflow_run":               withFeedback((*Handler).notice),
	"pull_request_review":        withFeedback((*Handler).review),
	"pull_request_review_thread": withFeedback((*Handler).unlinked),
	"status":                     withFeedback((*Handler).unlinked),
	eventFeedback:                (*Handler).readFeedback,
	eventClosedIssues:            (*Handler).pull,
	eventOwnReview:               (*Handler).ownPull,
	"installation":               (*Handler).installation,
	"installation_repositories":  (*Handler).installation,
}

// receive applies a delivery with a valid signature.
func (h *Handler) receive(ctx context.Context, r *inbound.Request) (*inbound.Answer, error) {
	d := &delivery{Request: r}
	if r.Header != nil {
		if err := d.checkHeaders(); err != nil {
			return nil, err
		}
	}
	handle := events[d.Event]
	if handle == nil {
		return inbound.Ignored("triggerd does not use " + d.Event + ": you can deselect it on GitHub")
	}
	_ = json.Unmarshal(d.Body, d) // what is wrong with the body is found later
	r.Action = d.Action
	defer func() {
		if d.Repository != nil {
			r.Repository = d.Repository.FullName
		}
	}()
	if d.Repository != nil && !d.Hook.IsOn(d.Repository.HTMLURL) { // a server tells nothing about others
		return inbound.Ignored("its repository is not on the connection's server, which is " + d.Hook.ServerURL())
	}
	return handle(h, ctx, d)
}

func (d *delivery) checkHeaders() error {
	if media, _, err := mime.ParseMediaType(d.Header.Get("Content-Type")); err != nil || media != "application/json" {
		return &inbound.Rejection{Status: http.StatusUnsupportedMediaType, Why: "Content-Type must be application/json: change the webhook's content type on GitHub"}
	}
	if !eventNameForm.MatchString(d.Event) {
		return &githubsync.InputError{Message: githubsync.HeaderEvent + ": must match " + eventNameForm.String()}
	}
	if !deliveryIDForm.MatchString(d.ID) {
		return &githubsync.InputError{Message: githubsync.HeaderDelivery + ": must match " + deliveryIDForm.String()}
	}
	return nil
}

// ping answers the test that GitHub sends when a webhook is made. It says which events the hook
// lacks.
func (h *Handler) ping(_ context.Context, d *delivery) (*inbound.Answer, error) {
	from, sent := githubsync.ParsePing(d.Body)
	d.Repository = &githubsync.Repository{FullName: from}
	needed := []string{"issues"}
	if d.Hook.PullRequests || d.Hook.LinkPullRequests {
		needed = append(needed, "pull_request")
	}
	if d.Hook.PullRequests {
		needed = append(needed, "pull_request_review")
	}
	if d.Hook.ReadsComments() {
		needed = append(needed, "issue_comment")
	}
	if d.Hook.Project != "" && !strings.Contains(from, "/") { // webhooks of a repository can't send it
		needed = append(needed, "projects_v2_item")
	}
	answer := &inbound.Answer{Status: "pong"}
	missing := slices.DeleteFunc(needed, func(e string) bool { return len(sent) == 0 || slices.Contains(sent, e) || slices.Contains(sent, "*") })
	if len(missing) > 0 {
		answer.Reason = "the webhook does not send " + strings.Join(missing, " and ") + ": choose that among its events on GitHub"
	}
	return answer, nil
}

// installation takes note that a GitHub App was installed somewhere or removed. That changes nothing:
// the hook's list says which repositories count.
func (h *Handler) installation(_ context.Context, d *delivery) (*inbound.Answer, error) {
	var b struct {
		Installation struct {
			Account githubsync.User `json:"account"`
		} `json:"installation"`
	}
	_ = json.Unmarshal(d.Body, &b)
	owner := b.Installation.Account.Login
	d.Repository = &githubsync.Repository{FullName: owner}
	ofOwner := func(r string) bool { return strings.HasPrefix(strings.ToLower(r), strings.ToLower(owner)+"/") }
	if !strings.EqualFold(owner, d.Hook.ProjectOwner()) && !slices.ContainsFunc(d.Hook.Repositories, ofOwner) { // anybody can install a public App
		return inbound.Ignored("the connection's repositories include none of " + owner + ": add " + owner + "/* if its issues should become cards")
	}
	answer := &inbound.Answer{Status: trigger.DeliveryAccepted}
	if d.Event == "installation" && (d.Action == "deleted" || d.Action == "suspend") {
		answer.Reason = "the GitHub App no longer has access to " + owner
	}
	return answer, nil
}
