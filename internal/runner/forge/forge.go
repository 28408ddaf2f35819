// Package forge finds, opens and edits pull requests on GitHub, Gitea and Forgejo, whose REST APIs agree in that.
package forge

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/runner/cause"
	"github.com/triggerd/triggerd/internal/text/redact"
)

// TokenEnv has the token for any forge.
const TokenEnv = "TRIGGERD_FORGE_TOKEN" //nolint:gosec // a variable's name

const (
	gitHub = "GitHub"
	// attempts is how often a request is sent while the forge is down. The pause grows by retryPause.
	attempts         = 3
	retryPause       = 500 * time.Millisecond
	requestTimeout   = 30 * time.Second
	probeTimeout     = 10 * time.Second
	responseMaxBytes = 16 << 20
)

// errUnreadable says that a response is cut off, or is another server's page.
var errUnreadable = errors.New("read the response")

// ErrDenied says that a repository does not exist, or that the token may not see it.
var ErrDenied = errors.New("access is denied")

// ErrIssuesOff says that a repository's issues are turned off, as those of a new fork are.
var ErrIssuesOff = errors.New("turned off")

// Forge is a server with pull requests.
type Forge struct {
	// Product is GitHub, Gitea or Forgejo, and Server the address of its pages.
	Product, Server string
	// Token is set by SignIn or FindToken.
	Token string

	api         string
	tokenEnvs   []string // the product's usual variables
	tokenSource string
	publicHost  string // in the forge's own links
	// renewed replaces Token.
	renewed atomic.Pointer[string]
	// limit is the latest response that has named a time for the next request.
	limit atomic.Pointer[cause.Error]
}

// New returns the forge of a product, in any case, at an address.
func New(product, server string) *Forge {
	public := []string{"GH_TOKEN", "GITHUB_TOKEN"}
	switch host := hostOf(server); {
	case host == "github.com", strings.HasSuffix(host, ".github.com"):
		return &Forge{Product: gitHub, Server: "https://github.com", api: "https://api.github.com", tokenEnvs: public}
	case strings.HasSuffix(host, ".ghe.com"):
		return &Forge{Product: gitHub, Server: server, api: "https://api." + host, tokenEnvs: public}
	case strings.EqualFold(product, gitHub):
		return &Forge{Product: gitHub, Server: server, api: server + "/api/v3", tokenEnvs: []string{"GH_ENTERPRISE_TOKEN", "GITHUB_ENTERPRISE_TOKEN"}}
	case strings.EqualFold(product, "Forgejo"):
		return &Forge{Product: "Forgejo", Server: server, api: server + "/api/v1", tokenEnvs: []string{"FORGEJO_TOKEN", "GITEA_TOKEN"}}
	}
	return &Forge{Product: "Gitea", Server: server, api: server + "/api/v1", tokenEnvs: []string{"GITEA_TOKEN", "FORGEJO_TOKEN"}}
}

// Discover returns the forge at an address; nil if that is another kind of server. It sends no token.
func Discover(ctx context.Context, server string) (*Forge, error) {
	f := New("Gitea", server)
	if f.Product == gitHub { // its host says so
		return f, nil
	}
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	var about struct {
		Version   string `json:"version"`
		Passwords *bool  `json:"verifiable_password_authentication"`
	}
	err := f.send(ctx, http.MethodGet, "/version", nil, &about)
	switch rejected, _ := errors.AsType[*statusError](err); {
	case strings.Contains(about.Version, "+gitea-"):
		return New("Forgejo", server), nil
	case about.Version != "", hasStatus(err, http.StatusForbidden) && rejected.Message != "" && rejected.Documentation == "": // it requires signing in
		return f, nil
	case cause.Passes(err) && !errors.Is(err, errUnreadable):
		return nil, err
	}
	f = New(gitHub, server)
	err = f.send(ctx, http.MethodGet, "/meta", nil, &about)
	if rejected, ok := errors.AsType[*statusError](err); about.Passwords != nil || ok && rejected.Documentation != "" {
		return f, nil
	}
	return nil, nil
}

// DiscoverAny returns the first forge at some addresses, but prefers one that is known by its host, which takes no
// request. If there is none, the error is that of the addresses that could not be reached.
func DiscoverAny(ctx context.Context, servers ...string) (*Forge, error) {
	for _, server := range servers {
		if f := New("", server); f.IsGitHub() {
			return f, nil
		}
	}
	var failures []error
	for _, server := range servers {
		f, err := Discover(ctx, server)
		if f != nil {
			return f, nil
		}
		failures = append(failures, err)
	}
	return nil, errors.Join(failures...)
}

// IsGitHub reports whether the forge is github.com or GitHub Enterprise.
func (f *Forge) IsGitHub() bool { return f.Product == gitHub }

func hostOf(address string) string {
	u, err := url.Parse(address)
	if err != nil {
		return ""
	}
	return strings.ToLower(u.Host)
}

// Account is the account of the token, and a repository as the forge names it.
type Account struct {
	// Login is empty if the token may not read it.
	Login string
	// Repository is OWNER/NAME.
	Repository string
}

// SignIn finds the token, and checks that its account may write to a repository.
func (f *Forge) SignIn(ctx context.Context, repository string) (Account, error) {
	f.FindToken(ctx)
	if f.Token == "" {
		return Account{}, fmt.Errorf("there is no token for %s. %s", f.Server, f.tokenAdvice())
	}
	var user struct{ Login string }
	if err := f.get(ctx, "/user", &user); err != nil && !hasStatus(err, http.StatusForbidden) {
		return Account{}, err
	}
	var repo struct {
		Name        string `json:"full_name"`
		URL         string `json:"html_url"`
		Permissions *struct{ Push bool }
	}
	switch err := f.get(ctx, "/repos/"+repository, &repo); {
	case hasStatus(err, http.StatusNotFound):
		return Account{}, fmt.Errorf("the token of %s can't see %s on %s. %s", f.tokenSource, repository, f.Server, f.tokenAdvice())
	case err != nil:
		return Account{}, err
	case repo.Permissions != nil && !repo.Permissions.Push && (user.Login != "" || f.Product != gitHub): // GitHub lists none for an App
		return Account{}, fmt.Errorf("the account of %s may not write to %s: give it write access at %s/settings", f.tokenSource, repository, repo.URL)
	}
	if f.Product != gitHub { // those permissions are the account's. Any POST needs the scope, and this one changes nothing
		if err := f.send(ctx, http.MethodPost, "/repos/"+repository+"/markdown", []byte("{}"), new(any)); hasStatus(err, http.StatusForbidden) {
			return Account{}, err
		}
	}
	f.publicHost = hostOf(repo.URL)
	return Account{Login: user.Login, Repository: cmp.Or(repo.Name, repository)}, nil
}

// Has reports whether a page is on the forge.
func (f *Forge) Has(page string) bool {
	return hostOf(page) == hostOf(f.Server) || hostOf(page) == f.publicHost
}

// Page returns the URL of a repository as the forge spells it. One without issues is an error.
func (f *Forge) Page(ctx context.Context, repository string) (string, error) {
	var repo struct {
		URL       string `json:"html_url"`
		HasIssues *bool  `json:"has_issues"`
	}
	err := f.get(ctx, "/repos/"+repository, &repo)
	if repo.HasIssues != nil && !*repo.HasIssues {
		return "", fmt.Errorf("the issues of %s are %w: turn them on at %s/settings", repository, ErrIssuesOff, repo.URL)
	}
	if rejected, ok := errors.AsType[*statusError](err); ok && !cause.Passes(err) {
		return "", fmt.Errorf("%w: %w", ErrDenied, rejected) // without the advice for a runner
	}
	return repo.URL, err
}

// TokenSource says where FindToken has found the token, or else names the forge's usual variable.
func (f *Forge) TokenSource() string {
	if f.Token == "" {
		return f.tokenEnvs[0]
	}
	return f.tokenSource
}

// FindToken sets Token from TokenEnv, the forge's usual variables or GitHub's own tool, if one has it.
func (f *Forge) FindToken(ctx context.Context) {
	for _, f.tokenSource = range append([]string{TokenEnv}, f.tokenEnvs...) {
		if f.Token = strings.TrimSpace(os.Getenv(f.tokenSource)); f.Token != "" {
			return
		}
	}
	if f.Product == gitHub {
		f.Token = f.askGH(ctx)
		f.tokenSource = fromGH
	}
}

const fromGH = "`gh auth token`"

// askGH returns the token of GitHub's own tool; "" if it has none.
func (f *Forge) askGH(ctx context.Context) string {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	gh := exec.CommandContext(ctx, "gh", "auth", "token", "--hostname", hostOf(f.Server)) //nolint:gosec // the host of the user's remote
	gh.Env = append(os.Environ(), "GH_TOKEN=", "GITHUB_TOKEN=")                           // they are for github.com alone
	out, err := gh.Output()
	if err != nil {
		return ""
	}
	return strings.TrimSpace(string(out))
}

// CurrentToken returns Token, or what Renew has replaced it with.
func (f *Forge) CurrentToken() string { return *cmp.Or(f.renewed.Load(), &f.Token) }

// Renew asks again for a token that is from GitHub's own tool, and reports whether there is a new one.
func (f *Forge) Renew(ctx context.Context) bool {
	if f.tokenSource != fromGH {
		return false
	}
	rejected := f.CurrentToken()
	token := cmp.Or(f.askGH(ctx), rejected)
	f.renewed.Store(&token)
	return token != rejected
}

// tokenAdvice says how to get a token.
func (f *Forge) tokenAdvice() string {
	if f.Product == gitHub {
		return fmt.Sprintf("Run `gh auth login --hostname %s`, or `export %s=TOKEN` with a token that may write contents and pull requests, and restart the runner", hostOf(f.Server), TokenEnv)
	}
	return fmt.Sprintf("Create one with the scopes write:repository, read:issue and read:user at %s/user/settings/applications, run `export %s=TOKEN`, and restart the runner", f.Server, TokenEnv)
}

// statusError is a response with an error's status.
type statusError struct {
	status        int
	Message       string `json:"message"`
	Documentation string `json:"documentation_url"`
	Errors        []struct{ Message, Field, Code string }
}

func (e *statusError) Error() string {
	parts := []string{fmt.Sprint(e.status, " ", cmp.Or(e.Message, http.StatusText(e.status)))}
	for _, detail := range e.Errors {
		parts = append(parts, cmp.Or(detail.Message, detail.Field+" is "+detail.Code))
	}
	return redact.OneLine(strings.Join(parts, ": "))
}

func hasStatus(err error, statuses ...int) bool {
	rejected, ok := errors.AsType[*statusError](err)
	return ok && slices.Contains(statuses, rejected.status)
}

// retrying calls do again during an outage of unknown length, a few times at most.
func retrying(ctx context.Context, do func() error) error {
	for n := 1; ; n++ {
		err := do()
		mayBeBrief := cause.Of(err) == cause.Outage && cause.RetryAt(err).IsZero()
		if !mayBeBrief || n == attempts || retry.Sleep(ctx, time.Duration(n)*retryPause) != nil {
			return err
		}
	}
}

func (f *Forge) get(ctx context.Context, path string, into any) error {
	return retrying(ctx, func() error { return f.send(ctx, http.MethodGet, path, nil, into) })
}

// client follows the redirect of a renamed repository, but takes the token nowhere else, and turns no POST into a GET.
var client = &http.Client{Timeout: requestTimeout, CheckRedirect: func(next *http.Request, via []*http.Request) error {
	if first := via[0]; len(via) > 2 || next.Method != first.Method || next.URL.Host != first.URL.Host || next.URL.Scheme != first.URL.Scheme {
		return http.ErrUseLastResponse
	}
	return nil
}}

func (f *Forge) send(ctx context.Context, method, path string, body []byte, into any) error {
	if limit := f.limit.Load(); limit != nil && time.Now().Before(limit.Until) {
		return limit
	}
	request, err := http.NewRequestWithContext(ctx, method, f.api+path, bytes.NewReader(body))
	if err != nil {
		return err
	}
	request.Header.Set("Accept", "application/json")
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set("User-Agent", "triggerd")
	if f.Token != "" {
		request.Header.Set("Authorization", "token "+f.CurrentToken())
	}
	response, err := client.Do(request)
	if err != nil {
		return cause.Blame(cause.Outage, fmt.Errorf("%s can't be reached: %w", f.Server, err))
	}
	defer func() { _ = response.Body.Close() }()
	decoder := json.NewDecoder(io.LimitReader(response.Body, responseMaxBytes))
	if response.StatusCode/100 == 2 {
		if err := decoder.Decode(into); err != nil {
			return cause.Blame(cause.Outage, fmt.Errorf("%w of %s: %w", errUnreadable, f.Server, err))
		}
		return nil
	}
	rejected := &statusError{status: response.StatusCode}
	_ = decoder.Decode(rejected) // a proxy's page has no message
	return f.blame(ctx, response, rejected)
}

// blame returns the error for a rejected request, with its cause.
func (f *Forge) blame(ctx context.Context, response *http.Response, rejected *statusError) error {
	err := fmt.Errorf("%s responded with %w", f.Server, rejected)
	kind, until := cause.OfResponse(response, rejected.Message, time.Now())
	switch {
	case kind == cause.Card:
		return err
	case rejected.status == http.StatusUnauthorized && f.Renew(ctx):
		return cause.Blame(cause.Outage, err) // so it is sent again
	case kind == cause.Login:
		return cause.Blame(kind, fmt.Errorf("%s rejects the token of %s (%w). %s", f.Product, f.tokenSource, rejected, f.tokenAdvice()))
	case kind == cause.Limit:
		err = fmt.Errorf("the rate limit of %s is reached (%w)", f.Server, rejected)
	}
	marked := &cause.Error{Err: err, Kind: kind, Until: until}
	if !until.IsZero() {
		f.limit.Store(marked)
	}
	return marked
}
