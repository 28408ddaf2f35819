package githubapi

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"github.com/bradleyfalzon/ghinstallation/v2"
	"github.com/google/go-github/v88/github"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// App signs in as a GitHub App. It is safe for concurrent use.
type App struct {
	self      *Client // signs in as the App itself, and sees only where it is installed
	transport http.RoundTripper
	id        int64
	key       []byte

	mu      sync.Mutex
	clients map[string]*Client // by owner, in lower case
}

// NewApp returns an App with its id and private key. The other parameters are those of New.
func NewApp(transport http.RoundTripper, server string, appID int64, key []byte) (*App, error) {
	signed, err := ghinstallation.NewAppsTransport(transport, appID, key)
	if err != nil {
		return nil, &trigger.LaunchError{
			Message: "the GitHub App's private key can't be read: it must be the whole .pem file that GitHub generated", Permanent: true, Definite: true,
		}
	}
	return &App{self: &Client{transport: signed, server: server}, transport: transport, id: appID, key: key, clients: map[string]*Client{}}, nil
}

// Installation says where an App is installed.
type Installation struct {
	ID        int64
	Account   Account
	Suspended bool
	// Permissions are such as {"issues": "write"}.
	Permissions map[string]string
	Events      []string
}

// permissions is nil if it is longer than GitHub's.
type permissions map[string]string

// UnmarshalJSON implements json.Unmarshaler.
func (p *permissions) UnmarshalJSON(text []byte) error {
	if len(text) > 10*elementMax {
		return nil
	}
	return json.Unmarshal(text, (*map[string]string)(p))
}

// installationsMax is how many installations are listed.
const installationsMax = 1000

// Installations returns where the App is installed.
func (a *App) Installations(ctx context.Context) (all []Installation, err error) {
	err = a.eachInstallation(ctx, func(i Installation) bool {
		all = append(all, i)
		return len(all) < installationsMax
	})
	return all, err
}

// eachInstallation calls f with each installation, until f returns false.
func (a *App) eachInstallation(ctx context.Context, f func(Installation) bool) error {
	type installation struct {
		ID          int64
		Account     Account
		SuspendedAt *time.Time `json:"suspended_at"`
		Permissions permissions
		Events      [100]string
	}
	return each(ctx, a.self, listMaxBytes, "app/installations", url.Values{}, func(page *[100]*installation) bool {
		for _, i := range page {
			if i == nil || length(i.Events[:]...)+len(i.Account.Login) > 10*elementMax {
				continue
			}
			if !f(Installation{i.ID, i.Account, i.SuspendedAt != nil, i.Permissions, some(&i.Events)}) {
				return false
			}
		}
		return true
	})
}

// Client returns a client for what belongs to a user or an organization that has installed the App.
func (a *App) Client(ctx context.Context, owner string) (*Client, error) {
	owner = strings.ToLower(owner)
	a.mu.Lock()
	c := a.clients[owner]
	a.mu.Unlock()
	if c != nil {
		return c, nil
	}
	var installation int64
	err := a.eachInstallation(ctx, func(i Installation) bool {
		if strings.ToLower(i.Account.Login) == owner {
			installation = i.ID
		}
		return installation == 0
	})
	if err != nil {
		return nil, err
	}
	if installation == 0 {
		return nil, notFound("the GitHub App is not installed for this owner")
	}
	return a.client(owner, installation)
}

// client returns the client for an installation.
func (a *App) client(owner string, installation int64) (*Client, error) {
	api, err := github.NewClient(options(nil, a.self.server)...)
	if err != nil {
		return nil, errBuild
	}
	tokens, err := ghinstallation.New(forTokens{a.transport}, a.id, installation, a.key)
	if err != nil {
		return nil, err // NewApp has read the key
	}
	tokens.BaseURL = strings.TrimSuffix(api.BaseURL(), "/")
	c := &Client{transport: a.transport, server: a.self.server, app: true, accepted: &acceptedQueries{}}
	c.token = func(ctx context.Context) (string, error) {
		token, err := tokens.Token(ctx)
		if err == nil {
			return token, nil
		}
		failed := refusal(err)
		if failed.Status == http.StatusNotFound { // it may be installed anew
			a.mu.Lock()
			delete(a.clients, owner)
			a.mu.Unlock()
		}
		return "", failed
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.clients[owner] = c
	return c, nil
}

// forTokens is the transport of requests for tokens.
type forTokens struct{ http.RoundTripper }

// RoundTrip implements http.RoundTripper.
func (t forTokens) RoundTrip(r *http.Request) (*http.Response, error) {
	r.Body, r.ContentLength = nil, 0 // ghinstallation sends "null", which GitHub's description does not allow
	r.Header.Del("Content-Type")
	answer, err := t.RoundTripper.RoundTrip(r)
	if err != nil {
		return nil, err
	}
	limit(answer, answerMaxBytes)
	if answer.StatusCode/100 != 2 {
		return answer, nil
	}
	// ghinstallation keeps all that it gets.
	var token struct {
		Token     string    `json:"token"`
		ExpiresAt time.Time `json:"expires_at"`
	}
	err = json.NewDecoder(answer.Body).Decode(&token)
	_ = answer.Body.Close()
	if err != nil {
		return nil, err
	}
	text, err := json.Marshal(token)
	answer.Body = io.NopCloser(bytes.NewReader(text))
	return answer, err
}

// refusal returns why there is no token for an installation.
func refusal(err error) *trigger.LaunchError {
	e := exchange{host: "sign-in", err: err}
	if refused, ok := errors.AsType[*ghinstallation.HTTPError](err); ok && refused.Response != nil {
		e = exchange{host: refused.Response.Request.URL.Host, answer: refused.Response}
		defer func() { _ = refused.Response.Body.Close() }()
		err = github.CheckResponse(refused.Response)
	}
	failed := e.failure(err)
	failed.Message += ", when the GitHub App signed in"
	failed.Definite = true // the request itself was not sent
	return failed
}

// CreatedApp is a GitHub App that was made from a manifest.
type CreatedApp struct {
	ID            int64  `json:"id"`
	Key           string `json:"pem"`
	WebhookSecret string `json:"webhook_secret"`
}

// ConvertManifest returns the App that a person has just made from a manifest. GitHub gave the code to
// their browser, and takes it once, for an hour. The other parameters are those of New.
func ConvertManifest(ctx context.Context, transport http.RoundTripper, server, code string) (*CreatedApp, error) {
	c := &Client{transport: transport, server: server}
	app, _, err := do[CreatedApp](ctx, c, answerMaxBytes, http.MethodPost, "app-manifests/"+url.PathEscape(code)+"/conversions", nil)
	if err != nil {
		return nil, err
	}
	return &app, nil
}
