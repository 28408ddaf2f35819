package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"
)

const (
	// noisyCards cards with noisyVersions changes each are the noisy tenant's backlog.
	noisyCards    = 2000
	noisyVersions = 10
	probeInterval = 200 * time.Millisecond
	// probePatience is how long a disturbance outlasts the last probe, if a result is missing.
	probePatience = 15 * time.Second
)

func noisyNeighboursScene() outboxScene {
	return outboxScene{name: "neighbours", systems: []string{newOutbox}, play: playNoisyNeighbours}
}

// playNoisyNeighbours measures the results of other tenants, while one tenant is disturbed.
func playNoisyNeighbours(ctx context.Context, s *site) ([]reading, error) {
	disturbances := []struct {
		name  string
		probe func(ctx context.Context, tenant int) ([]amount, error)
	}{
		{"at rest", func(ctx context.Context, tenant int) ([]amount, error) { return s.probeOthers(ctx, tenant, false) }},
		{"hanging cards", func(ctx context.Context, tenant int) ([]amount, error) {
			return s.probeBesideLock(ctx, tenant, "cards")
		}},
		{"hanging log", func(ctx context.Context, tenant int) ([]amount, error) {
			return s.probeBesideLock(ctx, tenant, "tenant_heads")
		}},
		{"backlog", s.probeBesideBacklog},
	}
	var readings []reading
	var atRest amount
	for i, d := range disturbances {
		delays, err := d.probe(ctx, s.spareTenant())
		if err == nil {
			_, err = s.awaitAll(ctx)
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", d.name, err)
		}
		slowest := worst(delays)
		readings = append(readings, reading{d.name + ": median seconds", middle(delays)}, reading{d.name + ": worst seconds", slowest})
		if i == 0 {
			atRest = slowest
		} else {
			readings = append(readings, reading{d.name + ": added to the worst", amount{slowest.Value - atRest.Value, slowest.AtLeast}})
		}
	}
	return readings, nil
}

// cardsOf returns a tenant's cards of the ordinary load.
func (s *site) cardsOf(tenant int) []*keyedCard {
	return slices.DeleteFunc(slices.Clone(s.keyed), func(c *keyedCard) bool { return c.tenant != tenantID(tenant) })
}

// probeOthers fires the rule in all tenants but one, and returns the seconds until each result.
// If that tenant is busy, each insert also has a change of it, so that they meet in each batch.
func (s *site) probeOthers(ctx context.Context, tenant int, busy bool) ([]amount, error) {
	return s.probeWhile(ctx, tenant, busy, func(probes int) bool { return probes < int(*length/2/probeInterval) })
}

// probeWhile is probeOthers for as long as more returns true. It passes the number of probes so far.
func (s *site) probeWhile(ctx context.Context, tenant int, busy bool, more func(probes int) bool) ([]amount, error) {
	own := s.cardsOf(tenant)
	var owed []owedResult
	for i := 0; more(i); i++ {
		c := s.nextCard()
		if c.tenant == tenantID(tenant) {
			c = s.nextCard()
		}
		changes, result := s.finish(c, time.Now())
		owed = append(owed, result)
		if busy {
			hanging, _ := s.finish(own[i%len(own)], time.Now())
			changes = append(hanging, changes...)
		}
		if err := s.insert(ctx, changes); err != nil {
			return nil, err
		}
		sleep(ctx, probeInterval)
	}
	return s.app.delays(ctx, owed, time.Now().Add(probePatience)), nil
}

// probeBesideLock probes while an open transaction has written the tenant's documents, which blocks other writers.
func (s *site) probeBesideLock(ctx context.Context, tenant int, collection string) ([]amount, error) {
	inside, end, err := s.begin(ctx)
	if err != nil {
		return nil, err
	}
	locked, err := s.db().Collection(collection).UpdateMany(inside, m{"tenant_id": tenantID(tenant)}, m{"$set": m{"held_by_benchmark": true}})
	if err != nil || locked.ModifiedCount == 0 {
		return nil, errors.Join(fmt.Errorf("no document of %s was locked", collection), err, end(false))
	}
	delays, err := s.probeOthers(ctx, tenant, true)
	return delays, errors.Join(err, end(false))
}

// probeBesideBacklog probes while the tenant has a backlog, which fires no rule. It then discards what is left of the backlog.
func (s *site) probeBesideBacklog(ctx context.Context, tenant int) ([]amount, error) {
	var changes []cardChange
	for i := range noisyCards {
		c := newKeyedCard(tenant, fmt.Sprintf("noisy-%d-%d", s.spares, i))
		creation := s.nextVersion(c)
		creation.Create = c.whole()
		changes = append(changes, creation)
		for c.version < noisyVersions {
			changes = append(changes, s.moveOf(c))
		}
	}
	if err := s.insert(ctx, changes); err != nil {
		return nil, err
	}
	delays, err := s.probeOthers(ctx, tenant, false)
	if err != nil {
		return nil, err
	}
	left, err := s.outbox().DeleteMany(ctx, m{"tenant_id": tenantID(tenant)})
	if err == nil && left.DeletedCount == 0 {
		err = errors.New("the backlog ended before the probes: lower -for")
	}
	return delays, err
}
