package pgreader

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"sync/atomic"
	"time"

	"github.com/triggerd/triggerd/internal/model/pgoutbox"
)

const (
	// A survey runs every surveyEvery, and after surveyGapMin if the reader has seen a reason.
	surveyEvery  = 5 * time.Second
	surveyGapMin = time.Second
	// reportLasts is how often an unchanged report is stored again, because receipts expire.
	reportLasts = 24 * time.Hour
	// stuckPerTenant is how many stuck cards and boards of a tenant the report names.
	stuckPerTenant = 10
)

// surveyState is what the latest survey has left.
type surveyState struct {
	// outdated is set if the report has probably changed, and hasProblems if the stored one has any.
	outdated, hasProblems atomic.Bool
	// lag is in nanoseconds.
	lag, stuck atomic.Int64
	// at is used only by the surveying loop.
	at time.Time
}

// noteProgress says that changes were applied, which may have ended a problem.
func (s *surveyState) noteProgress() {
	if s.hasProblems.Load() {
		s.outdated.Store(true)
	}
}

// surveyIfDue brings the stored report up to date.
func (r *Reader) surveyIfDue(ctx context.Context) error {
	if !r.holdsLease() {
		r.survey.at = time.Time{}
		return nil
	}
	if !r.survey.outdated.Swap(false) && time.Since(r.survey.at) < surveyEvery {
		return nil
	}
	r.survey.at = time.Now()
	receipt, err := r.readReceipt(ctx, pgoutbox.ReportID)
	if err != nil {
		return fmt.Errorf("read the report: %w", err)
	}
	// The list precedes the schema's, so that a tenant that is imported meanwhile doesn't count as missing there.
	fed, err := r.fed.list(ctx, r.Store.Tenants())
	if err != nil {
		return err
	}
	before := cmp.Or(receipt.PostgresReport, &pgoutbox.Report{})
	report, err := r.nextReport(ctx, before, fed)
	if err != nil {
		return err
	}
	r.survey.hasProblems.Store(!reflect.DeepEqual(report, &pgoutbox.Report{}))
	changed := !reflect.DeepEqual(report, before)
	if !changed && r.Store.Now().Sub(receipt.At) < reportLasts {
		return nil
	}
	receipt.PostgresReport = report
	if err := r.saveReceipt(ctx, receipt); err != nil {
		return fmt.Errorf("save the report: %w", err)
	}
	return nil
}

// nextReport returns the present report. While the database fails, it keeps the earlier findings, which may still apply.
func (r *Reader) nextReport(ctx context.Context, before *pgoutbox.Report, fed []string) (*pgoutbox.Report, error) {
	failure, from := r.failure()
	if failure == nil {
		report, err := r.inspect(ctx, before, fed)
		if failure, _ = errors.AsType[*pgoutbox.Error](err); failure == nil {
			return report, err
		}
		from = r.Store.Now()
	}
	report := *before
	report.Failure = failure
	report.FailingFrom = cmp.Or(before.FailingFrom, from)
	return &report, nil
}

func (r *Reader) inspect(ctx context.Context, before *pgoutbox.Report, fed []string) (*pgoutbox.Report, error) {
	report := new(pgoutbox.Report)
	if err := r.compareTenants(ctx, report, fed); err != nil {
		return nil, err
	}
	survey, err := r.Database.Survey(ctx, stuckPerTenant)
	if err != nil {
		return nil, err
	}
	// An empty list is nil in a stored report.
	report.Broken = append(report.Broken, survey.Broken...)
	report.Stuck = append(report.Stuck, survey.Stuck...)
	report.LeftOut = append(report.LeftOut, survey.LeftOut...)
	var lag time.Duration
	for _, backlog := range survey.Backlogs {
		report.StuckCount += backlog.Stuck
		if _, isUnknown := slices.BinarySearch(report.Unknown, backlog.TenantID); isUnknown {
			continue
		}
		lag = max(lag, backlog.Lag)
		if backlog.Lag > pgoutbox.LateAfter {
			report.Late = append(report.Late, backlog.TenantID)
		}
	}
	if report.Late != nil {
		report.LateFrom = cmp.Or(before.LateFrom, r.Store.Now().Add(-lag).Truncate(time.Second))
	}
	for _, ids := range []*[]string{&report.Late, &report.Unknown, &report.NotImported} {
		slices.Sort(*ids)
		*ids = (*ids)[:min(len(*ids), pgoutbox.TenantsMax)]
	}
	r.survey.lag.Store(int64(lag))
	r.survey.stuck.Store(report.StuckCount)
	return report, nil
}

// compareTenants lists the tenants that only one side has, in order. It marks those that were imported without a change.
func (r *Reader) compareTenants(ctx context.Context, report *pgoutbox.Report, fed []string) error {
	imported, err := r.Database.ImportedTenants(ctx)
	if err != nil {
		return err
	}
	slices.Sort(imported)
	unmarked := without(imported, fed)
	absent := without(fed, imported)
	usable, err := r.usableTenants(ctx, slices.Concat(unmarked, absent))
	if err != nil {
		return err
	}
	for _, id := range unmarked {
		if usable[id] == nil {
			report.Unknown = append(report.Unknown, id)
		} else if err := r.markFed(ctx, id); err != nil && !errors.Is(err, errNoTenant) {
			return err
		}
	}
	for _, id := range absent {
		if usable[id] != nil && usable[id].Postgres {
			report.NotImported = append(report.NotImported, id)
		} else {
			r.fed.set(id, false)
		}
	}
	return nil
}

// without returns the ids that a sorted list lacks.
func without(ids, sorted []string) []string {
	return slices.DeleteFunc(slices.Clone(ids), func(id string) bool {
		_, found := slices.BinarySearch(sorted, id)
		return found
	})
}
