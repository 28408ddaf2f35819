package server

import (
	"context"
	"net/http"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/manage/githubconnect"
	"github.com/triggerd/triggerd/internal/provider/githubsync"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// latest returns the hook's latest deliveries, once there are as many as asked for. -1 returns those
// that are there.
func (b *bundle) latest(t *testing.T, token string, n int) (list []trigger.HookDelivery) {
	t.Helper()
	require.Eventually(t, func() bool {
		list = as[api.Page[trigger.HookDelivery]](t, http.StatusOK, b.get(t, token, "/v1/tenants/acme/hooks/"+servertest.HookID+"/deliveries")).Items
		return len(list) >= n
	}, servertest.Wait, 20*time.Millisecond)
	if n >= 0 {
		require.Len(t, list, n)
	}
	return list
}

// People see what came to a hook, to whichever replica, and why it was refused or ignored.
func TestDeliveriesAreSeen(t *testing.T) {
	t.Parallel()
	replicas := twoReplicas(t)
	b := replicas[0]
	token := b.token(t, "acme")
	require.Empty(t, b.latest(t, token, 0))
	id := uuid.NewString()
	opened, ping := servertest.Payload(t, "issues.opened"), servertest.Payload(t, "ping")
	for i, c := range []struct {
		d           delivery
		event, from string
		status, why string
	}{
		{delivery{event: "ping", body: ping, secret: servertest.SecondSecret}, "ping", "", "refused", "need the same secret"},
		{delivery{event: "ping", body: ping, edit: func(r *http.Request) { r.Header.Set("Content-Type", "application/x-www-form-urlencoded") }}, "ping", "", "refused", "change the webhook's content type"},
		{delivery{event: "ping", body: servertest.Changed(t, "ping", map[string]any{"hook.events": []string{"push"}})}, "ping", "Octocoders/Hello-World", "accepted", "does not send issues"},
		{delivery{event: "ping", body: ping}, "ping", "Octocoders/Hello-World", "accepted", ""},
		{delivery{id: id, body: opened}, "issues.opened", "Codertocat/Hello-World", "accepted", ""},
		{delivery{id: id, body: opened}, "issues.opened", "Codertocat/Hello-World", "duplicate", ""},
		{delivery{event: "issue_comment", body: servertest.Payload(t, "issue_comment.created")}, "issue_comment.created", "Codertocat/Hello-World", "ignored", "set its field comments"},
		{delivery{event: "star", body: []byte(`{}`)}, "star", "", "ignored", "you can deselect it"},
		{delivery{body: servertest.Changed(t, "issues.opened", map[string]any{"issue.updated_at": nil})}, "issues.opened", "Codertocat/Hello-World", "refused", "issue.updated_at"},
	} {
		replicas[i%2].deliver(t, c.d)
		got := b.latest(t, token, i+1)[0]
		require.Equal(t, []string{c.event, c.from, c.status}, []string{got.Event, got.Repository, got.Status}, i)
		require.Contains(t, got.Why, c.why, i)
		require.NotEmpty(t, got.ID)
	}
}

// A sender who does not know the secret can fill the list of refused deliveries only.
func TestRefusedDeliveriesDontHideOthers(t *testing.T) {
	t.Parallel()
	b := start(t)
	token := b.token(t, "acme")
	b.deliver(t, delivery{body: servertest.Payload(t, "issues.opened")})
	for range 50 {
		b.deliver(t, delivery{body: servertest.Payload(t, "issues.opened"), secret: "guessed"})
	}
	list := b.latest(t, token, 21)
	require.True(t, slices.ContainsFunc(list, func(d trigger.HookDelivery) bool { return d.Status == "accepted" }))
}

// Anybody can send a request that is refused.
func TestRequestsOfStrangersAreNoFaultAndHideNone(t *testing.T) {
	t.Parallel()
	b := start(t)
	viewer := b.token(t, "acme")
	send := func(webhook int, secret string) {
		b.deliver(t, delivery{event: "ping", body: servertest.Payload(t, "ping"), secret: secret, edit: func(r *http.Request) {
			r.Header.Set(githubsync.HeaderWebhook, strconv.Itoa(webhook))
		}})
	}
	state := func() githubconnect.State {
		return as[api.Checked](t, 200, b.get(t, viewer, "/v1/tenants/acme/hooks/"+servertest.HookID+"/check?lately=true")).Steps[0].State
	}
	send(1, "guessed")
	b.latest(t, viewer, 1)
	require.Equal(t, githubconnect.Waits, state())
	send(77, "")
	b.latest(t, viewer, 2)
	require.Equal(t, githubconnect.OK, state())
	send(77, "an old one")
	b.latest(t, viewer, 3)
	require.Equal(t, githubconnect.Failed, state())
	for range 25 {
		send(1, "guessed")
	}
	b.latest(t, viewer, 22)
	require.Equal(t, githubconnect.Failed, state())
}

// What can't be written is written later, also by a replica that stops.
func TestDeliveriesAreListedLater(t *testing.T) {
	t.Parallel()
	b := start(t)
	failed := make(chan struct{}, 100)
	b.Store.On("HookStateSave", func(context.Context) error {
		failed <- struct{}{}
		return servertest.ErrFault
	})
	b.deliver(t, delivery{body: servertest.Payload(t, "issues.opened")})
	servertest.Recv(t, failed)
	b.deliver(t, delivery{event: "ping", body: servertest.Payload(t, "ping")})
	servertest.Recv(t, failed)
	b.Store.Heal()
	b.server.Stop()
	state, err := b.Mem.HookStates().List(t.Context(), "acme")
	require.NoError(t, err)
	require.Len(t, state, 1)
	require.Len(t, state[0].Deliveries, 2)
	require.Equal(t, "ping", state[0].Deliveries[0].Event)
}
