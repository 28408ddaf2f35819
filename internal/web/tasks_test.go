package web

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/outage"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	attentionPage = "/w/acme/attention"
	retryAll      = attentionPage + "?replay=chosen"
)

var taskField = regexp.MustCompile(`name="task" value="([\w-]+)"`)

// failedLaunches is a running site in virtual time, whose bot has failed and works again.
type failedLaunches struct {
	*site
	count int
	mu    sync.Mutex
	sent  map[string]int
}

func newFailedLaunches(t *testing.T, count int) *failedLaunches {
	t.Helper()
	s := &failedLaunches{site: setupVirtual(t), count: count, sent: make(map[string]int)}
	s.Settled = make(chan trigger.Settle, count)
	s.Launch = func(_ context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.sent[r.Key]++
		return trigger.Launched{}, nil
	}
	s.Subscribe(t)
	for i := range count {
		s.effect(t, int64(i+1), trigger.StateFailed, nil)
	}
	s.run(t)
	return s
}

func (s *failedLaunches) requireEachSentOnce(t *testing.T) {
	t.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	require.Len(t, s.sent, s.count)
	for key, times := range s.sent {
		require.Equal(t, 1, times, key)
	}
}

// decide confirms the panel at an address, for all launches at once.
func (v *visitor) decide(t *testing.T, at string) seen {
	t.Helper()
	return v.post(t, at, "digest", digestField.FindStringSubmatch(v.get(t, at).Body)[1])
}

func (s *site) countIn(t *testing.T, state trigger.State) int {
	t.Helper()
	rows, err := s.Mem.EffectList(t.Context(), trigger.EffectQuery{TenantID: "acme", EffectFilter: trigger.EffectFilter{State: state}, Limit: 1000})
	require.NoError(t, err)
	return len(rows)
}

func TestABulkRetryContinuesWithoutItsPage(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newFailedLaunches(t, 600)
		v := s.as(t, trigger.RoleEditor)
		got := v.decide(t, retryAll)
		got.shows(t, "Retrying 600 launches", "continues if you leave this page")
		require.Positive(t, s.countIn(t, trigger.StateFailed))
		s.as(t, trigger.RoleViewer).get(t, attentionPage).shows(t, "Retrying 600 launches")
		require.NotContains(t, s.as(t, trigger.RoleMember).get(t, "/w/acme/triggers").Body, "Retrying")

		time.Sleep(time.Minute)
		s.requireEachSentOnce(t)
		v.get(t, taskAddress(attentionPage, taskField.FindStringSubmatch(got.Body)[1])).shows(t, "600 launches queued.")
		v.get(t, attentionPage).shows(t, "Nothing needs attention")
	})
}

func TestAnInterruptedBulkRetryShowsAsUnfinished(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newFailedLaunches(t, 600)
		v := s.as(t, trigger.RoleEditor)
		v.decide(t, retryAll)
		s.pages.Stop()
		time.Sleep(time.Minute)
		require.Positive(t, s.countIn(t, trigger.StateFailed))

		s.pages.tasks = newTaskRunner() // as another replica has
		colleague := s.as(t, trigger.RoleEditor)
		page := colleague.get(t, attentionPage)
		page.shows(t, "Unfinished: Retrying 600 launches.", "The server was stopped.")
		viewer := s.as(t, trigger.RoleViewer)
		require.Equal(t, http.StatusUnprocessableEntity, viewer.post(t, attentionPage, "task", taskField.FindStringSubmatch(page.Body)[1], "stop", "").Status)
		colleague.submit(t, page, "task").shows(t, "Retrying 600 launches:")
		time.Sleep(time.Minute)
		s.requireEachSentOnce(t)
	})
}

func TestStoppingATaskEndsIt(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newFailedLaunches(t, 40)
		s.api.Dead.BulkRate = 4
		v := s.as(t, trigger.RoleEditor)
		got := v.decide(t, attentionPage+"?discard=chosen")
		got.shows(t, "Discarding 40 launches: 10 of 40")
		v.post(t, attentionPage, "task", taskField.FindStringSubmatch(got.Body)[1], "stop", "").shows(t, "Stopped after 10 of 40.")
		time.Sleep(time.Minute)
		require.Equal(t, 20, s.countIn(t, trigger.StateFailed), "only the page in progress is completed")
		require.NotContains(t, v.get(t, attentionPage).Body, "Discarding")
	})
}

func TestADecisionAboutAllTenantsContinuesWithoutItsPage(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := setupVirtual(t)
		s.api.Dead.BulkRate = 2
		fleet := outage.Seed(t, s.Mem, 3)
		admin := s.as(t, trigger.RoleAdmin)
		cause := regexp.MustCompile(`\?discard=\w+`).FindString(admin.get(t, "/workspaces").Body)
		got := admin.decide(t, "/workspaces"+cause)
		got.shows(t, "Discarding 24 launches")
		s.as(t, trigger.RoleEditor).post(t, "/workspaces", "task", taskField.FindStringSubmatch(got.Body)[1], "stop", "")
		time.Sleep(time.Minute)
		require.Equal(t, map[string]int{"401 discarded": 24}, fleet.Changed(t, s.Mem))
	})
}

func TestDeletingALargeBoardContinuesWithoutItsPage(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := setupVirtual(t)
		token := s.token(t, trigger.RoleEditor)
		s.do(t, token, http.MethodPost, "/boards", `{"name":"big","columns":[{"id":"todo"}]}`, nil)
		for i := range cardsPerStep + 5 {
			s.do(t, token, http.MethodPost, "/cards", fmt.Sprintf(`{"board":"big","column":"todo","title":"Card %d"}`, i), nil)
		}
		v := s.as(t, trigger.RoleEditor)
		require.Equal(t, attentionPage, v.submit(t, v.get(t, "/w/acme/boards/big/delete"), "shown").Path)
		time.Sleep(time.Minute)
		_, err := s.Mem.Boards().Get(t.Context(), "acme", "big")
		require.ErrorIs(t, err, tracker.ErrNotFound)
		v.get(t, taskAddress(attentionPage, "board-big")).shows(t, "The board big was deleted.")
	})
}

func TestDiscardingThePausedBotsQueue(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := setupVirtual(t)
		s.Subscribe(t)
		v := s.as(t, trigger.RoleEditor)
		v.post(t, "/w/acme/bots/implementer/pause")
		for i := range 7 {
			s.effect(t, int64(i+1), trigger.StatePending, nil)
		}
		failed := s.effect(t, 10, trigger.StateFailed, nil)
		const query = "?bot=implementer&amp;discard=queued"
		require.Contains(t, v.get(t, attentionPage).Body, query)
		require.Contains(t, v.get(t, "/w/acme/bots/implementer").Body, query)
		panel := v.get(t, attentionPage+"?bot=implementer&discard=queued")
		panel.shows(t, "Discard 7 launches of implementer")

		time.Sleep(time.Second)
		later := s.effect(t, 11, trigger.StatePending, func(e *trigger.Effect) { e.UpdatedAt = s.Mem.Now() })
		time.Sleep(time.Second)
		panel.Path += "?bot=implementer&discard=queued"
		v.submit(t, panel, "digest").shows(t, "7 launches discarded.")
		require.Equal(t, trigger.StatePending, s.state(t, later), "the page has not shown it")
		require.Equal(t, trigger.StateFailed, s.state(t, failed))
	})
}

func TestACauseWithoutOneOfItsLaunches(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.Subscribe(t)
	var spared string
	for i := range 8 {
		spared = s.effect(t, int64(i+1), trigger.StateFailed, nil)
	}
	v := s.as(t, trigger.RoleEditor)
	cause := replayOf.FindStringSubmatch(v.get(t, attentionPage).Body)[1]
	query := url.Values{"discard": {"chosen"}, "cause": {cause}, "except": {spared}}
	v.confirmPanel(t, attentionPage, "?"+query.Encode()).shows(t, "7 launches discarded.")
	require.Equal(t, trigger.StateFailed, s.state(t, spared))
}
