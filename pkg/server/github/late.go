package github

import (
	"cmp"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/githubapi"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// GitHub dates some webhooks and history entries later than their change, and omits some entries. So
// neither two different times prove two changes, nor does a missing entry prove that there was none.

// lateMax is how much later than its change a report can be dated. Half a minute has been observed.
const lateMax = time.Minute

// isLateWebhook reports whether an action that the mirror already has is the webhook of that same change.
// That webhook is still to come if the value came with the new issue, or if triggerd wrote it.
func (g *merge) isLateWebhook(key string, f tracker.Fact, at time.Time) bool {
	opened := f.Delivery == "" && !f.At.After(g.d.Issue.CreatedAt.Add(skew))
	awaited := opened || f.Delivery == tracker.OwnWrite
	return g.id != "" && awaited && (isListed(key) || key == fieldState) && !at.After(f.At.Add(lateMax))
}

// isRemovedSince reports whether a `labeled` webhook is about a label that triggerd has just removed, and
// that the webhook's own snapshot no longer has.
func (g *merge) isRemovedSince(key, value string, at time.Time) bool {
	if !isLabel(key) || value == "" || !g.snapshotLists(key) || g.snapshotFields()[key] != "" {
		return false
	}
	removal := Write{Field: WriteLabel, Value: value, Off: true}
	return slices.ContainsFunc(g.card.Upstream.Sent, func(s tracker.Sent) bool {
		return !s.Waits && removal.is(&s) && !at.After(s.At.Add(lateMax))
	})
}

// undoneBy has the action that must come between two equal ones.
var undoneBy = map[string]string{
	actionLabeled: actionUnlabeled, actionAssigned: actionUnassigned, actionClosed: actionReopened, actionReopened: actionClosed,
}

// isLateEntry reports whether a history entry is about a change that an event has already reported: it is
// not much later, and the history does not show that the change was undone in between.
func (f *Found) isLateEntry(card *tracker.Card, key string, p *githubapi.Past) bool {
	if card == nil || undoneBy[p.Action] == "" {
		return false
	}
	fact := card.Upstream.Facts[key]
	known := cmp.Or(fact.At, card.Upstream.Seen).Truncate(time.Second)
	mirrored := (fact.Value == "") == (p.Action == actionReopened)
	if !mirrored || fact.Quiet || p.At.After(known.Add(lateMax)) {
		return false
	}
	return !slices.ContainsFunc(f.History, func(q githubapi.Past) bool {
		return q.Action == undoneBy[p.Action] && tracker.Fold(q.Value) == tracker.Fold(p.Value) && !q.At.Before(known)
	})
}

// hasNewStatus reports whether the item has a status that no event of the card has reported, and that
// was set since Since. card may be nil.
func (f *Found) hasNewStatus(m *Mapping, card *tracker.Card) bool {
	if m.Project == nil || statusOf(f.Item).id == "" || !f.Item.StatusAt.After(f.Since) {
		return false
	}
	if card == nil {
		return true
	}
	fact := card.Upstream.Facts[m.statusKey()]
	return m.follows(card) && (fact.Value != f.Item.StatusID || fact.Quiet)
}

// history returns the issue's history. If InferMove allows it, it begins with a move by an unknown person,
// which the entry of the real move replaces if there is one.
func (f *Found) history(m *Mapping, card *tracker.Card) []githubapi.Past {
	if !f.InferMove || !f.hasNewStatus(m, card) {
		return f.History
	}
	move := githubapi.Past{Action: actionStatus, Project: m.Project.ProjectID, At: f.Item.StatusAt}
	for _, s := range m.Project.Statuses {
		switch {
		case s.ID == f.Item.StatusID:
			move.Value = s.Name
		case card != nil && s.ID == card.Upstream.Facts[m.statusKey()].Told:
			move.Was = s.Name
		}
	}
	history := append([]githubapi.Past{move}, f.History...)
	if card == nil {
		return history
	}
	// An entry from before the last reported move is about an earlier move to the same status.
	told := card.Upstream.Facts[m.statusKey()].ToldAt
	return slices.DeleteFunc(history, func(p githubapi.Past) bool { return p.Action == actionStatus && p.At.Before(told) })
}
