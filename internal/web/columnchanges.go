package web

import (
	"maps"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/rule/wording"
)

// columnChange is a change to a column that someone else has made, and that a save keeps.
type columnChange struct {
	ID, Text string
	// Whole is set if the column was added or removed. Lost says what the visitor can't save because of that.
	Whole bool
	Lost  string
}

// columnChanges compares the stored columns with those that the form began with.
func columnChanges(before, mine, stored columnInputs) []columnChange {
	all := maps.Clone(stored)
	maps.Copy(all, before)
	var changes []columnChange
	for _, id := range slices.Sorted(maps.Keys(all)) {
		was, existed := before[id]
		now, exists := stored[id]
		column := "the column “" + all[id].Name + "”"
		switch {
		case !existed:
			changes = append(changes, columnChange{ID: id, Text: column + " was added", Whole: true})
			continue
		case !exists:
			changes = append(changes, columnChange{ID: id, Text: column + " was removed", Whole: true, Lost: lostEdit(was, mine[id])})
			continue
		}
		if now.Name != was.Name && mine[id].Name == was.Name {
			changes = append(changes, columnChange{ID: id, Text: column + " was renamed to “" + now.Name + "”"})
		}
		if now.Terminal != was.Terminal && mine[id].Terminal == was.Terminal {
			state := " is no longer terminal"
			if now.Terminal {
				state = " is now terminal"
			}
			changes = append(changes, columnChange{ID: id, Text: column + state})
		}
	}
	return changes
}

// lostEdit ends the sentence about a removed column. It returns "" if the visitor has not changed that column.
func lostEdit(was, mine columnInput) string {
	switch {
	case mine.Name != was.Name:
		return ", so it can’t be renamed to “" + mine.Name + "”"
	case mine != was:
		return ", so your change to it can’t be saved"
	}
	return ""
}

// describeColumns replaces the fields of each added or removed column with a sentence.
func describeColumns(conflict *editConflict, theirs []columnChange) {
	for _, change := range theirs {
		if !change.Whole {
			continue
		}
		conflict.Notes = append(conflict.Notes, wording.Sentence(change.Text+change.Lost))
		conflict.Changes = slices.DeleteFunc(conflict.Changes, func(c theirChange) bool {
			return c.Field == change.ID+".name" || c.Field == change.ID+".terminal"
		})
	}
	conflict.Moot = !slices.ContainsFunc(conflict.Changes, func(c theirChange) bool { return c.Mine != "" })
}

// keptColumnWords is edit.keptWords for columns.
func keptColumnWords(theirs []columnChange) string {
	const namedMax = 5
	var texts []string
	for _, change := range theirs {
		texts = append(texts, change.Text)
	}
	if len(texts) > namedMax {
		texts = append(texts[:namedMax], "and more")
	}
	return " Changes made in the meantime were kept (" + strings.Join(texts, ", ") + ")."
}
