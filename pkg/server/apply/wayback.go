package apply

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/engine/closing"
	"github.com/triggerd/triggerd/internal/rule/editplan"
	"github.com/triggerd/triggerd/internal/store/rowscan"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// reviewTriggers warns of what the changed and dropped triggers leave behind: closings that no answer can prevent, and
// recent changes of cards.
func (t *tenantPlan) reviewTriggers(ctx context.Context) error {
	if len(t.errs) > 0 {
		return nil
	}
	after := t.result(nil).Triggers(t.spec.ID, t.policy.stored)
	for _, c := range t.changes {
		was, _ := c.Before.(*trigger.Subscription)
		if was == nil || c.Tenant != t.spec.ID || c.Action == Unchanged {
			continue
		}
		if err := t.warnOfLostClearing(ctx, c, was, after); err != nil {
			return err
		}
		if err := t.nameUndo(ctx, c, was); err != nil {
			return err
		}
	}
	return nil
}

// warnOfLostClearing warns if a trigger removed the label of a closing rule, and no trigger does so afterwards.
func (t *tenantPlan) warnOfLostClearing(ctx context.Context, c *Change, was *trigger.Subscription, after []trigger.Subscription) error {
	for i := range after {
		closer := &after[i]
		byTime := closer.Timed() || closer.Sweeps()
		if closer.Disabled || !byTime {
			continue
		}
		lost := closing.ClearedBy(closer, was)
		for j := 0; j < len(after) && len(lost) > 0; j++ {
			if hearsReplies(&after[j]) || !hearsReplies(was) {
				lost = slices.DeleteFunc(lost, tracker.InFold(closing.ClearedBy(closer, &after[j])))
			}
		}
		if len(lost) == 0 {
			continue
		}
		planner, err := t.planner(ctx)
		if err != nil {
			return err
		}
		if planner.MayFinish(closer) {
			c.Warnings = append(c.Warnings, match.Warning{Field: "name", Message: fmt.Sprintf(
				"the closing rule %s loses its last clearing rule: no trigger removes the label %q after an answer any more, so it also closes issues that people have answered",
				closer.Name(), lost[0])})
		}
	}
	return nil
}

// hearsReplies reports whether an ordinary comment may fire a trigger. A comment has no notice.
func hearsReplies(s *trigger.Subscription) bool {
	byActivity := slices.Contains(s.On.Kinds, tracker.KindActivity) && !strings.Contains(s.When, "event.notice.name ==")
	return byActivity || slices.Contains(s.On.Kinds, tracker.KindCommented)
}

// planner returns a planner with the file's boards, and with both the stored connections and the file's.
func (t *tenantPlan) planner(ctx context.Context) (*editplan.Planner, error) {
	hooks, err := t.Store.Hooks().List(ctx, t.spec.ID)
	p := &editplan.Planner{Hooks: slices.Concat(hooks, t.refs.PlannedHooks), Boards: make(map[string]*tracker.Board)}
	for _, board := range t.refs.Boards {
		p.Boards[board.ID] = board
	}
	return p, err
}

// nameUndo names the undo if a trigger has changed a card in the last day. Reverting a file reverts no card.
func (t *tenantPlan) nameUndo(ctx context.Context, c *Change, was *trigger.Subscription) error {
	acts := was.Do != nil || !was.Then.IsZero()
	if !acts || t.file.skipsSecrets {
		return nil
	}
	filter := trigger.EffectFilter{State: trigger.StateDone, SubscriptionID: was.ID, UpdatedFrom: t.now.Add(-24 * time.Hour)}
	q := trigger.EffectQuery{TenantID: was.TenantID, EffectFilter: filter, Newest: true, Limit: 200}.Select(trigger.ViewSummary)
	for row, err := range rowscan.Each(ctx, t.Store, q, nil) {
		if err != nil {
			return fmt.Errorf("read the recent actions of %s: %w", was.Name(), err)
		}
		if row.Outcome.Applied() && row.Outcome != trigger.OutcomeUnchanged {
			t.policy.acted[was.ID] = true
			t.noteUndo(c)
			break
		}
	}
	return nil
}

func (t *tenantPlan) noteUndo(c *Change) {
	if t.policy.acted[c.ID] {
		c.notef("has changed cards in the last day. To revert what remains of those changes: triggerd triggers undo %s --since 24h --tenant %s", c.Name, c.Tenant)
	}
}
