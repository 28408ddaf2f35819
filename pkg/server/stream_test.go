package server

import (
	"bufio"
	"encoding/json"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// message is a server-sent event.
type message struct{ id, event, data string }

// stream reads acme's stream. Messages is closed when that ends.
func (b *bundle) stream(t *testing.T, token, query, lastID string) (messages chan message) {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, b.URL+"/v1/tenants/acme/events/stream"+query, http.NoBody)
	require.NoError(t, err)
	req.Header.Set("Authorization", "Bearer "+token)
	if lastID != "" {
		req.Header.Set("Last-Event-ID", lastID)
	}
	resp, err := b.Client.Do(req) //nolint:bodyclose // closed by the goroutine
	require.NoError(t, err)
	require.Equal(t, http.StatusOK, resp.StatusCode)
	require.Equal(t, "text/event-stream", resp.Header.Get("Content-Type"))
	messages = make(chan message, 100)
	go func() {
		defer close(messages)
		defer func() { _ = resp.Body.Close() }()
		var m message
		for lines := bufio.NewScanner(resp.Body); lines.Scan(); {
			name, value, _ := strings.Cut(lines.Text(), ": ")
			switch name {
			case "id":
				m.id = value
			case "event":
				m.event = value
			case "data":
				m.data = value
			case "":
				if m.data != "" {
					messages <- m
				}
				m = message{}
			}
		}
	}()
	return messages
}

// A stream tells the card's change and how its launch goes. One that is opened again goes on after
// the last event.
func TestStream(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		b := build(t).startVirtual(t)
		b.Subscribe(t)
		viewer := b.token(t, "acme")
		all := b.stream(t, viewer, "?after=0", "")
		require.Equal(t, "accepted", b.deliver(t, delivery{body: servertest.Payload(t, "issues.opened")}).hook(t).Status)
		first := servertest.Recv(t, all)
		require.Equal(t, []string{"1", "event"}, []string{first.id, first.event})
		var event trigger.Event
		require.NoError(t, json.Unmarshal([]byte(first.data), &event))
		require.Equal(t, tracker.KindCreated, event.Kind)
		for effect := (api.Effect{}); effect.State != trigger.StateDone; {
			m := servertest.Recv(t, all)
			require.Equal(t, []string{"", "effect"}, []string{m.id, m.event})
			require.NoError(t, json.Unmarshal([]byte(m.data), &effect))
			require.Equal(t, "greet", effect.Subscription)
		}
		other := servertest.Changed(t, "issues.opened", map[string]any{"issue.number": 2})
		require.Equal(t, "accepted", b.deliver(t, delivery{body: other}).hook(t).Status)
		second := func(messages chan message) {
			next := servertest.Recv(t, messages)
			for next.event == "effect" {
				next = servertest.Recv(t, messages)
			}
			require.Equal(t, "2", next.id)
		}
		second(all)
		second(b.stream(t, viewer, "?after=0", "1"))

		// It ends when the replica stops, which does not wait for readers (W10, clean stop).
		at := time.Now()
		b.server.Stop()
		require.Less(t, time.Since(at), soon)
		for range all {
			continue // until it is closed
		}
	})
}

// The server's timeouts don't cut a stream.
func TestStreamOutlivesTimeouts(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		b := build(t)
		b.server.http.ReadTimeout, b.server.http.WriteTimeout = 100*time.Millisecond, 100*time.Millisecond
		b.startVirtual(t)
		all := b.stream(t, b.token(t, "acme"), "", "")
		time.Sleep(300 * time.Millisecond) // it is the passing time that would cut it
		require.Equal(t, "accepted", b.deliver(t, delivery{body: servertest.Payload(t, "issues.opened")}).hook(t).Status)
		require.Equal(t, "1", servertest.Recv(t, all).id)
	})
}

func TestStreamsOfATokenAreLimited(t *testing.T) {
	t.Parallel()
	b := start(t)
	viewer := b.token(t, "acme")
	for range 50 {
		b.stream(t, viewer, "", "")
	}
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, b.URL+"/v1/tenants/acme/events/stream", http.NoBody)
	require.NoError(t, err)
	req.Header.Set("Authorization", "Bearer "+viewer)
	resp, err := b.Client.Do(req)
	require.NoError(t, err)
	defer func() { _ = resp.Body.Close() }()
	require.Equal(t, http.StatusTooManyRequests, resp.StatusCode)
	require.Equal(t, "1", resp.Header.Get("Retry-After"))
	var problem struct{ Detail string }
	require.NoError(t, json.NewDecoder(resp.Body).Decode(&problem))
	require.Contains(t, problem.Detail, "at most 50")
}
