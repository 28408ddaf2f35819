package webhook

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/triggerd/triggerd/internal/provider/inbound"
	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/pkg/server/github"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// issue applies an `issues` or `pull_request` delivery to its card.
func (h *Handler) issue(ctx context.Context, d *delivery) (*inbound.Answer, error) {
	change, err := github.ParseIssue(d.Body)
	if err != nil {
		return unusable(err)
	}
	m, noCard, err := h.scope(ctx, d.Hook, change)
	if err != nil {
		return nil, d.NotStored(err)
	}
	return h.change(ctx, d, m, change, noCard)
}

// scope returns the mapping for an issue, and why it gets no card if it has none.
func (h *Handler) scope(ctx context.Context, hook *trigger.Hook, change *github.IssueDelivery) (m github.Mapping, noCard string, err error) {
	if m, err = h.mapping(ctx, hook); err != nil {
		return m, "", err
	}
	var follow *trigger.HookFollow
	if hook.AppID != 0 || hook.Token != "" && !hook.Follows(change.Repository.FullName) {
		state, err := trigger.HookStateOf(ctx, h.Store, hook.TenantID, trigger.HookFollowID(hook.ID))
		if err != nil {
			return m, "", err
		}
		follow = state.Follow
	}
	noCard = cmp.Or(whyNoCard(hook, follow, change), takenOver(hook, follow, change.Repository))
	m.OnlyExisting = noCard != ""
	return m, noCard, nil
}

const noPullRequests = "the connection does not create cards for pull requests: set pull_requests to enable that"

// whyNoCard says why an issue that has no card gets none; "" if it gets one.
func whyNoCard(hook *trigger.Hook, follow *trigger.HookFollow, d *github.IssueDelivery) string {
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
func takenOver(hook *trigger.Hook, follow *trigger.HookFollow, r *github.Repository) string {
	if hook.AppID == 0 || follow == nil { // others don't know the webhook's secret
		return ""
	}
	for _, named := range follow.Named {
		if named.ID != r.ID && strings.EqualFold(named.Name, r.FullName) {
			return r.FullName + " is a different repository than before: if that is intended, remove it from the connection's list, and add it again"
		}
	}
	return ""
}

// unusable answers a delivery that can't be used as it is.
func unusable(err error) (*inbound.Answer, error) {
	var field *tracker.FieldError
	switch {
	case errors.Is(err, github.ErrUnused):
		return inbound.Ignored(err.Error())
	case errors.As(err, &field):
		return nil, inbound.Unfit(field)
	}
	return nil, err
}

// change applies a delivery to its card. One write stores the change, with its event. If something
// fails before that, the delivery has changed nothing, and is accepted when GitHub sends it again.
// noCard says why the issue gets no card if it has none.
func (h *Handler) change(ctx context.Context, d *delivery, m github.Mapping, change *github.IssueDelivery, noCard string) (*inbound.Answer, error) {
	if err := h.former(d.Hook).OfDelivery(ctx, change); err != nil {
		return nil, d.NotStored(err)
	}
	tenantID, cardID := d.Hook.TenantID, change.CardID(d.Hook.TenantID)
	answer := &inbound.Answer{Status: "duplicate", CardID: cardID}
	seen, err := h.Received(ctx, tenantID, d.Hook.ID+"/"+d.ID)
	if err != nil {
		return nil, d.NotStored(err)
	}
	var event *tracker.BoardEvent
	if !seen {
		changed, err := h.merge(ctx, d, m, change)
		switch {
		case errors.Is(err, errLookUp):
			return h.Defer(ctx, d.Request, "")
		case errors.Is(err, inbound.ErrGone), errors.Is(err, github.ErrNoCard), errors.Is(err, github.ErrNewStatus), errors.Is(err, github.ErrDeleted):
			return inbound.Ignored(err.Error())
		case errors.As(err, new(*tracker.FieldError)), errors.As(err, new(*inbound.Rejection)):
			return unusable(err)
		case err != nil:
			return nil, d.NotStored(err)
		case changed.Card == nil && noCard != "":
			return inbound.Ignored(noCard)
		}
		answer.Status, event = trigger.DeliveryAccepted, changed.Event
		// If this fails, a duplicate is not recognized. It is applied again, which
		// changes nothing.
		if err := h.Remember(ctx, tenantID, d.Hook.ID+"/"+d.ID, ""); err != nil {
			d.Log.Warn().Err(err).Str("card", cardID).Msg("hook: the delivery's id could not be stored")
		}
	}
	// Also for a duplicate, because the first attempt may have left its event pending.
	seqs, err := h.Board.Relay.Card(ctx, tenantID, cardID)
	if err != nil {
		d.Log.Warn().Err(err).Str("card", cardID).Msg("hook: the event could not be relayed; a sweeper will relay it")
	}
	if event != nil {
		answer.Event, answer.Seq = string(event.Kind), seqs[event.EID]
	}
	return answer, nil
}

// Cards changes cards as GitHub reports it.
type Cards struct {
	Store trigger.Store
	Board *engine.Board
}

func (c *Cards) shared() *inbound.Cards { return (*inbound.Cards)(c) }

// mapping returns how the hook's issues become cards.
func (c *Cards) mapping(ctx context.Context, hook *trigger.Hook) (github.Mapping, error) {
	if hook.Project == "" {
		return github.NewMapping(hook, nil), nil
	}
	state, err := trigger.HookStateOf(ctx, c.Store, hook.TenantID, trigger.HookFollowID(hook.ID))
	if err != nil {
		return github.Mapping{}, fmt.Errorf("look up the project of connection %s: %w", hook.ID, err)
	}
	return github.NewMapping(hook, state.Follow), nil
}

// former returns the look-up of the hook's migrated cards.
func (c *Cards) former(hook *trigger.Hook) github.FormerCards {
	return github.FormerCards{Cards: c.Store, Hook: hook}
}

// Apply changes the card of an issue, and returns the last event. It makes the card if there is none,
// whatever the hook's list of repositories says. The event may still be on the card.
func (c *Cards) Apply(ctx context.Context, hook *trigger.Hook, deliveryID string, d *github.IssueDelivery) (*tracker.BoardEvent, error) {
	m, err := c.mapping(ctx, hook)
	if err != nil {
		return nil, err
	}
	changed, err := c.apply(ctx, hook.TenantID, m, deliveryID, d)
	return changed.Event, err
}

// apply is Apply with a mapping. The result has no card if the issue has none.
func (c *Cards) apply(ctx context.Context, tenantID string, m github.Mapping, deliveryID string, d *github.IssueDelivery) (tracker.Changed, error) {
	return c.shared().Apply(ctx, tenantID, d.CardID(tenantID), mirror.Mapping(m), d.Change(deliveryID))
}

// Gone reports whether a card belonged to an issue that was deleted or transferred.
func (c *Cards) Gone(ctx context.Context, tenantID, cardID string) (bool, error) {
	return c.shared().Gone(ctx, tenantID, cardID)
}
