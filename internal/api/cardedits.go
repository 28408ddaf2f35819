package api

import (
	"context"
	"slices"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/engine/writestate"
	"github.com/triggerd/triggerd/internal/store/chain"
	"github.com/triggerd/triggerd/internal/store/declared"
	"github.com/triggerd/triggerd/internal/store/member"
	"github.com/triggerd/triggerd/internal/store/storeports"
	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

// edit changes a card and returns the event that reports the change, or nil if nothing
// changed. After a conflict it is called again with the new card.
type edit func(ctx context.Context, card *tracker.Card, now time.Time) (*tracker.BoardEvent, error)

// changer returns the tracker.Changer that applies an edit for the caller. It refuses a
// missing card, and one that does not meet If-Match (E1, no lost changes). before
// receives the card as it was.
func (a *API) changer(ctx context.Context, tenantID, cardID string, match *MatchInput, before **tracker.Card, f edit) tracker.Changer {
	return func(card *tracker.Card, now time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		if card == nil {
			return nil, nil, tracker.ErrNotFound
		}
		if card.AppKey != "" && isMember(ctx) && !a.isMemberView() { // the view only previews
			return nil, nil, member.ErrKeyedCard
		}
		if err := match.check(etag(card.Rev), false); err != nil {
			return nil, nil, err
		}
		*before = card.Clone()
		event, err := f(ctx, card, now)
		if err != nil || event == nil {
			return nil, nil, err
		}
		event.Actor = actor(ctx)
		if run := callingRun(ctx); run != nil {
			run.Attribute(event, card)
		} else if event.Actor.Kind == tracker.ActorBot {
			// The change may be the bot's reaction to a launch. The cause links the two, so
			// that loops are recognized.
			if event.Cause, err = rows.InheritedCause(ctx, a.Store, tenantID, card.BoardID, cardID, now); err != nil {
				return nil, nil, err
			}
		}
		return card, event, nil
	}
}

// changeCard applies an edit and returns the card.
func (a *API) changeCard(ctx context.Context, in *CardInput, match *MatchInput, f edit) (*tagged[Card], error) {
	return a.changeCardFrom(ctx, in, nil, match, f)
}

// changeCardFrom is changeCard for a card that was just read, unless from is nil.
func (a *API) changeCardFrom(ctx context.Context, in *CardInput, from *tracker.Card, match *MatchInput, f edit) (*tagged[Card], error) {
	changed, err := a.cardChange(ctx, in, from, match, f)
	if err != nil {
		return nil, a.fail(inBody(err))
	}
	card, err := a.readable(ctx, changed.Card)
	if err != nil {
		return nil, a.fail(err)
	}
	return &tagged[Card]{etag(card.Rev), newCard(card)}, nil
}

// cardChange applies an edit, records it in the audit log, and relays its event.
func (a *API) cardChange(ctx context.Context, in *CardInput, from *tracker.Card, match *MatchInput, f edit) (changed tracker.Changed, err error) {
	wctx, cancel := writeContext(ctx)
	defer cancel()
	var before *tracker.Card
	change := a.changer(wctx, in.Tenant, in.Card, match, &before, f)
	if from != nil {
		changed, err = a.Board.EditFrom(wctx, from, change)
	} else {
		changed, err = a.Board.Edit(wctx, in.Tenant, in.Card, change)
	}
	if err != nil || !changed.Written {
		return changed, err
	}
	noteCard(ctx, before, changed.Card)
	a.noteBoardOnly(ctx, changed)
	return changed, nil
}

// noteCard records a change of a card for the audit log. It leaves out the card's body,
// which may be large, if that did not change.
func noteCard(ctx context.Context, before, after *tracker.Card) {
	was, is := newCard(before), newCard(after)
	if was.Body == is.Body {
		was.Body, is.Body = "", ""
	}
	if after.Deleted {
		noteChange(ctx, "card", after.ID, was, nil)
		return
	}
	noteChange(ctx, "card", after.ID, was, is)
}

// CardEditBody has the new title, body, due date, blockers or links of a card. Missing fields stay as they are.
type CardEditBody struct {
	Title *string `json:"title,omitempty" minLength:"1" maxLength:"1024" doc:"at most 1024 bytes"`
	Body  *string `json:"body,omitempty" maxLength:"262144" format:"multiline" doc:"at most 256 KiB"`
	Due   *string `json:"due,omitempty" maxLength:"63" doc:"the due date, such as 2027-03-31; none or an empty string removes it. Read-only for an issue on Gitea, Linear or Jira"`
	// BlockedBy is nil if the blockers stay as they are.
	BlockedBy *[]CardText `json:"blocked_by,omitempty" maxItems:"50" doc:"replaces the blockers that were set here; those from the external tracker stay"`
	Links     *[]string   `json:"links,omitempty" maxItems:"50" doc:"replaces the links; a merged pull request that closed the card's issue stays"`
}

// PlaceBody is a place in a column. At most one field is set.
type PlaceBody struct {
	After  CardText `json:"after,omitempty" doc:"the card above"`
	Before CardText `json:"before,omitempty" doc:"the card below"`
	At     string   `json:"at,omitempty" enum:"top,bottom"`
}

// place returns the place that a body describes, or none if no field is set.
func (a *API) place(ctx context.Context, tenantID string, p *PlaceBody) (place board.Place, none bool, err error) {
	named := 0
	for _, s := range []string{string(p.After), string(p.Before), p.At} {
		if s != "" {
			named++
		}
	}
	if callingRun(ctx) != nil && p.After+p.Before != "" {
		return place, false, huma.Error403Forbidden("a run may use only its own card: omit after and before")
	}
	if named > 1 {
		return place, false, tracker.Fieldf("at", "only one of after, before and at is allowed")
	}
	place.Top = p.At == "top"
	if place.After, err = a.cardID(ctx, tenantID, "after", p.After); err == nil {
		place.Before, err = a.cardID(ctx, tenantID, "before", p.Before)
	}
	return place, named == 0, err
}

// MoveBody is the column and the place that a card moves to.
type MoveBody struct {
	Column string `json:"column" minLength:"1" maxLength:"64" doc:"a column of the card's board, by id or name"`
	PlaceBody
}

// cardAndBoard reads a card in one command with the board of the tenant's previous move. Either may be nil.
func (a *API) cardAndBoard(ctx context.Context, in *CardInput) (*tracker.Card, *tracker.Board, error) {
	store := storeports.Of(a.Store).Combined
	boardID, moved := a.lastBoards.Get(in.Tenant)
	if store == nil || !moved {
		return nil, nil, nil
	}
	move := chain.MoveOf(ctx)
	if chains := storeports.Chains(a.Store); chains != nil && move != nil {
		state, err := chains.MoveRead(ctx, in.Tenant, in.Card, boardID)
		move.Head = state.Head
		return state.Card, state.Board, err
	}
	return store.CardAndBoardGet(ctx, in.Tenant, in.Card, boardID)
}

// moveColumn returns the id of the column of a card's board that a text names. read is from cardAndBoard.
func (a *API) moveColumn(ctx context.Context, card *tracker.Card, read *tracker.Board, text string) (string, error) {
	const tenantsMax = 10_000
	if read == nil || read.ID != card.BoardID {
		a.lastBoards.Put(card.TenantID, card.BoardID, tenantsMax)
		var err error
		if read, err = a.namedBoard(ctx, card.TenantID, card.BoardID); err != nil {
			return "", err
		}
	}
	shareBoard(ctx, read)
	column, err := read.FindColumn("column", text)
	if err != nil {
		return "", err
	}
	return column.ID, nil
}

// NamesBody lists labels or assignees to add and to remove.
type NamesBody struct {
	Add    []NameText `json:"add,omitempty" maxItems:"100"`
	Remove []NameText `json:"remove,omitempty" maxItems:"100"`
}

// check returns an error if both lists are empty, or a name occurs twice.
func (b *NamesBody) check() error {
	add, remove := texts[string](b.Add), texts[string](b.Remove)
	if len(add)+len(remove) == 0 {
		return tracker.Fieldf("add", "add or remove must have at least one name")
	}
	for at, list := range map[string][]string{"add": add, "remove": remove} {
		if len(tracker.UniqueFold(list)) != len(list) {
			return tracker.Fieldf(at, "must not have blank names or duplicates; case is ignored")
		}
	}
	if both := slices.Concat(add, remove); len(tracker.UniqueFold(both)) != len(both) {
		return tracker.Fieldf("remove", "must not have names that are also in add")
	}
	return nil
}

func (a *API) registerCardChanges(api *routeTable) {
	onPatch(api, "/v1/tenants/{tenant}/cards/{card}", func(ctx context.Context, in *struct {
		CardInput
		MatchInput
		Body CardEditBody
	},
	) (*tagged[Card], error) {
		if in.Body == (CardEditBody{}) {
			return nil, a.fail(tracker.Fieldf("body", "must have a title or a body, or due, blocked_by or links"))
		}
		change := tracker.Edit{Title: in.Body.Title, Body: in.Body.Body, Due: in.Body.Due, Links: in.Body.Links}
		return a.changeCard(ctx, &in.CardInput, &in.MatchInput, a.linking(in.Tenant, a.blocking(in.Tenant, change, in.Body.BlockedBy)))
	}, named("edit-card", "Change a card's title, body, due date, blockers or links."), cardBody, reportsBoardOnly)

	onPost(api, "/v1/tenants/{tenant}/cards/{card}/move", func(ctx context.Context, in *struct {
		CardInput
		MatchInput
		Body MoveBody
	},
	) (*tagged[Card], error) {
		place, none, err := a.place(ctx, in.Tenant, &in.Body.PlaceBody)
		if err != nil {
			return nil, a.fail(inBody(err))
		}
		from, read, err := a.cardAndBoard(ctx, &in.CardInput)
		if err != nil {
			return nil, a.fail(err)
		}
		return a.changeCardFrom(ctx, &in.CardInput, from, &in.MatchInput, func(ctx context.Context, card *tracker.Card, now time.Time) (*tracker.BoardEvent, error) {
			columnID, err := a.moveColumn(ctx, card, read, in.Body.Column)
			if err != nil || none && card.ColumnID == columnID {
				return nil, err
			}
			if none {
				return tracker.Edit{Column: columnID, Position: a.Board.Bottom(card, columnID, now)}.Apply(card)
			}
			return a.moveTo(ctx, card, columnID, place, now)
		})
	}, named("move-card", "Move a card to a column of its board, by default to the bottom."), smallBody, reportsBoardOnly, chained)

	onPost(api, "/v1/tenants/{tenant}/cards/{card}/reorder", func(ctx context.Context, in *struct {
		CardInput
		MatchInput
		Body PlaceBody
	},
	) (*tagged[Card], error) {
		place, none, err := a.place(ctx, in.Tenant, &in.Body)
		if none {
			err = tracker.Fieldf("at", "one of after, before and at is required")
		}
		if err != nil {
			return nil, a.fail(inBody(err))
		}
		return a.changeCard(ctx, &in.CardInput, &in.MatchInput, func(ctx context.Context, card *tracker.Card, now time.Time) (*tracker.BoardEvent, error) {
			return a.moveTo(ctx, card, card.ColumnID, place, now)
		})
	}, named("reorder-card", "Move a card to another position in its column."), smallBody)

	onPost(api, "/v1/tenants/{tenant}/cards/{card}/labels", func(ctx context.Context, in *struct {
		CardInput
		MatchInput
		Body NamesBody
	},
	) (*tagged[Card], error) {
		if err := in.Body.check(); err != nil {
			return nil, a.fail(inBody(err))
		}
		if callingRun(ctx) != nil {
			for i, label := range in.Body.Add {
				in.Body.Add[i] = NameText(redact.Secrets(string(label)))
			}
		}
		return a.changeCard(ctx, &in.CardInput, &in.MatchInput, a.labeling(&in.Body))
	}, named("label-card", "Add labels to a card and remove others, in one change."), labelsBody, reportsBoardOnly)

	onPost(api, "/v1/tenants/{tenant}/cards/{card}/assignees", func(ctx context.Context, in *struct {
		CardInput
		MatchInput
		Body NamesBody
	},
	) (*tagged[Card], error) {
		if err := in.Body.check(); err != nil {
			return nil, a.fail(inBody(err))
		}
		return a.changeCard(ctx, &in.CardInput, &in.MatchInput, a.assigning(&in.Body))
	}, named("assign-card", "Add assignees to a card and remove others, in one change."), labelsBody, reportsBoardOnly)

	onDelete(api, "/v1/tenants/{tenant}/cards/{card}", func(ctx context.Context, in *struct {
		CardInput
		MatchInput
	},
	) (*none, error) {
		_, err := a.cardChange(ctx, &in.CardInput, nil, &in.MatchInput, func(_ context.Context, card *tracker.Card, _ time.Time) (*tracker.BoardEvent, error) {
			card.Deleted = true
			return &tracker.BoardEvent{Kind: tracker.KindDeleted, FromColumn: card.ColumnID}, nil
		})
		if err != nil {
			return nil, a.fail(err)
		}
		return nil, nil
	}, named("delete-card", "Delete a card. Its remaining launches end with the outcome card_gone."), reportsBoardOnly)
}

// labelsBody allows a body with two lists of 100 names.
func labelsBody(o *huma.Operation) { o.MaxBodyBytes = 256 << 10 }

// moveTo moves a card to a place in a column of its board.
func (a *API) moveTo(ctx context.Context, card *tracker.Card, columnID string, place board.Place, now time.Time) (*tracker.BoardEvent, error) {
	position, err := a.Board.Position(ctx, card, columnID, place, now)
	if err != nil {
		return nil, err
	}
	return tracker.Edit{Column: columnID, Position: position}.Apply(card)
}

// editing returns the edit that applies e.
func editing(e tracker.Edit) edit {
	return func(_ context.Context, card *tracker.Card, _ time.Time) (*tracker.BoardEvent, error) {
		return e.Apply(card)
	}
}

// labeling returns the edit that adds and removes the names as labels. One that stands for a column moves the card,
// and one of a group replaces the others.
func (a *API) labeling(b *NamesBody) edit {
	return func(ctx context.Context, card *tracker.Card, _ time.Time) (*tracker.BoardEvent, error) {
		change, err := writestate.LabelsAsMove(ctx, a.Store, card, tracker.Edit{AddLabels: texts[string](b.Add), RemoveLabels: texts[string](b.Remove)})
		if err != nil {
			return nil, err
		}
		if run := callingRun(ctx); run != nil && change.Column != "" && !run.Bot.Allows(trigger.RightMove) {
			return nil, huma.Error403Forbidden("the label stands for a column, and " + lacksRight(run, trigger.RightMove))
		}
		if card.AppKey != "" && len(change.AddLabels) > 0 {
			boards, err := declared.ReadBoards(ctx, a.Store.Boards(), card.TenantID, card.BoardID)
			if err != nil {
				return nil, err
			}
			change = boards[card.BoardID].WithGroups(change)
		}
		return change.Apply(card)
	}
}

// assigning returns the edit that adds and removes the names as assignees. On a board with one assignee, an added
// name replaces the former one.
func (a *API) assigning(b *NamesBody) edit {
	return func(ctx context.Context, card *tracker.Card, _ time.Time) (*tracker.BoardEvent, error) {
		change := tracker.Edit{Assign: texts[string](b.Add), Unassign: texts[string](b.Remove)}
		if card.AppKey != "" && len(change.Assign) > 0 {
			boards, err := declared.ReadBoards(ctx, a.Store.Boards(), card.TenantID, card.BoardID)
			if err != nil {
				return nil, err
			}
			change = boards[card.BoardID].WithOneAssignee(change, card)
		}
		return change.Apply(card)
	}
}

// texts converts a list of strings to another string type.
func texts[B, A ~string](list []A) []B {
	if list == nil {
		return nil
	}
	out := make([]B, len(list))
	for i, v := range list {
		out[i] = B(v)
	}
	return out
}
