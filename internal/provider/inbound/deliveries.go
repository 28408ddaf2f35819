package inbound

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"slices"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// deferred is the part of a translated delivery that a row applies.
type deferred struct {
	Reports []provider.Report  `json:"reports,omitempty"`
	LookUp  []tracker.External `json:"look_up,omitempty"`
	Commits []provider.Commit  `json:"commits,omitempty"`
}

// translate applies a delivery once. Its receipt is stored last: after a failure the delivery can be
// repeated, and what it has already changed is not changed again.
func (h *Handler) translate(ctx context.Context, t provider.Translator, d *Request) (*Answer, error) {
	parsed, err := t.Parse(d.Hook, d.Header, d.Body, h.Store.Now())
	if err != nil {
		return nil, err
	}
	d.ID = cmp.Or(parsed.ID, d.ID)
	d.Event = cmp.Or(parsed.Event, d.Event)
	d.response = parsed.Response
	if parsed.Ignored != "" {
		return Ignored(parsed.Ignored)
	}
	if parsed.Custom != nil {
		return h.sendCustom(ctx, d, parsed.Custom)
	}
	if parsed.Content == nil {
		parsed.Content = d.Body
	}
	tenantID, receiptID, fingerprint := d.Hook.TenantID, d.Hook.ID+"/"+digest([]byte(d.ID)), digest(parsed.Content)
	if d.ID == "" {
		return h.deliver(ctx, d, parsed)
	}
	switch receipt, err := h.Store.Receipts().Get(ctx, tenantID, receiptID); {
	case err == nil && receipt.Fingerprint == fingerprint:
		return &Answer{Status: "duplicate"}, nil
	case err == nil:
		return nil, &Rejection{Status: http.StatusConflict, Why: "an earlier delivery had the same id and other content: give each delivery its own id"}
	case !errors.Is(err, tracker.ErrNotFound):
		return nil, d.NotStored(err)
	}
	answer, err := h.deliver(ctx, d, parsed)
	if err == nil && answer.Status == trigger.DeliveryAccepted {
		if err := h.Remember(ctx, tenantID, receiptID, fingerprint); err != nil {
			d.Log.Warn().Err(err).Msg("hook: the delivery's id could not be stored")
		}
	}
	return answer, err
}

// deliver applies the reports that need no look-up, and stores the rest as a row.
func (h *Handler) deliver(ctx context.Context, d *Request, parsed *provider.Delivery) (*Answer, error) {
	var now []provider.Report
	var later deferred
	var ordered string // the id of a card
	ctx = tracker.EditWebhook(ctx, func(w *tracker.Webhook) {
		w.Sender = tracker.Clip(parsed.Sender, tracker.AssigneeMaxBytes)
		if parsed.Issue != nil {
			w.Text = textOf(parsed.Issue)
		}
	})
	for _, r := range parsed.Reports {
		d.Repository = r.Issue.Repo
		if d.Hook.HasToken() && d.Hook.ReadsComments() && slices.ContainsFunc(r.Comments, needsTrust) || needsBlockers(d.Hook, &r) {
			ordered = provider.CardID(d.Hook, r.Issue.ID)
			later.Reports = append(later.Reports, r)
		} else {
			now = append(now, r)
		}
	}
	for _, issue := range parsed.LookUp {
		if d.Repository = issue.Repo; d.Hook.HasToken() && d.Hook.Follows(issue.Repo) {
			later.LookUp = append(later.LookUp, issue)
		}
	}
	for _, commit := range parsed.Commits {
		if d.Repository = commit.Repo; d.Hook.Follows(commit.Repo) {
			later.Commits = append(later.Commits, commit)
		}
	}
	answer, err := h.applyDelivered(ctx, d, now, nil)
	if err != nil || later.Reports == nil && later.LookUp == nil && later.Commits == nil {
		return answer, err
	}
	row := *d
	if row.Body, err = json.Marshal(later); err != nil {
		return nil, err
	}
	if d.MayCall {
		return &Answer{Status: trigger.DeliveryAccepted}, h.resume(ctx, &row)
	}
	return h.Defer(ctx, &row, ordered)
}

func needsTrust(c provider.Comment) bool {
	return c.By.Presumed != "" && !provider.IsOwnComment(c.Body)
}

// applyDelivered applies a webhook's reports, and describes the last card that they concern. client is nil
// unless the tracker may be called.
func (h *Handler) applyDelivered(ctx context.Context, d *Request, reports []provider.Report, client provider.Reader) (*Answer, error) {
	if len(reports) == 0 {
		return Ignored(notFollowed)
	}
	answer := &Answer{Status: "ignored", Reason: whyNoCard(d.Hook, &reports[0])}
	follow, err := h.followOf(ctx, d.Hook, reports)
	for i := 0; err == nil && i < len(reports); i++ {
		a := h.newApplier(d.Hook, follow, client, &reports[i])
		if err = a.apply(ctx, a.delivered(d.ID)); a.cardID != "" {
			answer = &Answer{Status: trigger.DeliveryAccepted, CardID: a.cardID, Event: string(a.kind)}
		}
	}
	if field, ok := errors.AsType[*tracker.FieldError](err); ok {
		return nil, Unfit(field)
	}
	if err != nil {
		return nil, d.NotStored(err)
	}
	return answer, nil
}

const notFollowed = "it concerns no card, and the connection creates none for it: check the connection's repositories and server"

// whyNoCard says why a report would concern no card.
func whyNoCard(hook *trigger.Hook, r *provider.Report) string {
	x := &r.Issue.External
	name := tracker.Clip(redact.OneLine((&tracker.Card{External: x}).Name()), tracker.LabelMaxBytes)
	switch {
	case !hook.Follows(x.Repo) || x.URL != "" && !hook.IsOn(x.URL):
		return notFollowed
	case r.Pull != nil && !hook.LinkPullRequests:
		return "the connection does not link pull requests"
	case r.Pull != nil:
		return "the pull request is linked to no card"
	case deletion(r) != nil:
		return name + " was deleted, and had no card"
	case r.Partial:
		return name + " has no card yet, and the webhook of a comment can't create one: change the issue, then comment again"
	}
	return name + " has no card, because it is closed or was deleted, or its card was deleted after this change"
}

// resume applies the deferred part of a delivery, which is its body.
func (h *Handler) resume(ctx context.Context, d *Request) error {
	var later deferred
	if err := json.Unmarshal(d.Body, &later); err != nil {
		return err
	}
	if d.Event == EventFeedback && len(later.LookUp) == 1 {
		return h.recheck(ctx, d.Hook, later.LookUp[0].URL)
	}
	if err := h.addBlockers(ctx, d.Hook, later.Reports); err != nil {
		return d.NotStored(err)
	}
	var client provider.Reader
	if d.Hook.HasToken() {
		client, _ = h.Client(d.Hook) // the reports can be applied without it
	}
	if _, err := h.applyDelivered(ctx, d, later.Reports, client); err != nil || !d.Hook.HasToken() {
		return err
	}
	ctx = InLookUp(ctx)
	for _, commit := range later.Commits {
		if err := h.readCommit(ctx, d.Hook, commit); err != nil {
			return d.NotStored(err)
		}
	}
	for i := range later.LookUp {
		if err := h.read(ctx, d.Hook, &later.LookUp[i], d.Retry); err != nil {
			if field, ok := errors.AsType[*tracker.FieldError](err); ok {
				return Unfit(field)
			}
			return d.NotStored(err)
		}
	}
	return nil
}

// needsBlockers reports whether a webhook's report has to wait for a look-up of its issue's blockers. A new
// blocker sends no webhook, so the launch for a move right after it would not wait. This includes reports
// without actions, whose snapshots would reveal the move of one that still waits.
func needsBlockers(hook *trigger.Hook, r *provider.Report) bool {
	return hook.Blockers && hook.HasToken() && hook.Follows(r.Issue.Repo) && r.Blockers == nil && !r.Partial && !r.Issue.Closed && deletion(r) == nil
}

// addBlockers looks up the blockers of the reports that need them. After a denial they remain unknown.
func (h *Handler) addBlockers(ctx context.Context, hook *trigger.Hook, reports []provider.Report) error {
	for i := range reports {
		r := &reports[i]
		if !needsBlockers(hook, r) {
			continue
		}
		client, err := h.Client(hook)
		if err != nil {
			return err
		}
		blockers, err := client.Blockers(ctx, []*tracker.External{&r.Issue.External})
		if err == nil {
			r.Blockers = blockers[0]
		} else if denied, ok := errors.AsType[*trigger.LaunchError](err); !ok || !denied.Permanent {
			return err
		}
	}
	return nil
}
