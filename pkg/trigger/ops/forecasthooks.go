package ops

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/base/trackercap"
	"github.com/triggerd/triggerd/internal/rule/actionfield"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// This file has what a forecast knows about the connections that fill a trigger's boards.

// connection is a hook that reads and writes a tracker, with its state.
type connection struct {
	*trigger.Hook
	follow trigger.HookFollow
	groups []trigger.HookLabelGroup
}

type connections []connection

// readConnections returns the connections of a trigger's boards.
func readConnections(ctx context.Context, store trigger.Store, hooks []trigger.Hook, s *trigger.Subscription) (found connections, _ error) {
	for i := range hooks {
		c := connection{Hook: &hooks[i]}
		onBoard := s.On.BoardID == "" || s.On.BoardID == c.BoardID
		if !onBoard || !c.HasToken() || c.IsSocket() {
			continue
		}
		for _, id := range []string{trigger.HookFollowID(c.ID), trigger.HookComparisonID(c.ID)} {
			switch state, err := trigger.HookStateOf(ctx, store, s.TenantID, id); {
			case err != nil:
				return nil, err
			case state.Follow != nil:
				c.follow = *state.Follow
			case state.Comparison != nil:
				c.groups = state.Comparison.LabelGroups
			}
		}
		found = append(found, c)
	}
	return found, nil
}

// lacks reports whether no import has begun for an entry of the hook's repositories. That is unknown for a wildcard.
func (c *connection) lacks(repo string) bool {
	if !c.IsGitHub() {
		return !slices.ContainsFunc(c.follow.Cursors, func(at trigger.HookCursor) bool { return strings.EqualFold(at.Repository, repo) })
	}
	named := slices.ContainsFunc(c.follow.Named, func(r trigger.HookRepository) bool { return strings.EqualFold(r.Name, repo) })
	return !named && !strings.Contains(repo, "*")
}

// importLines returns a line for each connection with issues that have no card yet.
func (all connections) importLines() (lines []string) {
	for i := range all {
		if c := &all[i]; c.follow.Import.EndedAt.IsZero() || slices.ContainsFunc(c.Repositories, c.lacks) {
			lines = append(lines, "incomplete: issues of connection "+c.Name()+" are not imported yet. The trigger can act on them too")
		}
	}
	return lines
}

// historyLines returns a line for each connection that has imported issues after a time.
func (all connections) historyLines(after time.Time) (lines []string) {
	for i := range all {
		if began := all[i].follow.Import.BeganAt; began.After(after) {
			lines = append(lines, "connection "+all[i].Name()+" imported issues on "+forecastTime(began)+", and the log lacks their earlier events")
		}
	}
	return lines
}

// replaced returns the changes that a card's tracker adds to an evaluated action. An issue keeps only one label of a
// group, and on Linear only one assignee. hook is the card's, or nil.
func (all connections) replaced(hook *trigger.Hook, card *tracker.Card, action *trigger.CardAction) (changes []cardChange) {
	if hook == nil {
		return nil
	}
	at := slices.IndexFunc(all, func(c connection) bool { return c.ID == hook.ID })
	if at < 0 {
		return nil
	}
	var lost trigger.CardAction
	added := without(action.AddLabels, card.Labels)
	kept := without(card.Labels, action.RemoveLabels)
	for _, group := range all[at].groups {
		if strings.EqualFold(group.Repository, card.External.Repo) && slices.ContainsFunc(added, tracker.InFold(group.Labels)) {
			outside := without(kept, group.Labels)
			lost.RemoveLabels = append(lost.RemoveLabels, without(kept, outside)...)
		}
	}
	if trackercap.Of(hook.Provider).OneAssignee && len(without(action.Assign, card.Assignees)) > 0 {
		lost.Unassign = without(card.Assignees, action.Unassign)
	}
	for _, field := range actionfield.Of(&lost) {
		for _, value := range field.Values() {
			if !actionfield.IsOff(hook.Writes, field.Writes) {
				changes = append(changes, changeBy(field, value, nil))
			}
		}
	}
	return changes
}

// without returns the names that are not among the omitted ones, whatever their case.
func without(names, omitted []string) []string {
	return slices.DeleteFunc(slices.Clone(names), tracker.InFold(omitted))
}
