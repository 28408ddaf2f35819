package enginetest

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func marksSeen(s *trigger.Subscription) {
	s.BotID = ""
	s.Do = &trigger.CardAction{AddLabels: []string{"seen"}}
}

// labeled turns a card's creation into a later change.
func labeled(_ int, e *trigger.Event) {
	before := *e.After
	before.Labels = nil
	e.Kind = tracker.KindLabeled
	e.Before = &before
}

func TestStorm_ASlowLoopThroughNewCardsIsPaused(t *testing.T) {
	tier.Slow(t)
	b := Embedded(t)
	b.Subscribe(t, "s1", "bug", marksSeen)
	const round = 8 * time.Second
	b.storm(t, 100, noon.Add(-24*time.Hour), round)
	b.storm(t, trigger.MaxNewCardsPerDay, noon, round)
	b.Drain(t)
	require.False(t, b.Sub(t, "s1").Paused, "the previous day's cards don't count")

	b.Tail = newBundle(t, b.Real).Tail
	b.storm(t, 2, noon.Add(trigger.MaxNewCardsPerDay*round), round)
	b.Drain(t)
	require.Equal(t, "10001 new cards in the day up to 2026-12-01T10:13Z, the limit is 10000", b.Sub(t, "s1").PausedWhy)
	require.Equal(t, 2, b.statesOf(t, "s1")[trigger.StateHeld])
}

func TestStorm_AnActionIsPausedBeyondTheHourlyLimit(t *testing.T) {
	tier.Slow(t)
	b := Embedded(t)
	b.Subscribe(t, "s1", "bug", marksSeen)
	const step = 300 * time.Millisecond
	start := noon.Add(30 * time.Minute)
	b.storm(t, trigger.MaxPerHour-1, start, step)
	b.storm(t, 500, start, 0, unlabeled)
	b.Drain(t)
	late := start.Add(trigger.MaxPerHour * step)
	b.storm(t, 300, late, 0, func(_ int, e *trigger.Event) { e.Bulk = "one call" })
	b.storm(t, 300, late, 0, labeled, func(_ int, e *trigger.Event) { e.OccurredAt = noon.Add(-time.Hour) })
	b.Drain(t)
	require.False(t, b.Sub(t, "s1").Paused, "a bulk change counts once, and a backlog in its own hour")

	b.Tail = newBundle(t, b.Real).Tail
	b.storm(t, 5, late, 0)
	b.Drain(t)
	require.Equal(t, "10001 matches in the hour up to 2026-11-30T13:20Z, the limit is 10000", b.Sub(t, "s1").PausedWhy)
	require.Equal(t, 5, b.statesOf(t, "s1")[trigger.StateHeld])

	_, _, err := b.DeadLetters().SubscriptionResume(t.Context(), Tenant, "s1", "cli:mona")
	require.NoError(t, err)
	b.storm(t, 5, late, 0)
	b.Drain(t)
	require.False(t, b.Sub(t, "s1").Paused, "a resume resets the count")
}

func TestStorm_ASteadyFlowBelowTheHourlyLimitPausesNothing(t *testing.T) {
	tier.Slow(t)
	b := Embedded(t)
	b.Subscribe(t, "s1", "bug", marksSeen)
	b.storm(t, trigger.MaxPerHour+1000, noon, 370*time.Millisecond, labeled)
	b.Drain(t)
	require.False(t, b.Sub(t, "s1").Paused)
}

func TestStorm_AnActionCountsTheCardsOfATrackerByMinute(t *testing.T) {
	b := Embedded(t)
	b.Subscribe(t, "s1", "bug", marksSeen)
	ofTracker := func(_ int, e *trigger.Event) {
		e.After.External = &tracker.External{Repo: "octo/hello", Number: e.Seq, URL: fmt.Sprint("https://tracker.example/", e.Seq)}
	}
	b.storm(t, 150, noon, 0)
	b.storm(t, trigger.MaxPerMinuteDefault, noon, 0, ofTracker)
	b.Drain(t)
	require.False(t, b.Sub(t, "s1").Paused)

	b.Tail = newBundle(t, b.Real).Tail
	b.storm(t, 1, noon, 0, ofTracker)
	b.Drain(t)
	b.byGuard(t, "s1", trigger.MaxPerMinuteDefault, "2026-11-30T12:00Z")
}
