// Package connect connects a hook to GitHub or another tracker: it makes the webhooks there, and says for each step whether
// all is well, and if not, what to do.
//
// This package is public only for compatibility; see docs/embedding.md.
package connect

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/pkg/server/github/access"
	"github.com/triggerd/triggerd/pkg/tracker"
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

	mu    sync.Mutex
	looks map[trigger.HookRef]*look // the latest one at each hook, by its ref without the revision
}

// look is what GitHub has said about a hook. All who ask within the next seconds get the same.
type look struct {
	revision int64 // of the hook

	mu    sync.Mutex
	steps []Step // nil before GitHub was asked
}

// Address returns where GitHub has to send the hook's webhooks. base is as in Connect.
func (c *Connector) Address(hook *trigger.Hook, base string) string {
	return strings.TrimRight(cmp.Or(c.PublicURL, base, "https://YOUR.SERVER"), "/") + pathOf(hook)
}

// Step is a part of a connection, and how it is.
type Step struct {
	Name  string `json:"name" enum:"token,app,permissions,repositories,project,webhook,deliveries,import,writes,limit" doc:"what was checked"`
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

const (
	// lookedAt is how many repositories, owners and webhooks are looked at.
	lookedAt = 20
	// textMax is how long each text of a step is, in bytes. GitHub's words are in it.
	textMax = 1000
	// lookTimeout limits one look. Others may wait for it.
	lookTimeout = 20 * time.Second
	// requestGap is how long the answer to one request is good for. So looks at one hook take 360 of the
	// 5,000 requests that GitHub allows a token in an hour, on each replica. Other hooks may have a token of
	// the same account.
	requestGap = 10 * time.Second
)

// check is one look at a hook.
type check struct {
	*Connector
	hook *trigger.Hook
	// address is where GitHub has to send the hook's webhooks.
	address string
	// base is the address of this server as the caller knows it; "" unless it connects.
	base  string
	mend  bool
	steps []Step
	// requests counts those to GitHub, roughly.
	requests int
	// pingedAt is when GitHub was asked to send a webhook.
	pingedAt time.Time
}

// Check checks the connection of a hook, and changes nothing. An error is one of the store.
func (c *Connector) Check(ctx context.Context, hook *trigger.Hook) ([]Step, error) {
	k := &check{Connector: c, hook: hook, address: c.Address(hook, "")}
	k.steps = slices.Clone(k.latest(ctx))
	err := k.lately(ctx)
	return k.steps, err
}

// latest asks GitHub, unless somebody else has just done so.
func (k *check) latest(ctx context.Context) []Step {
	l := k.lookAt(k.hook)
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.steps == nil {
		// Others wait for this, also if the one who asks does not.
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), lookTimeout)
		defer cancel()
		k.ask(ctx)
		l.steps = k.steps
		hook := *k.hook // without the steps
		time.AfterFunc(time.Duration(k.requests)*requestGap, func() { k.forget(&hook) })
	}
	return l.steps
}

// lookAt returns the latest look at a hook.
func (c *Connector) lookAt(hook *trigger.Hook) *look {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.looks == nil {
		c.looks = make(map[trigger.HookRef]*look)
	}
	key := trigger.HookRef{TenantID: hook.TenantID, ID: hook.ID}
	if l := c.looks[key]; l == nil || l.revision != hook.Revision {
		c.looks[key] = &look{revision: hook.Revision}
	}
	return c.looks[key]
}

// forget lets GitHub be asked again about a revision of a hook.
func (c *Connector) forget(hook *trigger.Hook) {
	c.mu.Lock()
	defer c.mu.Unlock()
	key := trigger.HookRef{TenantID: hook.TenantID, ID: hook.ID}
	if l := c.looks[key]; l != nil && l.revision == hook.Revision {
		delete(c.looks, key)
	}
}

// Connect makes or mends the hook's webhooks on GitHub, if its token may, and checks all the rest. Without
// a PublicURL it says what to do by hand instead: base is the address of this server, as the caller knows it.
func (c *Connector) Connect(ctx context.Context, hook *trigger.Hook, base string) ([]Step, error) {
	k := &check{Connector: c, hook: hook, address: c.Address(hook, base), base: base, mend: true}
	k.ask(ctx)
	k.forget(hook)
	k.awaitPing(ctx)
	err := k.lately(ctx)
	return k.steps, err
}

// Lately returns the steps for which GitHub is not asked: what it has sent, and how far the import is.
func (c *Connector) Lately(ctx context.Context, hook *trigger.Hook) ([]Step, error) {
	k := &check{Connector: c, hook: hook}
	return k.steps, k.lately(ctx)
}

// ask adds all for which GitHub is asked.
func (k *check) ask(ctx context.Context) {
	if !k.hook.IsGitHub() {
		k.askTracker(ctx)
		return
	}
	if !k.signIn(ctx) {
		return
	}
	k.repositories(ctx)
	k.project(ctx)
	if k.hook.AppID != 0 {
		return
	}
	if sendsNothing(&k.hook.HookSpec) {
		k.polls("GitHub has no webhooks for personal projects", "")
		return
	}
	if k.onlyPolls(ctx) {
		k.pollsWithoutAddress()
		return
	}
	for i, place := range places(&k.hook.HookSpec) {
		if i == lookedAt && !k.mend {
			k.add("webhook", OK, fmt.Sprintf("Only the first %d webhooks were checked", lookedAt), "", "")
			return
		}
		k.webhook(ctx, place)
	}
}

// client returns the hook's client for an owner. It leaves some of GitHub's requests to the write-back.
func (k *check) client(ctx context.Context, owner string) (*githubapi.Client, error) {
	k.requests++
	return k.Access.Background(ctx, k.hook, owner)
}

func (k *check) add(name string, state State, text, do, link string) {
	k.steps = append(k.steps, Step{Name: name, State: state, Text: tracker.Clip(text, textMax), Do: tracker.Clip(do, textMax), Link: tracker.Clip(link, textMax)})
}

// refused adds what came of a request that failed. text and do are for a refusal by GitHub.
func (k *check) refused(name string, err error, text, do, link string) {
	if sso, ok := errors.AsType[*githubapi.SSOError](err); ok {
		k.add(name, Failed, text+", because the organization requires SAML single sign-on", "Authorize the token for the organization", sso.URL)
		return
	}
	s := provider.Rejected(k.hook, name, err, text, do, link)
	k.add(name, State(s.State), s.Text, s.Do, s.Link)
}
