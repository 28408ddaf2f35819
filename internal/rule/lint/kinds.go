package lint

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/rule/chain"
	"github.com/triggerd/triggerd/internal/rule/ruletype"
	"github.com/triggerd/triggerd/internal/text/exprtext"
	"github.com/triggerd/triggerd/internal/text/spelling"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// What trackers and people call the prefixes and names of built-in kinds. The keys are singular.
var (
	prefixSynonyms = map[string]string{
		"pr": "pull_request", "pull": "pull_request", "mr": "pull_request", "merge_request": "pull_request",
		"issue": "card", "ticket": "card", "gh": "github",
	}
	nameSynonyms = map[string]string{"opened": "created", "updated": "edited", "closed": "moved", "reopened": "moved", "comment": "commented"}
	// prefixKinds has the prefixes that stand for one kind, whatever name follows.
	prefixKinds = map[string]tracker.Kind{
		"comment": tracker.KindCommented, "issue_comment": tracker.KindCommented,
		"workflow_run": tracker.KindWorkflowRun, "check_run": tracker.KindCheckRun, "pull_request_review": tracker.KindReview,
	}
)

// warnOfKinds warns of custom kinds that resemble built-in ones, and of other kinds beside those of problems.
func warnOfKinds(w *warnings, s *trigger.Subscription) {
	if i := slices.IndexFunc(s.On.Kinds, func(k tracker.Kind) bool { return !trigger.IsProblemEvent(k) }); i >= 0 && s.Alerts() {
		w.add(fmt.Sprintf("on.kinds[%d]", i), "the storm guard never pauses a trigger for problems, so it can't limit %s here: give that kind its own trigger", s.On.Kinds[i])
	}
	for i, kind := range s.On.Kinds {
		if meant := builtInLike(kind); meant != "" {
			w.add(fmt.Sprintf("on.kinds[%d]", i), "%s is a custom kind, which only occurs if another system sends it. Did you mean %s?", kind, meant)
			w.offer("Use that event", func(s *trigger.SubscriptionSpec) { s.On.Kinds[i] = meant })
		}
	}
}

// builtInLike returns the built-in kind that a custom one resembles; "" if there is none.
func builtInLike(kind tracker.Kind) tracker.Kind {
	if !trigger.IsCustomKind(kind) {
		return ""
	}
	prefix, name, _ := strings.Cut(strings.ReplaceAll(string(kind), "-", "_"), ".")
	prefix = strings.TrimSuffix(prefix, "s")
	if own := prefixKinds[prefix]; own != "" {
		return own
	}
	prefix = cmp.Or(prefixSynonyms[prefix], prefix)
	if prefix != "pull_request" { // whose own names are those of forges
		name = cmp.Or(nameSynonyms[name], name)
	}
	for _, own := range trigger.KindsWhere(func(i trigger.KindInfo) bool { return i.Selectable }) {
		if ownPrefix, ownName, _ := strings.Cut(string(own), "."); spelling.IsTypo(prefix, ownPrefix) && spelling.IsTypo(name, ownName) {
			return own
		}
	}
	return ""
}

// warnOfActionComments warns if an action's comment may fire another subscription that seems to
// wait for people's comments. Both subscriptions get the warning, since either may be saved last.
func (r *Tenant) warnOfActionComments(w *warnings, s *trigger.Subscription) {
	const advice = `To react only to people, %s when: actor.kind == "human"`
	const alsoOfTriggers = "a comment that another trigger writes also fires this trigger"
	comments := false
	for _, a := range s.Actions() {
		comments = comments || a.Comment != ""
	}
	listens := takesAnyComment(s)
	if actsOnAnyComment(s) && r.commentFiring(anyCommenter, s) != "" {
		w.addFor(s, "on.kinds", alsoOfTriggers, "%s also fires for the comments of other triggers' actions. "+advice, tracker.KindCommented, "add")
		w.offer("React only to people", onlyPeople)
		listens = false
	}
	if !comments && !listens {
		return
	}
	for _, other := range r.others(s) {
		name := other.Name()
		if other.Disabled {
			continue
		}
		if listens && r.commentFiring(other, s) != "" {
			w.addFor(s, "on.kinds", alsoOfTriggers, "%s also fires for the comments of the trigger %s. "+advice, tracker.KindCommented, name, "add")
			w.offer("React only to people", onlyPeople)
			listens = false // one example is enough
		}
		if !comments || !takesAnyComment(other) {
			continue
		}
		if path := r.commentFiring(s, other); path != "" {
			plain := "also fires the trigger " + r.mention(s, other) + ", which reacts to every comment"
			w.addFor(s, path+".comment", plain, "also fires the trigger %s. "+advice, name, "give that trigger")
		}
	}
}

// anyCommenter stands for a trigger that comments any text on any card.
var anyCommenter = &trigger.Subscription{SubscriptionSpec: trigger.SubscriptionSpec{Do: &trigger.CardAction{Comment: "${card.title}"}}}

// commentFiring returns the path of an action of one subscription whose comment may fire s; "" if there is none.
func (r *Tenant) commentFiring(from, s *trigger.Subscription) string {
	if len(s.On.Kinds) > 1 {
		s = new(*s)
		s.On.Kinds = []tracker.Kind{tracker.KindCommented}
	}
	for path, a := range from.Actions() {
		if a.Comment != "" && r.Chains.Fires(r.planner(), chain.Action{CardAction: a, Of: from}, s) {
			return path
		}
	}
	return ""
}

// takesAnyComment reports whether a subscription fires on comments without selecting them by their
// text, or telling people from actions.
func takesAnyComment(s *trigger.Subscription) bool {
	if !slices.Contains(s.On.Kinds, tracker.KindCommented) || s.Type() == ruletype.Command || exprtext.ReadsAny(s.When, "event.comment", "event.command") {
		return false
	}
	return !selectsActor(s, "actor.kind", "actor.id")
}

// actsOnAnyComment reports whether a subscription has an action that comments fire, whoever wrote them.
func actsOnAnyComment(s *trigger.Subscription) bool {
	onComments := slices.Contains(s.On.Kinds, tracker.KindCommented) && s.Type() != ruletype.Command
	if s.Do == nil || !onComments {
		return false
	}
	return len(s.On.Actors) == 0 && !selectsActor(s, "actor.kind")
}

// selectsActor reports whether `when` tests one of the fields. Excluding bots is not enough, since an action is none.
func selectsActor(s *trigger.Subscription, fields ...string) bool {
	return slices.ContainsFunc(match.Literals(s.When, fields), func(l match.Literal) bool {
		return l.Required || l.Value != string(tracker.ActorBot)
	})
}
