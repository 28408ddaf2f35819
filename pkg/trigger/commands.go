package trigger

import "github.com/triggerd/triggerd/pkg/tracker"

// featureCommands is required by the events of commands to triggerd.
const featureCommands = "commands"

// Serving reports whether the hook can have a row for the event. A command needs no token, only its reply does.
func (h *Hook) Serving(e *Event) bool {
	if e.Kind == tracker.KindCommand {
		return h.Commands
	}
	return h.HasToken()
}
