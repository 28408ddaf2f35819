package ops

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/model/display"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/store/declared"
	"github.com/triggerd/triggerd/internal/store/member"
	"github.com/triggerd/triggerd/internal/store/rowscan"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// Limits of one call of an Explainer.
const (
	// explainEventsMax is how many of a card's newest events it considers.
	explainEventsMax = 500
	// explainRowsMax is how many of a card's newest rows it searches for a
	// row of the subscription, besides those that are under way.
	explainRowsMax = 500
	// ExplainSubscriptionsMax is how many subscriptions are on one page.
	ExplainSubscriptionsMax = 100
	explainPage             = 100
)

// Explainer says why a card did or did not fire a subscription, and what a
// subscription would make of past events. It only reads. Safe for concurrent use.
type Explainer struct {
	store trigger.Store
	// Time limits how long one call evaluates events, a second by default. A page can
	// be shorter for it, but it has at least one item.
	Time time.Duration
	// PagesURL, if set, returns the address of the web UI, for the URLs of local cards in previews.
	PagesURL func() string
	// Private says that the reader may see the triggers, so that an explanation can name the values in `when`.
	Private bool
	// MemberLimits has the server's defaults.
	MemberLimits trigger.MemberLimits

	matchers engine.Matchers
	// looseMatchers has those of simulator.loose.
	looseMatchers engine.Matchers
}

// NewExplainer returns an explainer of what a store holds.
func NewExplainer(store trigger.Store) *Explainer {
	return &Explainer{store: store, Time: time.Second}
}

// Answer is the short answer to why a card did or did not fire a subscription.
// docs/reference/explain.md has an example of each.
type Answer string

// The answers if there is a row: they say what became of the launch.
const (
	AnswerFired          Answer = "fired"
	AnswerPending        Answer = "pending"
	AnswerRetrying       Answer = "retrying"
	AnswerClaimed        Answer = "claimed"
	AnswerRunning        Answer = "running"
	AnswerRunFailed      Answer = "run_failed"
	AnswerWaits          Answer = "waits"
	AnswerNotDue         Answer = "not_due"
	AnswerBlocked        Answer = "blocked"
	AnswerApproval       Answer = "needs_approval"
	AnswerCardLimit      Answer = "card_limit"
	AnswerRounds         Answer = "rounds"
	AnswerOutsider       Answer = "outsider"
	AnswerOutsiderEdit   Answer = "outsider_edit"
	AnswerLaunchesPaused Answer = "launches_paused"
	AnswerHeldByPause    Answer = "held_by_pause"
	AnswerHeldByGuard    Answer = "held_by_storm_guard"
	AnswerHeldOneShot    Answer = "held_one_shot"
	AnswerFailed         Answer = "failed"
	AnswerReconcile      Answer = "reconcile"
	AnswerDiscarded      Answer = "discarded"
	AnswerOneShotSpent   Answer = "one_shot_spent"
	AnswerLoopCut        Answer = "loop_cut"
	AnswerNotLaunched    Answer = "not_launched"
)

// The answers if there is no row.
const (
	AnswerCondition       Answer = "condition_failed"
	AnswerActor           Answer = "actor_not_accepted"
	AnswerEdgeSpent       Answer = "edge_spent"
	AnswerEnabledAfter    Answer = "enabled_after"
	AnswerDisabled        Answer = "disabled"
	AnswerNotRead         Answer = "not_read_yet"
	AnswerSchedule        Answer = "by_schedule"
	AnswerPoison          Answer = "poison"
	AnswerEvaluation      Answer = "evaluation_failed"
	AnswerChangedSince    Answer = "changed_since"
	AnswerRunLimit        Answer = "run_limit"
	AnswerAlreadyTrue     Answer = "already_true"
	AnswerEventNotKept    Answer = "event_not_kept"
	AnswerCardUnknown     Answer = "card_unknown"
	AnswerUnexplained     Answer = "unexplained"
	AnswerUnknownFeatures Answer = "newer_version"
)

// Explanation says why a card did or did not fire a subscription.
type Explanation struct {
	CardID       string `json:"card_id"`
	Subscription string `json:"subscription"`
	Answer       Answer `json:"answer"`
	// Sentence is the answer in words, for a board user.
	Sentence string `json:"sentence"`
	Short    string `json:"short,omitempty" doc:"the answer in a few words"`
	// Wait and Next are set if the launch is pending and can't start yet.
	Wait string `json:"wait,omitempty" doc:"the code for what a pending launch waits for"`
	Next string `json:"next_step,omitempty" doc:"details of the wait, and how to end it"`
	// Event is the event that the answer is about: the card's newest that the
	// subscription asks for, or else its newest. It is nil if no event is kept.
	Event *EventBrief `json:"event,omitempty"`
	// Verdict is what the subscription, as it is now, makes of that event.
	Verdict *match.Verdict `json:"verdict,omitempty"`
	// Failed is the first condition in Verdict that did not hold.
	Failed *match.Condition `json:"failed,omitempty"`
	// Row is the row that the event made, if any.
	Row *LogEntry `json:"row,omitempty"`
	// Actions are the rows of the launch's `then`, in order.
	Actions []ActionEntry `json:"actions,omitempty"`
	// Relabel is a label that fires the subscription if it is taken off and set again. It is
	// given if the conditions were true before the card's oldest event.
	Relabel string `json:"relabel,omitempty"`
	// Taker is the row that took, or comes first for, a one-shot label.
	Taker *Taker `json:"taker,omitempty"`
	// Latest is the verdict on the card's newest event, if that is not Event.
	Latest *match.Verdict `json:"latest,omitempty"`
	Notes  []string       `json:"notes,omitempty"`

	PendingChange *PendingChange `json:"pending_change,omitempty" doc:"a keyed card's first change that has yet to be applied"`

	Unrelated bool `json:"unrelated,omitempty" doc:"the card can't fire the trigger, and has not. A feed is unrelated unless its launch has failed"`
	Stage     int  `json:"stage,omitempty" doc:"0 starts a bot, 1 a later round, and 2 an action"`
	Distance  int  `json:"distance,omitempty" doc:"how far the card is from firing the trigger. Each page begins with the lowest"`
}

// EventBrief is an event without its snapshots.
type EventBrief struct {
	// Seq is 0 while the event is not in the log yet.
	Seq   int64         `json:"seq"`
	Kind  tracker.Kind  `json:"kind"`
	At    time.Time     `json:"at"`
	Actor tracker.Actor `json:"actor"`
}

func briefOf(e *trigger.Event) *EventBrief {
	return &EventBrief{Seq: e.Seq, Kind: e.Kind, At: e.At, Actor: e.Actor}
}

// Taker is a row that takes a one-shot label before another one.
type Taker struct {
	EffectID     string `json:"effect_id"`
	Subscription string `json:"subscription"`
	Label        string `json:"label"`
}

// cardHistory is what the store knows of a card.
type cardHistory struct {
	card *tracker.Card // nil if it does not exist
	head trigger.Head  // read before the events and rows
	// events are the card's, newest first. Those that are not in the log yet have no
	// seq.
	events []trigger.Event
	more   bool // there are older events
	boards map[string]*tracker.Board
	names  tracker.NameSource
	// allowance is read if a members' trigger is explained.
	allowance member.Allowance
	// rows are those of question.cardRows, which the questions about all triggers share. hasRows is set once they are read.
	rows    []trigger.Effect
	hasRows bool
}

// Explain explains a card for one subscription. It returns tracker.ErrNotFound if
// the tenant has no such subscription.
func (x *Explainer) Explain(ctx context.Context, tenantID, cardID, subscriptionID string) (*Explanation, error) {
	sub, err := x.store.Subscriptions().Get(ctx, tenantID, subscriptionID)
	if err != nil {
		return nil, fmt.Errorf("explain card %s/%s: %w", tenantID, cardID, err)
	}
	out, err := x.explain(ctx, tenantID, cardID, []trigger.Subscription{*sub})
	if err != nil {
		return nil, err
	}
	return &out[0], nil
}

// ExplainAll explains a card for a page of the tenant's subscriptions, by name, from
// the first name after afterName. more reports whether there is another page.
func (x *Explainer) ExplainAll(ctx context.Context, tenantID, cardID, afterName string) (out []Explanation, more bool, err error) {
	subs, err := x.store.Subscriptions().List(ctx, tenantID)
	if err != nil {
		return nil, false, fmt.Errorf("explain card %s/%s: %w", tenantID, cardID, err)
	}
	subs = slices.DeleteFunc(subs, func(s trigger.Subscription) bool { return s.Name() <= afterName })
	out, err = x.explain(ctx, tenantID, cardID, subs[:min(len(subs), ExplainSubscriptionsMax)])
	return out, len(out) < len(subs), err
}

// explain explains a card for as many of the subscriptions as there is time for.
func (x *Explainer) explain(ctx context.Context, tenantID, cardID string, subs []trigger.Subscription) ([]Explanation, error) {
	until := time.Now().Add(x.Time)
	h, err := x.history(ctx, tenantID, cardID)
	if err != nil {
		return nil, fmt.Errorf("explain card %s/%s: %w", tenantID, cardID, err)
	}
	pending, err := PendingChangeOf(ctx, x.store, h.card)
	if err == nil {
		h.allowance, err = readAllowance(ctx, x.store, subs, x.MemberLimits)
	}
	if err != nil {
		return nil, fmt.Errorf("explain card %s/%s: %w", tenantID, cardID, err)
	}
	changes := slices.DeleteFunc(slices.Clone(h.events), func(e trigger.Event) bool { return !changesCard(&e) })
	out := make([]Explanation, len(subs))
	for i := range subs {
		s := &subs[i]
		out[i] = Explanation{CardID: cardID, Subscription: s.Name(), Stage: Stage(s), PendingChange: pending}
		q := question{Explainer: x, h: h, events: changes, more: h.more, sub: s, until: until, out: &out[i]}
		concerns := func(e trigger.Event) bool {
			if e.ChangesOpenPulls() && !match.FiresOnEvent(s) && s.When != "" {
				return true
			}
			if asksForActivity(s, &e) {
				return true
			}
			return e.Fires == s.ID || e.Fires == "" && slices.Contains(s.On.Kinds, e.Kind)
		}
		if slices.ContainsFunc(h.events, func(e trigger.Event) bool { return !changesCard(&e) && concerns(e) }) {
			q.events = slices.DeleteFunc(slices.Clone(h.events), func(e trigger.Event) bool { return !changesCard(&e) && !concerns(e) })
		}
		if err := q.answer(ctx); err != nil {
			return nil, fmt.Errorf("explain card %s/%s for trigger %s: %w", tenantID, cardID, s.ID, err)
		}
		q.addRunLimit()
		if out[i].Row == nil && h.card != nil {
			out[i].Unrelated = !Concerns(s, h.card.BoardID) || !s.CardsSeen().Sees(h.card.External)
		}
		if s.Feed {
			out[i].Unrelated = out[i].Row == nil || out[i].Row.State != trigger.StateFailed
		}
		out[i].Distance = out[i].distance(s, h.card)
		if i > 0 && time.Now().After(until) {
			return out[:i], nil // the next page begins with this one, and has more time for it
		}
	}
	return out, nil
}

// changesCard reports whether the event is a change of its card. The others report a row or
// something around the card, or that a person runs a subscription for the card. They concern few
// subscriptions.
func changesCard(e *trigger.Event) bool {
	return !trigger.IsEffectEvent(e.Kind) && e.Notice == nil && e.Fires == "" && e.Source != trigger.SourceExternal
}

// history reads what there is about a card. It reads the head before the rows: the
// rows of all events up to the cursor then exist.
func (x *Explainer) history(ctx context.Context, tenantID, cardID string) (*cardHistory, error) {
	h := &cardHistory{}
	card, err := tracker.CardGet(ctx, x.store, tenantID, cardID)
	if err != nil && !errors.Is(err, tracker.ErrNotFound) {
		return nil, err
	}
	h.card = card
	if h.head, err = readHead(ctx, x.store, tenantID); err != nil {
		return nil, err
	}
	if h.boards, err = readBoards(ctx, x.store, tenantID); err != nil {
		return nil, err
	}
	var logged []trigger.Event
	for before := h.head.Seq + 1; ; before = logged[len(logged)-1].Seq {
		page, err := x.store.EventListByCard(ctx, tenantID, cardID, before, explainPage)
		if err != nil {
			return nil, err
		}
		logged = append(logged, page...)
		if len(page) < explainPage {
			break
		}
		if len(logged) >= explainEventsMax {
			h.more = true
			break
		}
	}
	h.events = append(pendingEvents(card, logged), logged...)
	h.names = declared.NamesOf(ctx, x.store, tenantID, h.boards)
	for i := range h.events {
		h.events[i].Names = h.names
	}
	return h, x.normalize(ctx, tenantID, h.events)
}

// pendingEvents returns the card's events that are not in the log yet, newest first. logged are
// its newest events in the log. card may be nil.
func pendingEvents(card *tracker.Card, logged []trigger.Event) (events []trigger.Event) {
	if card == nil {
		return nil
	}
	for i := range slices.Backward(card.Pending) {
		e := trigger.Event{TenantID: card.TenantID, Source: trigger.SourceBoard, BoardEvent: card.Pending[i]}
		e.MovePayload()
		if !slices.ContainsFunc(logged, func(l trigger.Event) bool { return l.EID == e.EID }) {
			events = append(events, e)
		}
	}
	return events
}

// readHead returns the tenant's head; an empty one if there is none yet.
func readHead(ctx context.Context, store trigger.Store, tenantID string) (trigger.Head, error) {
	head, err := store.HeadGet(ctx, tenantID)
	if err != nil {
		return trigger.Head{TenantID: tenantID}, ignoreNotFound(err)
	}
	return *head, nil
}

// visitNewest calls visit with the newest rows of a query, for up to a number of pages, until it
// returns false. complete is false if the pages ran out first.
func visitNewest(ctx context.Context, store trigger.Store, q trigger.EffectQuery, pages int, visit func(*trigger.Effect) bool) (complete bool, err error) {
	q.Newest = true
	limit := &rowscan.Limit{Pages: pages}
	for row, err := range rowscan.Each(ctx, store, q, limit) {
		if err != nil || !visit(row) {
			return err == nil, err
		}
	}
	return !limit.Reached, nil
}

// normalize completes events as the tail does. If one can't be evaluated, it sets
// Undecodable to the reason.
func (x *Explainer) normalize(ctx context.Context, tenantID string, events []trigger.Event) error {
	for i, n := range engine.NormalizeBoardEvents(ctx, x.store, tenantID, events) {
		e := &events[i]
		unknown := trigger.CheckFeatures("the event", e.Requires)
		switch {
		case n.Err != nil:
			return n.Err
		case e.Undecodable != "":
			e.Undecodable = "the event can't be read: " + e.Undecodable
		case unknown != nil:
			e.Undecodable = unknown.Error()
		case n.Gone:
			e.Undecodable = "the event has no snapshot of the card, and the card was deleted"
		}
	}
	return nil
}

// LogEntry is one row of a subscription, with its story in one sentence.
type LogEntry struct {
	ID       string          `json:"id"`
	EventSeq int64           `json:"event_seq"`
	Kind     tracker.Kind    `json:"event_kind"`
	CardID   string          `json:"card_id"`
	Card     string          `json:"card,omitempty"`
	Title    string          `json:"title,omitempty" doc:"the card's title at the event"`
	Changed  string          `json:"changed,omitempty" doc:"in a trigger's log: what its action has changed, while the event is kept"`
	Created  *CreatedCard    `json:"created,omitempty" doc:"with changed: the card that an action without a card has created"`
	Write    *WriteResult    `json:"write,omitempty" doc:"with changed: whether that has reached the card's tracker"`
	Undone   string          `json:"undone,omitempty" enum:"undone,partly undone" doc:"set if an undo has reverted the change. changed then begins with these words"`
	Refused  bool            `json:"refused,omitempty" doc:"the card's application didn't store some fields of the change. changed then ends by naming them"`
	Answer   Answer          `json:"answer"`
	Sentence string          `json:"sentence"`
	Short    string          `json:"short,omitempty" doc:"the answer in a few words"`
	State    trigger.State   `json:"state"`
	Outcome  trigger.Outcome `json:"outcome,omitempty"`
	Reason   trigger.Reason  `json:"reason,omitempty"`
	RunID    string          `json:"run_id,omitempty"`
	Attempts int             `json:"attempts"`
	WaitsFor *trigger.Wait   `json:"waits_for,omitempty" doc:"what the launch waits for, unless its reason says so"`
	// LastError is the error of the latest attempt that failed.
	LastError string `json:"last_error,omitempty"`
	// Decided is the latest decision of an operator about the row.
	Decided   *Decided  `json:"decided,omitempty"`
	CreatedAt time.Time `json:"created_at"`
	UpdatedAt time.Time `json:"updated_at"`

	Undelivered bool `json:"undelivered,omitempty" doc:"the card was deleted or imported before the change reached its application. changed then ends by saying so"`

	// createdID is the id of the card that an applied action without a card may have created.
	createdID string
}

// Decided is an operator's decision about a row.
type Decided struct {
	Action trigger.Action `json:"action"`
	By     string         `json:"by"`
	Note   string         `json:"note,omitempty"`
	At     time.Time      `json:"at"`
	ByName string         `json:"by_name,omitempty" doc:"the name that an application has declared for that person"`
}

// LatestDecision returns the latest decision of an operator about a row, or nil.
func LatestDecision(row *trigger.Effect) *Decided {
	if len(row.History) == 0 {
		return nil
	}
	h := row.History[len(row.History)-1]
	decided := &Decided{Action: h.Action, By: h.By, Note: h.Note, At: h.At}
	if name := wording.WhoOn(h.By, display.On(row.Event.Names, row.Event.BoardID)); name != wording.Who(h.By) {
		decided.ByName = name
	}
	return decided
}

// logEntry describes a row after NameWaits. sub may have changed since it created the row.
func logEntry(row *trigger.Effect, sub *trigger.Subscription) LogEntry {
	e := LogEntry{
		ID: row.ID, EventSeq: row.EventSeq, Kind: row.Event.Kind, CardID: row.CardID, Card: row.Event.Card, State: row.State, Outcome: row.Outcome, Reason: row.Reason,
		Title: row.Title(), RunID: row.RunID, Attempts: row.Attempts, CreatedAt: row.CreatedAt, UpdatedAt: row.UpdatedAt,
		LastError: wording.LastError(row.Errors).Text(), Decided: LatestDecision(row), WaitsFor: row.WaitsFor,
	}
	if row.CardID == "" && row.Outcome.Changed() {
		e.createdID = row.CreatedID()
	}
	text := wording.Explain(row, sub)
	e.Answer = Answer(text.Answer)
	if wording.Retrying(row) && e.Answer == AnswerWaits {
		e.Answer = AnswerRetrying
	} else if wording.WaitOf(row).Code == wording.WaitLabel { // as released
		e.Answer = AnswerPending
	}
	e.Short = text.Text
	e.Sentence = wording.Capital(eventText(&row.Event)) + " fired the trigger. " + text.Sentences()
	return e
}

// eventText describes an event: "event 7 (card.labeled by mona)".
func eventText(e *trigger.Event) string {
	what := "a change"
	if e.Seq > 0 {
		what = fmt.Sprintf("event %d", e.Seq)
	}
	if e.Kind == "" {
		return what
	}
	return fmt.Sprintf("%s (%s by %s)", what, e.Kind, actorText(actorOf(e)))
}

func actorText(a tracker.Actor) string {
	if a.Kind == tracker.ActorBot {
		return "the bot " + cmp.Or(a.Name, a.ID)
	}
	if a.Kind == tracker.ActorSystem && a.Name != "" && a.Name == tracker.NameOf(a.ID) {
		if a.Via != "" {
			return "the hook " + a.Name
		}
		return "the trigger " + a.Name
	}
	return cmp.Or(a.Name, a.ID, "an unknown actor")
}
