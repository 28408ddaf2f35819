// Package connection connects a hook to its tracker. It creates the webhooks there, and reports for each step of
// the connection whether it works, and what to do if it does not.
package connection

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/triggerd/triggerd/internal/base/task"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/providers"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// CheckedMax is how many repositories, owners and webhooks are checked.
	CheckedMax = 20
	// textMax limits each text of a step, in bytes. They quote the tracker.
	textMax = 1000
	// askTimeout limits the requests of one Check. Other callers may wait for it.
	askTimeout = 20 * time.Second
	// requestGap is how long a result is cached for each request that it took. So the checks of one hook make
	// 360 requests an hour on each replica, of the 5,000 that GitHub allows an account.
	requestGap = 10 * time.Second
)

// Checker checks and connects hooks. It is safe for concurrent use.
type Checker struct {
	Store  trigger.Store
	Sealer trigger.Sealer
	// Transport is a launch.HTTP.
	Transport http.RoundTripper
	// PublicURL is where trackers reach this server; "" if that is not known. Webhooks are sent nowhere
	// else, because whoever connects a tracker may use a token that another person has stored.
	PublicURL string
	// PollEvery is how often a hook that gets no webhooks is polled; provider.PollEveryDefault if 0.
	PollEvery time.Duration
	// UnmeteredPoll, if set, shortens PollEvery for a provider.Unmetered.
	UnmeteredPoll time.Duration
	// Own returns the inspectors of the providers that bring their own, by name.
	Own map[string]func(*Check) Inspector
	// Cache is required.
	Cache *Cache
}

// Inspector adds the steps of one provider to a Check.
type Inspector interface {
	// Ask adds the steps for which the tracker is called.
	Ask(ctx context.Context)
	// Activity adds those that are read from the store, which is the source of its error.
	Activity(ctx context.Context) error
}

// Check collects the steps of one hook.
type Check struct {
	*Checker
	Hook *trigger.Hook
	// URL is where the tracker has to send the hook's webhooks.
	URL string
	// Fix is set by Connect: webhooks are created or corrected. Base is then its parameter.
	Fix  bool
	Base string
	// Requests counts those to the tracker, roughly.
	Requests int

	steps []provider.Step
}

// Path returns the path at which a hook gets its webhooks.
func Path(hook *trigger.Hook) string {
	return "/v1/tenants/" + hook.TenantID + "/hooks/" + hook.Name()
}

// Address returns where the tracker has to send a hook's webhooks. base is as in Connect.
func (c *Checker) Address(hook *trigger.Hook, base string) string {
	return strings.TrimRight(cmp.Or(c.PublicURL, base, "https://YOUR.SERVER"), "/") + Path(hook)
}

// Check checks the connection of a hook, and changes nothing on its tracker. An error is one of the store.
func (c *Checker) Check(ctx context.Context, hook *trigger.Hook) ([]provider.Step, error) {
	k, inspector := c.begin(hook, "")
	k.askCached(ctx, inspector)
	err := errors.Join(k.addDenials(ctx), inspector.Activity(ctx))
	return k.steps, err
}

// Connect is Check, and also creates or corrects the hook's webhooks if its token may. Without a PublicURL it
// says what to do manually instead: base is the address of this server as the caller knows it.
func (c *Checker) Connect(ctx context.Context, hook *trigger.Hook, base string) ([]provider.Step, error) {
	k, inspector := c.begin(hook, base)
	k.Fix = true
	inspector.Ask(ctx)
	c.Cache.forget(hook)
	// A slow tracker may have used up the caller's time. The steps say so, and the store is not to blame.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), trigger.StoreTimeoutDefault)
	defer cancel()
	err := errors.Join(k.addDenials(ctx), inspector.Activity(ctx))
	return k.steps, err
}

// Activity returns only the steps for which the tracker is not called: its deliveries, the import and the
// failed writes.
func (c *Checker) Activity(ctx context.Context, hook *trigger.Hook) ([]provider.Step, error) {
	k, inspector := c.begin(hook, "")
	err := inspector.Activity(ctx)
	return k.steps, err
}

func (c *Checker) begin(hook *trigger.Hook, base string) (*Check, Inspector) {
	k := &Check{Checker: c, Hook: hook, URL: c.Address(hook, base), Base: base}
	if own := c.Own[providers.NameOf(&hook.HookSpec)]; own != nil {
		return k, own(k)
	}
	if hook.IsSocket() {
		return k, socket{k}
	}
	return k, &generic{Check: k, provider: providers.Of(&hook.HookSpec)}
}

// Add adds a step.
func (k *Check) Add(name string, state provider.State, text, do, link string) {
	k.steps = append(k.steps, provider.Step{Name: name, State: state, Text: tracker.Clip(text, textMax), Do: tracker.Clip(do, textMax), Link: tracker.Clip(link, textMax)})
}

// AddRejected adds the step of a request that has failed. Its parameters are those of provider.Rejected.
func (k *Check) AddRejected(name string, err error, text, do, link string) {
	s := provider.Rejected(k.Hook, name, err, text, do, link)
	k.Add(s.Name, s.State, s.Text, s.Do, s.Link)
}

// Secret returns the secret with which webhooks are to be signed: the next one during a rotation.
func (k *Check) Secret() ([]byte, error) {
	return k.Sealer.Open(k.Hook.Owner(), cmp.Or(k.Hook.NextSecret, k.Hook.Secret))
}

// askCached calls Ask, unless another caller has just done so.
func (k *Check) askCached(ctx context.Context, inspector Inspector) {
	r := k.Cache.resultOf(k.Hook)
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.steps == nil {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), askTimeout) // others wait for it, even if this caller leaves
		defer cancel()
		inspector.Ask(ctx)
		r.steps = k.steps
		cache, hook := k.Cache, *k.Hook // the timer must not keep the steps in memory
		time.AfterFunc(time.Duration(k.Requests)*requestGap, task.Guard(nil, func() { cache.forget(&hook) }))
	}
	k.steps = slices.Clone(r.steps)
}

// Cache has the latest result of Inspector.Ask for each hook. Its zero value is empty.
type Cache struct {
	mu      sync.Mutex
	results map[trigger.HookRef]*result // by ref, without the revision
}

type result struct {
	revision int64 // of the hook

	mu    sync.Mutex
	steps []provider.Step // nil until the tracker was asked
}

// resultOf returns the entry for a revision of a hook, which replaces that of any other.
func (c *Cache) resultOf(hook *trigger.Hook) *result {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.results == nil {
		c.results = make(map[trigger.HookRef]*result)
	}
	key := trigger.HookRef{TenantID: hook.TenantID, ID: hook.ID}
	if r := c.results[key]; r == nil || r.revision != hook.Revision {
		c.results[key] = &result{revision: hook.Revision}
	}
	return c.results[key]
}

// forget removes the entry for a revision of a hook.
func (c *Cache) forget(hook *trigger.Hook) {
	c.mu.Lock()
	defer c.mu.Unlock()
	key := trigger.HookRef{TenantID: hook.TenantID, ID: hook.ID}
	if r := c.results[key]; r != nil && r.revision == hook.Revision {
		delete(c.results, key)
	}
}

// Reaches reports whether a tracker's server ("" for a hosted service) may be able to send webhooks to an
// address. public says that the address is the --public-url. A self-hosted tracker can be in the same
// network, but it is on the same machine only if the operator says so in that way.
func Reaches(server, address string, public bool) bool {
	if server == "" || strings.HasSuffix(trigger.HostOf(server), ".ghe.com") {
		return Unreachable(address) == ""
	}
	u, err := url.Parse(address)
	if err != nil || u.Host == "" {
		return false
	}
	ip, err := netip.ParseAddr(u.Hostname())
	local := u.Hostname() == "localhost" || err == nil && (ip.IsLoopback() || ip.IsUnspecified())
	return public || !local
}

// Unreachable says why a hosted service can't reach an address; "" if it may.
func Unreachable(address string) string {
	u, err := url.Parse(address)
	if err != nil || u.Host == "" {
		return "it is not a URL"
	}
	ip, err := netip.ParseAddr(u.Hostname())
	switch {
	case u.Hostname() == "localhost" || err == nil && ip.IsLoopback():
		return "it is this machine"
	case err == nil && (ip.IsPrivate() || ip.IsLinkLocalUnicast() || ip.IsUnspecified()) || !strings.Contains(u.Hostname(), ".") && err != nil:
		return "it is in a private network"
	case u.Scheme != "https":
		return "it must be https, because issues would be sent in plain text"
	}
	return ""
}

// AddPolling adds the step of a hook that works by polling. why is the reason that it gets no webhooks.
func (k *Check) AddPolling(why, do string) {
	every := provider.PollInterval(providers.Of(&k.Hook.HookSpec), k.Hook, cmp.Or(k.PollEvery, provider.PollEveryDefault), k.UnmeteredPoll)
	interval := every.String()
	switch {
	case every > time.Minute && every%time.Minute == 0:
		interval = fmt.Sprintf("%d minutes", every/time.Minute)
	case every > time.Second && every%time.Second == 0:
		interval = fmt.Sprintf("%d seconds", every/time.Second)
	}
	k.Add("webhook", provider.OK, "triggerd polls "+k.Hook.Title()+" every "+interval+", because "+why, do, "")
}

// AddPollingWithoutAddress is AddPolling for a server that the tracker can't reach.
func (k *Check) AddPollingWithoutAddress() {
	why := "this server has no public address for webhooks"
	if k.PublicURL != "" {
		why = "webhooks can’t be sent to " + k.PublicURL
		if reason := Unreachable(k.PublicURL); reason != "" {
			why += ": " + reason
		}
	}
	k.AddPolling(why, "")
}
