package api

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/launch"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// awaitFailed waits until the tenant has so many failed rows.
func (s *customerScene) awaitFailed(n int) {
	s.t.Helper()
	wait.Until(s.t, "the rows have failed", func() bool { return s.failed() == n })
}

func (s *customerScene) failed() int {
	s.t.Helper()
	return len(body[Page[Effect]](s.t, s.as(s.editor, "GET effects?state=failed", ""), http.StatusOK).Items)
}

func (s *customerScene) deleted(path string) []string {
	s.t.Helper()
	return body[Deleted](s.t, s.try("DELETE "+path, ""), http.StatusOK).Notes
}

// deleteKeepingFailures deletes a trigger as version 0.11.0 did.
func (s *customerScene) deleteKeepingFailures(name string) {
	s.t.Helper()
	stored, err := s.Mem.Subscriptions().Get(s.t.Context(), "acme", name)
	require.NoError(s.t, err)
	require.NoError(s.t, s.Mem.Subscriptions().Delete(s.t.Context(), "acme", stored.ID, stored.Revision))
}

func TestW30_DeletingAMembersTriggerEndsItsProblems(t *testing.T) {
	t.Parallel()
	s := newCustomerScene(t, launch.Loopback...)
	s.ok("POST subscriptions", onNewCards("hook", `"bot":"own"`))
	s.ok("POST subscriptions", onNewCards("offered", `"bot":"shared"`))
	s.ok("POST subscriptions", onNewCards("condition", `"bot":"own","when":"card.labels[7] == 'x'"`))
	s.byEditor("POST subscriptions", onNewCards("operators", `"bot":"closed"`))
	s.addCard()
	s.addCard()
	s.awaitFailed(8)

	const ends = ", which ends that problem"
	require.Contains(t, s.ok("POST subscriptions/dry-run?if_deleted=true", onNewCards("hook", `"bot":"own"`)), "discards 2 failed requests")
	require.Equal(t, 8, s.failed())
	require.Equal(t, []string{"this change discards 2 failed requests" + ends}, s.deleted("subscriptions/hook"))
	require.Equal(t, 6, s.failed())
	require.Equal(t, []string{"this change discards 2 failed events" + ends}, s.deleted("subscriptions/condition"))
	require.Contains(t, s.byEditor("DELETE subscriptions/offered", ""), "discards 2 failed requests")
	require.Contains(t, s.byEditor("DELETE subscriptions/operators", ""), "keeps 2 failed or held launches")

	incidents, err := s.api.Health().Incidents(t.Context(), "acme", nil)
	require.NoError(t, err)
	require.Len(t, incidents, 1)
	require.Equal(t, "bot closed", incidents[0].Owner)
}

func TestDeletingAMembersBotDiscardsTheFailuresOfDeletedTriggers(t *testing.T) {
	t.Parallel()
	s := newCustomerScene(t, launch.Loopback...)
	s.ok("POST subscriptions", onNewCards("gone", `"bot":"own"`))
	s.ok("POST subscriptions", onNewCards("moved", `"bot":"own"`))
	s.addCard()
	s.awaitFailed(2)
	s.deleteKeepingFailures("gone")
	moved, err := s.Mem.Subscriptions().Get(t.Context(), "acme", "moved")
	require.NoError(t, err)
	shared, err := s.Mem.Bots().Get(t.Context(), "acme", "shared")
	require.NoError(t, err)
	moved.BotID = shared.ID
	moved.Revision++
	require.NoError(t, s.Mem.Subscriptions().Save(t.Context(), moved))

	notes := s.deleted("bots/own")
	require.Len(t, notes, 2)
	require.Contains(t, notes[0], "discards 1 failed request")
	require.Contains(t, notes[1], "it will not get 1 unfinished request")
	require.Equal(t, 1, s.failed())
	s.await("moved", trigger.StateFailed)
}
