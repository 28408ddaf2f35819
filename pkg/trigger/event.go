package trigger

import (
	"encoding/json"
	"fmt"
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
	// LoggedAt is when the event entered the log. The store sets it, in database
	// time; retention counts from it.
	LoggedAt time.Time `json:"logged_at,omitempty,omitzero"`
	// Payload is the raw JSON of an event of SourceCustom (E6, size limits).
	Payload string `json:"payload,omitempty"`
	// Data and CardRef are the data and the card of a CustomEvent, as they were sent.
	Data    json.RawMessage `json:"data,omitempty"`
	CardRef string          `json:"card_ref,omitempty"`
	// LateComment is the comment of a custom event that had no card on arrival. It is added once an earlier
	// event's action has created the card.
	LateComment string `json:"late_comment,omitempty"`
	// Undecodable is the error if the stored event can't be read. Then only tenant
	// and seq are set.
	Undecodable string `json:"-"`
	// Requires names features that a replica must know to handle the event. A
	// replica that lacks one leaves the tenant to newer ones.
	Requires []string `json:"requires,omitempty"`
}

// ID returns the event's id, "<tenant>/<seq, 12 digits>".
func (e *Event) ID() string { return EventID(e.TenantID, e.Seq) }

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
