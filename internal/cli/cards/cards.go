package cards

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/exit"
	"github.com/triggerd/triggerd/internal/cli/internal/explain"
	"github.com/triggerd/triggerd/internal/cli/internal/input"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/cli/internal/resource"
	"github.com/triggerd/triggerd/internal/cli/internal/view"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/rule/wording"
)

// CardsCmd is `triggerd cards`.
type CardsCmd struct {
	Ls       CardsLsCmd       `cmd:"" help:"List cards, by board, column, bot, label or title."`
	Show     CardsShowCmd     `cmd:"" help:"Show one card, with its latest launches."`
	Create   CardsCreateCmd   `cmd:"" help:"Create a card."`
	Edit     cardsEditCmd     `cmd:"" help:"Change a card's title, body, due date or blockers."`
	Move     CardsMoveCmd     `cmd:"" help:"Move cards to another column."`
	Reorder  cardsReorderCmd  `cmd:"" help:"Move a card within its column."`
	Label    CardsLabelCmd    `cmd:"" help:"Add labels to cards, or remove them."`
	Assign   cardsAssignCmd   `cmd:"" help:"Assign people to a card, or unassign them."`
	Comment  CardsCommentCmd  `cmd:"" help:"Comment on a card."`
	Comments CardsCommentsCmd `cmd:"" help:"List a card's comments."`
	Events   cardsEventsCmd   `cmd:"" help:"List a card's events, newest first."`
	Launches cardsEffectsCmd  `cmd:"" help:"List a card's launches, newest first."`
	Delete   cardsDeleteCmd   `cmd:"" help:"Delete a card."`

	Explain explain.Cmd `cmd:"" hidden:"" help:"Same as triggers explain."`
}

// CardsLsCmd is `triggerd cards ls`.
type CardsLsCmd struct {
	call.TenantFlag
	Board    string `env:"-" help:"Only cards of this board." placeholder:"BOARD"`
	Column   string `env:"-" help:"Only cards of this column of the board." placeholder:"COLUMN"`
	Bot      string `env:"-" help:"Only cards that were promoted to this bot." placeholder:"BOT"`
	Label    string `env:"-" help:"Only cards with this label." placeholder:"LABEL"`
	Text     string `env:"-" help:"Only cards with this text in the title or the display name." placeholder:"TEXT"`
	Assignee string `env:"-" help:"Only cards assigned to this person." placeholder:"ID"`
	call.ListFlags
	call.APIFlags
}

// Run lists cards.
func (c *CardsLsCmd) Run(ctx context.Context, std output.Streams) error {
	if err := c.Check(); err != nil {
		return err
	}
	if c.Column != "" && c.Board == "" {
		return errors.New("--column needs --board")
	}
	return c.Of(ctx, &c.APIFlags, std, func(a *call.APIClient) error {
		q := output.Item{}
		output.Given(q, "column", c.Column, c.Column != "")
		output.Given(q, "label", c.Label, c.Label != "")
		output.Given(q, "assignee", c.Assignee, c.Assignee != "")
		output.Given(q, "text", c.Text, c.Text != "")
		output.Given(q, "board", c.Board, c.Board != "")
		output.Given(q, "bot", c.Bot, c.Bot != "")
		query := url.Values{}
		for name := range q {
			query.Set(name, q.Str(name))
		}
		err := c.List(ctx, a, c.Path("cards"), query, view.CardColumns)
		err = resource.UnknownName(ctx, a, err, c.Tenant, map[*resource.Resource]string{&resource.BoardResource: c.Board, &resource.BotResource: c.Bot})
		if refused, ok := errors.AsType[*client.Error](err); ok && len(refused.Fields) == 1 && refused.Fields[0].Field == "query.column" {
			return &call.MissingError{What: refused.Fields[0].Message}
		}
		return call.NoTenant(c.Tenant, err)
	})
}

// CardFlags name a card.
type CardFlags struct {
	ID string `arg:"" name:"card" help:"The card, such as octo/hello#12 or work-7."`
	call.TenantFlag
}

// of is that of call.TenantFlag, and checks the card's form first.
func (c *CardFlags) of(ctx context.Context, f *call.APIFlags, std output.Streams, do func(*call.APIClient) error) error {
	if err := call.CheckCards(c.ID); err != nil {
		return err
	}
	return c.Of(ctx, f, std, do)
}

func (c *CardFlags) missing(err error) error { return call.NoCard(c.Tenant, c.ID, err) }

// change changes a card, and says in a sentence how it is now.
func (c *CardFlags) change(ctx context.Context, f *call.APIFlags, out call.OutputFlag, std output.Streams, body any, now func(output.Item) string, verb string) error {
	return c.of(ctx, f, std, func(a *call.APIClient) error {
		var text json.RawMessage
		if _, err := a.Do(ctx, client.Request{
			Method: http.MethodPost, Path: c.Path("cards", c.ID, verb), Body: body,
			Creates: verb == "comments",
		}, &text); err != nil {
			return c.missing(err)
		}
		card, err := output.DecodeItem(out.NameColumns(ctx, a, c.Path())(text))
		if err != nil {
			return err
		}
		return out.Done(a, text, "%s", now(card))
	})
}

// list lists something of a card's.
func (c *CardFlags) list(ctx context.Context, f *call.APIFlags, l *call.ListFlags, std output.Streams, what string, cols []output.Column) error {
	if err := l.Check(); err != nil {
		return err
	}
	return c.of(ctx, f, std, func(a *call.APIClient) error {
		return c.missing(l.List(ctx, a, c.Path("cards", c.ID, what), nil, cols))
	})
}

// TextFlags are the text of a card or a comment.
type TextFlags struct {
	Body     *string `env:"-" help:"The text." placeholder:"TEXT"`
	BodyFile string  `env:"-" help:"File with the text." placeholder:"FILE"`
}

func (f *TextFlags) set(body output.Item) error {
	if f.Body != nil {
		body["body"] = *f.Body
	}
	switch {
	case f.BodyFile == "":
		return nil
	case f.Body != nil:
		return errors.New("pass either --body or --body-file")
	}
	text, err := input.ReadFile(f.BodyFile)
	body["body"] = string(text)
	return err
}

// CardsCreateCmd is `triggerd cards create`.
type CardsCreateCmd struct {
	Title     string `arg:"" optional:"" twin:"" help:"The card's title."`
	TitleFlag string `name:"title" env:"-" help:"The title, instead of the argument." placeholder:"TEXT"`
	call.TenantFlag
	Board     string      `env:"-" help:"Its board; by default the only one." placeholder:"BOARD"`
	Column    string      `env:"-" help:"Its column, by name or id; by default the first." placeholder:"COLUMN"`
	Label     input.Names `env:"-" help:"Its labels." placeholder:"LABEL"`
	Assignee  input.Names `env:"-" help:"Its assignees." placeholder:"ID"`
	BlockedBy input.Names `env:"-" help:"The cards that have to be finished first." placeholder:"CARD"`
	Link      []string    `env:"-" sep:"none" help:"A link, such as a pull request's URL. Repeat it for more." placeholder:"LINK"`
	dueFlag
	TextFlags
	call.OutputFlag
	call.APIFlags
}

// Run makes a card.
func (c *CardsCreateCmd) Run(ctx context.Context, std output.Streams) error {
	body := output.Item{"title": c.Title, "board": c.Board, "column": c.Column}
	output.Given(body, "labels", c.Label, len(c.Label) > 0)
	output.Given(body, "assignees", c.Assignee, len(c.Assignee) > 0)
	output.Given(body, "blocked_by", c.BlockedBy, len(c.BlockedBy) > 0)
	output.Given(body, "links", c.Link, len(c.Link) > 0)
	if err := cmp.Or(c.set(body), c.setDue(body)); err != nil {
		return err
	}
	return c.Of(ctx, &c.APIFlags, std, func(a *call.APIClient) error {
		if err := c.defaultPlace(ctx, a, body); err != nil {
			return err
		}
		var text json.RawMessage
		if err := a.Create(ctx, c.Path("cards"), body, &text); err != nil {
			return call.NoTenant(c.Tenant, err)
		}
		card, err := output.DecodeItem(c.NameColumns(ctx, a, c.Path())(text))
		if err != nil {
			return err
		}
		return c.Done(a, text, "card %s created in %s", view.CardName(card), card.Str("column"))
	})
}

// defaultPlace sets the board and the column that the flags leave open.
func (c *CardsCreateCmd) defaultPlace(ctx context.Context, a *call.APIClient, body output.Item) error {
	if c.Board != "" && c.Column != "" {
		return nil
	}
	var board api.Board
	if c.Board == "" {
		var boards api.Page[api.Board]
		if _, err := a.Get(ctx, c.Path("boards"), nil, &boards); err != nil {
			return call.NoTenant(c.Tenant, err)
		}
		if len(boards.Items) != 1 {
			return exit.UsageError{Err: fmt.Errorf("missing flags: --board=BOARD, because the tenant has %s: `triggerd boards ls` lists them", wording.Plural(len(boards.Items), "board"))}
		}
		board = boards.Items[0]
	} else if _, err := a.Get(ctx, c.Path("boards", c.Board), nil, &board); err != nil {
		return resource.BoardResource.Missing(err, c.Tenant, c.Board)
	}
	body["board"] = board.Name
	if c.Column == "" && len(board.Columns) > 0 {
		body["column"] = board.Columns[0].ID
	}
	return nil
}

// placeFlags say where in a column.
type placeFlags struct {
	Above  string `env:"-" help:"Right above this card." placeholder:"CARD"`
	Below  string `env:"-" help:"Right below this card." placeholder:"CARD"`
	Top    bool   `env:"-" help:"To the top."`
	Bottom bool   `env:"-" help:"To the bottom."`
}

func (f *placeFlags) set(body output.Item) error {
	n := 0
	for _, given := range []bool{f.Above != "", f.Below != "", f.Top, f.Bottom} {
		if given {
			n++
		}
	}
	if n > 1 {
		return errors.New("pass one of --top, --bottom, --above and --below")
	}
	output.Given(body, "before", f.Above, f.Above != "")
	output.Given(body, "after", f.Below, f.Below != "")
	output.Given(body, "at", "top", f.Top)
	output.Given(body, "at", "bottom", f.Bottom)
	return nil
}

// ManyFlags name cards.
type ManyFlags struct {
	IDs []string `arg:"" name:"card" help:"The cards, such as octo/hello#12 or work-7; up to 500."`
	call.TenantFlag
}

// of is that of call.TenantFlag, and checks the cards' forms first.
func (c *ManyFlags) of(ctx context.Context, f *call.APIFlags, std output.Streams, do func(*call.APIClient) error) error {
	if err := call.CheckCards(c.IDs...); err != nil {
		return err
	}
	return c.Of(ctx, f, std, do)
}

// many changes several cards by one call, and shows what became of each.
func (c *ManyFlags) many(ctx context.Context, a *call.APIClient, out call.OutputFlag, verb string, body output.Item) error {
	body["cards"] = c.IDs
	var done client.Page
	if err := a.Post(ctx, c.Path("bulk", "cards", verb), body, &done); err != nil {
		return call.NoTenant(c.Tenant, err)
	}
	if err := out.PrintItems(a, []output.Column{{Head: "CARD", Show: view.CardName}, {Head: "RESULT", Path: "result"}, {Head: "DETAIL", Path: "detail", Cut: true}}, &done); err != nil {
		return err
	}
	for _, text := range done.Items {
		if i, err := output.DecodeItem(text); err != nil || (i.Str("result") != "changed" && i.Str("result") != "unchanged") {
			return errors.New("some cards were not changed: see above")
		}
	}
	return nil
}

// one is the only card, as the commands for one name it.
func (c *ManyFlags) one() *CardFlags { return &CardFlags{c.IDs[0], c.TenantFlag} }

// CardsMoveCmd is `triggerd cards move`.
type CardsMoveCmd struct {
	ManyFlags
	To string `env:"-" help:"The column, by name or id; by default the last argument." placeholder:"COLUMN"`
	placeFlags
	call.OutputFlag
	call.APIFlags
}

// Run moves cards.
func (c *CardsMoveCmd) Run(ctx context.Context, std output.Streams) error {
	if c.To == "" {
		last := len(c.IDs) - 1
		if last < 1 {
			return exit.UsageError{Err: errors.New("missing flags: --to=COLUMN")}
		}
		c.To = c.IDs[last]
		c.IDs = c.IDs[:last]
	}
	body := output.Item{"column": c.To}
	if err := c.set(body); err != nil {
		return err
	}
	if len(c.IDs) == 1 {
		return c.one().change(ctx, &c.APIFlags, c.OutputFlag, std, body, func(card output.Item) string {
			return fmt.Sprintf("card %s is in %s", view.CardName(card), card.Str("column"))
		}, "move")
	}
	if c.Above != "" || c.Below != "" {
		return errors.New("--above and --below work with only one card")
	}
	return c.of(ctx, &c.APIFlags, std, func(a *call.APIClient) error {
		// All are of one board, which the API asks for.
		var first struct {
			Board string `json:"board"`
		}
		if _, err := a.Get(ctx, c.Path("cards", c.IDs[0]), nil, &first); err != nil {
			return call.NoCard(c.Tenant, c.IDs[0], err)
		}
		body["board"] = first.Board
		return c.many(ctx, a, c.OutputFlag, "move", body)
	})
}

type cardsReorderCmd struct {
	CardFlags
	placeFlags
	call.OutputFlag
	call.APIFlags
}

// Run moves a card within its column.
func (c *cardsReorderCmd) Run(ctx context.Context, std output.Streams) error {
	body := output.Item{}
	if err := c.set(body); err != nil {
		return err
	}
	if len(body) == 0 {
		return errors.New("a position is required: pass --top, --bottom, --above or --below")
	}
	return c.change(ctx, &c.APIFlags, c.OutputFlag, std, body, func(card output.Item) string {
		return fmt.Sprintf("card %s reordered in %s", view.CardName(card), card.Str("column"))
	}, "reorder")
}

// NamesFlags add and remove.
type NamesFlags struct {
	Add    input.Names `env:"-" help:"Names to add." placeholder:"NAME"`
	Remove input.Names `env:"-" help:"Names to remove." placeholder:"NAME"`
}

func (f *NamesFlags) body() (output.Item, error) {
	if len(f.Add)+len(f.Remove) == 0 {
		return nil, errors.New("nothing to change: pass --add, --remove or both")
	}
	body := output.Item{}
	output.Given(body, "add", f.Add, len(f.Add) > 0)
	output.Given(body, "remove", f.Remove, len(f.Remove) > 0)
	return body, nil
}

// CardsLabelCmd is `triggerd cards label`.
type CardsLabelCmd struct {
	ManyFlags
	NamesFlags
	call.OutputFlag
	call.APIFlags
}

// Run labels cards.
func (c *CardsLabelCmd) Run(ctx context.Context, std output.Streams) error {
	body, err := c.body()
	if err != nil {
		return err
	}
	if len(c.IDs) == 1 {
		return c.one().change(ctx, &c.APIFlags, c.OutputFlag, std, body, func(card output.Item) string {
			return fmt.Sprintf("card %s has the labels: %s", view.CardName(card), cmp.Or(card.Str("labels"), "none"))
		}, "labels")
	}
	return c.of(ctx, &c.APIFlags, std, func(a *call.APIClient) error { return c.many(ctx, a, c.OutputFlag, "label", body) })
}

type cardsAssignCmd struct {
	CardFlags
	NamesFlags
	call.OutputFlag
	call.APIFlags
}

// Run assigns people.
func (c *cardsAssignCmd) Run(ctx context.Context, std output.Streams) error {
	body, err := c.body()
	if err != nil {
		return err
	}
	return c.change(ctx, &c.APIFlags, c.OutputFlag, std, body, func(card output.Item) string {
		return fmt.Sprintf("card %s is assigned to: %s", view.CardName(card), cmp.Or(card.Str("assignees"), "nobody"))
	}, "assignees")
}

// CardsCommentCmd is `triggerd cards comment`.
type CardsCommentCmd struct {
	CardFlags
	Text []string `arg:"" optional:"" help:"The comment, instead of --body."`
	TextFlags
	call.OutputFlag
	call.APIFlags
}

// Run comments on a card.
func (c *CardsCommentCmd) Run(ctx context.Context, std output.Streams) error {
	body := output.Item{}
	if err := c.set(body); err != nil {
		return err
	}
	if (len(body) == 0) == (len(c.Text) == 0) {
		return errors.New("pass the comment either as an argument, or with --body or --body-file")
	}
	output.Given(body, "body", strings.Join(c.Text, " "), len(c.Text) > 0)
	return c.change(ctx, &c.APIFlags, c.OutputFlag, std, body, func(output.Item) string { return "card " + c.ID + " has a new comment" }, "comments")
}

// CardsCommentsCmd is `triggerd cards comments`.
type CardsCommentsCmd struct {
	CardFlags
	call.ListFlags
	call.APIFlags
}

// Run lists comments.
func (c *CardsCommentsCmd) Run(ctx context.Context, std output.Streams) error {
	return c.list(ctx, &c.APIFlags, &c.ListFlags, std, "comments", view.CommentColumns)
}

type cardsEventsCmd struct {
	CardFlags
	call.ListFlags
	call.APIFlags
}

// Run lists a card's events.
func (c *cardsEventsCmd) Run(ctx context.Context, std output.Streams) error {
	return c.list(ctx, &c.APIFlags, &c.ListFlags, std, "events", view.EventColumns)
}

type cardsEffectsCmd struct {
	CardFlags
	call.ListFlags
	call.APIFlags
}

// Run lists a card's effects.
func (c *cardsEffectsCmd) Run(ctx context.Context, std output.Streams) error {
	return c.list(ctx, &c.APIFlags, &c.ListFlags, std, "effects", view.EffectColumns)
}

type cardsDeleteCmd struct {
	CardFlags
	call.APIFlags
}

// Run deletes a card.
func (c *cardsDeleteCmd) Run(ctx context.Context, std output.Streams) error {
	return c.of(ctx, &c.APIFlags, std, func(a *call.APIClient) error {
		if _, err := a.Do(ctx, client.Request{Method: http.MethodDelete, Path: c.Path("cards", c.ID)}, nil); err != nil {
			return c.missing(err)
		}
		return a.Say("card %s deleted", c.ID)
	})
}
