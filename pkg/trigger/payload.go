package trigger

import (
	"bytes"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/pkg/tracker"
)

const (
	// payloadMaxBytes limits a payload with its whitespace.
	payloadMaxBytes = 4 * EventDataMaxBytes
	// payloadSecretMinBytes is the shortest secret that is searched for. A shorter one may be a word.
	payloadSecretMinBytes = 8
)

// NewWebhook returns the webhook for the events that a request's body causes. It lacks the payload if that
// exceeds the limits of a custom event's data, or has one of the connection's secrets.
func NewWebhook(body []byte, secrets ...[]byte) *tracker.Webhook {
	if len(body) > payloadMaxBytes {
		return &tracker.Webhook{Omitted: tracker.OmittedTooLarge}
	}
	inBody := func(secret []byte) bool { return len(secret) >= payloadSecretMinBytes && bytes.Contains(body, secret) }
	switch compact, err := compactData(body); {
	case len(compact) > EventDataMaxBytes:
		return &tracker.Webhook{Omitted: tracker.OmittedTooLarge}
	case err != nil:
		return &tracker.Webhook{Omitted: tracker.OmittedInvalid}
	case slices.ContainsFunc(secrets, inBody):
		return &tracker.Webhook{Omitted: tracker.OmittedSecret}
	}
	return &tracker.Webhook{Payload: bytes.Clone(body)}
}

// OmissionText says why a payload was left out.
func OmissionText(o tracker.Omission) string {
	switch o {
	case tracker.OmittedTooLarge:
		return fmt.Sprintf("the payload exceeds %d KiB, or %d KiB with its whitespace", EventDataMaxBytes>>10, payloadMaxBytes>>10)
	case tracker.OmittedInvalid:
		return fmt.Sprintf("the payload is not UTF-8, or has more than %d nested levels", eventDataDepthMax)
	case tracker.OmittedSecret:
		return "the payload contains the connection's secret"
	case tracker.OmittedOutdated:
		return "the payload has another title or body than the approved one"
	case tracker.OmittedRestricted:
		return "the payload has text that the tracker shows only to some people"
	}
	return "the payload was left out"
}

// MovePayload makes the payload of the event's webhook its data.
func (e *Event) MovePayload() {
	if e.Webhook == nil || e.Webhook.Payload == nil {
		return
	}
	w := *e.Webhook // the card's pending event has the same one
	e.Data = w.Payload
	w.Payload = nil
	e.Webhook = &w
}

// WhyNoData says why the event has no data; "" if it has.
func (e *Event) WhyNoData() string {
	switch {
	case len(e.Data) > 0:
		return ""
	case e.Webhook != nil:
		return OmissionText(e.Webhook.Omitted)
	case strings.HasPrefix(e.Actor.Via, "hook:"):
		return "polling found the change before its webhook, or the connection does not have payload: true"
	}
	return "no webhook caused it"
}

// EventFor returns the row's event for the subscription's launch or action. An approval covers the card's text
// and no other, so a payload with an outsider's other text is left out (W15, outsiders). card may be nil.
func (e *Effect) EventFor(s *Subscription, card *tracker.Card) *Event {
	seen := &e.Event
	if s != nil {
		seen = seen.forCommand(s.On.Command)
	}
	w := e.Event.Webhook
	if w == nil || w.Omitted != "" || card == nil || card.TextAuthor().IsZero() || s.OutsidersPolicy("") == OutsidersAllow || e.Event.Decides() {
		return seen
	}
	if e.Approval() == nil && len(card.Approvals) == 0 || w.Text == tracker.TextDigest(card.Title, card.Body) {
		return seen
	}
	event := *seen
	event.Data = nil
	event.Webhook = &tracker.Webhook{Omitted: tracker.OmittedOutdated}
	return &event
}

// PayloadField returns the first field of the subscription that reads event.data; "" if there is none, or if
// the subscription names a custom kind.
func (s *Subscription) PayloadField() string {
	if slices.ContainsFunc(s.On.Kinds, IsCustomKind) {
		return ""
	}
	return s.fieldReading("event.data")
}

// JSON encodes the body. A tracker's payload keeps its bytes.
func (b *LaunchBody) JSON() (string, error) {
	if b.Event.Webhook == nil {
		return EncodeJSON(b)
	}
	body := *b
	body.Event.Webhook = &tracker.Webhook{Omitted: b.Event.Webhook.Omitted}
	return EncodeVerbatim(&body, &body.Event.Data)
}

// EncodeVerbatim is EncodeJSON for a value with parts whose whitespace must stay, which an encoder removes.
// The parts point into the value, and are changed during the call.
func EncodeVerbatim(value any, parts ...*json.RawMessage) (string, error) {
	var pairs []string
	for _, part := range parts {
		if raw := *part; json.Valid(raw) {
			mark := `"` + rand.Text() + `"`
			pairs = append(pairs, mark, string(raw))
			*part = json.RawMessage(mark)
			defer func() { *part = raw }()
		}
	}
	text, err := EncodeJSON(value)
	return strings.NewReplacer(pairs...).Replace(text), err
}
