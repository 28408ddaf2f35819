// Package digests reads the cards of a digest again when it is launched. Package waiting selects them.
package digests

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/triggerd/triggerd/internal/engine/outsiders"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/engine/waiting"
	"github.com/triggerd/triggerd/internal/model/display"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// Reader reads the cards of one trigger's digests. All fields but PagesURL and IsMessage are required.
type Reader struct {
	Matcher *match.Matcher
	Cards   tracker.CardReader
	// Boards returns some of a tenant's boards by id.
	Boards func(ctx context.Context, tenantID string, ids ...string) (map[string]*tracker.Board, error)
	Screen outsiders.Screen
	// PagesURL is the address of the web UI.
	PagesURL string
	// IsMessage keeps the cards that have changed since they were selected, unless the trigger was edited too.
	IsMessage bool
}

// Outcome returns the outcome of a digest whose cards have all been deleted or no longer match; otherwise "".
func (r Reader) Outcome(ctx context.Context, row *trigger.Effect) (trigger.Outcome, error) {
	switch list, err := r.digestCards(ctx, row); {
	case err != nil || list.total > 0:
		return "", err
	case list.left > 0:
		return trigger.OutcomeNoLongerMatches, nil
	}
	return trigger.OutcomeCardGone, nil
}

// digestList is a digest's listed cards and its total, without the listed cards that were deleted or have left.
type digestList struct {
	cards []*tracker.Card
	// left counts the listed cards that were finished, or no longer meet `if`.
	total, left int
}

// digestCards returns the cards of a digest as they are now.
func (r Reader) digestCards(ctx context.Context, row *trigger.Effect) (list digestList, _ error) {
	var found waiting.Digest
	if err := json.Unmarshal([]byte(row.Event.Payload), &found); err != nil {
		return list, rows.Permanent("read the cards of the digest: %v", err)
	}
	if found.Error != "" {
		return list, rows.Permanent("evaluate trigger %s: %s", r.Matcher.Subscription().Name(), found.Error)
	}
	cards, err := board.ReadCards(ctx, r.Cards, row.TenantID, found.CardIDs)
	if err != nil {
		return list, rows.Lookup(err)
	}
	slices.SortFunc(cards, func(a, b *tracker.Card) int {
		return slices.Index(found.CardIDs, a.ID) - slices.Index(found.CardIDs, b.ID)
	})
	boards, err := r.Boards(ctx, row.TenantID, rows.BoardIDsOfCards(cards)...)
	if err != nil {
		return list, rows.Lookup(err)
	}
	m := r.Matcher.WithBoards(boards)
	keepsChanged := r.IsMessage && !m.Subscription().ChangedAt.After(row.CreatedAt)
	list.cards = slices.DeleteFunc(cards, func(card *tracker.Card) bool { return !keepsChanged && !m.MayHold(card) })
	list.left = len(cards) - len(list.cards)
	list.total = found.Total - (len(found.CardIDs) - len(list.cards))
	return list, nil
}

// Read returns the cards of a digest's launch as they are now.
func (r Reader) Read(ctx context.Context, row *trigger.Effect, b *trigger.Bot) (*trigger.LaunchDigest, error) {
	list, err := r.digestCards(ctx, row)
	if err != nil {
		return nil, err
	}
	digest := &trigger.LaunchDigest{Cards: []trigger.DigestCard{}, Total: list.total}
	for _, card := range list.cards {
		names := display.On(row.Event.Names, card.BoardID)
		title, err := r.digestTitle(ctx, row, b, card)
		if err != nil {
			return nil, rows.Lookup(fmt.Errorf("check the title of %s: %w", card.Name(), err))
		}
		digest.Cards = append(digest.Cards, trigger.DigestCard{
			Name: card.Name(), Key: card.AppKey, Title: title, URL: names.CardURL(card, r.PagesURL), Due: card.Due, Assignees: new(append([]string{}, card.Assignees...)),
		})
		if names.Declared() {
			digest.Cards[len(digest.Cards)-1].DisplayName = names.Card(card)
		}
	}
	return digest, nil
}

// digestTitle returns a card's title, or "" if it is an outsider's unapproved text that the bot must not get (W15,
// outsiders).
func (r Reader) digestTitle(ctx context.Context, row *trigger.Effect, b *trigger.Bot, card *tracker.Card) (string, error) {
	s := r.Matcher.Subscription()
	if s.OutsidersPolicy(b.KindOf()) == trigger.OutsidersAllow {
		return card.Title, nil
	}
	m := r.Matcher
	// A release of the digest's own row approves no title.
	check := r.Screen.NewTextCheck(&trigger.Effect{TenantID: row.TenantID, Event: m.SweepEvent(&trigger.Sweep{At: row.Event.At}, card)}, m, card)
	if withheld, err := check.Withholds(ctx); withheld || err != nil {
		return "", err
	}
	return card.Title, nil
}
