package lint

import (
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/text/exprtext"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// variableUse is a variable in one of a subscription's expressions.
type variableUse struct {
	exprtext.Use
	field string
}

// tested reports whether the variable is the argument of has, or a negated boolean. Both work without a value.
func (u variableUse) tested() bool {
	return u.Call == "has" || (u.Left == "!" && u.Path == "card.external.pull_request")
}

// variableUses returns the uses of the wanted variables in the subscription's expressions.
func variableUses(s *trigger.Subscription, wanted ...exprtext.Path) (uses []variableUse) {
	for field, source := range s.Expressions() {
		for _, use := range exprtext.UsesOf(source, wanted...) {
			uses = append(uses, variableUse{use, field})
		}
	}
	return uses
}

// emptyVariable is a variable that has no value for a subscription. why completes "which is empty".
type emptyVariable struct {
	name exprtext.Path
	why  string
}

// warnOfVariables warns of variables that are empty for the subscription's events or cards, unless it
// tests them with has.
func (r *Tenant) warnOfVariables(w *warnings, s *trigger.Subscription) {
	for _, v := range slices.Concat(emptyForKinds(s), r.emptyForBoard(s)) {
		if uses := variableUses(s, v.name); len(uses) > 0 && !slices.ContainsFunc(uses, variableUse.tested) {
			w.addFor(s, uses[0].field, "has a value that is always empty for this trigger", "reads %s, which is empty %s", v.name, v.why)
		}
	}
	r.warnOfPlanning(w, s)
}

func oneOf(kinds ...tracker.Kind) func(tracker.Kind) bool {
	return func(k tracker.Kind) bool { return slices.Contains(kinds, k) }
}

func hasNotice(k tracker.Kind) bool {
	return slices.Contains(tracker.NoticeKinds(), k) || strings.HasPrefix(string(k), "pull_request.")
}

// emptyForKinds returns the variables that none of the subscription's kinds of events has.
func emptyForKinds(s *trigger.Subscription) (empty []emptyVariable) {
	kinds := match.KindsOf(s)
	if len(kinds) == 0 { // a comment can't make conditions true
		kinds = slices.DeleteFunc(tracker.Kinds(), oneOf(tracker.KindCommented))
	}
	if slices.Contains(kinds, tracker.KindActivity) {
		kinds = slices.Concat(kinds, tracker.Kinds(), tracker.PullKinds())
	}
	need := func(has func(tracker.Kind) bool, why string, names ...exprtext.Path) {
		if slices.ContainsFunc(kinds, has) {
			return
		}
		for _, name := range names {
			empty = append(empty, emptyVariable{name, "for this trigger's events: " + why})
		}
	}
	changesCard := func(k tracker.Kind) bool { return trigger.HasCard(k) && k != tracker.KindCreated }
	byPerson := func(k tracker.Kind) bool { return trigger.HasCard(k) || trigger.IsCustomKind(k) }
	mayHaveCard := func(k tracker.Kind) bool {
		if k == trigger.KindScheduleDue {
			return s.Sweeps() // a digest's `when` reads each card, and its args are rejected if they do
		}
		return k != trigger.KindBotPaused && !slices.Contains(trigger.ProblemKinds(), k)
	}
	need(oneOf(tracker.KindCommented), "only card.commented has it", "event.comment", "event.command")
	need(oneOf(tracker.KindMoved, tracker.KindDeleted), "only a move has it", "event.from")
	need(oneOf(tracker.KindMoved, tracker.KindCreated), "for the card's column, use card.column", "event.to")
	need(oneOf(tracker.KindLabeled, tracker.KindUnlabeled, tracker.KindAssigned, tracker.KindUnassigned),
		"for what the card has, use card.labels or card.assignees", "event.added", "event.removed")
	need(changesCard, "only a change of an existing card has it", "event.before")
	need(hasNotice, "only the kinds pull_request.* and github.* have it", "event.notice")
	need(trigger.IsEffectEvent, "only the kinds effect.* and run.* have it", "event.effect")
	need(oneOf(trigger.ProblemKinds()...), "only the kinds triggerd.problem_* have it", "event.problem")
	need(byPerson, "triggerd itself causes them", "actor.login", "actor.name")
	need(mayHaveCard, "they have no card", "card", "event.card")
	if s.Do != nil {
		need(trigger.IsEffectEvent, "only then and the kinds run.* have it", "run")
	}
	return empty
}

// emptyForBoard returns the variables that the connections of the subscription's board don't supply.
func (r *Tenant) emptyForBoard(s *trigger.Subscription) (empty []emptyVariable) {
	trackers, known := r.TrackersOf(s.On.BoardID)
	if !known || (len(trackers) == 0 && s.On.BoardID == "") { // a trigger for all boards may precede their connections
		return nil
	}
	add := func(name exprtext.Path, why string) { empty = append(empty, emptyVariable{name, why}) }
	hooks, _ := r.hooksOf(s.On.BoardID)
	linked := slices.ContainsFunc(hooks, linksPulls)
	// Local cards have no pull requests, so asking for none is no mistake.
	asksForNone := len(trackers) == 0 && strings.Contains(s.When, "card.open_pull_requests == 0")
	if !linked && !asksForNone && !slices.ContainsFunc(s.On.Kinds, hasNotice) { // warnOfHooks covers those kinds
		add("card.open_pull_requests", "without a connection that links pull requests (link_pull_requests)")
	}
	switch withCards, _ := r.pullTrackers(s); {
	case s.On.Cards == trigger.CardsIssues:
		add("card.pull_request", "with on.cards: issues")
	case s.On.Cards == trigger.CardsPullRequests, s.ReadsFiles(): // warnOfPulls covers those
	case len(withCards) == 0:
		add("card.pull_request", "for all cards: pull requests get cards only from "+needsPullCards)
	}
	if len(trackers) == 0 {
		add("card.external", "for local cards, and "+scopeOf(s)+" has no tracker: use card.number or card.url")
		if !linked {
			add("event.comment.url", "for local comments: use card.url")
		}
		return empty
	}
	if !slices.ContainsFunc(trackers, func(t BoardTracker) bool { return t.PullRequests }) {
		add("card.external.pull_request", "for all cards: pull requests get cards only from "+needsPullCards)
	}
	if kinds := match.KindsOf(s); len(kinds) == 0 || slices.ContainsFunc(kinds, trigger.HasCard) {
		add("actor.name", "for people on "+trackers[0].Title()+": use actor.login")
	}
	return empty
}
