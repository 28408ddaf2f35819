package trigger

import "github.com/triggerd/triggerd/pkg/tracker"

// ReadsComments reports whether the hook needs its tracker's comments.
func (s *HookSpec) ReadsComments() bool { return s.Comments || s.Commands }

// TakesComment reports whether the hook adds a comment with a text to a card.
func (s *HookSpec) TakesComment(text string) bool {
	_, addressed := tracker.OwnCommand(text)
	return s.Comments || s.Commands && addressed
}

// Serving reports whether the hook can have a row for the event. A command needs no token, only its reply does.
func (h *Hook) Serving(e *Event) bool {
	if e.Kind == tracker.KindCommand {
		return h.Commands
	}
	return h.HasToken()
}
