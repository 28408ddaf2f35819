package enginetest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/store/chain"
	"github.com/triggerd/triggerd/internal/testing/exceptions"
	"github.com/triggerd/triggerd/internal/testing/random"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// These say what becomes of a chain from one of its writes on.
const (
	chainStops       = "stops"
	chainUnconfirmed = "is applied, but not confirmed"
	chainArrivesLate = "arrives late"
)

var chainFaults = []string{chainStops, chainUnconfirmed, chainArrivesLate}

// chainCuts gives successive chains each fault at each write. The gate's lock guards it.
type chainCuts struct {
	sent map[string]int // by the name of the chain's last write
	hit  map[string]bool
}

// next returns at which write and how a chain fails. Few chains reach their last writes, so the faults that are still
// missing come first.
func (c *chainCuts) next(links []simLink) (cutAt int, fault string) {
	last := links[len(links)-1].name
	n := c.sent[last]
	c.sent[last]++
	for i, link := range slices.Backward(links) {
		for _, fault := range chainFaults {
			if !c.hit[cutName(link, fault)] {
				return i, fault
			}
		}
	}
	cycle := len(links) + 1 // one chain of each cycle is not cut
	return n % cycle, chainFaults[n/cycle%len(chainFaults)]
}

func cutName(from simLink, fault string) string {
	return fmt.Sprintf("the chain from %s on %s", from.name, fault)
}

// In addition to the faults of any history, each chain fails at each of its writes, in each way.
func TestSimulation_Chains(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	const writes = 4
	cuts := &chainCuts{sent: make(map[string]int), hit: make(map[string]bool)}
	tally := exceptions.Enforce(t)
	first := random.Seed(t)
	least := random.Longer(uint64(8))
	for seed := first; seed < first+least || len(cuts.hit) < writes*len(chainFaults); seed++ {
		require.Less(t, seed, first+least+200, "only these faults were injected: %v", cuts.hit)
		_, err := simulate(t, calmHistory(seed), func(s *simulation) {
			s.chains = cuts
			s.tally = tally
		})
		require.NoError(t, err, "history %d", seed)
	}
	t.Logf("chains, by their last write: %v", cuts.sent)
}

// calmHistory draws a history in which the replicas often catch up, because only an idle tenant's events are chained.
func calmHistory(seed uint64) simHistory {
	h := simHistory{preclaims: true}
	for _, step := range drawHistory(seed).steps {
		if step.do == "person" {
			h.steps = append(h.steps, simStep{"go on", step.seed + 1}, simStep{"go on", step.seed + 2})
		}
		h.steps = append(h.steps, step)
	}
	return h
}

// change changes a card. In a simulation with chains, it does so as the API moves one.
func (p *simReplica) change(ctx context.Context, cardID string, f tracker.Changer) (tracker.Changed, error) {
	if p.chains == nil {
		return p.Board.Change(ctx, Tenant, cardID, f)
	}
	state, err := p.MoveRead(ctx, Tenant, cardID, "")
	if err != nil {
		return tracker.Changed{}, err
	}
	entry := &trigger.AuditEntry{TenantID: Tenant, ID: trigger.AuditID(p.Now()), Revision: 1, At: p.Now()}
	ctx = context.WithValue(ctx, chain.MoveKey{}, &chain.Move{Audit: p.Audit(), Entry: entry, Head: state.Head})
	return p.Board.Edit(ctx, Tenant, cardID, f)
}

func (v *view) Chained(chain.Provider) chain.Store {
	if v.chains == nil {
		return nil
	}
	return v
}

// MoveRead leaves the card and the board to later reads.
func (v *view) MoveRead(ctx context.Context, tenantID, _, _ string) (chain.MoveState, error) {
	head, err := v.HeadGet(ctx, tenantID)
	return chain.MoveState{Head: head}, err
}

// BatchRead reads only the subscriptions, because a simulation has no projections or connections.
func (v *view) BatchRead(ctx context.Context, q trigger.MatchConfigQuery) (trigger.MatchConfig, *trigger.Tenant, error) {
	refs, err := v.SubscriptionRefs(ctx, q.TenantID)
	return trigger.MatchConfig{Refs: refs}, nil, err
}

// simLink is a write of a chain. An error stops the chain.
type simLink struct {
	name string
	do   func() error
}

func (v *view) MoveWrite(ctx context.Context, w chain.MoveWrite) chain.Progress {
	w.Card.Next = w.Card.Next.Clone()
	links := []simLink{
		{"entry", func() error { return v.Store.Audit().Save(ctx, w.Entry) }},
		{"card", func() error { return v.Store.CardsWrite(ctx, w.Card)[0] }},
	}
	if w.Event != nil {
		w.Event.LoggedAt = v.Now()
		event := *w.Event
		allocate := func() error {
			head, err := v.Store.HeadGet(ctx, Tenant)
			if err != nil || head.Seq != event.Seq-1 {
				return errors.Join(err, tracker.ErrConflict)
			}
			_, err = v.Store.SeqAllocate(ctx, Tenant, 1, false)
			return err
		}
		insert := func() error { return v.Store.EventInsertMany(ctx, Tenant, []trigger.Event{event}) }
		links = append(links, simLink{"seq", allocate}, simLink{"event", insert})
	}
	return chain.Progress(v.sendChain(ctx, links...))
}

// sendChain returns how many writes are confirmed. Each waits at the gate, so anything can happen between two of them.
func (v *view) sendChain(ctx context.Context, links ...simLink) int {
	v.mu.Lock()
	cutAt, fault := v.chains.next(links)
	v.mu.Unlock()
	for i, link := range links {
		do := link.do
		if i == cutAt {
			do = func() error { return v.cutChain(links[i:], fault) }
		}
		if v.call(ctx, "Chained "+link.name, true, do) != nil {
			return i
		}
	}
	return len(links)
}

// cutChain applies a fault to the remaining writes of a chain.
func (v *view) cutChain(rest []simLink, fault string) error {
	apply := func() error {
		for _, link := range rest {
			if err := link.do(); err != nil {
				return err
			}
		}
		return nil
	}
	if fault == chainUnconfirmed {
		_ = apply()
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	name := cutName(rest[0], fault)
	v.chains.hit[name] = true
	if fault == chainArrivesLate {
		v.late = append(v.late, &lateWrite{name: name, parts: []func() error{apply}})
	}
	return errInjected
}
