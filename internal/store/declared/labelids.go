package declared

import (
	"cmp"
	"context"
	"slices"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// LabelIDs returns the texts, followed by the ids of the labels that have one of them as their name. A text that is a
// label's id is no name on that label's board. It searches one board, or all of the tenant's if boardID is empty.
func LabelIDs(ctx context.Context, store trigger.Tables, tenantID, boardID string, texts []string) ([]string, error) {
	boards, err := store.Boards().List(ctx, tenantID)
	if err != nil {
		return nil, err
	}
	if boardID != "" {
		boards = slices.DeleteFunc(boards, func(b tracker.Board) bool { return b.ID != boardID })
	}
	ids := slices.Clone(texts)
	searched := make(map[string]bool) // by digest
	for i := range boards {
		ref := OfLabels.Ref(&boards[i])
		if ref.ID == "" || searched[ref.Digest] {
			continue
		}
		searched[ref.Digest] = true
		list, err := Labels(ctx, store, &boards[i])
		if err != nil {
			return nil, err
		}
		for _, text := range texts {
			if _, isID := list.Find(text); isID {
				continue
			}
			for _, label := range list.Entries() {
				if isCalled(label, text) {
					ids = append(ids, label.ID)
				}
			}
		}
	}
	return ids, nil
}

// isCalled reports whether a text is a label's name, alone or after its group, as in "Priority: low".
func isCalled(label Entry, text string) bool {
	name := cmp.Or(label.Name, label.ID)
	names := []string{name}
	if label.Group != "" {
		names = append(names, label.Group+": "+name)
	}
	return tracker.ContainsFold(names, text)
}
