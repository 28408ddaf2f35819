package trigger

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// Limits of a custom event.
const (
	// EventDataMaxBytes limits the data, without its insignificant whitespace.
	EventDataMaxBytes = 128 << 10
	eventDataDepthMax = 64
	eventIDMaxBytes   = 255
	kindMaxBytes      = 100
)

// ErrEventIDReused says that an earlier custom event has the same id and other content.
var ErrEventIDReused = errors.New("the id was already used for an event with another kind, card or data: give each event its own id")

// ErrEventUnwanted says that an event was not stored, because nothing would use it.
var ErrEventUnwanted = errors.New("it concerns no card, and no enabled trigger names its kind")

// CustomEvent is an event that another system sends (docs/events.md).
type CustomEvent struct {
	ID   string          `json:"id" doc:"the sender's id of the event, up to 255 bytes. An event counts once, however often it is sent"`
	Kind tracker.Kind    `json:"kind" doc:"a prefix of your own, a dot and a name, such as ci.failed"`
	Card string          `json:"card,omitempty" doc:"the card that the event is about: its name, its id or one of its links"`
	Data json.RawMessage `json:"data,omitempty" format:"verbatim" doc:"any JSON value of up to 128 KiB; by default an empty object"`
}

// SentEvent is the result of sending a CustomEvent.
type SentEvent struct {
	Seq       int64  `json:"seq" doc:"the event's number in the tenant's log"`
	Duplicate bool   `json:"duplicate" doc:"the event was sent before, and fires nothing again"`
	CardID    string `json:"card_id,omitempty"`
	Card      string `json:"card,omitempty" doc:"the name of the event's card"`
}

// Normalize removes insignificant whitespace, and returns a *tracker.FieldError if the event is invalid.
func (c *CustomEvent) Normalize() error {
	c.Card = strings.TrimSpace(c.Card)
	switch {
	case strings.TrimSpace(c.ID) == "" || len(c.ID) > eventIDMaxBytes || !isLine(c.ID):
		return tracker.Fieldf("id", "must be one line of 1 to %d bytes", eventIDMaxBytes)
	case len(c.Card) > tracker.CardTextMaxBytes || !isLine(c.Card):
		return tracker.Fieldf("card", "must be one line of at most %d bytes", tracker.CardTextMaxBytes)
	case !IsCustomKind(c.Kind):
		return tracker.Fieldf("kind", "%s", CustomKindRule(c.Kind))
	case len(c.Data) == 0:
		c.Data = json.RawMessage("{}")
	}
	data, err := compactData(c.Data)
	if err == nil {
		c.Data = data
	}
	return err
}

// compactData returns an event's data without insignificant whitespace, also if it exceeds a limit.
func compactData(raw []byte) ([]byte, error) {
	var data bytes.Buffer
	switch err := json.Compact(&data, raw); {
	case err != nil || !utf8.Valid(raw):
		return nil, tracker.Fieldf("data", "must be valid JSON in UTF-8")
	case data.Len() > EventDataMaxBytes:
		return data.Bytes(), tracker.Fieldf("data", "must have at most %d bytes", EventDataMaxBytes)
	case depthOf(data.Bytes()) > eventDataDepthMax:
		return data.Bytes(), tracker.Fieldf("data", "must not have more than %d nested levels", eventDataDepthMax)
	}
	return data.Bytes(), nil
}

func isLine(text string) bool {
	return utf8.ValidString(text) && !strings.ContainsFunc(text, unicode.IsControl)
}

// depthOf returns how deep the objects and lists of valid JSON nest.
func depthOf(data []byte) (deepest int) {
	dec := json.NewDecoder(bytes.NewReader(data))
	dec.UseNumber()
	for depth := 0; ; deepest = max(deepest, depth) {
		token, err := dec.Token()
		switch {
		case err != nil:
			return deepest
		case token == json.Delim('{') || token == json.Delim('['):
			depth++
		case token == json.Delim('}') || token == json.Delim(']'):
			depth--
		}
	}
}

// Repeats reports whether a stored event has the same content. The order of keys and the escapes in
// strings may differ, because a sender may encode each attempt anew.
func (c *CustomEvent) Repeats(e *Event) bool {
	sent, _ := decodeJSON(c.Data)
	stored, _ := decodeJSON(e.Data)
	return c.Kind == e.Kind && c.Card == e.CardRef && reflect.DeepEqual(sent, stored)
}

var customKindForm = lazyregexp.MustCompile(`^[a-z][a-z0-9_-]*(\.[A-Za-z0-9_-]+)+$`)

// IsCustomKind reports whether custom events may have the kind.
func IsCustomKind(k tracker.Kind) bool {
	return !isReserved(k) && len(k) <= kindMaxBytes && customKindForm.MatchString(string(k))
}

// CustomKindRule says why a kind is not that of a custom event.
func CustomKindRule(k tracker.Kind) string {
	if isReserved(k) {
		return fmt.Sprintf("the prefix %s. is reserved for triggerd's own events", prefixOf(k))
	}
	return fmt.Sprintf("a custom kind is a lower-case prefix, a dot and a name, such as ci.failed, of at most %d letters, digits, - and _", kindMaxBytes)
}

func prefixOf(k tracker.Kind) string {
	prefix, _, _ := strings.Cut(string(k), ".")
	return prefix
}

// isReserved reports whether a kind has the prefix of one of triggerd's own, or a likely misspelling of it.
func isReserved(k tracker.Kind) bool {
	prefix := prefixOf(k)
	for i := range eventKinds {
		if slices.ContainsFunc(eventKinds[i].kinds, func(own tracker.Kind) bool { return prefixOf(own) == prefix }) {
			return true
		}
	}
	return slices.Contains([]string{"cards", "runs", "launch", "triggerd"}, prefix)
}
