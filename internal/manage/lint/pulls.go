package lint

import (
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/rule"
	"github.com/triggerd/triggerd/internal/text/exprsource"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const needsPullCards = "a connection to GitHub, Gitea or Forgejo with pull_requests: true"

// pullTrackers returns the connections that give pull requests cards on the subscription's board.
func (r *Tenant) pullTrackers(s *trigger.Subscription) (trackers []BoardTracker, known bool) {
	trackers, known = r.TrackersOf(s.On.BoardID)
	return slices.DeleteFunc(trackers, func(t BoardTracker) bool { return !t.PullRequests }), known
}

// warnOfPulls warns of a subscription for pull requests that can't get their cards, their paths or its events.
func (r *Tenant) warnOfPulls(w *warnings, s *trigger.Subscription) {
	onlyPulls := s.On.Cards == trigger.CardsPullRequests
	onPushes := slices.Contains(s.On.Kinds, tracker.KindPushed)
	if !onlyPulls && !onPushes && !s.ReadsFiles() {
		return
	}
	trackers, known := r.pullTrackers(s)
	if known && len(trackers) == 0 {
		w.add("on.cards", "pull requests have no cards on %s: they need %s", scopeOf(s), needsPullCards)
	}
	for _, t := range trackers {
		if why := t.withoutAPI(); why != "" && s.ReadsFiles() {
			w.add("when", "never holds: the changed paths can't be read, because %s", why)
		}
	}
	if i := slices.IndexFunc(s.On.Kinds, rule.OnlyOfLinks); i >= 0 && onlyPulls {
		w.add("on.kinds", "%s fires only on a card that links the pull request, such as its issue's", s.On.Kinds[i])
	}
}

// warnOfGlobs warns of patterns in the syntax of .gitignore or of a shell, which match no changed path.
func warnOfGlobs(w *warnings, s *trigger.Subscription) {
	if !s.ReadsFiles() {
		return
	}
	when := exprsource.Of(s.When)
	for i := range when.Tokens {
		if !when.Is(i, "glob") || !when.Is(i+1, "(") {
			continue
		}
		switch pattern, _ := when.Literal(when.Closing(i+1) - 1); {
		case strings.HasPrefix(pattern, "/"), strings.HasPrefix(pattern, "./"):
			w.add("when", "the pattern %q never matches: a path begins with its first name, as in src/main.go", pattern)
		case strings.HasSuffix(pattern, "/"):
			w.add("when", "the pattern %q names a directory: for the files in it, write %q", pattern, pattern+"**")
		case strings.HasPrefix(pattern, "!"):
			w.add("when", "the pattern %q matches only names that begin with !: to exclude paths, write !glob(f, %q)", pattern, pattern[1:])
		}
	}
}

// warnOfBranches warns of a branch that is compared with a pattern. Git allows no wildcard in a branch's name.
func warnOfBranches(w *warnings, s *trigger.Subscription) {
	if !strings.Contains(s.When, "pull_request") {
		return
	}
	when := exprsource.Of(s.When)
	for i, token := range when.Tokens {
		comparesBranch := when.Is(i-2, "pull_request") && when.Is(i, "base", "head") && when.Is(i+1, "==", "!=")
		if name, _ := when.Literal(i + 2); comparesBranch && strings.ContainsAny(name, "*?[") {
			w.add("when", "no branch is named %q: for a pattern, write glob(card.pull_request.%s, %[1]q)", name, token.Text)
		}
	}
}

// warnOfLinksOnly warns of a subscription that lacks on.cards, where its events could also reach a pull request's own card.
func (r *Tenant) warnOfLinksOnly(w *warnings, s *trigger.Subscription) {
	if !rule.MissesOwnCards(&s.On) || slices.ContainsFunc(s.On.Kinds, rule.OnlyOfLinks) {
		return
	}
	emits, _ := emitter(s.On.Kinds[0])
	hooks, _ := r.hooksOf(s.On.BoardID)
	hasLinks := emits != nil && slices.ContainsFunc(hooks, emits) // otherwise warnOfHooks warns
	if withCards, _ := r.pullTrackers(s); hasLinks && len(withCards) > 0 {
		w.add("on.cards", "is not set, so %s fires only on the cards that link the pull request: set it to pull_requests for its own card, or to issues", s.On.Kinds[0])
	}
}
