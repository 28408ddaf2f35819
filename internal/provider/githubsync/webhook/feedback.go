package webhook

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"time"

	enginelinks "github.com/triggerd/triggerd/internal/engine/links"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/internal/provider/githubsync"
	"github.com/triggerd/triggerd/internal/provider/githubsync/internal/feedback"
	"github.com/triggerd/triggerd/internal/provider/inbound"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// eventFeedback is the event of a row that reads a pull request. Its body is a feedback.Ref.
const eventFeedback = inbound.EventFeedback

type handleFunc = func(*Handler, context.Context, *delivery) (*inbound.Answer, error)

// withFeedback returns a handler that also updates the feedback on the delivery's linked pull requests.
func withFeedback(handle handleFunc) handleFunc {
	return func(h *Handler, ctx context.Context, d *delivery) (*inbound.Answer, error) {
		answer, err := handle(h, ctx, d)
		if err != nil || d.MayCall {
			return answer, err
		}
		used, err := h.noteFeedback(ctx, d)
		if err != nil {
			return nil, d.NotStored(err)
		}
		if used && answer.Reason != "" {
			answer = &inbound.Answer{Status: trigger.DeliveryAccepted}
		}
		return answer, nil
	}
}

// unlinked answers a delivery that has no other use than feedback.
func (*Handler) unlinked(context.Context, *delivery) (*inbound.Answer, error) {
	return inbound.Ignored("it changes no open pull request that is linked to a card")
}

// noteFeedback stores a row for each linked pull request that the delivery concerns, and reports whether there is
// one. Without a token, it applies what the delivery itself says.
func (h *Handler) noteFeedback(ctx context.Context, d *delivery) (used bool, _ error) {
	if links, err := h.links(ctx, d); !links {
		return false, err
	}
	f := githubsync.ParseFeedback(d.Hook, d.Body)
	switch {
	case f == nil, f.Report == nil && !h.callsLater(d):
		return false, nil
	case f.Report == nil:
		return h.deferChecks(ctx, d, f)
	case !h.callsLater(d):
		changes, err := h.TrackFeedback(ctx, inbound.PullSource{Hook: d.Hook}, f.Report)
		return len(changes) > 0, err
	}
	cards, err := enginelinks.Links{Store: h.Store}.Cards(ctx, d.Hook.TenantID, f.Report.URL)
	if len(cards) == 0 {
		return false, err
	}
	ctx = tracker.EditWebhook(ctx, func(w *tracker.Webhook) { w.Sender = tracker.Clip(d.Sender.Login, tracker.AssigneeMaxBytes) })
	ref := feedback.Ref{Number: f.Number}
	if said := f.Report.Feedback; said.PushedBy != "" {
		ref.Push = feedback.Push{Commit: said.Head, By: said.PushedBy}
	}
	return true, h.deferPull(ctx, d, ref, cards[0].ID) // so a command after a review finds that
}

// deferChecks stores a row for each open pull request whose head may be the commit of a check. Deliveries name
// no pull requests for statuses and forks.
func (h *Handler) deferChecks(ctx context.Context, d *delivery, f *githubsync.FeedbackDelivery) (used bool, _ error) {
	links := enginelinks.Links{Store: h.Store, Hook: d.Hook}
	urls, err := links.OpenPulls(ctx)
	if err != nil {
		return false, err
	}
	var reading map[string]bool
	if !f.Passed && len(urls) > 0 { // before the feedback is read: a look-up stores that before it ends
		if reading, err = h.pullsInLookUp(ctx, d.Hook); err != nil {
			return false, err
		}
	}
	for _, url := range urls {
		repo, number := provider.ParsePull(url)
		if !strings.EqualFold(repo, d.Repository.FullName) {
			continue
		}
		known, err := links.Feedback(ctx, d.Hook.TenantID, url)
		if err != nil {
			return used, err
		}
		// A commit can have a hundred check runs. One that passes matters only if another has failed or was cancelled.
		failed := known != nil && slices.ContainsFunc(known.Feedback.Checks, func(c tracker.Check) bool { return c.State == tracker.CheckFailed || c.Cancelled() || c.Rerun })
		otherCommit := known != nil && known.Feedback.Head != f.Head && !reading[tracker.LinkKey(url)]
		if otherCommit || (f.Passed && !failed) {
			continue
		}
		if err := h.deferPull(ctx, d, feedback.Ref{Number: number}, ""); err != nil {
			return used, err
		}
		used = true
	}
	return used, nil
}

// claimedMax is how many of a tenant's claimed rows are searched for look-ups, whose ids sort first.
const claimedMax = 100

// pullsInLookUp returns the link keys of the cards for which a look-up is in progress. That of a push may already
// have read the checks of the new head, which is not stored yet.
func (h *Handler) pullsInLookUp(ctx context.Context, hook *trigger.Hook) (map[string]bool, error) {
	q := trigger.EffectQuery{TenantID: hook.TenantID, EffectFilter: trigger.EffectFilter{State: trigger.StateClaimed}, Limit: claimedMax}
	rows, err := h.Store.EffectList(ctx, q.Select(trigger.ViewStatus))
	if err != nil {
		return nil, err
	}
	keys := make(map[string]bool)
	for i := range rows {
		row := &rows[i]
		if row.Job() != trigger.JobLookUp || row.HookID != hook.ID || row.CardID == "" {
			continue
		}
		card, err := tracker.CardGet(ctx, h.Store, hook.TenantID, row.CardID)
		if errors.Is(err, tracker.ErrNotFound) {
			continue
		}
		if err != nil {
			return nil, err
		}
		for j := range card.Links {
			keys[card.Links[j].Key] = true
		}
	}
	return keys, nil
}

func (h *Handler) deferPull(ctx context.Context, d *delivery, ref feedback.Ref, cardID string) error {
	ref.Repo = d.Repository.FullName
	_, err := h.Defer(ctx, &inbound.Request{Hook: d.Hook, Envelope: provider.Envelope{Event: eventFeedback, ID: d.ID}, Body: ref.JSON(), Log: d.Log}, cardID)
	return err
}

// readFeedback is the attempt at a row of deferPull. It leaves the parts that fail to the polls, so that the card's
// later comments don't wait for them.
func (h *Handler) readFeedback(ctx context.Context, d *delivery) (*inbound.Answer, error) {
	var ref feedback.Ref
	if !d.MayCall || h.GitHub == nil || !d.Hook.HasToken() || !d.Hook.LinkPullRequests || json.Unmarshal(d.Body, &ref) != nil {
		return h.unlinked(ctx, d)
	}
	state, err := trigger.HookStateOf(ctx, h.Store, d.Hook.TenantID, trigger.HookFollowID(d.Hook.ID))
	if err != nil {
		return nil, err
	}
	owner, _, _ := strings.Cut(ref.Repo, "/")
	c, err := h.GitHub(ctx, d.Hook, owner)
	if err == nil {
		reader := feedback.Reader{Cards: inbound.Cards{Store: h.Store, Board: h.Board}, Hook: d.Hook, Follow: state.Follow, Trust: h.Trust, Push: ref.Push}
		_, err = reader.Read(inbound.InLookUp(ctx), c, ref.Repo, ref.Number, time.Time{})
	}
	leftToPolls := d.Retry && !ref.Due && errors.As(err, new(*trigger.LaunchError))
	if githubapi.Denied(err) || leftToPolls {
		return leaveToPolls(err)
	}
	return &inbound.Answer{Status: trigger.DeliveryAccepted}, err
}

func leaveToPolls(unread error) (*inbound.Answer, error) {
	return inbound.Ignored("the pull request can't be read, and is left to the next poll: " + unread.Error())
}
