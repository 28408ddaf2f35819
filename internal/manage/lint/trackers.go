package lint

import (
	"fmt"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/model/ruletype"
	"github.com/triggerd/triggerd/internal/model/trackercap"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/providers"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// BoardTracker is a connection that brings a tracker's issues to a board.
type BoardTracker struct {
	*trigger.Hook
	info provider.Info
	// hasAPI is set if the connection can have a token.
	hasAPI bool
}

// TrackersOf returns the trackers of a board, or for "" of all boards, by name. known is false if they can't be read.
func (r *Tenant) TrackersOf(boardID string) (trackers []BoardTracker, known bool) {
	hooks, known := r.hooksOf(boardID)
	for _, h := range hooks {
		p := providers.Of(&h.HookSpec)
		onBoard := h.BoardID != "" && (boardID == "" || h.BoardID == boardID)
		if p != nil && onBoard && h.Provider != trigger.ProviderWebhook {
			trackers = append(trackers, BoardTracker{Hook: h, info: p.Info(), hasAPI: hasAPI(h)})
		}
	}
	slices.SortFunc(trackers, func(a, b BoardTracker) int { return strings.Compare(a.ID, b.ID) })
	return trackers, known
}

func hasAPI(h *trigger.Hook) bool { return trackercap.Of(h.Provider).Writable }

// withoutAPI says why triggerd can't call the tracker; "" if it can.
func (t BoardTracker) withoutAPI() string {
	switch {
	case !t.hasAPI:
		return "triggerd only receives the webhooks of " + t.Title()
	case !t.HasToken():
		return "the connection " + t.Name() + " has no token"
	}
	return ""
}

// warnOfTrackers warns of what a subscription needs from the trackers of its board, and does not get.
func (r *Tenant) warnOfTrackers(w *warnings, s *trigger.Subscription) {
	trackers, _ := r.TrackersOf(s.On.BoardID)
	for _, t := range trackers {
		r.warnOfWrites(w, s, t)
		r.warnOfUnseenKinds(w, s, t)
		r.warnOfStatusLabels(w, s, t)
		if s.Type() == ruletype.Command && !t.SyncsComments() {
			w.add("on.command", "%s", t.unseenComments())
		}
		if why := t.withoutBlockers(); s.WaitForBlockers && why != "" {
			w.add("wait_for_blockers", "does not wait for blockers that are set on %s: %s", t.Title(), why)
		}
		if field := s.DueField(); field != "" && t.info.SilentDue && !t.HasToken() {
			w.add(field, "reads card.due, which follows only at the issue's next other change: %s sends no webhook for a due date, and %s", t.Title(), t.withoutAPI())
		}
	}
}

func (t BoardTracker) unseenComments() string {
	return fmt.Sprintf("does not fire for comments on %s: set comments: true on the connection %s", t.Title(), t.Name())
}

// withoutBlockers says why the tracker's blockers don't reach the cards; "" if they do.
func (t BoardTracker) withoutBlockers() string {
	if why := t.withoutAPI(); why != "" && !t.info.BlockerWebhooks {
		return why
	}
	if !t.SyncsBlockers() {
		return "set blockers: true on the connection " + t.Name()
	}
	return ""
}

// warnOfUnseenKinds warns of changes on the tracker that cause no event.
func (r *Tenant) warnOfUnseenKinds(w *warnings, s *trigger.Subscription, t BoardTracker) {
	for i, kind := range s.On.Kinds {
		field := fmt.Sprintf("on.kinds[%d]", i)
		notice := t.info.Notices && slices.Contains(tracker.NoticeKinds(), kind)
		switch {
		case (kind == tracker.KindCommented || kind == tracker.KindActivity) && !t.SyncsComments() && s.Type() != ruletype.Command:
			w.add(field, "%s", t.unseenComments())
		case kind == tracker.KindReordered:
			w.add(field, "%s fires only for changes in triggerd: the order of issues on %s is not followed", kind, t.Title())
		case notice && !t.PullRequests && !t.LinkPullRequests:
			w.add(field, "%s needs a pull request's card: set link_pull_requests: true on the connection %s", kind, t.Name())
		case kind == tracker.KindDeleted && !t.info.Trash && r.onlyPolls(t.Hook):
			w.add(field, "%s fires up to an hour late, and only for open issues: %s reports it only by webhook, and the connection %s has received none so far",
				kind, t.Title(), t.Name())
		case notice && r.onlyPolls(t.Hook):
			w.add(field, "%s reports %s only by webhook, and the connection %s has received none so far. To check its webhook, run: triggerd connections check %[3]s",
				t.Title(), kind, t.Name())
		}
	}
}

// onlyPolls reports whether a hook has a token, and has never accepted a webhook.
func (r *Tenant) onlyPolls(h *trigger.Hook) bool {
	if !h.HasToken() {
		return false
	}
	state, err := r.HookState(trigger.HookDeliveriesID(h.ID))
	return err == nil && state.Accepted() == nil
}

// warnOfStatusLabels warns of conditions on labels that stand for columns. Cards don't have those labels.
func (r *Tenant) warnOfStatusLabels(w *warnings, s *trigger.Subscription, t BoardTracker) {
	if t.StatusLabels == "" {
		return
	}
	n := r.planner().Connection(t.Hook)
	check := func(field, label string) {
		if column := n.LabelColumn(label); column != "" {
			w.add(field, "no card has the label %q, which stands for the column %s on %s: use on.to or if.columns", label, n.Board.ColumnTitle(column), t.Title())
		}
	}
	for _, label := range slices.Concat(s.If.LabelsAll, s.If.LabelsAny, s.If.LabelsNone) {
		check("if", label)
	}
	for _, l := range match.Literals(s.When, []string{"card.labels", "event.added", "event.removed"}) {
		check("when", l.Value)
	}
}

// hasDisplayNames reports whether a tracker of the subscription's board names people by their full names.
func (r *Tenant) hasDisplayNames(s *trigger.Subscription) bool {
	trackers, _ := r.TrackersOf(s.On.BoardID)
	return slices.ContainsFunc(trackers, func(t BoardTracker) bool { return t.info.DisplayNames })
}
