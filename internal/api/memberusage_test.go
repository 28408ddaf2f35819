package api

import (
	"context"
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/plan"
	"github.com/triggerd/triggerd/internal/store/member"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/launch"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func (s *customerScene) usage() TenantUsage {
	s.t.Helper()
	return body[TenantUsage](s.t, s.try("GET usage", ""), http.StatusOK)
}

func TestT14_UsageAndTheLimitInTheAPI(t *testing.T) {
	t.Parallel()
	wait.OneMonth(t)
	s := newCustomerScene(t, launch.Loopback...)
	now := s.Mem.Now().UTC()
	aYearAgo := time.Date(now.Year()-1, now.Month(), 1, 0, 0, 0, 0, time.UTC)
	member.AddUsage(t.Context(), new(zerolog.Nop()), s.Mem, s.Mem, "acme", member.Runs(412, aYearAgo))
	s.ok("POST subscriptions", onNewCards("mine", `"bot":"own"`))
	s.byEditor("POST subscriptions", onNewCards("sync", `"bot":"shared"`))
	s.addCard()
	s.ok("POST bots/own/test", "")
	s.byEditor("POST bots/own/test", "")
	wait.Until(t, "a firing and a member's test are counted", func() bool { return s.usage().Items[0].MemberRuns == 2 })

	usage := s.usage()
	assert.Nil(t, usage.RunsPerMonth)
	require.Len(t, usage.Items, 13)
	assert.Equal(t, MonthlyUsage{Month: now.Format("2006-01"), MemberRuns: 2}, usage.Items[0])
	assert.Equal(t, MonthlyUsage{Month: aYearAgo.Format("2006-01"), MemberRuns: 412}, usage.Items[12])
	assert.NotContains(t, s.ok("POST plan", "{}")+s.ok("POST subscriptions/mine/dry-run", ""), "monthly limit")

	tenant, err := s.Mem.Tenants().Get(t.Context(), "", "acme")
	require.NoError(t, err)
	tenant.MemberLimits.RunsPerMonth = trigger.LimitOf(2)
	tenant.Revision++
	require.NoError(t, s.Mem.Tenants().Save(t.Context(), tenant))
	const reached = "the monthly limit of 2 runs is reached"
	failed := s.await("mine", trigger.StateFailed)
	reruns := body[Bulk](t, s.try("POST effects/bulk", `{"action":"rerun","filter":{"state":"failed"}}`), http.StatusCreated)
	for request, text := range map[string]string{
		"POST bots/own/test": "", "POST subscriptions/mine/run": `{"card":"work-1"}`,
		"POST " + failed + "/rerun": "", "POST effects/bulk/" + reruns.ID + "/run": `{"digest":"` + reruns.Digest + `"}`,
	} {
		got := s.try(request, text)
		assert.Equal(t, http.StatusConflict, got.Status, request)
		assert.Contains(t, got.Body, reached, request)
	}
	s.byEditor("POST subscriptions/sync/run", `{"card":"work-1"}`)
	assert.Equal(t, reached, body[plan.Plan](t, s.try("POST plan", "{}"), http.StatusOK).RunLimit)
	assert.Contains(t, s.ok("POST subscriptions/mine/dry-run", ""), reached)
	assert.NotContains(t, s.byEditor("POST subscriptions/sync/dry-run", ""), reached)
	assert.Contains(t, s.byEditor("GET status", ""), `"kind":"run_limit","severity":"warning","by_member":true`)
	assert.Equal(t, new(2), s.usage().RunsPerMonth)
	assert.Equal(t, 2, s.usage().Items[0].MemberRuns, "a rejected test is no run")
}

// A rerun launches anew, and is exempt from launches_per_day. If it were free, nothing would limit a member's launches.
func TestT14_AMembersRerunCounts(t *testing.T) {
	t.Parallel()
	wait.OneMonth(t)
	s := newCustomerScene(t, launch.Loopback...)
	used := func() int { return s.usage().Items[0].MemberRuns }
	s.ok("POST subscriptions", onNewCards("mine", `"bot":"own"`))
	s.addCard()
	wait.Until(t, "the firing is counted", func() bool { return used() == 1 })

	s.ok("POST "+s.await("mine", trigger.StateFailed)+"/replay", "")
	s.byEditor("POST "+s.await("mine", trigger.StateFailed)+"/rerun", "")
	assert.Equal(t, 1, used(), "a retry and an editor's rerun are free")

	s.ok("POST "+s.await("mine", trigger.StateFailed)+"/rerun", "")
	assert.Equal(t, 2, used())

	s.await("mine", trigger.StateFailed)
	reruns := body[Bulk](t, s.try("POST effects/bulk", `{"action":"rerun","filter":{"state":"failed"}}`), http.StatusCreated)
	for range 2 {
		s.ok("POST effects/bulk/"+reruns.ID+"/run", `{"digest":"`+reruns.Digest+`"}`)
		assert.Equal(t, 3, used())
	}
}

func TestW9_MembersForecastOneAtATime(t *testing.T) {
	t.Parallel()
	b := setup(t)
	customer := b.role(t, trigger.RoleMember, "acme", "sam")
	editor := b.role(t, trigger.RoleEditor, "acme", "eve")
	send := func(ctx context.Context, token, path, text string) int {
		response := httptest.NewRecorder()
		b.api.ServeHTTP(response, b.requestAs(t, http.MethodPost, acmePath+path, token, text, "").WithContext(ctx))
		return response.Code
	}
	limit := b.api.memberViews[fromView]().memberForecasts
	admitted := func(n int) func() bool {
		return func() bool {
			limit.mu.Lock()
			defer limit.mu.Unlock()
			return limit.calls["acme"] != nil && limit.calls["acme"].n == n
		}
	}
	require.True(t, limit.enter(t.Context(), "acme"), "stands for a plan that runs")

	var calls sync.WaitGroup
	for range 3 { // more than other callers may have at once
		calls.Go(func() { assert.Equal(t, http.StatusOK, send(t.Context(), customer, "plan", "{}")) })
	}
	const draft = `{"name":"draft","on":{"kinds":["card.created"]},"do":{"comment":"Hello"}}`
	calls.Go(func() { assert.Equal(t, http.StatusOK, send(t.Context(), customer, "subscriptions/dry-run", draft)) })
	impatient, hangUp := context.WithCancel(t.Context())
	calls.Go(func() { send(impatient, customer, "plan", "{}") })
	wait.Until(t, "five calls wait", admitted(6))
	assert.Equal(t, http.StatusOK, send(t.Context(), editor, "plan", "{}"), "an editor does not wait")

	hangUp()
	wait.Until(t, "the ended request has left", admitted(5))
	limit.leave("acme")
	calls.Wait()
}

func TestW9_MembersForecastsGetAShareOfTheTime(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		runs       trigger.Limit
		took, want time.Duration
	}{
		"a short plan":           {trigger.LimitOf(100), time.Second, 0},
		"a long plan":            {trigger.LimitOf(100), 4 * time.Second, 15 * time.Second},
		"a very long plan":       {trigger.LimitOf(100), time.Minute, 25 * time.Second},
		"without runs_per_month": {trigger.Unlimited, time.Minute, 0},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				a := &API{}
				a.Store = boardmem.New()
				a.MemberLimits.RunsPerMonth = c.runs
				limit := a.newMemberForecasts()
				began := time.Now()
				require.True(t, limit.enter(t.Context(), "acme"))
				time.Sleep(c.took)
				limit.leaveAfterPause(t.Context(), "acme", began)

				ended := time.Now()
				require.True(t, limit.enter(t.Context(), "other"))
				require.True(t, limit.enter(t.Context(), "acme"))
				assert.Equal(t, c.want, time.Since(ended))
			})
		})
	}
}
