package server

import (
	"net/http"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/servertest"
)

func TestAReplicaWorksDuringItsShutdownDelay(t *testing.T) {
	t.Parallel()
	b := start(t, withTiming(func(timing *Timing) { timing.ShutdownDelay = time.Hour }))
	b.Subscribe(t)
	delays := make(chan time.Duration, 2)
	elapsed := make(chan struct{})
	elapse := sync.OnceFunc(func() { close(elapsed) })
	defer elapse()
	b.server.sleep = func(d time.Duration) {
		delays <- d
		<-elapsed
	}
	go b.server.Stop()
	require.Equal(t, time.Hour, servertest.Recv(t, delays))

	require.Equal(t, http.StatusServiceUnavailable, b.get(t, "", "/readyz").Status)
	require.Equal(t, http.StatusOK, b.get(t, "", "/healthz").Status)
	require.Equal(t, http.StatusAccepted, b.deliver(t, delivery{body: servertest.Payload(t, "issues.opened")}).Status)
	servertest.Recv(t, b.Launched)

	elapse()
	b.server.Stop()
	require.Empty(t, delays, "a second Stop doesn't wait again")
	_, err := b.Client.Get(b.URL + "/healthz") //nolint:bodyclose // there is no body
	require.Error(t, err)
}
