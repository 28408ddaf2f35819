package output

import (
	"io"
	"os"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/term"
	"golang.org/x/text/width"

	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/text/redact"
)

// TableWidth is the greatest width of a table. -o wide has no limit.
const TableWidth = 100

// Column is one column of a table of items.
type Column struct {
	Head string
	// Path is the field that it shows, "actor.id"; show is for what is more than one.
	Path string
	Show func(Item) string
	// Cut says that long text may be shortened.
	Cut bool
	// Wide says that -o wide alone shows the column.
	Wide bool
	// Lines says that the text keeps its lines, unless the table is wide. It is for the last column.
	Lines bool
}

// Columns makes a column of each "HEAD:path". A path that ends with … may be shortened, and a
// head that begins with + is for -o wide.
func Columns(specs ...string) []Column {
	out := make([]Column, len(specs))
	for i, s := range specs {
		c := &out[i]
		c.Head, c.Path, _ = strings.Cut(s, ":")
		c.Head, c.Wide = strings.CutPrefix(c.Head, "+")
		c.Path, c.Cut = strings.CutSuffix(c.Path, "…")
	}
	return out
}

// Text returns what the column shows of an item.
func (c *Column) Text(i Item, wide bool) string {
	if c.Show != nil {
		return c.Show(i)
	}
	if c.Path == "at" || strings.HasSuffix(c.Path, "_at") || strings.HasSuffix(c.Path, "_since") {
		switch at := i.Time(c.Path); {
		case at.IsZero():
			return ""
		case !wide:
			return wording.Ago(at)
		}
	}
	return i.Str(c.Path)
}

// PrintColumns prints a table of items. It leaves out columns in which all cells are empty.
func PrintColumns(w io.Writer, cols []Column, items []Item, wide bool) error {
	t := Table{Rows: make([][]string, len(items)+1)}
	for i := range cols {
		c := &cols[i]
		cells, filled := make([]string, len(items)), wide
		for j := range items {
			cells[j] = c.Text(items[j], wide)
			filled = filled || cells[j] != ""
		}
		if !filled || (c.Wide && !wide) {
			continue
		}
		t.Cut = append(t.Cut, c.Cut && !wide)
		t.lines = c.Lines && !wide
		t.Rows[0] = append(t.Rows[0], c.Head)
		for j := range cells {
			t.Rows[j+1] = append(t.Rows[j+1], cells[j])
		}
	}
	return t.Print(w)
}

// PrintTable prints rows of text, the first of which has the heads.
func PrintTable(w io.Writer, rows [][]string) error { return (&Table{Rows: rows}).Print(w) }

// Table is text in columns.
type Table struct {
	Rows  [][]string // the first has the heads
	Cut   []bool     // the columns whose text may be shortened; none if nil
	lines bool       // the last column keeps its lines
}

// splitLines gives each line of a last cell its own row.
func (t *Table) splitLines() {
	var rows [][]string
	for _, row := range t.Rows {
		last := len(row) - 1
		for line := range strings.SplitSeq(strings.TrimSpace(redact.Terminal(row[last])), "\n") {
			row[last] = strings.ReplaceAll(line, "\t", "    ")
			rows = append(rows, row)
			row = make([]string, len(row))
		}
	}
	t.Rows = rows
}

const (
	gap    = 2 // between columns
	cutMin = 12
)

// Print writes the table with its columns aligned.
func (t *Table) Print(w io.Writer) error {
	if t.lines {
		t.splitLines()
	}
	colours := Colourful(w)
	widths := make([]int, len(t.Rows[0]))
	for _, row := range t.Rows {
		for i := range row {
			row[i] = Plain(row[i])
			widths[i] = max(widths[i], textWidth(row[i]))
		}
	}
	t.shrink(widths, widthOf(w))
	var out strings.Builder
	for n, row := range t.Rows {
		pad := 0 // before the next cell that is not empty
		for i, text := range row {
			text = shorten(text, widths[i])
			if text != "" {
				out.WriteString(strings.Repeat(" ", pad))
				pad = 0
			}
			pad += widths[i] - textWidth(text) + gap
			if colours {
				text = painted(text, n == 0)
			}
			out.WriteString(text)
		}
		out.WriteByte('\n')
	}
	_, err := io.WriteString(w, out.String())
	return err
}

// shrink makes the columns that may be cut narrower, the widest first, until all fit.
func (t *Table) shrink(widths []int, most int) {
	over := gap*(len(widths)-1) - most
	for _, n := range widths {
		over += n
	}
	for ; over > 0 && t.Cut != nil; over-- {
		widest := -1
		for i, n := range widths {
			if t.Cut[i] && n > cutMin && (widest < 0 || n > widths[widest]) {
				widest = i
			}
		}
		if widest < 0 {
			return
		}
		widths[widest]--
	}
}

// shorten cuts text that is wider than n columns, and ends it with "…".
func shorten(text string, n int) string {
	if textWidth(text) <= n {
		return text
	}
	used := 1 // by the …
	for i, r := range text {
		if used += runeWidth(r); used > n {
			return strings.TrimRight(text[:i], " ") + "…"
		}
	}
	return text
}

// textWidth returns how many columns a text takes on a terminal.
func textWidth(text string) (n int) {
	for _, r := range text {
		n += runeWidth(r)
	}
	return n
}

func runeWidth(r rune) int {
	if unicode.In(r, unicode.Mn, unicode.Me, unicode.Cf) {
		return 0
	}
	if k := width.LookupRune(r).Kind(); k == width.EastAsianWide || k == width.EastAsianFullwidth {
		return 2
	}
	return 1
}

// widthOf returns the width for tables: that of the terminal, but at most TableWidth.
func widthOf(w io.Writer) int {
	if f, ok := w.(*os.File); ok {
		if n, _, err := term.GetSize(int(f.Fd())); err == nil && n > 0 {
			return min(n, TableWidth)
		}
	}
	return TableWidth
}

// Colourful reports whether to write in colour: on a terminal, unless NO_COLOR is set
// (https://no-color.org).
func Colourful(w io.Writer) bool {
	f, ok := w.(*os.File)
	return ok && term.IsTerminal(int(f.Fd())) && os.Getenv("NO_COLOR") == "" && os.Getenv("TERM") != "dumb"
}

// The cells that have a colour. They call for a person, or say that something went wrong.
var (
	redCells    = []string{"failed", "failing", "reconcile", "refused", "error"}
	yellowCells = []string{"held", "paused", "retrying", "off", "deleting"}
)

func painted(text string, head bool) string {
	var colour string
	switch {
	case text == "":
		return ""
	case head:
		colour = "2" // faint
	case slices.Contains(redCells, text):
		colour = "31"
	case slices.Contains(yellowCells, text):
		colour = "33"
	default:
		return text
	}
	return "\x1b[" + colour + "m" + text + "\x1b[0m"
}
