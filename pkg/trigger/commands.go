package trigger

import "github.com/triggerd/triggerd/pkg/tracker"

// SyncsComments returns `comments`. In a stored hook, a nil field is false: the defaults are filled in on creation.
func (s *HookSpec) SyncsComments() bool { return s.Comments != nil && *s.Comments }

// TakesCommands returns `commands`.
func (s *HookSpec) TakesCommands() bool { return s.Commands != nil && *s.Commands }

// SyncsBlockers returns `blockers`.
func (s *HookSpec) SyncsBlockers() bool { return s.Blockers != nil && *s.Blockers }

// ReadsComments reports whether the hook needs its tracker's comments.
func (s *HookSpec) ReadsComments() bool { return s.SyncsComments() || s.TakesCommands() }

// TakesComment reports whether the hook adds a comment with a text to a card.
func (s *HookSpec) TakesComment(text string) bool {
	_, addressed := tracker.OwnCommand(text)
	return s.SyncsComments() || (s.TakesCommands() && addressed)
}

// Serving reports whether the hook can have a row for the event. A command needs no token, only its reply does.
func (h *Hook) Serving(e *Event) bool {
	if e.Kind == tracker.KindCommand {
		return h.TakesCommands()
	}
	return h.HasToken()
}
