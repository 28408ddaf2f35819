package web

import (
	"html/template"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/model/display"
	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/internal/web/internal/editor"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

func (p *Pages) cardRoutes() {
	p.get("/w/{tenant}/cards/{card}", p.card)
	p.form("/w/{tenant}/cards/{card}/edit", p.card, p.cardEdit)
	p.form("/w/{tenant}/cards/{card}/comments", p.card, p.cardComment)
	p.act("/w/{tenant}/cards/{card}/labels", p.cardNames("labels"))
	p.act("/w/{tenant}/cards/{card}/assignees", p.cardNames("assignees"))
	p.act("/w/{tenant}/cards/{card}/blockers", p.cardBlockers)
	p.act("/w/{tenant}/cards/{card}/due", p.cardDue)
	p.act("/w/{tenant}/cards/{card}/relabel", p.cardRelabel)
	p.act("/w/{tenant}/cards/{card}/delete", p.cardDelete)
}

// cardPage is the data of a card's panel.
type cardPage struct {
	api.CardDetail
	// At is the address of the card, and Close that of the page under it.
	At, Close string
	// Under is the board below the panel; nil if it was deleted.
	Under *boardPage
	Moves []cardMove
	Whys  []why
	// FarWhys are the triggers that need more than one change.
	FarWhys []why
	Log     []logEntry
	// Work has the launches at the top of the card, and Pulls its pull requests, the latest first.
	Work  []work
	Pulls []ops.PullStatus
	// Upcoming is nil if nothing is planned for the card.
	Upcoming *nextSteps
	// Older is the address of the page with what happened before; Later says that this is such a page.
	Older string
	Later bool
	// Known are the labels in use.
	Known []string
	// People are the suggestions for an assignee.
	People knownPeople
	// Editing shows the title and the text as a form.
	Editing bool
	// Gone says that the card was deleted. Then only Log is set.
	Gone bool

	// Names are those of the card's board.
	Names display.Names

	words    *editor.Vocabulary
	triggers []api.Subscription
	titles   titles
	// launches are the card's latest effects, newest first.
	launches []*api.Effect
	// replaced has the ids of the holds that a later launch has replaced.
	replaced []string
	// firedBy has the text of the comment that fired each hold, by the hold's id.
	firedBy map[string]string
}

// Column returns the name of the card's column.
func (d *cardPage) Column() string {
	if d.Names.Declared() {
		return d.Names.Column(d.CardHead.Column)
	}
	for _, m := range d.Moves {
		if m.Here {
			return m.Name
		}
	}
	return "No column"
}

// Beside returns what stands above the card's title. It may be empty.
func (d *cardPage) Beside() string { return besideTitle(&d.CardHead, d.Names) }

// ApplicationURL returns the card's address in its application, if it has one.
func (d *cardPage) ApplicationURL() string { return d.Names.ApplicationURL(shownCard(&d.CardHead)) }

// LabelOptions pairs the ids of labels with their names.
func (d *cardPage) LabelOptions(ids []string) []option { return namedOptions(ids, d.Names.Label) }

// PersonOptions does the same for people.
func (d *cardPage) PersonOptions(ids []string) []option { return namedOptions(ids, d.Names.Person) }

// BlockerOptions returns the blockers that the card's page can remove.
func (d *cardPage) BlockerOptions() []option {
	return namedOptions(d.LocalBlockers(), func(name string) string { return name })
}

func namedOptions(ids []string, name func(id string) string) (options []option) {
	for _, id := range ids {
		options = append(options, option{id, name(id)})
	}
	return options
}

// Text returns the card's text.
func (d *cardPage) Text() template.HTML {
	if d.External != nil {
		return markdownAt(d.Body, d.External.URL)
	}
	return markdown(d.Body)
}

// Armed reports whether a launch would spend the label.
func (d *cardPage) Armed(label string) bool { return d.Under != nil && d.Under.spends(label) }

// Missed reports whether the card's latest change just missed a trigger. The triggers are then shown first.
func (d *cardPage) Missed() bool {
	return slices.ContainsFunc(d.Whys, func(w why) bool { return w.Open })
}

// Neighbors returns the other unfinished cards that the board shows, as suggestions for a blocker.
func (d *cardPage) Neighbors() (cards []option) {
	if d.Under == nil {
		return nil
	}
	for i := range d.Under.Columns {
		column := &d.Under.Columns[i]
		for j := range column.Cards {
			if card := &column.Cards[j]; !column.Terminal && card.ID != d.ID {
				cards = append(cards, option{card.Name, card.Title})
			}
		}
	}
	return cards
}

func (p *Pages) card(c *call) (*page, error) {
	d := &cardPage{At: c.cardURL(), Close: c.to("boards"), Later: c.URL.Query().Has("after")}
	_, err := c.api.Get(c.Context(), c.cardPath(), nil, &d.CardDetail)
	pg := &page{Template: "card", Title: d.Title, Tab: "board", Class: "full", Scripts: []string{"board.js"}, Data: d}
	if isStatus(err, http.StatusNotFound) && c.Method == http.MethodGet {
		// A deleted card still has a history.
		if d.words, err = c.vocabulary(); err != nil {
			return nil, err
		}
		d.Names = c.names().On("")
		d.titles = c.titlesOf(nil)
		d.Gone, pg.Title, pg.Status = true, "This card was deleted", http.StatusNotFound
		return pg, d.readLog(c)
	}
	if err != nil {
		return nil, err
	}
	d.Close = c.to("boards", d.Board)
	c.setSubject(d.Key == "")
	d.Editing = c.canEdit() && strings.HasSuffix(c.URL.Path, "/edit")
	for _, read := range []func(*call) error{d.readTriggers, d.readBoard, d.readCardAgain, d.readWork, d.readWhys, d.readNext, d.readLog} {
		if err := read(c); err != nil {
			return nil, err
		}
	}
	if d.Editing {
		begin(c, "", textOfCard(&d.Card))
	}
	return pg, nil
}

// readCardAgain must follow readBoard, because the page's stream has only the changes after the board was read.
func (d *cardPage) readCardAgain(c *call) error {
	d.CardDetail = api.CardDetail{}
	_, err := c.api.Get(c.Context(), c.cardPath(), nil, &d.CardDetail)
	return err
}

// readTriggers reads the triggers, and the names that their sentences use.
func (d *cardPage) readTriggers(c *call) (err error) {
	if d.words, err = c.vocabulary(); err != nil {
		return err
	}
	d.Names = c.names().On(d.Board)
	if d.triggers, err = c.triggers(); err != nil {
		return err
	}
	d.titles = c.titlesOf(d.triggers)
	return nil
}

// readBoard reads the columns and what a move to each would start.
func (d *cardPage) readBoard(c *call) (err error) {
	d.Under, err = c.board(d.Board, url.Values{})
	if isStatus(err, http.StatusNotFound) {
		return nil // the board was deleted
	}
	if err != nil {
		return err
	}
	d.Under.Open = d.ID
	menu, err := c.moves()
	if err != nil {
		return err
	}
	d.Moves = menu.Moves
	if c.canEdit() {
		d.Under.Tracker = c.trackerOf(d.Board).Title
		d.People = c.knownPeople(d.Board)
		onBoards := url.Values{}
		if c.isMember() { // the labels of an application's other boards would show as ids
			onBoards.Set("board", d.Board)
		}
		d.Known, err = c.labelsOf(onBoards)
		c.names().Expect(d.Board, d.People.Names(), d.Known)
	}
	return err
}

// preview says what a change of the card, which is on a board, would start.
func (c *call) preview(board string, change *api.PreviewBody) ([]ops.Preview, error) {
	var found api.Page[ops.Preview]
	_, err := c.api.Do(c.Context(), client.Request{Method: http.MethodPost, Path: c.cardPath("preview"), Body: change, Reads: true}, &found)
	for i := range found.Items {
		c.namePreview(&found.Items[i], c.names().On(board))
	}
	return found.Items, err
}

// cardText is what a card's form edits. Other changes, which bots make all the time, don't disturb its visitor.
type cardText struct {
	Title string `json:"title"`
	Body  string `json:"body"`
}

// textOfCard returns a card's text as an unchanged form would send it.
func textOfCard(card *api.Card) cardText {
	return cardText{card.Title, redact.Controls(strings.ReplaceAll(card.Body, "\r\n", "\n"))}
}

// plain returns a text from a textarea with the line breaks that everybody else uses.
func (c *call) plain(name string) string {
	return strings.ReplaceAll(c.PostForm.Get(name), "\r\n", "\n")
}

// cardEdit saves the title and the text.
func (p *Pages) cardEdit(c *call) (string, error) {
	var stored cardText
	change := edit[cardText]{
		// The form sends back the control characters that a tracker's issue may have, and the API rejects them.
		mine:   cardText{c.PostForm.Get("title"), redact.Controls(c.plain("body"))},
		labels: map[string]string{"body": "Description"},
		read: func() (cardText, string, error) {
			var card api.Card
			etag, err := c.api.Get(c.Context(), c.cardPath(), nil, &card)
			stored = textOfCard(&card)
			return stored, etag, err
		},
		write: func(text cardText, etag string) error {
			body := api.CardEditBody{Title: &text.Title}
			if text.Body != stored.Body {
				body.Body = &text.Body
			}
			_, err := c.api.Do(c.Context(), client.Request{Method: http.MethodPatch, Path: c.cardPath(), Body: body, IfMatch: etag}, nil)
			return err
		},
	}
	kept, err := change.save(c)
	c.say(strings.TrimSpace(kept))
	return c.cardURL(), err
}

func (p *Pages) cardComment(c *call) (string, error) {
	return c.cardURL(), c.api.Create(c.Context(), c.cardPath("comments"), api.CommentBody{Body: c.plain("body")}, nil)
}

// cardNames adds labels or assignees to the card, and removes others.
func (p *Pages) cardNames(what string) func(*call) (string, error) {
	return func(c *call) (string, error) {
		var body api.NamesBody
		for _, text := range c.PostForm["add"] {
			for _, name := range c.typedList(text) {
				body.Add = append(body.Add, api.NameText(name))
			}
		}
		for _, name := range c.PostForm["remove"] {
			body.Remove = append(body.Remove, api.NameText(name))
		}
		_, err := c.change(what, body)
		return c.cardURL(), err
	}
}

// cardRelabel takes a label off and sets it again, so that it can start something once more.
func (p *Pages) cardRelabel(c *call) (string, error) {
	names := []api.NameText{api.NameText(c.PostForm.Get("label"))}
	if err := c.api.Post(c.Context(), c.cardPath("labels"), api.NamesBody{Remove: names}, nil); err != nil {
		return "", err
	}
	_, err := c.change("labels", api.NamesBody{Add: names})
	return c.cardURL(), err
}

func (p *Pages) cardDelete(c *call) (string, error) {
	var card api.Card
	if _, err := c.api.Get(c.Context(), c.cardPath(), nil, &card); err != nil {
		return "", err
	}
	if _, err := c.api.Do(c.Context(), client.Request{Method: http.MethodDelete, Path: c.cardPath()}, nil); err != nil {
		return "", err
	}
	c.say("Deleted " + card.Name + ".")
	return c.to("boards", card.Board), nil
}

// stamp writes a time exactly, for a form that sends it back.
func stamp(t *time.Time) string { return t.Format(time.RFC3339Nano) }
