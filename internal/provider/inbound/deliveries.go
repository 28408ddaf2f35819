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
	ctx = tracker.EditWebhook(ctx, func(w *tracker.Webhook) {
		w.Sender = tracker.Clip(parsed.Sender, tracker.AssigneeMaxBytes)
		if parsed.Issue != nil {
			w.Text = textOf(parsed.Issue)
		}
		if slices.ContainsFunc(parsed.Reports, func(r provider.Report) bool { return r.Restricted }) {
			w.Payload = nil
			w.Omitted = tracker.OmittedRestricted
		}
	})
	answer, postponed, err := h.applyDelivered(ctx, d, parsed.Reports)
	if err != nil {
		return nil, err
	}
	later := deferred{Reports: postponed}
	var ordered string // the id of a card
	for i := range postponed {
		ordered = provider.CardID(d.Hook, postponed[i].Issue.ID)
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
	if later.Reports == nil && later.LookUp == nil && later.Commits == nil {
		return answer, nil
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

// applyDelivered applies a webhook's reports, and describes the last card that they concern. It returns those that
// need a row.
func (h *Handler) applyDelivered(ctx context.Context, d *Request, reports []provider.Report) (_ *Answer, postponed []provider.Report, err error) {
	answer := &Answer{Status: "ignored", Reason: notFollowed}
	if len(reports) == 0 {
		return answer, nil, nil
	}
	answer.Reason = whyNoCard(d.Hook, &reports[0])
	feed := h.feed(d.Hook, nil, nil)
	if d.Hook.HasToken() {
		feed, _ = h.readingFeed(d.Hook) // the reports can be applied without a reader
		feed.Defers = !d.MayCall
	}
	feed.Follow, err = h.followOf(ctx, d.Hook, reports)
	for i := 0; err == nil && i < len(reports); i++ {
		d.Repository = reports[i].Issue.Repo
		var result Result
		result, err = feed.Delivered(ctx, d.ID, &reports[i])
		if errors.Is(err, ErrLookUp) {
			return answer, reports[i:], nil
		}
		if result.CardID != "" {
			answer = &Answer{Status: trigger.DeliveryAccepted, CardID: result.CardID, Event: string(result.Kind)}
		}
	}
	if field, ok := errors.AsType[*tracker.FieldError](err); ok {
		return nil, nil, Unfit(field)
	}
	if err != nil {
		return nil, nil, d.NotStored(err)
	}
	return answer, nil, nil
}

const notFollowed = "it concerns no card, and the connection creates none for it: check the connection's repositories and server"

// whyNoCard says why a report would concern no card.
func whyNoCard(hook *trigger.Hook, r *provider.Report) string {
	x := &r.Issue.External
	name := tracker.Clip(redact.OneLine((&tracker.Card{External: x}).Name()), tracker.LabelMaxBytes)
	switch {
	case !hook.Follows(x.Repo) || x.URL != "" && !hook.IsOn(x.URL):
		return notFollowed
	case r.OwnCard:
	case r.Pull != nil && !hook.LinkPullRequests:
		return "the connection does not link pull requests"
	case r.Pull != nil:
		return "the pull request is linked to no card"
	case deletion(r) != nil && r.Restricted:
		return name + " has a security level: to take such issues, set the connection's include_restricted"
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
	if _, _, err := h.applyDelivered(ctx, d, later.Reports); err != nil || !d.Hook.HasToken() {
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
