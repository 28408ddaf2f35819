package api

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"github.com/triggerd/triggerd/internal/engine/stream"
)

const (
	// streamsMax is how many streams a tenant may have on a replica.
	streamsMax = 500
	// streamsOfToken is how many a token may have: one for each page that somebody looks at.
	streamsOfToken = 50
	// streamBeat is how often a quiet stream sends a comment, so that proxies keep it, and a reader
	// that is gone is noticed.
	streamBeat = 15 * time.Second
	// streamText is how much text is collected before it is sent.
	streamText = 64 << 10
	// streamWrite is how long a reader may take for what was sent.
	streamWrite = 10 * time.Second
)

// streamStart asks a reader whose stream has ended to come back after a second.
const streamStart = "retry: 1000\n\n"

func (a *API) registerStream(api *routeTable) {
	each := newCallLimit(streamsOfToken, false)
	onGet(api, "/v1/tenants/{tenant}/events/stream", func(ctx context.Context, in *struct {
		TenantInput
		After string `query:"after" maxLength:"12" pattern:"^[0-9]*$" doc:"begin after this event (seq); without it, with the next one"`
		Last  string `header:"Last-Event-ID" maxLength:"12" pattern:"^[0-9]*$" doc:"the same; a browser sends it when it reconnects"`
	},
	) (*huma.StreamResponse, error) {
		if a.Streams == nil {
			return nil, huma.Error409Conflict("streams require a running server")
		}
		after := int64(stream.FromNow)
		for _, text := range []string{in.After, in.Last} {
			if seq, err := strconv.ParseInt(text, 10, 64); err == nil {
				after = seq
			}
		}
		token := caller(ctx).ID
		if !each.enter(ctx, token) {
			return nil, huma.Error429TooManyRequests(fmt.Sprintf("too many streams for the token: at most %d on a replica; close one", streamsOfToken))
		}
		reader, err := a.Streams.Open(ctx, in.Tenant, token, after)
		if err != nil && !errors.Is(err, stream.ErrStreamEnded) {
			each.leave(token)
			return nil, a.fail(err)
		}
		return &huma.StreamResponse{Body: func(ctx huma.Context) {
			defer each.leave(token)
			_, w := humago.Unwrap(ctx)
			h := w.Header()
			h.Set("Content-Type", "text/event-stream")
			h.Set("Cache-Control", "no-store")
			h.Set("X-Accel-Buffering", "no") // nginx would collect what is sent
			if reader == nil {
				// The replica stops. A browser comes back only after an answer that is no error.
				_, _ = w.Write([]byte(streamStart))
				return
			}
			defer reader.Close()
			_ = sendStream(ctx.Context(), w, reader) // whatever ended it, the reader connects again
		}}, nil
	}, named("stream-events", "Stream events as they happen, and effects when they change, as server-sent events. `event` messages have an event of the log and its seq as id, `effect` messages an effect as it is now."),
		longLived, newCallLimit(streamsMax, false).apply, func(o *huma.Operation) {
			o.Responses = map[string]*huma.Response{"200": {Description: "OK", Content: map[string]*huma.MediaType{"text/event-stream": {Schema: &huma.Schema{Type: huma.TypeString}}}}}
		})
}

// sendStream sends the changes of a stream until it ends.
func sendStream(ctx context.Context, w http.ResponseWriter, reader *stream.Stream) error {
	rc := http.NewResponseController(w)
	// The server's time for reading a request would end the call. A reader in this process has no
	// connection.
	if err := rc.SetReadDeadline(time.Time{}); err != nil && !errors.Is(err, http.ErrNotSupported) {
		return err
	}
	text := []byte(streamStart)
	for {
		// It covers the wait below, too: with HTTP/2 a deadline ends a stream that writes nothing.
		if err := rc.SetWriteDeadline(time.Now().Add(streamBeat + streamWrite)); err != nil && !errors.Is(err, http.ErrNotSupported) {
			return err
		}
		if _, err := w.Write(text); err != nil {
			return err
		}
		if err := rc.Flush(); err != nil {
			return err
		}
		wait, cancel := context.WithTimeout(ctx, streamBeat)
		changes, err := reader.Next(wait)
		cancel()
		if err != nil && (!errors.Is(err, context.DeadlineExceeded) || ctx.Err() != nil) {
			return err
		}
		text = text[:0]
		if len(changes) == 0 {
			text = append(text, ":\n\n"...)
		}
		for _, c := range changes {
			if text, err = appendChange(text, visibleChange(ctx, c)); err != nil {
				return err
			}
			if len(text) < streamText {
				continue
			}
			if _, err := w.Write(text); err != nil {
				return err
			}
			text = text[:0]
		}
	}
}

// appendChange appends a change as a server-sent event.
func appendChange(text []byte, c stream.Change) ([]byte, error) {
	var data any
	if c.Event != nil {
		text = fmt.Appendf(text, "id: %d\nevent: event\ndata: ", c.Event.Seq)
		data = listedEvents(*c.Event)[0]
	} else {
		text = append(text, "event: effect\ndata: "...)
		data = newEffect(c.Effect)
	}
	encoded, err := json.Marshal(data)
	return append(append(text, encoded...), "\n\n"...), err
}
