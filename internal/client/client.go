// Package client calls the HTTP API: a server's, or one in the same process.
// The command line is built on it, so that each command does the same whether
// it is given a server or a database.
//
// The room is in layer 5 of docs/dev/architecture.md. Its packages may import rule and the layers below it.
package client

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/http/httptrace"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/google/uuid"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/store/majority"
	"github.com/triggerd/triggerd/internal/text/urlpath"
)

// TimeoutDefault bounds one request: more than the ten seconds that the longest
// call works for, and the store's own timeout.
const TimeoutDefault = time.Minute

// Bounds of the client.
const (
	// pageMax is the largest page that the API gives.
	pageMax = 100
	// tries is how often a read or a create is made while the server asks to
	// wait, and a create whose answer is lost.
	tries = 3
	// lostWait is how long a create waits when its answer was lost.
	lostWait = time.Second
	// waitMax is the longest of these waits: who asks for more is not waited for.
	waitMax = 10 * time.Second
	// answerMaxBytes is the largest answer that is read.
	answerMaxBytes = 64 << 20
)

// Params say whose API is called: URL and Token, or Handler.
type Params struct {
	// URL is the server's public URL, without /v1: https://triggerd.example.
	URL string
	// Token is sent to that server alone, and shows in no error.
	Token string
	// Handler answers in this process, in place of a server.
	Handler http.Handler
	// Caller is the address for which Handler is called; "in-process" if empty.
	Caller    string
	UserAgent string
	// Timeout bounds one request to a server; TimeoutDefault if 0.
	Timeout time.Duration
	// Once makes each call once, also if the server asks to repeat it.
	Once bool
}

// Client calls one API. Safe for concurrent use.
type Client struct {
	base  url.URL
	token string
	agent string
	http  http.Client
	tries int

	boardOnly func(note string)
}

// New makes a client. It refuses a URL that is none, or that holds a user, a
// password, a query or a fragment.
func New(p Params) (*Client, error) {
	c := &Client{token: p.Token, agent: p.UserAgent, tries: tries}
	if p.Once {
		c.tries = 1
	}
	// Nothing of the API redirects. Whoever does would get the token.
	c.http.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	if p.Handler != nil {
		c.base = url.URL{Scheme: "http", Host: "in-process"}
		c.http.Transport = inProcess{p.Handler, cmp.Or(p.Caller, "in-process")}
		return c, nil
	}
	u, err := url.Parse(p.URL)
	switch {
	case err != nil || (u.Scheme != "http" && u.Scheme != "https") || u.Hostname() == "":
		return nil, errors.New("must be an http or https URL, such as https://triggerd.example")
	case u.User != nil:
		return nil, errors.New("must not contain a user name or password: pass the token separately")
	case u.RawQuery != "" || u.Fragment != "":
		return nil, errors.New("must not contain a query or a fragment")
	}
	if strings.HasSuffix(strings.TrimRight(u.Path, "/"), "/v1") {
		return nil, errors.New("must not end in /v1, which each request adds: https://triggerd.example")
	}
	c.base = url.URL{Scheme: u.Scheme, Host: u.Host, Path: strings.TrimRight(u.Path, "/"), RawPath: strings.TrimRight(u.RawPath, "/")}
	transport := http.DefaultTransport.(*http.Transport).Clone()
	c.http.Transport, c.http.Timeout = transport, cmp.Or(p.Timeout, TimeoutDefault)
	return c, nil
}

// Close lets go of idle connections.
func (c *Client) Close() { c.http.CloseIdleConnections() }

// Path makes the path of a call of /v1 from segments, which it escapes: ids
// hold slashes.
func Path(segments ...string) string {
	var b strings.Builder
	b.WriteString("/v1")
	for _, s := range segments {
		b.WriteByte('/')
		b.WriteString(urlpath.Segment(s))
	}
	return b.String()
}

// Request is one call.
type Request struct {
	Method string
	Path   string // made by Path
	Query  url.Values
	Body   any // sent as JSON; none if nil
	// IfMatch is the ETag of what is edited.
	IfMatch string
	// Reads marks a call that changes nothing though it is no GET.
	Reads bool
	// Creates marks a call that makes something, and takes an Idempotency-Key:
	// it gets one of its own, so that it may be repeated.
	Creates bool
}

// Do makes a call and decodes its answer into out, unless that is nil. It
// returns the answer's header. A read or a create that the server can't answer
// now, and asks to repeat, is repeated a few times; a create also when no answer
// came, and any call that an overloaded server has rejected. The error is an *Error where the API, or whoever answered in its place,
// refused.
func (c *Client) Do(ctx context.Context, r Request, out any) (http.Header, error) {
	var body []byte
	if r.Body != nil {
		var text bytes.Buffer
		enc := json.NewEncoder(&text)
		enc.SetEscapeHTML(false) // an event's data stays verbatim
		if err := enc.Encode(r.Body); err != nil {
			return nil, fmt.Errorf("encode the request: %w", err)
		}
		body = bytes.TrimSpace(text.Bytes())
	}
	key := ""
	if r.Creates {
		key = uuid.NewString()
	}
	for try := 1; ; try++ {
		header, err := c.once(ctx, r, key, body, out)
		after, again := r.again(err)
		if !again || try == c.tries {
			return header, err
		}
		if retry.Sleep(ctx, after) != nil {
			return nil, err
		}
	}
}

// again reports whether the call may be repeated after that error, and when.
func (r *Request) again(err error) (after time.Duration, again bool) {
	if refused, ok := errors.AsType[*Error](err); ok && refused.Overloaded {
		return refused.RetryAfter, refused.again()
	}
	if r.Method == http.MethodGet && HasCode(err, majority.Code) { // the server has already waited for a primary
		return 0, false
	}
	if r.Method != http.MethodGet && !r.Reads && !r.Creates {
		return 0, false
	}
	if refused, ok := errors.AsType[*Error](err); ok {
		return refused.RetryAfter, refused.again()
	}
	// Whether the call was taken is open; under its key that does not matter.
	_, lost := errors.AsType[*UnreachableError](err)
	return lostWait, lost && r.Creates
}

func (c *Client) once(ctx context.Context, r Request, key string, body []byte, out any) (http.Header, error) {
	for s := range strings.SplitSeq(strings.TrimPrefix(r.Path, "/"), "/") {
		if s == "" || s == "." || s == ".." { // no id; a server would look elsewhere
			return nil, &Error{Status: http.StatusNotFound, Problem: true, Detail: "not found"}
		}
	}
	u := c.base
	u.RawPath = u.EscapedPath() + r.Path
	path, err := url.PathUnescape(u.RawPath)
	if err != nil {
		return nil, fmt.Errorf("the request path: %w", err)
	}
	u.Path, u.RawQuery = path, r.Query.Encode()
	var reader io.Reader = http.NoBody
	if body != nil {
		reader = bytes.NewReader(body)
	}
	req, err := http.NewRequestWithContext(ctx, r.Method, u.String(), reader)
	if err != nil {
		return nil, fmt.Errorf("create the request: %w", err)
	}
	if body != nil {
		req.Header.Set("Content-Type", "application/json")
	}
	if c.token != "" {
		req.Header.Set("Authorization", "Bearer "+c.token)
	}
	if c.agent != "" {
		req.Header.Set("User-Agent", c.agent)
	}
	if c.boardOnly != nil {
		req.Header.Set(BoardOnlyHeader, ReportBoardOnly)
	}
	if r.IfMatch != "" {
		req.Header.Set("If-Match", r.IfMatch)
	}
	if key != "" {
		req.Header.Set("Idempotency-Key", key)
	}
	connected := false
	req = req.WithContext(httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) { connected = true }}))
	lost := func(err error) error {
		return c.unreachable(ctx, err, connected && r.Method != http.MethodGet && !r.Reads)
	}
	resp, err := c.http.Do(req)
	if err != nil {
		return nil, lost(err)
	}
	defer func() { _ = resp.Body.Close() }()
	if c.boardOnly != nil {
		for _, note := range resp.Header.Values(BoardOnlyHeader) {
			c.boardOnly(note)
		}
	}
	text, err := io.ReadAll(io.LimitReader(resp.Body, answerMaxBytes+1))
	switch {
	case err != nil:
		return nil, lost(err)
	case len(text) > answerMaxBytes:
		return nil, fmt.Errorf("%s: the response is longer than %d bytes", c.base.Host, answerMaxBytes)
	case resp.StatusCode >= 300:
		return nil, newError(resp, text)
	case out == nil || len(text) == 0:
		return resp.Header, nil
	}
	if err := json.Unmarshal(text, out); err != nil {
		return nil, fmt.Errorf("%s did not return a triggerd response: is it the URL of the API? (%w)", c.base.Host, err)
	}
	return resp.Header, nil
}

// UnreachableError says that no answer came.
type UnreachableError struct {
	Host string
	Err  error
	// MayHaveWritten is set when the call was sent and is not a read.
	MayHaveWritten bool
}

func (e *UnreachableError) Error() string { return e.Host + " does not respond: " + e.Err.Error() }

func (e *UnreachableError) Unwrap() error { return e.Err }

// unreachable drops the URL that net/http puts before its errors: queries hold
// what people look for.
func (c *Client) unreachable(ctx context.Context, err error, mayHaveWritten bool) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if ue, ok := errors.AsType[*url.Error](err); ok {
		if ue.Timeout() {
			return &UnreachableError{c.base.Host, errors.New("no response in time"), mayHaveWritten}
		}
		err = ue.Err
	}
	return &UnreachableError{c.base.Host, err, mayHaveWritten}
}

// Get reads one thing into out, and returns its ETag.
func (c *Client) Get(ctx context.Context, path string, query url.Values, out any) (etag string, err error) {
	header, err := c.Do(ctx, Request{Method: http.MethodGet, Path: path, Query: query}, out)
	return header.Get("ETag"), err
}

// Post makes a call with a body; none if that is nil.
func (c *Client) Post(ctx context.Context, path string, body, out any) error {
	_, err := c.Do(ctx, Request{Method: http.MethodPost, Path: path, Body: body}, out)
	return err
}

// AllowLongCalls raises the timeout of all further calls to the time for which a server writes a response. Don't call it
// while a call is in progress.
func (c *Client) AllowLongCalls() {
	if c.http.Timeout > 0 {
		c.http.Timeout = max(c.http.Timeout, 3*time.Minute)
	}
}

// Create makes a call that makes something, under an Idempotency-Key.
func (c *Client) Create(ctx context.Context, path string, body, out any) error {
	_, err := c.Do(ctx, Request{Method: http.MethodPost, Path: path, Body: body, Creates: true}, out)
	return err
}

// Page is a page of a list, as the API answers it.
type Page struct {
	Items []json.RawMessage `json:"items"`
	Next  json.RawMessage   `json:"next,omitempty"`
}

// After returns where the list goes on, for the parameter `after`; empty if this was all.
func (p *Page) After() string {
	// A cursor is a text, but of events, whose cursor is a number.
	if next := strings.Trim(string(p.Next), `"`); next != "null" {
		return next
	}
	return ""
}

// List reads a list page by page, up to limit items. Next is where the list goes on.
func (c *Client) List(ctx context.Context, path string, query url.Values, limit int) (items []json.RawMessage, next string, err error) {
	page, err := c.Pages(ctx, path, query, limit)
	return page.Items, page.After(), err
}

// Pages reads a list page by page, up to limit items, and returns all as one page.
func (c *Client) Pages(ctx context.Context, path string, query url.Values, limit int) (*Page, error) {
	all := &Page{Items: []json.RawMessage{}}
	q := url.Values{}
	maps.Copy(q, query)
	for {
		q.Set("limit", strconv.Itoa(min(pageMax, limit-len(all.Items))))
		var page Page
		if _, err := c.Get(ctx, path, q, &page); err != nil {
			return all, err
		}
		all.Items, all.Next = append(all.Items, page.Items...), page.Next
		if page.After() == "" || len(all.Items) >= limit {
			return all, nil
		}
		q.Set("after", page.After())
	}
}

// Download makes a POST without a body and returns the response's body, which has no limit of size or time.
func (c *Client) Download(ctx context.Context, path string) (io.ReadCloser, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, c.base.String()+path, http.NoBody)
	if err != nil {
		return nil, err
	}
	req.Header.Set("Authorization", "Bearer "+c.token)
	req.Header.Set("User-Agent", c.agent)
	unlimited := c.http
	unlimited.Timeout = 0
	resp, err := unlimited.Do(req)
	if err != nil {
		return nil, c.unreachable(ctx, err, false)
	}
	if resp.StatusCode != http.StatusOK {
		defer func() { _ = resp.Body.Close() }()
		text, _ := io.ReadAll(io.LimitReader(resp.Body, answerMaxBytes)) // the status says enough
		return nil, newError(resp, text)
	}
	return resp.Body, nil
}

// inProcess hands requests to a handler of this process; nothing listens.
type inProcess struct {
	handler http.Handler
	caller  string // an address
}

// RoundTrip implements http.RoundTripper.
func (t inProcess) RoundTrip(r *http.Request) (*http.Response, error) {
	in := r.Clone(r.Context())
	if in.Body == nil {
		in.Body = http.NoBody
	}
	in.RequestURI, in.RemoteAddr = r.URL.RequestURI(), t.caller
	out := httptest.NewRecorder()
	t.handler.ServeHTTP(out, in)
	_ = in.Body.Close()
	if err := r.Context().Err(); err != nil && out.Code >= 300 {
		return nil, err // it failed because the caller went
	}
	response := out.Result()
	response.Request = r
	return response, nil
}
