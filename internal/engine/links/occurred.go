package links

import (
	"encoding/json"
	"time"
)

// A number between these, of the years 2001 to 2286, is taken for a Unix time in seconds.
const (
	unixMin = 1e9
	unixMax = 1e10
)

// occurredAt returns when the event happened at its source; zero if that is unknown. Standard Webhooks have it
// in the field timestamp, and Slack's events in event_time.
func (p *SendParams) occurredAt() time.Time {
	if !p.OccurredAt.IsZero() {
		return p.OccurredAt
	}
	var data struct {
		Timestamp json.RawMessage `json:"timestamp"`
		EventTime json.RawMessage `json:"event_time"`
	}
	_ = json.Unmarshal(p.Event.Data, &data) // it need not be an object
	for _, value := range []json.RawMessage{data.Timestamp, data.EventTime} {
		if seconds := unixSeconds(value); seconds >= unixMin && seconds < unixMax {
			return time.Unix(int64(seconds), 0).UTC()
		}
	}
	return time.Time{}
}

// unixSeconds reads a time in RFC 3339, or in Unix seconds or milliseconds. It returns 0 for any other value.
func unixSeconds(value json.RawMessage) float64 {
	var number float64
	var at time.Time
	switch {
	case json.Unmarshal(value, &at) == nil:
		return float64(at.Unix())
	case json.Unmarshal(value, &number) != nil:
		return 0
	case number >= unixMax:
		return number / 1000
	}
	return number
}
