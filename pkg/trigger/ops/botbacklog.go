package ops

import (
	"cmp"
	"context"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/engine/limits"
	"github.com/triggerd/triggerd/internal/model/waitcause"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

const (
	// queuedMax is how many of a tenant's pending launches are counted, and how many of its ordered ones.
	queuedMax = 10_000
	// paceRows is how many rows before the front of a queue show its pace.
	paceRows = 200
	// permitWaitMax is how much of a paced launch's duration may be the wait for its permit.
	permitWaitMax = time.Second
	// notableBacklog is the size from which a health report has a backlog that is not late.
	notableBacklog = 10
)

// Backlog describes the queued launches of a bot.
type Backlog struct {
	Tenant      string `json:"tenant"`
	Bot         string `json:"bot"`
	Queued      Count  `json:"queued" doc:"the launches that are pending, or wait for an earlier launch"`
	Stopped     string `json:"stopped,omitempty" doc:"why the queue has no expected end"`
	AtOnce      int    `json:"at_once,omitempty" doc:"how many launches can be in progress together"`
	Rate        string `json:"rate,omitempty" doc:"the limit on how often they start"`
	EachMS      int64  `json:"each_ms,omitempty" doc:"how long a launch and its run take: the mean of the latest 25"`
	SecondsLeft int    `json:"seconds_left,omitempty" doc:"an estimate that ignores new launches; absent if there is none"`
	OutageID    string `json:"outage_id,omitempty" doc:"in the report of all tenants: the id of the cause in outages that blocks the queue"`
	ByMember    bool   `json:"by_member,omitempty" doc:"the bot belongs to the members"`
}

// String returns a text such as "156 queued; 24 at once, 24 s each; about 3 minutes left".
func (b *Backlog) String() string {
	var pace []string
	if b.Rate != "" {
		pace = append(pace, "at most "+b.Rate)
	}
	if b.AtOnce > 0 {
		pace = append(pace, strconv.Itoa(b.AtOnce)+" at once")
	}
	if b.EachMS > 0 {
		pace = append(pace, wording.Span(time.Duration(b.EachMS)*time.Millisecond)+" each")
	}
	end := b.Stopped
	if b.SecondsLeft > 0 {
		end = wording.Roughly(time.Duration(b.SecondsLeft)*time.Second) + " left"
		if b.Queued.AtLeast {
			end += " for those"
		}
	}
	parts := []string{b.Queued.grouped() + " queued", strings.Join(pace, ", "), end}
	return strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }), "; ")
}

// laneQueue counts the queued rows of a lane.
type laneQueue struct {
	pending, ordered int
	// front is the pending row that is due first, in trigger.ViewClaim. Without one, it is the oldest ordered row.
	front *trigger.Effect
	// lastDue is when the last pending row is due. A paced retry spreads its rows over the future.
	lastDue time.Time
}

// backlogReader describes the backlogs of one tenant.
type backlogReader struct {
	waitReader
	lanes map[string]laneQueue
	// cut is set if not all rows were counted.
	cut bool
}

func readQueues(ctx context.Context, store trigger.Store, tenantID string) (*backlogReader, error) {
	r := &backlogReader{waitReader: waitReader{store: store}, lanes: make(map[string]laneQueue)}
	pending, err := pendingLaunches(ctx, store, tenantID)
	if err != nil {
		return nil, err
	}
	for _, row := range pointersTo(pending) {
		q := r.lanes[row.Lane]
		q.pending++
		if q.front == nil || row.NotBefore.Before(q.front.NotBefore) {
			q.front = row
		}
		if row.NotBefore.After(q.lastDue) {
			q.lastDue = row.NotBefore
		}
		r.lanes[row.Lane] = q
	}
	ordered, err := newestAwaitingTurn(ctx, store, tenantID, queuedMax, trigger.ViewClaim)
	for _, row := range slices.Backward(pointersTo(ordered)) {
		q := r.lanes[row.Lane]
		q.ordered++
		q.front = cmp.Or(q.front, row)
		r.lanes[row.Lane] = q
	}
	r.cut = len(pending) >= queuedMax || len(ordered) == queuedMax
	return r, err
}

// pendingLaunches returns the pending rows of the bots' lanes. If long queues use up queuedMax, it adds the beginning
// of each other bot's queue.
func pendingLaunches(ctx context.Context, store trigger.Store, tenantID string) ([]trigger.Effect, error) {
	query := trigger.EffectQuery{TenantID: tenantID, LanePrefix: trigger.LaneBot(""), Limit: queuedMax}.Select(trigger.ViewClaim)
	query.State = trigger.StatePending
	pending, err := store.EffectList(ctx, query)
	if err != nil || len(pending) < queuedMax {
		return pending, err
	}
	bots, err := store.Bots().List(ctx, tenantID)
	if err != nil {
		return nil, err
	}
	counted := make(map[string]bool)
	for i := range pending {
		counted[pending[i].Lane] = true
	}
	query.Limit = activityRows
	for i := range bots {
		query.LanePrefix = trigger.LaneBot(bots[i].ID)
		if counted[query.LanePrefix] {
			continue
		}
		rows, err := store.EffectList(ctx, query)
		if err != nil {
			return nil, err
		}
		pending = append(pending, slices.DeleteFunc(rows, func(row trigger.Effect) bool { return row.Lane != query.LanePrefix })...)
	}
	return pending, nil
}

// backlog returns nil if the bot has fewer queued launches than least, which must be positive.
func (r *backlogReader) backlog(ctx context.Context, botID string, least int) (*Backlog, error) {
	q := r.lanes[trigger.LaneBot(botID)]
	if q.pending+q.ordered < least {
		return nil, nil
	}
	front, err := r.store.EffectGet(ctx, q.front.TenantID, q.front.ID)
	if err != nil {
		return nil, ignoreNotFound(err)
	}
	c, err := r.capacity(ctx, front)
	if err != nil || c.bot == nil {
		return nil, err
	}
	b := &Backlog{Tenant: front.TenantID, Bot: c.bot.Name(), Queued: Count{q.pending + q.ordered, r.cut}, ByMember: c.bot.OfMembers()}
	wait := c.wait(front, queue{postponed: currentPostponement(front, c.now)})
	cause := waitcause.Of(wait.Code)
	switch {
	case wait.Code != "" && cause.EndedBy != waitcause.ByQueue:
		b.Stopped = wait.Text
		return b, nil
	case !front.FailingSince.IsZero():
		b.Stopped = "failed attempts are being retried"
		return b, nil
	}
	seen, err := r.observe(ctx, front, c)
	if err != nil {
		return nil, err
	}
	pace := c.allows(front, queue{}).Pace
	if pace.AtOnce == 0 {
		if pace.AtOnce, err = r.requestsAtOnce(ctx); err != nil {
			return nil, err
		}
	}
	if c.snapshot.Tokens.Learned { // its rests lower the pace
		pace.Rate = ""
		pace.Spacing = max(pace.Spacing, seen.spacing)
	}
	switch {
	case pace.AtOnce == 0:
		b.Stopped = "no server is running"
		return b, nil
	case cause.Code == waitcause.WorkerBusy: // the runners take fewer than max_running allows
		pace.AtOnce = min(pace.AtOnce, seen.active)
	case q.ordered > 0 && !c.bot.KnowsRuns(): // each line sends one launch at a time
		pace.AtOnce = min(pace.AtOnce, max(1, q.pending+seen.active))
	}
	b.estimate(pace, seen, q.lastDue, c.now)
	if b.Stopped != "" && cause.Stored {
		b.Stopped = wait.Text
	}
	return b, nil
}

// estimate sets the backlog's limits, and its expected end if launches proceed.
func (b *Backlog) estimate(pace limits.Pace, seen observedPace, lastDue, now time.Time) {
	b.Rate = pace.Rate
	spacing := pace.Spacing
	onlyPaced := spacing > 0 && seen.each-permitWaitMax <= spacing*time.Duration(pace.AtOnce)
	if !onlyPaced {
		b.AtOnce = pace.AtOnce
		b.EachMS = seen.each.Milliseconds()
	}
	if b.AtOnce > 0 {
		spacing = max(spacing, seen.each/time.Duration(pace.AtOnce))
	}
	switch {
	case seen.active == 0 && now.Sub(seen.movedAt) > healthPatience+pace.Spacing:
		b.Stopped = "no replica has claimed the next one"
	case pace.LeftToday < b.Queued.N:
		b.Stopped = "the daily launch limit allows " + wording.Grouped(pace.LeftToday) + " more today"
	default:
		atPace := spacing.Seconds() * float64(b.Queued.N)
		b.SecondsLeft = int(math.Ceil(max(atPace, lastDue.Sub(now).Seconds())))
	}
}

// observedPace is what the launches before the front of a queue show.
type observedPace struct {
	// active is how many are in progress, and each how long the latest ones took.
	active int
	each   time.Duration
	// spacing is the mean time between those that have ended while the front was queued.
	spacing time.Duration
	// movedAt is when the latest one ended, or when the front became due if that is later.
	movedAt time.Time
}

// observe reads the tenant's rows before the front. If those have no finished launch of the bot, it reads the rows of the
// front's trigger, which reach further back. No index lists all rows of a bot.
func (r *backlogReader) observe(ctx context.Context, front *trigger.Effect, c *capacity) (seen observedPace, _ error) {
	seen = observedPace{active: len(c.holders), movedAt: front.NotBefore}
	query := trigger.EffectQuery{TenantID: front.TenantID, Newest: true, AfterID: front.ID, Limit: paceRows}.Select(trigger.ViewStatus)
	for _, query.SubscriptionID = range []string{"", front.SubscriptionID} {
		earlier, err := r.store.EffectList(ctx, query)
		if err != nil {
			return seen, err
		}
		var claimed, timed int
		var total time.Duration
		for _, row := range pointersTo(earlier) {
			switch {
			case row.Lane != front.Lane:
			case row.State == trigger.StateClaimed:
				claimed++
			case row.Outcome.Launched() && !row.ClaimedAt.IsZero() && timed < botTimes:
				timed++
				total += row.DoneAt.Sub(row.ClaimedAt)
				if row.DoneAt.After(front.CreatedAt) {
					seen.spacing = c.now.Sub(row.DoneAt) / time.Duration(timed)
				}
				if row.DoneAt.After(seen.movedAt) {
					seen.movedAt = row.DoneAt
				}
			}
		}
		seen.active = max(seen.active, claimed)
		if timed > 0 {
			seen.each = total / time.Duration(timed)
			break
		}
	}
	return seen, nil
}

// requestsAtOnce returns how many requests the running replicas send to one bot together.
func (r *backlogReader) requestsAtOnce(ctx context.Context) (n int, _ error) {
	replicas, err := replicasRunning(ctx, r.store)
	for i := range replicas {
		n += waitcause.LaneShare(cmp.Or(replicas[i].Slots, engine.SlotsDefault))
	}
	return n, err
}

func isQueue(t *Trouble) bool { return t.Kind == TroubleWaiting && t.Bot != "" }

// isLateQueue reports whether launches are late although no limit or error explains that.
func isLateQueue(t *Trouble) bool { return isQueue(t) && t.Cause == "" }

// addBacklogs adds the backlogs of a tenant. For the fleet, it adds those of the tenants with a long or late queue.
func (h *health) addBacklogs(ctx context.Context, tenantID string) error {
	if tenantID != "" {
		return h.addTenantBacklogs(ctx, tenantID)
	}
	tenants := h.withQueue
	for i := range h.out.Troubles {
		if t := &h.out.Troubles[i]; isQueue(t) {
			tenants = append(tenants, t.Tenant)
		}
	}
	slices.Sort(tenants)
	for _, id := range slices.Compact(tenants) {
		if err := h.addTenantBacklogs(ctx, id); err != nil {
			return err
		}
	}
	return nil
}

// addTenantBacklogs also gives each late queue that proceeds its backlog as the cause.
func (h *health) addTenantBacklogs(ctx context.Context, tenantID string) error {
	r, err := readQueues(ctx, h.Store, tenantID)
	if err != nil {
		return err
	}
	for _, lane := range slices.Sorted(maps.Keys(r.lanes)) {
		botID, ok := trigger.BotOf(lane)
		if !ok {
			continue
		}
		late := slices.IndexFunc(h.out.Troubles, func(t Trouble) bool {
			return isLateQueue(&t) && t.Tenant == tenantID && t.Bot == tracker.NameOf(botID)
		})
		least := notableBacklog
		waits := func(t Trouble) bool { return isQueue(&t) && t.Tenant == tenantID && t.Bot == tracker.NameOf(botID) }
		if slices.ContainsFunc(h.out.Troubles, waits) {
			least = 1
		}
		b, err := r.backlog(ctx, botID, least)
		if err != nil {
			return err
		}
		if b == nil {
			continue
		}
		h.out.Backlogs = append(h.out.Backlogs, *b)
		if late >= 0 && b.Stopped == "" {
			h.out.Troubles[late].Cause = b.String()
		}
	}
	return nil
}
