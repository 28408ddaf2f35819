package tracker

// Release 0.6.0 leaves the events of an undo to newer replicas, because the log says that they require a feature. But
// its relay would log a pending one without that note, and its workers read a card's events without checking. So two
// fields that 0.6.0 knows make the event harmless there (A5, undo).
const (
	// undoLaunch makes the event look like that of a `then`, which stops no run and is no activity.
	undoLaunch = "undo"
	// undoDepth is the depth at which all chains of triggers end. Newer replicas reset it.
	undoDepth = 8
)

// Reverted is a change of a card that an undo has reverted.
type Reverted struct {
	// Rev is the CardRev of the change's event.
	Rev int64 `json:"rev"`
	// Partly is set if the undo has left some of the change's values.
	Partly bool `json:"partly,omitempty"`
}

// MarkUndo makes the event a change by an undo. Set Cause first.
func (e *BoardEvent) MarkUndo(undo ActionRef) {
	undo.Launch = undoLaunch
	e.Action = &undo
	e.Bulk = undo.Effect
	e.Cause.Depth = undoDepth
}

// IsUndo reports whether an undo made the change, or a projection copied such a change.
func (e *BoardEvent) IsUndo() bool { return e.Action != nil && e.Action.Launch == undoLaunch }

// noteFormerSetters copies the card's setters into an event that an undo may revert.
func (c *Card) noteFormerSetters(e *BoardEvent) {
	if e == nil || e.Before == nil {
		return
	}
	byDo := (e.Action != nil && e.Action.Launch == "") || e.WrittenFor != ""
	if byDo && (c.External != nil || len(c.Setters) > 0) {
		e.FormerSetters = new(append([]Setter{}, c.Setters...))
	}
}
