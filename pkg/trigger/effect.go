package trigger

import (
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"

	"github.com/triggerd/triggerd/internal/model/format1"
)

// EffectKind is the stored class of a row; Effect.Job says what it does. An empty kind means launch.
type EffectKind string

const (
	// KindLaunch launches a bot.
	KindLaunch EffectKind = "launch"
	// KindProjection copies a card's column to another board, or calls a hook's tracker.
	KindProjection EffectKind = "projection"
	// KindEvent stands for an event that could not be matched (T5, poison events).
	// Such a row is failed from the start. A replay matches the event again. With an OrderKey, it
	// stands for a custom event that awaits its card instead (LinkOrderKey).
	KindEvent EffectKind = "event"
	// KindAction applies an action of a subscription: its `do`, or one of `then`.
	KindAction EffectKind = "action"
)

// KnownKinds lists the kinds that this version may claim. It leaves rows of other
// kinds to newer replicas (R2, unknown kinds).
func KnownKinds() []EffectKind {
	return []EffectKind{KindLaunch, "", KindProjection, KindEvent, KindAction}
}

// Known reports whether this version may claim rows of the kind.
func (k EffectKind) Known() bool { return slices.Contains(KnownKinds(), k) }

// Launches reports whether rows of the kind launch a bot.
func (k EffectKind) Launches() bool { return k == KindLaunch || k == "" }

// State is the state of a row (docs/reference/states.md).
type State string

// The states of rows.
const (
	// StatePending rows wait for a worker, from NotBefore on.
	StatePending State = "pending"
	// StateClaimed rows are being executed. If the lease ends, others may take them.
	StateClaimed State = "claimed"
	// StateRunning rows have launched a bot that reports its run, which goes on.
	StateRunning State = "running"
	StateDone    State = "done"
	// StateFailed rows wait for an operator, who replays or discards them. The bot refused the
	// launch, or its run failed.
	StateFailed State = "failed"
	// StateReconcile rows were sent to an unsafe bot, and the outcome is unknown. An
	// operator has to find out and decide (W8, unsafe bots).
	StateReconcile State = "reconcile"
	// StateHeld rows wait as their Reason says, mostly for the end of a pause.
	StateHeld      State = "held"
	StateDiscarded State = "discarded"
)

// States lists all states.
func States() []State {
	return []State{StatePending, StateClaimed, StateRunning, StateDone, StateFailed, StateReconcile, StateHeld, StateDiscarded, StateWaiting}
}

// Over reports whether the row has ended. Such rows are deleted in time (R4,
// retention).
func (s State) Over() bool { return s == StateDone || s == StateDiscarded }

// Parked reports whether the row failed or its outcome is unknown. An event reports
// such rows (KindEffectFailed, KindEffectReconcile).
func (s State) Parked() bool { return s == StateFailed || s == StateReconcile }

// Live reports whether a worker has, or will have, work with the row.
func (s State) Live() bool { return s == StatePending || s == StateClaimed }

// AttemptsMin is how many attempts a row gets at least, however soon they fail (W5, retries).
const AttemptsMin = 5

// LostMax is how many leases may run out one after the other, until the row is parked (W4, lost
// leases).
const LostMax = 5

// ErrorsKept is the number of errors that a row remembers, the latest.
const ErrorsKept = 5

// Effect is one row of the outbox: what has to be done because one event fired one
// subscription. Comments call it a row.
//
// The tail writes a row as pending. A worker claims it, launches the bot, and settles
// the row: done, failed, or pending again for another attempt. Only the holder of the
// claim may write to a claimed row (Fence).
type Effect struct {
	// ID is made from the event's id and what it fires: EffectID, ProjectionEffectID or
	// PoisonID. An event can't fire a subscription twice, since the second row would have
	// the same id (R1, one row).
	ID       string     `json:"id,omitempty"`
	TenantID string     `json:"tenant_id"`
	Kind     EffectKind `json:"kind"`
	// Key identifies the row outside triggerd, and is never used for another change (NewKey). It is
	// empty if the row was created by an older version, or while one was running: its id is its key.
	Key string `json:"key,omitempty"`
	// Lane is the row's queue: LaneBot, LaneProjection or LaneEvents.
	Lane  string `json:"lane"`
	State State  `json:"state"`
	// NotBefore is when a live row is due, in database time: the next attempt of a
	// pending row, or the end of a claimed row's lease. It is one field, so that one
	// query finds the next due row of a lane. A running row's run is lost then.
	NotBefore time.Time `json:"not_before"`
	// DueAt is when a row that waits for time is due. After any wait, it is when that ended.
	DueAt time.Time `json:"due_at,omitempty,omitzero"`
	// FiredAt is when the announcer first found a timer due. It outlasts further waits, unless the timer counts again.
	// Versions before 0.9.0 don't set it.
	FiredAt time.Time `json:"fired_at,omitempty,omitzero"`
	// Timer is the Timer.ID of a subscription with `for` when the row was written.
	Timer string `json:"timer,omitempty"`
	// Idle is the subscription's idle, if activity on the card postpones the row.
	Idle string `json:"idle,omitempty"`
	// Blockers names the cards that a blocked row waits for. It is not stored: see ops.NameBlockers.
	Blockers []string `json:"-"`
	// IgnoredBlockers names the tracker's blockers that the latest attempt did not wait for, because they had no card.
	IgnoredBlockers []string `json:"ignored_blockers,omitempty"`
	// OrderKey is Subscription.OrderKey when the row was written, or a LinkOrderKey.
	OrderKey string `json:"order_key,omitempty"`
	// FollowUp is set on a launch that continues its card's work. A claim for a slot takes those first.
	FollowUp bool `json:"follow_up,omitempty"`
	// Bulk is set on a row of bulk work, such as a sweep. Other rows come first (W31, people go first).
	Bulk bool `json:"bulk,omitempty"`
	// Feed is set on a feed's launch, which no guard or quota holds (W39, the feed).
	Feed bool `json:"feed,omitempty"`
	// Behind is the id of the first row in the line of a row that awaits its turn. Like Blockers, it is not stored.
	Behind string `json:"-"`
	// Postponed is why a check last handed the row back. WaitsFor is not stored: see ops.NameWaits.
	Postponed *Postponement `json:"postponed,omitempty"`
	WaitsFor  *Wait         `json:"-"`
	Members   MemberUse     `json:"members,omitempty"` // set on the rows of members' triggers
	// ForMember is set on the copy of any row that a member reads, so that its texts have members' words. It is not stored.
	ForMember bool `json:"-"`
	// MemberPoison is set on a poison row if only conditions of members' triggers have failed. Members don't see the row.
	MemberPoison bool     `json:"member_poison,omitempty"`
	Metered      Metering `json:"metered,omitempty"`
	// Person is the tracker.PersonKey of who caused the row or last ran it again; "" if no person did.
	Person string `json:"person,omitempty"`
	// Repository is the RepositoryOf a launch when it was last determined; "" if it is unknown.
	Repository string `json:"repository,omitempty"`

	SubscriptionID       string `json:"subscription_id"`
	SubscriptionRevision int64  `json:"subscription_revision"`
	BotID                string `json:"bot_id"`
	// ProjectionID is set instead of a subscription and a bot in rows of JobProjection.
	ProjectionID string `json:"projection_id,omitempty"`
	// HookID is set instead if the row's Job is ForHook. In a launch, it is the hook of its progress row
	// (ProgressID). LaunchID is the launch of a progress row, and Posted what that row has written.
	HookID   string      `json:"hook_id,omitempty"`
	LaunchID string      `json:"launch_id,omitempty"`
	Posted   Posted      `json:"posted,omitempty,omitzero"`
	Replay   ReplayClass `json:"replay,omitempty"`
	Rank     int         `json:"rank,omitempty"`
	// Preceded is set on a `do` if another `do` of its event may come first (A2, in order).
	Preceded bool `json:"preceded,omitempty"`
	// HasThen is set on a launch whose subscription has `then`. Cue is set on the row of such an
	// action, and LaunchID is then its launch.
	HasThen bool `json:"has_then,omitempty"`
	Cue     *Cue `json:"cue,omitempty"`
	// Skipped says why an action did not move the card, if its outcome is OutcomeMoveSkipped.
	Skipped *SkippedMove `json:"skipped,omitempty"`
	// Undeclared has the people and labels that an action has left out.
	Undeclared *Undeclared `json:"undeclared,omitempty"`
	// Left is the change with which the card left, if on_leave cancels or stops the launch for it.
	Left *Departure `json:"left,omitempty"`
	// MayBeStopped is not stored: an attempt sets it if on_leave may record a departure meanwhile.
	MayBeStopped bool `json:"-"`
	// Consume lists the one-shot labels that the launch takes off the card (W7,
	// one-shot labels).
	Consume []string `json:"consume,omitempty"`

	EventSeq int64  `json:"event_seq"`
	CardID   string `json:"card_id"`
	CardRev  int64  `json:"card_rev"`
	// Event is a full copy, since the row can outlive the event in the log.
	Event Event `json:"event"`

	// ClaimID is new for each claim. It stays after the claim, so that a settle that
	// is sent twice is recognized (W2, fencing).
	ClaimID   string    `json:"claim_id,omitempty"`
	Worker    string    `json:"worker,omitempty"`
	ClaimedAt time.Time `json:"claimed_at,omitempty,omitzero"`
	// Attempts counts the claims that may have reached the bot. Generation counts how
	// often an operator ran the row again after it was done.
	Attempts   int `json:"attempts"`
	Generation int `json:"generation,omitempty"`
	// CountedOn is the latest day on which the launch counted among its tenant's (Usage.Day).
	CountedOn string `json:"counted_on,omitempty"`
	// FailingSince is when the first of the attempts failed, or later by the time in which triggerd was
	// stopped or the bot paused (W5, retries).
	FailingSince time.Time `json:"failing_since,omitempty,omitzero"`
	// Busy counts the consecutive responses that have rejected the launch as busy (W35, good launches keep flowing).
	Busy BusyStreak `json:"busy,omitempty,omitzero"`
	// Lost counts the leases that ran out since the last settle (W4, lost leases).
	Lost int `json:"lost,omitempty"`
	// MaybeSent is set once an attempt of this generation has ended without a clear response.
	MaybeSent bool `json:"maybe_sent,omitempty"`

	// Plan is what the row launches. It is fixed before a one-shot label is spent.
	Plan *LaunchPlan `json:"plan,omitempty"`
	// ConsumeMarked is set once the one-shot label was spent for this row.
	ConsumeMarked bool `json:"consume_marked,omitempty"`
	// LaunchAnyway is set when an operator releases a held row. The row then launches
	// even if its subscription is paused, disabled or deleted (Fate). ActionRerun
	// clears it.
	LaunchAnyway bool `json:"launch_anyway,omitempty"`
	// KnownAnswer is set if the row would have closed an issue whose warning was answered.
	KnownAnswer KnownAnswer `json:"known_answer,omitempty,omitzero"`
	// Rendered is the request body as first sent. Later attempts send the same bytes
	// (W12, same key, same bytes). It is empty if the body is in Plan.
	Rendered string `json:"rendered,omitempty"`
	// ArgsDigest identifies the args that the latest body was rendered with (SetArgs).
	ArgsDigest string `json:"args_digest,omitempty"`
	// TemplateDigest identifies the bot's template and the subscription's unevaluated args of that body (Corrected).
	TemplateDigest string `json:"template_digest,omitempty"`
	// URLValues belong to the body in Rendered or Plan, and are replaced with it.
	URLValues URLValues `json:"url_values,omitempty"`
	// Received names the reviews, failed checks and conflicts that the latest body has (W23, rounds).
	Received []string `json:"received,omitempty"`
	// DeliveryStartedAt is set just before a request to an unsafe bot, and cleared by
	// a definite answer. In between the bot may have started (W8, unsafe bots).
	DeliveryStartedAt time.Time `json:"delivery_started_at,omitempty,omitzero"`

	// Slot is one of the slots of a bot that runs a limited number of launches (SlotID). The row
	// has it from its claim to the end of its run, and no other row has the same (W13, limits).
	Slot string `json:"slot,omitempty"`
	// DoubtUntil is how long a row that does not run keeps its slot, because its bot may have
	// started: the answer to a launch is unknown.
	DoubtUntil time.Time `json:"doubt_until,omitempty,omitzero"`

	Outcome Outcome `json:"outcome,omitempty"`
	Reason  Reason  `json:"reason,omitempty"`
	RunID   string  `json:"run_id,omitempty"`
	Run     *Run    `json:"run,omitempty"`
	// MadeGoodBy is set on a failed row once a later run of the same request has succeeded (MakesGood).
	// It is the id of that run's row.
	MadeGoodBy string `json:"made_good_by,omitempty"`
	// Retries counts the runs that retry_runs has started since a person last decided about the row.
	Retries int `json:"retries,omitempty"`
	// Told is the number of the run's latest change that an event has reported (RunStep).
	Told   int            `json:"told,omitempty"`
	Errors []AttemptError `json:"errors,omitempty"`
	// Exchanges has the requests of those errors and of the latest success, oldest first. Lists omit it.
	Exchanges []Exchange `json:"exchanges,omitempty"`
	// History has the latest decisions of operators about the row.
	History []HistoryEntry `json:"history,omitempty"`

	CreatedAt time.Time `json:"created_at"`
	UpdatedAt time.Time `json:"updated_at"`
	DoneAt    time.Time `json:"done_at,omitempty,omitzero"`
	// AnnounceAt is set while an event has yet to report that the row is parked, or a change of
	// its run. It is the time of the next attempt to do so. A running row has it always: then its
	// run is lost, unless the bot reports before.
	AnnounceAt time.Time `json:"announce_at,omitempty,omitzero"`
	// Damaged is the error if parts of the stored row can't be read. The other fields
	// are set.
	Damaged string `json:"-"`
}

// LaunchPlan is what a row launches. It is stored before the one-shot label is taken
// off the card. So the launch stays the same if the subscription or the card changes
// afterwards (W7, one-shot labels). The bot's address and secret are not in it; they
// are read at the time of the launch.
type LaunchPlan struct {
	BotID string `json:"bot_id"`
	// Body is the request body; empty if Promote is set.
	Body string `json:"body,omitempty"`
	// Promote is set if the bot is written onto the card instead of launched.
	Promote *Promotion `json:"promote,omitempty"`
}

// Promotion writes a bot onto a card, for systems that start bots from the board.
type Promotion struct {
	Args map[string]string `json:"args,omitempty"`
	// ToColumn is where the card moves. If empty, the card stays.
	ToColumn string `json:"to_column,omitempty"`
}

// AttemptError is one failed attempt.
type AttemptError struct {
	At      time.Time `json:"at"`
	Attempt int       `json:"attempt"`
	Message string    `json:"message"`
	// Status is the HTTP status of the bot's answer, and Said the reason that the bot gave.
	Status int    `json:"status,omitempty"`
	Said   string `json:"said,omitempty"`
	// MemberMessage is the text with which an offered action has blamed the member's input.
	MemberMessage string `json:"member_message,omitempty"`
	// Host is where an HTTP request was sent, with the port if the URL has one. Versions before 0.10.0 don't set it.
	Host string `json:"host,omitempty"`
	// TookMS is how long the attempt took.
	TookMS int64 `json:"took_ms,omitempty"`
	// Subscription is the id of the trigger whose condition could not be evaluated, and Evaluation
	// is the error. Only poison rows have them.
	Subscription string `json:"subscription,omitempty"`
	Evaluation   string `json:"evaluation,omitempty"`
}

// Text returns the message and the bot's reason.
func (e *AttemptError) Text() string {
	if e.Said == "" {
		return e.Message
	}
	return e.Message + ": " + e.Said
}

// EffectID returns the id of the row for an event and a subscription.
func EffectID(eventID, subscriptionID string) string {
	return eventID + "|" + format1.RowKey(eventID, subscriptionID)
}

// ProjectionEffectID returns the id of a projection's row for an event (R1, one row).
func ProjectionEffectID(eventID, projectionID string) string {
	return eventID + ">" + format1.RowKey(eventID, projectionID)
}

// HookEffectID returns the id of the row that writes an event's changes to where the card comes
// from, or, with a subscription, of the progress row of its launch.
func HookEffectID(eventID, hookID, subscriptionID string) string {
	return eventID + ">" + hookID + ">" + subscriptionID
}

// ProgressID returns the id of a launch's progress row; "" if there is none.
func (e *Effect) ProgressID() string {
	if e.HookID == "" || !e.Job().ForBot() {
		return ""
	}
	return HookEffectID(EffectEventID(e.ID), e.HookID, e.SubscriptionID)
}

// PoisonID returns the id of the row for an event that could not be matched.
func PoisonID(eventID string) string { return eventID + "!" }

// EffectEventID returns the event's id from the id of a launch row.
func EffectEventID(effectID string) string {
	event, _, _ := strings.Cut(effectID, "|")
	return event
}

// Unannounced reports whether an event has yet to report something about the row.
func (e *Effect) Unannounced() bool {
	return len(e.News()) > 0 || !e.AnnounceAt.IsZero() && e.Reported()
}

// Reported reports whether an event reports the row's state, and not its run.
func (e *Effect) Reported() bool {
	return e.State.Parked() && !e.RunFailed() || e.State == StateHeld && e.Reason.AsksPerson()
}

// RunFailed reports whether the bot had accepted the launch, and its run failed or was lost.
func (e *Effect) RunFailed() bool { return e.State == StateFailed && e.Reason.ofRun() }

// Title returns the title that the card had after the row's event, or "".
func (e *Effect) Title() string {
	if e.Event.After == nil {
		return ""
	}
	return e.Event.After.Title
}

// CreatedID returns the id of the card or the comment that the row's action creates.
func (e *Effect) CreatedID() string {
	return uuid.NewSHA1(uuid.NameSpaceURL, []byte(e.IdempotencyKey())).String()
}

// AcceptedAt returns when the bot accepted the launch; zero if it is not known to have.
func (e *Effect) AcceptedAt() time.Time {
	switch {
	case e.Run != nil && !e.Run.StartedAt.IsZero():
		return e.Run.StartedAt
	case e.State == StateDone && e.Outcome.Launched():
		return e.DoneAt
	}
	return time.Time{}
}

// Fence returns the proof of the claim under which the row was read.
func (e *Effect) Fence() Fence {
	return Fence{TenantID: e.TenantID, EffectID: e.ID, ClaimID: e.ClaimID}
}
