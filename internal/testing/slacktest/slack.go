// Package slacktest is a stand-in for Slack's Socket Mode. It follows Slack's documentation, and Slack's own
// client can use it. Time is the test's: it retries events and refreshes connections only when told to.
package slacktest

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/coder/websocket"
	"github.com/coder/websocket/wsjson"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/wait"
)

const (
	// Token is a valid app-level token.
	Token = "xapp-1-A0TEST-1-f1rst" //nolint:gosec // only the stand-in accepts it
	// TicketPrefix begins the ticket in each URL of a WebSocket.
	TicketPrefix = "t1cket"
	// ConnectionsMax is how many connections an app can have.
	ConnectionsMax = 10

	pingEvery = 10 * time.Second
	awaitMax  = wait.Deadline
	// pongTimeout outlasts the wait of a test, so that a client has to notice a dead connection itself.
	pongTimeout = 2 * wait.Deadline
)

// Slack is one app in one workspace.
type Slack struct {
	// URL stands for https://slack.com.
	URL string

	t       testing.TB
	serving sync.WaitGroup

	mu          sync.Mutex
	tokens      map[string]bool   // whether each is still valid
	tickets     map[string]string // the token of each unused one
	connections []*connection     // oldest first
	opens       []time.Time
	off         bool
	retryAfter  int // for the next call
	deliveries  []*Delivery
	envelopes   map[string]*Delivery // by id
	sent        int
}

type connection struct {
	ws    *websocket.Conn
	token string
	// retiring is set once its end was announced.
	retiring bool
}

// New starts a stand-in that accepts Token.
func New(t testing.TB) *Slack {
	t.Helper()
	s := &Slack{t: t, tokens: map[string]bool{Token: true}, tickets: make(map[string]string), envelopes: make(map[string]*Delivery)}
	mux := http.NewServeMux()
	mux.HandleFunc("POST /api/apps.connections.open", s.open)
	mux.HandleFunc("GET /link/", s.link)
	server := httptest.NewServer(mux)
	s.URL = server.URL
	t.Cleanup(func() {
		server.Close()
		s.drop(func(*connection) bool { return true })
		s.serving.Wait()
	})
	return s
}

type object = map[string]any

// open is apps.connections.open. As at Slack, an error has the status 200.
func (s *Slack) open(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.opens = append(s.opens, time.Now())
	w.Header().Set("Content-Type", "application/json")
	response := object{"ok": false}
	token, hasToken := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer ")
	switch valid, known := s.tokens[token]; {
	case s.retryAfter > 0:
		w.Header().Set("Retry-After", strconv.Itoa(s.retryAfter))
		w.WriteHeader(http.StatusTooManyRequests)
		s.retryAfter = 0
		response["error"] = "ratelimited"
	case !hasToken:
		response["error"] = "not_authed"
	case strings.HasPrefix(token, "xoxb-"):
		response["error"] = "not_allowed_token_type"
	case !known:
		response["error"] = "invalid_auth"
	case !valid:
		response["error"] = "token_revoked"
	default:
		ticket := TicketPrefix + rand.Text()
		s.tickets[ticket] = token
		response = object{"ok": true, "url": "ws://" + r.Host + "/link/?ticket=" + ticket + "&app_id=A0TEST"}
		if s.off {
			response["response_metadata"] = object{"messages": []string{"[WARN] Socket Mode is not turned on."}}
		}
	}
	_ = json.NewEncoder(w).Encode(response) //nolint:errchkjson // the client may be gone
}

// link serves a WebSocket. Its ticket works once.
func (s *Slack) link(w http.ResponseWriter, r *http.Request) {
	s.serving.Add(1)
	defer s.serving.Done()
	c := s.accept(w, r)
	if c == nil {
		return
	}
	defer s.drop(func(o *connection) bool { return o == c })
	ctx, cancel := context.WithCancel(context.WithoutCancel(r.Context()))
	defer cancel()
	s.serving.Go(func() { c.ping(ctx) })
	for {
		var ack struct {
			EnvelopeID string          `json:"envelope_id"`
			Payload    json.RawMessage `json:"payload"`
		}
		if wsjson.Read(ctx, c.ws, &ack) != nil {
			return
		}
		s.acknowledge(ack.EnvelopeID, ack.Payload)
	}
}

// accept returns nil if it has rejected the connection.
func (s *Slack) accept(w http.ResponseWriter, r *http.Request) *connection {
	s.mu.Lock()
	defer s.mu.Unlock()
	ticket := r.URL.Query().Get("ticket")
	token, ok := s.tickets[ticket]
	if delete(s.tickets, ticket); !ok {
		w.WriteHeader(http.StatusUnauthorized)
		return nil
	}
	ws, err := websocket.Accept(w, r, nil)
	if err != nil {
		return nil
	}
	c := &connection{ws: ws, token: token}
	if len(s.connections) >= ConnectionsMax {
		c.disconnect("too_many_websockets")
		_ = ws.CloseNow()
		return nil
	}
	s.connections = append(s.connections, c)
	c.send(object{"type": "hello", "num_connections": len(s.connections), "connection_info": object{"app_id": "A0TEST"}, "debug_info": object{"approximate_connection_time": 3600}})
	return c
}

// ping closes a connection that does not respond.
func (c *connection) ping(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(pingEvery):
		}
		limited, cancel := context.WithTimeout(ctx, pongTimeout)
		if c.ws.Ping(limited) != nil {
			_ = c.ws.CloseNow()
		}
		cancel()
	}
}

// send loses the message if the connection is broken.
func (c *connection) send(message object) {
	ctx, cancel := context.WithTimeout(context.Background(), awaitMax)
	defer cancel()
	_ = wsjson.Write(ctx, c.ws, message)
}

func (c *connection) disconnect(reason string) {
	c.send(object{"type": "disconnect", "reason": reason, "debug_info": object{"host": "applink-1"}})
}

// drop closes the connections for which selects, which is called under the lock, returns true.
func (s *Slack) drop(selects func(*connection) bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.connections = slices.DeleteFunc(s.connections, func(c *connection) bool {
		selected := selects(c)
		if selected {
			_ = c.ws.CloseNow()
		}
		return selected
	})
}

// Await waits until the app has exactly n connections.
func (s *Slack) Await(n int) {
	s.t.Helper()
	require.Eventually(s.t, func() bool {
		s.mu.Lock()
		defer s.mu.Unlock()
		return len(s.connections) == n
	}, awaitMax, 5*time.Millisecond, "the app does not get %d connections", n)
}

// Opens returns the times of the calls of apps.connections.open.
func (s *Slack) Opens() []time.Time {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.opens)
}

// Warn announces the end of all connections. They still get events until Refresh.
func (s *Slack) Warn() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, c := range s.connections {
		c.retiring = true
		c.disconnect("warning")
	}
}

// Refresh closes the connections whose end was announced, or if there are none, all.
func (s *Slack) Refresh() {
	s.mu.Lock()
	warned := slices.ContainsFunc(s.connections, func(c *connection) bool { return c.retiring })
	s.mu.Unlock()
	s.drop(func(c *connection) bool {
		if c.retiring == warned {
			c.disconnect("refresh_requested")
		}
		return c.retiring == warned
	})
}

// SetToken issues a token, or revokes it and closes its connections.
func (s *Slack) SetToken(token string, valid bool) {
	s.mu.Lock()
	s.tokens[token] = valid
	s.mu.Unlock()
	s.drop(func(c *connection) bool { return !valid && c.token == token })
}

// SetSocketMode turns Socket Mode on or off. While it is off, connections can be opened but get no events.
func (s *Slack) SetSocketMode(on bool) {
	s.mu.Lock()
	s.off = !on
	s.mu.Unlock()
	s.drop(func(c *connection) bool {
		if !on {
			c.disconnect("link_disabled")
		}
		return !on
	})
}

// RateLimit rejects the next call of apps.connections.open with the status 429.
func (s *Slack) RateLimit(seconds int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.retryAfter = seconds
}
