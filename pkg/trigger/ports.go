package trigger

import (
	"context"
	"errors"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// This file has the interfaces that a store implements. Rules for all methods:
//
//   - A document is found by its tenant and its id, never by the id alone.
//   - On a replicated database, reads see only data that a majority has, and writes
//     wait for a majority.
//   - A method returns tracker.ErrNotFound or tracker.ErrConflict where its comment
//     says so. Any other error is temporary. After such an error of a write, the
//     caller does not know whether the write was applied.
//   - A read need not be a snapshot. A list that is sorted by a changing field may miss
//     a document that is written meanwhile. The lists of due work and SubscriptionRefs
//     may also repeat such a document. Other lists have each document once, and are
//     shorter than their limit only at their end.
//   - All methods are safe for concurrent use, also by several replicas.

// ErrEventExists says that the seq or the EID of an inserted event is taken. The
// other event may still be rolled back, so the caller has to read the log again.
var ErrEventExists = errors.New("an event with this seq or eid exists")

// ErrContended says that the database aborted a write because of a concurrent one.
// The caller may try the rest again immediately.
var ErrContended = errors.New("write conflict")

// Clock returns the database's time, to the millisecond. Replicas compare only times
// of this clock (W11, clocks).
type Clock interface{ Now() time.Time }

// EventLog stores each tenant's log of events.
//
// An emitter first takes a seq, then inserts the event at it. If it dies in between,
// a hole stays. The tail waits for a while and then fills the hole with a void, so
// that it can read on. The emitter, if it is only slow, then gets ErrEventExists and
// takes a new seq (T3, holes).
type EventLog interface {
	// SeqAllocate takes n consecutive seqs, marks the tenant's head dirty, and
	// returns the first seq. It returns tracker.ErrNotFound if the tenant has no
	// head. lost says that the emitter lost its last seq to a void: the head's
	// patience is then doubled, up to PatienceMax.
	SeqAllocate(ctx context.Context, tenantID string, n int, lost bool) (first int64, err error)
	// EventInsertMany inserts the events in their order, in one command. It stops at
	// the first that can't be inserted, with ErrEventExists or ErrContended. The
	// events before that one stay inserted.
	EventInsertMany(ctx context.Context, tenantID string, events []Event) error
	// EventFillVoids inserts a void at each of the seqs that has no event.
	EventFillVoids(ctx context.Context, tenantID string, seqs []int64) error
	// EventRefs returns up to limit events with after < seq <= upTo, by seq, without
	// their content. Its cost depends only on the events that it returns.
	EventRefs(ctx context.Context, tenantID string, after, upTo int64, limit int) ([]EventRef, error)
	// EventSeqsByEID returns the seqs of the events, by EID. It leaves out events that
	// are not in the log.
	EventSeqsByEID(ctx context.Context, tenantID string, eids []string) (map[string]int64, error)
	// EventList returns the events with after < seq <= upTo, by seq. If an event can't
	// be decoded, its Undecodable is set.
	EventList(ctx context.Context, tenantID string, after, upTo int64) ([]Event, error)
	// EventListByCard returns up to limit events of one card with seq < before, newest
	// first. It needs an index by card. If an event can't be decoded, only its tenant,
	// seq, card and Undecodable are set.
	EventListByCard(ctx context.Context, tenantID, cardID string, before int64, limit int) ([]Event, error)
	// EventRemoveMany deletes the events at the seqs.
	EventRemoveMany(ctx context.Context, tenantID string, seqs []int64) error
}

// EventRef identifies an event of a tenant's log.
type EventRef struct {
	Seq int64  `json:"seq"`
	EID string `json:"eid"`
	// LoggedAt is Event.LoggedAt. It is zero if a foreign emitter did not set it.
	LoggedAt time.Time `json:"logged_at,omitzero"`
}

// Heads stores each tenant's position in its log.
type Heads interface {
	// HeadGet returns the head, or tracker.ErrNotFound.
	HeadGet(ctx context.Context, tenantID string) (*Head, error)
	// HeadsDirty returns up to limit heads that are dirty and whose DrainAfter has
	// passed, in the order of DrainAfter. They need to have only their TenantID and
	// DrainAfter.
	HeadsDirty(ctx context.Context, now time.Time, limit int) ([]Head, error)
	// HeadList returns up to limit heads by tenant id, from the first id after
	// afterTenantID.
	HeadList(ctx context.Context, afterTenantID string, limit int) ([]Head, error)
	// HeadLift corrects a head that is missing or behind its log, as LiftHead says.
	HeadLift(ctx context.Context, tenantID string) (Lifted, error)
	// HeadUpdate replaces have's Cursor, HoleUpTo, HoleSince and Poison by next's, and
	// reports whether it did. It does nothing if
	//
	//   - the cursor is no longer have's,
	//   - another field to be changed is no longer as in have, or
	//   - next's cursor is lower than have's, or above the stored Seq.
	//
	// The same write sets Dirty to Seq > Cursor, by the stored Seq, and DrainAfter to
	// the database's time plus wait. Emitters change Seq and PatienceMS meanwhile:
	// these stay as they are. It also replaces the stored MemberUsage by its Plus of next's
	// Metered. A store that ignores Metered counts no runs, and enforces only a runs_per_month of 0.
	HeadUpdate(ctx context.Context, have, next *Head, wait time.Duration) (bool, error)
}

// Epochs tells whether the database changed its primary between two reads. A new
// primary may, for a moment, return older data than the one before. A store without
// replication always returns the same epoch.
type Epochs interface {
	// Epoch returns a number that changes whenever another server answers the reads.
	// Of two reads in one epoch, the later one never sees older data.
	Epoch() int64
	// ClockSync measures the database's time again, for Clock. The engine calls it
	// regularly, and after each change of the epoch. It returns an error if the database
	// does not answer.
	ClockSync(ctx context.Context) error
}

// EffectRef is the part of a row that the tail needs after it wrote the row.
type EffectRef struct {
	ID        string    `json:"id"`
	Lane      string    `json:"lane"`
	State     State     `json:"state"`
	NotBefore time.Time `json:"not_before"`
	ClaimID   string    `json:"claim_id"`
}

// Fence is the proof of a claim. A write that carries it is applied only while the
// row has this claim id. So a worker that lost its claim can't overwrite the work of
// the next one (W2, fencing).
type Fence struct {
	TenantID string
	EffectID string
	ClaimID  string
}

// Complete reports whether all fields are set.
func (f Fence) Complete() bool { return f.TenantID != "" && f.EffectID != "" && f.ClaimID != "" }

// ErrSlotTaken says that another row has the slot that a step or a claim would give to a row.
// Nothing was written.
var ErrSlotTaken = errors.New("the slot is taken")

// ErrFenceLost says that the row is no longer claimed under the claim id of a fenced
// write. Nothing was written.
var ErrFenceLost = errors.New("claim no longer held")

// ClaimParams says which rows to claim, and for whom.
type ClaimParams struct {
	TenantID string
	Lane     string
	Worker   string
	// ClaimID is new for each set of rows that is claimed together.
	ClaimID string
	Now     time.Time
	// LeaseEnd is when others may take the rows, in database time.
	LeaseEnd time.Time
	Limit    int
	// Slot, if set, is for the one row that is claimed. Only a row without a slot is.
	Slot string
	// MoreSlots, with Slot, has a slot for each further row that may be claimed. A store may ignore it. A row whose
	// slot is taken stays pending.
	MoreSlots []string
	// Slotted claims only rows that have a slot.
	Slotted bool
	// Tried claims only rows that have Begun, have a FailingSince, or whose DeferralsCount (W28, budget).
	Tried bool
	// CountedOn, if set, claims only rows that are CountedFor that day (W13, limits).
	CountedOn string
	// Untried claims only rows that have used no attempt, newest first. A store may search only the lane's newest due rows,
	// and may ignore the order.
	Untried bool
	// OrBusy, with Untried, also claims the rows whose latest response was that their bot is busy, unless the response
	// before it was too. A store may ignore it.
	OrBusy bool
	// NoBusy claims no row whose latest response was that its bot is busy. A store may ignore it.
	NoBusy bool
	// NotCards has the cards, by id, whose rows are not claimed.
	NotCards map[string]bool
	// Routing, if set, selects among the other rows.
	Routing *Routing
	// BulkLast claims rows of bulk work only if no other row is due, and NoBulk claims none. A store may ignore both.
	BulkLast, NoBulk bool
}

// Selects reports whether the claim is for a row with such a slot, or without one, and card.
func (p *ClaimParams) Selects(row *Effect) bool {
	if p.NoBulk && row.Bulk {
		return false
	}
	if p.CountedOn != "" && !row.CountedFor(p.CountedOn) {
		return false
	}
	countsAsUntried := row.Attempts <= 0 || (p.OrBusy && row.Busy.Count == 1)
	if p.Untried && !countsAsUntried {
		return false
	}
	if p.NoBusy && row.Busy.Count > 0 {
		return false
	}
	usesRetryFor := !row.FailingSince.IsZero() || row.DeferralsCount()
	if p.Tried && !row.Begun() && !usesRetryFor {
		return false
	}
	return (p.Slot == "" || row.Slot == "") && (!p.Slotted || row.Slot != "") && !p.NotCards[row.CardID] && p.Routing.Selects(row)
}

// Settle ends the claim of a row, with the result of the attempt.
type Settle struct {
	Fence
	At time.Time
	// To is the row's new state: running, done, failed, reconcile, held, discarded, or pending,
	// to try again at NotBefore.
	To        State
	Outcome   Outcome
	Reason    Reason
	RunID     string
	NotBefore time.Time
	// Error is appended to the row's errors.
	Error *AttemptError
	// Exchanges, if set, is the row's new Effect.Exchanges. A store also writes it if a report of the bot has
	// ended the claim first, so that the settle counts as Applied without its Step.
	Exchanges *[]Exchange
	// FailingSince is the row's new Effect.FailingSince.
	FailingSince time.Time
	// Busy, if set, is the row's new Effect.Busy.
	Busy *BusyStreak
	// Rendered, if set, is stored on the row for later attempts.
	Rendered string
	// ArgsDigest, if set, is the row's new Effect.ArgsDigest.
	ArgsDigest string
	// TemplateDigest, if set, is the row's new Effect.TemplateDigest.
	TemplateDigest string
	// HandBack returns a row that was not tried: the attempt does not count. It is not
	// applied if DeliveryStartedAt is set.
	HandBack bool
	// Postponed, if set, is the new Effect.Postponed of a pending row.
	Postponed *Postponement
	// Uncount does the same for a row whose DeliveryStartedAt may be set, if it is
	// certain that nothing was sent.
	Uncount bool
	// Anew says that the attempt succeeded, and that the row has more to do at NotBefore. Its
	// attempts are counted anew.
	Anew bool
	// Heard is what the bot's answer said about its run. To, Outcome, Reason and RunID are then
	// the same as there.
	Heard *Heard
	// FreesSlot takes the row's slot away. DoubtUntil is how long it keeps it otherwise.
	FreesSlot  bool
	DoubtUntil time.Time
	// MaybeSent sets Effect.MaybeSent.
	MaybeSent bool
	// Announce has the announcer look at the row at once.
	Announce bool
	// Members, if set, is the row's new Effect.Members.
	Members MemberUse
}

// definite reports whether the outcome of the attempt is known. Such a settle also
// applies if the row went to reconcile meanwhile, and it clears DeliveryStartedAt.
func (s *Settle) definite() bool {
	return !s.HandBack && (s.To == StateRunning || s.To == StateDone || s.To == StateFailed || s.To == StatePending)
}

// EffectOutbox stores the rows.
//
// Lists are without the request bodies (Plan, Rendered, Exchanges), which can be large, where
// the comment says so.
type EffectOutbox interface {
	BudgetSummer
	ChangeIndex
	DueIndex
	FleetIndex
	LineReader
	QueueIndex
	RunIndex
	RunOutputs

	// EffectMaterialize inserts the rows that do not exist yet. It never changes an
	// existing row (R3, no overwrite). It returns all of them as they are now stored.
	// It fails for a row whose slot is taken (W13, limits).
	EffectMaterialize(ctx context.Context, tenantID string, rows []Effect) ([]EffectRef, error)
	// EffectClaim claims up to Limit pending rows that are due and of known kinds, as
	// ClaimParams.Claim says, and returns them. If an error leaves open what was
	// claimed, it returns the rows that have the claim id. With a Slot it claims at most one
	// row, and returns ErrSlotTaken if another one has the slot. See also ClaimParams.MoreSlots.
	EffectClaim(ctx context.Context, p ClaimParams) ([]Effect, error)
	// EffectReclaim changes at most one claimed row whose lease ran out, as
	// ClaimParams.Reclaim says, and returns it. The row is then claimed, failed or
	// reconcile. It returns nil if there is no such row.
	EffectReclaim(ctx context.Context, p ClaimParams) (*Effect, error)
	// EffectSettleMany applies each settle (Settle.Step) if its claim is still held.
	// For each it reports, in order, whether it was applied, now or by an earlier call
	// (Settle.Applied). It writes nothing if CheckSettles returns an error.
	EffectSettleMany(ctx context.Context, settles []Settle) ([]bool, error)
	// EffectUpdate applies the step to a claimed row. It returns ErrFenceLost, and
	// changes nothing, if the claim is no longer held or the fence is incomplete.
	EffectUpdate(ctx context.Context, f Fence, step Step) error
	// EffectUpdateMany applies the step to rows that were read before, and returns how
	// many it changed. It skips each row whose state, claim id, UpdatedAt or AnnounceAt
	// has changed since, and each that the step does not allow. It returns ErrSlotTaken if the
	// step gives a slot that another row has. It writes nothing if CheckUpdates returns an error.
	EffectUpdateMany(ctx context.Context, rows []Effect, step Step) (int, error)
	// EffectGet returns the row, or tracker.ErrNotFound.
	EffectGet(ctx context.Context, tenantID, effectID string) (*Effect, error)
	// EffectList returns the rows that the query selects, without the bodies. Of the events'
	// snapshots they have only the title in After. If the query has Fields, they have exactly
	// its Projection instead. It returns the error of EffectQuery.Check.
	EffectList(ctx context.Context, q EffectQuery) ([]Effect, error)
	// EffectsHeld returns the subscriptions of all tenants that have rows held for a
	// pause (PauseReasons), in any order. It must be fast also if they have many rows.
	EffectsHeld(ctx context.Context) ([]SubscriptionKey, error)
	// TenantsParked returns the first limit tenants, by id, that have failed, reconcile or
	// held rows. It must be fast also if some have many rows.
	TenantsParked(ctx context.Context, limit int) ([]string, error)
	// EffectsUnannounced returns up to limit rows of known kinds and states, of all
	// tenants, whose AnnounceAt is at or before due, in any order, without the bodies. It
	// needs an index by AnnounceAt.
	EffectsUnannounced(ctx context.Context, due time.Time, limit int) ([]Effect, error)
	// EffectNextDue returns the earliest NotBefore of the lane's live rows of known
	// kinds, by one query. ok is false if there is no such row.
	EffectNextDue(ctx context.Context, tenantID, lane string) (due time.Time, ok bool, err error)
	// EffectsOver returns up to limit done or discarded rows of known kinds, by id, from
	// the first id after afterID, of events below a seq. Its cost depends only on the rows
	// that it returns.
	EffectsOver(ctx context.Context, tenantID, afterID string, below int64, limit int) ([]EffectSeq, error)
	// EffectRemoveMany deletes those of the rows that are done or discarded, were last
	// written before a time, and are of known kinds.
	EffectRemoveMany(ctx context.Context, tenantID string, ids []string, before time.Time) error
}

// Lanes stores the lanes.
type Lanes interface {
	// LaneMarkMany sets each lane's due time if the mark's is earlier, and gives the
	// lane a new version in any case.
	LaneMarkMany(ctx context.Context, marks []LaneMark) error
	// LanesDue returns up to limit lanes that are due, in the order of their due time.
	LanesDue(ctx context.Context, now time.Time, limit int) ([]Lane, error)
	// LaneReschedule sets the lane's due time, or removes the lane if due is zero. It
	// does nothing if the lane has another version, and reports whether it did.
	LaneReschedule(ctx context.Context, lane Lane, due time.Time) (bool, error)
	// LanesLate searches the live rows of known kinds for lanes that are missing, or
	// due later than their first row. It returns the marks to correct them.
	LanesLate(ctx context.Context) ([]LaneMark, error)
}

// SubscriptionKey identifies a subscription.
type SubscriptionKey struct {
	TenantID       string `json:"tenant_id"`
	SubscriptionID string `json:"subscription_id"`
}

// EffectSeq is the part of a row that the janitor needs.
type EffectSeq struct {
	ID        string    `json:"id"`
	EventSeq  int64     `json:"event_seq"`
	UpdatedAt time.Time `json:"updated_at"`
	// LoggedAt is the event's.
	LoggedAt time.Time `json:"logged_at"`
}

// Store is everything that a replica stores. Package boardmem has one in memory,
// package boardmongo one on MongoDB. To observe or change some calls, embed one of them in a
// struct as a Store. Any release may add methods.
type Store interface {
	Clock
	tracker.CardStore
	EventLog
	Heads
	EffectOutbox
	Lanes
	Schedules
	Tables
	Epochs
	BlockerIndex
	LinkIndex
	OpenPullIndex
	OperatorIndex
	SuspectIndex
	// TenantPurge deletes up to limit documents of the tenant and returns how many it
	// deleted: fewer than limit only if nothing is left. It begins with hooks and cards,
	// because these create others, and ends with the head. It also deletes
	// the tenant's tokens, but not its pauses and the tenant itself.
	TenantPurge(ctx context.Context, tenantID string, limit int) (int, error)
	// FleetCount returns numbers over all tenants, except FleetNumbers.Pauses. It makes a
	// fixed number of reads, each of up to limit documents.
	FleetCount(ctx context.Context, now time.Time, pauses []Pause, limit int) (FleetNumbers, error)
	// Dump calls put for each document of each collection, and reports whether they are from one instant.
	Dump(ctx context.Context, put func(collection string, doc []byte) error) (snapshot bool, err error)
	// InternalPorts returns nil if no other process can use the store's data. A wrapper must not replace it.
	InternalPorts() InternalPorts
}

// InternalPorts is what triggerd's own packages need of a database that several processes share. Package
// internal/store/storeports finds its other methods.
type InternalPorts interface {
	// CheckFormat returns an error if another process has changed the data to an unsupported format.
	CheckFormat(ctx context.Context) error
}

// StoreTimeoutDefault is the default timeout of a database operation.
const StoreTimeoutDefault = 10 * time.Second

// Outward writes to where cards come from: what was changed here, and how launches go.
type Outward interface {
	// Write carries out a row with a HookID, and returns its outcome. launch is the launch that the
	// row tells about; nil if it writes what was changed here. If there will be more to tell, the
	// outcome is empty, and again says when to look at the latest.
	//
	// An error is a *LaunchError, as a Launcher returns it, or one of the store. Write may be called
	// again for a row, by any replica.
	Write(ctx context.Context, row, launch *Effect) (outcome Outcome, again time.Duration, err error)
}

// LinkIndex finds cards by their links.
type LinkIndex interface {
	// CardsLinked returns the ids of the cards that have a link with the key (tracker.LinkKey), in any
	// order. Deleted cards may be among them.
	CardsLinked(ctx context.Context, tenantID, key string) ([]string, error)
}
