package server

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider/githubsync"
	"github.com/triggerd/triggerd/internal/testing/npm"
	"github.com/triggerd/triggerd/internal/testing/random"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// example is a real delivery from the npm package @octokit/webhooks-examples.
type example struct {
	event, action string
	body          json.RawMessage
}

// fields returns the delivery's body, to change it.
func (e *example) fields(t *testing.T) (out map[string]any) {
	t.Helper()
	dec := json.NewDecoder(bytes.NewReader(e.body))
	dec.UseNumber()
	require.NoError(t, dec.Decode(&out))
	return out
}

// examples returns the deliveries of one kind of server.
func examples(t *testing.T, forge string) (out []example) {
	t.Helper()
	for _, e := range npm.Examples(t, forge) {
		out = append(out, example{e.Event, e.Action, e.Body})
	}
	return out
}

func marshal(t *testing.T, v any) []byte {
	t.Helper()
	raw, err := json.Marshal(v)
	require.NoError(t, err)
	return raw
}

func TestEachRealPayloadIsTaken(t *testing.T) {
	t.Parallel()
	b := setup(t)
	for _, forge := range []string{npm.GitHubCom, npm.EnterpriseServer} {
		for i, e := range examples(t, forge) {
			a := b.deliver(t, delivery{event: e.event, body: e.body})
			require.Less(t, a.Status, 300, "%s %d: %s %s: %s", forge, i, e.event, e.action, a.Body)
		}
	}
}

// randomOrders returns how many random orders a test tries, and its source of random numbers.
func randomOrders(t *testing.T) (int, *rand.Rand) {
	t.Helper()
	return random.Longer(20), rand.New(rand.NewPCG(random.Seed(t), 0))
}

// twoReplicas starts two replicas on the same store.
func twoReplicas(t *testing.T, opts ...option) [2]*bundle {
	t.Helper()
	one := start(t, opts...)
	two := *one
	p := one.server.p
	p.Name = "replica-2"
	var err error
	two.server, err = New(p)
	require.NoError(t, err)
	require.NoError(t, two.server.Start(t.Context()))
	t.Cleanup(two.server.Stop)
	two.URL = "http://" + two.server.Addr()
	return [2]*bundle{one, &two}
}

// deliverOverlapping sends the deliveries in random order, up to four of them concurrently, and
// each to a random replica.
func deliverOverlapping(t *testing.T, r *rand.Rand, replicas [2]*bundle, ds []delivery) {
	t.Helper()
	r.Shuffle(len(ds), func(i, j int) { ds[i], ds[j] = ds[j], ds[i] })
	for len(ds) > 0 {
		n := min(1+r.IntN(4), len(ds))
		statuses := make([]int, n)
		var all sync.WaitGroup
		for i, d := range ds[:n] {
			b := replicas[r.IntN(2)]
			req := b.request(t, d)
			all.Go(func() {
				if resp, err := b.Client.Do(req); err == nil {
					_ = resp.Body.Close()
					statuses[i] = resp.StatusCode
				}
			})
		}
		all.Wait()
		for i := range statuses {
			require.Equal(t, http.StatusAccepted, statuses[i], "%s", ds[i].body)
		}
		ds = ds[n:]
	}
}

// uuid1 returns a delivery id like GitHub's: a UUID of version 1, which contains the
// time.
func uuid1(at time.Time, n int) string {
	const epoch = 0x01B21DD213814000 // from 1582-10-15 to 1970, in units of 100 ns
	ticks := uint64(at.UnixNano()/100) + epoch
	return fmt.Sprintf("%08x-%04x-1%03x-8000-%012x", uint32(ticks), uint16(ticks>>32), uint16(ticks>>48)&0xfff, n)
}

// Two replicas get the real deliveries about issues. The cards are the same at the end,
// in whatever order the deliveries arrive, and however they overlap.
func TestRealPayloadsEndTheSameInAnyOrder(t *testing.T) {
	t.Parallel()
	orders, r := randomOrders(t)
	replicas := twoReplicas(t)
	replicas[0].editHook(t, func(h *trigger.Hook) { h.Repositories, h.PullRequests = []string{"codertocat/*"}, true })
	var all []map[string]any
	for _, e := range examples(t, npm.GitHubCom) {
		if e.event == "issues" && e.action != "deleted" && e.action != "transferred" {
			all = append(all, e.fields(t))
		}
	}
	require.Len(t, all, 27)
	var want string
	for n := range orders {
		var ds []delivery
		cards := make(map[string]bool)
		for i, fields := range all {
			fields["repository"].(map[string]any)["id"] = n + 1 // each order has cards of its own
			body := marshal(t, fields)
			d, err := githubsync.ParseIssue(body)
			require.NoError(t, err)
			cards[d.CardID("acme")] = true
			ds = append(ds, delivery{id: uuid1(d.Issue.UpdatedAt.Add(time.Duration(i)*time.Millisecond), n), body: body})
		}
		deliverOverlapping(t, r, replicas, ds)
		var ends []string
		for id := range cards {
			c, err := tracker.CardGet(t.Context(), replicas[0].Mem, "acme", id)
			require.NoError(t, err)
			slices.Sort(c.Labels)
			slices.Sort(c.Assignees)
			ends = append(ends, fmt.Sprintf("#%d %s %q %q %q %q", c.External.Number, c.ColumnID, c.Title, c.Body, c.Labels, c.Assignees))
		}
		slices.Sort(ends)
		got := strings.Join(ends, "\n")
		if n == 0 {
			want = got
		}
		require.Equal(t, want, got, "order %d", n)
	}
	t.Log(want)
}

// Issues get one to three labels, each of them once, and no delivery is lost. Each
// label launches its bot once, in whatever order the deliveries arrive, and although
// one-shot subscriptions take labels off the cards.
func TestEachLabelFiresOnceInAnyOrder(t *testing.T) {
	t.Parallel()
	orders, r := randomOrders(t)
	labels := []string{"bug", "docs", "ship-it"}
	replicas := twoReplicas(t, func(b *bundle, _ *Params) {
		b.Settled = make(chan trigger.Settle, len(labels)*orders+1)
		b.Launch = func(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
			return trigger.Launched{RunID: "run"}, nil
		}
	})
	b := replicas[0]
	unguarded := 0
	for _, l := range append([]string{"last"}, labels...) {
		s := &trigger.Subscription{
			TenantID: "acme", ID: "sub-" + l, Revision: 1, SubscriptionSpec: trigger.SubscriptionSpec{
				BotID: servertest.BotID, MaxPerMinute: &unguarded, If: trigger.Conditions{Columns: []string{"todo"}, LabelsAll: []string{l}},
			},
		}
		if l != "bug" {
			s.Consume = []string{l}
		}
		require.NoError(t, b.Mem.Subscriptions().Save(t.Context(), s))
	}
	want := make(map[string][]string) // the cards, by subscription
	total := 0
	for n := range orders {
		set := labels[:1+r.IntN(len(labels))]
		ds := labelling(t, r, n+1, set)
		d, err := githubsync.ParseIssue(ds[0].body)
		require.NoError(t, err)
		for _, l := range set {
			want["sub-"+l] = append(want["sub-"+l], d.CardID("acme"))
			total++
		}
		deliverOverlapping(t, r, replicas, ds)
	}
	// Events are matched in order. So when the last one has its row, all others have theirs.
	deliverOverlapping(t, r, replicas, labelling(t, r, orders+1, []string{"last"}))
	settled := 1
	for !strings.HasSuffix(servertest.Recv(t, b.Settled).EffectID, "|sub-last") {
		settled++
	}
	owed := func(sub string) []trigger.Effect {
		rows, err := b.Mem.EffectList(t.Context(), trigger.EffectQuery{
			TenantID: "acme", EffectFilter: trigger.EffectFilter{SubscriptionID: sub}, Newest: true, Limit: total + 1,
		})
		require.NoError(t, err)
		return rows
	}
	for sub, cards := range want {
		var got []string
		for _, row := range owed(sub) {
			got = append(got, row.CardID)
		}
		slices.Sort(cards)
		slices.Sort(got)
		require.Equal(t, cards, got, sub)
	}
	for ; settled < total+1; settled++ {
		servertest.Recv(t, b.Settled)
	}
	for sub := range want {
		for _, row := range owed(sub) {
			require.Equal(t, trigger.OutcomeLaunched, row.Outcome)
		}
	}
}

// labelling returns the deliveries of a person who labels an issue. The issue is new,
// or older than the hook. The labels are set at the same time, or some time apart.
// Snapshots may include later changes of the same second.
func labelling(t *testing.T, r *rand.Rand, repository int, labels []string) (ds []delivery) {
	t.Helper()
	at := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	created, isNew := at, r.IntN(2) == 0
	if !isNew {
		created = at.AddDate(-1, 0, 0)
	}
	times := make([]time.Time, len(labels))
	for i := range times {
		at = at.Add(time.Duration(1+r.IntN(4)*300) * time.Millisecond)
		times[i] = at
	}
	add := func(action string, at time.Time, label any) {
		updated, shown := at.Truncate(time.Second), []any{}
		for i, l := range labels {
			if times[i].After(at) && (times[i].Truncate(time.Second).After(updated) || r.IntN(2) == 0) {
				continue
			}
			shown = append(shown, map[string]any{"id": i + 1, "name": l})
		}
		body := map[string]any{"issue.labels": shown, "issue.created_at": created, "issue.updated_at": updated, "repository.id": repository, "action": action}
		if label != nil {
			body["label"] = label
		}
		ds = append(ds, delivery{id: uuid1(at, repository), body: servertest.Changed(t, "issues.opened", body)})
	}
	if isNew {
		add("opened", created, nil)
	}
	for i, l := range labels {
		add("labeled", times[i], map[string]any{"id": i + 1, "name": l})
	}
	return ds
}
