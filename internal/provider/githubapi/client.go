// Package githubapi is a client for GitHub's REST and GraphQL APIs.
//
// It follows no redirect. Each error is a *trigger.LaunchError: it says whether GitHub has certainly
// not done what it was asked for, and whether to try again. It contains neither the token nor a path
// or query. Package rest classifies the responses. Repositories are OWNER/NAME.
package githubapi

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/google/go-github/v88/github"
	"golang.org/x/sync/semaphore"

	"github.com/triggerd/triggerd/internal/base/rest"
	"github.com/triggerd/triggerd/internal/text/jsonclip"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// How much of an answer is read. A hundred workflow runs take about 2 MB, and more if their commits
// have long messages. The text of an issue or comment has up to 65,536 characters.
const (
	answerMaxBytes = 64 << 10
	listMaxBytes   = 8 << 20
	textsMaxBytes  = 32 << 20
)

// Few answers are longer than freeBytes. What is longer is read a few at a time, because anybody's
// server could send it to many requests.
const (
	freeBytes = 1 << 20
	longBytes = 64 << 20
)

// These limit the memory for all long answers that are being read. A slow server keeps its part, so that
// answers of GitHub itself don't share with others.
var (
	longOfGitHub = semaphore.NewWeighted(longBytes)
	longOfOthers = semaphore.NewWeighted(longBytes)
)

// Client calls the API with one token. It is safe for concurrent use.
type Client struct {
	transport http.RoundTripper
	server    string
	token     func(context.Context) (string, error) // nil if none is sent
	app       bool                                  // the token is that of an App's installation
	pacer     Pacer                                 // nil if requests need not wait
	accepted  *acceptedQueries
}

// New returns a client. The server is the URL of a GitHub Enterprise, or "" for github.com. The
// transport limits where and for how long requests are sent, and its errors are
// *trigger.LaunchErrors (launch.HTTP).
func New(transport http.RoundTripper, server, token string) *Client {
	fixed := func(context.Context) (string, error) { return token, nil }
	return &Client{transport: transport, server: server, token: fixed, accepted: &acceptedQueries{}}
}

// Use is what a request does, as GitHub's limits distinguish it.
type Use int

// The uses of a request.
const (
	Read   Use = iota
	Change     // of something that is there
	Create     // of content, such as a comment: GitHub allows less of it
)

// Pacer keeps a token within GitHub's limits.
type Pacer interface {
	// Wait returns when a request may be sent, or a *trigger.LaunchError.
	Wait(ctx context.Context, use Use) error
	// Answered is called after each answer.
	Answered(ctx context.Context, limits Limits)
}

// Limits is what an answer says about GitHub's limits.
type Limits struct {
	// Now is the time on GitHub's clock when the Pacer is told.
	Now time.Time
	// Wait is how long GitHub wants no more requests; 0 if it takes them. Guessed is set if it did not
	// say how long.
	Wait    time.Duration
	Guessed bool
	// Hourly is how many requests the token has each hour, or points for GraphQL, and Left how many are
	// left until Reset. Hourly is 0 if there is no limit.
	Hourly, Left int
	Reset        time.Duration
}

// Paced returns a client with the same token whose requests a pacer allows.
func (c *Client) Paced(p Pacer) *Client {
	paced := *c
	paced.pacer = p
	return &paced
}

// Turn waits until something may be changed, and returns a client for that: none of its requests waits
// for another turn. So ask first what there is to change, without having to ask again if no turn is free.
func (c *Client) Turn(ctx context.Context) (*Client, error) {
	if c.pacer == nil {
		return c, nil
	}
	if err := c.pacer.Wait(ctx, Change); err != nil {
		return nil, err
	}
	return c.Paced(inTurn{c.pacer}), nil
}

// inTurn is the pacer of a client that has its turn.
type inTurn struct{ Pacer }

// Wait implements Pacer.
func (t inTurn) Wait(ctx context.Context, _ Use) error { return t.Pacer.Wait(ctx, Read) }

// options returns how to reach the API.
func options(transport http.RoundTripper, server string) []github.ClientOptionsFunc {
	options := []github.ClientOptionsFunc{
		github.WithHTTPClient(&http.Client{
			Transport:     transport,
			CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		}),
		github.WithDisableRateLimitCheck(),
	}
	if host := trigger.HostOf(server); strings.HasSuffix(host, ".ghe.com") && !strings.HasPrefix(host, "api.") {
		server = "https://api." + host // GitHub Enterprise Cloud with data residency
	}
	if server != "" {
		options = append(options, github.WithEnterpriseURLs(server, server))
	}
	return options
}

// call lets f send one request, and reads up to maxBytes of a successful answer.
func call[T any](ctx context.Context, c *Client, maxBytes int64, f func(api *github.Client) (T, *github.Response, error)) (v T, err error) {
	sent := &exchange{client: c, maxBytes: maxBytes, long: longOfGitHub}
	if c.server != "" {
		sent.long = longOfOthers
	}
	defer func() { sent.long.Release(sent.reserved) }()
	options := options(sent, c.server)
	if c.token != nil {
		sent.token, err = c.token(ctx)
		if err != nil {
			return v, err
		}
		options = append(options, github.WithAuthToken(sent.token))
	}
	api, err := github.NewClient(options...)
	if err == nil {
		v, _, err = f(api)
	}
	if err != nil {
		err = sent.failure(err)
	}
	if c.pacer != nil && sent.answer != nil {
		sent.limits.Now = sent.limits.Now.Add(time.Since(sent.answeredAt)) // a long answer takes a while
		c.pacer.Answered(ctx, sent.limits)
	}
	return v, err
}

// do sends one request of the REST API. Unlike the types of go-github, T has only the fields that are
// needed, and an array instead of a list: a hostile answer could take a hundred times its length in
// memory. header is the answer's.
func do[T any](ctx context.Context, c *Client, maxBytes int64, method, path string, body any) (v T, header http.Header, err error) {
	v, err = call(ctx, c, maxBytes, func(api *github.Client) (v T, answer *github.Response, err error) {
		request, err := api.NewRequest(ctx, method, path, body)
		if err != nil {
			return v, nil, err
		}
		answer, err = api.Do(request, &v)
		if answer != nil {
			header = answer.Header
		}
		return v, answer, err
	})
	return v, header, err
}

// get reads what is at a path.
func get[T any](ctx context.Context, c *Client, path string) (T, error) {
	v, _, err := do[T](ctx, c, listMaxBytes, http.MethodGet, path, nil)
	return v, err
}

// pagesMax is more than a list has, unless the server means harm.
const pagesMax = 1000

// errEndless is the error for such a list.
var errEndless = &trigger.LaunchError{Message: "GitHub's list has too many pages", Permanent: true, Definite: true}

// each reads a list page by page, until f returns false.
func each[T any](ctx context.Context, c *Client, maxBytes int64, path string, query url.Values, f func(*T) bool) error {
	_, err := eachPartial(ctx, c, maxBytes, path, query, f)
	return err
}

// eachPartial is each. It also reports if the list omits organizations that require single sign-on.
func eachPartial[T any](ctx context.Context, c *Client, maxBytes int64, path string, query url.Values, f func(*T) bool) (sso *SSOError, _ error) {
	query.Set("per_page", "100")
	next := query.Encode()
	for range pagesMax {
		page, header, err := do[T](ctx, c, maxBytes, http.MethodGet, path+"?"+next, nil)
		if err != nil {
			return nil, err
		}
		sso = cmp.Or(sso, c.ssoError(header))
		next = nextPage(header)
		if !f(&page) || next == "" {
			return sso, nil
		}
	}
	return nil, errEndless
}

// elementMax is how long the texts are together that are kept of an element of a list. GitHub's are
// shorter.
const elementMax = 1000

// fits reports whether texts can be kept. A list of a hostile server could fill the memory.
func fits(texts ...string) bool { return length(texts...) <= elementMax }

func length(texts ...string) (n int) {
	for _, text := range texts {
		n += len(text)
	}
	return n
}

var nextLink = lazyregexp.MustCompile(`<([^<>]*)>; *rel="next"`)

// nextPage returns the query of the next page of a list; "" if there is none. GitHub refuses numbers
// of pages for long lists.
func nextPage(header http.Header) string {
	found := nextLink.FindStringSubmatch(header.Get("Link"))
	if found == nil {
		return ""
	}
	u, err := url.Parse(found[1])
	if err != nil {
		return ""
	}
	return u.RawQuery
}

// answeredAt returns when GitHub has answered, by its own clock.
func answeredAt(header http.Header) time.Time {
	at, err := http.ParseTime(header.Get("Date"))
	if err != nil {
		return time.Now()
	}
	return at
}

// exchange is a request and what came of it. go-github's errors don't tell whether the request
// was sent.
type exchange struct {
	client   *Client
	maxBytes int64
	long     *semaphore.Weighted
	reserved int64 // of long
	token    string
	host     string
	answer   *http.Response
	body     *io.LimitedReader // of answer
	limits   Limits
	err      error

	answeredAt time.Time // by this machine's clock
}

func (e *exchange) RoundTrip(r *http.Request) (*http.Response, error) {
	e.host = r.URL.Host
	if p := e.client.pacer; p != nil {
		if e.err = p.Wait(e.client.pacing(r.Context()), useOf(r)); e.err != nil {
			return nil, e.err
		}
	}
	e.answer, e.err = e.client.transport.RoundTrip(r)
	if e.err != nil {
		return nil, e.err
	}
	if e.answer.StatusCode/100 != 2 {
		e.maxBytes = answerMaxBytes
	}
	e.body = limit(e.answer, e.maxBytes)
	e.share(r.Context())
	e.limits, e.answeredAt = limitsOf(e.answer.Header), time.Now()
	return e.answer, nil
}

// limit limits how much of an answer is read, and how long its texts are.
func limit(answer *http.Response, maxBytes int64) *io.LimitedReader {
	body := &io.LimitedReader{R: answer.Body, N: maxBytes}
	answer.Body = jsonclip.NewReader(struct {
		io.Reader
		io.Closer
	}{body, answer.Body})
	return body
}

// share makes the answer's body wait for memory before it is read beyond freeBytes.
func (e *exchange) share(ctx context.Context) {
	body, read := e.answer.Body, 0
	e.answer.Body = struct {
		readFunc
		io.Closer
	}{func(p []byte) (int, error) {
		if read >= freeBytes && e.reserved == 0 {
			if err := e.long.Acquire(ctx, e.maxBytes); err != nil {
				return 0, err
			}
			e.reserved = e.maxBytes
		}
		n, err := body.Read(p)
		read += n
		return n, err
	}, body}
}

type readFunc func(p []byte) (int, error)

func (f readFunc) Read(p []byte) (int, error) { return f(p) }

func useOf(r *http.Request) Use {
	switch {
	case r.Method == http.MethodGet, r.Context().Value(readsOnly{}) != nil:
		return Read
	case r.Method == http.MethodPost && !strings.HasSuffix(r.URL.Path, "/graphql"):
		return Create
	}
	return Change
}

// errBuild is the error for a request that could not be sent.
var errBuild = &trigger.LaunchError{Message: "the request to GitHub can't be built", Permanent: true, Definite: true}

// errTooLarge is the cause of an error for a response that was cut off.
var errTooLarge = errors.New("the response is too large")

// failure returns the error of a call.
func (e *exchange) failure(err error) *trigger.LaunchError {
	var (
		lost  *trigger.LaunchError
		query *queryError
	)
	switch {
	case errors.As(e.err, &lost):
		f := *lost
		f.Message = fmt.Sprintf("GitHub at %s: %s", e.host, lost.Message)
		return &f
	case e.answer == nil:
		f := *errBuild
		return &f
	}
	code := e.answer.StatusCode
	if errors.As(err, &query) {
		code = query.status()
	}
	verdict := rest.Classify(code, e.answer.Header, reasonOf(err))
	if verdict.Kind == rest.Limit {
		l := &e.limits
		if l.Wait == 0 {
			l.Wait = verdict.Wait
			l.Guessed = true
		}
		return &trigger.LaunchError{
			Message:  fmt.Sprintf("GitHub at %s is rate limiting this token", e.host),
			Definite: true, Busy: true, RetryAfter: l.Wait, Status: code,
		}
	}
	f := &trigger.LaunchError{
		Message:    strings.TrimSpace(fmt.Sprintf("GitHub at %s returned %d %s", e.host, code, http.StatusText(code))),
		Permanent:  verdict.Permanent,
		Definite:   verdict.Definite,
		RetryAfter: min(verdict.Wait, pauseMax),
		Status:     code,
	}
	if code/100 == 2 && e.body.N == 0 && e.maxBytes >= listMaxBytes {
		f.Message = fmt.Sprintf("GitHub at %s sent a response that is larger than %d MiB", e.host, e.maxBytes>>20)
		f.Cause = errTooLarge
	}
	if code/100 == 3 {
		f.Message += ": the repository was renamed, or the issue was transferred"
	}
	if sso := e.client.ssoError(e.answer.Header); sso != nil && code == http.StatusForbidden {
		f.Message += ": " + sso.Error()
		f.Cause = sso
		return f
	}
	said := reasonOf(err)
	if query != nil {
		said = query.Message
	}
	if needs := e.answer.Header.Get("X-Accepted-GitHub-Permissions"); needs != "" && code == http.StatusForbidden {
		said += " (it needs " + needs + ")"
	}
	f.Said = redact.Line(said, e.token)
	return f
}

// reasonOf returns the message of a rejection.
func reasonOf(err error) string {
	if _, ok := errors.AsType[*github.AbuseRateLimitError](err); ok {
		return "secondary rate limit" // go-github drops the link by which it has recognized that
	}
	refusal, ok := errors.AsType[*github.ErrorResponse](err)
	switch {
	case !ok:
		return ""
	case len(refusal.Errors) > 0 && refusal.Errors[0].Message != "":
		return refusal.Message + ": " + refusal.Errors[0].Message
	case len(refusal.Errors) > 0 && refusal.Errors[0].Field != "":
		first := refusal.Errors[0]
		return fmt.Sprintf("%s: %s %s: %s", refusal.Message, first.Resource, first.Field, first.Code)
	}
	return refusal.Message
}

// pauseMax is more than GitHub's longest limit.
const pauseMax = time.Hour + time.Minute

// limitsOf returns what an answer's header says.
func limitsOf(header http.Header) (l Limits) {
	number := func(name string) int {
		n, _ := strconv.Atoi(header.Get(name))
		return max(0, n)
	}
	l.Now = answeredAt(header)
	l.Hourly, l.Left = number(github.HeaderRateLimit), number(github.HeaderRateRemaining)
	if reset := number(github.HeaderRateReset); reset > 0 {
		l.Reset = min(max(time.Second, time.Unix(int64(reset), 0).Sub(l.Now)), pauseMax)
	}
	l.Wait = min(rest.Wait(header), pauseMax)
	return l
}
