package main

import (
	"context"
	"fmt"
	"time"
)

const (
	trickleRate = 25
	// cleanUp is how long the servers get for the writes that follow a backlog.
	cleanUp = time.Second
	// importPage is how many cards the example application imports in one transaction.
	importPage = 100
)

func idleScene() outboxScene {
	return outboxScene{
		name: "idle", systems: []string{newOutbox, oldOutbox, postgresReader, oldPostgres, twoShards, fourShards}, play: playIdle,
		ratios: []ratio{{commandsMeasure, newOutbox, oldOutbox}, {cpuMeasure, newOutbox, oldOutbox}},
	}
}

// playIdle returns the costs of a second.
func playIdle(ctx context.Context, s *site) ([]reading, error) {
	cost, err := s.costOf(ctx, "idle", unprepared(func() error {
		sleep(ctx, *length)
		return ctx.Err()
	}))
	if err != nil {
		return nil, err
	}
	return s.readingsOf(cost, length.Seconds()), nil
}

// unprepared is the preparation of work that needs none.
func unprepared(work func() error) func() (func() error, error) {
	return func() (func() error, error) { return work, nil }
}

func trickleScene(insertCost *float64) outboxScene {
	return outboxScene{
		name:    "trickle",
		systems: []string{newOutbox, oldOutbox, manyTenants, newAPI, oldAPI, plainOutbox, riverQueue, postgresReader, oldPostgres, twoShards, fourShards},
		play:    func(ctx context.Context, s *site) ([]reading, error) { return playTrickle(ctx, s, *insertCost) },
		ratios: append([]ratio{
			{cpuMeasure, newOutbox, newAPI},
			{cpuMeasure, newOutbox, plainOutbox},
			{cpuMeasure, newOutbox, riverQueue},
			{cpuMeasure, newOutbox, oldOutbox},
			{cpuInsertsMeasure, newOutbox, plainOutbox},
			{cpuInsertsMeasure, newOutbox, riverQueue},
			{cpuMeasure, manyTenants, newOutbox},
			{commandsMeasure, manyTenants, newOutbox},
			{cpuMeasure, postgresReader, newOutbox},
			{commandsMeasure, postgresReader, newOutbox},
			{cpuMeasure, postgresReader, oldPostgres},
			{cpuMeasure, newAPI, oldAPI},
			{commandsMeasure, newAPI, oldAPI},
		}, shardRatios...),
	}
}

// playTrickle measures until the last change is handled, so a system that falls behind doesn't look cheaper.
func playTrickle(ctx context.Context, s *site, insertCost float64) ([]reading, error) {
	var delays []amount
	cost, err := s.costOf(ctx, "trickle", unprepared(func() (err error) {
		if err := s.offer(ctx, trickleRate, *length); err != nil {
			return err
		}
		delays, err = s.awaitAll(ctx)
		sleep(ctx, afterwards)
		return err
	}))
	if err != nil {
		return nil, err
	}
	changes := cost.usage["offered"]
	withInserts := (cost.usage["database_cpu_ms"] + cost.usage["server_cpu_ms"]) / changes
	cost.usage["database_cpu_ms"] -= cost.usage["own_inserts"] * insertCost
	return append(s.readingsOf(cost, changes),
		reading{cpuInsertsMeasure, exactly(withInserts)},
		reading{"seconds to the result or launch, p95", p95(delays)},
	), nil
}

func backlogScene() outboxScene {
	return outboxScene{
		name:    "backlog",
		systems: []string{newOutbox, oldOutbox, newAPI, oldAPI, plainOutbox, riverQueue, postgresReader, oldPostgres, twoShards, fourShards},
		play: func(ctx context.Context, s *site) ([]reading, error) {
			return s.drainCost(ctx, "backlog", func() (func() error, error) { return s.stageBacklog(ctx, *moves) })
		},
		ratios: append([]ratio{
			{cpuMeasure, newOutbox, newAPI},
			{cpuMeasure, newOutbox, plainOutbox},
			{cpuMeasure, newOutbox, riverQueue},
			{cpuMeasure, newOutbox, oldOutbox},
			{cpuMeasure, postgresReader, newOutbox},
			{commandsMeasure, postgresReader, newOutbox},
			{cpuMeasure, postgresReader, oldPostgres},
			{cpuMeasure, newAPI, oldAPI},
			{commandsMeasure, newAPI, oldAPI},
		}, shardRatios...),
	}
}

// drainCost measures -moves changes, from their release until the site has handled them all.
func (s *site) drainCost(ctx context.Context, sceneName string, stage func() (release func() error, err error)) ([]reading, error) {
	var took time.Duration
	cost, err := s.costOf(ctx, sceneName, func() (func() error, error) {
		release, err := stage()
		return func() error {
			began := time.Now()
			if err := release(); err != nil {
				return err
			}
			_, err := s.awaitAll(ctx)
			took = time.Since(began)
			sleep(ctx, cleanUp)
			return err
		}, err
	})
	if err != nil {
		return nil, err
	}
	changes := float64(*moves)
	return append(s.readingsOf(cost, changes), reading{"changes a second", exactly(changes / took.Seconds())}), nil
}

func importScene() outboxScene {
	return outboxScene{
		name: "import", systems: []string{newOutbox, oldOutbox}, play: playImport,
		ratios: []ratio{{cpuMeasure, newOutbox, oldOutbox}, {commandsMeasure, newOutbox, oldOutbox}},
	}
}

// playImport imports -moves cards into one tenant.
func playImport(ctx context.Context, s *site) ([]reading, error) {
	tenant := s.spareTenant()
	prefix := fmt.Sprintf("imported-%d-", s.spares)
	cards := make([]*keyedCard, *moves)
	changes := make([]cardChange, *moves)
	for i := range cards {
		cards[i] = newKeyedCard(tenant, fmt.Sprint(prefix, i))
		changes[i] = s.importOf(cards[i], fmt.Sprint(prefix, i/importPage))
	}
	readings, err := s.drainCost(ctx, "import", func() (func() error, error) {
		release, err := s.stageChanges(ctx, changes)
		return func() error {
			if err := release(); err != nil {
				return err
			}
			return s.awaitEchoes(ctx, cards)
		}, err
	})
	if err != nil {
		return nil, err
	}
	return readings, s.checkImported(ctx, tenant, prefix, len(cards))
}

// checkImported requires that a tenant has n cards whose keys begin with the prefix.
func (s *site) checkImported(ctx context.Context, tenant int, prefix string, n int) error {
	stored, err := s.db().Collection("cards").CountDocuments(ctx, m{"tenant_id": tenantID(tenant), "key": m{"$regex": "^" + prefix}})
	if err == nil && int(stored) != n {
		err = fmt.Errorf("%d of %d cards were imported", stored, n)
	}
	return err
}
