package enginetest

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	traceOne = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"
	traceTwo = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-00"
)

// A change keeps its trace, alone and among others, and its effects hand it on,
// beside the body (W12).
func TestTrace_IsKeptOnEventAndRow(t *testing.T) {
	b := Embedded(t)
	b.Bot(t, "bot1")
	b.Subscribe(t, "s1", "bug")
	b.Create(t, "c1", "open")
	b.Create(t, "c2", "open")
	for _, id := range []string{"c1", "c2"} {
		b.Relayed(t, id)
	}
	one, two := tracker.WithTraceParent(t.Context(), traceOne), tracker.WithTraceParent(t.Context(), traceTwo)
	_, err := b.Board.Change(one, Tenant, "c1", AddLabel("bug"))
	require.NoError(t, err)
	require.Equal(t, traceOne, b.Card(t, "c1").Pending[0].TraceParent, "a sweeper's relay has it too")
	b.Relayed(t, "c1")
	changed, err := b.Board.ChangeMany(two, Tenant, []string{"c1", "c2"}, AddLabel("bug"))
	require.NoError(t, err)
	require.False(t, changed[0].Written)
	require.True(t, changed[1].Written)
	b.Drain(t)
	var kept []string
	for _, e := range b.Events(t) {
		kept = append(kept, e.TraceParent)
	}
	require.Equal(t, []string{"", "", traceOne, traceTwo}, kept)
	for _, row := range b.Rows(t) {
		want := map[string]string{"c1": traceOne, "c2": traceTwo}[row.CardID]
		require.Equal(t, want, b.Row(t, row.ID).Event.TraceParent)
		_, err := b.Attempt(t, row.ID)
		require.NoError(t, err)
		launches := b.Launches.All()
		last := launches[len(launches)-1]
		require.Equal(t, want, last.TraceParent)
		require.Equal(t, []string{row.ID, "s1", "bot1", Tenant}, []string{last.EffectID, last.SubscriptionID, last.BotID, last.TenantID})
		require.NotContains(t, last.Body, "traceparent")
	}
}

// What an effect does to cards is in the trace of the change that led to it, and
// so is what tells of it.
func TestTrace_OfWhatAnEffectCauses(t *testing.T) {
	b := Embedded(t)
	b.projected(t)
	b.Bot(t, "bot1")
	b.Subscribe(t, "s1", "bug", OneShot("bug"))
	b.Subscribe(t, "s2", "docs", func(s *trigger.Subscription) { s.Mode = trigger.ModePromote })
	b.Create(t, "c1", "a1", "idle")
	b.Relayed(t, "c1")
	b.Drain(t)
	for _, row := range b.Rows(t) { // the mirror
		_, err := b.Attempt(t, row.ID)
		require.NoError(t, err)
	}
	b.Launches.err = &trigger.LaunchError{Message: "no", Permanent: true, Definite: true}
	ctx := tracker.WithTraceParent(t.Context(), traceOne)
	for _, change := range []tracker.Changer{AddLabel("bug"), AddLabel("docs"), MoveTo("a2")} {
		_, err := b.Board.Change(ctx, Tenant, "c1", change)
		require.NoError(t, err)
	}
	b.Relayed(t, "c1")
	before := len(b.Events(t))
	b.Drain(t)
	b.Work(t, 3)
	b.Announce(t)
	caused := make(map[string]int)
	for _, e := range b.Events(t)[before:] {
		if e.Source == trigger.SourceVoid {
			continue
		}
		require.Equal(t, traceOne, e.TraceParent, e.Kind)
		caused[string(e.Kind)+" "+string(e.Actor.Kind)]++
	}
	require.Equal(t, map[string]int{"card.unlabeled bot": 1, "card.promoted bot": 1, "card.moved system": 1, "effect.failed system": 1}, caused)
}
