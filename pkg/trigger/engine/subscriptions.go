package engine

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/triggerd/triggerd/internal/base/cache"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/rule/editplan"
	"github.com/triggerd/triggerd/internal/store/storeports"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// activeSubscription is a subscription that the tail matches events against, with the
// record of its failures.
type activeSubscription struct {
	*match.Matcher
	health health
}

// compiledSet holds a tenant's enabled subscriptions, compiled and indexed by the kinds of
// events that they match.
type compiledSet struct {
	subs    map[string]*activeSubscription // by id
	byKind  map[tracker.Kind][]*activeSubscription
	anyKind []*activeSubscription // subscriptions that name no kind, or card.activity
	// createsLinks is set if a subscription creates cards with links.
	createsLinks bool
	// usesLocks is set if a subscription requires trigger.FeatureLocks.
	usesLocks bool
	// needsBoards is set if a subscription has timers, or reads card.finished.
	needsBoards bool
	// hasMembers is set if a subscription is the members'.
	hasMembers bool
	// idle has those with idle timers, by id.
	idle []*activeSubscription
	// reviewed has the subscriptions whose existing rows an event can change, by id.
	reviewed map[string]*activeSubscription
	// botsByKind has some bots of the subscriptions in byKind, and under "" those of anyKind.
	botsByKind map[tracker.Kind][]string
	// feedBots has those of the feeds, which botsByKind lacks.
	feedBots []string
	// refs are the versions of subs in the store's order; nil if a subscription changed while they were read.
	refs []trigger.SubscriptionRef
	// unknown is set when a subscription needs a feature of a newer version.
	unknown error
	// statusScopes is from the latest batch that has read the hooks; nil before that.
	statusScopes atomic.Pointer[editplan.StatusScopes]
}

// forKind calls f once for each subscription that may match the event by its kinds.
func (c *compiledSet) forKind(e *trigger.Event, f func(*activeSubscription)) {
	subs := c.byKind[e.Kind]
	for _, other := range e.Also() {
		for _, m := range c.byKind[other.Kind] {
			if !slices.Contains(subs, m) {
				subs = append(slices.Clip(subs), m)
			}
		}
	}
	for _, m := range subs {
		f(m)
	}
	for _, m := range c.anyKind {
		f(m)
	}
}

func compile(subs map[string]*activeSubscription) *compiledSet {
	c := &compiledSet{subs: subs, byKind: make(map[tracker.Kind][]*activeSubscription)}
	c.reviewed = make(map[string]*activeSubscription)
	c.botsByKind = make(map[tracker.Kind][]string)
	for _, id := range slices.Sorted(maps.Keys(subs)) { // as they lie in memory, which makes matching faster
		m := subs[id]
		s := m.Subscription()
		if err := trigger.CheckFeatures("trigger "+s.ID, s.Requires); err != nil {
			c.unknown = err
		}
		c.createsLinks = c.createsLinks || m.CreatesLinks()
		c.usesLocks = c.usesLocks || slices.Contains(s.Requires, trigger.FeatureLocks)
		c.needsBoards = c.needsBoards || s.Timed() || m.ReadsFinished()
		c.hasMembers = c.hasMembers || s.ByMember
		if s.IdleTimed() {
			c.idle = append(c.idle, m)
		}
		waits := s.Timed() || s.WaitForBlockers
		if waits || s.Rounds > 0 || s.LeavePolicy() != trigger.LeaveKeep {
			c.reviewed[s.ID] = m
		}
		if len(m.Kinds) == 0 || slices.Contains(m.Kinds, tracker.KindActivity) {
			if s.Feed {
				c.feedBots = withLikelyBots(c.feedBots, s.BotID)
			} else {
				c.botsByKind[""] = withLikelyBots(c.botsByKind[""], s.BotID)
			}
			c.anyKind = append(c.anyKind, m)
			continue
		}
		for _, k := range m.Kinds {
			c.byKind[k] = append(c.byKind[k], m)
			c.botsByKind[k] = withLikelyBots(c.botsByKind[k], s.BotID)
		}
	}
	return c
}

// subscriptionCache keeps each tenant's compiled subscriptions. The zero value is ready.
type subscriptionCache struct {
	tenants cache.Map[string, *compiledSet]
}

// tailConfig is the configuration that the tail matches events against. Projections are
// not cached but read for each batch: a tenant has few, and they are small.
type tailConfig interface {
	SubscriptionRefs(ctx context.Context, tenantID string) ([]trigger.SubscriptionRef, error)
	Subscriptions() trigger.Table[trigger.Subscription]
	Projections() trigger.Table[trigger.Projection]
	Hooks() trigger.Table[trigger.Hook]
}

// readSinglyMax is the most subscriptions that are read one by one. If more have changed,
// all of the tenant's are read with one command.
const readSinglyMax = 5

// likelyBotsMax is the most bots that are read before it is known whether a batch launches them.
const likelyBotsMax = 8

// readConfig reads the configuration for a batch. Only a store that needs one command for it returns bots.
func readConfig(ctx context.Context, store tailConfig, q trigger.MatchConfigQuery) (config trigger.MatchConfig, err error) {
	if combined := storeports.Of(store).Combined; combined != nil {
		return combined.MatchConfigGet(ctx, q)
	}
	config.Refs, err = store.SubscriptionRefs(ctx, q.TenantID)
	if err == nil && q.Projections {
		config.Projections, err = store.Projections().List(ctx, q.TenantID)
	}
	if err == nil && q.Hooks {
		config.Hooks, err = store.Hooks().List(ctx, q.TenantID)
	}
	return config, err
}

// readConfigAndTenant is readConfig. If a launch or the meter would have to read the tenant, the same command
// reads it into the worker's cache.
func (t *Tail) readConfigAndTenant(ctx context.Context, q trigger.MatchConfigQuery) (trigger.MatchConfig, error) {
	store := storeports.Chains(t.Config)
	subs, _ := t.cache.tenants.Get(q.TenantID)
	needsTenant := len(q.BotIDs) > 0 || (subs != nil && subs.hasMembers)
	if store == nil || t.Worker == nil || !needsTenant {
		return readConfig(ctx, t.Config, q)
	}
	tenants := &t.Worker.Evaluator.root().tenants
	if _, lasts := tenants.Get(q.TenantID, time.Now().Add(viewMaxAge.Min)); lasts {
		return readConfig(ctx, t.Config, q)
	}
	config, tenant, err := store.BatchRead(ctx, q)
	if tenant != nil {
		tenants.Put(q.TenantID, tenant, time.Now().Add(recentFor), recentMax)
	}
	return config, err
}

// likelyBots returns the bots that the events may launch, by the subscriptions of the previous batch.
func (c *subscriptionCache) likelyBots(tenantID string, events []trigger.Event) (ids []string) {
	have, _ := c.tenants.Get(tenantID)
	for i := 0; have != nil && i < len(events); i++ {
		ids = withLikelyBots(ids, have.botsByKind[events[i].Kind]...)
		for _, other := range events[i].Also() {
			ids = withLikelyBots(ids, have.botsByKind[other.Kind]...)
		}
		ids = withLikelyBots(ids, have.botsByKind[""]...)
		if !events[i].Change.NoEcho {
			ids = withLikelyBots(ids, have.feedBots...)
		}
	}
	return ids
}

// withLikelyBots adds the bots that ids lacks, up to likelyBotsMax.
func withLikelyBots(ids []string, more ...string) []string {
	for _, id := range more {
		if id != "" && len(ids) < likelyBotsMax && !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	return ids
}

// load returns the enabled subscriptions that refs name (T7, new triggers). It reads only those that have changed.
func (c *subscriptionCache) load(ctx context.Context, store tailConfig, tenantID string, refs []trigger.SubscriptionRef) (*compiledSet, error) {
	have, _ := c.tenants.Get(tenantID)
	if have != nil && have.hasExactly(refs) {
		return have, nil
	}
	next := make(map[string]*activeSubscription, len(refs))
	var unread []string
	for _, ref := range refs {
		if have != nil && have.has(ref) {
			next[ref.ID] = have.subs[ref.ID]
		} else {
			unread = append(unread, ref.ID)
		}
	}
	read, err := readSubscriptions(ctx, store, tenantID, unread)
	if err != nil {
		return nil, err
	}
	for _, s := range read {
		if !s.Disabled { // it may have been disabled since the refs were read
			next[s.ID] = &activeSubscription{Matcher: match.Stored(s)}
		}
	}
	set := compile(next)
	if set.hasExactly(refs) {
		set.refs = refs
	}
	if len(next) == 0 {
		c.tenants.Delete(tenantID)
	} else {
		c.tenants.Put(tenantID, set, tenantsMax)
	}
	return set, nil
}

// readSubscriptions reads subscriptions by id. It leaves out deleted ones.
func readSubscriptions(ctx context.Context, store tailConfig, tenantID string, ids []string) (out []*trigger.Subscription, err error) {
	if len(ids) > readSinglyMax {
		all, err := store.Subscriptions().List(ctx, tenantID)
		if err != nil {
			return nil, err
		}
		for i := range all {
			if slices.Contains(ids, all[i].ID) {
				out = append(out, &all[i])
			}
		}
		return out, nil
	}
	for _, id := range ids {
		s, err := store.Subscriptions().Get(ctx, tenantID, id)
		if errors.Is(err, tracker.ErrNotFound) {
			continue // deleted since its id was read
		}
		if err != nil {
			return nil, fmt.Errorf("trigger %s: %w", id, err)
		}
		out = append(out, s)
	}
	return out, nil
}

// hasExactly reports whether the set holds the subscriptions of refs, in their revisions, and no others.
func (c *compiledSet) hasExactly(refs []trigger.SubscriptionRef) bool {
	if len(refs) != len(c.subs) {
		return false
	}
	changed := func(ref trigger.SubscriptionRef) bool { return !c.has(ref) }
	return slices.Equal(c.refs, refs) || !slices.ContainsFunc(refs, changed) // the first test is much cheaper
}

// has reports whether the set holds the subscription in the ref's revision.
func (c *compiledSet) has(ref trigger.SubscriptionRef) bool {
	m := c.subs[ref.ID]
	return m != nil && m.Subscription().Revision == ref.Revision && m.Subscription().UpdatedAt.Equal(ref.UpdatedAt)
}

// boardsFor returns the ids of the boards that matching some events needs.
func (c *compiledSet) boardsFor(events []trigger.Event) (ids []string) {
	if !c.needsBoards {
		return nil
	}
	for i := range events {
		ids = rows.AddBoardIDs(ids, &events[i].BoardEvent)
	}
	return ids
}
