// Package forgeapi is the part of a provider.Publisher that GitHub, Gitea and Forgejo share, because their REST APIs
// agree about accounts, pull requests and attachments. Each forge's package embeds a Client, and passes what
// differs in Params. A forge with another API would implement provider.Publisher without it.
//
// A Client retries a brief outage, sends nothing while a rate limit lasts, renews a rejected token from the forge's
// tool, and takes the token to no other host. Package rest classifies its responses.
package forgeapi

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/triggerd/triggerd/internal/base/rest"
	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/text/redact"
)

const (
	// attempts is how often a request is sent while the forge is down. The pause grows by retryPause.
	attempts         = 3
	retryPause       = 500 * time.Millisecond
	requestTimeout   = 30 * time.Second
	responseMaxBytes = 16 << 20
)

// errUnreadable says that a response is cut off, or is another server's page.
var errUnreadable = errors.New("read the response")

// Params describes a server of a forge.
type Params struct {
	Info provider.Info
	// Server is the address of its pages, and API that of its REST API.
	Server, API string
	Token       *provider.Token
	// TokenAdvice tells a runner's user how to get a token.
	TokenAdvice string
	// Apps is set if a token without an account is an App's, for which repositories list no permissions.
	Apps bool
	// SignsImages is set if rendered Markdown has links to a private repository's images that need no token.
	SignsImages bool
	// FindQuery returns the query that lists at least the pull requests of OWNER:BRANCH.
	FindQuery func(label string) string
	// Branch returns the name of a pull request's branch, given the ref and the label of its head.
	Branch func(ref, label string) string
}

// Client implements all of provider.Publisher except Advice.
type Client struct {
	params Params
	// public is the server in the forge's own links.
	public string
	// repository is that of SignIn.
	repository string
	// limit is the latest response that has named a time for the next request.
	limit atomic.Pointer[rest.Error]
}

// New returns a client. It sends no request.
func New(p Params) *Client { return &Client{params: p, public: p.Server} }

// Info implements provider.Publisher.
func (c *Client) Info() provider.Info { return c.params.Info }

// Server implements provider.Publisher.
func (c *Client) Server() string { return c.params.Server }

// Token implements provider.Publisher.
func (c *Client) Token() *provider.Token { return c.params.Token }

// Probe reads a path of a server that may be of another kind. It returns the rejection, which is zero if there is
// none, and an error only if the server can't be asked now.
func (c *Client) Probe(ctx context.Context, path string, into any) (rejected StatusError, _ error) {
	err := c.Send(ctx, http.MethodGet, path, nil, into)
	if found, ok := errors.AsType[*StatusError](err); ok {
		rejected = *found
	}
	if rest.KindOf(err).Passes() && !errors.Is(err, errUnreadable) {
		return rejected, err
	}
	return rejected, nil
}

func outage(err error) error { return &rest.Error{Err: err, Kind: rest.Outage} }

// StatusError is a response with an error's status.
type StatusError struct {
	Status        int    `json:"-"`
	Message       string `json:"message"`
	Documentation string `json:"documentation_url"`
	Errors        []struct{ Message, Field, Code string }
}

func (e *StatusError) Error() string {
	parts := []string{fmt.Sprint(e.Status, " ", cmp.Or(e.Message, http.StatusText(e.Status)))}
	for _, detail := range e.Errors {
		parts = append(parts, cmp.Or(detail.Message, detail.Field+" is "+detail.Code))
	}
	return redact.OneLine(strings.Join(parts, ": "))
}

// HasStatus reports whether the forge has responded with one of the statuses.
func HasStatus(err error, statuses ...int) bool {
	rejected, ok := errors.AsType[*StatusError](err)
	return ok && slices.Contains(statuses, rejected.Status)
}

// retrying calls do again during an outage of unknown length, a few times at most.
func retrying(ctx context.Context, do func() error) error {
	for n := 1; ; n++ {
		err := do()
		mayBeBrief := rest.KindOf(err) == rest.Outage && rest.RetryAt(err).IsZero()
		if !mayBeBrief || n == attempts || retry.Sleep(ctx, time.Duration(n)*retryPause) != nil {
			return err
		}
	}
}

func (c *Client) get(ctx context.Context, path string, into any) error {
	return retrying(ctx, func() error { return c.Send(ctx, http.MethodGet, path, nil, into) })
}

// client follows the redirect of a renamed repository, but takes the token nowhere else, and turns no POST into a GET.
var client = &http.Client{Timeout: requestTimeout, CheckRedirect: func(next *http.Request, via []*http.Request) error {
	if first := via[0]; len(via) > 2 || next.Method != first.Method || next.URL.Host != first.URL.Host || next.URL.Scheme != first.URL.Scheme {
		return http.ErrUseLastResponse
	}
	return nil
}}

// Send sends one request to the API, and decodes its response, or copies it if into is an io.Writer.
func (c *Client) Send(ctx context.Context, method, path string, body []byte, into any) error {
	if limit := c.limit.Load(); limit != nil && time.Now().Before(limit.Until) {
		return limit
	}
	request, err := http.NewRequestWithContext(ctx, method, c.params.API+path, bytes.NewReader(body))
	if err != nil {
		return err
	}
	request.Header.Set("Accept", "application/json")
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set("User-Agent", "triggerd")
	if c.Token().Value() != "" {
		request.Header.Set("Authorization", "token "+c.Token().Value())
	}
	response, err := client.Do(request)
	if err != nil {
		return outage(fmt.Errorf("%s can't be reached: %w", c.Server(), err))
	}
	defer func() { _ = response.Body.Close() }()
	content := io.LimitReader(response.Body, responseMaxBytes)
	decoder := json.NewDecoder(content)
	if response.StatusCode/100 == 2 {
		if raw, ok := into.(io.Writer); ok {
			_, err = io.Copy(raw, content)
		} else {
			err = decoder.Decode(into)
		}
		if err != nil {
			return outage(fmt.Errorf("%w of %s: %w", errUnreadable, c.Server(), err))
		}
		return nil
	}
	rejected := &StatusError{Status: response.StatusCode}
	_ = decoder.Decode(rejected) // a proxy's page has no message
	return c.blame(ctx, response, rejected)
}

// blame returns the error for a rejected request, with its cause.
func (c *Client) blame(ctx context.Context, response *http.Response, rejected *StatusError) error {
	err := fmt.Errorf("%s responded with %w", c.Server(), rejected)
	verdict := rest.Classify(response.StatusCode, response.Header, rejected.Error())
	switch {
	case verdict.Kind == rest.Invalid:
		return err
	case rejected.Status == http.StatusUnauthorized && c.Token().Renew(ctx):
		return outage(err) // so it is sent again
	case verdict.Kind == rest.Login:
		return verdict.Mark(fmt.Errorf("%s rejects the token of %s (%w). %s", c.Info().Title, c.Token().Source(), rejected, c.params.TokenAdvice))
	case verdict.Kind == rest.Limit:
		err = fmt.Errorf("the rate limit of %s is reached (%w)", c.Server(), rejected)
	}
	marked := verdict.Mark(err)
	if verdict.Wait > 0 {
		c.limit.Store(marked)
	}
	return marked
}
