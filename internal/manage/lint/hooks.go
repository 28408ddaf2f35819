package lint

import (
	"fmt"
	"maps"
	"slices"

	"github.com/triggerd/triggerd/internal/provider/providers"
	"github.com/triggerd/triggerd/internal/rule"
	"github.com/triggerd/triggerd/internal/rule/features"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// warnOfHooks warns of kinds that only a connection emits, if none of the subscription's board can.
func (r *Tenant) warnOfHooks(w *warnings, s *trigger.Subscription) {
	for i, kind := range s.On.Kinds {
		emits, needs := emitter(kind)
		if emits == nil {
			continue
		}
		hooks, known := r.hooksOf(s.On.BoardID)
		// The practice board and the presets have a trigger for merges before they have a connection.
		early := len(hooks) == 0 && kind == tracker.KindMerged && r.featuresOf(s).MayConnect()
		if !known || early || slices.ContainsFunc(hooks, emits) {
			continue
		}
		if withCards, _ := r.pullTrackers(s); len(withCards) > 0 && rule.ReachesOwnCard(kind) {
			if s.On.Cards.NamesPulls() {
				continue
			}
			needs += ", or on.cards: pull_requests"
		}
		w.add(fmt.Sprintf("on.kinds[%d]", i), "no connection of %s can fire %s: it needs %s", scopeOf(s), kind, needs)
	}
}

// featuresOf returns what the subscription's board has, or without one the tenant.
func (r *Tenant) featuresOf(s *trigger.Subscription) features.Set {
	if r.board(s.On.BoardID).IsDeclared() {
		return features.OfDeclaredBoard()
	}
	hooks, _ := r.Hooks()
	return features.Of(slices.Collect(maps.Values(r.Boards)), slices.Collect(maps.Values(hooks)))
}

// warnOfPayload warns that only some events have the payload that the subscription reads.
func (r *Tenant) warnOfPayload(w *warnings, s *trigger.Subscription) {
	field := s.PayloadField()
	if field == "" {
		return
	}
	if hooks, known := r.hooksOf(s.On.BoardID); known && !slices.ContainsFunc(hooks, func(h *trigger.Hook) bool { return h.Payload }) {
		w.add(field, "reads event.data, which is empty: no connection of %s has payload: true", scopeOf(s))
	}
	result := "an expression that needs it fails"
	if field == "when" {
		result = "a condition that needs it does not match"
	}
	w.add(field, "reads event.data, a webhook's payload. An event that polling found, or a change in triggerd, has none: %s", result)
}

func scopeOf(s *trigger.Subscription) string {
	if s.On.BoardID != "" {
		return "the board " + tracker.NameOf(s.On.BoardID)
	}
	return "the tenant"
}

// emitter returns the condition for hooks that emit a kind, and the same in words; nil if the kind needs no hook.
func emitter(kind tracker.Kind) (emits func(*trigger.Hook) bool, needs string) {
	const linking = "a connection to GitHub, Gitea or Forgejo with link_pull_requests"
	switch {
	case slices.Contains(tracker.NoticeKinds(), kind):
		return func(h *trigger.Hook) bool { return h.IsGitHub() }, "a connection to GitHub. On Gitea and Forgejo, use the kinds pull_request.*"
	case kind == tracker.KindMerged:
		return linksPulls, "a connection with link_pull_requests"
	case kind == tracker.KindChecksFailed, kind == tracker.KindConflicted:
		return func(h *trigger.Hook) bool { return reportsFeedback(h) && h.HasToken() }, linking + " and a token"
	case slices.Contains(tracker.PullKinds(), kind):
		return reportsFeedback, linking
	}
	return nil, ""
}

// linksPulls reports whether a hook links pull requests. Jira's webhooks have none.
func linksPulls(h *trigger.Hook) bool { return h.LinkPullRequests && hasAPI(h) }

func reportsFeedback(h *trigger.Hook) bool { return h.LinkPullRequests && hasFeedback(h) }

func hasFeedback(h *trigger.Hook) bool {
	p := providers.Of(&h.HookSpec)
	return p != nil && p.Info().Pulls
}

// hooksOf returns the hooks that may emit events for a board, or for "" any board. If none of the board's own hosts
// pull requests, runs may link its cards to those of another board's. known is false if they can't be read.
func (r *Tenant) hooksOf(boardID string) (hooks []*trigger.Hook, known bool) {
	byName, known := r.Hooks()
	var others []*trigger.Hook
	for _, h := range byName {
		if boardID == "" || h.BoardID == boardID {
			hooks = append(hooks, h)
		} else if reportsFeedback(h) {
			others = append(others, h)
		}
	}
	if !slices.ContainsFunc(hooks, hasFeedback) {
		hooks = append(hooks, others...)
	}
	return hooks, known
}
