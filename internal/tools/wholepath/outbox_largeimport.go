package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"time"
)

const (
	// importPatience is how long a large import may take.
	importPatience = 20 * time.Minute
	// probesPerLook is how many probes pass between two looks at the import.
	probesPerLook = 5
)

func largeImportScene() outboxScene {
	return outboxScene{name: "large-import", systems: []string{postgresReader}, once: true, play: playLargeImport}
}

// playLargeImport imports a tenant with -import-cards further cards, and measures the other tenants' results meanwhile.
func playLargeImport(ctx context.Context, s *site) ([]reading, error) {
	const prefix = "large-"
	tenant := s.spareTenant()
	if err := s.appDB.addCards(ctx, tenantID(tenant), prefix, *importSize); err != nil {
		return nil, err
	}
	if _, err := s.appDB.Exec(ctx, "analyze task"); err != nil {
		return nil, err
	}
	atRest, err := s.probeOthers(ctx, tenant, false)
	if err != nil {
		return nil, err
	}
	var delays []amount
	var took time.Duration
	cost, err := s.costOf(ctx, "large-import", unprepared(func() (err error) {
		if delays, took, err = s.probeBesideImport(ctx, tenant); err == nil {
			_, err = s.awaitAll(ctx)
		}
		return err
	}))
	if err != nil {
		return nil, err
	}
	if err := s.checkImported(ctx, tenant, prefix, *importSize); err != nil {
		return nil, err
	}
	var peak float64
	for _, server := range s.servers {
		mebibytes, err := peakMemory(server.Process.Pid)
		if err != nil {
			return nil, err
		}
		peak = max(peak, mebibytes)
	}
	log.Printf("%d results at rest, and %d during the import", len(atRest), len(delays))
	slowest := worst(delays)
	return append([]reading{
		{"peak MiB of a replica", exactly(peak)},
		{"seconds for the import", exactly(took.Seconds())},
		{"others at rest: median seconds", middle(atRest)},
		{"others at rest: worst seconds", worst(atRest)},
		{"others: median seconds", middle(delays)},
		{"others: worst seconds", slowest},
		{"others: added to the worst", amount{slowest.Value - worst(atRest).Value, slowest.AtLeast}},
	}, s.readingsOf(cost, float64(*importSize))...), nil
}

// probeBesideImport asks for a tenant's import, and probes the other tenants until triggerd has applied all of it.
func (s *site) probeBesideImport(ctx context.Context, tenant int) (delays []amount, took time.Duration, _ error) {
	began := time.Now()
	if _, err := s.appDB.Exec(ctx, "select triggerd.import($1)", tenantID(tenant)); err != nil {
		return nil, 0, err
	}
	var mark *int64 // of the first look
	var lookErr error
	delays, err := s.probeWhile(ctx, tenant, false, func(probes int) bool {
		if probes%probesPerLook > 0 {
			return true
		}
		var isPending bool
		lookErr = s.appDB.QueryRow(ctx, "select is_pending, mark from triggerd.pending($1, $2)", tenantID(tenant), mark).Scan(&isPending, &mark)
		if took = time.Since(began); took > importPatience {
			lookErr = fmt.Errorf("the import has not ended after %s", importPatience)
		}
		return lookErr == nil && (isPending || probes == 0)
	})
	return delays, took, errors.Join(err, lookErr)
}
