package ops

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/model/botpace"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/store/failures"
	"github.com/triggerd/triggerd/internal/text/address"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// outageTally groups the rows that wait for a failing receiver by their shared cause.
type outageTally struct {
	now    time.Time
	filter trigger.EffectFilter
	names  fleetNames
	// pausedByHand reports whether a pause that only a person can end covers a lane. Its rows wait for that.
	pausedByHand func(tenantID, lane string) bool

	lanes  map[failures.Lane]*failingLane
	causes map[sharedCause]*talliedOutage
	// byBot has the lanes of bots, and byRow the cause of each row that was counted.
	byBot map[botName]*failingLane
	byRow map[string]*talliedOutage
	// alwaysBusy has the tenant of each row of the operator that is TroubleBusy.
	alwaysBusy []string
	// cut is set if not all rows were read.
	cut bool
}

// botName names a bot in the fleet, as a Trouble does.
type botName struct{ tenantID, name string }

// failingLane is a lane that has delayed rows, or an open circuit breaker.
type failingLane struct {
	// bot is nil if the lane has none. breaker is the pause of its open breaker, or nil.
	bot     *trigger.Bot
	breaker *trigger.Pause
	delayed []delay
	// blocked is set if the lane's untried rows wait for the outage too.
	blocked bool
	// latest is the lane's latest failure, and byLine that of each line's first row, by order key.
	latest delay
	byLine map[string]delay
	// counted is the cause of one of the lane's counted rows; nil if there is none.
	counted *talliedOutage
}

// delay is a failure for which a row waits.
type delay struct {
	row         outageRow
	cause       sharedCause
	first, last time.Time
	text        string
}

// outageRow is what the tally keeps of a row.
type outageRow struct {
	id, tenantID, bot, orderKey string
	hasSlot                     bool
	// selected is set if the filter accepts the row.
	selected bool
}

type talliedOutage struct {
	Outage
	byTenant, byBot map[string]int
	// reported is set if the cause explains an entry of a health report.
	reported bool
}

// readOutages counts the rows of a tenant, or of all, that wait for a failing receiver. The filter is that of
// ReadFailures. It selects what is counted, while all rows show which receivers fail.
func readOutages(ctx context.Context, store trigger.Store, tenantID string, filter trigger.EffectFilter) (*outageTally, error) {
	t := &outageTally{
		now: store.Now(), filter: filter, lanes: make(map[failures.Lane]*failingLane), causes: make(map[sharedCause]*talliedOutage),
		byBot: make(map[botName]*failingLane), byRow: make(map[string]*talliedOutage),
	}
	if tenantID == "" {
		t.names = takeNames(&t.filter)
	}
	pauses, err := store.Pauses().List(ctx, "")
	if err == nil {
		t.addPauses(pauses, tenantID)
		err = t.read(ctx, newDelayReader(store, tenantID))
	}
	if err != nil {
		return nil, fmt.Errorf("count the launches that wait for failing bots: %w", err)
	}
	return t, nil
}

func (t *outageTally) addPauses(pauses []trigger.Pause, tenantID string) {
	byHand := slices.DeleteFunc(slices.Clone(pauses), func(p trigger.Pause) bool { return !p.Until.IsZero() })
	t.pausedByHand = trigger.CoveredBy(byHand)
	for i := range pauses {
		p := &pauses[i]
		name := trigger.LaneBot(p.BotID)
		inScope := tenantID == "" || p.TenantID == tenantID
		if inScope && isOpenBreaker(p, t.now) && !t.pausedByHand(p.TenantID, name) {
			t.lane(p.TenantID, name).breaker = p
		}
	}
}

// isOpenBreaker reports whether a pause shows that its bot keeps failing, or stays busy. Such a pause ends before each
// new attempt, and at once if the bot can't be reached. It remains stored until the bot accepts a launch.
func isOpenBreaker(p *trigger.Pause, now time.Time) bool {
	if p.By != trigger.PausedByTriggerd || p.Until.IsZero() || isBriefRest(p) {
		return false
	}
	if p.Cause == botpace.Busy {
		return now.Sub(p.Until) < healthPatience
	}
	return now.Sub(p.Until) < failingFor
}

func (t *outageTally) lane(tenantID, name string) *failingLane {
	key := failures.Lane{TenantID: tenantID, Name: name}
	if t.lanes[key] == nil {
		t.lanes[key] = &failingLane{byLine: make(map[string]delay)}
	}
	return t.lanes[key]
}

// read counts the delayed rows, and then the rows that are queued behind them.
func (t *outageTally) read(ctx context.Context, reader failures.DelayReader) (err error) {
	if t.cut, err = reader.Delayed(ctx, t.addDelayed); err != nil || len(t.lanes) == 0 {
		return err
	}
	lanes := slices.SortedFunc(maps.Keys(t.lanes), func(a, b failures.Lane) int {
		return cmp.Or(cmp.Compare(a.TenantID, b.TenantID), cmp.Compare(a.Name, b.Name))
	})
	bots, err := reader.Bots(ctx, lanes)
	if err != nil {
		return err
	}
	var blocked, withQueue []failures.Lane
	for _, key := range lanes {
		lane := t.lanes[key]
		lane.bot = bots[key]
		t.countDelayed(key, lane)
		if lane.blocked {
			blocked = append(blocked, key)
		}
		if lane.blocked || len(lane.byLine) > 0 {
			withQueue = append(withQueue, key)
		}
	}
	var liveCut, orderedCut bool
	if len(blocked) > 0 {
		if liveCut, err = reader.Live(ctx, blocked, t.countQueued); err != nil {
			return err
		}
	}
	if len(withQueue) > 0 {
		orderedCut, err = reader.Ordered(ctx, withQueue, t.countQueued)
	}
	t.cut = t.cut || liveCut || orderedCut
	return err
}

func (t *outageTally) addDelayed(row *trigger.Effect) {
	if !failures.IsDelayed(row) || t.pausedByHand(row.TenantID, row.Lane) {
		return
	}
	d := delay{row: t.rowOf(row)}
	switch last := wording.LastError(row.Errors); {
	case isBusy(row) && t.now.Sub(row.Busy.Since) > healthPatience:
		d.cause.reason = reasonBusy
		d.first = row.Busy.Since
		d.last = row.UpdatedAt
	case !row.FailingSince.IsZero():
		exhausted := *row
		exhausted.Reason = trigger.ReasonExhausted
		d.cause = sharedCauseOf(&exhausted)
		d.first = row.FailingSince
		d.last = cmp.Or(last.At, row.FailingSince)
		d.text = last.Text()
	default: // a brief rejection is ordinary pacing
		return
	}
	if isAlwaysBusy(row, t.now) && !row.FailsForMembers() {
		t.alwaysBusy = append(t.alwaysBusy, row.TenantID)
	}
	lane := t.lane(row.TenantID, row.Lane)
	lane.delayed = append(lane.delayed, d)
}

func (t *outageTally) rowOf(row *trigger.Effect) outageRow {
	return outageRow{
		id: row.ID, tenantID: row.TenantID, bot: tracker.NameOf(row.BotID), orderKey: row.OrderKey, hasSlot: row.Slot != "",
		selected: t.filter.Accepts(row) && t.names.accept(row),
	}
}

// countDelayed counts a lane's delayed rows, and decides whether they block its other rows.
func (t *outageTally) countDelayed(key failures.Lane, lane *failingLane) {
	botID, isBot := trigger.BotOf(key.Name)
	if isBot {
		t.byBot[botName{key.TenantID, tracker.NameOf(botID)}] = lane
	}
	slots := 0
	for _, d := range lane.delayed {
		if d.cause.reason == reasonBusy {
			d.cause = causeOfBot(reasonBusy, botID, lane.bot)
		}
		if lane.bot != nil { // a row records whose bot it uses only once it has a body
			d.cause.byMember = lane.bot.OfMembers()
		}
		t.count(lane, d.row, &d)
		if d.last.After(lane.latest.last) {
			lane.latest = d
		}
		if d.row.orderKey != "" {
			lane.byLine[d.row.orderKey] = d
		}
		if d.row.hasSlot {
			slots++
		}
	}
	holdsAllSlots := slots > 0 && lane.bot != nil && slots >= lane.bot.MaxRunning()
	lane.blocked = holdsAllSlots || lane.breaker != nil
	switch p := lane.breaker; {
	case p == nil:
	case p.Cause == botpace.Busy:
		lane.latest = t.delayOfBreaker(reasonBusy, lane)
	case len(lane.delayed) > 0:
	case p.Ended(t.now): // no row shows that the bot still fails
		lane.blocked = false
	default:
		lane.latest = t.delayOfBreaker(reasonBreaker, lane)
	}
}

func (t *outageTally) delayOfBreaker(reason trigger.Reason, lane *failingLane) delay {
	p := lane.breaker
	d := delay{cause: causeOfBot(reason, p.BotID, lane.bot), first: p.At, last: p.Until, text: p.Note}
	if !p.Ended(t.now) {
		d.last = t.now
	}
	return d
}

// causeOfBot returns a cause that no error of a row describes. bot may be nil.
func causeOfBot(reason trigger.Reason, botID string, bot *trigger.Bot) sharedCause {
	byMember := bot != nil && bot.OfMembers()
	if bot != nil {
		if host := address.Host(bot.URL); host != "" && !strings.ContainsAny(host, "@$") { // it has no user or secret
			return sharedCause{reason: reason, host: host, byMember: byMember}
		}
	}
	return sharedCause{reason: reason, owner: "bot " + tracker.NameOf(botID), byMember: byMember}
}

// countQueued counts a row that has no failure of its own, if it waits for one of another row.
func (t *outageTally) countQueued(row *trigger.Effect) {
	lane := t.lanes[failures.Lane{TenantID: row.TenantID, Name: row.Lane}]
	if lane == nil {
		return
	}
	if d, ok := lane.byLine[row.OrderKey]; ok && row.State == trigger.StateWaiting {
		t.count(lane, t.rowOf(row), &d)
	} else if lane.blocked {
		t.count(lane, t.rowOf(row), &lane.latest)
	}
}

// count counts each row once, although several reads may return it.
func (t *outageTally) count(lane *failingLane, row outageRow, d *delay) {
	if !row.selected || t.byRow[row.id] != nil {
		return
	}
	c := t.causes[d.cause]
	if c == nil {
		c = &talliedOutage{byTenant: make(map[string]int), byBot: make(map[string]int)}
		c.Outage = Outage{ID: d.cause.id(), What: d.cause.String(), Host: d.cause.host, Status: d.cause.status, Busy: d.cause.reason == reasonBusy}
		c.ByMember = d.cause.byMember
		t.causes[d.cause] = c
	}
	if c.Waiting == 0 || d.first.Before(c.First) { // the launch that has waited longest is the example
		c.First = d.first.UTC()
		c.Effect = row.id
		c.Tenant = row.tenantID
		c.Error = d.text
	}
	if d.last.After(c.Last) {
		c.Last = d.last.UTC()
	}
	c.Waiting++
	c.byTenant[row.tenantID]++
	if row.bot != "" {
		c.byBot[row.bot]++
	}
	t.byRow[row.id] = c
	lane.counted = c
}
