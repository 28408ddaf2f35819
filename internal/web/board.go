package web

import (
	"cmp"
	"html/template"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/model/display"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/web/internal/editor"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func (p *Pages) boardRoutes() {
	p.get("/w/{tenant}/boards", p.boards)
	p.form("/w/{tenant}/new-board", p.boardNew, p.boardCreate)
	p.get("/w/{tenant}/boards/{board}", p.board)
	p.form("/w/{tenant}/boards/{board}/new-card", p.cardNew, p.cardCreate)
	p.form("/w/{tenant}/boards/{board}/columns", p.columns, p.columnsSave)
	p.mux.HandleFunc("GET /w/{tenant}/boards/{board}/cards/{card}", p.signedIn(p.boardCard))
	p.mux.HandleFunc("GET /w/{tenant}/boards/{board}/sweeps", p.signedIn(p.boardSweeps))
	p.form("/w/{tenant}/cards/{card}/move", p.moves, p.cardMove)
	p.mux.HandleFunc("GET /w/{tenant}/cards/{card}/moves", p.signedIn(p.movesMenu))
}

const boardCookie = "board"

// boards leads to the board that the visitor saw last, or the first.
func (p *Pages) boards(c *call) (*page, error) {
	boards, err := c.boards()
	if err != nil {
		return nil, err
	}
	if len(boards) == 0 && c.isMember() {
		return errorPage(http.StatusNotFound, "there is no board yet"), nil
	}
	if len(boards) == 0 {
		return redirect(c.to("start")), nil
	}
	return redirect(c.to("boards", c.currentBoard(boards).Name)), nil
}

// boardPage is the data of a board's page.
type boardPage struct {
	api.BoardView
	Tenant  string
	CanEdit bool
	// Member is set if the visitor may edit only cards, and only those without a key.
	Member bool
	// Boards are all of the workspace. They are not read with single cards.
	Boards []option
	// Names are the board's. Retired is set if its application has deleted the board.
	Names   display.Names
	Retired bool
	// Text is what the visitor looks for.
	Text string
	// Long is the column that shows as many cards as it can.
	Long string
	// Open is the id of the card that is open over the board.
	Open string
	// Adding is the column whose field for a new card has the focus.
	Adding string
	// New is the id of the card that the visitor has just created.
	New string
	// Tracker is the title of the tracker that fills the board, for those who can add cards; "" if there is none.
	Tracker string
	// Advice is for a visitor who is asked for a name.
	Advice nameAdvice
	// Swept is set if the board has a schedule over cards, which Triggers lacks. It is read only if OffersWorkflow.
	Swept bool
	// Sweeps is nil if only some cards were read.
	Sweeps *sweeps

	words editor.Vocabulary
	// spends reports whether a launch would spend a label.
	spends func(label string) bool
	// severalRepos says that cards are of issues in more than one repository.
	severalRepos bool
}

func (p *Pages) board(c *call) (*page, error) {
	q := c.URL.Query()
	b, err := c.board(c.PathValue("board"), url.Values{"search": {strings.TrimSpace(q.Get("text"))}, "long": {q.Get("long")}})
	if err != nil {
		return nil, err
	}
	b.Adding = q.Get("add")
	if b.CanEdit {
		b.Tracker = c.trackerOf(b.Name).Title
	}
	b.Swept = b.OffersWorkflow() && c.hasSweep(b.Name)
	if byLink(c.Me) {
		b.Advice = c.nameAdvice()
	}
	if err := b.showNew(c, q.Get("new")); err != nil {
		return nil, err
	}
	p.setCookie(c.w, boardCookie, b.Name, int(sessionAge.Seconds()))
	return &page{Template: "board", Title: b.Names.Board(), Tab: "board", Class: "full", Scripts: []string{"board.js"}, Data: b}, nil
}

// showNew marks a card that was just created, and adds it if its column is cut before it.
func (b *boardPage) showNew(c *call, id string) error {
	if b.New = id; id == "" {
		return nil
	}
	one, err := c.board(b.Name, url.Values{"cards": {id}})
	if err != nil {
		return err
	}
	for i := range min(len(b.Columns), len(one.Columns)) {
		if column := &b.Columns[i]; !slices.ContainsFunc(column.Cards, func(card api.BoardCard) bool { return card.ID == id }) {
			column.Cards = append(column.Cards, one.Columns[i].Cards...)
		}
	}
	return nil
}

// board reads a board as its page shows it. The page of a card shows it too, under the card.
func (c *call) board(name string, query url.Values) (*boardPage, error) {
	b := &boardPage{Tenant: c.Tenant, CanEdit: c.canEdit() || c.isMember(), Member: c.isMember(), Text: query.Get("search"), Long: query.Get("long")}
	if _, err := c.api.Get(c.Context(), c.path("boards", name, "view"), query, &b.BoardView); err != nil {
		return nil, err
	}
	columns, repo := make([]tracker.Column, len(b.Columns)), ""
	for i := range b.Columns {
		columns[i] = b.Columns[i].Column
		for _, card := range b.Columns[i].Cards {
			if card.External != nil {
				b.severalRepos = b.severalRepos || repo != "" && repo != card.External.Repo
				repo = card.External.Repo
			}
		}
	}
	b.words.Boards = []api.Board{{BoardSpec: tracker.BoardSpec{OwnTitle: b.Title, Columns: columns}}}
	b.words.Boards[0].Name = b.Name
	b.words.Called = c.called()
	if b.words.ByMember = c.isMember(); b.words.ByMember {
		b.words.Bots, _ = c.bots() // the board has to open without them
	}
	b.readNames(c)
	var spent []string
	for i := range b.Triggers {
		spent = append(spent, b.Triggers[i].Consume...)
	}
	b.spends = tracker.InFold(spent)
	if query.Has("cards") {
		return b, nil
	}
	b.Sweeps, _ = c.sweeps(b.Name) // the board has to open without this
	boards, err := c.boards()
	b.Boards = boardOptions(boards)
	return b, err
}

// readNames reads the display names of the board, and of its cards' people and labels.
func (b *boardPage) readNames(c *call) {
	source := c.names()
	b.Names = source.On(b.Name)
	b.words.Names = source
	if !b.Declared {
		source.Add(b.words.Boards[0])
		return
	}
	board := source.Board(b.Name)
	b.Retired = board.IsRetired()
	var people, labels []string
	for i := range b.Columns {
		column := &b.Columns[i]
		if board.IsDeclared() && board.AnyColumn(column.ID) == nil { // a list of boards lacks the retired columns
			board.Declared.FormerColumns = append(board.Declared.FormerColumns, column.Column)
		}
		for j := range column.Cards {
			people = append(people, column.Cards[j].Assignees...)
			labels = append(labels, column.Cards[j].Labels...)
		}
	}
	source.Expect(b.Name, people, labels)
}

// AddsCards reports whether the visitor may create a card here. Only its application fills a declared board.
func (b *boardPage) AddsCards() bool { return b.CanEdit && !b.Declared }

// To returns the address of a page of the workspace.
func (b *boardPage) To(segments ...string) string { return pageURL(b.Tenant, segments...) }

// Empty reports whether the board has no card, or none with the text.
func (b *boardPage) Empty() bool {
	return !slices.ContainsFunc(b.Columns, func(c api.BoardColumn) bool { return c.Count > 0 })
}

// Hidden returns how many cards of a long column are not shown.
func (b *boardPage) Hidden(column *api.BoardColumn) int { return column.Count - len(column.Cards) }

// cardFace is a card as a board shows it, in the template "card".
type cardFace struct {
	*api.BoardCard
	Tenant  string
	CanEdit bool
	Open    bool
	New     bool
	// Number is "#12", or "hello#12" if the board has issues of several repositories.
	Number  string
	DueDate dueDate
	// Link is where its title leads, and Names are those of its board.
	Link  string
	Names display.Names

	spends func(label string) bool
}

// To returns the address of a page of the card.
func (f cardFace) To(segments ...string) string {
	return pageURL(f.Tenant, append([]string{"cards", f.Name}, segments...)...)
}

// Spends reports whether a launch would spend the label.
func (f cardFace) Spends(label string) bool { return f.spends(label) }

// faceLabels is how many labels a card shows on a board. Its own page has all.
const faceLabels = 8

// ShownLabels returns the labels on the card's face. If there are too many, armed ones come first.
func (f cardFace) ShownLabels() []string {
	if len(f.Labels) <= faceLabels {
		return f.Labels
	}
	var armed, others []string
	for _, l := range f.Labels {
		if f.spends(l) {
			armed = append(armed, l)
		} else {
			others = append(others, l)
		}
	}
	return append(armed, others...)[:faceLabels]
}

// HiddenLabels returns how many labels ShownLabels leaves out.
func (f cardFace) HiddenLabels() int { return max(len(f.Labels)-faceLabels, 0) }

// Face returns a card as the board shows it.
func (b *boardPage) Face(card *api.BoardCard) cardFace {
	f := cardFace{BoardCard: card, Tenant: b.Tenant, CanEdit: b.CanEdit, Open: card.ID == b.Open, New: card.ID == b.New, spends: b.spends}
	f.Names = b.Names
	f.Number = cardNumber(card.Name)
	f.Link = f.To()
	if b.Member {
		f.Link = cmp.Or(b.Names.ApplicationURL(shownCard(&card.CardHead)), f.Link)
	}
	if b.Member && card.Key != "" {
		f.CanEdit = false
	}
	f.DueDate = b.dueOf(&card.CardHead)
	if card.Run != nil {
		f.BoardCard = new(*card)
		f.Run = b.titled(card.Run)
	}
	if b.severalRepos {
		f.Number = card.Name[strings.LastIndexByte(card.Name, '/')+1:]
	}
	if b.Declared {
		f.Number = besideTitle(&card.CardHead, b.Names)
	}
	return f
}

// titled returns a copy of a row for display, with its trigger's title.
func (b *boardPage) titled(e *api.Effect) *api.Effect {
	shown := *e
	shown.Bot = b.words.Called.Bot(e.Bot)
	if i := slices.IndexFunc(b.Triggers, func(t api.BoardTrigger) bool { return t.Name == e.Subscription }); i >= 0 {
		shown.Subscription = b.titleOf(&b.Triggers[i])
	}
	return &shown
}

// Search returns the texts that Find cards searches while somebody types, one on a line. They are
// those that tracker.CardListParams.Search covers after Enter.
func (f cardFace) Search() string {
	return strings.Join(slices.Concat([]string{f.Title, besideTitle(&f.CardHead, f.Names)}, f.Names.Labels(f.Labels), f.Names.People(f.Assignees)), "\n")
}

// About says what the card's run does, after its state.
func (f cardFace) About() template.HTML {
	words := phrase{f.Run.Bot}
	took := tookOf(f.Run)
	waits := wording.Tile(f.Run.Row(), f.Run.Bot, f.Run.Repository)
	switch {
	case wording.Delayed(f.Run.Row()):
		words = phrase{waits}
	case f.Run.Row().AwaitsBase():
		words = append(words, " waits for the base branch")
	case f.Run.Row().Deferred():
		words = append(words, ", until ", at(f.Run.NotBefore))
	case isIdleTimer(f.Run):
		words = idleWords(f.Run)
	case f.Run.State == trigger.StateWaiting && f.Run.NotBefore != nil:
		words = phrase{f.Run.Subscription, ": due ", at(f.Run.NotBefore)}
	case waits != "":
		words = phrase{waits}
	case f.Run.Row().RunFailed() && f.Run.Generation > 0:
		words = append(words, ", "+wording.Plural(f.Run.Generation+1, "run"))
	case f.Run.State == trigger.StateFailed && f.Run.Attempts > 1:
		words = append(words, ", "+wording.Plural(f.Run.Attempts, "attempt"))
	case took != "":
		words = append(words, ", ", took)
	}
	return words.html()
}

// Missing says what keeps the card from starting something in its column: "no ship-it label".
func (f cardFace) Missing() template.HTML {
	c := &f.Lacks.Condition
	chip := func(l string) label { return label{text: f.Names.Label(l)} }
	if len(c.Lacks) > 0 {
		return phrase{"no ", join(each(c.Lacks, chip), "or"), " label"}.html()
	}
	return phrase{"has the label ", join(each(c.Extra, chip), "and")}.html()
}

// boardCard answers with one card, for a script that has moved it.
func (p *Pages) boardCard(c *call) {
	b, err := c.board(c.PathValue("board"), url.Values{"cards": {c.PathValue("card")}})
	if err != nil {
		p.fail(c, err)
		return
	}
	for i := range b.Columns {
		for j := range b.Columns[i].Cards {
			p.fragment(c, "board", "card", b.Face(&b.Columns[i].Cards[j]))
			return
		}
	}
	http.NotFound(c.w, c.Request)
}

func (p *Pages) boardNew(*call) (*page, error) {
	return &page{Template: "new-board", Title: "New board", Tab: "board", Main: "page narrow"}, nil
}

func (p *Pages) boardCreate(c *call) (string, error) {
	body := api.Board{}
	title := oneLine(c.PostForm.Get("name"))
	body.Columns = tracker.ColumnsFor(strings.Split(c.PostForm.Get("columns"), ","))
	switch {
	case title == "":
		return "", wrong("name", "is required")
	case len([]rune(title)) > titleMax:
		return "", wrong("name", titleTooLong)
	case len(body.Columns) == 0:
		return "", wrong("columns", "must have at least one name")
	}
	if err := checkColumnNames(body.Columns, nil); err != nil {
		return "", err
	}
	if n := len(body.Columns); n > 1 {
		body.Columns[n-1].Terminal = true
	}
	if !tracker.ValidName(title) {
		body.OwnTitle = title
	}
	name, err := createTitled(title, "board", func(name string) error {
		body.Name = name
		return c.api.Create(c.Context(), c.path("boards"), body, nil)
	})
	return c.to("boards", name), err
}
