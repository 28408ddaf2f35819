package ops

import "slices"

// FoldedTrouble stands for the failures that have the same owner, reason and HTTP status, and differ only in their
// texts. The first of them is its example. A trouble of another kind stands for itself.
type FoldedTrouble struct {
	Trouble
	// CauseIDs has the CauseID of each of them.
	CauseIDs []string
}

// FoldTroubles folds failures as alerts do, and keeps the order. An alert is about one owner, so the views use Failures instead.
func FoldTroubles(troubles []Trouble) (list []FoldedTrouble) {
	for i := range troubles {
		t := &troubles[i]
		if n := slices.IndexFunc(list, func(f FoldedTrouble) bool { return f.accepts(t) }); n >= 0 {
			list[n].add(t)
		} else {
			list = append(list, newFolded(t))
		}
	}
	return list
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
