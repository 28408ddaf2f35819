package keyed

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"

	"github.com/triggerd/triggerd/internal/engine/links"
	"github.com/triggerd/triggerd/internal/store/history"
	"github.com/triggerd/triggerd/internal/store/storeports"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// itself is the actor of what is neither a person's nor a bot's activity.
var itself = tracker.Actor{Kind: tracker.ActorSystem, ID: tracker.ViaApplication, Via: tracker.ViaApplication}

// nameless is the actor of a change that names none, such as a reply by e-mail.
var nameless = tracker.Actor{Kind: tracker.ActorHuman, ID: tracker.ViaApplication, Name: "someone", Via: tracker.ViaApplication}

func (x *application) actor() tracker.Actor {
	botName, isBot := strings.CutPrefix(x.change.Actor, tracker.BotPrefix)
	switch {
	case x.launch != nil:
		id := x.launch.SubscriptionID
		return tracker.Actor{Kind: tracker.ActorSystem, ID: id, Name: tracker.NameOf(id), Via: tracker.ViaApplication}
	case isBot, x.change.Refusal: // a refusal has no actor
		return tracker.Actor{Kind: tracker.ActorBot, ID: cmp.Or(botName, tracker.ViaApplication), Via: tracker.ViaApplication}
	case x.change.Actor == "", x.change.Actor == nameless.ID:
		return nameless
	}
	return tracker.Actor{Kind: tracker.ActorHuman, ID: x.change.Actor, Via: tracker.ViaApplication}
}

func (x *application) newCard() *tracker.Card {
	card := &tracker.Card{TenantID: x.tenantID, ID: x.cardID, AppKey: x.change.Key, Title: x.change.Key}
	if actor := x.actor(); actor.Kind == tracker.ActorHuman {
		card.OpenedBy = actor.Login()
	}
	return card
}

// deleted deletes the card. An unknown key gets a tombstone too, so that a late creation counts as a repeat. Its
// event shows no difference, and so fires nothing.
func (x *application) deleted(card *tracker.Card) (*tracker.Card, *tracker.BoardEvent) {
	if card == nil {
		card = x.newCard()
		card.Deleted = true
		return card, &tracker.BoardEvent{Kind: tracker.KindTouched, Actor: itself, Before: card.Snapshot()}
	}
	card.Deleted = true
	return card, &tracker.BoardEvent{Kind: tracker.KindDeleted, Actor: x.actor(), FromColumn: card.ColumnID}
}

// imported sets the whole card, which may be nil.
func (x *application) imported(ctx context.Context, card *tracker.Card, now time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
	discards, err := x.discardsChanges(ctx, card)
	if err != nil {
		return nil, nil, err
	}
	returns := card == nil && x.arrival.Returns
	card = cmp.Or(card, x.newCard())
	before := card.Clone()
	if err := x.setContent(ctx, card, x.change.Import); err != nil {
		return nil, nil, within("import", err)
	}
	card.OpenedBy = cmp.Or(x.change.Import.Author, card.OpenedBy)
	card.OpenedAt = cmp.Or(x.change.Import.CreatedAt, card.OpenedAt)
	if returns {
		card.OpenedBy = x.change.Import.Author // the actor has only brought the card back
		return card, x.eventOfReturn(card, now), nil
	}
	event := tracker.EventOfChange(tracker.KindImported, before, card)
	event.Contains = nil // they would fire triggers
	event.Actor = itself
	event.Change.ActiveAt = x.change.Import.ActiveAt
	if discards { // they may have been activity
		event.Change.Discards = true
		event.Change.ActiveAt = cmp.Or(event.Change.ActiveAt, now)
	}
	noteBoardMove(event, before, card)
	return card, event, nil
}

// eventOfReturn returns the move of a card into its column from outside any. The card has had all else before.
func (x *application) eventOfReturn(card *tracker.Card, now time.Time) *tracker.BoardEvent {
	before := card.Snapshot()
	before.ColumnID = ""
	before.CreatedAt = cmp.Or(card.OpenedAt, now)
	return &tracker.BoardEvent{Kind: tracker.KindMoved, Actor: x.actor(), Before: before, ToColumn: card.ColumnID}
}

// discardsChanges reports whether the outbox has changes that lie between a card, which may be nil, and the import.
func (x *application) discardsChanges(ctx context.Context, card *tracker.Card) (bool, error) {
	outbox := storeports.Of(x.store).PendingChanges
	if outbox == nil || card == nil || x.change.Version == card.Version+1 {
		return false, nil
	}
	byKey, err := outbox.PendingVersions(ctx, x.tenantID, []string{x.change.Key})
	pending := byKey[x.change.Key]
	next := pending.Next(card.Version)
	return pending.Unversioned || (next != 0 && next < x.change.Version), err
}

// edited creates the card if it is nil, and applies the change's other fields.
func (x *application) edited(ctx context.Context, card *tracker.Card) (*tracker.Card, *tracker.BoardEvent, error) {
	c := &x.change
	if card == nil {
		card = x.newCard()
		if err := x.setContent(ctx, card, c.Create); err != nil {
			return nil, nil, within("create", err)
		}
	}
	before := card.Clone()
	if c.Board != "" || c.Move != "" {
		if err := x.place(ctx, card, cmp.Or(c.Board, tracker.NameOf(card.BoardID)), "move", cmp.Or(c.Move, card.ColumnID)); err != nil {
			return nil, nil, err
		}
	}
	x.setTexts(card, c.Title, c.Body)
	if c.DisplayName != nil {
		card.DisplayName = tracker.DisplayName(*c.DisplayName)
	}
	if c.URL != nil {
		card.AppURL = *c.URL
	}
	board, err := x.boardOf(ctx, card)
	if err != nil {
		return nil, nil, err
	}
	edit := tracker.Edit{AddLabels: c.AddLabels, RemoveLabels: c.RemoveLabels, Assign: c.Assign, Unassign: c.Unassign, Due: c.Due, Lock: c.Locked}
	if c.RemoveDue {
		edit.Due = new("")
	}
	edit = board.WithOneAssignee(edit, card)
	_, err = withRoom(board.WithGroups(edit), card, c.State).Apply(card)
	switch {
	case len(card.Labels) > tracker.LabelsMax:
		return nil, nil, tracker.Fieldf("add_labels", "a card can have at most %d labels", tracker.LabelsMax)
	case len(card.Assignees) > tracker.AssigneesMax:
		return nil, nil, tracker.Fieldf("assign", "a card can have at most %d assignees", tracker.AssigneesMax)
	case err != nil:
		return nil, nil, err
	}
	return card, x.eventOfEdit(before, card), nil
}

// eventOfEdit adds the change's comment to the card, and returns the event with every kind that the change contains.
func (x *application) eventOfEdit(before, card *tracker.Card) *tracker.BoardEvent {
	c := &x.change
	kinds := tracker.EventOfChange("", before, card).Contains
	if only := tracker.KindOfChange(before, card); kinds == nil && only != "" {
		kinds = []tracker.Kind{only}
	}
	kinds = slices.DeleteFunc(kinds, func(k tracker.Kind) bool { return k == tracker.KindMoved })
	switch {
	case c.Create != nil:
		kinds = slices.Insert(kinds, 0, tracker.KindCreated)
		before.ColumnID = ""
	case before.BoardID != card.BoardID, before.ColumnID != card.ColumnID:
		kinds = slices.Insert(kinds, 0, tracker.KindMoved)
	}
	commented := &tracker.BoardEvent{}
	if strings.TrimSpace(c.Comment) != "" {
		commented = card.TakeComment(tracker.Comment{ID: uuid.NewString(), Actor: x.actor(), Body: validText(c.Comment)})
		kinds = append(kinds, tracker.KindCommented)
	}
	event := tracker.EventOfChange(cmp.Or(cmp.Or(kinds...), tracker.KindTouched), before, card)
	event.Contains = nil
	if len(kinds) > 1 {
		event.Contains = kinds
	}
	event.Actor = x.actor()
	event.Comment = commented.Comment
	event.NewComment = commented.NewComment
	if c.Refusal {
		event.Refused = history.StateFields(history.Differences(before.Snapshot(), card.Snapshot()))
	}
	noteBoardMove(event, before, card)
	return event
}

// noteBoardMove names the columns of a move between boards, which may have the same id.
func noteBoardMove(event *tracker.BoardEvent, before, after *tracker.Card) {
	if before.BoardID != after.BoardID {
		event.FromColumn = before.ColumnID
		event.ToColumn = after.ColumnID
	}
}

// setContent replaces all that a tracker.CardContent has, apart from the history of an import.
func (x *application) setContent(ctx context.Context, card *tracker.Card, content *tracker.CardContent) error {
	blockers, err := x.blockerIDs(ctx, content.BlockedBy)
	if err != nil {
		return err
	}
	x.setTexts(card, &content.Title, &content.Body)
	card.DisplayName = tracker.DisplayName(content.DisplayName)
	card.AppURL = content.URL
	card.Labels = nil
	card.Assignees = nil
	had := slices.Clone(card.Links)
	values := slices.Clone(content.Links)
	for _, link := range had {
		if link.Reported { // the application has never seen it
			values = append(values, link.Value)
		}
	}
	edit := tracker.Edit{AddLabels: content.Labels, Assign: content.Assignees, Due: &content.Due, Lock: content.Locked, BlockedBy: &blockers, Links: &values}
	if _, err := edit.Apply(card); err != nil {
		return err
	}
	if err := x.place(ctx, card, content.Board, "column", content.Column); err != nil {
		return err
	}
	return links.Resolve(ctx, x.store, x.tenantID, card, had)
}

// blockerIDs returns the ids of the named cards. A keyed one need not exist yet, because cards arrive in any order.
func (x *application) blockerIDs(ctx context.Context, names []string) ([]string, error) {
	ids, err := tracker.CardIDs(ctx, x.store, x.tenantID, "blocked_by", names)
	for i := 0; i < len(ids) && err == nil; i++ {
		if strings.HasPrefix(names[i], tracker.KeyPrefix) {
			continue
		}
		if _, err = x.board.CardGet(ctx, x.tenantID, ids[i]); errors.Is(err, tracker.ErrNotFound) {
			return nil, tracker.Fieldf(fmt.Sprintf("blocked_by[%d]", i), "there is no such card; name a keyed card as in key:T-17")
		}
	}
	return ids, err
}

// setTexts sets the texts that are not nil, and cuts them to the card's limits.
func (x *application) setTexts(card *tracker.Card, title, body *string) {
	if title != nil {
		card.Title = tracker.ClipWithin(validText(*title), tracker.TitleMaxBytes)
	}
	if strings.TrimSpace(card.Title) == "" {
		card.Title = x.change.Key
	}
	if body != nil {
		card.Body = tracker.ClipWithin(validText(*body), tracker.BodyMaxBytes)
	}
}

// validText replaces what no JSON text or environment variable can carry.
func validText(text string) string {
	return strings.ReplaceAll(strings.ToValidUTF8(text, "\ufffd"), "\x00", "\ufffd")
}

// within makes the field of an error one of create or import.
func within(parent string, err error) error {
	if field, ok := errors.AsType[*tracker.FieldError](err); ok {
		return &tracker.FieldError{Field: parent + "." + field.Field, Want: field.Want, Code: field.Code}
	}
	return err
}
