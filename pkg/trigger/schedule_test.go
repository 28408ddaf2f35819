package trigger_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func clock(t *testing.T, text string) time.Time {
	t.Helper()
	if text == "" {
		return time.Time{}
	}
	at, err := time.Parse("2 15:04:05", text)
	require.NoError(t, err)
	return time.Date(2026, 11, at.Day(), at.Hour(), at.Minute(), at.Second(), 0, time.UTC)
}

func scheduled(t *testing.T, spec trigger.SubscriptionSpec, created string) *trigger.Subscription {
	t.Helper()
	s := &trigger.Subscription{TenantID: "acme", ID: "nightly~k3f9x2", SubscriptionSpec: spec}
	s.Edited(clock(t, created))
	return s
}

// What becomes of a schedule that is due at 9:00 each day, or each hour.
func TestT10_WhatIsDue(t *testing.T) {
	t.Parallel()
	const daily, hourly = "0 9 * * *", "0 * * * *"
	skip, queue := trigger.SubscriptionSpec{Missed: trigger.MissedSkip}, trigger.SubscriptionSpec{Overlap: trigger.OverlapQueue}
	for _, c := range []struct {
		what, schedule string
		spec           trigger.SubscriptionSpec
		now            string // it was created on 2 November at 8:30
		at, next       string
		skipped        string // from and to
	}{
		{"not yet", daily, trigger.SubscriptionSpec{}, "2 08:59:59", "", "2 09:00:00", ""},
		{"now", daily, trigger.SubscriptionSpec{}, "2 09:00:00", "2 09:00:00", "3 09:00:00", ""},
		{"a minute late", daily, skip, "2 09:01:00", "2 09:00:00", "3 09:00:00", ""},
		{"missed", daily, trigger.SubscriptionSpec{}, "2 20:00:00", "2 09:00:00", "3 09:00:00", ""},
		{"missed, to skip", daily, skip, "2 20:00:00", "", "3 09:00:00", "2 09:00:00 - 2 09:00:00"},
		{"missed for days: the latest", daily, trigger.SubscriptionSpec{}, "7 08:00:00", "6 09:00:00", "7 09:00:00", "2 09:00:00 - 5 09:00:00"},
		{"missed for days, to skip", daily, skip, "7 08:00:00", "", "7 09:00:00", "2 09:00:00 - 6 09:00:00"},
		{"missed, and the next is on time", hourly, trigger.SubscriptionSpec{}, "2 12:00:30", "", "2 12:00:00", "2 09:00:00 - 2 11:00:00"},
		{"queue", daily, queue, "2 09:00:01", "2 09:00:00", "3 09:00:00", ""},
	} {
		spec := c.spec
		spec.On.Schedule = c.schedule
		s := scheduled(t, spec, "2 08:30:00")
		step, err := s.ScheduleStep(clock(t, c.now))
		require.NoError(t, err, c.what)
		require.Equal(t, clock(t, c.at), step.At, c.what)
		require.Equal(t, clock(t, c.next), step.To.NextAt, c.what)
		require.Equal(t, step.To.NextAt, step.To.DueAt, c.what)
		got := ""
		if !step.To.Skipped.From.IsZero() {
			got = step.To.Skipped.From.Format("2 15:04:05") + " - " + step.To.Skipped.To.Format("2 15:04:05")
			require.Equal(t, trigger.SkipMissed, step.To.Skipped.Why, c.what)
		}
		require.Equal(t, c.skipped, got, c.what)
	}
}

// An earlier launch goes on from 9:00 to 12:30.
func TestT10_Overlap(t *testing.T) {
	t.Parallel()
	s := scheduled(t, trigger.SubscriptionSpec{On: trigger.EventFilter{Schedule: "0 * * * *"}}, "2 09:30:00")
	for _, now := range []string{"2 10:00:01", "2 11:00:01", "2 12:00:01"} {
		step, err := s.ScheduleStep(clock(t, now))
		require.NoError(t, err)
		s.Schedule = step.Busy
	}
	require.Equal(t, clock(t, "2 13:00:00"), s.Schedule.NextAt)
	require.Equal(t, trigger.Skipped{From: clock(t, "2 10:00:00"), To: clock(t, "2 12:00:00"), Why: trigger.SkipOverlap}, s.Schedule.Skipped)

	s = scheduled(t, trigger.SubscriptionSpec{On: trigger.EventFilter{Schedule: "0 * * * *"}, Overlap: trigger.OverlapQueue}, "2 09:30:00")
	looks := 0
	for now := clock(t, "2 10:00:00"); now.Before(clock(t, "2 12:30:00")); now = s.Schedule.DueAt {
		step, err := s.ScheduleStep(now)
		require.NoError(t, err)
		require.Equal(t, clock(t, "2 10:00:00"), step.At, "the first one waits")
		s.Schedule = step.Busy
		looks++
	}
	require.InDelta(t, 180, looks, 20, "each minute, and first more often")
	edited := *s
	edited.Edited(clock(t, "2 12:30:00"))
	require.Equal(t, s.Schedule, edited.Schedule, "an edit changes nothing about it")
	step, err := s.ScheduleStep(s.Schedule.DueAt)
	require.NoError(t, err)
	require.Equal(t, clock(t, "2 10:00:00"), step.At)
	require.Equal(t, clock(t, "2 13:00:00"), step.To.NextAt)
	require.Equal(t, trigger.Skipped{From: clock(t, "2 11:00:00"), To: clock(t, "2 12:00:00"), Why: trigger.SkipOverlap}, step.To.Skipped)
}

func TestT10_Edits(t *testing.T) {
	t.Parallel()
	s := scheduled(t, trigger.SubscriptionSpec{On: trigger.EventFilter{Schedule: "0 9 * * *", Zone: "Europe/Berlin"}}, "2 07:00:00")
	nine := clock(t, "2 08:00:00")
	is := func(next, due time.Time, what string) {
		t.Helper()
		require.Equal(t, []time.Time{next, due}, []time.Time{s.Schedule.NextAt, s.Schedule.DueAt}, what)
	}
	is(nine, nine, "9:00 in Berlin")

	s.On.Schedule = "30 8 * * *"
	s.Edited(clock(t, "2 07:10:00"))
	is(clock(t, "2 07:30:00"), clock(t, "2 07:30:00"), "an earlier one")
	s.On.Schedule = "0 12 * * *"
	s.Edited(clock(t, "2 07:30:01"))
	is(clock(t, "2 07:30:00"), clock(t, "2 07:30:00"), "what is due stays so")
	step, err := s.ScheduleStep(clock(t, "2 07:30:02"))
	require.NoError(t, err)
	require.Equal(t, clock(t, "2 07:30:00"), step.At)
	require.Equal(t, clock(t, "2 11:00:00"), step.To.NextAt, "and then the new schedule counts")
	s.Schedule = step.To

	s.Paused = true
	s.Edited(clock(t, "2 10:00:00"))
	is(clock(t, "2 11:00:00"), time.Time{}, "nobody looks at it while it is paused")
	s.Edited(clock(t, "5 10:00:00"))
	s.Paused = false
	s.Edited(clock(t, "5 10:00:00"))
	is(clock(t, "2 11:00:00"), clock(t, "2 11:00:00"), "a pause counts as downtime")
	step, err = s.ScheduleStep(clock(t, "5 10:00:01"))
	require.NoError(t, err)
	require.Equal(t, clock(t, "4 11:00:00"), step.At)

	s.Disabled = true
	step, err = s.ScheduleStep(clock(t, "5 10:00:01"))
	require.NoError(t, err)
	require.Zero(t, step.At)
	require.Zero(t, step.To.DueAt, "also if it was disabled without an edit")
	s.Edited(clock(t, "5 10:00:01"))
	is(time.Time{}, time.Time{}, "disabled")
	s.Disabled = false
	s.Edited(clock(t, "5 10:10:00"))
	is(clock(t, "5 11:00:00"), clock(t, "5 11:00:00"), "from now on")
	s.On = trigger.EventFilter{}
	s.Edited(clock(t, "5 10:10:00"))
	is(time.Time{}, time.Time{}, "no schedule")
	require.Empty(t, s.On.Next(clock(t, "5 10:10:00"), 5))
}
