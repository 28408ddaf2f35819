package trigger

import (
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// Subscription is a trigger of a board user: which events fire it, and which bot
// it launches.
type Subscription struct {
	TenantID string `json:"tenant_id"`
	ID       string `json:"id"`
	// Revision grows with every write.
	Revision         int64 `json:"revision"`
	SubscriptionSpec `bson:",inline"`
	// ActiveFromSeq is the tenant's seq just before the subscription was enabled.
	// Only later events fire it (T7, new triggers).
	ActiveFromSeq int64 `json:"active_from_seq"`
	// Waited has the earlier changes that had yet to get their seq then.
	Waited Waited `json:"waited,omitempty,omitzero"`
	// Ended keeps the rows that an edit has ended from being sent after a later edit.
	Ended Ended `json:"ended,omitempty,omitzero"`

	// Paused subscriptions go on matching events, but their launches are held
	// until an operator resumes them. Disabled ones match nothing.
	Paused bool `json:"paused,omitempty"`
	// PausedBy and PausedWhy say who paused it and why.
	PausedBy  string `json:"paused_by,omitempty"`
	PausedWhy string `json:"paused_why,omitempty"`
	Guard     Guard  `json:"guard,omitempty,omitzero"`
	// Schedule is how far the schedule in On is.
	Schedule ScheduleStatus `json:"schedule,omitempty,omitzero"`
	// Timer is set while a subscription with For is enabled.
	Timer Timer `json:"timer,omitempty,omitzero"`
	// Failing is the error if evaluations of the subscription keep failing, and
	// FailingSince when that was noticed. The next edit clears both.
	Failing      string    `json:"failing,omitempty"`
	FailingSince time.Time `json:"failing_since,omitempty,omitzero"`

	// ChangedBy and ChangedAt say who last saved the spec, and when. A pause changes neither.
	ChangedBy string    `json:"changed_by,omitempty"`
	ChangedAt time.Time `json:"changed_at,omitempty,omitzero"`
	// ManagedByFile is set once an applied triggers.yaml has listed the subscription. Other edits keep it, because
	// that file reverts them.
	ManagedByFile bool `json:"managed_by_file,omitempty"`
	// EditedAt is the ChangedAt of such an edit. The next apply clears it.
	EditedAt time.Time `json:"edited_at,omitempty,omitzero"`
	// FileDigest identifies a file's spec together with the stored spec that it resulted in. While both are the same,
	// the file leaves the subscription unchanged, even if its application has renamed or removed what the file names.
	FileDigest string `json:"file_digest,omitempty"`
	// ByMember is set if a member has created the subscription, and no file has taken it over (T13, members).
	ByMember bool `json:"by_member,omitempty"`
	// ByMemberAt is when the member created it. Their undo ends there, since an earlier subscription may have had its name.
	ByMemberAt time.Time `json:"by_member_at,omitempty,omitzero"`
	// ZoneFromBoard is set if On.Zone is the time zone that the subscription took from its declared board. An edit
	// without a zone keeps that one.
	ZoneFromBoard bool `json:"zone_from_board,omitempty"`
	// IdleInWords is set if Idle was not written in its stored form. "2 minutes" can't mean months, unlike "2m".
	IdleInWords bool `json:"idle_in_words,omitempty"`
	// Policy names the policy whose file owns the subscription. Other edits keep it.
	Policy string `json:"policy,omitempty"`
	// DroppingSince is set while an apply stops the subscription, because that file no longer lists it.
	DroppingSince time.Time `json:"dropping_since,omitempty,omitzero"`
	// DroppedAt is when an apply disabled the subscription for that reason. It counts while it equals ChangedAt.
	DroppedAt time.Time `json:"dropped_at,omitempty,omitzero"`

	// Requires names features that a replica must know to serve the subscription.
	Requires  []string  `json:"requires,omitempty"`
	UpdatedAt time.Time `json:"updated_at"`
}

// SubscriptionSpec is what people set of a subscription
// (docs/reference/triggers-yaml.md#triggers).
type SubscriptionSpec struct {
	// Title is only displayed, so it requires no feature.
	Title string `json:"title,omitempty" maxLength:"100" doc:"what pages and messages call the trigger instead of its name; it can be changed at any time"`
	// Disabled subscriptions match nothing. Paused ones hold their launches.
	Disabled bool        `json:"disabled" required:"false" doc:"a trigger fires only for events that happen while it is enabled"`
	On       EventFilter `json:"on,omitempty,omitzero" doc:"the events that can fire it"`
	If       Conditions  `json:"if,omitempty,omitzero" doc:"conditions on the card's state"`
	// When may ask about the event and its actor if On names a kind or a column.
	When  string `json:"when,omitempty" maxLength:"4096" format:"multiline" doc:"a condition, written in CEL"`
	BotID string `json:"bot" required:"false" ref:"bot" doc:"the bot to launch, or to record on the card. Required without do; responses always have it"`
	Mode  Mode   `json:"mode,omitempty" zero:"direct" enum:"direct,promote" doc:"direct: launch the bot; promote: record the bot on the card"`
	// Do and Then are the subscription's actions (docs/actions.md).
	Do   *CardAction `json:"do,omitempty" doc:"an action to apply instead of launching a bot"`
	Then Then        `json:"then,omitempty,omitzero" doc:"actions to apply when the bot's run starts, asks or ends"`
	// ToColumn is where a promoted card moves.
	ToColumn string `json:"to_column,omitempty" doc:"with promote: the column that the card moves to; by default it stays"`
	// Consume makes the subscription one-shot (W7, one-shot labels).
	Consume []string `json:"consume,omitempty" maxItems:"100" maxLength:"255" doc:"one-shot labels: a launch removes them from the card"`
	Rank    int      `json:"rank,omitempty" minimum:"-2147483648" maximum:"2147483647" doc:"if several triggers consume the same one-shot label, the lowest rank gets it. The actions of one event apply by rank, lowest first, and then by name"`
	// MaxPerMinute is the limit of the storm guard. For nil, see StormLimits.
	MaxPerMinute *int `json:"max_per_minute,omitempty" minimum:"0" maximum:"10000" doc:"the trigger is paused if it matches more often within a minute; 0 means no limit. By default 100 for work and for actions on a tracker's cards. Any other trigger is paused beyond 10,000 matches within an hour"`
	// MaxPerCard is the limit of W13. For nil, see PerCard.
	MaxPerCard *int    `json:"max_per_card,omitempty" minimum:"0" maximum:"1000" doc:"the maximum number of launches for one card within 24 hours; further ones are held for approval. 0 means no limit. By default 5 for work, none for Slack, and otherwise 100"`
	Approve    bool    `json:"approve,omitempty" doc:"require approval before each launch"`
	Missed     Missed  `json:"missed,omitempty" zero:"once" enum:"once,skip" doc:"what to do about missed scheduled times. once: launch the latest one late; skip: launch none"`
	Overlap    Overlap `json:"overlap,omitempty" zero:"skip" enum:"skip,queue" doc:"what to do if an earlier launch is still in progress at a scheduled time. skip: launch nothing; queue: the launch waits"`
	// Rounds lets the subscription follow its own launches (W23, rounds).
	Rounds int `json:"rounds,omitempty" minimum:"0" maximum:"100" doc:"react to checks, conflicts and other triggers' runs that it has caused. After this many launches for a card without a person's comment, review or release, the next is held. Events that pile up during a run give one further round"`
	// For and WaitForBlockers make rows wait (StateWaiting).
	For             string `json:"for,omitempty" maxLength:"63" doc:"fire once when the conditions have held this long without a break, such as 90m or 3d"`
	WaitForBlockers bool   `json:"wait_for_blockers,omitempty" doc:"the launch waits until the cards that block its card are finished or deleted"`
	// Idle is For, except that activity on the card postpones it.
	Idle string `json:"idle,omitempty" maxLength:"63" doc:"like for, but a change or comment by a person or a run postpones it. With a schedule: only cards without activity for this long"`
	// Digest needs a schedule with a board.
	Digest bool `json:"digest,omitempty" doc:"with a schedule and a board: send one launch that lists the matching cards, instead of one for each card"`
	// Feed allows no conditions (W39, the feed).
	Feed bool `json:"feed,omitempty" doc:"launch the bot with the card's state after every change of a keyed card. A tenant has at most one feed, without conditions or limits"`
	// Compact needs Feed.
	Compact bool `json:"compact,omitempty" doc:"with feed: a launch has only its ids, the event's kind and actor, state and comment, and never the card's description"`
	// Order makes rows wait, too.
	Order Order `json:"order,omitempty" enum:"card,trigger" doc:"send launches in the order of their events, each after the one before was accepted. card: those of each card; trigger: all"`
	// OnLeave has no fixed default: see LeavePolicy.
	OnLeave OnLeave `json:"on_leave,omitempty" enum:"keep,cancel,stop" doc:"what happens if the card is taken back. keep: nothing; cancel: an unsent launch ends; stop: a run is stopped, too. By default stop with then, and otherwise keep"`
	// Outsiders has no fixed default: see OutsidersPolicy.
	Outsiders Outsiders `json:"outsiders,omitempty" enum:"hold,allow,ignore" doc:"what an event does if its actor lacks triage access on the tracker. hold and ignore also hold a launch while the card has such a person's text without an approval. By default hold for a bot, which ignores their comments; allow for an action or Slack; and ignore for a command, or an action that looks for one in a comment or copies its text"`
	// Args are sent to the bot. Expressions in ${…} are evaluated first.
	Args map[string]string `json:"args,omitempty" maxProperties:"50" private:"true" doc:"string arguments that are sent to the bot"`
	// Vars are evaluated like Args, and sent in the launch's field vars.
	Vars map[string]string `json:"vars,omitempty" maxProperties:"50" private:"true" deprecated:"true" doc:"like args, which new triggers use, but sent in the launch's field vars"`
}

// Name returns the subscription's name.
func (s *Subscription) Name() string { return tracker.NameOf(s.ID) }

// Mode says what a subscription does with its bot.
type Mode string

const (
	// ModeDirect launches the bot.
	ModeDirect Mode = "direct"
	// ModePromote writes the bot and its arguments onto the card.
	ModePromote Mode = "promote"
)

// EventFilter selects the events that a subscription looks at. An empty field
// accepts all.
type EventFilter struct {
	Kinds   []tracker.Kind `json:"kinds,omitempty" maxItems:"100" doc:"the event is of one of these kinds, which may be custom ones such as ci.failed"`
	BoardID string         `json:"board,omitempty" ref:"board" doc:"the board that the card is on, and whose columns the trigger names, by name or id"`
	Cards   Cards          `json:"cards,omitempty" enum:"issues,pull_requests,all" doc:"which cards the trigger sees; a local card counts as an issue. By default issues. A trigger that reads a pull_request field, or names an event of a pull request, a launch or another system, sees all, but closes no pull request, and gets only the reviews, closes and merges of linked ones"`
	From    string         `json:"from,omitempty" doc:"the column that the card leaves"`
	To      string         `json:"to,omitempty" doc:"the column that the card enters"`
	Sources []Source       `json:"sources,omitempty" maxItems:"100" doc:"the event is from one of these sources"`
	// Command is stored without its slash.
	Command string `json:"command,omitempty" maxLength:"64" doc:"a new comment has this command, such as /fix"`
	// Schedule has five fields, as a crontab (package cron).
	Schedule string `json:"schedule,omitempty" maxLength:"200" format:"multiline" doc:"a cron schedule: minute, hour, day of the month, month and weekday, such as 0 9 * * 1-5"`
	Zone     string `json:"zone,omitempty" zero:"UTC" maxLength:"63" doc:"the time zone of the schedule, of an action's due and of dates in expressions, such as Europe/Berlin"`
	// Actors are ids of people or bots, compared with tracker.Fold. A bot's changes
	// fire only subscriptions that name the bot.
	Actors []string `json:"actors,omitempty" maxItems:"100" maxLength:"255" ref:"actor" doc:"who made the change: GitHub logins, names of people as the web UI shows them, or bots, such as bot:fixer"`
}

// Conditions are conditions on the card's state. All must hold.
type Conditions struct {
	Columns    []string `json:"columns,omitempty" maxItems:"100" doc:"the card is in one of these columns"`
	LabelsAll  []string `json:"labels_all,omitempty" maxItems:"100" maxLength:"255" doc:"the card has all of these labels"`
	LabelsAny  []string `json:"labels_any,omitempty" maxItems:"100" maxLength:"255" doc:"the card has one of these labels"`
	LabelsNone []string `json:"labels_none,omitempty" maxItems:"100" maxLength:"255" doc:"the card has none of these labels"`
	Assignees  []string `json:"assignees,omitempty" maxItems:"100" maxLength:"255" doc:"the card has one of these assignees"`
}

// Edited prepares the subscription for a save after an edit: it sets the next
// revision, the time, the features that a replica needs, and when its schedule is due.
func (s *Subscription) Edited(now time.Time) {
	s.Revision++
	s.UpdatedAt = now
	s.Ended.stamp(now)
	s.retime(now)
	s.Requires = s.features()
}

// The storm guard pauses a subscription that matches too often (docs/reference/launch-control.md).
const (
	MaxPerMinuteDefault = 100
	MaxPerMinuteMax     = 10_000
	// MaxPerHour applies to actions and messages without max_per_minute. It ends a loop through new cards or events.
	MaxPerHour = 10_000
	// MaxNewCardsPerDay applies beside MaxPerHour. It ends a slower loop through new cards, such as one through an outbox.
	MaxNewCardsPerDay = 10_000
	// StormGuard is the name under which the guard pauses subscriptions.
	StormGuard = "system:storm-guard"
)

// Guard is what a subscription remembers of its last resume.
type Guard struct {
	// FromSeq is the tenant's seq before that resume. The storm guard does not
	// count matches up to it.
	FromSeq int64 `json:"from_seq,omitempty"`
	// DiscardTo is a seq. Whatever the subscription owes for events up to it is
	// discarded, also matches that the tail has yet to find (Effect.Fate).
	DiscardTo int64 `json:"discard_to,omitempty"`
	// DiscardSweep is the id of a sweep that an undo has ended. The scheduler may have been appending more of its events.
	DiscardSweep string `json:"discard_sweep,omitempty"`
	// DiscardedAt is when DiscardTo was set.
	DiscardedAt time.Time `json:"discarded_at,omitempty,omitzero"`
	// StormFrom is the minute in which too many timers started, if that has paused the subscription. A discard
	// sets StormTo, and covers the timers that started between the two although they are not due.
	StormFrom time.Time `json:"storm_from,omitempty,omitzero"`
	StormTo   time.Time `json:"storm_to,omitempty,omitzero"`
}

// Fate says what happens to a row before it launches: its new state, and why.
type Fate struct {
	// State is pending if the row may launch, otherwise held, discarded or done.
	State State
	// Reason says what a held row waits for.
	Reason Reason
	// Outcome says how a done row ended.
	Outcome Outcome
}

// Fate returns what happens to the row, given its subscription as it is now, or nil
// if that was deleted. The tail asks when it writes the row, the worker before each
// attempt, and a resume for each held row. So if a replica with old data wrote the
// row, the next component to look corrects it.
//
// A row that is owed is held where another row would end (W7, one-shot labels; W37, a repair
// loses nothing). Destination then decides which bot gets the row.
func (e *Effect) Fate(s *Subscription) Fate {
	owed := e.Owed()
	disabled := s != nil && (s.Disabled || s.wasDisabledFor(e))
	switch {
	case s == nil && !owed:
		return Fate{State: StateDone, Outcome: OutcomeSubscriptionGone}
	case e.Job() == JobThen: // its launch has passed these checks
		return Fate{State: StatePending}
	case s != nil && s.discards(e):
		return Fate{State: StateDiscarded}
	case e.LaunchAnyway:
		return Fate{State: StatePending}
	case s == nil:
		return Fate{State: StateHeld, Reason: ReasonDeleted}
	case disabled && (owed || e.outlastsHandover(s)):
		return Fate{State: StateHeld, Reason: ReasonDisabled}
	case disabled:
		return Fate{State: StateDone, Outcome: OutcomeSubscriptionDisabled}
	case s.Paused && s.PausedBy == StormGuard:
		return Fate{State: StateHeld, Reason: ReasonStorm}
	case s.Paused:
		return Fate{State: StateHeld, Reason: ReasonPaused}
	case s.Approve && !e.Screening(s):
		return Fate{State: StateHeld, Reason: ReasonApproval}
	}
	return Fate{State: StatePending}
}

// discards reports whether a discard of the whole subscription covers the row. It
// does not if an operator has decided about the row since, or if the row is a timer that was not due.
func (s *Subscription) discards(e *Effect) bool {
	if e.Timer != "" && e.DueAt.After(s.Guard.DiscardedAt) && !s.Guard.inStorm(&e.Event) {
		return false
	}
	n := len(e.History)
	inSweep := s.Guard.DiscardSweep != "" && e.Event.Bulk == s.Guard.DiscardSweep
	covered := inSweep || (s.Guard.DiscardTo > 0 && e.EventSeq <= s.Guard.DiscardTo)
	return covered && (n == 0 || !e.History[n-1].At.After(s.Guard.DiscardedAt))
}

// inStorm reports whether a timer's event belongs to a discarded storm. A backfill or an import is no storm.
func (g *Guard) inStorm(e *Event) bool {
	byChange := e.Kind != KindTimerStarted && e.Kind != tracker.KindImported
	return byChange && !e.At.Before(g.StormFrom) && e.At.Before(g.StormTo)
}
