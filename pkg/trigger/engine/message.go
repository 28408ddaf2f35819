package engine

import (
	"context"

	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/rule/message"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// completeMessage adds to a launch's body what the wording of a message needs.
func (v *Evaluator) completeMessage(ctx context.Context, body *trigger.LaunchBody, row *trigger.Effect, s *trigger.Subscription, l *match.Launch) error {
	return rows.Lookup(message.Complete(ctx, body, message.Sources{Row: row, Trigger: s, Card: l.Card, Tables: v.Config}))
}

// plainMessage returns the value of ${message} for a launch.
func (v *Evaluator) plainMessage(ctx context.Context, row *trigger.Effect, s *trigger.Subscription, b *trigger.Bot, l *match.Launch) (string, error) {
	body := newLaunchBody(row, s, b, l)
	if err := v.completeMessage(ctx, &body, row, s, l); err != nil {
		return "", err
	}
	return message.Plain(&body), nil
}

// completeSlackBody adds to a launch's body what only a Slack bot needs.
func (v *Evaluator) completeSlackBody(ctx context.Context, body *trigger.LaunchBody, row *trigger.Effect, s *trigger.Subscription, l *match.Launch) (err error) {
	if body.SlackText, err = v.matcher(s).SlackText(l); err != nil {
		return rows.Permanent("%v", err)
	}
	return v.completeMessage(ctx, body, row, s, l)
}
