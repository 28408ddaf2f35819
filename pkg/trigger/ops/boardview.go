package ops

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/base/bytelimit"
	"github.com/triggerd/triggerd/internal/service/declared"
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

// runsKnown is how long ago a run may have been that a card must show. Older ones may be gone.
const runsKnown = 24 * time.Hour

// addRuns adds the cards' latest runs. Without ids of cards it reads the tenant's newest rows, and
// those that are not over: an index finds each.
func (x *Explainer) addRuns(ctx context.Context, v *BoardView, cardIDs []string, sums bool) error {
	bots, err := x.store.Bots().List(ctx, v.Board.TenantID)
	if err != nil {
		return err
	}
	ofCard := make(map[string][]*trigger.Effect)
	states := []trigger.State{"", trigger.StatePending, trigger.StateClaimed, trigger.StateRunning, trigger.StateHeld, trigger.StateFailed, trigger.StateReconcile}
	if slices.ContainsFunc(v.Triggers, func(t BoardTrigger) bool { return t.Waits() }) {
		states = append(states, trigger.StateWaiting)
	}
	if cardIDs != nil && !sums {
		states = states[:1]
	}
	for _, state := range states {
		if state != "" {
			cardIDs = nil
		}
		q := trigger.EffectQuery{
			TenantID: v.Board.TenantID, EffectFilter: trigger.EffectFilter{State: state}, CardIDs: cardIDs, Newest: true, Limit: viewRows,
		}.Select(trigger.ViewStatus)
		rows, err := x.store.EffectList(ctx, q)
		if err != nil {
			return err
		}
		if state == "" {
			v.since = x.store.Now().Add(-runsKnown)
			if len(rows) == viewRows && rows[viewRows-1].CreatedAt.After(v.since) {
				v.since = rows[viewRows-1].CreatedAt
			}
		}
		for i := range rows {
			row := &rows[i]
			if !row.ListedWithCard() {
				continue
			}
			if !row.Job().ForBot() && row.State != trigger.StateWaiting || row.Event.BoardID != v.Board.ID || row.State == trigger.StateFailed && !row.NeedsRetry() {
				continue
			}
			if state != "" {
				v.Sums.add(row)
			}
			if shown(row) {
				ofCard[row.CardID] = append(ofCard[row.CardID], row)
			}
		}
	}
	if err := x.addActive(ctx, v, ofCard); err != nil {
		return err
	}
	var runs []*trigger.Effect
	for i := range v.Columns {
		for j := range v.Columns[i].Cards {
			c := &v.Columns[i].Cards[j]
			c.setRun(ofCard[c.Card.ID], bots)
			c.RunURL = LatestRunURL(ofCard[c.Card.ID])
			if c.Run != nil {
				runs = append(runs, c.Run)
			}
		}
	}
	if err := readTiles(ctx, x.store, v.Board.TenantID, runs); err != nil {
		return err
	}
	return NameWaits(ctx, x.store, v.Board.TenantID, runs...)
}

// readTiles replaces partial rows with those of trigger.ViewTile. A row that was deleted meanwhile stays as it is.
func readTiles(ctx context.Context, store trigger.Store, tenantID string, partial []*trigger.Effect) error {
	if len(partial) == 0 {
		return nil
	}
	byID := make(map[string]*trigger.Effect, len(partial))
	for _, row := range partial {
		byID[row.ID] = row
	}
	rows, err := store.EffectList(ctx, trigger.EffectQuery{TenantID: tenantID, IDs: slices.Collect(maps.Keys(byID))}.Select(trigger.ViewTile))
	for i := range rows {
		*byID[rows[i].ID] = rows[i]
	}
	return err
}

func (s *BoardSums) add(row *trigger.Effect) {
	switch {
	case row.Question() != "", row.State == trigger.StateHeld && row.Reason.AsksPerson(),
		row.State == trigger.StateReconcile:
		s.Asks++
	case row.State == trigger.StateRunning:
		s.Running++
	case row.State == trigger.StateFailed:
		s.Failed++
	}
}

// shown reports whether a card tells of the row: not if it ended without a launch.
func shown(row *trigger.Effect) bool {
	return row.State != trigger.StateDone || row.Outcome.Launched()
}

// setRun chooses the row that the card's face shows: the most urgent one, and of these the one shownFirst.
// Notifications and promotions are not runs, and appear only if they need a person.
func (c *CardView) setRun(rows []*trigger.Effect, bots []trigger.Bot) {
	best := 0
	for _, row := range rows {
		if row.CreatedAt.After(c.firedAt) {
			c.firedAt = row.CreatedAt
		}
		rank := urgency(row, rows)
		if row.Job() == trigger.JobPromotion || slices.ContainsFunc(bots, func(b trigger.Bot) bool { return b.ID == row.BotID && b.KindOf() == trigger.BotSlack }) {
			if rank < urgentDecision && row.State != trigger.StateWaiting {
				continue
			}
			rank = min(rank, urgentDecision)
		}
		if c.Run == nil || rank > best || (rank == best && shownFirst(row, c.Run, rank)) {
			c.Run = row
			best = rank
		}
	}
}

// shownFirst orders two rows of the same urgency: the timer that ends first, and otherwise the latest row.
func shownFirst(row, other *trigger.Effect, rank int) bool {
	if rank == urgentLater && !row.NotBefore.Equal(other.NotBefore) {
		return row.NotBefore.Before(other.NotBefore)
	}
	return row.ID > other.ID
}

// LatestRunURL returns the link of the newest row whose run has reported one; "" if there is none.
func LatestRunURL(rows []*trigger.Effect) (url string) {
	newest := ""
	for _, row := range rows {
		if row.LatestRun().URL != "" && row.ID > newest {
			newest = row.ID
			url = row.Run.URL
		}
	}
	return url
}

// How urgent a row is, in ascending order.
const (
	urgentLater = iota // a timer
	urgentNot
	urgentQueued
	urgentRunning
	urgentDecision
	urgentFailure
	urgentQuestion
)

// urgency ranks a row among those of its card. A failure or an outsider's hold gives way to a later run of the same trigger.
func urgency(row *trigger.Effect, rows []*trigger.Effect) int {
	supersedes := func(o *trigger.Effect) bool {
		return o.SubscriptionID == row.SubscriptionID && o.ID > row.ID && !o.AcceptedAt().IsZero()
	}
	switch {
	case row.Question() != "":
		return urgentQuestion
	case row.State == trigger.StateFailed && !slices.ContainsFunc(rows, supersedes):
		return urgentFailure
	case replaceable(row) && slices.ContainsFunc(rows, supersedes):
		return urgentNot
	case row.State == trigger.StateReconcile, row.State == trigger.StateHeld && !slices.Contains(trigger.PauseReasons(), row.Reason):
		return urgentDecision
	case row.State == trigger.StateRunning:
		return urgentRunning
	case row.State == trigger.StateWaiting && row.Reason.AwaitsTime():
		return urgentLater
	case row.State.Live(), row.State == trigger.StateWaiting:
		return urgentQueued
	}
	return urgentNot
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
