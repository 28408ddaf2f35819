package slacktest

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	"time"

	"github.com/stretchr/testify/require"
)

const (
	// VerificationToken is in each payload.
	VerificationToken = "verification-token"

	// retriesMax is how often Slack repeats an event. It repeats no command.
	retriesMax = 3
)

// Delivery is an event or a slash command on its way to the app.
type Delivery struct {
	slack    *Slack
	payload  json.RawMessage
	command  bool
	attempts int
	acked    chan struct{}
	response string
}

// Event sends an event of the user U1 in the channel C1. fields are its other JSON fields, without braces.
func (s *Slack) Event(id, fields string) *Delivery {
	const payload = `{"token":%q,"team_id":"T1","api_app_id":"A0TEST","type":"event_callback","event_id":%q,"event":{"channel":"C1","user":"U1",%s},` +
		`"authorizations":[{"team_id":"T1","user_id":"UAPP","is_bot":true}],"is_ext_shared_channel":false}`
	return s.deliver(&Delivery{payload: fmt.Appendf(nil, payload, VerificationToken, id, fields)})
}

// Command sends a slash command of the user U1.
func (s *Slack) Command(command, text string) *Delivery {
	payload, err := json.Marshal(map[string]string{
		"token": VerificationToken, "team_id": "T1", "channel_id": "C1", "user_id": "U1", "command": command, "text": text, "trigger_id": rand.Text(),
	})
	require.NoError(s.t, err)
	return s.deliver(&Delivery{payload: payload, command: true})
}

func (s *Slack) deliver(d *Delivery) *Delivery {
	s.mu.Lock()
	defer s.mu.Unlock()
	d.slack = s
	d.acked = make(chan struct{})
	s.deliveries = append(s.deliveries, d)
	s.attempt(d)
	return d
}

// attempt sends a delivery in a new envelope, to each connection in turn. Without one, the attempt is lost.
func (s *Slack) attempt(d *Delivery) {
	id := rand.Text()
	s.envelopes[id] = d
	envelope := object{"envelope_id": id, "type": "slash_commands", "payload": d.payload, "accepts_response_payload": d.command}
	if !d.command {
		envelope["type"] = "events_api"
		envelope["retry_attempt"] = d.attempts
		envelope["retry_reason"] = ""
		if d.attempts > 0 {
			envelope["retry_reason"] = "timeout"
		}
	}
	d.attempts++
	if s.sent++; len(s.connections) > 0 && !s.off {
		s.connections[s.sent%len(s.connections)].send(envelope)
	}
}

// Retry repeats the events that were not acknowledged, each at most three times in all.
func (s *Slack) Retry() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, d := range s.deliveries {
		if !d.command && !d.Acked() && d.attempts <= retriesMax {
			s.attempt(d)
		}
	}
}

func (s *Slack) acknowledge(envelopeID string, response json.RawMessage) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if d := s.envelopes[envelopeID]; d == nil {
		s.t.Errorf("the app has acknowledged the unknown envelope %q", envelopeID)
	} else if !d.Acked() {
		d.response = string(response)
		close(d.acked)
	}
}

// Acked reports whether the app has acknowledged the delivery.
func (d *Delivery) Acked() bool {
	select {
	case <-d.acked:
		return true
	default:
		return false
	}
}

// Await waits for the acknowledgement, and returns its payload.
func (d *Delivery) Await() string {
	d.slack.t.Helper()
	select {
	case <-d.acked:
	case <-time.After(awaitMax):
		require.FailNow(d.slack.t, "not acknowledged", "%.300s", d.payload)
	}
	return d.response
}
