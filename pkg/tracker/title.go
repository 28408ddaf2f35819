package tracker

import (
	"slices"
	"strconv"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

// columnNameMax is the maximum number of characters in the name of a column.
const columnNameMax = 63

var (
	notInNames = lazyregexp.MustCompile(`[^a-z0-9]+`)
	accents    = lazyregexp.MustCompile(`\p{Mn}`)
)

// NameFor returns a title as it can be a name, such as in-progress; "" if it has no letter or digit that
// can. Latin letters lose their accents.
func NameFor(title string) string {
	plain := accents.ReplaceAllString(norm.NFKD.String(Fold(title)), "")
	name := strings.Trim(notInNames.ReplaceAllString(plain, "-"), "-")
	return strings.TrimRight(name[:min(len(name), 60)], "-") // there is room for -2
}

// ColumnsFor returns columns with these titles. It leaves out empty ones.
func ColumnsFor(titles []string) (columns []Column) {
	for _, title := range titles {
		if strings.TrimSpace(title) != "" {
			columns = append(columns, NewColumn(title, columns))
		}
	}
	return columns
}

// NewColumn returns a column with a title, and with an id that none of the others has. A title
// that is too long is cut.
func NewColumn(title string, others []Column) Column {
	title = strings.TrimSpace(title)
	if runes := []rune(title); len(runes) > columnNameMax {
		title = string(runes[:columnNameMax-1]) + "…"
	}
	base := NameFor(title)
	// An id from a part of the title would mislead: qa for "Готово к QA".
	if base == "" || strings.ContainsFunc(title, func(r rune) bool { return unicode.IsLetter(r) && !unicode.In(r, unicode.Latin, unicode.Common) }) {
		base = "column"
	}
	id := base
	for n := 2; slices.ContainsFunc(others, func(c Column) bool { return c.ID == id }); n++ {
		id = base + "-" + strconv.Itoa(n)
	}
	return Column{ID: id, Name: title}
}
