package editplan

import (
	"slices"
	"strings"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// DroppedTitle is the title of the column that a board gets for abandoned work.
const DroppedTitle = "Dropped"

// notPlannedNames are the usual names for abandoned work, the most general first, as plainName writes them.
var notPlannedNames = []string{
	"dropped", "notplanned", "canceled", "cancelled", "abandoned", "wontdo", "wontfix", "rejected", "declined",
	"duplicate", "obsolete", "invalid", "cannotreproduce", "incomplete",
}

func plainName(title string) string { return strings.ReplaceAll(tracker.NameFor(title), "-", "") }

// MeansNotPlanned reports whether the name of a column, a status or a resolution is a usual one for abandoned work.
func MeansNotPlanned(name string) bool { return slices.Contains(notPlannedNames, plainName(name)) }

// NotPlannedColumn returns the id of the terminal column that is named for abandoned work; "" if there is none.
func NotPlannedColumn(columns []tracker.Column) string {
	for _, name := range notPlannedNames {
		for _, c := range columns {
			if c.Terminal && (plainName(c.ID) == name || plainName(c.Title()) == name) {
				return c.ID
			}
		}
	}
	return ""
}

// DroppedColumn returns a new terminal column for abandoned work, with an id that none of the others has.
func DroppedColumn(others []tracker.Column) tracker.Column {
	column := tracker.NewColumn(DroppedTitle, others)
	column.Terminal = true
	return column
}
