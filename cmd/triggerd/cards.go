package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/service/client"
	"github.com/triggerd/triggerd/internal/wording"
	"github.com/triggerd/triggerd/pkg/server/api"
	"github.com/triggerd/triggerd/pkg/tracker"
)

type cardsCmd struct {
	Ls       cardsLsCmd       `cmd:"" help:"List cards, by board, column, bot, label or title."`
	Show     cardsShowCmd     `cmd:"" help:"Show one card, with its latest launches."`
	Create   cardsCreateCmd   `cmd:"" help:"Create a card."`
	Edit     cardsEditCmd     `cmd:"" help:"Change a card's title, body, due date or blockers."`
	Move     cardsMoveCmd     `cmd:"" help:"Move cards to another column."`
	Reorder  cardsReorderCmd  `cmd:"" help:"Move a card within its column."`
	Label    cardsLabelCmd    `cmd:"" help:"Add labels to cards, or remove them."`
	Assign   cardsAssignCmd   `cmd:"" help:"Assign people to a card, or unassign them."`
	Comment  cardsCommentCmd  `cmd:"" help:"Comment on a card."`
	Comments cardsCommentsCmd `cmd:"" help:"List a card's comments."`
	Events   cardsEventsCmd   `cmd:"" help:"List a card's events, newest first."`
	Launches cardsEffectsCmd  `cmd:"" help:"List a card's launches, newest first."`
	Delete   cardsDeleteCmd   `cmd:"" help:"Delete a card."`

	Explain subsExplainCmd `cmd:"" hidden:"" help:"Same as triggers explain."`
}

type cardsLsCmd struct {
	tenantFlag
	Board    string `env:"-" help:"Only cards of this board." placeholder:"BOARD"`
	Column   string `env:"-" help:"Only cards of this column of the board." placeholder:"COLUMN"`
	Bot      string `env:"-" help:"Only cards that were promoted to this bot." placeholder:"BOT"`
	Label    string `env:"-" help:"Only cards with this label." placeholder:"LABEL"`
	Text     string `env:"-" help:"Only cards with this text in the title." placeholder:"TEXT"`
	Assignee string `env:"-" help:"Only cards assigned to this person." placeholder:"ID"`
	listFlags
	apiFlags
}

// Run lists cards.
func (c *cardsLsCmd) Run(ctx context.Context, std streams) error {
	if err := c.check(); err != nil {
		return err
	}
	if c.Column != "" && c.Board == "" {
		return errors.New("--column needs --board")
	}
	return c.of(ctx, &c.apiFlags, std, func(a *apiClient) error {
		q := item{}
		given(q, "column", c.Column, c.Column != "")
		given(q, "label", c.Label, c.Label != "")
		given(q, "assignee", c.Assignee, c.Assignee != "")
		given(q, "text", c.Text, c.Text != "")
		given(q, "board", c.Board, c.Board != "")
		given(q, "bot", c.Bot, c.Bot != "")
		query := url.Values{}
		for name := range q {
			query.Set(name, q.str(name))
		}
		err := c.list(ctx, a, c.path("cards"), query, cardColumns)
		err = a.unknown(ctx, err, c.Tenant, map[*resource]string{&boardResource: c.Board, &botResource: c.Bot})
		if refused, ok := errors.AsType[*client.Error](err); ok && len(refused.Fields) == 1 && refused.Fields[0].Field == "query.column" {
			return &missingError{what: refused.Fields[0].Message}
		}
		return noTenant(c.Tenant, err)
	})
}

// cardFlags name a card.
type cardFlags struct {
	ID string `arg:"" name:"card" help:"The card, such as octo/hello#12 or work-7."`
	tenantFlag
}

// of is that of tenantFlag, and checks the card's form first.
func (c *cardFlags) of(ctx context.Context, f *apiFlags, std streams, do func(*apiClient) error) error {
	if err := checkCards(c.ID); err != nil {
		return err
	}
	return c.tenantFlag.of(ctx, f, std, do)
}

func checkCards(texts ...string) error {
	for _, text := range texts {
		if text == "" {
			return errors.New("the card's name is empty: use the form work-7 or octo/hello#12. In a run without a card, " + cardEnv + " is empty")
		}
		if _, _, ok := tracker.ParseCard(text); !ok {
			return fmt.Errorf("%s is not a card name: use the form work-7 or octo/hello#12", text)
		}
	}
	return nil
}

func (c *cardFlags) missing(err error) error { return noCard(c.Tenant, c.ID, err) }

func noCard(tenant, id string, err error) error {
	return missing(err, "there is no card %s of tenant %s: `triggerd cards ls --tenant %s` lists them", id, tenant, tenant)
}

// change changes a card, and says in a sentence how it is now.
func (c *cardFlags) change(ctx context.Context, f *apiFlags, out outputFlag, std streams, method string, body any, now func(item) string, verb ...string) error {
	return c.of(ctx, f, std, func(a *apiClient) error {
		var text json.RawMessage
		if _, err := a.Do(ctx, client.Request{
			Method: method, Path: c.path(append([]string{"cards", c.ID}, verb...)...), Body: body,
			Creates: len(verb) == 1 && verb[0] == "comments",
		}, &text); err != nil {
			return c.missing(err)
		}
		card, err := decodeItem(out.nameColumns(ctx, a, c.path())(text))
		if err != nil {
			return err
		}
		return out.done(a, text, "%s", now(card))
	})
}

// list lists something of a card's.
func (c *cardFlags) list(ctx context.Context, f *apiFlags, l *listFlags, std streams, what string, cols []column) error {
	if err := l.check(); err != nil {
		return err
	}
	return c.of(ctx, f, std, func(a *apiClient) error {
		return c.missing(l.list(ctx, a, c.path("cards", c.ID, what), nil, cols))
	})
}

// textFlags are the text of a card or a comment.
type textFlags struct {
	Body     *string `env:"-" help:"The text." placeholder:"TEXT"`
	BodyFile string  `env:"-" help:"File with the text." placeholder:"FILE"`
}

func (f *textFlags) set(body item) error {
	if f.Body != nil {
		body["body"] = *f.Body
	}
	switch {
	case f.BodyFile == "":
		return nil
	case f.Body != nil:
		return errors.New("pass either --body or --body-file")
	}
	text, err := readFile(f.BodyFile)
	body["body"] = string(text)
	return err
}

type cardsCreateCmd struct {
	Title     string `arg:"" optional:"" twin:"" help:"The card's title."`
	TitleFlag string `name:"title" env:"-" help:"The title, instead of the argument." placeholder:"TEXT"`
	tenantFlag
	Board     string   `env:"-" help:"Its board; by default the only one." placeholder:"BOARD"`
	Column    string   `env:"-" help:"Its column, by name or id; by default the first." placeholder:"COLUMN"`
	Label     names    `env:"-" help:"Its labels." placeholder:"LABEL"`
	Assignee  names    `env:"-" help:"Its assignees." placeholder:"ID"`
	BlockedBy names    `env:"-" help:"The cards that have to be finished first." placeholder:"CARD"`
	Link      []string `env:"-" sep:"none" help:"A link, such as a pull request's URL. Repeat it for more." placeholder:"LINK"`
	dueFlag
	textFlags
	outputFlag
	apiFlags
}

// Run makes a card.
func (c *cardsCreateCmd) Run(ctx context.Context, std streams) error {
	body := item{"title": c.Title, "board": c.Board, "column": c.Column}
	given(body, "labels", c.Label, len(c.Label) > 0)
	given(body, "assignees", c.Assignee, len(c.Assignee) > 0)
	given(body, "blocked_by", c.BlockedBy, len(c.BlockedBy) > 0)
	given(body, "links", c.Link, len(c.Link) > 0)
	if err := cmp.Or(c.set(body), c.setDue(body)); err != nil {
		return err
	}
	return c.of(ctx, &c.apiFlags, std, func(a *apiClient) error {
		if err := c.defaultPlace(ctx, a, body); err != nil {
			return err
		}
		var text json.RawMessage
		if err := a.Create(ctx, c.path("cards"), body, &text); err != nil {
			return noTenant(c.Tenant, err)
		}
		card, err := decodeItem(c.nameColumns(ctx, a, c.path())(text))
		if err != nil {
			return err
		}
		return c.done(a, text, "card %s created in %s", cardName(card), card.str("column"))
	})
}

// defaultPlace sets the board and the column that the flags leave open.
func (c *cardsCreateCmd) defaultPlace(ctx context.Context, a *apiClient, body item) error {
	if c.Board != "" && c.Column != "" {
		return nil
	}
	var board api.Board
	if c.Board == "" {
		var boards api.Page[api.Board]
		if _, err := a.Get(ctx, c.path("boards"), nil, &boards); err != nil {
			return noTenant(c.Tenant, err)
		}
		if len(boards.Items) != 1 {
			return usageError{fmt.Errorf("missing flags: --board=BOARD, because the tenant has %s: `triggerd boards ls` lists them", wording.Plural(len(boards.Items), "board"))}
		}
		board = boards.Items[0]
	} else if _, err := a.Get(ctx, c.path("boards", c.Board), nil, &board); err != nil {
		return boardResource.missing(err, c.Tenant, c.Board)
	}
	body["board"] = board.Name
	if c.Column == "" && len(board.Columns) > 0 {
		body["column"] = board.Columns[0].ID
	}
	return nil
}

type cardsEditCmd struct {
	cardFlags
	Title     string   `env:"-" help:"The new title." placeholder:"TEXT"`
	BlockedBy names    `env:"-" help:"The cards that have to be finished first. It replaces the list; an empty value clears it." placeholder:"CARD"`
	Link      []string `env:"-" sep:"none" help:"A link. Repeat it for more. It replaces the list; an empty value clears it." placeholder:"LINK"`
	dueFlag
	textFlags
	outputFlag
	apiFlags
}

// Run edits a card.
func (c *cardsEditCmd) Run(ctx context.Context, std streams) error {
	body := item{}
	given(body, "title", c.Title, c.Title != "")
	given(body, "blocked_by", c.BlockedBy, c.BlockedBy != nil)
	given(body, "links", slices.DeleteFunc(c.Link, func(l string) bool { return l == "" }), c.Link != nil)
	if err := cmp.Or(c.set(body), c.setDue(body)); err != nil {
		return err
	}
	if len(body) == 0 {
		return errors.New("nothing to change: pass --title, --body or --body-file, or --due, --blocked-by or --link")
	}
	return c.change(ctx, &c.apiFlags, c.outputFlag, std, http.MethodPatch, body, func(card item) string { return "card " + cardName(card) + " updated" })
}

// placeFlags say where in a column.
type placeFlags struct {
	Above  string `env:"-" help:"Right above this card." placeholder:"CARD"`
	Below  string `env:"-" help:"Right below this card." placeholder:"CARD"`
	Top    bool   `env:"-" help:"To the top."`
	Bottom bool   `env:"-" help:"To the bottom."`
}

func (f *placeFlags) set(body item) error {
	n := 0
	for _, given := range []bool{f.Above != "", f.Below != "", f.Top, f.Bottom} {
		if given {
			n++
		}
	}
	if n > 1 {
		return errors.New("pass one of --top, --bottom, --above and --below")
	}
	given(body, "before", f.Above, f.Above != "")
	given(body, "after", f.Below, f.Below != "")
	given(body, "at", "top", f.Top)
	given(body, "at", "bottom", f.Bottom)
	return nil
}

// manyFlags name cards.
type manyFlags struct {
	IDs []string `arg:"" name:"card" help:"The cards, such as octo/hello#12 or work-7; up to 500."`
	tenantFlag
}

// of is that of tenantFlag, and checks the cards' forms first.
func (c *manyFlags) of(ctx context.Context, f *apiFlags, std streams, do func(*apiClient) error) error {
	if err := checkCards(c.IDs...); err != nil {
		return err
	}
	return c.tenantFlag.of(ctx, f, std, do)
}

// many changes several cards by one call, and shows what became of each.
func (c *manyFlags) many(ctx context.Context, a *apiClient, out outputFlag, verb string, body item) error {
	body["cards"] = c.IDs
	var done client.Page
	if err := a.Post(ctx, c.path("bulk", "cards", verb), body, &done); err != nil {
		return noTenant(c.Tenant, err)
	}
	if err := out.printItems(a, []column{{head: "CARD", show: cardName}, {head: "RESULT", path: "result"}, {head: "DETAIL", path: "detail", cut: true}}, &done); err != nil {
		return err
	}
	for _, text := range done.Items {
		if i, err := decodeItem(text); err != nil || (i.str("result") != "changed" && i.str("result") != "unchanged") {
			return errors.New("some cards were not changed: see above")
		}
	}
	return nil
}

// one is the only card, as the commands for one name it.
func (c *manyFlags) one() *cardFlags { return &cardFlags{c.IDs[0], c.tenantFlag} }

type cardsMoveCmd struct {
	manyFlags
	To string `env:"-" help:"The column, by name or id; by default the last argument." placeholder:"COLUMN"`
	placeFlags
	outputFlag
	apiFlags
}

// Run moves cards.
func (c *cardsMoveCmd) Run(ctx context.Context, std streams) error {
	if c.To == "" {
		last := len(c.IDs) - 1
		if last < 1 {
			return usageError{errors.New("missing flags: --to=COLUMN")}
		}
		c.To = c.IDs[last]
		c.IDs = c.IDs[:last]
	}
	body := item{"column": c.To}
	if err := c.set(body); err != nil {
		return err
	}
	if len(c.IDs) == 1 {
		return c.one().change(ctx, &c.apiFlags, c.outputFlag, std, http.MethodPost, body, func(card item) string {
			return fmt.Sprintf("card %s is in %s", cardName(card), card.str("column"))
		}, "move")
	}
	if c.Above != "" || c.Below != "" {
		return errors.New("--above and --below work with only one card")
	}
	return c.of(ctx, &c.apiFlags, std, func(a *apiClient) error {
		// All are of one board, which the API asks for.
		var first struct {
			Board string `json:"board"`
		}
		if _, err := a.Get(ctx, c.path("cards", c.IDs[0]), nil, &first); err != nil {
			return noCard(c.Tenant, c.IDs[0], err)
		}
		body["board"] = first.Board
		return c.many(ctx, a, c.outputFlag, "move", body)
	})
}

type cardsReorderCmd struct {
	cardFlags
	placeFlags
	outputFlag
	apiFlags
}

// Run moves a card within its column.
func (c *cardsReorderCmd) Run(ctx context.Context, std streams) error {
	body := item{}
	if err := c.set(body); err != nil {
		return err
	}
	if len(body) == 0 {
		return errors.New("a position is required: pass --top, --bottom, --above or --below")
	}
	return c.change(ctx, &c.apiFlags, c.outputFlag, std, http.MethodPost, body, func(card item) string {
		return fmt.Sprintf("card %s reordered in %s", cardName(card), card.str("column"))
	}, "reorder")
}

// namesFlags add and remove.
type namesFlags struct {
	Add    names `env:"-" help:"Names to add." placeholder:"NAME"`
	Remove names `env:"-" help:"Names to remove." placeholder:"NAME"`
}

func (f *namesFlags) body() (item, error) {
	if len(f.Add)+len(f.Remove) == 0 {
		return nil, errors.New("nothing to change: pass --add, --remove or both")
	}
	body := item{}
	given(body, "add", f.Add, len(f.Add) > 0)
	given(body, "remove", f.Remove, len(f.Remove) > 0)
	return body, nil
}

type cardsLabelCmd struct {
	manyFlags
	namesFlags
	outputFlag
	apiFlags
}

// Run labels cards.
func (c *cardsLabelCmd) Run(ctx context.Context, std streams) error {
	body, err := c.body()
	if err != nil {
		return err
	}
	if len(c.IDs) == 1 {
		return c.one().change(ctx, &c.apiFlags, c.outputFlag, std, http.MethodPost, body, func(card item) string {
			return fmt.Sprintf("card %s has the labels: %s", cardName(card), cmp.Or(card.str("labels"), "none"))
		}, "labels")
	}
	return c.of(ctx, &c.apiFlags, std, func(a *apiClient) error { return c.many(ctx, a, c.outputFlag, "label", body) })
}

type cardsAssignCmd struct {
	cardFlags
	namesFlags
	outputFlag
	apiFlags
}

// Run assigns people.
func (c *cardsAssignCmd) Run(ctx context.Context, std streams) error {
	body, err := c.body()
	if err != nil {
		return err
	}
	return c.change(ctx, &c.apiFlags, c.outputFlag, std, http.MethodPost, body, func(card item) string {
		return fmt.Sprintf("card %s is assigned to: %s", cardName(card), cmp.Or(card.str("assignees"), "nobody"))
	}, "assignees")
}

type cardsCommentCmd struct {
	cardFlags
	Text []string `arg:"" optional:"" help:"The comment, instead of --body."`
	textFlags
	outputFlag
	apiFlags
}

// Run comments on a card.
func (c *cardsCommentCmd) Run(ctx context.Context, std streams) error {
	body := item{}
	if err := c.set(body); err != nil {
		return err
	}
	if (len(body) == 0) == (len(c.Text) == 0) {
		return errors.New("pass the comment either as an argument, or with --body or --body-file")
	}
	given(body, "body", strings.Join(c.Text, " "), len(c.Text) > 0)
	return c.change(ctx, &c.apiFlags, c.outputFlag, std, http.MethodPost, body, func(item) string { return "card " + c.ID + " has a new comment" }, "comments")
}

type cardsCommentsCmd struct {
	cardFlags
	listFlags
	apiFlags
}

// Run lists comments.
func (c *cardsCommentsCmd) Run(ctx context.Context, std streams) error {
	return c.cardFlags.list(ctx, &c.apiFlags, &c.listFlags, std, "comments", commentColumns)
}

type cardsEventsCmd struct {
	cardFlags
	listFlags
	apiFlags
}

// Run lists a card's events.
func (c *cardsEventsCmd) Run(ctx context.Context, std streams) error {
	return c.cardFlags.list(ctx, &c.apiFlags, &c.listFlags, std, "events", eventColumns)
}

type cardsEffectsCmd struct {
	cardFlags
	listFlags
	apiFlags
}

// Run lists a card's effects.
func (c *cardsEffectsCmd) Run(ctx context.Context, std streams) error {
	return c.cardFlags.list(ctx, &c.apiFlags, &c.listFlags, std, "effects", effectColumns)
}

type cardsDeleteCmd struct {
	cardFlags
	apiFlags
}

// Run deletes a card.
func (c *cardsDeleteCmd) Run(ctx context.Context, std streams) error {
	return c.of(ctx, &c.apiFlags, std, func(a *apiClient) error {
		if _, err := a.Do(ctx, client.Request{Method: http.MethodDelete, Path: c.path("cards", c.ID)}, nil); err != nil {
			return c.missing(err)
		}
		return a.say("card %s deleted", c.ID)
	})
}
