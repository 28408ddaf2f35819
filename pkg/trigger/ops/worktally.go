package ops

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/engine/links"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Limits of ReadWorkStats.
const (
	tallyPage    = 500
	tallyRowsMax = 100_000
	tallyDay     = 24 * time.Hour
	// StatsPeriodMax is the longest period that the API accepts.
	StatsPeriodMax = 999 * tallyDay
)

// ReadWorkStats returns the statistics of the period that ends now. It reads all stored runs, because an
// earlier one may have started a card, or opened a pull request that was merged in the period.
func ReadWorkStats(ctx context.Context, store trigger.Store, tenantID string, period time.Duration) (*WorkStats, error) {
	now := store.Now()
	t := &tally{
		store: store, tenantID: tenantID, out: WorkStats{From: now.Add(-period), Until: now, Bots: []BotStats{}},
		bots: make(map[string]*botTally), days: make(map[string]*dayTally), pulls: make(map[string]reportedPull),
	}
	for _, read := range []func(context.Context) error{t.readBots, t.readRuns, t.readPulls} {
		if err := read(ctx); err != nil {
			return nil, fmt.Errorf("statistics of %s: %w", tenantID, err)
		}
	}
	return t.result(), nil
}

// tally adds up the runs of a tenant.
type tally struct {
	store    trigger.Store
	tenantID string
	out      WorkStats
	bots     map[string]*botTally    // by name
	days     map[string]*dayTally    // by date
	pulls    map[string]reportedPull // by tracker.LinkKey
}

type botTally struct {
	BotStats
	// first has the bot's first launch for each card.
	first map[string]firstLaunch
	// ofCards counts the period's launches that have a card, and followed the pull requests whose fate is known.
	ofCards, followed int
	merged, closed    int
	toMerge           []time.Duration
}

type firstLaunch struct {
	at     time.Time
	byPull bool // a pull request caused it, so the work had begun before
}

type dayTally struct {
	DayStats
	usage *trigger.RunUsage
}

// reportedPull is the first report of a pull request.
type reportedPull struct {
	bot     *botTally
	cardID  string
	at      time.Time
	existed bool // it caused the launch that reported it
}

func (t *tally) within(at time.Time) bool { return !at.Before(t.out.From) }

func (t *tally) bot(id string) *botTally {
	name := tracker.NameOf(id)
	if t.bots[name] == nil {
		t.bots[name] = &botTally{BotStats: BotStats{Bot: name}, first: make(map[string]firstLaunch)}
	}
	return t.bots[name]
}

func (t *tally) day(at time.Time) *dayTally {
	if at.After(t.out.Until) { // a forge's clock may be ahead
		at = t.out.Until
	}
	date := at.UTC().Format(time.DateOnly)
	if t.days[date] == nil {
		t.days[date] = &dayTally{DayStats: DayStats{Day: date}}
	}
	return t.days[date]
}

func (t *tally) readBots(ctx context.Context) error {
	bots, err := t.store.Bots().List(ctx, t.tenantID)
	for i := 0; err == nil && i < len(bots); i++ {
		if bot := &bots[i]; bot.KnowsRuns() {
			b := t.bot(bot.ID)
			b.DailyBudget = bot.DailyBudget
			b.UsedToday, err = bot.BudgetUsed(ctx, t.store, t.out.Until)
		}
	}
	return err
}

func (t *tally) readRuns(ctx context.Context) error {
	before := ""
	for range tallyRowsMax / tallyPage {
		rows, err := t.store.RunsList(ctx, t.tenantID, "", before, tallyPage)
		for i := range rows {
			if rows[i].Run != nil {
				t.addRun(&rows[i])
			}
			before = rows[i].ID
		}
		if err != nil || len(rows) < tallyPage {
			return err
		}
	}
	t.out.AtLeast = true
	return nil
}

func (t *tally) addRun(row *trigger.Effect) {
	run := row.Run
	if len(run.Steps) == 0 && run.State == "" && !run.IsRecord() { // a notification
		return
	}
	b := t.bot(row.BotID)
	began := cmp.Or(run.BeganAt(), row.CreatedAt)
	if t.out.OldestRun.IsZero() || began.Before(t.out.OldestRun) {
		t.out.OldestRun = began
	}
	cause := ""
	if notice := row.Event.Notice; notice != nil {
		cause = tracker.LinkKey(notice.PullRequest)
	}
	if first, seen := b.first[row.CardID]; !seen || !began.After(first.at) {
		b.first[row.CardID] = firstLaunch{at: began, byPull: cause != ""}
	}
	for key, at := range run.PullRequests() {
		if first, seen := t.pulls[key]; !seen || !at.After(first.at) {
			t.pulls[key] = reportedPull{bot: b, cardID: row.CardID, at: at, existed: key == cause}
		}
	}
	for _, added := range run.ByDay() {
		if t.within(added.At) {
			b.Questions += added.Questions
			b.Usage = b.Usage.Add(added.Usage)
			day := t.day(added.At)
			day.usage = day.usage.Add(added.Usage)
		}
	}
	if !t.within(began) {
		return
	}
	b.Runs++
	if row.CardID != "" {
		b.ofCards++
	}
	if run.State == trigger.RunFailed || run.State == trigger.RunLost {
		b.Failed++
	}
	if run.Usage == nil || run.Usage.Cost == nil {
		b.CostUnknown++
		t.day(began).CostUnknown++
	}
}

// readPulls finds the fate of each reported pull request on its card.
func (t *tally) readPulls(ctx context.Context) error {
	maps.DeleteFunc(t.pulls, func(_ string, pull reportedPull) bool { return pull.existed })
	for keys := range slices.Chunk(slices.Collect(maps.Keys(t.pulls)), tallyPage) {
		var ids []string
		for _, key := range keys {
			if id := t.pulls[key].cardID; id != "" {
				ids = append(ids, id)
			}
		}
		cards, err := t.store.CardLinksGet(ctx, t.tenantID, ids)
		if err != nil {
			return err
		}
		byID := make(map[string]*tracker.Card, len(cards))
		for _, card := range cards {
			byID[card.ID] = card
		}
		for _, key := range keys {
			if err := t.addPull(ctx, key, byID[t.pulls[key].cardID]); err != nil {
				return err
			}
		}
	}
	return nil
}

// addPull counts a pull request. card is nil if its run had none, or that is gone.
func (t *tally) addPull(ctx context.Context, key string, card *tracker.Card) error {
	pull := t.pulls[key]
	b := pull.bot
	opened := t.within(pull.at)
	if opened {
		b.Opened++
	}
	var link *tracker.Link
	if card != nil && !card.Deleted {
		link = card.Link(key)
	}
	if link == nil || !card.Counts(link) {
		b.PullsUnknown++
		return nil
	}
	if cmp.Or(link.State, tracker.PullOpen) == tracker.PullOpen || !t.within(card.UpdatedAt) {
		b.followed++
		return nil
	}
	ended, err := links.Links{Store: t.store}.EndedAt(ctx, t.tenantID, link)
	if ended.IsZero() && !opened {
		b.PullsUnknown++
		return err
	}
	b.followed++
	switch {
	case !t.within(cmp.Or(ended, pull.at)):
	case link.State == tracker.PullClosed:
		b.closed++
	case ended.IsZero():
		b.merged++
	default:
		b.merged++
		b.toMerge = append(b.toMerge, max(0, ended.Sub(pull.at)))
		t.day(ended).Merged++
	}
	return err
}

func (t *tally) result() *WorkStats {
	for _, name := range slices.Sorted(maps.Keys(t.bots)) {
		b := t.bots[name]
		for cardID, first := range b.first {
			if cardID != "" && !first.byPull && t.within(first.at) {
				b.CardsStarted++
			}
		}
		b.Rounds = b.ofCards - b.CardsStarted
		if b.followed > 0 || b.PullsUnknown == 0 {
			b.Merged = &b.merged
			b.Closed = &b.closed
		}
		if n := len(b.toMerge); n > 0 {
			slices.Sort(b.toMerge)
			median := (b.toMerge[(n-1)/2] + b.toMerge[n/2]) / 2
			b.MergeSeconds = new(int64(median / time.Second))
		}
		t.out.Bots = append(t.out.Bots, b.BotStats)
	}
	for at := t.out.From.Truncate(tallyDay); !at.After(t.out.Until); at = at.Add(tallyDay) {
		day := t.day(at)
		day.Costs = day.usage.Costs()
		t.out.Days = append(t.out.Days, day.DayStats)
	}
	return &t.out
}
