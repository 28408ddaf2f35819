package server

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	githubprovider "github.com/triggerd/triggerd/internal/provider/github"
	"github.com/triggerd/triggerd/internal/provider/githubsync"
	"github.com/triggerd/triggerd/internal/testing/servertest"
)

// readSlack is how many bytes may be read beyond the limit.
const readSlack = 4 << 10

// endlessBody is a request body without end, which counts the bytes that are read.
type endlessBody struct{ n int64 }

func (c *endlessBody) Read(p []byte) (int, error) {
	for i := range p {
		p[i] = ' '
	}
	c.n += int64(len(p))
	return len(p), nil
}

func (c *endlessBody) Close() error { return nil }

// Nothing is read beyond the limit, and nothing at all if Content-Length exceeds it.
func TestTooLargeBodies(t *testing.T) {
	t.Parallel()
	b := build(t)
	for _, c := range []struct {
		name   string
		event  string
		length int64
		most   int64
		says   string
	}{
		{"declared", "ping", githubprovider.BodyMaxBytes + 1, 0, "25 MiB"},
		{"declared, huge", "ping", 1 << 40, 0, "25 MiB"},
		{"chunked", "ping", -1, githubprovider.BodyMaxBytes + readSlack, "25 MiB"},
		{"an issue, declared", "issues", githubprovider.IssueMaxBytes + 1, 0, "4 MiB"},
		{"an issue, chunked", "issues", -1, githubprovider.IssueMaxBytes + readSlack, "4 MiB"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			body := &endlessBody{}
			req := httptest.NewRequest(http.MethodPost, "/v1/tenants/acme/hooks/"+servertest.HookID, body)
			req.ContentLength = c.length
			req.Header.Set("Content-Type", "application/json")
			req.Header.Set(githubsync.HeaderEvent, c.event)
			req.Header.Set(githubsync.HeaderDelivery, uuid.NewString())
			req.Header.Set(githubsync.HeaderSignature, githubsync.Sign([]byte(servertest.HookSecret), nil))
			w := httptest.NewRecorder()
			b.server.http.Handler.ServeHTTP(w, req)
			a := answer{w.Code, w.Header(), w.Body.String()}
			require.Equal(t, http.StatusRequestEntityTooLarge, a.Status)
			require.Contains(t, a.problem(t).Detail, c.says)
			require.Equal(t, "close", a.Header.Get("Connection"))
			require.LessOrEqual(t, body.n, c.most)
		})
	}
}

// The same over a real connection. The answer comes although the client has not sent
// everything, and then the connection is closed.
func TestTooLargeBodiesOnTheWire(t *testing.T) {
	t.Parallel()
	head := fmt.Sprintf("POST /v1/tenants/acme/hooks/%s HTTP/1.1\r\nHost: x\r\nContent-Type: application/json\r\n", servertest.HookID)
	chunk := strings.Repeat(" ", 1<<20)
	for name, send := range map[string]func(w io.Writer) error{
		"declared": func(w io.Writer) error {
			_, err := fmt.Fprintf(w, "%sContent-Length: %d\r\n\r\n", head, githubprovider.BodyMaxBytes+1)
			return err
		},
		"chunked": func(w io.Writer) error {
			if _, err := io.WriteString(w, head+"Transfer-Encoding: chunked\r\n\r\n"); err != nil {
				return err
			}
			for range githubprovider.BodyMaxBytes / len(chunk) {
				if _, err := fmt.Fprintf(w, "%x\r\n%s\r\n", len(chunk), chunk); err != nil {
					return err
				}
			}
			_, err := io.WriteString(w, "1\r\n \r\n") // one byte too many, and the body goes on
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) { // a webhook has eight seconds
				conn, err := build(t).startVirtual(t).dial(t.Context(), "tcp", "")
				require.NoError(t, err)
				defer func() { _ = conn.Close() }()
				require.NoError(t, conn.SetDeadline(time.Now().Add(servertest.Wait)))
				require.NoError(t, send(conn))
				resp, err := http.ReadResponse(bufio.NewReader(conn), nil)
				require.NoError(t, err)
				defer func() { _ = resp.Body.Close() }()
				require.Equal(t, http.StatusRequestEntityTooLarge, resp.StatusCode)
				require.True(t, resp.Close)
				rest, err := io.ReadAll(resp.Body)
				require.NoError(t, err)
				require.Contains(t, string(rest), "25 MiB")
			})
		})
	}
}

// A body that is exactly as large as the limit is accepted.
func TestBodyOfExactlyTheLimit(t *testing.T) {
	t.Parallel()
	padded := func(name string, size int) []byte {
		body := servertest.Payload(t, name)
		return append(bytes.Repeat([]byte(" "), size-len(body)), body...)
	}
	b := setup(t)
	a := b.deliver(t, delivery{body: padded("issues.opened", githubprovider.IssueMaxBytes)})
	require.Equal(t, "accepted", a.hook(t).Status, a.Body)

	body := padded("ping", githubprovider.BodyMaxBytes)
	chunked := func(r *http.Request) {
		r.ContentLength = -1
		r.Body, r.GetBody = io.NopCloser(io.MultiReader(bytes.NewReader(body))), nil
	}
	a = b.deliver(t, delivery{body: body, event: "ping", edit: chunked})
	require.Equal(t, http.StatusOK, a.Status, a.Body)
	a = b.deliver(t, delivery{body: body[1:], event: "ping", edit: chunked}) // signed for one byte less
	require.Equal(t, http.StatusUnauthorized, a.Status, "the signature of a large body is checked, too")
}

// Large bodies share one budget while they are read. When it is used up, further large
// deliveries are refused until later. Small ones are still accepted, so connections
// that only announce large bodies can't block them.
func TestE6_BodiesInFlightAreBounded(t *testing.T) {
	t.Parallel()
	b := setup(t)
	small := servertest.Payload(t, "issues.opened")
	held, release := make(chan struct{}), make(chan struct{})
	var all sync.WaitGroup
	for range (64 << 20) / githubprovider.IssueMaxBytes {
		req := httptest.NewRequest(http.MethodPost, "/v1/tenants/acme/hooks/"+servertest.HookID, readerFunc(func([]byte) (int, error) {
			held <- struct{}{}
			<-release
			return 0, io.ErrUnexpectedEOF
		}))
		req.ContentLength = githubprovider.IssueMaxBytes
		req.Header.Set(githubsync.HeaderEvent, "issues")
		all.Go(func() { b.server.http.Handler.ServeHTTP(httptest.NewRecorder(), req) })
		<-held
	}
	large := delivery{body: append(bytes.Repeat([]byte(" "), 64<<10), small...)}
	for range 2 * logged {
		requireUnavailable(t, b.deliver(t, large))
	}
	require.Equal(t, logged, strings.Count(b.Logs.String(), "too many large deliveries"), "in a minute")
	require.Equal(t, "accepted", b.deliver(t, delivery{body: small}).hook(t).Status)
	require.Equal(t, http.StatusOK, b.deliver(t, delivery{event: "ping", body: servertest.Payload(t, "ping")}).Status)
	close(release)
	all.Wait()
	require.Equal(t, "accepted", b.deliver(t, large).hook(t).Status)
}

// A body that ends before its Content-Length is refused.
func TestBrokenBody(t *testing.T) {
	t.Parallel()
	b := build(t)
	req := httptest.NewRequest(http.MethodPost, "/v1/tenants/acme/hooks/"+servertest.HookID, io.MultiReader(
		strings.NewReader("{}"), readerFunc(func([]byte) (int, error) { return 0, io.ErrUnexpectedEOF }),
	))
	w := httptest.NewRecorder()
	b.server.http.Handler.ServeHTTP(w, req)
	a := answer{w.Code, w.Header(), w.Body.String()}
	require.Equal(t, http.StatusBadRequest, a.Status)
	require.Contains(t, a.problem(t).Detail, "could not be read")
}

type readerFunc func([]byte) (int, error)

func (f readerFunc) Read(p []byte) (int, error) { return f(p) }
