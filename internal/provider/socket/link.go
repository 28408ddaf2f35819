package socket

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/coder/websocket"
	"github.com/coder/websocket/wsjson"

	"github.com/triggerd/triggerd/internal/base/loop"
	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/base/startstop"
	"github.com/triggerd/triggerd/internal/base/task"
	"github.com/triggerd/triggerd/internal/provider/poll"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// messageMaxBytes is above the limit of a hook's requests, so that Deliver rejects a message that was cut.
	messageMaxBytes = 2 << 20
	// helloTimeout limits the wait for the first message of a connection.
	helloTimeout = 10 * time.Second
	// replacedTimeout is how long a connection is read after Slack has announced its end, which takes about
	// 10 seconds.
	replacedTimeout = 15 * time.Second
	// waitMaxTicks is the longest wait between two attempts to connect.
	waitMaxTicks = 12
)

var errNoHello = errors.New("the connection ended before Slack's hello, and will be retried")

// link is the succession of connections with one token.
type link struct {
	*keeper
	owner, server string
	token         trigger.Sealed
	service       startstop.Service
	// problem is "" while the link is connected, and nil while an attempt has no result and none has failed.
	problem atomic.Pointer[string]
}

func startLink(ctx context.Context, k *keeper, hook *trigger.Hook) *link {
	l := &link{keeper: k, owner: hook.Owner(), server: hook.Server, token: hook.Credential}
	_ = l.service.Start(context.WithoutCancel(ctx), l.run) // a new service always starts
	return l
}

// run connects until ctx ends. It also retries a rejected token, because the cause may be fixed on Slack.
func (l *link) run(ctx context.Context) {
	var open sync.WaitGroup
	defer open.Wait()
	var wait time.Duration
	for retry.Sleep(ctx, loop.Jitter(wait)) == nil {
		began := time.Now()
		err := task.Run(nil, func() error { return l.connect(ctx, &open) })
		if err == nil && time.Since(began) > patience {
			wait = 0
			continue
		}
		wait = min(max(2*wait, l.Tick/10), waitMaxTicks*l.Tick)
		if err != nil {
			l.setProblem(poll.Message(err))
		}
		if limited, ok := errors.AsType[*trigger.LaunchError](err); ok && limited.RetryAfter > 0 {
			_ = retry.Sleep(ctx, limited.RetryAfter) // the loop checks ctx
		}
	}
}

func (l *link) setProblem(text string) {
	l.problem.Store(&text)
	l.wake.Nudge()
}

// connect opens a connection, and returns when another is needed. One that Slack is about to close still
// receives events until then, in a goroutine of open.
func (l *link) connect(ctx context.Context, open *sync.WaitGroup) error {
	ws, warning, err := l.dial(ctx)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	c := &connection{link: l, ws: ws, warning: warning, ending: make(chan error, 1)}
	open.Go(func() { task.Restart(ctx, &l.log, c.ping) })
	open.Go(func() {
		defer cancel()
		defer func() { _ = ws.CloseNow() }()
		c.end(task.Run(nil, func() error { return c.read(ctx) }))
	})
	if warning != "" { // only another attempt shows whether it still applies
		defer time.AfterFunc(waitMaxTicks*l.Tick, task.Guard(nil, func() { c.end(nil) })).Stop()
	}
	err = <-c.ending
	time.AfterFunc(replacedTimeout, cancel)
	if err == nil && warning == "" {
		l.problem.Store(nil)
	}
	return err
}

// connection is one WebSocket.
type connection struct {
	*link
	ws      *websocket.Conn
	warning string
	// ending receives why another connection is needed: nil if that is routine.
	ending   chan error
	received atomic.Int64 // counts the messages
}

func (c *connection) end(why error) {
	select {
	case c.ending <- why:
	default:
	}
}

// message is a message from Slack, or an acknowledgement.
type message struct {
	Type            string          `json:"type,omitempty"`
	Reason          string          `json:"reason,omitempty"`
	EnvelopeID      string          `json:"envelope_id"`
	Payload         json.RawMessage `json:"payload,omitempty"`
	AcceptsResponse bool            `json:"accepts_response_payload,omitempty"`
}

// read handles the messages in order until the connection ends. It returns nil if that is routine.
func (c *connection) read(ctx context.Context) error {
	lost := errNoHello
	silent := time.AfterFunc(helloTimeout, task.Guard(nil, func() { _ = c.ws.CloseNow() }))
	defer silent.Stop()
	for ctx.Err() == nil {
		text, err := c.next(ctx)
		if err != nil {
			return lost
		}
		c.received.Add(1)
		var m message
		switch {
		case len(text) == messageMaxBytes:
			c.deliver(ctx, &message{Payload: text})
		case json.Unmarshal(text, &m) != nil: // Slack's own client ignores it too
		case m.Type == "hello":
			silent.Stop()
			lost = nil
			c.setProblem(c.warning)
		case m.Type == "disconnect" && (m.Reason == "warning" || m.Reason == "refresh_requested"):
			c.end(nil)
		case m.Type == "disconnect":
			return rejection("closed the connection", m.Reason, "")
		case m.EnvelopeID != "":
			c.deliver(ctx, &m)
		}
	}
	_ = c.ws.Close(websocket.StatusGoingAway, "") // without the handshake, a reset can discard the last acknowledgement
	return lost
}

// next returns the next message, cut at messageMaxBytes.
func (c *connection) next(ctx context.Context) ([]byte, error) {
	_, r, err := c.ws.Reader(ctx)
	if err != nil {
		return nil, err
	}
	text, err := io.ReadAll(io.LimitReader(r, messageMaxBytes))
	if err == nil && len(text) == messageMaxBytes {
		_, err = io.Copy(io.Discard, r)
	}
	return text, err
}

// deliver stores an envelope's event and then acknowledges it, even if ctx ends meanwhile. Slack treats a
// missing acknowledgement like a failed request.
func (c *connection) deliver(ctx context.Context, m *message) {
	ctx = context.WithoutCancel(ctx)
	response, err := c.Deliver(ctx, c.ref, m.Payload)
	if err != nil {
		return // Deliver has recorded it
	}
	ack := message{EnvelopeID: m.EnvelopeID}
	if m.AcceptsResponse {
		ack.Payload = response
	}
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	_ = wsjson.Write(ctx, c.ws, ack) // an error also ends read
}

// ping closes a connection that has become silent, as after a laptop's sleep. A pong may wait behind
// messages, so those count as a response too.
func (c *connection) ping(ctx context.Context) {
	for retry.Sleep(ctx, 2*c.Tick) == nil {
		before := c.received.Load()
		// A cancelled write would close the connection before an event in progress is acknowledged.
		wait, cancel := context.WithTimeout(context.WithoutCancel(ctx), patience)
		err := c.ws.Ping(wait)
		cancel()
		if err != nil && ctx.Err() == nil && c.received.Load() == before {
			_ = c.ws.CloseNow()
		}
	}
}
