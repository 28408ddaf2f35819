package editor

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/rule/features"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// application declares the boards of a tenant.
type application struct {
	boards []api.Board
	labels map[string][]Option
}

func newApplication() *application {
	return &application{labels: make(map[string][]Option)}
}

// declare adds a board. Each option has an id and a name.
func (a *application) declare(title string, columns, labels []Option) string {
	var board api.Board
	board.Name = "b" + strconv.Itoa(len(a.labels))
	board.Title = title
	board.Declared = true
	for _, c := range columns {
		board.Columns = append(board.Columns, tracker.Column{ID: c.Value, Name: c.Text})
	}
	a.boards = append(a.boards, board)
	a.labels[board.Name] = labels
	return board.Name
}

// vocabulary returns what a member's page reads now.
func (a *application) vocabulary() *Vocabulary {
	read := func(board, list string) Directory {
		var lists []BoardList
		for i := range a.boards {
			if b := &a.boards[i]; list == LabelList && (board == "" || board == b.Name) {
				lists = append(lists, BoardList{Board: b.Name, Title: b.Title, Entries: a.labels[b.Name]})
			}
		}
		return NewDirectory(lists, len(lists) > 0)
	}
	return &Vocabulary{Boards: slices.Clone(a.boards), ByMember: true, Features: features.OfDeclaredBoard(), ReadDirectory: read}
}

// begin opens the editor for a new trigger, as its page does.
func (a *application) begin() *Builder {
	b := &Builder{Vocabulary: a.vocabulary(), IsNew: true, Draft: DraftFrom(trigger.SubscriptionSpec{})}
	if len(a.boards) > 1 {
		b.Draft.Chosen.BoardID = a.boards[0].Name
	}
	b.Read(nil)
	return b
}

// open opens the editor for a stored trigger, or for its copy.
func (a *application) open(s *trigger.SubscriptionSpec, asCopy bool) *Builder {
	b := &Builder{Vocabulary: a.vocabulary(), IsNew: asCopy, Draft: DraftFrom(*s)}
	b.Draft.MarkStored()
	if asCopy {
		b.Draft.CopyOf = "original"
	}
	b.Read(nil)
	return b
}

// submit is send in a later request, which reads the boards again. It reports whether the page would save.
func (a *application) submit(t require.TestingT, b *Builder, changes ...string) bool {
	form := b.Values()
	for pair := range slices.Chunk(changes, 2) {
		form.Set(pair[0], pair[1])
	}
	*b = Builder{Vocabulary: a.vocabulary(), IsNew: b.IsNew, Draft: b.Draft}
	base, err := json.Marshal(b.Draft)
	require.NoError(t, err)
	form.Set("base", string(base))
	b.Draft, err = BaseOf(form)
	require.NoError(t, err)
	return len(b.Read(form)) == 0 && !b.Unseen
}

// choice is what an author has chosen, by name. An empty board is any board.
type choice struct{ board, column, label string }

// placesMachine edits triggers while their application changes its boards.
type placesMachine struct {
	*application
	// numbered gives the columns of each board the ids 1, 2 and 3. Otherwise ids are unique.
	numbered bool
	editor   *Builder
	chosen   choice
	saved    []trigger.SubscriptionSpec
	choices  []choice
	saves    *int
}

func (m *placesMachine) addBoard(t *rapid.T) {
	n := len(m.labels)
	var columns, labels []Option
	for i, name := range rapid.Permutation([]string{"To do", "Doing", "Review", "Done"}).Draw(t, "columns")[:3] {
		id := fmt.Sprint("c", n, "-", i)
		if m.numbered {
			id = strconv.Itoa(i + 1)
		}
		columns = append(columns, Option{id, name})
	}
	for _, name := range rapid.Permutation([]string{"Bug", "Urgent", "Late"}).Draw(t, "labels")[:2] {
		id := rapid.SampledFrom([]string{"all-" + name, fmt.Sprint("l", n, "-", name)}).Draw(t, "label's id")
		labels = append(labels, Option{id, name})
	}
	m.declare(fmt.Sprint("Board ", n), columns, append(labels, Option{"all-Keep", "Keep"}))
}

func (m *placesMachine) deleteSomething(t *rapid.T) {
	i := rapid.IntRange(0, len(m.boards)-1).Draw(t, "board")
	board := &m.boards[i]
	switch what := rapid.SampledFrom([]string{"column", "label", "board"}).Draw(t, "what"); {
	case what == "column" && len(board.Columns) > 1:
		board.Columns = board.Columns[1:]
	case what == "label" && len(m.labels[board.Name]) > 1:
		m.labels[board.Name] = m.labels[board.Name][1:]
	case what == "board" && len(m.boards) > 1:
		m.boards = slices.Delete(m.boards, i, i+1)
	}
}

// columnField returns the name of the sentence's menu of columns.
func (m *placesMachine) columnField() string {
	if m.editor.Values().Has("on.to") {
		return "on.to"
	}
	return "if.columns"
}

func (m *placesMachine) beginTrigger(t *rapid.T) {
	m.editor = m.begin()
	m.chosen = choice{board: m.boards[0].Name}
	event := rapid.SampledFrom([]string{eventEnters, "created", eventIdle, eventSweep}).Draw(t, "event")
	m.submit(t, m.editor, "event", event, "idle", "1d", "bot", noBot+"comment", "do.comment", "Hello")
	if !rapid.Bool().Draw(t, "any column") {
		m.chooseColumn(t)
	}
	if !rapid.Bool().Draw(t, "any label") {
		m.chosen.label = rapid.SampledFrom(m.labels[m.chosen.board]).Draw(t, "label").Text
		m.submit(t, m.editor, "if.labels_none", m.chosen.label)
	}
}

func (m *placesMachine) chooseColumn(t *rapid.T) {
	if columns := m.editor.columnMenu("")[1:]; len(columns) > 0 {
		column := rapid.SampledFrom(columns).Draw(t, "column")
		m.chosen.board = cmp.Or(m.chosen.board, m.editor.board())
		m.chosen.column = column.Text
		m.submit(t, m.editor, m.columnField(), column.Value)
	}
}

func (m *placesMachine) chooseBoard(t *rapid.T) {
	if m.editor.Values().Has("on.board") {
		m.chosen.board = rapid.SampledFrom(m.editor.boardMenu("")).Draw(t, "board").Value
		m.submit(t, m.editor, "on.board", m.chosen.board)
	}
}

func (m *placesMachine) openSaved(t *rapid.T) {
	if len(m.saved) > 0 {
		i := rapid.IntRange(0, len(m.saved)-1).Draw(t, "trigger")
		m.editor = m.open(&m.saved[i], rapid.Bool().Draw(t, "as a copy"))
		m.chosen = m.choices[i]
	}
}

func (m *placesMachine) save(t *rapid.T) {
	if !m.submit(t, m.editor) {
		return
	}
	*m.saves++
	s := m.editor.Spec
	m.saved = append(m.saved, s)
	m.choices = append(m.choices, m.chosen)
	if m.chosen.label == "" {
		return
	}
	require.Len(t, s.If.LabelsNone, 1, "the label stays")
	for i := range m.boards {
		board := m.boards[i].Name
		isLabel := func(o Option) bool { return o.Value == s.If.LabelsNone[0] && o.Text == m.chosen.label }
		// A trigger for any board may have been saved before this board was declared.
		isOlder := s.On.BoardID == "" && m.editor.Draft.On.BoardID == "" && !m.editor.IsNew
		exists := slices.ContainsFunc(m.boards, func(b api.Board) bool { return slices.ContainsFunc(m.labels[b.Name], isLabel) })
		if (s.On.BoardID == "" || s.On.BoardID == board) && !isOlder && exists {
			require.True(t, slices.ContainsFunc(m.labels[board], isLabel), "%s lacks %s", board, s.If.LabelsNone[0])
		}
	}
}

// check requires that each column in which a saved trigger matches is one that its author chose.
func (m *placesMachine) check(t *rapid.T) {
	for i := range m.saved {
		s, chosen := &m.saved[i], m.choices[i]
		for j := range m.boards {
			board := &m.boards[j]
			for _, c := range board.Columns {
				isOnBoard := s.On.BoardID == "" || s.On.BoardID == board.Name
				isInColumn := (s.On.To == "" || s.On.To == c.ID) && (len(s.If.Columns) == 0 || slices.Contains(s.If.Columns, c.ID))
				if isOnBoard && isInColumn {
					require.Contains(t, []string{"", board.Name}, chosen.board, "it matches on %s", board.Name)
					require.Contains(t, []string{"", c.Name}, chosen.column, "it matches in %s", c.Name)
				}
			}
		}
	}
}

// No change of the board, no duplicate and no new board makes a trigger match outside the places that its author chose.
func TestATriggerNeverWidens(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	saves := 0
	rapid.Check(t, func(t *rapid.T) {
		m := &placesMachine{application: newApplication(), numbered: rapid.Bool().Draw(t, "numbered"), saves: &saves}
		for range rapid.IntRange(1, 2).Draw(t, "boards") {
			m.addBoard(t)
		}
		m.beginTrigger(t)
		steps := []func(*rapid.T){m.chooseBoard, m.chooseBoard, m.openSaved, m.addBoard, m.deleteSomething, m.chooseColumn, m.beginTrigger}
		for range 8 {
			steps[rapid.IntRange(0, len(steps)-1).Draw(t, "step")](t)
			if !rapid.Bool().Draw(t, "go on editing") {
				m.save(t)
			}
			m.check(t)
		}
	})
	require.Greater(t, saves, 100)
}

// twoBoards has equal names with other ids, and equal ids with other names.
func twoBoards() (a *application, site, help string) {
	a = newApplication()
	site = a.declare("Website", []Option{{"1", "To do"}, {"2", "Review"}, {"3", "Done"}}, []Option{{"u1", "Urgent"}, {"bug", "Bug"}})
	help = a.declare("Support", []Option{{"1", "done"}, {"2", "Inbox"}}, []Option{{"u2", "Urgent"}, {"bug", "Bug"}})
	return a, site, help
}

func TestColumnsCarryOverByName(t *testing.T) {
	t.Parallel()
	a, site, help := twoBoards()
	original := trigger.SubscriptionSpec{On: onEvents{BoardID: site, To: "3"}, If: ifCard{LabelsAll: []string{"u1"}}, Do: &trigger.CardAction{Move: "2"}}
	b := a.open(&original, true)
	wrong := b.send(t, "on.board", help)
	require.Len(t, wrong, 1)
	require.Equal(t, "do.move", wrong[0].Field)
	require.Equal(t, "Choose the column of Support that replaces “Review”.", wrong[0].Message)
	require.Empty(t, b.send(t, "on.board", site))
	require.Equal(t, original, b.Spec, "the way back loses nothing")

	b.send(t, "on.board", help)
	require.Empty(t, b.send(t, "do.move", "2"))
	require.Equal(t, onEvents{BoardID: help, To: "1"}, b.Spec.On)
	require.Equal(t, []string{"u2"}, b.Spec.If.LabelsAll)
}

func TestALabelKeepsATriggerOnItsBoard(t *testing.T) {
	t.Parallel()
	a, site, help := twoBoards()
	b := a.begin()
	b.send(t, "event", eventLabeled, "on.board", "", "bot", noBot+"comment", "do.comment", "Hello")
	require.Equal(t, []Option{{"u1", "Urgent (Website)"}, {"bug", "Bug"}, {"u2", "Urgent (Support)"}}, b.Directory("", LabelList).Options())
	require.Empty(t, b.send(t, "if.labels_all", "Bug"))
	require.Empty(t, b.Spec.On.BoardID, "every board has that id")

	require.NotEmpty(t, b.send(t, "if.labels_all", "Urgent (Website), Urgent (Support)"), "no board has both")
	require.Empty(t, b.send(t, "if.labels_all", "Urgent (Support)"))
	require.Equal(t, help, b.Spec.On.BoardID)
	require.Equal(t, "Urgent", b.Values().Get("if.labels_all"))
	require.Contains(t, b.Suggestions()[0].Text, "the label “Urgent” of Support")

	former := trigger.SubscriptionSpec{If: ifCard{LabelsAll: []string{"u1"}}, Do: &trigger.CardAction{Comment: "Hello"}}
	require.Equal(t, site, a.open(&former, false).Spec.On.BoardID, "a trigger that was saved without its board")
}

func TestADeletedLabelIsNoTextOnAnotherBoard(t *testing.T) {
	t.Parallel()
	a, site, _ := twoBoards()
	b := a.open(&trigger.SubscriptionSpec{On: onEvents{BoardID: site, Kinds: labeling}, If: ifCard{LabelsNone: []string{"gone"}}, Do: &trigger.CardAction{Comment: "Hello"}}, true)
	b.Boards = append(b.Boards, testWords().Boards...)
	require.Contains(t, fmt.Sprint(b.send(t, "on.board", "plan")), "was removed")
}
