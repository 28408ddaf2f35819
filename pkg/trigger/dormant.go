package trigger

import "slices"

// SeesDormant reports whether the subscription is a sweep that locks.
func (s *SubscriptionSpec) SeesDormant() bool {
	locks := s.Do != nil && s.Do.Lock != nil && *s.Do.Lock
	return locks && s.Sweeps()
}

// OfDormant reports whether the event leaves its card dormant.
func (e *Event) OfDormant() bool { return e.After != nil && e.After.Dormant }

// HookClosedImport is how far the closed items of a hook with import_closed are imported.
type HookClosedImport struct {
	Cursors []HookCursor `json:"cursors,omitempty"`
	// Pulls is set if the import includes pull requests.
	Pulls bool `json:"pulls,omitempty"`
	// Done counts the new cards.
	Done int `json:"done,omitempty"`
}

// AwaitsClosed reports whether a hook has closed items left to import.
func (f *HookFollow) AwaitsClosed(hook *HookSpec) bool {
	if !hook.ImportClosed {
		return false
	}
	if f.Closed == nil || f.Closed.Pulls != hook.PullRequests {
		return true
	}
	return slices.ContainsFunc(f.Closed.Cursors, func(c HookCursor) bool { return !c.Imported })
}
