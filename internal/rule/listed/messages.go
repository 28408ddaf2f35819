package listed

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/triggerd/triggerd/internal/model/display"
	"github.com/triggerd/triggerd/internal/store/declared"
	"github.com/triggerd/triggerd/internal/text/spelling"
	"github.com/triggerd/triggerd/pkg/tracker"
)

const (
	// nearestMax is how many names an error suggests.
	nearestMax = 3
	// comparedMax limits the entries that one request compares for suggestions, and comparedBytes their length.
	comparedMax   = 50_000
	comparedBytes = 40
)

// Explain says why a name that is no id can't be saved, and what to write instead.
func (l *Lists) Explain(boardID string, name Name, m Match) string {
	if len(m.Named) > 1 {
		remedy := "use one of the ids " + strings.Join(m.Named, ", ")
		if boardID == "" {
			remedy = "choose a board, or " + remedy
		}
		return fmt.Sprintf("more than one %s is called %q: %s", name.Kind, name.Text, remedy)
	}
	where := "this board"
	if boardID == "" {
		where = "any board"
	}
	if display.IsOpaque(name.Text) { // nobody types such an id, and no name is near it
		return fmt.Sprintf("this %s is not on %s, and may have been deleted: choose another one", name.Kind, where)
	}
	why := fmt.Sprintf("%q is not a %s on %s", name.Text, name.Kind, where)
	if nearest := l.nearest(boardID, name); len(nearest) > 0 {
		return why + ". The nearest names are " + strings.Join(nearest, ", ")
	}
	return why
}

type suggestion struct {
	name     string
	distance int
}

// nearest returns the quoted names that are most like a text, the nearest first.
func (l *Lists) nearest(boardID string, name Name) (names []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.compared >= comparedMax {
		return nil
	}
	typed := comparedPart(name.Text)
	var best []suggestion
	for board := range l.distinctBoards(boardID, name.Kind) {
		var list *declared.List
		if list, l.err = l.read(name.Kind, board); l.err != nil {
			break
		}
		for _, entry := range list.Entries() {
			shown := cmp.Or(entry.Name, entry.ID)
			if next := (suggestion{shown, distance(typed, comparedPart(shown))}); !slices.Contains(best, next) {
				best = append(best, next)
				slices.SortStableFunc(best, func(a, b suggestion) int { return a.distance - b.distance })
				best = best[:min(len(best), nearestMax)]
			}
			l.compared++
		}
		if l.compared >= comparedMax {
			break
		}
	}
	for _, s := range best {
		names = append(names, strconv.Quote(s.name))
	}
	return names
}

func comparedPart(text string) string {
	folded := tracker.Fold(text)
	return folded[:min(len(folded), comparedBytes)]
}

// distance compares a text with a name, and with each of its words, because people often type only a first name.
func distance(typed, name string) int {
	d := spelling.Distance(typed, name)
	if strings.Contains(name, " ") {
		for word := range strings.FieldsSeq(name) {
			d = min(d, spelling.Distance(typed, word))
		}
	}
	return d
}
