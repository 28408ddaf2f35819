package tracker

import (
	"context"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"
)

// suggestionsMax is how many names SuggestCards lists.
const suggestionsMax = 5

// boardHistory is an optional interface of a CardFinder, for moves that Card.FormerBoards lacks because an
// earlier release made them.
type boardHistory interface {
	// WasOnBoard reports whether a card is known to have been on the board with a name.
	WasOnBoard(ctx context.Context, tenantID, cardID, board string) (bool, error)
}

// TrackBoard records the board that the card has left, if any, so that its name there stays valid.
func (c *Card) TrackBoard(before *Card) {
	if c.Number == 0 || c.BoardID == before.BoardID {
		return
	}
	if left := NameOf(before.BoardID); !slices.Contains(c.FormerBoards, left) {
		c.FormerBoards = append(c.FormerBoards, left)
	}
}

// boardIn returns the board of a name such as work-7, in lower case.
func boardIn(text string) string { return strings.ToLower(text[:strings.LastIndex(text, "-")]) }

// numberedCard returns the id of the card with a number, if it is or was on the board; otherwise "".
func numberedCard(ctx context.Context, store CardFinder, tenantID string, cards []Card, board string, number int64) (string, error) {
	at := slices.IndexFunc(cards, func(c Card) bool { return c.Number == number && c.External == nil })
	if at < 0 {
		return "", nil
	}
	card := &cards[at]
	if strings.EqualFold(NameOf(card.BoardID), board) || ContainsFold(card.FormerBoards, board) {
		return card.ID, nil
	}
	history, ok := store.(boardHistory)
	if !ok {
		return "", nil
	}
	if was, err := history.WasOnBoard(ctx, tenantID, card.ID, board); err != nil || !was {
		return "", err
	}
	return card.ID, nil
}

// hasShortName reports whether a text such as #12 or hello#12 fits the card's issue. The word before the
// number is the name of its repository or of its board.
func (c *Card) hasShortName(text string) bool {
	place, number, _ := strings.Cut(text, "#")
	if !strings.HasSuffix(c.Address(), "#"+number) {
		return false
	}
	return place == "" || strings.EqualFold(place, path.Base(c.External.Repo)) || strings.EqualFold(place, NameOf(c.BoardID))
}

// onlyIssue returns the id of the card that a short name fits; "" if it fits none or several.
func onlyIssue(cards []Card, text string) (id string) {
	for i := range cards {
		if !cards[i].hasShortName(text) {
			continue
		}
		if id != "" && id != cards[i].ID {
			return ""
		}
		id = cards[i].ID
	}
	return id
}

// SuggestCards returns a question such as "did you mean work-7?" for a text that names no card, or "" if
// no card has its number. It reveals names, so it is only for callers who may list the tenant's cards.
func SuggestCards(ctx context.Context, store CardFinder, tenantID, text string) (string, error) {
	short := text
	switch id, name, _ := ParseCard(text); {
	case id != "": // it may be a bare number
		short = "#" + id
	case name.Number != 0:
		short = fmt.Sprintf("%s#%d", boardIn(text), name.Number)
	}
	_, issue, _ := ParseCard(short)
	if !issue.IsShort() {
		return "", nil
	}
	number, _ := strconv.ParseInt(issue.Address[1:], 10, 64) // the form has no larger number
	cards, err := store.CardsNamed(ctx, tenantID, []CardName{issue, {Number: number}})
	if err != nil {
		return "", fmt.Errorf("find cards of %s by number: %w", tenantID, err)
	}
	var names []string
	for i := range cards {
		c := &cards[i]
		knownByNumber := c.DisplayName == "" && !c.OnDeclaredBoard // an application's users never see triggerd's number
		if (c.Number == number && knownByNumber) || c.hasShortName(short) {
			names = append(names, c.Name())
		}
	}
	if len(names) == 0 {
		return "", nil
	}
	slices.Sort(names)
	names = slices.Compact(names)
	return "did you mean " + strings.Join(names[:min(len(names), suggestionsMax)], " or ") + "?", nil
}
