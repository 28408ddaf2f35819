package rows

import (
	"time"

	"github.com/triggerd/triggerd/internal/model/bulkwork"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// progressDelay is when a new progress row reads its launch, if nothing wakes it before.
const progressDelay = 30 * time.Second

// New returns the row of a subscription that the event fires. If the event's chain of causes already
// contains this subscription and card, or is too long, the row is done from the start, with the outcome
// loop_cut. A feed changes no card, so it can't continue a loop.
func New(s *trigger.Subscription, e *trigger.Event, clock trigger.Clock) trigger.Effect {
	now := clock.Now()
	row := trigger.Effect{
		ID: trigger.EffectID(e.ID(), s.ID), TenantID: e.TenantID, Kind: trigger.KindLaunch, Lane: trigger.LaneBot(s.BotID),
		State: trigger.StatePending, NotBefore: now,
		SubscriptionID: s.ID, SubscriptionRevision: s.Revision, BotID: s.BotID, Rank: s.Rank, Feed: s.Feed,
		Consume: tracker.UniqueFold(s.Consume), OrderKey: s.OrderKey(e.CardID), Person: e.Person(),
		EventSeq: e.Seq, CardID: e.CardID, CardRev: e.CardRev, Event: *e,
		CreatedAt: now, UpdatedAt: now, HasThen: !s.Then.IsZero(), LaunchAnyway: e.Kind == trigger.KindSubscriptionRun,
	}
	row.Event.Files = nil // an attempt tests the card's current paths
	if s.ByMember {
		row.Members = trigger.MemberOwn
		row.Event.Data = nil
		row.Event.Webhook = nil
	}
	if s.Mode == trigger.ModePromote {
		row.Lane = trigger.LanePromotions
	}
	if s.Do != nil {
		row.Kind = trigger.KindAction
		row.Lane = trigger.LaneActions
	}
	SetFate(&row, s)
	row.Bulk = IsBulk(&row.Event)
	row.Event.Cause = s.CauseFor(e)
	if !s.Feed && ChainEnds(row.Event.Cause, s.ID, e.CardID) {
		row.State = trigger.StateDone
		row.Outcome = trigger.OutcomeLoopCut
		row.DoneAt = now
		row.Reason = ""
		row.AnnounceAt = time.Time{}
	}
	return row
}

// SetFate sets the state of a new row: pending, held, waiting or discarded, as its subscription says.
func SetFate(row *trigger.Effect, s *trigger.Subscription) {
	if timed(row, s) { // a discard depends on the due time
		row.Timer = s.Timer.ID
		row.Idle = s.Idle
		row.DueAt = firstDueAt(row, s)
	}
	fate := row.Fate(s)
	row.State = fate.State
	row.Reason = fate.Reason
	switch {
	case fate.State == trigger.StateDiscarded:
		row.DoneAt = row.CreatedAt
	case fate.Reason.AsksPerson():
		row.AnnounceAt = row.CreatedAt
	}
	startWait(row, s)
}

// firstDueAt returns when the new row of a timer is due.
func firstDueAt(row *trigger.Effect, s *trigger.Subscription) time.Time {
	delay, _ := s.Delay() // it was validated when it was saved
	if start := row.Event.StartedAt; !start.IsZero() {
		return s.Timer.DueAt(start.Add(delay))
	}
	idleAtImport := row.Event.At.Sub(row.TimerStart(s))
	return duration.Later(row.Event.At, s.Timer.Since).Add(max(delay-idleAtImport, 0))
}

func timed(row *trigger.Effect, s *trigger.Subscription) bool {
	return s.Timed() && !row.Event.Swept() && !row.LaunchAnyway
}

// startWait makes a new row wait if its subscription says so. A pause and an approval apply afterwards.
func startWait(row *trigger.Effect, s *trigger.Subscription) {
	switch e := &row.Event; {
	case row.State.Over() || row.LaunchAnyway:
		return
	case timed(row, s):
		row.Reason = trigger.ReasonNotDue
		row.NotBefore = row.DueAt
		if e.Kind == tracker.KindImported {
			e.Bulk = bulkwork.Import // an import is no storm
		}
	case row.AwaitsBlockers(s) && e.After != nil && len(e.After.BlockedBy) > 0:
		row.Reason = trigger.ReasonBlocked
	default:
		return
	}
	row.State = trigger.StateWaiting
	row.AnnounceAt = row.NotBefore
}

// FromZero returns the result that starts a waiting timer again.
func FromZero(s *trigger.Subscription, now time.Time) trigger.WaitResult {
	delay, _ := s.Delay() // it was validated when it was saved
	notDue := trigger.Fate{State: trigger.StateWaiting, Reason: trigger.ReasonNotDue}
	return trigger.WaitResult{Fate: notDue, CheckAt: now.Add(delay), Postponed: true}
}

// AwaitTime returns the obstacle that hands a claimed timer back to the announcer.
func AwaitTime() *Obstacle { return Suspend(trigger.ReasonNotDue) }

// NewWriteBack returns the row that writes what an event changed to the card's tracker.
func NewWriteBack(hookID string, e *trigger.Event, clock trigger.Clock) trigger.Effect {
	now := clock.Now()
	return trigger.Effect{
		ID: trigger.HookEffectID(e.ID(), hookID, ""), TenantID: e.TenantID, Kind: trigger.KindProjection, Lane: hookLane(bulkwork.Writes, hookID, WritesInBulk(e)),
		State: trigger.StatePending, NotBefore: now, HookID: hookID, Replay: trigger.ReplaySafe, Bulk: WritesInBulk(e),
		EventSeq: e.Seq, CardID: e.CardID, CardRev: e.CardRev, Event: *e,
		CreatedAt: now, UpdatedAt: now,
	}
}

// NewProgress returns the row that posts a launch's progress to the card's tracker.
func NewProgress(launch *trigger.Effect, clock trigger.Clock) trigger.Effect {
	row := NewWriteBack(launch.HookID, &launch.Event, clock)
	row.ID = launch.ProgressID()
	row.LaunchID = launch.ID
	row.Bulk = IsBulk(&launch.Event)
	row.Lane = hookLane(bulkwork.Progress, launch.HookID, row.Bulk)
	row.NotBefore = row.CreatedAt.Add(progressDelay)
	return row
}

// ComesFromOutside reports whether the event's card mirrors an issue.
func ComesFromOutside(e trigger.Event) bool { return e.After != nil && e.After.External != nil }
