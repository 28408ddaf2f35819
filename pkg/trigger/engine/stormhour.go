package engine

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// The storm guard's hourly limit is far above what most subscriptions reach, so the tail doesn't count each match. A
// subscription matches an event at most once. The tail therefore reads the subscription's rows only when the events
// since its previous read could exceed the limit.

const hourMinutes = 60

// hourCount counts matches by minute. The matches of one bulk change count once in each minute.
type hourCount map[stormMinute]*minuteCount

type minuteCount struct {
	single int
	bulks  map[string]bool
}

// has reports whether the count already has the bulk change of a row.
func (c hourCount) has(row *trigger.Effect) bool {
	minute := c[minuteOf(row)]
	return minute != nil && minute.bulks[row.Event.Bulk]
}

func (c hourCount) add(row *trigger.Effect) {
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

func (c hourCount) total() (n int) {
	for _, minute := range c {
		n += minute.single + len(minute.bulks)
	}
	return n
}

// upTo returns the number of matches in the hour that ends with a minute.
func (c hourCount) upTo(last stormMinute) (n int) {
	for at, minute := range c {
		age := last.occurred - at.occurred
		if age >= 0 && age < hourMinutes && last.arrived-at.arrived < hourMinutes {
			n += minute.single + len(minute.bulks)
		}
	}
	return n
}

// storedHour counts the recent ones of a subscription's stored rows.
type storedHour struct {
	mu sync.Mutex
	// The rows after the seq from, and up to the seq readTo, have been read.
	from, readTo int64
	count        hourCount
}

func (h *storedHour) reset(from int64) {
	h.from = from
	h.readTo = from
	h.count = make(hourCount)
}

// countHour returns the index of the first row above the hourly limit, or the number of rows.
func (g *guarding) countHour(ctx context.Context, s *trigger.Subscription, matches []*trigger.Effect) (at int, err error) {
	counts := func(row *trigger.Effect) bool { return g.counts(s, row) }
	first := slices.IndexFunc(matches, counts)
	if g.limits.PerHour == 0 || first < 0 {
		return len(matches), nil
	}
	from := max(s.Guard.FromSeq, s.ActiveFromSeq)
	lastSeq := matches[len(matches)-1].EventSeq
	if lastSeq-from <= int64(g.limits.PerHour) {
		return len(matches), nil
	}
	stored := g.storm.hours.GetOrCreate(trigger.KeyOf(s), tenantsMax, func() *storedHour { return &storedHour{} })
	stored.mu.Lock()
	defer stored.mu.Unlock()
	if stored.count == nil || stored.from != from || stored.readTo > g.cursor {
		stored.reset(from)
	}
	if int64(stored.count.total())+lastSeq-stored.readTo <= int64(g.limits.PerHour) {
		return len(matches), nil
	}
	if err := g.readHour(ctx, s, stored, minuteOf(matches[first]).arrived-hourMinutes); err != nil {
		stored.reset(from)
		return 0, err
	}
	fresh := make(hourCount)
	var minute stormMinute
	var inHour int
	for i, row := range matches {
		if !counts(row) || stored.count.has(row) || fresh.has(row) {
			continue
		}
		if next := minuteOf(row); next != minute {
			minute = next
			inHour = stored.count.upTo(minute) + fresh.upTo(minute)
		}
		fresh.add(row)
		if inHour++; inHour > g.limits.PerHour {
			return i, nil
		}
	}
	return len(matches), nil
}

// readHour adds the subscription's rows up to the cursor, and forgets the matches that arrived before a minute.
func (g *guarding) readHour(ctx context.Context, s *trigger.Subscription, stored *storedHour, floor int64) error {
	oldest := time.Unix(floor*60, 0).Add(-stormLate)
	for row, err := range g.earlier(ctx, s.ID) {
		if err != nil {
			return err
		}
		isOld := !row.Event.LoggedAt.IsZero() && row.Event.LoggedAt.Before(oldest)
		if row.EventSeq <= stored.readTo || isOld {
			break
		}
		if g.counts(s, row) {
			stored.count.add(row)
		}
	}
	stored.readTo = max(g.cursor, stored.from)
	maps.DeleteFunc(stored.count, func(at stormMinute, _ *minuteCount) bool { return at.arrived < floor })
	return nil
}
