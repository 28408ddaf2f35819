package editor

import (
	"cmp"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/manage/lint"
	"github.com/triggerd/triggerd/internal/rule/phrasebook"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// This file lets the visitor read and type the names of people and labels, while the trigger gets their ids. The draft
// keeps what was typed, so a name follows the sentence to another board.

// The lists of a declared board. They are also the ids of an input's suggestions.
const (
	PeopleList = "people"
	LabelList  = "labels"
)

// Nouns has the word for an entry of each list.
var Nouns = map[string]string{PeopleList: "person", LabelList: "label"}

// Directory has the people or the labels that the rules of a board may use.
type Directory struct {
	*Picker
	// Complete is false if rules may also use others.
	Complete bool
	// owners has the boards of each folded id, and listed counts the boards that have a list.
	owners map[string][]string
	listed int
}

// BoardList is one board's people or labels, with an id as each Value.
type BoardList struct {
	Board, Title string
	Entries      []Option
}

// NewDirectory joins the lists of some boards. complete says that the rules can meet no other entries.
func NewDirectory(lists []BoardList, complete bool) Directory {
	d := Directory{Complete: complete, owners: make(map[string][]string)}
	var entries []Option
	places := make(map[string]string)
	for _, l := range lists {
		entries = append(entries, l.Entries...)
		if len(l.Entries) > 0 {
			d.listed++
		}
		for _, e := range l.Entries {
			id := tracker.Fold(e.Value)
			d.owners[id] = append(d.owners[id], l.Board)
			places[id] = cmp.Or(places[id], l.Title)
		}
	}
	d.Picker = newPicker(entries, places)
	return d
}

// onlyOn returns the boards that have an id; nil if all or none have it. A board without a list is taken to have the
// ids that are names, such as bug.
func (d Directory) onlyOn(id string) []string {
	owners := d.owners[tracker.Fold(id)]
	if len(owners) == 0 {
		return nil
	}
	fitsUnlisted := d.Complete || tracker.Fold(d.name(id)) == tracker.Fold(id)
	if len(owners) == d.listed && fitsUnlisted {
		return nil
	}
	return owners
}

// Directory returns one of a board's lists, or for "" that of all boards.
func (v *Vocabulary) Directory(board, list string) Directory {
	if v.ReadDirectory == nil {
		return Directory{}
	}
	return v.ReadDirectory(board, list)
}

// board returns the board that the sentence is about; "" for any board.
func (b *Builder) board() string {
	if chosen := *b.Draft.board(); chosen != "" && b.Draft.Event != eventSchedule {
		return chosen
	}
	if len(b.Boards) == 1 {
		return b.Boards[0].Name
	}
	return ""
}

// removedEntry stands for an id of the opened trigger that its board no longer has.
const removedEntry = "(removed)"

// isLiteral reports whether an entry of a list names a person or a label.
func isLiteral(entry string) bool {
	isActor := entry == "application" || strings.HasPrefix(entry, lint.BotActor) || strings.HasPrefix(entry, "token:")
	return !isActor && !match.HasExpression(entry) && !strings.Contains(entry, "‹")
}

// resolve returns the entries of a list with ids for names. Unknown entries stay.
func (b *Builder) resolve(list string, entries []string) []string {
	if len(entries) == 0 {
		return entries
	}
	directory := b.Directory(b.board(), list)
	ids := slices.Clone(entries)
	for i, entry := range entries {
		fitsOtherBoards := !directory.Complete && slices.Contains(b.Draft.Stored, entry) // an id would not
		if !match.HasExpression(entry) && !fitsOtherBoards {
			ids[i], _ = directory.ID(entry)
		}
	}
	return ids
}

// nameOf returns what the page shows for an entry.
func (b *Builder) nameOf(directory Directory, entry string) string {
	if _, known := directory.ID(entry); !known && directory.Complete && isLiteral(entry) && slices.Contains(b.Draft.Stored, entry) {
		return removedEntry
	}
	return directory.Text(entry)
}

// named returns the text of an input with names for ids.
func (b *Builder) named(board, list, text string) string {
	return b.eachEntry(board, list, text, b.nameOf)
}

// eachEntry replaces the entries in the text of an input, if the board has such a list.
func (b *Builder) eachEntry(board, list, text string, replace func(Directory, string) string) string {
	if Nouns[list] == "" || text == "" {
		return text
	}
	directory := b.Directory(board, list)
	if directory.Picker == nil {
		return text
	}
	entries := splitEntries(text, b.Draft.Whole)
	names := make([]string, len(entries))
	for i, entry := range entries {
		names[i] = replace(directory, entry)
	}
	if slices.Equal(names, entries) {
		return text
	}
	return strings.Join(names, ", ")
}

// namedList is a list of a trigger that has people or labels.
type namedList struct {
	field, list string
	entries     *[]string
}

func conditionNames(s *trigger.SubscriptionSpec) []namedList {
	return []namedList{
		{"if.labels_all", LabelList, &s.If.LabelsAll},
		{"if.labels_any", LabelList, &s.If.LabelsAny},
		{"if.labels_none", LabelList, &s.If.LabelsNone},
		{"if.assignees", PeopleList, &s.If.Assignees},
	}
}

// actionNames leaves out those of a new card, whose board is never declared.
func actionNames(s *trigger.SubscriptionSpec) (lists []namedList) {
	for path, a := range s.Actions() {
		lists = append(lists,
			namedList{path + ".add_labels", LabelList, &a.AddLabels},
			namedList{path + ".remove_labels", LabelList, &a.RemoveLabels},
			namedList{path + ".assign", PeopleList, &a.Assign},
			namedList{path + ".unassign", PeopleList, &a.Unassign},
		)
	}
	return lists
}

func actorNames(on *trigger.EventFilter) []namedList {
	return []namedList{{"on.actors", PeopleList, &on.Actors}}
}

func (b *Builder) resolveAll(lists []namedList) {
	for _, l := range lists {
		*l.entries = b.resolve(l.list, *l.entries)
	}
}

// listOf returns the list that has a phrase's values, or "".
func listOf(row *phrasebook.Phrase) string {
	return map[phrasebook.Takes]string{phrasebook.Labels: LabelList, phrasebook.People: PeopleList}[row.Takes]
}

// namesOf returns all lists of a trigger, and those that the draft keeps as texts.
func (d *Draft) namesOf(s *trigger.SubscriptionSpec, phrases []phrase, withTurns bool) []namedList {
	lists := slices.Concat(conditionNames(s), actorNames(&s.On), actionNames(s))
	for i, p := range phrases {
		if list := listOf(p.row()); list != "" {
			lists = append(lists, namedList{phraseName(i), list, new(splitValues(p.Typed, d.Whole))})
		}
	}
	if withTurns {
		lists = append(lists, namedList{"do." + stepTurns, PeopleList, new(splitValues(d.Turns.Typed, d.Whole))})
	}
	return lists
}

// MarkStored records that the draft's people, labels and due dates are those of a stored trigger.
func (d *Draft) MarkStored() {
	for _, l := range d.namesOf(&d.SubscriptionSpec, d.Phrases, true) {
		d.Stored = append(d.Stored, *l.entries...)
	}
	for _, due := range duesIn(&d.SubscriptionSpec) {
		d.Stored = append(d.Stored, due.text)
	}
	for _, pair := range d.Pairs {
		if len(pair.Value) <= idMaxBytes {
			d.Stored = append(d.Stored, pair.Value)
		}
	}
}

// idMaxBytes is more than the length of any id of a person or a label.
const idMaxBytes = 256

// The codes of a person's or a label's fault, whose message is a whole sentence.
const (
	codeUnknownName = "unknown-name"
	// codePartOfName is for a text that the visitor may still be typing.
	codePartOfName = "part-of-name"
)

// nameFaults returns the people and labels that the board does not have.
func (b *Builder) nameFaults() (wrong []client.Field) {
	takesTurns := b.Draft.acts() && b.hasStep(stepTurns)
	for _, l := range b.Draft.namesOf(&b.Spec, b.phrases(), takesTurns) {
		for _, entry := range only(*l.entries, isLiteral) {
			if fault := b.nameFault(l.field, b.board(), l.list, entry); fault != nil {
				wrong = append(wrong, *fault)
				break
			}
		}
	}
	return wrong
}

// nameFault returns nil if a rule on the board may use an entry.
func (b *Builder) nameFault(field, board, list, entry string) *client.Field {
	directory := b.Directory(board, list)
	if b.nameOf(directory, entry) == removedEntry { // also on a board that accepts any text
		return &client.Field{Field: field, Code: codeUnknownName, Message: "A " + Nouns[list] + " of this trigger was removed from the board. Choose another."}
	}
	if _, known := directory.ID(entry); known || !directory.Complete {
		return nil
	}
	fault := &client.Field{Field: field, Code: codeUnknownName, Message: directory.Why(Nouns[list], entry)}
	if directory.Suggests(entry) {
		fault.Code = codePartOfName
	}
	return fault
}

// ActorsControl returns the input for the people who can start the trigger.
func (b *Builder) ActorsControl() Control {
	c := Control{Name: "on.actors", Label: "Only these", Value: b.named(b.board(), PeopleList, strings.Join(b.Spec.On.Actors, ", "))}
	if b.Has().DeclaredBoards {
		c.List = PeopleList
	}
	return c
}

// NameList has the suggestions of the inputs whose List is ID.
type NameList struct {
	ID string
	// Board and List say which directory has them.
	Board, List string
}

// NameLists returns the lists of suggestions that the sentence's inputs can refer to.
func (b *Builder) NameLists() []NameList {
	lists := []NameList{{PeopleList, b.board(), PeopleList}, {LabelList, b.board(), LabelList}}
	if other := cmp.Or(b.inputBoard(), b.board()); other != b.board() {
		lists = append(lists, NameList{PeopleList + ofInput, other, PeopleList}, NameList{LabelList + ofInput, other, LabelList})
	}
	return lists
}

func (b *Builder) labelNames(ids []string) (names []string) {
	for _, id := range ids {
		names = append(names, b.named(b.board(), LabelList, id))
	}
	return names
}
