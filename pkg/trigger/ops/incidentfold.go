package ops

// FoldedTrouble stands for the failures that have the same owner, reason and HTTP status, and differ only in their
// texts. The first of them is its example. A trouble of another kind stands for itself.
type FoldedTrouble struct {
	Trouble
	// CauseIDs has the CauseID of each of them.
	CauseIDs []string
}

func newFolded(t *Trouble) FoldedTrouble {
	return FoldedTrouble{Trouble: *t, CauseIDs: []string{t.CauseID}}
}

func (f *FoldedTrouble) accepts(t *Trouble) bool {
	return f.Kind == TroubleFailed && t.Kind == TroubleFailed && f.failureID() == t.failureID()
}

func (f *FoldedTrouble) add(t *Trouble) {
	f.CauseIDs = append(f.CauseIDs, t.CauseID)
	f.Triggers = mergeNames(f.Triggers, t.Triggers)
	f.Count += t.Count
	f.AtLeast = f.AtLeast || t.AtLeast
	if t.Since != nil && (f.Since == nil || t.Since.Before(*f.Since)) {
		f.Since = t.Since
	}
}
