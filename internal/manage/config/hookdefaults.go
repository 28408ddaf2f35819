package config

import (
	"cmp"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/providers"
	"github.com/triggerd/triggerd/internal/rule/editplan"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// completeHook fills in the fields that a hook's spec omits. They keep their stored values, so the defaults apply only
// to a new hook, or to one that now connects something else.
func (r *References) completeHook(was, h *trigger.Hook) {
	isNew := was.Revision == 0
	if board := r.Board(h.BoardID); isNew && board != nil {
		r.proposeNotPlanned(h, editplan.NotPlannedColumn(board.Columns))
	}
	base := was.HookSpec
	if isNew || was.Title() != h.Title() || isSlack(&was.HookSpec) != isSlack(&h.HookSpec) {
		base = hookDefaults(&h.HookSpec)
	}
	h.Comments = onlyTrue(cmp.Or(h.Comments, base.Comments))
	h.Commands = onlyTrue(cmp.Or(h.Commands, base.Commands))
	h.Blockers = onlyTrue(cmp.Or(h.Blockers, base.Blockers))
}

func isSlack(s *trigger.HookSpec) bool { return s.Auth == trigger.AuthSlack }

// hookDefaults returns a spec with the comments, commands and blockers that a new hook has.
func hookDefaults(s *trigger.HookSpec) (defaults trigger.HookSpec) {
	if s.Provider != trigger.ProviderWebhook || isSlack(s) {
		defaults.Comments = new(true)
	}
	if _, hasAPI := providers.Of(s).(provider.Tracker); hasAPI || s.IsGitHub() {
		defaults.Commands = new(true)
		defaults.Blockers = new(true)
	}
	return defaults
}

// onlyTrue returns a field as it is stored, where nil is false.
func onlyTrue(field *bool) *bool {
	if field == nil || !*field {
		return nil
	}
	return new(true)
}

// showOff gives a stored spec an explicit false wherever a new hook has true, so that an export creates the same hook.
func showOff(s *trigger.HookSpec) {
	defaults := hookDefaults(s)
	if defaults.Comments != nil {
		s.Comments = new(s.SyncsComments())
	}
	if defaults.Commands != nil {
		s.Commands = new(s.TakesCommands())
	}
	if defaults.Blockers != nil {
		s.Blockers = new(s.SyncsBlockers())
	}
}
