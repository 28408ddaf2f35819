package engine

import (
	"errors"

	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// feedChecks replaces checks for a feed's launch. Any other check could leave the application's copy of a card
// behind (W39, the feed).
var feedChecks = []check{
	{run: (*candidate).checkTrigger},
	{run: (*candidate).checkFeatures},
	{run: (*candidate).checkBot},
	{run: (*candidate).checkMembers},
	{run: (*candidate).checkCard},
}

// checks returns the checks that apply to the row. Its trigger may no longer be a feed.
func (c *candidate) checks() []check {
	if c.Row.Feed && (c.Sub == nil || c.Sub.Feed) {
		return feedChecks
	}
	return checks
}

// addFeed adds the card's current state to the body of a feed's launch, and the event's comment unless the application
// has sent that.
func addFeed(body *trigger.LaunchBody, s *trigger.Subscription, card *tracker.Card) {
	if !s.Feed || card == nil {
		return
	}
	body.State = &trigger.LaunchState{
		Key: card.AppKey, Version: card.Version, Rev: card.Rev, Column: card.ColumnID, Due: card.Due, Locked: card.Locked,
		Labels: append([]string{}, card.Labels...), Assignees: append([]string{}, card.Assignees...),
	}
	if e := &body.Event; e.Comment != nil && !e.FromApplication() {
		body.Comment = &trigger.LaunchComment{ID: e.CommentID, By: trigger.AuthorName(e.Actor), At: e.At, Text: e.Comment.Text, Mentions: e.Comment.Mentions}
	}
}

// compactLaunch is the body of a compact feed's launch. Its fields are a subset of those of a trigger.LaunchBody.
type compactLaunch struct {
	Type         string                     `json:"type"`
	EffectID     string                     `json:"effect_id"`
	TenantID     string                     `json:"tenant_id"`
	Event        compactEvent               `json:"event"`
	Subscription trigger.LaunchSubscription `json:"subscription"`
	Bot          trigger.LaunchBot          `json:"bot"`
	State        *trigger.LaunchState       `json:"state,omitempty"`
	Comment      *trigger.LaunchComment     `json:"comment,omitempty"`
	Names        *trigger.BodyNames         `json:"names,omitempty"`
}

type compactEvent struct {
	ID    string        `json:"id"`
	Kind  tracker.Kind  `json:"kind"`
	Actor tracker.Actor `json:"actor"`
}

// renderCompact returns the body of a compact feed's launch. It reads nothing from the store, unless the bot has `names`.
func renderCompact(row *trigger.Effect, s *trigger.Subscription, b *trigger.Bot, event *trigger.Event, card *tracker.Card) (string, error) {
	row.SetTemplate(s, b)
	row.SetArgs(nil, nil)
	whole := newLaunchBody(row, s, b, &match.Launch{Event: event, Card: card})
	if err := rows.NamesRead(row); err != nil {
		return "", err
	}
	return trigger.EncodeJSON(compactLaunch{
		Type: whole.Type, EffectID: whole.EffectID, TenantID: whole.TenantID,
		Event:        compactEvent{ID: whole.Event.ID, Kind: whole.Event.Kind, Actor: whole.Event.Actor},
		Subscription: whole.Subscription, Bot: whole.Bot, State: whole.State, Comment: whole.Comment, Names: whole.Names,
	})
}

// retryFeed makes every failure of a feed's launch temporary, and settleFailure sets it no time limit. An application
// that responds with 401 or 404 during a deployment, or is down for days, then still gets each change.
func (c *candidate) retryFeed(ev Evaluation) Evaluation {
	failure, failed := errors.AsType[*trigger.LaunchError](ev.Err)
	if !c.Row.Feed || !failed {
		return ev
	}
	temporary := *failure
	temporary.Permanent = false
	ev.Err = &temporary
	return ev
}
