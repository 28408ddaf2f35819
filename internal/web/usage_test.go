package web

import (
	"html"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestT14_TriggersShowsTheUsage(t *testing.T) {
	t.Parallel()
	wait.OneMonth(t)
	s := customerSite(t)
	customer := s.as(t, trigger.RoleMember)
	shown := func(path string) string { return html.UnescapeString(customer.get(t, path).Body) }
	limit := func(runs int) {
		tenant, err := s.Mem.Tenants().Get(t.Context(), "", "acme")
		require.NoError(t, err)
		tenant.MemberLimits.RunsPerMonth = trigger.LimitOf(runs)
		tenant.Revision++
		require.NoError(t, s.Mem.Tenants().Save(t.Context(), tenant))
	}
	wait.Until(t, "the cursor has moved", func() bool {
		head, err := s.Mem.HeadGet(t.Context(), "acme")
		return err == nil && !head.Dirty
	})
	assert.Contains(t, shown("/w/acme/triggers"), "Your triggers have used 2 runs this month.")

	limit(1000)
	assert.Contains(t, shown("/w/acme/triggers"), "Your triggers have used 2 of 1,000 runs this month.</p>")
	ofEditor := s.as(t, trigger.RoleEditor).get(t, "/w/acme/triggers")
	assert.Contains(t, html.UnescapeString(ofEditor.Body), "Members' triggers have used 2 of 1,000 runs this month.")

	limit(2)
	assert.Contains(t, shown("/w/acme/attention"), "2 of 2 runs this month", "the problem links to this page")
	assert.Regexp(t, `2 of 2 runs this month. They don't run again until \w+ 1 \(UTC\)`, shown("/w/acme/triggers"))
	limit(0)
	assert.Contains(t, shown("/w/acme/triggers"), "Your triggers are suspended")

	got := s.Send(t, s.token(t, trigger.RoleMember), http.MethodPost, "/v1/tenants/acme/subscriptions", "",
		`{"name":"nightly","on":{"board":"work","schedule":"0 0 * * *"},"do":{"comment":"Any news?"}}`)
	require.Equal(t, http.StatusCreated, got.Status, got.Body)
	assert.Contains(t, shown("/w/acme/triggers/nightly?why=work-1"), "he monthly limit is 0 runs")
}

func TestT14_ATriggersPageShowsItsRunsAndSkippedTimes(t *testing.T) {
	t.Parallel()
	s := customerSite(t)
	customer := s.as(t, trigger.RoleMember)
	shown := func(name string) string {
		return html.UnescapeString(customer.get(t, withForecast("/w/acme/triggers/"+name)).Body)
	}
	for _, rule := range []string{
		`{"name":"nightly","on":{"board":"work","schedule":"0 0 * * *"},"do":{"comment":"Any news?"}}`,
		`{"name":"report","on":{"schedule":"0 0 * * *"},"do":{"create":{"board":"work","title":"Report"}}}`,
		`{"name":"greet","on":{"board":"work","kinds":["card.created"]},"do":{"comment":"Hello"}}`,
	} {
		got := s.Send(t, s.token(t, trigger.RoleMember), http.MethodPost, "/v1/tenants/acme/subscriptions", "", rule)
		require.Equal(t, http.StatusCreated, got.Status, got.Body)
	}
	for _, name := range []string{"nightly", "report", "greet"} {
		assert.Regexp(t, `Would use about \d+ runs a month`, shown(name), name)
	}

	tenant, err := s.Mem.Tenants().Get(t.Context(), "", "acme")
	require.NoError(t, err)
	tenant.MemberLimits.RunsPerMonth = trigger.LimitOf(20)
	tenant.Revision++
	require.NoError(t, s.Mem.Tenants().Save(t.Context(), tenant))
	report, err := s.Mem.Subscriptions().Get(t.Context(), "acme", "report")
	require.NoError(t, err)
	first := time.Date(2026, time.December, 30, 0, 0, 0, 0, time.UTC)
	report.Schedule.Skipped = trigger.Skipped{From: first, To: first.AddDate(0, 0, 1), Why: trigger.SkipRunLimit}
	report.Revision++
	require.NoError(t, s.Mem.Subscriptions().Save(t.Context(), report))
	assert.Contains(t, shown("report"), "This trigger would use about 30 runs a month, which exceeds the monthly limit of 20 runs.")
	const why = "The month's runs were used up, for each time since Wednesday, 30 December, 00:00"
	assert.Contains(t, between(t, shown("report"), "Last times", "</ul>"), why)
	assert.Contains(t, between(t, shown("report"), "What it did", "</section>"), why)
	for _, v := range []*visitor{customer, s.as(t, trigger.RoleEditor)} {
		assert.Contains(t, html.UnescapeString(v.get(t, "/w/acme/runs?trigger=report").Body), why)
		assert.NotContains(t, v.get(t, "/w/acme/runs?trigger=nightly").Body, `id="skipped"`)
	}
}
