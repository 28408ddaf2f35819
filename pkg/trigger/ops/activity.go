package ops

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/store/storeports"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Limits of an activity.
const (
	activityRows  = 1000 // in one read
	activityReads = 10   // for the latest launches
	activityDone  = 100  // in one read of a bot's finished rows
	activityUsage = 2000 // rows that a trigger.UsageSummer reads
)

// activity is what a tenant's launches do now, and did lately. It is counted from the rows, by a
// limited number of reads.
type activity struct {
	tenantID string
	now      time.Time
	// counter is the store, if it counts launches. Then latest has only a few rows of each bot.
	counter storeports.LaunchCounter
	// waiting has the rows of each state that has not ended, at most activityRows. Of those in
	// StateWaiting it has only the ones that wait for their turn.
	waiting map[trigger.State][]trigger.Effect
	// latest has the rows since a time, newest first, and complete says that these are all.
	latest   []recentRow
	complete bool
}

// recentRow is what an activity keeps of a row, which is many times larger.
type recentRow struct {
	botID                            string
	createdAt, claimedAt, acceptedAt time.Time
	counts                           trigger.LaunchCount
	usage                            *trigger.RunUsage
}

// readActivity reads a tenant's rows: those that have not ended, and the latest ones that are not
// older than span, at least of the given bots.
func readActivity(ctx context.Context, store trigger.Store, tenantID string, span time.Duration, bots []trigger.Bot) (*activity, error) {
	a := &activity{tenantID: tenantID, now: store.Now(), waiting: make(map[trigger.State][]trigger.Effect)}
	view := trigger.ViewStatus
	if len(bots) > 0 { // their health depends on the rows' errors
		view = trigger.ViewSummary
	}
	for _, state := range []trigger.State{
		trigger.StatePending, trigger.StateClaimed, trigger.StateRunning, trigger.StateHeld, trigger.StateFailed, trigger.StateReconcile,
	} {
		rows, err := newestIn(ctx, store, tenantID, state, activityRows, view)
		if err != nil {
			return nil, err
		}
		a.waiting[state] = rows
	}
	ordered, err := newestAwaitingTurn(ctx, store, tenantID, activityRows, trigger.ViewStatus)
	if err != nil {
		return nil, err
	}
	a.waiting[trigger.StateWaiting] = ordered
	keep := func(row *trigger.Effect) bool {
		recent := !row.CreatedAt.Before(a.now.Add(-span))
		if recent {
			a.latest = append(a.latest, recentRow{row.BotID, row.CreatedAt, row.ClaimedAt, row.AcceptedAt(), row.Counts(), row.LatestRun().Usage})
		}
		return recent
	}
	q := trigger.EffectQuery{TenantID: tenantID, Limit: activityRows}.Select(trigger.ViewStatus)
	a.counter = storeports.Of(store).Launches
	a.complete = a.counter != nil
	if a.counter == nil {
		return a, a.readLatest(ctx, store, q, keep)
	}
	q.State = trigger.StateDone
	q.Limit = activityDone
	for i := range bots {
		q.BotID = bots[i].ID
		accepted := 0
		_, err := visitNewest(ctx, store, q, activityReads*activityRows/activityDone, func(row *trigger.Effect) bool {
			accepted += row.Counts().Launches
			return keep(row) && accepted < botTimes
		})
		if err != nil {
			return nil, err
		}
	}
	for _, rows := range a.waiting {
		for i := range rows {
			keep(&rows[i])
		}
	}
	slices.SortStableFunc(a.latest, newestRowFirst)
	return a, nil
}

func newestRowFirst(x, y recentRow) int { return y.createdAt.Compare(x.createdAt) }

// readLatest passes the tenant's rows to keep, until that rejects one. Behind many bulk actions and writes, it reads
// only the rows of the triggers that have a bot.
func (a *activity) readLatest(ctx context.Context, store trigger.Store, q trigger.EffectQuery, keep func(*trigger.Effect) bool) (err error) {
	bulk := 0
	lastID := ""
	a.complete, err = visitCounted(ctx, store, q, activityReads, func(row *trigger.Effect) bool {
		if row.Bulk && !row.Job().ForBot() {
			bulk++
		}
		lastID = row.ID
		return keep(row) && bulk < activityRows
	})
	if err != nil || bulk < activityRows {
		return err
	}
	subs, err := store.Subscriptions().List(ctx, a.tenantID)
	if err != nil {
		return err
	}
	subs = slices.DeleteFunc(subs, func(s trigger.Subscription) bool { return s.BotID == "" })
	q.AfterID = lastID
	q.Limit = activityDone
	var countedFrom time.Time
	for i := range subs {
		q.SubscriptionID = subs[i].ID
		complete, err := visitCounted(ctx, store, q, max(1, activityReads*activityRows/activityDone/len(subs)), keep)
		if err != nil {
			return err
		}
		if !complete && a.latest[len(a.latest)-1].createdAt.After(countedFrom) {
			countedFrom = a.latest[len(a.latest)-1].createdAt
		}
	}
	a.complete = countedFrom.IsZero()
	a.latest = slices.DeleteFunc(a.latest, func(row recentRow) bool { return row.createdAt.Before(countedFrom) })
	slices.SortStableFunc(a.latest, newestRowFirst)
	return nil
}

// visitCounted is visitNewest for a visit that only counts, and keeps no row.
func visitCounted(ctx context.Context, store trigger.Store, q trigger.EffectQuery, pages int, visit func(*trigger.Effect) bool) (complete bool, err error) {
	scanner := storeports.Of(store).Counts
	if scanner == nil {
		return visitNewest(ctx, store, q, pages, visit)
	}
	q.Newest = true
	for range pages {
		accepted := 0
		err := scanner.EffectsToCount(ctx, q, func(row *trigger.Effect) bool {
			if !visit(row) {
				return false
			}
			accepted++
			q.AfterID = row.ID
			return true
		})
		if err != nil || accepted < q.Limit {
			return err == nil, err
		}
	}
	return false, nil
}

// newestIn returns the tenant's newest rows in a state.
func newestIn(ctx context.Context, store trigger.Store, tenantID string, state trigger.State, limit int, view trigger.View) ([]trigger.Effect, error) {
	filter := trigger.EffectFilter{State: state, Unresolved: state == trigger.StateFailed}
	return store.EffectList(ctx, trigger.EffectQuery{TenantID: tenantID, EffectFilter: filter, Newest: true, Limit: limit}.Select(view))
}

// countedFrom returns the time of the oldest launch in latest; nil if none of a recent span is missing.
func (a *activity) countedFrom(span time.Duration) *time.Time {
	if a.complete || a.latest[len(a.latest)-1].createdAt.Before(a.now.Add(-span)) {
		return nil
	}
	return &a.latest[len(a.latest)-1].createdAt
}

// Count is a number of launches.
type Count struct {
	N       int  `json:"n"`
	AtLeast bool `json:"at_least,omitempty" doc:"there may be more"`
}

// grouped returns a text such as "1,000+".
func (c Count) grouped() string {
	if c.AtLeast {
		return wording.Grouped(c.N) + "+"
	}
	return wording.Grouped(c.N)
}

// of returns a text such as "1,000+ cards".
func (c Count) of(noun string) string {
	return c.grouped() + strings.TrimPrefix(wording.Many(c.N, noun), wording.Grouped(c.N))
}

// count counts the rows in some states that f accepts.
func (a *activity) count(f func(*trigger.Effect) bool, states ...trigger.State) (c Count) {
	for _, state := range states {
		rows := a.waiting[state]
		for i := range rows {
			if f(&rows[i]) {
				c.N++
			}
		}
		c.AtLeast = c.AtLeast || len(rows) == activityRows
	}
	return c
}

// Period has the launches of an hour or a day.
type Period struct {
	From     time.Time `json:"from"`
	Launches int       `json:"launches" doc:"those that the bot accepted, and those that failed"`
	Failed   int       `json:"failed" doc:"how many of them failed and wait for a person"`
}

// periods counts the launches of the last n periods, the latest last: those of a bot, or all if botID is empty.
func (a *activity) periods(ctx context.Context, n int, each time.Duration, botID string) ([]Period, error) {
	out := make([]Period, n)
	for i := range out {
		from := a.now.Add(-each * time.Duration(n-i))
		c, err := a.launches(ctx, botID, from, from.Add(each))
		if err != nil {
			return nil, err
		}
		out[i] = Period{from, c.Launches, c.Failed}
	}
	return out, nil
}

// launches counts as a trigger.LaunchCounter does.
func (a *activity) launches(ctx context.Context, botID string, after, until time.Time) (c trigger.LaunchCount, err error) {
	if a.counter != nil {
		return a.counter.LaunchesCount(ctx, a.tenantID, botID, after, until)
	}
	for i := range a.latest {
		if row := &a.latest[i]; (botID == "" || row.botID == botID) && row.createdAt.After(after) && !row.createdAt.After(until) {
			c.Launches += row.counts.Launches
			c.Failed += row.counts.Failed
		}
	}
	return c, nil
}

// usage sums the usage of the launches that were created within a span, which is at most that of readActivity.
func (a *activity) usage(ctx context.Context, span time.Duration) (sum *trigger.UsageSum, err error) {
	if a.counter != nil {
		return a.counter.UsageSum(ctx, a.tenantID, a.now.Add(-span), activityUsage)
	}
	for i := range a.latest {
		if !a.latest[i].createdAt.Before(a.now.Add(-span)) {
			sum = sum.With(a.latest[i].usage)
		}
	}
	if sum != nil {
		sum.AtLeast = a.countedFrom(span) != nil
	}
	return sum, nil
}

// overviewHours is how many hours an Overview has.
const overviewHours = 24

// Overview says what a tenant's launches do now, and how many there were in the last hours.
type Overview struct {
	Unread     int64 `json:"unread" doc:"changes that have not been processed yet"`
	Waiting    Count `json:"waiting"`
	Retrying   Count `json:"retrying"`
	Running    Count `json:"running" doc:"everything that is being sent or has a run, including working and needs_input"`
	Working    Count `json:"working" doc:"launches whose bot is at work"`
	NeedsInput Count `json:"needs_input" doc:"runs that wait for an answer"`
	Held       Count `json:"held"`
	Failed     Count `json:"failed"`
	Reconcile  Count `json:"reconcile"`
	// WaitingSince is since when the oldest waiting launch is due.
	WaitingSince *time.Time        `json:"waiting_since,omitempty" doc:"since when the oldest waiting launch is due"`
	Hours        []Period          `json:"hours" doc:"the last 24 hours, the latest last"`
	CountedFrom  *time.Time        `json:"counted_from,omitempty" doc:"set if there were too many launches to count them all: the hours are counted from here on"`
	Usage        *trigger.UsageSum `json:"usage,omitempty" doc:"what the launches of the last 24 hours have used of their models; absent if none has reported it"`
	Week         []BotWeek         `json:"week,omitempty" doc:"on request: the last seven days of each bot that reports no runs, by name"`
}

// BotWeek is the sum of a BotHealth's days.
type BotWeek struct {
	Bot string `json:"bot"`
	Period
	CountedFrom *time.Time `json:"counted_from,omitempty" doc:"set if there were too many launches to count them all: the week is counted from here on"`
}

// ReadOverview returns the overview of a tenant.
func ReadOverview(ctx context.Context, store trigger.Store, tenantID string) (*Overview, error) {
	return ReadOverviewWithBots(ctx, store, tenantID, nil)
}

// ReadOverviewWithBots is ReadOverview with the Week of some bots, which it counts from the same rows.
func ReadOverviewWithBots(ctx context.Context, store trigger.Store, tenantID string, bots []trigger.Bot) (*Overview, error) {
	span := overviewHours * time.Hour
	if len(bots) > 0 {
		span = botSpan
	}
	a, err := readActivity(ctx, store, tenantID, span, nil)
	if err != nil {
		return nil, err
	}
	head, err := readHead(ctx, store, tenantID)
	if err != nil {
		return nil, err
	}
	all := func(*trigger.Effect) bool { return true }
	retries := func(e *trigger.Effect) bool { return !e.FailingSince.IsZero() }
	waits := func(e *trigger.Effect) bool { return !retries(e) && e.Job().ForBot() }
	asks := func(e *trigger.Effect) bool { return e.Question() != "" }
	works := func(e *trigger.Effect) bool { return e.Job() == trigger.JobLaunch && !asks(e) }
	o := &Overview{
		Working: a.count(works, trigger.StateClaimed, trigger.StateRunning), NeedsInput: a.count(asks, trigger.StateRunning),
		Unread: max(0, head.Seq-head.Cursor), Retrying: a.count(retries, trigger.StatePending),
		Waiting: a.count(waits, trigger.StatePending, trigger.StateWaiting),
		Running: a.count(all, trigger.StateClaimed, trigger.StateRunning), Held: a.count(all, trigger.StateHeld),
		Failed: a.count(all, trigger.StateFailed), Reconcile: a.count(all, trigger.StateReconcile),
	}
	for i := range a.waiting[trigger.StatePending] {
		row := &a.waiting[trigger.StatePending][i]
		if due := row.NotBefore; waits(row) && due.Before(a.now) && (o.WaitingSince == nil || due.Before(*o.WaitingSince)) {
			o.WaitingSince = &due
		}
	}
	for i := range bots {
		periods, err := a.periods(ctx, 1, botSpan, bots[i].ID)
		if err != nil {
			return nil, err
		}
		o.Week = append(o.Week, BotWeek{bots[i].Name(), periods[0], a.countedFrom(botSpan)})
	}
	o.CountedFrom = a.countedFrom(overviewHours * time.Hour)
	if o.Usage, err = a.usage(ctx, overviewHours*time.Hour); err != nil {
		return nil, err
	}
	o.Hours, err = a.periods(ctx, overviewHours, time.Hour, "")
	return o, err
}
