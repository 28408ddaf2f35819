package engine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/base/cache"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// stormMinutes is how many of the latest minutes the storm guard remembers
// (docs/reference/launch-control.md).
const stormMinutes = 5

// stormMinute identifies the matches that count together. Both fields are numbers of minutes.
type stormMinute struct {
	// occurred is when the events happened at their source.
	occurred int64
	// arrived is when triggerd learned of them, or occurred if that is the minute before. The guard
	// remembers and searches by it, so that an old event does not make it read all rows since.
	arrived int64
}

// minuteOf returns the minute in which a row's match counts.
func minuteOf(row *trigger.Effect) stormMinute {
	e := &row.Event
	arrived := e.At.Unix() / 60
	occurred := min(cmp.Or(e.OccurredAt, e.At).Unix()/60, arrived)
	if occurred == arrived-1 {
		arrived = occurred
	}
	return stormMinute{occurred: occurred, arrived: arrived}
}

// storms remembers the matches of a tail's tenants, so that the storm guard need not read
// them from the store for each batch. For events that other replicas drained, it knows
// only how many there were. It reads the matches as soon as those events could have
// exceeded a limit. The zero value is ready.
type storms struct {
	tenants cache.Map[string, *tenantStorm]
	windows cache.Map[windowKey, *storedWindow]
}

// tenantStorm holds the matches of one tenant. After commit it is never changed.
type tenantStorm struct {
	upTo   int64                 // the latest seq that this tail has drained
	counts map[string]stormCount // by subscription
}

// stormCount holds the matches of one subscription.
type stormCount struct {
	from   int64                           // matches up to this seq don't count
	floor  int64                           // the first minute that is remembered
	unseen int64                           // events that other replicas drained; their matches are missing
	units  map[stormMinute]map[string]bool // matches by minute; those of one bulk change count once
}

// at returns a copy of the tenant's matches, for a batch after the cursor.
func (s *storms) at(tenantID string, cursor int64) *tenantStorm {
	next := &tenantStorm{upTo: cursor, counts: make(map[string]stormCount)}
	have, _ := s.tenants.Get(tenantID)
	if have == nil || have.upTo > cursor { // unknown, or a new tenant with the same id
		return next
	}
	for id, c := range have.counts {
		c.unseen += cursor - have.upTo
		next.counts[id] = c
	}
	return next
}

// commit saves the matches after the batch up to a seq was written.
func (s *storms) commit(tenantID string, t *tenantStorm, upTo int64, subs map[string]*activeSubscription) {
	maps.DeleteFunc(t.counts, func(id string, _ stormCount) bool { return subs[id] == nil })
	t.upTo = upTo
	if len(t.counts) == 0 {
		s.tenants.Delete(tenantID)
		return
	}
	s.tenants.Put(tenantID, t, tenantsMax)
}

// Storms counts the subscriptions that this tail's storm guard paused.
func (t *Tail) Storms() int64 { return t.paused.Load() }

// guard pauses subscriptions that match too often, before a batch's rows are
// written. The first match above a limit pauses the subscription;
// that row and later ones are held. The decision depends on events and earlier rows
// only, so each replica decides the same, with any batch size and after any crash.
// The pause is written before the rows: a crash in between holds some more of them.
// An error that wraps tracker.ErrConflict means that a subscription was changed
// concurrently, and the batch has to be matched again.
func (t *Tail) guard(ctx context.Context, tenantID string, cursor int64, out *matchedBatch) error {
	g := guarding{Tail: t, tenantID: tenantID, cursor: cursor, known: t.storm.at(tenantID, cursor)}
	out.storm = g.known
	rows := make(map[string][]*trigger.Effect)
	for i := range out.rows {
		if row := &out.rows[i]; row.Job().ForBot() || row.Job().IsAction() {
			rows[row.SubscriptionID] = append(rows[row.SubscriptionID], row)
		}
	}
	for _, id := range slices.Sorted(maps.Keys(rows)) {
		m := out.subs[id]
		if m == nil || m.Subscription().Paused || !m.Subscription().Guarded() {
			continue
		}
		bot, err := t.botOf(ctx, m.Subscription(), out.bots)
		if err == nil {
			err = g.subscription(ctx, m.Subscription(), bot, rows[id])
		}
		if err != nil {
			return fmt.Errorf("guard trigger %s: %w", id, err)
		}
	}
	return nil
}

// guarding is the storm guard's check of one batch.
type guarding struct {
	*Tail
	tenantID string
	cursor   int64
	known    *tenantStorm
	// limits are those of the current subscription. skipsTimers is set if its timers don't count, because they only
	// lead to actions or Slack messages.
	limits      trigger.StormLimits
	skipsTimers bool
	// screens is set if it holds or ignores outsiders' events.
	screens bool
}

// botOf returns a subscription's bot, or nil if it has none. known has the bots that the batch has read.
func (t *Tail) botOf(ctx context.Context, s *trigger.Subscription, known map[string]*trigger.Bot) (*trigger.Bot, error) {
	if bot := known[s.BotID]; bot != nil || s.Do != nil || t.waits == nil {
		return bot, nil
	}
	bot, err := t.waits.Store.Bots().Get(ctx, s.TenantID, s.BotID)
	if errors.Is(err, tracker.ErrNotFound) {
		return nil, nil
	}
	return bot, err
}

// subscription checks the rows of one subscription. If there are too many, it pauses the
// subscription and holds the rows from the first excess one on. bot may be nil.
func (g *guarding) subscription(ctx context.Context, s *trigger.Subscription, bot *trigger.Bot, found []*trigger.Effect) error {
	g.limits = s.StormLimits(bot)
	var kind trigger.BotKind
	if bot != nil {
		kind = bot.KindOf()
	}
	g.skipsTimers = s.Do != nil || kind == trigger.BotSlack
	g.screens = s.OutsidersPolicy(kind) != trigger.OutsidersAllow
	at, err := g.count(ctx, s, found)
	if err != nil {
		return err
	}
	var exceeded *stormWindow
	for _, w := range stormWindows(g.limits) {
		inWindow, err := g.countWindow(ctx, w, s, found[:at])
		if err != nil {
			return err
		}
		if inWindow < at {
			at = inWindow
			exceeded = &w
		}
	}
	if at == len(found) {
		return nil
	}
	if s, err = g.pause(ctx, s, found[at], exceeded); err != nil {
		return err
	}
	if g.waits != nil && g.waits.Releaser.WithdrawLimited(ctx, s) {
		at = 0 // the batch's earlier rows are not stored yet
	}
	for _, row := range found[at:] {
		if row.State == trigger.StatePending {
			rows.SetFate(row, s)
		}
	}
	return nil
}

// countsInMinute reports whether the row counts toward the limit of its minute.
func (g *guarding) countsInMinute(s *trigger.Subscription, row *trigger.Effect) bool {
	return g.counts(s, row) && (!g.limits.TrackerOnly || rows.ComesFromOutside(row.Event))
}

// counts reports whether the guard counts the row.
func (g *guarding) counts(s *trigger.Subscription, row *trigger.Effect) bool {
	if g.skipsTimers && row.Timer != "" {
		return false
	}
	return row.Outcome != trigger.OutcomeLoopCut && row.Job() != trigger.JobThen && row.EventSeq > s.Guard.FromSeq && !g.isScreenedComment(&row.Event)
}

// isScreenedComment reports whether the event is an outsider's comment that the subscription holds or
// ignores. It starts nothing, so it must not pause the subscription for trusted people.
func (g *guarding) isScreenedComment(e *trigger.Event) bool {
	likeComment := e.Kind == tracker.KindCommented || e.Kind == tracker.KindActivity
	return g.screens && likeComment && e.Actor.Kind == tracker.ActorHuman && e.Account.Presumed == tracker.Outsider
}

// count counts the rows by minute. It returns the index of the first row above the limit, or the number of rows.
func (g *guarding) count(ctx context.Context, s *trigger.Subscription, matches []*trigger.Effect) (at int, err error) {
	var fresh stormCount
	for _, row := range matches {
		if g.limits.PerMinute > 0 && g.countsInMinute(s, row) {
			fresh.add(row)
		}
	}
	if len(fresh.units) == 0 {
		if g.limits.PerMinute == 0 {
			delete(g.known.counts, s.ID) // it would lack these matches if the limit returned
		}
		return len(matches), nil
	}
	from := max(s.Guard.FromSeq, s.ActiveFromSeq)
	c, known := g.known.counts[s.ID]
	if !known || c.from != from {
		c = stormCount{from: from, floor: math.MinInt64, unseen: max(0, g.cursor-from)}
	}
	c.units = cloneUnits(c.units)
	if c.needsStore(fresh, g.limits.PerMinute) {
		low := int64(math.MaxInt64)
		for m := range fresh.units {
			low = min(low, m.arrived)
		}
		c = stormCount{from: from, floor: low}
		for row, err := range g.earlier(ctx, s.ID) {
			if err != nil {
				return 0, err
			}
			logged := row.Event.LoggedAt
			if row.EventSeq <= from || !logged.IsZero() && logged.Before(time.Unix(low*60, 0).Add(-stormLate)) {
				break
			}
			if g.countsInMinute(s, row) && minuteOf(row).arrived >= low {
				c.add(row)
			}
		}
	}
	for i, row := range matches {
		if !g.countsInMinute(s, row) {
			continue
		}
		if c.add(row) > g.limits.PerMinute {
			delete(g.known.counts, s.ID) // the count starts again after the resume
			return i, nil
		}
	}
	c.trim()
	g.known.counts[s.ID] = c
	return len(matches), nil
}

// stormLate is how far the search for earlier rows goes beyond the minute in question. Events are logged
// nearly in the order of their seqs, and not before they happen.
const stormLate = time.Minute

// earlier yields the subscription's rows up to the cursor, newest event first.
func (g *guarding) earlier(ctx context.Context, subscriptionID string) iter.Seq2[*trigger.Effect, error] {
	q := trigger.EffectQuery{
		TenantID: g.tenantID, EffectFilter: trigger.EffectFilter{SubscriptionID: subscriptionID}, Newest: true, AfterID: trigger.EventID(g.tenantID, g.cursor+1),
	}.Select(trigger.ViewStorm)
	return rows.Each(ctx, g.Outbox, q)
}

// needsStore reports whether the matches have to be read from the store: the remembered
// minutes don't go back far enough, or the unseen events could make the fresh matches
// exceed the limit.
func (c *stormCount) needsStore(fresh stormCount, limit int) bool {
	for minute, units := range fresh.units {
		mayExceed := c.unseen > 0 && int64(len(c.units[minute])+len(units))+c.unseen > int64(limit)
		if minute.arrived < c.floor || mayExceed {
			return true
		}
	}
	return false
}

// add adds a row's match and returns the number of matches in its minute. The matches of
// a bulk call count as one.
func (c *stormCount) add(row *trigger.Effect) int {
	minute := minuteOf(row)
	if c.units == nil {
		c.units = make(map[stormMinute]map[string]bool)
	}
	if c.units[minute] == nil {
		c.units[minute] = make(map[string]bool)
	}
	c.units[minute][cmp.Or(row.Event.Bulk, row.Event.EID)] = true
	return len(c.units[minute])
}

func cloneUnits(units map[stormMinute]map[string]bool) map[stormMinute]map[string]bool {
	out := make(map[stormMinute]map[string]bool, len(units))
	for m, u := range units {
		out[m] = maps.Clone(u)
	}
	return out
}

// trim forgets all but the latest minutes.
func (c *stormCount) trim() {
	latest := int64(math.MinInt64)
	for m := range c.units {
		latest = max(latest, m.arrived)
	}
	if latest == math.MinInt64 {
		return
	}
	c.floor = max(c.floor, latest-stormMinutes+1)
	maps.DeleteFunc(c.units, func(m stormMinute, _ map[string]bool) bool { return m.arrived < c.floor })
}

// pause pauses the subscription, because a row exceeds the limit of a window or, if that is nil, of its minute. It returns
// tracker.ErrConflict if the subscription was changed since it was read.
func (g *guarding) pause(ctx context.Context, s *trigger.Subscription, excess *trigger.Effect, window *stormWindow) (*trigger.Subscription, error) {
	// Its schedule may have moved since s was read, without another revision.
	next, err := g.Config.Subscriptions().Get(ctx, s.TenantID, s.ID)
	if errors.Is(err, tracker.ErrNotFound) || err == nil && next.Revision != s.Revision {
		err = tracker.ErrConflict
	}
	if err != nil {
		return nil, err
	}
	limit := g.limits.PerMinute
	at := time.Unix(minuteOf(excess).occurred*60, 0).UTC().Format("2006-01-02T15:04Z")
	next.Paused, next.PausedBy = true, trigger.StormGuard
	next.PausedWhy = fmt.Sprintf("%d matches in the minute %s, max_per_minute is %d", limit+1, at, limit)
	if window != nil {
		limit = 0
		next.PausedWhy = fmt.Sprintf("%d %s up to %s, the limit is %d", window.limit+1, window.excess, at, window.limit)
	} else if excess.Timer != "" {
		next.Guard.StormFrom = time.Unix(minuteOf(excess).arrived*60, 0).UTC()
		next.Guard.StormTo = time.Time{}
	}
	next.Edited(g.Clock.Now())
	if err := g.Config.Subscriptions().Save(ctx, next); err != nil {
		return nil, err
	}
	g.paused.Add(1)
	g.Logger.Warn().Str("tenant", g.tenantID).Str("subscription", s.ID).Str("name", s.Name()).Str("minute", at).Int("max_per_minute", limit).
		Msg("storm guard: trigger paused, its launches are held until an operator resumes it")
	return next, nil
}
