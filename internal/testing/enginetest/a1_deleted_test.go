package enginetest

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// The worker stops during an attempt, and the card is deleted before the next one.
func TestA1_TheOutcomeSurvivesTheCard(t *testing.T) {
	tier.Slow(t)
	const beforeWrite, afterWrite = "CardsWrite:before", "EffectSettleMany:before"
	comments := trigger.CardAction{Comment: "seen"}
	consumes := func(s *trigger.Subscription) { s.Consume = []string{"bug"} }
	for name, c := range map[string]struct {
		action trigger.CardAction
		with   func(*trigger.Subscription)
		// earlier is what happens to the row before the attempt that stops.
		earlier func(t *testing.T, b *Bundle)
		stopsAt string
		// later is what happens after the deletion.
		later func(t *testing.T, b *Bundle)
		want  trigger.Outcome
	}{
		"applied":     {action: comments, stopsAt: afterWrite, want: trigger.OutcomeApplied},
		"not applied": {action: comments, stopsAt: beforeWrite, want: trigger.OutcomeCardGone},
		"the tombstone is gone": {
			action: comments, stopsAt: afterWrite, want: trigger.OutcomeApplied,
			later: func(t *testing.T, b *Bundle) { b.Relayed(t, "c1") },
		},
		"the card is created again": {
			action: comments, stopsAt: afterWrite, want: trigger.OutcomeApplied,
			later: func(t *testing.T, b *Bundle) { b.fresh(t, "c1") },
		},
		"on_leave": {
			action: comments, stopsAt: afterWrite, want: trigger.OutcomeApplied,
			with: func(s *trigger.Subscription) { s.OnLeave = trigger.LeaveCancel },
		},
		"its move was skipped": {
			action: trigger.CardAction{Move: "review", Comment: "seen"}, stopsAt: afterWrite, want: trigger.OutcomeMoveSkipped,
			earlier: func(t *testing.T, b *Bundle) { b.Change(t, "c1", EditBy(Mona, tracker.Edit{Column: "doing"})) },
		},
		"it created a card": {
			action: trigger.CardAction{Create: &trigger.NewCard{BoardID: "b1", Title: "follow-up"}}, stopsAt: afterWrite, want: trigger.OutcomeApplied,
		},
		"it consumed a label, and was applied": {action: comments, with: consumes, stopsAt: afterWrite, want: trigger.OutcomeApplied},
		"it only consumed a label": {
			action: trigger.CardAction{Move: "nowhere"}, with: consumes, stopsAt: afterWrite, want: trigger.OutcomeCardGone,
		},
		"an action of then": {
			stopsAt: afterWrite, want: trigger.OutcomeApplied,
			with: func(s *trigger.Subscription) {
				s.Do = nil
				s.BotID = "bot1"
				s.Then.Started = &comments
			},
			earlier: func(t *testing.T, b *Bundle) {
				row, err := b.Real.EffectGet(t.Context(), Tenant, b.Rows(t)[0].ID)
				require.NoError(t, err)
				row.Cue = &trigger.Cue{Moment: trigger.MomentStarted}
				row.LaunchID = row.ID
				row.ID = trigger.ThenID(row.LaunchID, row.Cue)
				row.Kind = trigger.KindAction
				row.Lane = trigger.LaneActions
				_, err = b.Real.EffectMaterialize(t.Context(), Tenant, []trigger.Effect{*row})
				require.NoError(t, err)
			},
		},
		"it was applied before a rerun": {
			action: comments, stopsAt: beforeWrite, want: trigger.OutcomeCardGone,
			earlier: func(t *testing.T, b *Bundle) {
				require.NoError(t, b.applyActions(t.Context()))
				b.Pass(time.Minute)
				_, err := trigger.Decide(t.Context(), b.Real, trigger.Decision{
					ID: "d1", TenantID: Tenant, EffectID: b.Rows(t)[0].ID, Action: trigger.ActionRerun, By: "mona", At: b.Now(),
				})
				require.NoError(t, err)
			},
		},
	} {
		t.Run(name, func(t *testing.T) {
			b := Embedded(t)
			require.NoError(t, b.Real.Boards().Save(t.Context(), WorkBoard()))
			b.Subscribe(t, "s1", "bug", func(s *trigger.Subscription) {
				does(c.action)(s)
				if c.with != nil {
					c.with(s)
				}
			})
			b.fresh(t, "c1", "bug")
			b.Drain(t)
			if c.earlier != nil {
				c.earlier(t, b)
			}
			b.SetCut(func(point string) error {
				if point == c.stopsAt || point == afterWrite {
					return context.Canceled
				}
				return nil
			})
			require.Error(t, b.applyActions(t.Context()))
			b.SetCut(nil)
			b.Remove(t, "c1")
			if c.later != nil {
				c.later(t, b)
			}
			b.Pass(2 * time.Minute)
			require.NoError(t, b.applyActions(t.Context()))
			rows := b.Rows(t)
			require.Equal(t, c.want, rows[len(rows)-1].Outcome)
		})
	}
}
