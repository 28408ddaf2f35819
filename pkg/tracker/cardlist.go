package tracker

import (
	"iter"
	"maps"
	"slices"
	"strings"
)

const (
	// CardScanMax limits how many cards one call of CardList reads if no index supports
	// the filter.
	CardScanMax = 500
	// CardCountMax is the highest number that CardCount returns.
	CardCountMax = 10_000
	// PageBytes is about how much text a page has, of cards or of another list. One with large
	// items ends early, so that many concurrent reads don't take a replica's memory.
	PageBytes = 512 << 10
)

// CardListParams asks for a page of a tenant's cards. Empty filters accept any card.
// Cards are sorted by board, column, position and id. So changes of other cards don't affect
// the order, and pages show each card that is not moved exactly once.
type CardListParams struct {
	TenantID string
	BoardID  string
	ColumnID string // only with BoardID
	BotID    string // the bot that was put on the card
	Label    string // compared under Fold
	// Text is a part of the title or of the display name, compared under Fold.
	Text string
	// Search has words, compared under Fold. Each must be a part of the card's title, name, labels or assignees.
	Search string
	// After is Next of the previous page, or nil for the first page.
	After *CardKey
	// Backward lists a column upwards, from After or from the bottom.
	Backward bool
	Limit    int
}

// PositionLast sorts after every position of a card. A list that begins after it skips the rest of its column.
const PositionLast = "~"

// CardKey is the place of a card in a list.
type CardKey struct {
	BoardID  string `json:"b"`
	ColumnID string `json:"c"`
	Position string `json:"p,omitempty"`
	ID       string `json:"i"`
}

// CardPage is a page of cards. They come without body, pending events, labelings and
// upstream state. A page can have fewer cards than the limit, or none, and still not be
// the last one. It ends after about PageBytes.
type CardPage struct {
	Cards []Card
	// Next is where the following page begins; nil on the last page.
	Next *CardKey
}

// ReadLimit returns how many cards a store has to read for the page.
func (p *CardListParams) ReadLimit() int {
	if p.Label == "" && p.Text == "" && p.Search == "" {
		return p.Limit + 1
	}
	return max(CardScanMax, p.Limit+1)
}

// Page builds the page from the cards that a store reads, which come in order and are at most
// ReadLimit. It reads no further than it has to.
func (p *CardListParams) Page(read iter.Seq2[Card, error]) (page CardPage, err error) {
	label, text := Fold(p.Label), Fold(p.Text)
	words := strings.Fields(Fold(p.Search))
	n, room := 0, PageBytes
	var last *CardKey
	listed := make(map[string]bool) // a card that moves meanwhile can be read twice
	for c, err := range read {
		if err != nil {
			return CardPage{}, err
		}
		found := len(words) == 0 || c.hasWords(words)
		if found && !listed[c.ID] && (label == "" || c.HasLabel(label)) && (text == "" || c.hasText(text)) {
			if len(page.Cards) == p.Limit || room <= 0 {
				page.Next = last
				return page, nil
			}
			page.Cards, listed[c.ID] = append(page.Cards, c), true
			room -= c.ListedBytes()
		}
		n, last = n+1, c.Key()
	}
	if n == p.ReadLimit() {
		page.Next = last
	}
	return page, nil
}

// hasText reports whether a folded text is in the card's title or display name.
func (c *Card) hasText(text string) bool {
	return strings.Contains(Fold(c.Title), text) || strings.Contains(Fold(c.DisplayName), text)
}

// hasWords reports whether each folded word is in the card's title, name, labels or assignees.
func (c *Card) hasWords(words []string) bool {
	texts := slices.Concat([]string{c.Title, c.Name(), c.DisplayName, c.AppKey}, c.Labels, c.Assignees)
	for i, text := range texts {
		texts[i] = Fold(text)
	}
	all := strings.Join(texts, "\n")
	return !slices.ContainsFunc(words, func(word string) bool { return !strings.Contains(all, word) })
}

// Key returns the card's place in lists.
func (c *Card) Key() *CardKey { return &CardKey{c.BoardID, c.ColumnID, c.Position, c.ID} }

// Listed returns the card as CardPage has it.
func (c *Card) Listed() Card {
	out := *c.Clone()
	out.Body, out.Pending, out.Labelings, out.Upstream = "", nil, nil, Upstream{}
	out.Files = nil
	return out
}

// ListedBytes returns how much text the card has in a CardPage.
func (c *Card) ListedBytes() int {
	n := len(c.Title)
	for _, text := range slices.Concat(c.Labels, c.Assignees, c.LinkValues(), slices.Collect(maps.Values(c.BotArgs))) {
		n += len(text)
	}
	return n
}
