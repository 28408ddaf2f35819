package launch

import (
	"bufio"
	"context"
	"io"
	"net"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// pipedHost is the address of a bot behind newPiped. Nothing connects to it.
const pipedHost = "127.0.0.1:1"

// newPiped returns a launcher with a timeout of 300 ms, whose connections lead to the bot in memory.
// In virtual time, that timeout expires only when both sides wait.
func newPiped(t *testing.T, bot func(net.Conn)) *HTTP {
	t.Helper()
	h := newHTTP(t, HTTPParams{Timeout: 300 * time.Millisecond})
	h.transport.DialContext = func(context.Context, string, string) (net.Conn, error) {
		client, server := net.Pipe()
		t.Cleanup(func() { _ = server.Close() })
		go func() {
			bot(server)
			_ = server.Close()
		}()
		return client, nil
	}
	return h
}

// respond reads a request, and writes the text.
func respond(c net.Conn, text string) {
	if r, err := http.ReadRequest(bufio.NewReader(c)); err == nil {
		_, _ = io.Copy(io.Discard, r.Body)
		_, _ = io.WriteString(c, text)
	}
}

func TestW8_ATimeoutIsInDoubtOnceConnected(t *testing.T) {
	t.Parallel()
	processing := func(c net.Conn) {
		respond(c, "HTTP/1.1 102 Processing\r\n\r\n")
		hold(c)
	}
	for name, c := range map[string]struct {
		scheme   string
		bot      func(net.Conn)
		want     string
		definite bool
	}{
		"no response":        {"http", hold, "no response within 300ms", false},
		"only informational": {"http", processing, "no response within 300ms", false},
		"no TLS handshake":   {"https", hold, "within 300ms", true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				connections := make(chan net.Conn, 10)
				h := newPiped(t, func(conn net.Conn) {
					connections <- conn
					c.bot(conn)
				})
				began := time.Now()
				_, err := h.Launch(t.Context(), request(c.scheme+"://"+pipedHost))
				require.Equal(t, h.timeout, time.Since(began))
				failed := launchError(t, err)
				require.Contains(t, failed.Message, c.want)
				require.Contains(t, failed.Message, pipedHost)
				require.Equal(t, c.definite, failed.Definite)
				require.False(t, failed.Permanent)
				require.Zero(t, failed.Status)
				require.Zero(t, failed.RetryAfter)
				require.Len(t, connections, 1)
			})
		})
	}
}

func TestTheAttemptsDeadlineEndsARequest(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		h := newPiped(t, hold)
		ctx, cancel := context.WithTimeout(t.Context(), h.timeout/2)
		defer cancel()
		_, err := h.Launch(ctx, request("http://"+pipedHost))
		require.Contains(t, launchError(t, err).Message, "no response before the attempt's deadline")
	})
}

func TestBodyThatBreaksIsASuccess(t *testing.T) {
	t.Parallel()
	for name, after := range map[string]func(net.Conn){"cut": func(net.Conn) {}, "hang": hold} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				h := newPiped(t, func(c net.Conn) {
					respond(c, "HTTP/1.1 200 OK\r\nContent-Length: 100\r\n\r\n{\"run_id\":")
					after(c)
				})
				got, err := h.Launch(t.Context(), request("http://"+pipedHost))
				require.NoError(t, err)
				require.Empty(t, got.RunID)
			})
		})
	}
}
