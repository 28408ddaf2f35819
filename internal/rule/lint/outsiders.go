package lint

import (
	"slices"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/rule/chain"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// warnOfOutsiders warns if an action on a connected board leaves `outsiders` unset, and would hold or ignore an
// outsider's event. Its author is a member, so their own test would not show that.
func (r *Tenant) warnOfOutsiders(w *warnings, s *trigger.Subscription) {
	if s.Do == nil || s.Outsiders != "" {
		return
	}
	rights, connected := r.outsiderRights(s.On.BoardID)
	if !connected {
		return
	}
	var result string
	switch policies := outsiderPolicies(s, rights); {
	case slices.Contains(policies, trigger.OutsidersIgnore):
		result = "ignores the comments of outsiders, such as an issue's reporter"
	case slices.Contains(policies, trigger.OutsidersHold), r.followsOutsidersAction(s, rights):
		result = "is held for approval if an outsider, such as an issue's reporter, caused its event"
	default:
		return
	}
	suggested := s.SuggestedOutsiders("")
	purpose := "To act for everyone"
	if suggested != trigger.OutsidersAllow {
		purpose = "To confirm that only members may use it"
	}
	w.add("outsiders", "is not set, so the action %s. %s, set outsiders: %s", result, purpose, suggested)
}

// outsiderRights returns what outsiders can do on the trackers of a board, or for "" of any board.
func (r *Tenant) outsiderRights(boardID string) (rights provider.OutsiderRights, connected bool) {
	trackers, _ := r.TrackersOf(boardID) // none are known after an error
	for _, t := range trackers {
		rights.ChooseColumn = rights.ChooseColumn || t.info.Outsiders.ChooseColumn
		rights.ChangeOthers = rights.ChangeOthers || t.info.Outsiders.ChangeOthers
	}
	return rights, len(trackers) > 0
}

// outsiderPolicies returns what an action does with each of its kinds of events that an outsider can cause.
func outsiderPolicies(s *trigger.Subscription, rights provider.OutsiderRights) (policies []trigger.Outsiders) {
	kinds := match.KindsOf(s)
	if len(kinds) == 0 || s.Sweeps() {
		kinds = []tracker.Kind{tracker.KindCreated}
	}
	m := match.Stored(s)
	for _, kind := range kinds {
		if e := outsiderEvent(kind, rights); e != nil {
			policies = append(policies, m.OutsidersFor(e, ""))
		}
	}
	return policies
}

// outsiderEvent returns an outsider's event of a kind; nil if outsiders can't cause one.
func outsiderEvent(kind tracker.Kind, rights provider.OutsiderRights) *trigger.Event {
	e := &trigger.Event{BoardEvent: tracker.BoardEvent{Kind: kind, Account: tracker.Account{ChoosesColumn: rights.ChooseColumn}}}
	switch kind {
	case tracker.KindCreated, tracker.KindMoved, tracker.KindLabeled, tracker.KindAssigned, tracker.KindEdited, tracker.KindCommented, tracker.KindActivity:
	case tracker.KindPushed:
	case tracker.KindPullLinked, tracker.KindReview, tracker.KindCheckRun, tracker.KindWorkflowRun:
		e.Notice = &tracker.Notice{PullRequest: "linked"}
	case tracker.KindUnlabeled, tracker.KindUnassigned:
		if !rights.ChangeOthers {
			return nil
		}
	default:
		return nil
	}
	return e
}

// followsOutsidersAction reports whether another action, which outsiders can cause, may fire the subscription. By
// default, that is held.
func (r *Tenant) followsOutsidersAction(s *trigger.Subscription, rights provider.OutsiderRights) bool {
	for _, other := range r.others(s) {
		if other.Disabled || other.Do == nil || !r.Chains.Fires(r.planner(), chain.Action{CardAction: other.Do, Of: other}, s) {
			continue
		}
		plain := *other
		plain.When = "" // compiling it for each pair of triggers would be slow
		if slices.Contains(outsiderPolicies(&plain, rights), trigger.OutsidersAllow) {
			return true
		}
	}
	return false
}
