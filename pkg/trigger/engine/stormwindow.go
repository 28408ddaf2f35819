package engine

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// The storm guard's hourly and daily limits are far above what most subscriptions reach, so the tail doesn't count each
// match. A subscription matches an event at most once. The tail therefore reads the subscription's rows only when the
// events since its previous read could exceed a limit.

// stormWindow is a limit of the matches within a sliding number of minutes.
type stormWindow struct {
	minutes int64
	limit   int
	// kind, if set, is that of the only events that count.
	kind tracker.Kind
	// excess words the matches for the reason of a pause.
	excess string
}

func stormWindows(limits trigger.StormLimits) []stormWindow {
	return []stormWindow{
		{minutes: 60, limit: limits.PerHour, excess: "matches in the hour"},
		{minutes: 24 * 60, limit: limits.NewCardsPerDay, kind: tracker.KindCreated, excess: "new cards in the day"},
	}
}

// windowKey identifies a window of a subscription.
type windowKey struct {
	trigger.Key
	minutes int64
}

// windowCount counts matches by minute. The matches of one bulk change count once in each minute.
type windowCount map[stormMinute]*minuteCount

type minuteCount struct {
	single int
	bulks  map[string]bool
}

// has reports whether the count already has the bulk change of a row.
func (c windowCount) has(row *trigger.Effect) bool {
	minute := c[minuteOf(row)]
	return minute != nil && minute.bulks[row.Event.Bulk]
}

func (c windowCount) add(row *trigger.Effect) {
	at := minuteOf(row)
	if c[at] == nil {
		c[at] = &minuteCount{bulks: make(map[string]bool)}
	}
	if row.Event.Bulk == "" {
		c[at].single++
	} else {
		c[at].bulks[row.Event.Bulk] = true
	}
}

func (c windowCount) total() (n int) {
	for _, minute := range c {
		n += minute.single + len(minute.bulks)
	}
	return n
}

// upTo returns the number of matches in the minutes that end with the last one.
func (c windowCount) upTo(last stormMinute, minutes int64) (n int) {
	for at, minute := range c {
		age := last.occurred - at.occurred
		if age >= 0 && age < minutes && last.arrived-at.arrived < minutes {
			n += minute.single + len(minute.bulks)
		}
	}
	return n
}

// storedWindow counts the recent ones of a subscription's stored rows.
type storedWindow struct {
	mu sync.Mutex
	// The rows after the seq from, and up to the seq readTo, have been read.
	from, readTo int64
	count        windowCount
}

func (h *storedWindow) reset(from int64) {
	h.from = from
	h.readTo = from
	h.count = make(windowCount)
}

func (g *guarding) countsIn(w stormWindow, s *trigger.Subscription, row *trigger.Effect) bool {
	return (w.kind == "" || row.Event.Kind == w.kind) && g.counts(s, row)
}

// countWindow returns the index of the first row above a window's limit, or the number of rows.
func (g *guarding) countWindow(ctx context.Context, w stormWindow, s *trigger.Subscription, matches []*trigger.Effect) (at int, err error) {
	counts := func(row *trigger.Effect) bool { return g.countsIn(w, s, row) }
	first := slices.IndexFunc(matches, counts)
	if w.limit == 0 || first < 0 {
		return len(matches), nil
	}
	from := max(s.Guard.FromSeq, s.ActiveFromSeq)
	lastSeq := matches[len(matches)-1].EventSeq
	if lastSeq-from <= int64(w.limit) {
		return len(matches), nil
	}
	stored := g.storm.windows.GetOrCreate(windowKey{trigger.KeyOf(s), w.minutes}, tenantsMax, func() *storedWindow { return &storedWindow{} })
	stored.mu.Lock()
	defer stored.mu.Unlock()
	if stored.count == nil || stored.from != from || stored.readTo > g.cursor {
		stored.reset(from)
	}
	if int64(stored.count.total())+lastSeq-stored.readTo <= int64(w.limit) {
		return len(matches), nil
	}
	if err := g.readWindow(ctx, w, s, stored, minuteOf(matches[first]).arrived-w.minutes); err != nil {
		stored.reset(from)
		return 0, err
	}
	fresh := make(windowCount)
	var minute stormMinute
	var inWindow int
	for i, row := range matches {
		if !counts(row) || stored.count.has(row) || fresh.has(row) {
			continue
		}
		if next := minuteOf(row); next != minute {
			minute = next
			inWindow = stored.count.upTo(minute, w.minutes) + fresh.upTo(minute, w.minutes)
		}
		fresh.add(row)
		if inWindow++; inWindow > w.limit {
			return i, nil
		}
	}
	return len(matches), nil
}

// readWindow adds the subscription's rows up to the cursor, and forgets the matches that arrived before a minute.
func (g *guarding) readWindow(ctx context.Context, w stormWindow, s *trigger.Subscription, stored *storedWindow, floor int64) error {
	oldest := time.Unix(floor*60, 0).Add(-stormLate)
	for row, err := range g.earlier(ctx, s.ID) {
		if err != nil {
			return err
		}
		isOld := !row.Event.LoggedAt.IsZero() && row.Event.LoggedAt.Before(oldest)
		if row.EventSeq <= stored.readTo || isOld {
			break
		}
		if g.countsIn(w, s, row) {
			stored.count.add(row)
		}
	}
	stored.readTo = max(g.cursor, stored.from)
	maps.DeleteFunc(stored.count, func(at stormMinute, _ *minuteCount) bool { return at.arrived < floor })
	return nil
}
