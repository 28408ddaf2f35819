package inbound

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/model/pausedby"
	"github.com/triggerd/triggerd/internal/model/ruletype"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// A label in labels_none protects cards from a timer or a sweep. If the label is renamed or deleted, the cards lose that
// protection without anybody's decision. So such triggers are paused before the first card changes.

// LabelLister lists the labels that a repository's issues can have.
type LabelLister interface {
	RepositoryLabels(ctx context.Context, hook *trigger.Hook, repo string) ([]string, error)
}

// trackerLabels is the LabelLister of each provider.Tracker.
type trackerLabels struct{ *Handler }

func (h trackerLabels) RepositoryLabels(ctx context.Context, hook *trigger.Hook, repo string) ([]string, error) {
	client, err := h.Client(hook)
	if err != nil {
		return nil, err
	}
	return client.Labels(ctx, repo)
}

// deferredLabels is the LabelLister of a Feed that defers its requests.
type deferredLabels struct{}

func (deferredLabels) RepositoryLabels(context.Context, *trigger.Hook, string) ([]string, error) {
	return nil, ErrLookUp
}

// lostLabel is a label that cards of a board lose. newName is empty unless it was renamed.
type lostLabel struct{ boardID, name, newName string }

// protects reports whether the loss exposes cards to a trigger that is running, or that resumes with its policy.
func (l lostLabel) protects(s *trigger.Subscription) bool {
	switch {
	case s.Paused && !pausedby.Yields(s.PausedBy), s.Disabled, s.Type() == ruletype.Digest:
		return false
	case !s.Timed() && !s.Sweeps(), s.On.BoardID != "" && s.On.BoardID != l.boardID:
		return false
	}
	return tracker.ContainsFold(s.If.LabelsNone, l.name) && !tracker.ContainsFold(s.If.LabelsNone, l.newName)
}

func (l lostLabel) explain(hook *trigger.Hook) string {
	if l.newName != "" {
		return fmt.Sprintf("the label %q was renamed to %q on %s: add the new name to labels_none before you resume the trigger", l.name, l.newName, hook.Title())
	}
	return fmt.Sprintf("the label %q no longer exists on %s, so it protects no card: update labels_none before you resume the trigger", l.name, hook.Title())
}

// guardLabels returns a change that pauses the triggers of vanished labels before its card is written.
func (c *Cards) guardLabels(ctx context.Context, hookID string, change tracker.Changer) tracker.Changer {
	return func(card *tracker.Card, now time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		if card == nil || len(card.Labels) == 0 {
			return change(card, now)
		}
		was := card.Clone()
		next, event, err := change(card, now)
		if next == nil || err != nil {
			return next, event, err
		}
		issue := next.External
		if was.External != nil && was.External.Key != "" { // an issue that moves to another team loses the labels of this one
			issue = was.External
		}
		for name, newName := range mirror.LostLabels(was, next) {
			if err := c.pauseIfVanished(ctx, was.TenantID, hookID, issue, lostLabel{was.BoardID, name, newName}); err != nil {
				return nil, nil, fmt.Errorf("check whether the label %q still exists: %w", name, err)
			}
		}
		return next, event, nil
	}
}

// pauseIfVanished pauses the triggers that a label protects from, unless it was only removed from an issue. No report
// reliably distinguishes that from a deletion, so the tracker is asked if a trigger depends on it.
func (c *Cards) pauseIfVanished(ctx context.Context, tenantID, hookID string, issue *tracker.External, label lostLabel) error {
	exposed, err := c.exposedBy(ctx, tenantID, label)
	if len(exposed) == 0 {
		return err
	}
	hook, err := c.Store.Hooks().Get(ctx, tenantID, hookID)
	if err != nil || !hook.HasToken() {
		return err
	}
	if label.newName == "" {
		if deleted, err := c.isLabelDeleted(ctx, hook, issue, label.name); !deleted {
			return err
		}
	}
	if err := c.pauseAll(ctx, hook, exposed, label); err != nil {
		return err
	}
	return c.compareSoon(ctx, hook, label.name)
}

func (c *Cards) isLabelDeleted(ctx context.Context, hook *trigger.Hook, issue *tracker.External, name string) (bool, error) {
	if c.Labels == nil || issue == nil {
		return false, nil
	}
	ctx, cancel := provider.Share(ctx)
	defer cancel()
	names, err := c.Labels.RepositoryLabels(ctx, hook, issue.Repo)
	if errors.Is(err, errors.ErrUnsupported) {
		return false, nil
	}
	exists := slices.ContainsFunc(names, func(other string) bool { return tracker.Fold(mirror.Clean(other)) == tracker.Fold(name) })
	return err == nil && !exists, err
}

func (c *Cards) exposedBy(ctx context.Context, tenantID string, label lostLabel) ([]trigger.Subscription, error) {
	subs, err := c.Store.Subscriptions().List(ctx, tenantID)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(subs, func(s trigger.Subscription) bool { return !label.protects(&s) }), nil
}

func (c *Cards) pauseAll(ctx context.Context, hook *trigger.Hook, subs []trigger.Subscription, label lostLabel) error {
	for i := range subs {
		if err := c.pause(ctx, hook, subs[i].ID, label); err != nil && !errors.Is(err, tracker.ErrNotFound) {
			return fmt.Errorf("pause trigger %s: %w", subs[i].Name(), err)
		}
	}
	return nil
}

func (c *Cards) pause(ctx context.Context, hook *trigger.Hook, id string, label lostLabel) error {
	for range retry.Attempts(ctx) {
		s, err := c.Store.Subscriptions().Get(ctx, hook.TenantID, id)
		if err != nil || !label.protects(s) {
			return err
		}
		s.Paused = true
		s.PausedBy = trigger.PausedByTriggerd
		s.PausedWhy = label.explain(hook)
		s.Edited(c.Store.Now())
		err = c.Store.Subscriptions().Save(ctx, s)
		if err == nil {
			engine.NewReleaser(c.Store, zerolog.Nop()).WithdrawLimited(ctx, s)
		}
		if !errors.Is(err, tracker.ErrConflict) {
			return err
		}
	}
	return tracker.ErrConflict
}

// compareSoon makes the comparison due, so that the other cards follow before somebody resumes a trigger.
func (c *Cards) compareSoon(ctx context.Context, hook *trigger.Hook, vanished string) error {
	state, err := trigger.HookStateOf(ctx, c.Store, hook.TenantID, trigger.HookComparisonID(hook.ID))
	if err != nil {
		return err
	}
	last := state.Comparison
	if last == nil || isComparisonDue(last, hook, c.Store.Now()) { // a write would restart a pass that is under way
		return nil
	}
	last.At = time.Time{}
	last.Vanished = append(last.Vanished, tracker.Fold(vanished))
	state.At = c.Store.Now()
	state.Revision++
	if err := c.Store.HookStates().Save(ctx, state); !errors.Is(err, tracker.ErrConflict) {
		return err
	}
	return nil
}

// pauseForUnused handles the labels that have vanished in a pass while no card had them. People may use their new names.
func (c *Comparison) pauseForUnused(ctx context.Context, p *pass, vanished []string) error {
	last := c.Progress.state.Comparison
	for _, name := range vanished {
		if p.labels.mirrored[name] || slices.Contains(last.Vanished, name) {
			continue
		}
		label := lostLabel{boardID: c.Hook.BoardID, name: name}
		exposed, err := c.exposedBy(ctx, c.Hook.TenantID, label)
		if err := cmp.Or(err, c.pauseAll(ctx, c.Hook, exposed, label)); err != nil {
			return err
		}
	}
	return nil
}
