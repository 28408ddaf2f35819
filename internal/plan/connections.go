package plan

import (
	"context"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/model/trackercap"
	"github.com/triggerd/triggerd/internal/rule/actionfield"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Connection is a hook that reads and writes a tracker, with its state.
type Connection struct {
	*trigger.Hook
	Follow trigger.HookFollow
	groups []trigger.HookLabelGroup
}

// Connections are those that fill some boards.
type Connections []Connection

// ReadConnections returns the connections of a board, or for "" of all boards.
func ReadConnections(ctx context.Context, store trigger.Store, hooks []trigger.Hook, boardID string) (found Connections, _ error) {
	for i := range hooks {
		c := Connection{Hook: &hooks[i]}
		if !c.fills(boardID) || !c.HasToken() || c.IsSocket() {
			continue
		}
		for _, id := range []string{trigger.HookFollowID(c.ID), trigger.HookComparisonID(c.ID)} {
			switch state, err := trigger.HookStateOf(ctx, store, c.TenantID, id); {
			case err != nil:
				return nil, err
			case state.Follow != nil:
				c.Follow = *state.Follow
			case state.Comparison != nil:
				c.groups = state.Comparison.LabelGroups
			}
		}
		found = append(found, c)
	}
	return found, nil
}

func (c *Connection) fills(boardID string) bool { return boardID == "" || boardID == c.BoardID }

// AddGaps adds the imports that have yet to create cards which a trigger sees.
func (all Connections) AddGaps(gaps *Gaps, s *trigger.Subscription) {
	for i := range all {
		switch c := &all[i]; {
		case !c.fills(s.On.BoardID):
		case c.Follow.Import.EndedAt.IsZero(), slices.ContainsFunc(c.Repositories, c.lacks):
			gaps.Add(GapIssues, c.Name(), 0)
		case c.PullRequests && s.CardsSeen() != trigger.CardsIssues && c.lacksPulls():
			gaps.Add(GapPulls, c.Name(), 0)
		case s.SeesDormant() && c.Follow.AwaitsClosed(&c.HookSpec):
			gaps.Add(GapClosed, c.Name(), 0)
		}
	}
}

// lacks reports whether an entry of the hook's repositories awaits its import. That is unknown for a wildcard.
func (c *Connection) lacks(repo string) bool {
	if !c.IsGitHub() {
		return !isImported(c.Follow.Cursors, repo)
	}
	named := slices.ContainsFunc(c.Follow.Named, func(r trigger.HookRepository) bool { return strings.EqualFold(r.Name, repo) })
	return !named && !strings.Contains(repo, "*")
}

// lacksPulls reports whether pull_requests was turned on after the import, and their own import has not ended.
func (c *Connection) lacksPulls() bool {
	if c.IsGitHub() {
		return slices.ContainsFunc(c.Follow.WithoutPulls, func(id int64) bool { return slices.Contains(c.Follow.Imported, id) })
	}
	return slices.ContainsFunc(c.Repositories, func(repo string) bool { return !isImported(c.Follow.PullImports, repo) })
}

func isImported(cursors []trigger.HookCursor, repo string) bool {
	return slices.ContainsFunc(cursors, func(at trigger.HookCursor) bool { return at.Imported && strings.EqualFold(at.Repository, repo) })
}

// replaced returns the removals that a card's tracker adds to an evaluated action. An issue keeps only one label of a
// group, and on Linear only one assignee. hook is the card's, or nil.
func (all Connections) replaced(hook *trigger.Hook, card *tracker.Card, action *trigger.CardAction) *trigger.CardAction {
	lost := &trigger.CardAction{}
	at := slices.IndexFunc(all, func(c Connection) bool { return hook != nil && c.ID == hook.ID })
	if at < 0 || len(action.AddLabels)+len(action.Assign) == 0 {
		return lost
	}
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
	for _, field := range actionfield.Of(lost) {
		if field.List != nil && actionfield.IsOff(hook.Writes, field.Writes) {
			*field.List = nil
		}
	}
	return lost
}

// without returns the names that are not among the omitted ones, whatever their case.
func without(names, omitted []string) (rest []string) {
	for _, name := range names {
		if !tracker.ContainsFold(omitted, name) {
			rest = append(rest, name)
		}
	}
	return rest
}
