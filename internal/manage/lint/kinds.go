package lint

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/text/spelling"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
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
