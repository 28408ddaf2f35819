package pace

import (
	"cmp"
	"context"
	"sync"
	"time"

	"github.com/triggerd/triggerd/internal/base/batch"
	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/model/botpace"
	"github.com/triggerd/triggerd/internal/store/storeports"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// claimSpan is for how long a stretch of permits one claim takes rows.
	claimSpan = 200 * time.Millisecond
	// claimPause is the time between two claims that use all room, and takeoverAfter how long a permit goes unused
	// before another replica claims rows.
	claimPause    = 100 * time.Millisecond
	takeoverAfter = 200 * time.Millisecond
	// shortRest is the longest rest for which claimed rows wait, instead of being handed back and claimed again.
	shortRest = 1500 * time.Millisecond
	// recheckBot is the longest wait of a paced lane, because its bot's rate may have been raised.
	recheckBot = 5 * time.Second
	// servedMax bounds how many responses of the last second are remembered.
	servedMax = 1000
)

// claimLead is how long before its permit a row is claimed, so that the claim and the checks don't delay the request.
var claimLead = batch.Limit{Commands: 14, Min: 500 * time.Millisecond, Max: 2 * time.Second}

// Bot is a replica's side of a bot's botpace.State. A lane asks for its Capacity before a claim, so a launch that waits
// costs no command. Await is the guard. Bot is safe for concurrent use.
type Bot struct {
	store   Store
	changes batch.Group[stateChange, botpace.Permit]

	storing chan struct{} // full while a command uses stored
	stored  shared

	mu    sync.Mutex
	known botpace.State // as it was last read or written
	// served has the times of the responses that the state does not count yet.
	served []time.Time
	// restUntil is what the bot has told this replica, which may not be stored yet.
	restUntil time.Time
	// pausedUntil is later if a pause continues the rest.
	pausedUntil time.Time
	// awaiting counts the rows that have asked for a permit, and have none yet. claimAt is when those of the latest
	// claim should have asked.
	awaiting int
	claimAt  time.Time
}

// stateChange may be called again after a conflict.
type stateChange func(s *botpace.State, now time.Time) botpace.Permit

// NewBot returns the pace of a bot's lane. It reads nothing.
func NewBot(store Store, tenantID, lane string) *Bot {
	return &Bot{store: store, storing: make(chan struct{}, 1), stored: shared{store: store, tenantID: tenantID, id: lane + "/pace"}}
}

// ReadBot reads the state of a bot's pace.
func ReadBot(ctx context.Context, store Store, bot *trigger.Bot) (*botpace.State, error) {
	if bot.Kind == trigger.BotPull { // it gets no requests
		return &botpace.State{}, nil
	}
	stored := &NewBot(store, bot.TenantID, trigger.LaneBot(bot.ID)).stored
	err := stored.read(ctx)
	return new(stateOf(&stored.quota)), err
}

// WasBusy reports whether this replica knows of a learned pace.
func (b *Bot) WasBusy() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	now := b.store.Now()
	return b.known.Learns(now) || now.Before(b.restUntil)
}

// Capacity returns how many rows to claim now, up to most. If none, it returns when to ask again.
func (b *Bot) Capacity(ctx context.Context, r botpace.Request, most int) (n int, again time.Time, err error) {
	if n, again = b.knownRoom(r, most); n == 0 && !r.Probe { // other replicas only use up room, except that of probes
		return 0, again, nil
	}
	defer b.lockStored()()
	if err := b.stored.read(ctx); err != nil {
		return 0, time.Time{}, err
	}
	b.remember()
	n, again = b.knownRoom(r, most)
	return n, again, nil
}

func (b *Bot) knownRoom(r botpace.Request, most int) (n int, again time.Time) {
	b.mu.Lock()
	defer b.mu.Unlock()
	state := b.known
	now := b.store.Now()
	lead := claimLead.On(storeports.Timed(b.store))
	if r.Probe { // a newer launch may still arrive
		lead = 0
	}
	next := state.Next(r, now)
	again = duration.Later(next.Add(-lead), duration.Later(state.RestEnd(), b.restUntil))
	// While one replica uses all permits, the others leave the lane due. They would compete for its rows, and would
	// learn of a rest too late.
	heldByOther := state.Holder != "" && state.Holder != r.Worker
	othersServe := heldByOther && now.Before(next.Add(takeoverAfter))
	switch {
	case again.Sub(now) > recheckBot:
		return 0, now.Add(recheckBot)
	case again.After(now), othersServe:
		return 0, again
	case b.claimAt.After(now):
		return 0, b.claimAt
	}
	for n = -b.awaiting; n < most; n++ {
		if _, ok := state.Take(r, now, lead+claimSpan); !ok {
			break
		}
	}
	if n <= 0 {
		return 0, now.Add(claimPause)
	}
	return n, time.Time{}
}

// Claimed records that a claim has used all Capacity. It returns when to ask again.
func (b *Bot) Claimed() time.Time {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.claimAt = b.store.Now().Add(claimPause)
	return b.claimAt
}

// Await takes a permit, and waits for its time. It returns false if none is near. If a short rest begins meanwhile,
// it takes another permit after that rest.
func (b *Bot) Await(ctx context.Context, r botpace.Request) (p botpace.Permit, ok bool, err error) {
	for range 2 {
		restUntil, isNear := b.awaitRest(ctx)
		if !isNear {
			break
		}
		if p, err = b.take(ctx, r); err != nil || p.At.IsZero() {
			break
		}
		if err = retry.Sleep(ctx, duration.Later(p.At, restUntil).Sub(b.store.Now())); err != nil {
			break
		}
		if latest, _ := b.rest(); latest.Equal(restUntil) {
			return p, true, nil
		}
	}
	return botpace.Permit{}, false, err
}

// awaitRest waits until this replica's latest rest is almost over, and returns its end. It returns false for a long rest.
func (b *Bot) awaitRest(ctx context.Context) (end time.Time, isNear bool) {
	for latest := b.store.Now().Add(shortRest); ; { // further rejections may extend the rest
		end, pausedUntil := b.rest()
		left := end.Sub(b.store.Now())
		switch {
		case left <= 0:
			return end, true
		case pausedUntil.After(latest), pausedUntil.After(end):
			return end, false
		case left < botpace.ResumeLead:
			return end, true
		case retry.Sleep(ctx, left-botpace.ResumeLead*2/3) != nil:
			return end, false
		}
	}
}

func (b *Bot) rest() (until, pausedUntil time.Time) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.restUntil, b.pausedUntil
}

// take asks for a permit. The permit is zero if none is near.
func (b *Bot) take(ctx context.Context, r botpace.Request) (botpace.Permit, error) {
	b.addAwaiting(1)
	defer b.addAwaiting(-1)
	patience := claimLead.On(storeports.Timed(b.store)) + 2*claimSpan
	return b.change(ctx, func(s *botpace.State, now time.Time) botpace.Permit {
		permit, _ := s.Take(r, now, patience)
		return permit
	})
}

func (b *Bot) addAwaiting(n int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.awaiting += n
}

// Served counts a response other than "busy". It reports whether to call Flush, because the pace after the current
// rest depends on that count. Otherwise the next change stores the count.
func (b *Bot) Served() (flush bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	now := b.store.Now()
	b.forgetServedLocked(now)
	if len(b.served) < servedMax {
		b.served = append(b.served, now)
	}
	return now.Before(b.restUntil)
}

// forgetServedLocked keeps the responses of the last second, or all while a learned pace applies.
func (b *Bot) forgetServedLocked(now time.Time) {
	for len(b.served) > 0 && !b.known.Learns(now) && now.Sub(b.served[0]) > time.Second {
		b.served = b.served[1:]
	}
}

// Flush stores the count of served requests.
func (b *Bot) Flush(ctx context.Context) error {
	return b.update(ctx, func(*botpace.State, time.Time) {})
}

// BackOff stops this replica's requests at once. Call Reject next.
func (b *Bot) BackOff(r botpace.Rejection) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.restUntil = duration.Later(b.restUntil, r.RestUntil)
	b.pausedUntil = duration.Later(b.pausedUntil, r.PausedUntil)
}

// Reject stores a rejection for all replicas.
func (b *Bot) Reject(ctx context.Context, r botpace.Rejection) error {
	return b.update(ctx, func(s *botpace.State, now time.Time) { s.Reject(r, now) })
}

// ProbeSucceeded allows the next probe at once.
func (b *Bot) ProbeSucceeded(ctx context.Context) error {
	return b.update(ctx, func(s *botpace.State, _ time.Time) { s.ProbeSucceeded() })
}

func (b *Bot) update(ctx context.Context, f func(s *botpace.State, now time.Time)) error {
	_, err := b.change(ctx, func(s *botpace.State, now time.Time) botpace.Permit {
		f(s, now)
		return botpace.Permit{}
	})
	return err
}

// change lets concurrent changes share one write.
func (b *Bot) change(ctx context.Context, f stateChange) (botpace.Permit, error) {
	return b.changes.Do(ctx, "", b.stored.tenantID, f, b.write)
}

func (b *Bot) write(ctx context.Context, calls []*batch.Call[stateChange, botpace.Permit]) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), saveTimeout)
	defer cancel()
	defer b.lockStored()()
	served := 0
	err := b.stored.change(ctx, func(q *trigger.HookQuota, now time.Time) bool {
		before := stateOf(q)
		state := before
		for _, c := range calls {
			c.Out = c.In(&state, now)
		}
		if state.Learns(now) {
			served += b.takeServed(now)
			state.Served(served, now)
		}
		q.Bot = &state
		return state != before
	})
	b.remember()
	for _, c := range calls {
		c.Err = err // a repetition could take the permits twice
	}
	return nil
}

func (b *Bot) takeServed(now time.Time) int {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.forgetServedLocked(now)
	n := len(b.served)
	b.served = nil
	return n
}

func (b *Bot) lockStored() (unlock func()) {
	b.storing <- struct{}{}
	return func() { <-b.storing }
}

// remember needs lockStored.
func (b *Bot) remember() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.known = stateOf(&b.stored.quota)
}

func stateOf(q *trigger.HookQuota) botpace.State { return *cmp.Or(q.Bot, &botpace.State{}) }
