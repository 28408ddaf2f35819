package chaos

import (
	"cmp"
	"fmt"
	"io"
	"log"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Lease is how long a replica of a Fleet holds a claim.
const Lease = 2 * time.Second

// Fleet is a number of replicas on one database. Its methods may be called concurrently.
type Fleet struct {
	// Flags choose the database. Env is the environment of all replicas and commands.
	Flags, Env []string
	// Serve are further flags of the replicas.
	Serve []string
	Store trigger.Store
	// Database is the database's "host:port". If it is set, each replica has a Network.
	Database string

	mu       sync.Mutex
	replicas []*Replica
	started  int
}

// Start starts a replica. It takes the place of another one, which has ended, or is one more
// if instead is nil.
func (f *Fleet) Start(t *testing.T, instead *Replica) *Replica {
	t.Helper()
	f.mu.Lock()
	f.started++
	name := fmt.Sprint("replica", f.started)
	f.mu.Unlock()
	flags := slices.Concat([]string{
		"--lease", Lease.String(), "--attempt-deadline", "1500ms", "--http-timeout", "1s", "--retry-base", "50ms", "--retry-cap", "200ms", "--hole-wait", "500ms",
	}, f.Flags, f.Serve)
	var network *Proxy
	if f.Database != "" {
		var err error
		network, err = Listen(t.Context(), f.Database)
		require.NoError(t, err)
		t.Cleanup(network.Close)
		flags = append(flags, "--mongo-uri", "mongodb://"+network.Addr()+"/?directConnection=true")
	}
	r := Serve(t, f.Env, name, flags...)
	r.Network = network
	f.mu.Lock()
	defer f.mu.Unlock()
	for i := range f.replicas {
		if f.replicas[i] == instead {
			f.replicas[i] = r
			return r
		}
	}
	f.replicas = append(f.replicas, r)
	return r
}

// Pick returns any of the replicas.
func (f *Fleet) Pick(random *rand.Rand) *Replica {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.replicas[random.IntN(len(f.replicas))]
}

// Named returns the replica with a name, or one that has taken its place.
func (f *Fleet) Named(name string) *Replica {
	f.mu.Lock()
	defer f.mu.Unlock()
	at := slices.IndexFunc(f.replicas, func(r *Replica) bool { return r.Name == name })
	return f.replicas[max(at, 0)]
}

// Front starts a server that passes each request on to the replica that pick returns, as a load
// balancer does.
func Front(t *testing.T, pick func(r *http.Request) *Replica) *httptest.Server {
	t.Helper()
	front := httptest.NewServer(&httputil.ReverseProxy{
		Rewrite:   func(r *httputil.ProxyRequest) { r.SetURL(&url.URL{Scheme: "http", Host: pick(r.In).Addr}) },
		Transport: &http.Transport{DisableKeepAlives: true},
		ErrorLog:  log.New(io.Discard, "", 0),
	})
	t.Cleanup(front.Close)
	return front
}

// Check waits until all work of the tenant is done, and returns the events. accepted are the keys
// of the launches that bots have accepted. It checks that
//
//   - the changes of each card are in the log once and in order,
//   - the bots have accepted exactly the launches that the events owe, unless the card was deleted
//     before,
//   - `triggerd fsck` finds nothing.
func (f *Fleet) Check(t *testing.T, tenantID string, accepted func() []string, owed func(e *trigger.Event) (rowIDs []string)) []trigger.Event {
	t.Helper()
	var head *trigger.Head
	var rows []trigger.Effect
	var left string
	defer func() {
		if t.Failed() {
			t.Log(left)
		}
	}()
	Eventually(t, "all work to be done", func() bool {
		pending, err := f.Store.CardsPending(t.Context(), f.Store.Now().Add(time.Hour), 1)
		require.NoError(t, err)
		head, err = f.Store.HeadGet(t.Context(), tenantID)
		require.NoError(t, err)
		// One query for all: between two, a claimed row could become pending, and be in neither.
		rows, err = f.Store.EffectList(t.Context(), trigger.EffectQuery{TenantID: tenantID, Limit: 1_000_000, Fields: []string{"state", "outcome", "key", "card_id"}})
		require.NoError(t, err)
		live := slices.IndexFunc(rows, func(row trigger.Effect) bool { return row.State.Live() || row.State == trigger.StateRunning })
		left = fmt.Sprintf("cards with events that are not in the log: %v; %d of %d events are matched", pending, head.Cursor, head.Seq)
		if live >= 0 {
			left += fmt.Sprintf("; %s is %s", rows[live].ID, rows[live].State)
		}
		return len(pending) == 0 && head.Cursor == head.Seq && live < 0
	})
	events, err := f.Store.EventList(t.Context(), tenantID, 0, head.Seq)
	require.NoError(t, err)
	surplus := make(map[string]int) // how often a key was accepted, but not owed; negative if it is missing
	for _, key := range accepted() {
		surplus[key]++
	}
	keys := make(map[string]string) // by row id
	for i := range rows {
		keys[rows[i].ID] = rows[i].BaseKey()
	}
	deleted := make(map[string]bool)
	last := make(map[string]*tracker.Snapshot) // of each card
	for i := range events {
		e := &events[i]
		if e.After != nil && !trigger.IsEffectEvent(e.Kind) {
			before := last[e.After.Incarnation]
			if before != nil && e.Before != nil {
				require.Greater(t, e.CardRev, before.Rev, "event %d: each change of a card is made once", e.Seq)
				before.Rev = e.Before.Rev // what is noted about the card's issue makes no event
			}
			require.Equal(t, before, e.Before, "event %d: each change of a card is on top of the latest one", e.Seq)
			last[e.After.Incarnation] = new(*e.After)
		}
		if e.Kind == tracker.KindDeleted {
			deleted[e.CardID] = true
		}
		for _, id := range owed(e) {
			surplus[cmp.Or(keys[id], id)]--
		}
	}
	for _, row := range rows {
		if row.Outcome == trigger.OutcomeCardGone && deleted[row.CardID] && surplus[row.BaseKey()] < 0 {
			surplus[row.BaseKey()]++
		}
	}
	maps.DeleteFunc(surplus, func(_ string, n int) bool { return n == 0 })
	require.Empty(t, surplus, "launches that were accepted but not owed (1 or more), or owed but not accepted (-1)")
	out, errOut, code := Run(t, f.Env, append([]string{"fsck", "--stuck-after", "1s"}, f.Flags...)...)
	require.Zero(t, code, out+errOut)
	return events
}

// Eventually waits for a condition of the database.
func Eventually(t *testing.T, what string, cond func() bool) {
	t.Helper()
	deadline := time.Now().Add(wait.Deadline) // after an error of the database, a launch waits for up to a minute
	for {
		began := time.Now()
		if cond() {
			return
		}
		require.True(t, time.Now().Before(deadline), "waiting for %s", what)
		time.Sleep(max(20*time.Millisecond, 4*time.Since(began))) // leave the processors to what it waits for
	}
}
