package webhook

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/githubsync"
	"github.com/triggerd/triggerd/internal/provider/githubsync/access"
	"github.com/triggerd/triggerd/internal/provider/githubsync/internal/lookup"
	"github.com/triggerd/triggerd/internal/provider/inbound"
	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// issue applies an `issues` delivery to its card.
func (h *Handler) issue(ctx context.Context, d *delivery) (*inbound.Answer, error) {
	change, err := githubsync.ParseIssue(d.Body)
	if err != nil {
		return unusable(err)
	}
	return h.deliverListed(ctx, d, change)
}

// deliverListed is deliver for an issue that gets a card if the hook lists its repository.
func (h *Handler) deliverListed(ctx context.Context, d *delivery, issue *githubsync.IssueDelivery) (*inbound.Answer, error) {
	hook := d.Hook
	var follow *trigger.HookFollow
	mayBeRenamed := hook.Token != "" && !hook.Follows(issue.Repository.FullName)
	if hook.Project != "" || hook.AppID != 0 || mayBeRenamed {
		state, err := trigger.HookStateOf(ctx, h.Store, hook.TenantID, trigger.HookFollowID(hook.ID))
		if err != nil {
			return nil, d.NotStored(err)
		}
		follow = state.Follow
	}
	return h.deliver(ctx, d, follow, issue, cmp.Or(whyNoCard(hook, follow, issue), takenOver(hook, follow, issue.Repository)))
}

const noPullRequests = "the connection does not create cards for pull requests: set pull_requests to enable that"

// whyNoCard says why an issue that has no card gets none; "" if it gets one.
func whyNoCard(hook *trigger.Hook, follow *trigger.HookFollow, d *githubsync.IssueDelivery) string {
	repository := d.Repository.FullName
	follows, listed := follow.Lists(&hook.HookSpec, d.Repository.ID, repository), len(hook.Repositories) > 0
	switch {
	case d.Issue.PullRequest != nil && !hook.PullRequests:
		return noPullRequests
	case listed && !follows:
		return "the connection's repositories don't include " + repository + ": add it if its issues should become cards"
	case !listed && hook.Project != "":
		return "the issue has no card: it gets one when it is added to the connection's project"
	case !follows, !listed && d.Installation != nil:
		return "others can install a GitHub App, too, so the connection must name its repositories, such as " + repository
	}
	return ""
}

// takenOver says that another repository has taken over a name on the hook's list; "" if it is the same. Its
// owner may have installed the GitHub App, too.
func takenOver(hook *trigger.Hook, follow *trigger.HookFollow, r *githubsync.Repository) string {
	if hook.AppID == 0 || follow == nil || !lookup.IsTakenOver(follow, r.ID, r.FullName) { // only an App shares the webhook's secret
		return ""
	}
	return r.FullName + " is a different repository than before: if that is intended, remove it from the connection's list, and add it again"
}

// unusable answers a delivery that can't be used as it is.
func unusable(err error) (*inbound.Answer, error) {
	var field *tracker.FieldError
	switch {
	case errors.Is(err, githubsync.ErrUnused):
		return inbound.Ignored(err.Error())
	case errors.As(err, &field):
		return nil, inbound.Unfit(field)
	}
	return nil, err
}

// feed returns the feed for a delivery. follow may be nil, and so may the time of its snapshot be zero.
func (h *Handler) feed(d *delivery, follow *trigger.HookFollow, at time.Time) inbound.Feed {
	feed := inbound.Feed{Cards: h.Handler.Cards, Hook: d.Hook, Follow: follow, Trust: h.Trust, Defers: h.callsLater(d), Interrupted: &h.files}
	if now := h.Store.Now(); at.IsZero() || at.After(now) {
		at = now
	}
	if d.Hook.Project != "" || (h.GitHub != nil && d.Hook.HasToken()) {
		feed.Reader = h.reader(d.Hook, at)
	}
	return feed
}

func (h *Handler) reader(hook *trigger.Hook, delivered time.Time) lookup.Reader {
	return lookup.Reader{Store: h.Store, Hook: hook, Client: h.client, Delivered: delivered, GitHubNow: h.GitHubNow}
}

// deliver hands an issue's delivery to its feed, once. If something fails, the delivery is accepted when GitHub sends
// it again. noCard says why the issue gets no card if it has none.
func (h *Handler) deliver(ctx context.Context, d *delivery, follow *trigger.HookFollow, issue *githubsync.IssueDelivery, noCard string) (*inbound.Answer, error) {
	if err := h.former(d.Hook).OfDelivery(ctx, issue); err != nil {
		return nil, d.NotStored(err)
	}
	tenantID, receiptID := d.Hook.TenantID, d.Hook.ID+"/"+d.ID
	report := issue.Report(tenantID, d.ID)
	report.Card.OnlyExisting = noCard != ""
	feed := h.feed(d, follow, issue.Issue.UpdatedAt)
	if !inbound.ChangesIssue(report) { // the card itself recognizes the repetition of a comment, a dependency or a push
		return h.respond(ctx, d, feed, report, cmp.Or(noCard, "the issue has no card"))
	}
	seen, err := h.Received(ctx, tenantID, receiptID)
	if err != nil {
		return nil, d.NotStored(err)
	}
	if seen {
		_, _ = h.Board.Relay.Card(ctx, tenantID, report.Card.ID) // the first attempt may have left its event to the sweeper
		return &inbound.Answer{Status: "duplicate", CardID: report.Card.ID}, nil
	}
	answer, err := h.respond(ctx, d, feed, report, noCard)
	if err != nil || answer.Status != trigger.DeliveryAccepted || answer.Effect != "" {
		return answer, err
	}
	// If this fails, a duplicate is not recognized. It is applied again, which changes nothing.
	if err := h.Remember(ctx, tenantID, receiptID, ""); err != nil {
		d.Log.Warn().Err(err).Str("card", answer.CardID).Msg("hook: the delivery's id could not be stored")
	}
	return answer, nil
}

// respond applies a report, or leaves the delivery to a row.
func (h *Handler) respond(ctx context.Context, d *delivery, feed inbound.Feed, report *provider.Report, noCard string) (*inbound.Answer, error) {
	result, err := feed.Delivered(ctx, d.ID, report)
	if errors.Is(result.Refusal, mirror.ErrNewStatus) && h.Columns != nil {
		if feed.Follow, err = h.Columns(ctx, d.Hook); err != nil {
			return nil, unanswered(err)
		}
		result, err = feed.Delivered(ctx, d.ID, report)
	}
	switch {
	case errors.Is(err, inbound.ErrLookUp):
		return h.Defer(ctx, d.Request, result.CardID)
	case errors.As(err, new(*tracker.FieldError)):
		return unusable(err)
	case errors.As(err, new(*trigger.LaunchError)) && d.leavesPullToPolls(report, result):
		return leaveToPolls(err)
	case errors.As(err, new(*trigger.LaunchError)), errors.Is(err, access.ErrNone):
		return nil, unanswered(err)
	case err != nil:
		return nil, d.NotStored(err)
	case result.Refusal != nil:
		return inbound.Ignored(result.Refusal.Error())
	case result.CardID == "" && noCard != "":
		return inbound.Ignored(noCard)
	}
	answer := &inbound.Answer{Status: trigger.DeliveryAccepted, CardID: cmp.Or(result.CardID, report.Card.ID), Event: string(result.Kind)}
	if inbound.ChangesIssue(report) {
		answer.Seq = result.Seq
	} else if len(report.Comments) > 0 && !result.Commented {
		answer.Status = "duplicate"
	}
	return answer, nil
}

// Cards changes cards as GitHub reports it.
type Cards struct {
	Store trigger.Store
	Board *engine.Board
}

// mapping returns how the hook's issues become cards.
func (c *Cards) mapping(ctx context.Context, hook *trigger.Hook) (githubsync.Mapping, error) {
	if hook.Project == "" {
		return githubsync.NewMapping(hook, nil), nil
	}
	state, err := trigger.HookStateOf(ctx, c.Store, hook.TenantID, trigger.HookFollowID(hook.ID))
	if err != nil {
		return githubsync.Mapping{}, fmt.Errorf("look up the project of connection %s: %w", hook.ID, err)
	}
	return githubsync.NewMapping(hook, state.Follow), nil
}

// former returns the look-up of the hook's migrated cards.
func (c *Cards) former(hook *trigger.Hook) githubsync.FormerCards {
	return githubsync.FormerCards{Cards: c.Store, Hook: hook}
}
