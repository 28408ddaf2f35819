// Package githubconnect has GitHub's part of package connection: it checks a hook's token or App, its repositories and
// its project, and creates the webhooks.
package githubconnect

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/triggerd/triggerd/internal/engine/pace"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/connection"
	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/internal/provider/githubsync"
	"github.com/triggerd/triggerd/internal/provider/githubsync/access"
	"github.com/triggerd/triggerd/internal/provider/poll"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Connector connects hooks. It is safe for concurrent use.
type Connector struct {
	Store  trigger.Store
	Sealer trigger.Sealer
	Access *access.Access
	// Transport is a launch.HTTP.
	Transport http.RoundTripper
	// PublicURL is where GitHub reaches this server; "" if that is not known. Webhooks are sent nowhere
	// else, because whoever connects GitHub may use a token that another person has stored.
	PublicURL string
	// PollEvery is how often GitHub is polled for a hook that gets no webhooks; 5 minutes if 0.
	PollEvery time.Duration

	cache connection.Cache
}

// Checker returns the connection.Checker for the current values of its fields.
func (c *Connector) Checker() *connection.Checker {
	return &connection.Checker{
		Store: c.Store, Sealer: c.Sealer, Transport: c.Transport, PublicURL: c.PublicURL, PollEvery: c.PollEvery, Cache: &c.cache,
		Own: map[string]func(*connection.Check) connection.Inspector{githubsync.Provider: Inspector(c.Access)},
	}
}

// Step is a part of a connection, and how it is.
type Step struct {
	Name  string `json:"name" enum:"token,app,permissions,repositories,project,columns,webhook,socket,deliveries,import,writes,limit" doc:"what was checked"`
	State State  `json:"state" enum:"ok,waits,failed" doc:"waits: nothing is wrong, but something is still pending"`
	Text  string `json:"text" doc:"the result"`
	Do    string `json:"do,omitempty" doc:"what to do"`
	Link  string `json:"link,omitempty" doc:"where to do it"`
}

// State says how a step is.
type State string

// The states.
const (
	OK     = State(provider.OK)
	Waits  = State(provider.Waits)
	Failed = State(provider.Failed)
)

// Steps returns steps as the API shows them.
func Steps(steps []provider.Step) (out []Step) {
	for _, s := range steps {
		out = append(out, Step{Name: s.Name, State: State(s.State), Text: s.Text, Do: s.Do, Link: s.Link})
	}
	return out
}

// check is GitHub's connection.Inspector.
type check struct {
	*connection.Check
	access *access.Access
	// pingedAt is when GitHub was asked to send a webhook.
	pingedAt time.Time
	// fineGrained is set for such a token, and probed once its permissions were tried.
	fineGrained, probed bool
}

// Inspector returns GitHub's entry in connection.Checker.Own.
func Inspector(a *access.Access) func(*connection.Check) connection.Inspector {
	return func(k *connection.Check) connection.Inspector { return &check{Check: k, access: a} }
}

// Ask implements connection.Inspector.
func (k *check) Ask(ctx context.Context) {
	if !k.signIn(ctx) {
		return
	}
	k.repositories(ctx)
	k.ProbeWrites(ctx, k)
	k.project(ctx)
	if k.Hook.AppID != 0 {
		return
	}
	if sendsNothing(&k.Hook.HookSpec) {
		k.AddPolling("GitHub has no webhooks for personal projects", "")
		return
	}
	if k.onlyPolls(ctx) {
		k.AddPollingWithoutAddress()
		return
	}
	for i, place := range places(&k.Hook.HookSpec) {
		if i == connection.CheckedMax && !k.Fix {
			k.Add("webhook", provider.OK, fmt.Sprintf("Only the first %d webhooks were checked", connection.CheckedMax), "", "")
			return
		}
		k.webhook(ctx, place)
	}
}

// unreached says why no webhook arrives.
const unreached = "GitHub can’t reach this server: --public-url must be reachable from the internet, with a valid certificate. The webhook’s page on GitHub shows what went wrong, under Recent deliveries"

// Activity implements connection.Inspector.
func (k *check) Activity(ctx context.Context) error {
	k.awaitPing(ctx)
	state, err := k.Deliveries(ctx)
	if err != nil {
		return err
	}
	sends := !sendsNothing(&k.Hook.HookSpec)
	switch {
	case !k.pingedAt.IsZero() && !k.pinged(state):
		k.Add("deliveries", provider.Failed, "GitHub was asked to send a webhook to "+k.URL+", and none has arrived", "Probably "+unreached, "")
	case len(state.Deliveries) > 0:
		k.AddDeliveries(state, k.again())
	case sends && !k.onlyPolls(ctx):
		k.Add("deliveries", provider.Waits, "No webhook has arrived yet. GitHub sends a first one within seconds", "If none arrives, "+unreached, "")
	}
	if err := k.AddSync(ctx, sends && state.Accepted() != nil); err != nil || !k.Hook.HasToken() {
		return err
	}
	return k.rateLimit(ctx)
}

// rateLimit adds a step while requests wait for GitHub's rate limit.
func (k *check) rateLimit(ctx context.Context) error {
	until := time.Time{}
	owners := []string{""}
	if k.Hook.AppID != 0 { // each installation has its own limit
		owners = k.Hook.Owners()
	}
	for _, owner := range owners[:min(len(owners), connection.CheckedMax)] {
		limited, err := pace.LimitedUntil(ctx, k.Store, k.Hook, owner)
		if err != nil {
			return err
		}
		if limited.After(until) {
			until = limited
		}
	}
	if now := k.Store.Now(); until.After(now) {
		k.Add("limit", provider.Waits, k.Hook.Title()+"’s rate limit is reached. The rest continues in "+wording.Span(until.Sub(now)), "", "")
	}
	return nil
}

// noAddress reports whether this server has no known address to which the hook's GitHub can send webhooks.
func (k *check) noAddress() bool {
	return !connection.Reaches(k.Hook.Server, cmp.Or(k.PublicURL, k.Base), k.PublicURL != "")
}

// onlyPolls reports whether no webhook is to be expected, so that polling is how the hook works.
func (k *check) onlyPolls(ctx context.Context) bool {
	state, err := k.Deliveries(ctx)
	return err == nil && k.noAddress() && provider.NoWebhooks(k.Hook, state, time.Time{})
}

// client returns the hook's client for an owner. It leaves some of GitHub's requests to the write-back.
func (k *check) client(ctx context.Context, owner string) (*githubapi.Client, error) {
	k.Requests++
	return k.access.Background(ctx, k.Hook, owner)
}

// refused adds what came of a request that failed. text and do are for a refusal by GitHub.
func (k *check) refused(name string, err error, text, do, link string) {
	if sso, ok := errors.AsType[*githubapi.SSOError](err); ok {
		k.Add(name, provider.Failed, text+", because the organization requires SAML single sign-on", "Authorize the token for the organization", sso.URL)
		return
	}
	if errors.Is(err, githubapi.ErrNoGraphQL) {
		k.Add(name, provider.Failed, "The token could not be checked, because "+poll.Message(err), "", "")
		return
	}
	k.AddRejected(name, err, text, do, link)
}
