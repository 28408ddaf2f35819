package api

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/triggerd/triggerd/internal/store/declared"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// CardHead has the fields of a card that lists also show.
type CardHead struct {
	ID          string            `json:"id"`
	Name        string            `json:"name" doc:"octo/hello#12 for the card of an issue; otherwise the board and a number, such as work-7"`
	Key         string            `json:"key,omitempty" doc:"the application's id of a keyed card; key:T-17 names that card"`
	DisplayName string            `json:"display_name,omitempty" doc:"what people call a keyed card in its application, such as NW-103"`
	URL         string            `json:"url,omitempty" doc:"a keyed card's own address in its application, which overrides the board's card_url"`
	Version     int64             `json:"version,omitempty" doc:"the version of the application's latest change"`
	Rev         int64             `json:"rev"`
	Board       string            `json:"board"`
	Column      string            `json:"column"`
	Position    string            `json:"position,omitempty" doc:"a column is sorted by position, compared as strings, then by id"`
	Title       string            `json:"title"`
	Labels      []string          `json:"labels"`
	Assignees   []string          `json:"assignees"`
	Due         string            `json:"due,omitempty" doc:"the due date, such as 2027-03-31"`
	Locked      bool              `json:"locked,omitempty" doc:"the conversation is locked, on the tracker or by an action"`
	LockReason  string            `json:"lock_reason,omitempty" doc:"why it is locked, if that is known"`
	External    *tracker.External `json:"external,omitempty"`
	BlockedBy   []string          `json:"blocked_by,omitempty" doc:"the ids of the cards that block it, set here or on the external tracker"`
	Links       []string          `json:"links,omitempty" doc:"short strings that name something elsewhere, such as a pull request's URL"`
	PullStates  PullStates        `json:"pull_request_states,omitempty" doc:"open, closed or merged, for each link whose pull request a hook has reported"`
	Milestone   string            `json:"milestone,omitempty" doc:"the issue's milestone; read-only"`
	Type        string            `json:"type,omitempty" doc:"the issue's type; read-only"`
	Priority    string            `json:"priority,omitempty" doc:"the issue's priority; read-only"`
	OpenedAt    time.Time         `json:"opened_at,omitempty,omitzero" doc:"when the card's issue was created. In expressions, this is card.created_at"`
	// Bot is the bot that a subscription wrote onto the card (promote), BotArgs its
	// arguments.
	Bot     string            `json:"bot,omitempty"`
	BotArgs map[string]string `json:"bot_args,omitempty"`
	// MirrorOf is the card that a projection copies to this one.
	MirrorOf  *tracker.Mirror `json:"mirror_of,omitempty"`
	Comments  int             `json:"comments" doc:"the number of comments"`
	CreatedAt time.Time       `json:"created_at"`
	UpdatedAt time.Time       `json:"updated_at"`

	PullRequest tracker.PullFields `json:"pull_request,omitempty,omitzero" doc:"set if the card is a pull request; read-only"`
}

// Card is a card as the API shows it.
type Card struct {
	CardHead
	Body string `json:"body"`
}

func newCard(c *tracker.Card) Card { return Card{newCardHead(c), c.Body} }

func newCardHead(c *tracker.Card) CardHead {
	return CardHead{
		ID: c.ID, Name: c.Name(), Rev: c.Rev, Board: tracker.NameOf(c.BoardID), Column: c.ColumnID, Position: c.Position, Title: c.Title,
		Labels: append([]string{}, c.Labels...), Assignees: append([]string{}, c.Assignees...), External: c.External, BlockedBy: c.BlockerIDs(),
		Bot: tracker.NameOf(c.BotID), BotArgs: c.BotArgs, MirrorOf: c.MirrorOf, Comments: c.CommentCount, PullRequest: c.PullRequest,
		Locked: c.Locked, LockReason: c.LockReason, Key: c.AppKey, DisplayName: c.DisplayName, URL: new(tracker.Board).CardURL(c), Version: c.Version,
		Links: c.LinkValues(), PullStates: pullStates(c), Due: c.Due, CreatedAt: c.CreatedAt, UpdatedAt: c.UpdatedAt,
		Milestone: c.Planning.Milestone, Type: c.Planning.Type, Priority: c.Planning.Priority, OpenedAt: c.OpenedAt,
	}
}

const (
	// storeWait is the timeout of a change of a card, including its retries.
	storeWait = 9 * time.Second
)

// CardInput is the card in a path.
type CardInput struct {
	TenantInput
	Card string `path:"card" maxLength:"255" doc:"an issue (octo/hello#12, or its URL), a board and the card's number (work-7), an application's key (key:T-17), or the card's id; percent-encoded, and a comma may replace each slash"`
}

// CardDetail is a card with its latest effects.
type CardDetail struct {
	Card
	ColumnGone  bool                 `json:"column_gone,omitempty" doc:"the card's board or column was deleted: move the card to another column"`
	RunURL      string               `json:"run_url,omitempty" doc:"the latest link that a run among the effects has reported, such as a pull request"`
	Blockers    []Blocker            `json:"blockers,omitempty" doc:"the cards of blocked_by that exist"`
	Attachments []tracker.Attachment `json:"attachments,omitempty" doc:"the files on the card's issue"`
	Effects     []Effect             `json:"effects" doc:"the latest 20 effects, newest first; …/effects lists all"`
	Usage       *trigger.UsageSum    `json:"usage,omitempty" doc:"what the card's runs have used of their models; absent if none has reported it"`
	Files       *tracker.PullFiles   `json:"files,omitempty" doc:"the paths that the card's pull request changes, if they have been read; not for bots and runs"`

	PendingChange *ops.PendingChange `json:"pending_change,omitempty" doc:"a keyed card's first change that has yet to be applied; not for bots, runs and members"`
}

// cardEffects is the maximum number of effects in a CardDetail.
const cardEffects = 20

// ListedCard is a card in a list. It has no body.
type ListedCard struct {
	CardHead
	ColumnGone bool `json:"column_gone,omitempty" doc:"the card's board or column was deleted: move the card to another column"`
}

// CardBody is a card to create.
type CardBody struct {
	Board     string     `json:"board" maxLength:"64" pattern:"^[A-Za-z0-9_-]+$"`
	Column    string     `json:"column" minLength:"1" maxLength:"64" doc:"the column's id or name"`
	Title     string     `json:"title" minLength:"1" maxLength:"1024" doc:"at most 1024 bytes"`
	Body      string     `json:"body,omitempty" maxLength:"262144" format:"multiline" doc:"at most 256 KiB"`
	Labels    []NameText `json:"labels,omitempty" maxItems:"100"`
	Assignees []NameText `json:"assignees,omitempty" maxItems:"100"`
	Due       string     `json:"due,omitempty" maxLength:"63" doc:"the due date, such as 2027-03-31"`
	BlockedBy []CardText `json:"blocked_by,omitempty" maxItems:"50" doc:"the cards that have to be finished first"`
	Links     []string   `json:"links,omitempty" maxItems:"50" doc:"short strings that name something elsewhere, such as a pull request's URL; each at most 255 bytes"`
}

// NameText is a label or an assignee.
type NameText string

// Schema implements huma.SchemaProvider, since a field's tag can't limit the items of a
// list.
func (NameText) Schema(huma.Registry) *huma.Schema {
	least, most := 1, tracker.LabelMaxBytes
	return &huma.Schema{Type: huma.TypeString, MinLength: &least, MaxLength: &most}
}

// cardBody allows a body with the longest text of a card, even if it is escaped.
func cardBody(o *huma.Operation) { o.MaxBodyBytes = 2 << 20 }

// CardFilterInput selects cards.
type CardFilterInput struct {
	Board  string `query:"board" maxLength:"120" pattern:"^[A-Za-z0-9_~-]*$" doc:"only cards of this board"`
	Column string `query:"column" maxLength:"64" doc:"only cards of this column, by id or name; requires board"`
	Bot    string `query:"bot" maxLength:"120" pattern:"^[A-Za-z0-9~-]*$" doc:"only cards that a trigger promoted to this bot"`
	Label  string `query:"label" maxLength:"255" doc:"only cards with this label; case is ignored"`
	Text   string `query:"text" maxLength:"255" doc:"only cards with this text in the title or the display name; case is ignored"`
	After  string `query:"after" maxLength:"1000" doc:"the field next of the previous page"`
	Limit  int    `query:"limit" minimum:"1" maximum:"100" default:"50"`
}

// list returns the name of the list, for its cursors.
func (in *CardFilterInput) list() string { return "cards/" + in.Board + "/" + in.Column }

func (in *CardFilterInput) params(tenantID string) (p tracker.CardListParams, err error) {
	if in.Column != "" && in.Board == "" {
		return p, tracker.Fieldf("query.column", "requires the parameter board")
	}
	p = tracker.CardListParams{
		TenantID: tenantID, ColumnID: in.Column, Label: in.Label, Text: in.Text, Limit: in.Limit,
	}
	key, err := readCursor(in.list(), in.After)
	if err != nil || key == "" {
		return p, err
	}
	p.After = &tracker.CardKey{}
	if json.Unmarshal([]byte(key), p.After) != nil || p.After.ID == "" {
		return p, errCursor()
	}
	return p, nil
}

// hasAssignee reports whether a card is assigned to a person, who may be written as in an edit, such as @ana.
func hasAssignee(card *tracker.Card, person string) bool {
	return tracker.ContainsFold(card.Assignees, tracker.ParsePerson(person)) || tracker.ContainsFold(card.Assignees, person)
}

func (a *API) registerCards(api *routeTable) {
	onGet(api, "/v1/tenants/{tenant}/cards", func(ctx context.Context, in *struct {
		TenantInput
		CardFilterInput
		Assignee string `query:"assignee" maxLength:"255" doc:"only cards with this assignee; case is ignored"`
		Search   string `query:"search" maxLength:"255" doc:"only cards with each of these words in the title, the name, the display name, a label or an assignee; case is ignored"`
	},
	) (*one[Page[ListedCard]], error) {
		p, err := in.params(in.Tenant)
		p.Search = in.Search
		if err == nil {
			p.BoardID, err = idOf(ctx, a.Store.Boards(), in.Tenant, "query.board", in.Board)
		}
		if err == nil {
			p.BotID, err = idOf(ctx, a.Store.Bots(), in.Tenant, "query.bot", in.Bot)
		}
		if err != nil {
			return nil, a.fail(err)
		}
		var unknown *tracker.FieldError
		if in.Column != "" {
			_, id, err := a.column(ctx, in.Tenant, p.BoardID, in.Column)
			if err != nil && !errors.As(err, &unknown) {
				return nil, a.fail(err)
			}
			p.ColumnID = cmp.Or(id, in.Column)
		}
		got, err := a.Store.CardList(ctx, p)
		if err != nil {
			return nil, a.fail(err)
		}
		gone, err := a.columnsGone(ctx, in.Tenant, got.Cards)
		if err != nil {
			return nil, a.fail(err)
		}
		page := Page[ListedCard]{Items: []ListedCard{}}
		for i := range got.Cards {
			if in.Assignee != "" && !hasAssignee(&got.Cards[i], in.Assignee) {
				continue
			}
			page.Items = append(page.Items, ListedCard{newCardHead(&got.Cards[i]), gone(&got.Cards[i])})
		}
		// A column that was deleted can still have cards.
		if unknown != nil && in.After == "" && len(got.Cards) == 0 && got.Next == nil {
			return nil, a.fail(tracker.Fieldf("query.column", "%s", unknown.Want))
		}
		if got.Next != nil {
			key, err := json.Marshal(got.Next)
			if err != nil {
				return nil, a.fail(err)
			}
			page.Next = newCursor(in.list(), string(key))
		}
		return &one[Page[ListedCard]]{page}, nil
	}, named("list-cards", "List cards by board, column and position. With a filter, a page can be short or empty before the last one."), botReads(botInQuery))

	onPost(api, "/v1/tenants/{tenant}/cards", func(ctx context.Context, in *struct {
		TenantInput
		Body CardBody
	},
	) (*made[Card], error) {
		return a.cardCreate(ctx, in.Tenant, &in.Body)
	}, named("create-card", "Create a card at the bottom of its column."), creates, cardBody)

	onGet(api, "/v1/tenants/{tenant}/cards/{card}", func(ctx context.Context, in *struct{ CardInput }) (*tagged[CardDetail], error) {
		card, err := a.Board.CardGet(ctx, in.Tenant, in.Card)
		if err == nil && callingRun(ctx) == nil {
			err = checkBot(ctx, card.BotID)
		}
		if err == nil {
			card, err = a.readable(ctx, card)
		}
		if err != nil {
			return nil, a.fail(err)
		}
		out := CardDetail{Card: newCard(card), Attachments: card.AttachmentsOf(""), Effects: []Effect{}}
		board, err := a.Store.Boards().Get(ctx, in.Tenant, card.BoardID)
		if err != nil && !errors.Is(err, tracker.ErrNotFound) {
			return nil, a.fail(err)
		}
		out.ColumnGone = err != nil || isColumnGone(board, card)
		rows, err := a.Store.EffectList(ctx, trigger.EffectQuery{TenantID: in.Tenant, CardIDs: []string{in.Card}, Newest: true, Limit: cardEffects})
		if err != nil {
			return nil, a.fail(err)
		}
		var shown []*trigger.Effect
		for i := range rows {
			if checkBot(ctx, rows[i].BotID) == nil {
				shown = append(shown, &rows[i])
				out.Effects = append(out.Effects, readableEffect(ctx, &rows[i], card))
			}
		}
		out.RunURL = ops.LatestRunURL(shown)
		if out.Usage, err = a.cardUsage(ctx, rows); err != nil {
			return nil, a.fail(err)
		}
		if checkBot(ctx, "") == nil && callingRun(ctx) == nil { // bots and runs may not read other cards
			out.Files = card.Files
			out.Blockers, err = a.blockers(ctx, card)
			if err == nil {
				out.Effects, err = a.completeEffects(ctx, in.Tenant, shown)
			}
			if err == nil {
				out.PendingChange, err = ops.PendingChangeOf(ctx, a.Store, card)
			}
			if err != nil {
				return nil, a.fail(err)
			}
		}
		return &tagged[CardDetail]{etag(card.Rev), out}, nil
	}, named("get-card", "Get a card with its latest effects."), botReads(botInObject))
}

// columnsGone reads the boards of cards, and returns a function that reports whether a card's column was deleted.
func (a *API) columnsGone(ctx context.Context, tenantID string, cards []tracker.Card) (func(*tracker.Card) bool, error) {
	ids := make([]string, len(cards))
	for i := range cards {
		ids[i] = cards[i].BoardID
	}
	boards, err := declared.ReadBoards(ctx, a.Store.Boards(), tenantID, ids...)
	if err != nil {
		return nil, err
	}
	return func(c *tracker.Card) bool { return isColumnGone(boards[c.BoardID], c) }, nil
}

// isColumnGone reports whether somebody has to move a card out of a deleted column. A declared board keeps a retired
// column until the application has moved its cards.
func isColumnGone(board *tracker.Board, card *tracker.Card) bool {
	return board == nil || (!board.IsDeclared() && board.Column(card.ColumnID) == nil)
}

// namedBoard returns a board, or a *tracker.FieldError if it does not exist.
func (a *API) namedBoard(ctx context.Context, tenantID, name string) (*tracker.Board, error) {
	found, err := a.Store.Boards().Get(ctx, tenantID, name)
	if errors.Is(err, tracker.ErrNotFound) {
		return nil, tracker.FieldNotFound("board", "board")
	}
	return found, err
}

// column returns the ids of a board and of the column that a text names. The error is a
// *tracker.FieldError if either does not exist.
func (a *API) column(ctx context.Context, tenantID, name, text string) (boardID, columnID string, err error) {
	board, err := a.namedBoard(ctx, tenantID, name)
	if err != nil {
		return "", "", err
	}
	column, err := board.FindColumn("column", text)
	if err != nil {
		return "", "", err
	}
	return board.ID, column.ID, nil
}

// columnOfNewCard is column for a card without a key, which a declared board does not take.
func (a *API) columnOfNewCard(ctx context.Context, tenantID string, body *CardBody) (boardID, columnID string, err error) {
	board, err := a.namedBoard(ctx, tenantID, body.Board)
	if err != nil {
		return "", "", err
	}
	if board.IsDeclared() {
		return "", "", tracker.Fieldf("board", "belongs to an application: create the card there, so that the application sends a card change")
	}
	column, err := board.FindColumn("column", body.Column)
	if err != nil {
		return "", "", err
	}
	return board.ID, column.ID, nil
}

func cardPath(tenantID, id string) string { return "/v1/tenants/" + tenantID + "/cards/" + id }

func (a *API) cardCreate(ctx context.Context, tenantID string, body *CardBody) (*made[Card], error) {
	id, again := newID(ctx)
	return a.cardMake(ctx, tenantID, id, again, body)
}

// cardMake creates the card with an id. again is set if an earlier call may have done so.
func (a *API) cardMake(ctx context.Context, tenantID, id string, again bool, body *CardBody) (*made[Card], error) {
	answer := func(c *tracker.Card) *made[Card] {
		return &made[Card]{http.StatusCreated, etag(c.Rev), cardPath(tenantID, id), newCard(visibleCard(ctx, c))}
	}
	if again {
		card, err := a.Board.CardGet(ctx, tenantID, id)
		if err == nil {
			return answer(card), nil
		}
		if !errors.Is(err, tracker.ErrNotFound) {
			return nil, a.fail(err)
		}
	}
	wctx, cancel := writeContext(ctx)
	defer cancel()
	boardID, columnID, err := a.columnOfNewCard(wctx, tenantID, body)
	if err != nil {
		return nil, a.fail(inBody(err))
	}
	changed, err := a.Board.Edit(wctx, tenantID, id, func(card *tracker.Card, now time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		if card != nil {
			return nil, nil, nil // a concurrent call with the same key has created it
		}
		card = &tracker.Card{
			TenantID: tenantID, ID: id, BoardID: boardID, ColumnID: columnID, Title: body.Title, Body: body.Body,
			Labels: tracker.UniqueFold(texts[string](body.Labels)), Assignees: tracker.UniqueFold(tracker.ParsePeople(texts[string](body.Assignees))),
		}
		if _, err := a.linking(tenantID, a.blocking(tenantID, tracker.Edit{Links: &body.Links, Due: &body.Due}, &body.BlockedBy))(wctx, card, now); err != nil {
			return nil, nil, err
		}
		event := &tracker.BoardEvent{Kind: tracker.KindCreated, Actor: actor(ctx), ToColumn: columnID}
		return card, event, nil
	})
	if err != nil {
		return nil, a.fail(inBody(err))
	}
	if changed.Written {
		noteChange(ctx, "card", id, nil, newCard(changed.Card))
	}
	return answer(changed.Card), nil
}

// writeContext returns the context of a card's change. It outlasts a caller that hangs up, so that the
// event of a change that was stored is relayed at once.
func writeContext(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.WithoutCancel(ctx), storeWait)
}
