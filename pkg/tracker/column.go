package tracker

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode"
)

// Title returns what people call the column: its name, or else its id.
func (c *Column) Title() string { return cmp.Or(c.Name, c.ID) }

// ColumnTitle returns the Title of the column with an id. It returns the id if the board is nil
// or knows no such column.
func (b *Board) ColumnTitle(id string) string {
	if column := b.AnyColumn(id); column != nil {
		return column.Title()
	}
	return id
}

// FindColumn returns the column that a text names. An id wins over a name, and an exact name
// over one that differs in case, spacing or emoji. The error is a *FieldError for the field if
// no column matches, or several match equally well.
func (b *Board) FindColumn(field, text string) (*Column, error) {
	if former := b.AnyColumn(text); former != nil && b.Column(text) == nil { // its id must not match another column's name
		return nil, Fieldf(field, "the application has removed the column %s from the board %s", former.Title(), b.Title())
	}
	folded, key := Fold(text), columnKey(text, false)
	for _, matches := range []func(c *Column) bool{
		func(c *Column) bool { return c.ID == text },
		func(c *Column) bool { return c.Name == text },
		func(c *Column) bool { return Fold(c.Title()) == folded },
		func(c *Column) bool { return columnKey(c.Title(), false) == key },
		func(c *Column) bool { return columnKey(c.Title(), true) == key },
		func(c *Column) bool { return columnKey(c.ID, false) == key },
		func(c *Column) bool { return c.Name == "" && isASCII(text) && c.ID == NameFor(text) },
	} {
		found := slices.DeleteFunc(slices.Clone(b.Columns), func(c Column) bool { return folded == "" || !matches(&c) })
		if len(found) > 1 {
			return nil, Fieldf(field, "the board %s has several columns with this name: use one of the ids [%s]", b.Name(), listColumns(found))
		}
		if len(found) == 1 {
			return b.Column(found[0].ID), nil
		}
	}
	return nil, Fieldf(field, "the board %s has no such column, only [%s]", b.Name(), listColumns(b.Columns))
}

// columnKey returns a folded text without word separators and invisible characters, and
// optionally without emoji. A text that has nothing else is returned as it is.
func columnKey(text string, dropEmoji bool) string {
	key := strings.Map(func(r rune) rune {
		if r == '-' || r == '_' || unicode.In(r, unicode.White_Space, unicode.Cf, unicode.Variation_Selector) ||
			dropEmoji && unicode.In(r, unicode.So, unicode.Sk) {
			return -1
		}
		return r
	}, Fold(text))
	return cmp.Or(key, text)
}

// listColumns lists ids for an error message, with the name where the id does not resemble it.
func listColumns(columns []Column) string {
	list := make([]string, len(columns))
	for i, c := range columns {
		list[i] = c.ID
		if columnKey(c.Title(), false) != columnKey(c.ID, false) {
			list[i] = fmt.Sprintf("%s (%s)", c.ID, c.Name)
		}
	}
	return strings.Join(list, ", ")
}
