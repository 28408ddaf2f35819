package ops

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/base/bytelimit"
	"github.com/triggerd/triggerd/internal/store/declared"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// Limits of a BoardView.
const (
	// viewCards is how many cards of a column it has, and viewCardsMax how many of one that is asked for.
	viewCards    = 100
	viewCardsMax = 1000
	// viewBytes is about how much text its cards have. After that, columns are cut.
	viewBytes = 4 << 20
	// viewFound is how many cards it has if it is asked for a text, and viewReads how many reads look for them.
	viewFound = 200
	viewReads = 20
	// viewRows is how many of the tenant's newest rows it reads, and of those in each state that is not over.
	viewRows = 500
)

// BoardView is a board as people look at it.
type BoardView struct {
	Board *tracker.Board
	// Seq is the latest in the log when the view was read. A stream after it tells what changed since.
	Seq     int64
	Columns []ColumnView
	// Triggers are the enabled subscriptions that cards of the board may fire, by name.
	Triggers []BoardTrigger
	Sums     BoardSums
	// Partial is set if the search for a text ended before the last card.
	Partial bool
	// since is the time from which on all runs are known.
	since time.Time
	// cut is set if a column was too long to read.
	cut bool
}

// ColumnView is a column with its cards.
type ColumnView struct {
	tracker.Column
	// Retired is set if the board's application has removed the column, which still has cards.
	Retired bool
	// Count is how many cards it has, up to tracker.CardCountMax.
	Count int
	Cards []CardView
	// Triggers are the subscriptions that name the column.
	Triggers []BoardTrigger
}

// CardView is a card with its latest run, or with what keeps a subscription that names its column from
// firing, if that is one condition alone.
type CardView struct {
	Card  tracker.Card
	Run   *trigger.Effect
	Lacks *Lacking
	// RunURL is the latest link that a run of the card has reported.
	RunURL string
	// firedAt is when the card last fired a trigger, including notifications and promotions.
	firedAt time.Time
}

// BoardTrigger is a subscription that cards of a board may fire.
type BoardTrigger struct {
	*trigger.Subscription
	// OnHold: its launches wait, because it or its bot is paused.
	OnHold bool
	// Everywhere: it names no column that cards enter.
	Everywhere bool

	matcher *match.Matcher
}

// BoardSums count the board's launches that go on or need a person, up to viewRows of each.
type BoardSums struct {
	Running int `json:"running"`
	Asks    int `json:"asks" doc:"runs that need input, and launches that need approval or are unconfirmed"`
	Failed  int `json:"failed" doc:"launches and runs that failed"`
}

// BoardViewParams say which cards are shown.
type BoardViewParams struct {
	TenantID, BoardID string
	// Text shows only cards with this text in their title.
	Text string
	// Search shows only cards with this text in their title, name, labels or assignees.
	Search string
	// Long is a column of which up to viewCardsMax cards are shown.
	Long string
	// CardIDs, if set, are the only cards that are shown. Launches are then counted only with Sums.
	CardIDs []string
	Sums    bool
}

// BoardView returns the board with its cards. A long column is cut: if its cards are finished the
// latest are shown, and otherwise the first. Cards that run or need a person are never cut.
func (x *Explainer) BoardView(ctx context.Context, p BoardViewParams) (*BoardView, error) {
	wrap := func(err error) error { return fmt.Errorf("view of board %s/%s: %w", p.TenantID, p.BoardID, err) }
	head, err := readHead(ctx, x.store, p.TenantID) // before what it is about
	if err != nil {
		return nil, wrap(err)
	}
	board, err := x.store.Boards().Get(ctx, p.TenantID, p.BoardID)
	if err != nil {
		return nil, wrap(err)
	}
	retired, err := declared.RetiredColumns(ctx, x.store, board)
	if err != nil {
		return nil, wrap(err)
	}
	columns := slices.Concat(board.Columns, retired)
	v := &BoardView{Board: board, Seq: head.Seq, Columns: make([]ColumnView, len(columns))}
	if v.Triggers, err = x.boardTriggers(ctx, board); err != nil {
		return nil, wrap(err)
	}
	room := viewBytes
	for i := range columns {
		c := &v.Columns[i]
		c.Column = columns[i]
		c.Retired = i >= len(board.Columns)
		for _, t := range v.Triggers {
			if !t.Everywhere && names(t.Subscription, board.ID, c.ID) {
				c.Triggers = append(c.Triggers, t)
			}
		}
		if p.Text == "" && p.Search == "" && p.CardIDs == nil {
			if err := x.fill(ctx, board, c, c.ID == p.Long, &room); err != nil {
				return nil, wrap(err)
			}
			v.cut = v.cut || c.Count > len(c.Cards)
		}
	}
	switch {
	case p.CardIDs != nil:
		var cards []*tracker.Card
		cards, err = x.store.CardsGet(bytelimit.Bare(ctx), p.TenantID, p.CardIDs)
		for _, c := range cards {
			if c.BoardID == board.ID && !c.Deleted {
				v.put(c.Listed())
			}
		}
		for i := range v.Columns {
			if err == nil {
				v.Columns[i].Count, err = x.store.CardCount(ctx, p.TenantID, board.ID, v.Columns[i].ID)
			}
		}
	case p.Text != "" || p.Search != "":
		err = x.find(ctx, v, p.Text, p.Search)
	}
	if err == nil {
		err = x.addRuns(ctx, v, p.CardIDs, p.Sums)
	}
	if err != nil {
		return nil, wrap(err)
	}
	v.addLacks(time.Now().Add(x.Time))
	return v, nil
}

// fill reads the cards of a column, as long as there is room for their texts.
func (x *Explainer) fill(ctx context.Context, board *tracker.Board, c *ColumnView, long bool, room *int) error {
	limit := viewCards
	if long {
		limit, room = viewCardsMax, new(viewBytes) // its own room: earlier columns may have left none
	}
	p, more := tracker.CardListParams{TenantID: board.TenantID, BoardID: board.ID, ColumnID: c.ID, Backward: c.Terminal}, true
	for more && len(c.Cards) < limit && *room > 0 {
		p.Limit = min(viewCards, limit-len(c.Cards))
		page, err := x.store.CardList(ctx, p)
		if err != nil {
			return err
		}
		for i := range page.Cards {
			*room -= page.Cards[i].ListedBytes()
			c.Cards = append(c.Cards, CardView{Card: page.Cards[i]})
		}
		p.After, more = page.Next, page.Next != nil
	}
	if c.Terminal {
		slices.Reverse(c.Cards)
	}
	c.Count = len(c.Cards)
	if !more {
		return nil
	}
	var err error
	c.Count, err = x.store.CardCount(ctx, board.TenantID, board.ID, c.ID)
	return err
}

// find adds the cards that have a text in their title.
func (x *Explainer) find(ctx context.Context, v *BoardView, text, search string) error {
	p, room := tracker.CardListParams{TenantID: v.Board.TenantID, BoardID: v.Board.ID, Text: text, Search: search, Limit: viewFound}, viewBytes
	for range viewReads {
		page, err := x.store.CardList(ctx, p)
		if err != nil {
			return err
		}
		for i := range page.Cards {
			room -= page.Cards[i].ListedBytes()
			v.put(page.Cards[i])
		}
		v.Partial = page.Next != nil
		if p.Limit -= len(page.Cards); page.Next == nil || p.Limit <= 0 || room <= 0 {
			break
		}
		p.After = page.Next
	}
	return nil
}

// put adds a card to its column.
func (v *BoardView) put(card tracker.Card) {
	for i := range v.Columns {
		if c := &v.Columns[i]; c.ID == card.ColumnID {
			c.Cards, c.Count = append(c.Cards, CardView{Card: card}), c.Count+1
		}
	}
}

// boardTriggers returns the enabled subscriptions that cards of the board may fire.
func (x *Explainer) boardTriggers(ctx context.Context, board *tracker.Board) (out []BoardTrigger, err error) {
	matchers, err := x.enabled(ctx, board.TenantID, board.ID)
	if err != nil {
		return nil, err
	}
	pauses, err := readShownPauses(ctx, x.store.Pauses(), x.store.Now())
	if err != nil {
		return nil, err
	}
	for _, m := range matchers {
		s := m.sub
		if s.Type().Scheduled() || !m.AboutCards() {
			continue
		}
		t := BoardTrigger{Subscription: s, matcher: m.WithBoards(map[string]*tracker.Board{board.ID: board}), Everywhere: s.On.To == "" && len(s.If.Columns) == 0, OnHold: s.Paused}
		for i := range pauses {
			t.OnHold = t.OnHold || s.Mode != trigger.ModePromote && pauses[i].Covers(s.TenantID, trigger.LaneBot(s.BotID))
		}
		out = append(out, t)
	}
	return out, nil
}

// addLacks says of cards what one condition keeps them from starting, as if a person moved them where
// they are. It leaves out cards with a run that goes on, needs a person, or began in this column. It
// stops when the time is over.
func (v *BoardView) addLacks(until time.Time) {
	for i := range v.Columns {
		column := &v.Columns[i]
		for j := range column.Cards {
			c := &column.Cards[j]
			if len(column.Triggers) == 0 || c.Card.ColumnBy.At.Before(v.since) || c.Run != nil && !c.Run.State.Over() || !c.firedAt.Before(c.Card.ColumnBy.At) {
				continue
			}
			if time.Now().After(until) {
				return
			}
			if c.Lacks = lacksHere(&c.Card, column.Triggers); c.Lacks != nil {
				c.Run = nil
			}
		}
	}
}

// lacksHere returns nil if the card meets all conditions of a bot's trigger. It then has another reason for not
// starting, such as a trigger that is newer than its move.
func lacksHere(card *tracker.Card, triggers []BoardTrigger) (first *Lacking) {
	after := card.Snapshot()
	before := *after
	before.ColumnID = ""
	e := &trigger.Event{TenantID: card.TenantID, Source: trigger.SourceBoard, BoardEvent: tracker.BoardEvent{
		Kind: tracker.KindMoved, Actor: tracker.Actor{Kind: tracker.ActorHuman}, BoardID: card.BoardID, CardID: card.ID, Before: &before, After: after, ToColumn: card.ColumnID,
	}}
	for _, t := range triggers {
		if fires, _ := recovered(func() (bool, error) { return t.matcher.Match(e) }); fires && t.Do == nil && !t.Timed() {
			return nil
		}
		if t.OnHold || first != nil {
			continue
		}
		if c := onlyFailed(t.matcher, nil, e); c != nil && (len(c.Lacks) > 0 || len(c.Extra) > 0) {
			first = &Lacking{Subscription: t.Name(), Bot: tracker.NameOf(t.BotID), Condition: *c}
		}
	}
	return first
}

// Came is what came of one change of a card.
type Came struct {
	// Read: the change was matched, so that Rows has all that it fired.
	Read bool
	Rows []trigger.Effect
}

// Came returns what came of the change that gave a card a revision.
func (x *Explainer) Came(ctx context.Context, tenantID, cardID string, rev int64) (*Came, error) {
	wrap := func(err error) error {
		return fmt.Errorf("effects of revision %d of card %s/%s: %w", rev, tenantID, cardID, err)
	}
	head, err := readHead(ctx, x.store, tenantID)
	if err != nil {
		return nil, wrap(err)
	}
	events, err := x.store.EventListByCard(ctx, tenantID, cardID, head.Seq+1, explainPage)
	if err != nil {
		return nil, wrap(err)
	}
	i := slices.IndexFunc(events, func(e trigger.Event) bool { return e.Source == trigger.SourceBoard && e.CardRev == rev })
	if i < 0 || events[i].Seq > head.Cursor {
		return &Came{}, nil
	}
	rows, err := x.store.EffectList(ctx, trigger.EffectQuery{TenantID: tenantID, EventID: events[i].ID()})
	if err != nil {
		return nil, wrap(err)
	}
	return &Came{Read: true, Rows: rows}, nil
}
