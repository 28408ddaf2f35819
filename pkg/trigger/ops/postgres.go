package ops

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/model/pgoutbox"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// The kinds of problems with an application's PostgreSQL.
const (
	troublePostgresUnavailable TroubleKind = "postgres_unavailable"
	troublePostgresUnset       TroubleKind = "postgres_unset"
	troublePostgresLate        TroubleKind = "postgres_late"
	troublePostgresBroken      TroubleKind = "postgres_broken"
	troublePostgresNotImported TroubleKind = "postgres_not_imported"
	troublePostgresUnknown     TroubleKind = "postgres_tenant_unknown"
	troublePostgresStuck       TroubleKind = "postgres_stuck"
	troublePostgresLeftOut     TroubleKind = "postgres_left_out"
)

// postgresNamesMax is how many tenants or replicas one trouble names.
const postgresNamesMax = 10

// postgres adds what the reader of an application's PostgreSQL has reported: for a tenant or, if tenantID is empty, for
// all. It sends no command unless a running replica uses PostgreSQL.
func (h *health) postgres(ctx context.Context, tenantID string, running []trigger.Replica) error {
	if !slices.ContainsFunc(running, func(r trigger.Replica) bool { return r.Postgres != "" }) {
		return nil
	}
	report, unset, err := readPostgresReport(ctx, h.Store, running)
	if err != nil {
		return err
	}
	troubles := postgresTroubles(report, unset)
	if tenantID != "" && len(troubles) > 0 {
		tenant, err := h.Tenants().Get(ctx, "", tenantID)
		if err != nil && !errors.Is(err, tracker.ErrNotFound) {
			return err
		}
		troubles = h.postgresTroublesOf(tenantID, err == nil && tenant.Postgres, report, unset)
	}
	h.out.Troubles = append(h.out.Troubles, troubles...)
	return nil
}

// readPostgresReport returns the reader's report, and the names of the running replicas that lack the URL.
func readPostgresReport(ctx context.Context, store trigger.Store, running []trigger.Replica) (_ *pgoutbox.Report, unset []string, _ error) {
	for i := range running {
		if running[i].Postgres != pgoutbox.Configured {
			unset = append(unset, running[i].Name)
		}
	}
	if len(unset) == len(running) { // nobody keeps the report up to date
		return &pgoutbox.Report{}, unset, nil
	}
	receipt, err := store.Receipts().Get(ctx, "", pgoutbox.ReportID)
	switch {
	case errors.Is(err, tracker.ErrNotFound):
		return &pgoutbox.Report{}, unset, nil
	case err != nil:
		return nil, nil, fmt.Errorf("read the report on PostgreSQL: %w", err)
	}
	return cmp.Or(receipt.PostgresReport, &pgoutbox.Report{}), unset, nil
}

// PostgresSuspects returns those of some tenants that have a trouble with an application's PostgreSQL if it feeds them.
// The text of each changes with its troubles. It sends two commands.
func PostgresSuspects(ctx context.Context, store trigger.Store, tenantIDs []string) (map[string]string, error) {
	running, err := replicasRunning(ctx, store)
	if err != nil {
		return nil, err
	}
	report, unset, err := readPostgresReport(ctx, store, running)
	if err != nil {
		return nil, err
	}
	texts := make(map[string]string)
	for _, id := range tenantIDs {
		for _, t := range postgresTroubles(report.Of(id), unset) {
			texts[id] += fmt.Sprintln(t.Kind, t.Count, t.Card, t.Board, t.Cause)
		}
	}
	return texts, nil
}

// postgresTroublesOf returns a tenant's troubles. An admin also gets those that belong to no tenant, which may be the
// reason why PostgreSQL doesn't feed the tenant yet.
func (h *health) postgresTroublesOf(tenantID string, isFed bool, report *pgoutbox.Report, unset []string) []Trouble {
	if !isFed && !h.Admin {
		return nil
	}
	part := report.Of(tenantID)
	if h.Admin {
		part.Unknown = report.Unknown
		part.Stuck = append(part.Stuck, report.Of("").Stuck...)
	}
	return postgresTroubles(part, unset)
}

// postgresTroubles describes a report. unset names the running replicas that lack the URL.
func postgresTroubles(r *pgoutbox.Report, unset []string) (out []Trouble) {
	if r.Failure != nil {
		out = append(out, Trouble{Kind: troublePostgresUnavailable, Count: 1, Cause: r.Failure.Cause, Next: r.Failure.Next, Since: &r.FailingFrom})
	}
	if len(unset) > 0 {
		out = append(out, Trouble{
			Kind: troublePostgresUnset, Count: len(unset), Cause: firstNames(unset),
			Next: "Give every replica --application-postgres (TRIGGERD_APPLICATION_POSTGRES).",
		})
	}
	if len(r.Late) > 0 {
		late := Trouble{Kind: troublePostgresLate, Count: 1, Since: &r.LateFrom, Next: "A backlog drains by itself. Otherwise search the replicas' logs for `postgres:`."}
		if len(r.Late) == 1 {
			late.Tenant = r.Late[0]
		} else {
			late.Cause = "in the tenants " + firstNames(slices.DeleteFunc(slices.Clone(r.Late), func(id string) bool { return id == "" }))
		}
		out = append(out, late)
	}
	for _, broken := range r.Broken {
		out = append(out, Trouble{Kind: troublePostgresBroken, Count: 1, Cause: broken.Message})
	}
	if len(r.Unknown) > 0 {
		out = append(out, Trouble{
			Kind: troublePostgresUnknown, Count: len(r.Unknown), AtLeast: len(r.Unknown) == pgoutbox.TenantsMax, Cause: firstNames(r.Unknown),
			Next: "Create each tenant in triggerd: with --application-handler, `triggerd postgres import --all` does that. " +
				"Or end its copying in PostgreSQL with `select triggerd.forget('ID')`.",
		})
	}
	return slices.Concat(out, notImportedTroubles(r.NotImported), stuckInPostgres(r), leftOutTroubles(r.LeftOut))
}

// notImportedTroubles returns a trouble for each tenant, or one for many.
func notImportedTroubles(tenantIDs []string) (out []Trouble) {
	if len(tenantIDs) > postgresNamesMax {
		return []Trouble{{
			Kind: troublePostgresNotImported, Count: len(tenantIDs), AtLeast: len(tenantIDs) == pgoutbox.TenantsMax, Cause: firstNames(tenantIDs),
			Next: "Delete the tenants that have left, and then run `triggerd postgres import --all`.",
		}}
	}
	for _, id := range tenantIDs {
		out = append(out, Trouble{
			Kind: troublePostgresNotImported, Tenant: id, Count: 1, Cause: id,
			Next: "Run `triggerd postgres import --tenant " + id + "`, or delete the tenant.",
		})
	}
	return out
}

// stuckInPostgres returns a trouble for each card or board that the report names. The last one also counts the others.
func stuckInPostgres(r *pgoutbox.Report) (out []Trouble) {
	for _, stuck := range r.Stuck {
		t := Trouble{Kind: troublePostgresStuck, Tenant: stuck.TenantID, Count: 1, Cause: stuck.Cause}
		if !stuck.Since.IsZero() {
			t.Since = &stuck.Since
		}
		switch stuck.Kind {
		case pgoutbox.KindBoard:
			t.Board = stuck.Key
		case pgoutbox.KindCard:
			t.Card = tracker.KeyPrefix + stuck.Key
		}
		t.Next = "Fix the query or its data. triggerd retries by itself."
		if stuck.Rejected {
			t.Next = "Correct the value in the application or in its query. If triggerd lacks the board, run `triggerd postgres import --tenant " + stuck.TenantID + "`."
		}
		out = append(out, t)
	}
	if others := int(r.StuckCount) - len(out); others > 0 && len(out) > 0 {
		out[len(out)-1].Count += others
	}
	return out
}

// leftOutTroubles returns a trouble for each tenant, which names the first of its cards and boards.
func leftOutTroubles(entries []pgoutbox.LeftOut) (out []Trouble) {
	for _, first := range entries {
		t := Trouble{
			Kind: troublePostgresLeftOut, Tenant: first.TenantID, Count: int(first.Count), Since: &first.Since,
			Cause: fmt.Sprintf("in the %s %s, %s", first.Kind, first.Key, first.Cause),
			Next:  "Correct the value in the application or in its query. The other values arrive meanwhile.",
		}
		if first.Kind == pgoutbox.KindBoard {
			t.Board = first.Key
		} else {
			t.Card = tracker.KeyPrefix + first.Key
		}
		out = append(out, t)
	}
	return out
}

// postgresStuckTitle is Title for troublePostgresStuck.
func (t *Trouble) postgresStuckTitle() string {
	subject := "a change"
	switch {
	case t.Card != "":
		subject = "the card " + t.Card
	case t.Board != "":
		subject = "the board " + t.Board
	}
	if t.Count > 1 {
		return subject + " and " + wording.Plural(t.Count-1, "other") + " are stuck in PostgreSQL"
	}
	return subject + " is stuck in PostgreSQL"
}

// firstNames joins the first of some names.
func firstNames(names []string) string {
	if len(names) > postgresNamesMax {
		return strings.Join(names[:postgresNamesMax], ", ") + " and others"
	}
	return strings.Join(names, ", ")
}
