package trigger

import "slices"

// featureDormant is required by the events of dormant cards (tracker.Card.IsDormant). Older versions would let every
// trigger and projection see them.
const featureDormant = "dormant"

// SeesDormant reports whether the subscription is a sweep that locks.
func (s *SubscriptionSpec) SeesDormant() bool {
	locks := s.Do != nil && s.Do.Lock != nil && *s.Do.Lock
	return locks && s.Sweeps()
}

// OfDormant reports whether the event leaves its card dormant.
func (e *Event) OfDormant() bool { return e.After != nil && e.After.Dormant }

// RequireDormant leaves the event to replicas that know dormant cards, if its card is or was one.
func (e *Event) RequireDormant() {
	if e.OfDormant() || (e.Before != nil && e.Before.Dormant) {
		e.Requires = append(slices.Clip(e.Requires), featureDormant)
	}
}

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
