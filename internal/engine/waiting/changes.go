package waiting

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"time"

	"github.com/triggerd/triggerd/internal/base/bytelimit"
	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/model/cardoutbox"
	"github.com/triggerd/triggerd/internal/model/waitcause"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// A keyed card lags behind its application while it has changes in the outbox. So a due timer or a sweep waits until
// the changes that were there when it was first found due are applied and matched (W17, waits). The order of the reads
// matters: the outbox, then the card, then the cursor. Each change is then in at least one of them.

const (
	// changesCheckMax is the longest time between two checks of a row that awaits changes.
	changesCheckMax = 30 * time.Second
	// matchedPage is how many of a card's newest matched events are searched for a later change.
	matchedPage = 20
	// unclaimed is the claim id of the announcer's postponements. No row has it, so no view shows them after a release.
	unclaimed = "announcer"
)

// Awaited says which of its card's changes a row waits for. It is stored as the row's Postponement, so that later
// changes don't prolong the wait.
type Awaited struct {
	// since is when the row has looked at the outbox. Its first look is when it was first found due.
	since time.Time
	// upTo is the highest version that the card or its changes had then.
	upTo int64
	// open is set while not all versions of those changes are known. upTo then still grows.
	open bool
	// lastNote is the highest number that a note of the card can have had then; 0 if its source has no notes.
	lastNote int64
	// repeats counts the earlier looks, and checkAt is when the row should be claimed again. Only workers set them.
	repeats int
	checkAt time.Time
}

// FiredByTime reports whether the row is that of a timer or a sweep, and no action of its `then`.
func FiredByTime(row *trigger.Effect) bool {
	return (row.Timer != "" || row.Event.Swept()) && row.Job() != trigger.JobThen
}

// OutboxKey returns the key of the row's card if the row is that of a timer or a sweep; otherwise "".
func OutboxKey(row *trigger.Effect) string {
	if !FiredByTime(row) || row.Event.After == nil {
		return ""
	}
	return row.Event.After.AppKey
}

// AwaitedBy returns the changes that a due row waits for. pending must have been read before the card. resumed is
// false if the row is found due for the first time.
func AwaitedBy(row *trigger.Effect, card *tracker.Card, pending cardoutbox.Pending, now time.Time) (a Awaited, resumed bool) {
	a = storedAwaited(row)
	resumed = AwaitsChanges(row) && !a.since.Before(trigger.IdleAt(card, row.Idle))
	if !resumed {
		return look(card, pending, now), false
	}
	return a.updated(card, pending), true
}

// look returns all changes that the card has now.
func look(card *tracker.Card, pending cardoutbox.Pending, now time.Time) Awaited {
	return Awaited{since: now, open: true}.updated(card, pending)
}

// updated adds what has become known about the versions of the awaited changes.
func (a Awaited) updated(card *tracker.Card, pending cardoutbox.Pending) Awaited {
	highest := slices.Max(append([]int64{card.Version}, pending.Versions...))
	switch {
	case a.open || a.isOutdated(pending):
		a.upTo = highest
		a.lastNote = cmp.Or(a.lastNote, pending.LastNote) // the source may have been unreachable at the look
		if pending.Truncated {
			a.lastNote = 0 // the source may be asking for an import, whose note follows the look
		}
		hasNotes := a.awaitsNotes(pending)
		a.open = pending.Unversioned || pending.Truncated || hasNotes
	case !pending.Truncated: // a person may have removed a change whose version was far too high
		a.upTo = min(a.upTo, highest)
	}
	return a
}

// awaitsNotes reports whether some pending notes precede the look.
func (a Awaited) awaitsNotes(pending cardoutbox.Pending) bool {
	return pending.FirstNote != 0 && pending.FirstNote <= a.lastNote
}

// isOutdated reports whether a finished look must be repeated, as after a failover of PostgreSQL. That is so if
// PostgreSQL can't report the card's notes, or has notes again that precede the look.
func (a Awaited) isOutdated(pending cardoutbox.Pending) bool {
	return a.lastNote != 0 && (pending.Truncated || a.awaitsNotes(pending))
}

// AwaitsChanges reports whether a row has begun to wait for changes since it was due, or since its timer's release.
func AwaitsChanges(row *trigger.Effect) bool {
	since := storedAwaited(row).since
	return !since.IsZero() && !since.Before(row.DueAt)
}

// Applied reports whether the outbox has none of the changes any more, apart from versions that the card already has.
func (a Awaited) Applied(card *tracker.Card, pending cardoutbox.Pending) bool {
	switch {
	case a.open:
		return false
	case card.Version >= a.upTo:
		return true
	}
	next := pending.Next(card.Version)
	return !pending.Truncated && (next == 0 || next > a.upTo)
}

// Matched reports whether the tail has handled the applied changes, and all of the card's events before them. head
// must have been read after the card. For the zero value, it requires that of all events.
func (a Awaited) Matched(ctx context.Context, log trigger.EventLog, card *tracker.Card, head *trigger.Head) (bool, error) {
	if seen, err := tailHasSeen(ctx, log, card, head); seen || err != nil {
		return seen, err
	}
	if a.since.IsZero() || card.Version <= a.upTo {
		return false, nil
	}
	// A busy card always has events that are still to be matched. They are logged in order, so one later change suffices.
	matched, err := log.EventListByCard(bytelimit.Bare(ctx), card.TenantID, card.ID, head.Cursor+1, matchedPage)
	return slices.ContainsFunc(matched, func(e trigger.Event) bool { return e.Change.Version > a.upTo }), err
}

// Pause returns after how long a row that waits is checked again.
func (a Awaited) Pause(now time.Time) time.Duration {
	return retry.Growing(now.Sub(a.since), time.Second, changesCheckMax).Truncate(time.Second)
}

// Postponement returns the stored form.
func (a Awaited) Postponement(claimID string) *trigger.Postponement {
	args := map[string]string{
		"since": a.since.UTC().Format(time.RFC3339Nano), "up_to": strconv.FormatInt(a.upTo, 10), "open": strconv.FormatBool(a.open),
	}
	if a.lastNote != 0 {
		args["last_note"] = strconv.FormatInt(a.lastNote, 10)
	}
	if !a.checkAt.IsZero() {
		args["repeats"] = strconv.Itoa(a.repeats)
		args["check_at"] = a.checkAt.UTC().Format(time.RFC3339Nano)
	}
	return &trigger.Postponement{Cause: string(waitcause.CardChanges), ClaimID: claimID, Args: args}
}

// storedAwaited reverses Postponement. It returns the zero value if the row has none that can be read.
func storedAwaited(row *trigger.Effect) Awaited {
	p := row.Postponed
	if p == nil || p.Cause != string(waitcause.CardChanges) {
		return Awaited{}
	}
	since, sinceErr := time.Parse(time.RFC3339Nano, p.Args["since"])
	upTo, upToErr := strconv.ParseInt(p.Args["up_to"], 10, 64)
	if sinceErr != nil || upToErr != nil {
		return Awaited{}
	}
	a := Awaited{since: since, upTo: upTo, open: p.Args["open"] == "true"}
	// These may be absent, and are then zero.
	a.lastNote, _ = strconv.ParseInt(p.Args["last_note"], 10, 64)
	a.repeats, _ = strconv.Atoi(p.Args["repeats"])
	a.checkAt, _ = time.Parse(time.RFC3339Nano, p.Args["check_at"])
	return a
}

// outboxView has the changes of the keyed cards whose timers are due.
type outboxView struct {
	// byKey has an entry for each of those cards.
	byKey map[string]cardoutbox.Pending
	// err delays only their timers.
	err error
}

// readOutbox sends no command unless a keyed card's timer is due. Call it before reading the cards.
func (w *Waits) readOutbox(ctx context.Context, due []trigger.Effect, now time.Time) (view outboxView) {
	var keys []string
	for i := range due {
		row := &due[i]
		isDue := row.Timer != "" && !row.DueAt.After(now) && !row.AwaitsTurn()
		if key := OutboxKey(row); key != "" && isDue && w.Senders.CatchUpLeft(row.DueAt, now) == 0 {
			keys = append(keys, key)
		}
	}
	if len(keys) == 0 {
		return view
	}
	outbox := w.Senders.Versions(w.Store)
	if outbox == nil {
		return view
	}
	slices.Sort(keys)
	keys = slices.Compact(keys)
	found, err := outbox.PendingVersions(ctx, due[0].TenantID, keys)
	view = outboxView{byKey: make(map[string]cardoutbox.Pending, len(keys)), err: err}
	for _, key := range keys {
		view.byKey[key] = found[key]
	}
	return view
}

// checkChanges keeps a due timer waiting until the senders have had time to catch up, its card's changes are applied,
// and the tail has handled the card's events.
func (w *Waits) checkChanges(ctx context.Context, row *trigger.Effect, card *tracker.Card, view *waitView) (_ trigger.WaitResult, waits bool, _ error) {
	isIdle := !trigger.IdleAt(card, row.Idle).After(view.now)
	if left := w.Senders.CatchUpLeft(row.DueAt, view.now); left > 0 && isIdle && OutboxKey(row) != "" {
		fate := trigger.Fate{State: trigger.StateWaiting, Reason: trigger.Reason(waitcause.CardChanges)}
		return trigger.WaitResult{Fate: fate, CheckAt: view.now.Add(left)}, true, nil
	}
	var awaited Awaited
	pending, keyed := view.outbox.byKey[OutboxKey(row)]
	result := trigger.WaitResult{Fate: notDue, CheckAt: view.now.Add(tailWait)}
	if keyed && isIdle {
		if view.outbox.err != nil {
			return result, true, view.outbox.err
		}
		awaited, _ = AwaitedBy(row, card, pending, view.now)
	}
	if awaited.Applied(card, pending) {
		if seen, err := awaited.Matched(ctx, w.Store, card, view.head); seen || err != nil {
			return result, !seen, err
		}
	} else {
		result.Reason = trigger.Reason(waitcause.CardChanges)
		result.CheckAt = view.now.Add(awaited.Pause(view.now))
	}
	if awaited != storedAwaited(row) {
		view.newlyAwaited[row.ID] = awaited
	}
	return result, true, nil
}
