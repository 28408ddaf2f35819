package web

import (
	"html"
	"net/http"
	"testing"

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
