package trigger

import (
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// Source is the kind of emitter that an event came from. An event's EID begins
// with it, so that two sources never produce the same id (E5, own ids).
type Source string

// The sources.
const (
	SourceBoard Source = "board"
	// SourceCustom events change no card. InfoOf tells the source of each kind.
	SourceCustom Source = "custom"
	// SourceExternal events are the custom events that other systems send. They change no card.
	SourceExternal Source = "external"
	// SourceVoid events fill seqs that no event will take. They match nothing.
	SourceVoid Source = "void"
)

// Event is one entry of a tenant's log.
type Event struct {
	TenantID           string `json:"tenant_id"`
	Seq                int64  `json:"seq"`
	Source             Source `json:"source"`
	tracker.BoardEvent `bson:",inline"`
	// Fires is set if the event fires one subscription alone, whatever that asks for. It is the
	// subscription's id.
	Fires string `json:"fires,omitempty"`
	// StartedAt is set on an event of KindTimerStarted whose timer does not count from the event's own time.
	StartedAt time.Time `json:"started_at,omitempty,omitzero"`
	// LoggedAt is when the event entered the log. The store sets it, in database
	// time; retention counts from it.
	LoggedAt time.Time `json:"logged_at,omitempty,omitzero"`
	// Payload is the raw JSON of an event of SourceCustom (E6, size limits).
	Payload string `json:"payload,omitempty"`
	// Data and CardRef are the data and the card of a CustomEvent, as they were sent. With a Webhook,
	// Data is its payload.
	Data    json.RawMessage `json:"data,omitempty"`
	CardRef string          `json:"card_ref,omitempty"`
	// LateComment is the comment of a custom event that had no card on arrival. It is added once an earlier
	// event's action has created the card.
	LateComment string `json:"late_comment,omitempty"`
	// Problem is set on the events of ProblemKinds.
	Problem *ProblemReport `json:"problem,omitempty"`
	// Commanded is not stored. It is the command of the subscription for which Effect.EventFor has returned the event.
	Commanded string `json:"-"`
	// PagesURL is not stored. It is the address of the web UI, from which expressions get a local card's URL.
	PagesURL string `json:"-"`
	// CurrentBoard is not stored. It is the card's board, from which expressions get card.column_name.
	CurrentBoard *tracker.Board `json:"-"`
	// Names is not stored. Texts for people get their display names from it. If it is nil, they have ids.
	Names tracker.NameSource `json:"-"`
	// Undecodable is the error if the stored event can't be read. Then only tenant
	// and seq are set.
	Undecodable string `json:"-"`
	// Requires names features that a replica must know to handle the event. A
	// replica that lacks one leaves the tenant to newer ones.
	Requires []string `json:"requires,omitempty"`
}

// ID returns the event's id, "<tenant>/<seq, 12 digits>".
func (e *Event) ID() string { return EventID(e.TenantID, e.Seq) }

// ResetUndoDepth removes the depth that tracker.BoardEvent.MarkUndo gives to a pending event. Other events stay as they are.
func (e *Event) ResetUndoDepth() {
	if e.IsUndo() {
		e.Cause.Depth = 0
	}
}

// EventID returns the id of the event at a seq of a tenant's log.
func EventID(tenantID string, seq int64) string { return fmt.Sprintf("%s/%012d", tenantID, seq) }

// VoidEvent returns the event that fills a seq which no other event will take
// (T3, holes).
func VoidEvent(tenantID string, seq int64) Event {
	return Event{TenantID: tenantID, Seq: seq, Source: SourceVoid, BoardEvent: tracker.BoardEvent{EID: fmt.Sprintf("void:%d", seq)}}
}

// EffectReport is the payload of an event that reports a row, as the row was when
// it failed.
type EffectReport struct {
	Effect       string     `json:"effect"`
	Kind         EffectKind `json:"kind"`
	State        State      `json:"state"`
	Reason       Reason     `json:"reason,omitempty"`
	Subscription string     `json:"subscription,omitempty"`
	Bot          string     `json:"bot,omitempty"`
	Projection   string     `json:"projection,omitempty"`
	Hook         string     `json:"hook,omitempty"`
	EventSeq     int64      `json:"event_seq"`
	Attempts     int        `json:"attempts"`
	Generation   int        `json:"generation"`
	// Error is the row's latest, or why the run failed. It contains no secrets.
	Error string `json:"error,omitempty"`
	// RunID, Text and URL are what the bot said about its run.
	RunID string `json:"run_id,omitempty"`
	Text  string `json:"text,omitempty"`
	URL   string `json:"url,omitempty"`
}

// ReportPrefix begins the ids of the events of a kind that triggerd appends about rows and bots.
func ReportPrefix(k tracker.Kind) string { return string(SourceCustom) + ":" + string(k) + ":" }

// ReportedRow returns the id of the row that an event with the eid reports; "" if
// it reports none.
func ReportedRow(eid string) string {
	for _, k := range EffectKinds() {
		if rest, ok := strings.CutPrefix(eid, ReportPrefix(k)); ok {
			return rest[:max(strings.LastIndexByte(rest, ':'), 0)]
		}
	}
	return ""
}

// Head is the position of a tenant's log: what was written, and what was read.
type Head struct {
	TenantID string `json:"tenant_id"`
	// Seq is the highest seq given out. Cursor is the highest seq up to which all
	// events were matched and their rows written.
	Seq    int64 `json:"seq"`
	Cursor int64 `json:"cursor"`
	// Dirty is Seq > Cursor. It is stored so that an index finds the tenants that
	// have work.
	Dirty bool `json:"dirty"`
	// DrainAfter is when the tail may next read the log: since when the head is
	// dirty, or, after an error, when to try again.
	DrainAfter time.Time `json:"drain_after,omitempty,omitzero"`
	// A hole is a seq that was given out and has no event yet: its emitter is slow
	// or dead. All holes up to HoleUpTo are filled with voids when the patience is
	// over, counted from HoleSince (T3, holes).
	HoleUpTo  int64     `json:"hole_up_to,omitempty"`
	HoleSince time.Time `json:"hole_since,omitempty,omitzero"`
	// PatienceMS is how long to wait for slow emitters, if one lost its seq to a
	// void before.
	PatienceMS int64 `json:"patience_ms,omitempty"`
	// CardNumber is the latest number that a card got (CardNumbersTake).
	CardNumber int64 `json:"card_number,omitempty"`
	// Poison counts failures of the event after the cursor (T5, poison events).
	Poison PoisonWatch `json:"poison,omitempty,omitzero"`
	// MemberUsage counts the runs of the tenant's members. Metered is not stored: HeadUpdate adds it to that count.
	MemberUsage *MemberUsage `json:"member_usage,omitempty"`
	Metered     *MemberUsage `json:"-"`
}

// PoisonWatch counts the failed attempts to match one event.
type PoisonWatch struct {
	Seq   int64     `json:"seq"`
	Tries int       `json:"tries"`
	Since time.Time `json:"since"`
}

// Lifted is what HeadLift did.
type Lifted struct {
	// Created is set if there was no head, Log if the log has events.
	Created, Log bool
	// From and To are Head.Seq before and after.
	From, To int64
}

// How long the tail waits for the event of a hole (T3, holes).
const (
	HoleWaitDefault = 3 * time.Second
	// PatienceMax is the timeout of a database operation: no insert takes longer.
	PatienceMax = StoreTimeoutDefault
)

// LiftHead returns the head that a tenant should have, for example after a restore from
// a backup (T4, restored heads). It gets the present head (nil if there is none), the
// lowest and highest seq in the log (0 if the log is empty), and the highest seq that
// rows or subscriptions mention.
//
// Seq becomes the highest of all, so that no seq is given out twice. The cursor of
// a new head is just below the oldest event. If the log is empty and no insert is
// under way, the cursor moves with Seq, since there is nothing to read. Otherwise
// it stays, and missing events are holes.
func LiftHead(have *Head, tenantID string, lowest, highest, known int64) Head {
	var h Head
	if have == nil {
		h = Head{TenantID: tenantID, Seq: max(known, highest), Cursor: max(lowest-1, 0)}
		if highest == 0 {
			h.Cursor = h.Seq
		}
	} else {
		h = *have
		h.Seq = max(h.Seq, h.Cursor, highest, known)
		if highest == 0 && have.Seq <= have.Cursor {
			h.Cursor = h.Seq
		}
	}
	h.Dirty = h.Seq > h.Cursor
	return h
}
