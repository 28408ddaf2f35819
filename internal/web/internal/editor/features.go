package editor

import (
	"slices"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/model/display"
	"github.com/triggerd/triggerd/internal/rule/features"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// This file limits the page to what the tenant has, and to what a member needs.

// FeaturesOf returns what a board has, or for "" the tenant.
func (v *Vocabulary) FeaturesOf(board string) features.Set {
	if slices.ContainsFunc(v.Boards, func(b api.Board) bool { return b.Name == board && b.Declared }) {
		return features.OfDeclaredBoard()
	}
	return v.Features
}

// Has returns what the sentence's board has.
func (b *Builder) Has() features.Set { return b.FeaturesOf(b.board()) }

// offersStep reports whether the menus have a step.
func (b *Builder) offersStep(field string) bool {
	switch field {
	case stepLock:
		return b.Has().Connection
	case stepCreate:
		return b.Features.NewCards // the card may be for another board
	}
	return true
}

// UsesMoreOptions reports whether a member has to see the rows that are otherwise folded together.
func (b *Builder) UsesMoreOptions() bool {
	s := &b.Spec
	_, args := b.splitPairs()
	hasLimit := s.MaxPerCard != nil || s.MaxPerMinute != nil
	hasChoice := s.Approve || s.Rank != 0 || s.Order != "" || s.OnLeave != ""
	isWrong := slices.ContainsFunc([]string{"max_per_card", "max_per_minute", "args", "when", "rank"}, func(field string) bool { return b.Error(field) != "" })
	return hasLimit || hasChoice || isWrong || b.code() != "" || (b.Shows("args") && len(args) > 0)
}

// Offers is Shows without the rows that are of no use to the visitor. The trigger keeps their fields.
func (b *Builder) Offers(field string) bool {
	s := &b.Spec
	switch {
	case !b.Shows(field):
		return false
	case field == "outsiders":
		return b.Has().Connection
	case field == "wait_for_blockers": // an application's cards have none
		return s.WaitForBlockers || b.Has().MayConnect()
	case !b.ByMember:
		return true
	}
	isSet, advanced := map[string]bool{
		"missed": s.Missed != "", "overlap": s.Overlap != "", "on_leave": s.OnLeave != "", "order": s.Order != "", "rank": s.Rank != 0,
	}[field]
	return isSet || !advanced
}

// BoardOptions returns the boards by their titles.
func (v *Vocabulary) BoardOptions() (menu []Option) {
	for i := range v.Boards {
		menu = append(menu, Option{v.Boards[i].Name, display.Of(storedForm(&v.Boards[i])).Board()})
	}
	return distinct(menu)
}

// columnsOf returns a board's columns by their titles. Retired ones are not among them.
func (v *Vocabulary) columnsOf(board string) (menu []Option) {
	if found := v.BoardNamed(board); found != nil {
		return v.ColumnOptions(board, found.Columns)
	}
	return nil
}

// ColumnOptions returns some of a board's columns by their titles.
func (v *Vocabulary) ColumnOptions(board string, columns []tracker.Column) (menu []Option) {
	for _, c := range columns {
		menu = append(menu, Option{c.ID, v.namesOn(board).Column(c.ID)})
	}
	return distinct(menu)
}

// isColumn reports whether any board has a column.
func (v *Vocabulary) isColumn(id string) bool {
	has := func(c tracker.Column) bool { return c.ID == id }
	return slices.ContainsFunc(v.Boards, func(board api.Board) bool { return slices.ContainsFunc(board.Columns, has) })
}

// namesOn returns the names of a board's columns.
func (v *Vocabulary) namesOn(board string) display.Names {
	if i := slices.IndexFunc(v.Boards, func(b api.Board) bool { return b.Name == board }); i >= 0 {
		return display.Of(storedForm(&v.Boards[i]))
	}
	return display.Names{}
}

// storedForm returns a board with its name as its id.
func storedForm(b *api.Board) *tracker.Board {
	board := &tracker.Board{ID: b.Name, BoardSpec: b.BoardSpec}
	if b.Declared {
		board.Declared = &tracker.Declaration{Title: b.Title, TimeZone: b.TimeZone}
	}
	return board
}
