package editor

import (
	"cmp"
	"net/url"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// This file keeps a trigger in the places that its author chose. An empty board or column means any, so nothing here
// ever empties one.

// missingColumn precedes the name of a column that the chosen board lacks. No id has this sign.
const missingColumn = "?"

// codeMissingPlace marks the fault of a board or a column, whose message is a whole sentence.
const codeMissingPlace = "missing-place"

// pinBoard gives the draft the tenant's only board, so that a later board doesn't widen the trigger. An operator's
// stored trigger may be meant for any board: its sentence says so instead.
func (b *Builder) pinBoard() {
	d := &b.Draft
	if !d.BoardOffered && len(b.Boards) == 1 && (b.IsNew || b.ByMember) {
		d.Chosen.BoardID = cmp.Or(d.Chosen.BoardID, b.Boards[0].Name)
	}
	d.BoardOffered = len(b.Boards) > 0
	d.Home = cmp.Or(d.Home, b.board())
}

// showsBoard reports whether the sentence has the menu of boards. The only board goes without saying, unless it
// excludes events that have no card.
func (b *Builder) showsBoard() bool {
	board := b.Spec.On.BoardID
	switch {
	case len(b.Boards) > 1:
		return true
	case board == "":
		return len(b.Boards) == 1 && !cardless(b.Event)
	}
	mayLackCard := cardless(b.Event) || slices.ContainsFunc(b.Spec.On.Kinds, trigger.IsEffectEvent)
	return mayLackCard || b.BoardNamed(board) == nil
}

// followBoard carries the draft's columns, labels and people to the board that the sentence now has. left is the
// board that it had, and edited has the columns that the visitor has just chosen.
func (b *Builder) followBoard(left string, edited url.Values) {
	d, board := &b.Draft, b.board()
	if board != left {
		b.carryNames(left, board)
	}
	if board == "" || board == d.Home {
		return
	}
	chosen := slices.Concat(edited["on.to"], edited["on.from"], edited["if.columns"], edited["do.move"])
	for _, id := range d.columnFields() {
		// An address can name a board together with its column.
		isOfNewBoard := slices.Contains(chosen, *id) && !Offers(b.columnsOf(d.Home), *id) && Offers(b.columnsOf(board), *id)
		if d.Home != "" && !isOfNewBoard {
			*id = b.carryColumn(d.Home, board, *id)
		}
	}
	d.Home = board
}

// columnFields returns the draft's columns, including those that its event has no use for. It first copies what the
// draft shares with the trigger that it began with.
func (d *Draft) columnFields() []*string {
	d.Columns = slices.Clone(d.Columns)
	d.If.Columns = slices.Clone(d.If.Columns)
	d.cloneActions()
	fields := []*string{&d.Chosen.From, &d.Chosen.To}
	for i := range d.Columns {
		fields = append(fields, &d.Columns[i])
	}
	for _, c := range columnsIn(&d.SubscriptionSpec) {
		fields = append(fields, c.id)
	}
	return fields
}

func (d *Draft) cloneActions() {
	d.Do = d.Do.Clone()
	for _, m := range trigger.Moments() {
		*d.Then.At(m) = (*d.Then.At(m)).Clone()
	}
}

// namedColumn is a field of a trigger that has a column.
type namedColumn struct {
	field string
	id    *string
}

// columnsIn returns the columns of its own board that a trigger names.
func columnsIn(s *trigger.SubscriptionSpec) []namedColumn {
	columns := []namedColumn{{"on.from", &s.On.From}, {"on.to", &s.On.To}, {"to_column", &s.ToColumn}}
	for i := range s.If.Columns {
		columns = append(columns, namedColumn{"if.columns", &s.If.Columns[i]})
	}
	for path, a := range s.Actions() {
		columns = append(columns, namedColumn{path + ".move", &a.Move})
	}
	return slices.DeleteFunc(columns, func(c namedColumn) bool { return *c.id == "" || match.HasExpression(*c.id) })
}

// carryColumn returns the column of one board that has the name of another board's. An equal id means nothing, because
// an application may number the columns of each board. Unless exactly one has the name, the result has missingColumn.
func (v *Vocabulary) carryColumn(from, to, id string) string {
	if id == "" || match.HasExpression(id) {
		return id
	}
	name, wasMissing := strings.CutPrefix(id, missingColumn)
	if !wasMissing && !Offers(v.columnsOf(from), id) { // it was deleted, and its name with it
		return missingColumn
	}
	if !wasMissing {
		name = v.namesOn(from).Column(id)
	}
	namesakes := slices.DeleteFunc(v.columnsOf(to), func(o Option) bool {
		return tracker.Fold(v.namesOn(to).Column(o.Value)) != tracker.Fold(name)
	})
	if len(namesakes) != 1 {
		return missingColumn + name
	}
	return namesakes[0].Value
}

// Namesake returns the column of one board that has the name of another board's; "" unless there is exactly one.
func (v *Vocabulary) Namesake(from, to, id string) string {
	if id = v.carryColumn(from, to, id); !strings.HasPrefix(id, missingColumn) {
		return id
	}
	return ""
}

// carryNames replaces the draft's people and labels by what stands for them on another board.
func (b *Builder) carryNames(from, to string) {
	d := &b.Draft
	d.cloneActions()
	for _, l := range slices.Concat(conditionNames(&d.SubscriptionSpec), actorNames(&d.Chosen), actionNames(&d.SubscriptionSpec)) {
		*l.entries = slices.Clone(*l.entries)
		for i, entry := range *l.entries {
			(*l.entries)[i] = b.carried(from, to, l.list, entry)
		}
	}
	for i, p := range d.Phrases {
		d.Phrases[i].Typed = b.carried(from, to, listOf(p.row()), p.Typed)
	}
	d.Turns.Typed = b.carried(from, to, PeopleList, d.Turns.Typed)
}

// carried returns the text of an input for another board. That has names, because the board may have other ids.
func (b *Builder) carried(from, to, list, text string) string {
	return b.eachEntry(from, list, text, func(left Directory, entry string) string {
		id, known := left.ID(entry)
		next := b.Directory(to, list)
		switch {
		case !known:
			return b.nameOf(left, entry)
		case to == "": // several boards may have the name
			return id
		case next.Picker != nil && next.has(id) && (from == "" || next.name(id) == left.name(id)):
			return id
		case from == "": // its text may name its board
			return left.name(id)
		}
		return left.Text(id)
	})
}

// settle is apply for a draft that may still lack the board of its columns and labels.
func (b *Builder) settle() {
	b.apply()
	needed, boards := b.neededBoards()
	home := b.Draft.Home
	if len(boards) == 1 {
		home = boards[0]
	}
	if !slices.Contains(boards, home) {
		return
	}
	*b.Draft.board() = home
	b.followBoard("", nil)
	b.apply()
	b.narrowedBy = needed
}

// neededBoards returns what keeps a trigger for any board from being one, and the boards that have all of it.
func (b *Builder) neededBoards() (needed string, boards []string) {
	if b.Spec.On.BoardID != "" || !b.testsCards() || b.Spec.Feed || len(b.Boards) < 2 {
		return "", nil
	}
	if columns := columnsIn(&b.Spec); len(columns) > 0 && b.BoardNamed(b.Draft.Home) != nil {
		return "a column", []string{b.Draft.Home}
	}
	directory := b.Directory("", LabelList)
	for _, id := range b.labelIDs() {
		switch owners := directory.onlyOn(id); {
		case owners == nil:
		case needed == "":
			needed = "the label “" + directory.name(id) + "”"
			boards = owners
		default:
			boards = only(boards, func(board string) bool { return slices.Contains(owners, board) })
		}
	}
	return needed, boards
}

// labelIDs returns the labels that the trigger names.
func (b *Builder) labelIDs() (ids []string) {
	for _, l := range b.Draft.namesOf(&b.Spec, b.phrases(), false) {
		if l.list == LabelList {
			ids = append(ids, b.resolve(LabelList, only(*l.entries, isLiteral))...)
		}
	}
	return ids
}

// placeFaults returns the columns that the visitor has to choose again, and the lack of a board.
func (b *Builder) placeFaults() (wrong []client.Field) {
	for _, c := range columnsIn(&b.Spec) {
		if strings.HasPrefix(*c.id, missingColumn) {
			wrong = append(wrong, b.missingColumnFault(c.field, b.board(), *c.id))
		}
	}
	d := &b.Draft
	isAdded := func(id string) bool { return !slices.Contains(d.Stored, id) }
	// A stored trigger for any board may name the labels of several.
	if needed, _ := b.neededBoards(); needed != "" && (b.IsNew || d.On.BoardID != "" || slices.ContainsFunc(b.labelIDs(), isAdded)) {
		wrong = append(wrong, client.Field{Field: "on.board", Code: codeMissingPlace, Message: "Choose a board, because not every board has " + needed + "."})
	}
	return wrong
}

func (b *Builder) missingColumnFault(field, board, id string) client.Field {
	message := "A column of this trigger was removed from its board. Choose another."
	if name := strings.TrimPrefix(id, missingColumn); name != "" {
		message = "Choose the column of " + b.namesOn(board).Board() + " that replaces “" + name + "”."
	}
	return client.Field{Field: field, Code: codeMissingPlace, Message: message}
}

// narrowedAdvice says why the sentence has a board although any board was chosen.
func (b *Builder) narrowedAdvice() Advice {
	return Advice{Text: "The trigger names " + b.narrowedBy + " of " + b.namesOn(b.board()).Board() + ", so it is saved for that board only."}
}
