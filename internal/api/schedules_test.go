package api

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const nightly = `{"name":"nightly","bot":"implementer","on":{"schedule":"0 9 * * 1-5","zone":"Europe/Berlin"}}`

// The answers to a save and to a read have the next times, in the zone of the schedule.
func TestScheduleOfASubscription(t *testing.T) {
	t.Parallel()
	b := setup(t)
	editor := b.role(t, trigger.RoleEditor, "acme", "e")
	zone, err := time.LoadLocation("Europe/Berlin")
	require.NoError(t, err)
	check := func(s Subscription, hour int) {
		t.Helper()
		require.Len(t, s.Next, 5)
		for i, at := range s.Next {
			_, offset := at.In(zone).Zone()
			_, shown := at.Zone()
			require.Equal(t, offset, shown)
			require.Equal(t, hour, at.Hour())
			require.True(t, at.After(b.Mem.Now()) && (i == 0 || at.After(s.Next[i-1])))
		}
		require.True(t, s.Next[0].Equal(b.subscription(t, "nightly").Schedule.NextAt))
	}
	check(body[Subscription](t, b.ask(t, editor, "POST", subs, nightly, ""), 201), 9)
	check(body[Subscription](t, b.ask(t, editor, "PUT", subs+"/nightly", `{"name":"nightly","bot":"implementer","missed":"once","overlap":"queue","on":{"schedule":"0 17 * * *","zone":"Europe/Berlin"}}`, "*"), 200), 17)
	sub := b.subscription(t, "nightly")
	require.Empty(t, sub.Missed, "the default is not stored")

	to := sub.Schedule
	to.Skipped = trigger.Skipped{From: sub.Schedule.NextAt.Add(-24 * time.Hour), To: sub.Schedule.NextAt, Why: trigger.SkipOverlap}
	moved, err := b.Mem.ScheduleMove(t.Context(), sub, to)
	require.NoError(t, err)
	require.True(t, moved)
	got := body[Subscription](t, b.ask(t, editor, "GET", subs+"/nightly", "", ""), 200)
	check(got, 17)
	require.Equal(t, 17, got.Skipped.From.Hour())
	require.Equal(t, trigger.SkipOverlap, got.Skipped.Why)
}

func TestRefusedSchedules(t *testing.T) {
	t.Parallel()
	b := setup(t)
	editor := b.role(t, trigger.RoleEditor, "acme", "e")
	for spec, want := range map[string]string{
		`"on":{"schedule":"0 0 9 * * *"}`:                         `body.on.schedule: must be a cron expression with five fields`,
		`"on":{"schedule":"@every 5m"}`:                           `body.on.schedule: must be a cron expression with five fields`,
		`"on":{"schedule":"0 24 * * *"}`:                          `body.on.schedule: the hour must be *, 0 to 23`,
		`"on":{"schedule":"0 0 30 2 *"}`:                          `body.on.schedule: must name a date that exists`,
		`"on":{"schedule":"0 9 * * *","zone":"Berlin"}`:           `body.on.zone: must be the name of a time zone, such as Europe/Berlin`,
		`"on":{"schedule":"0 9 * * *","kinds":["card.moved"]}`:    `body.on: a schedule can't be combined with any field but zone`,
		`"on":{"schedule":"0 9 * * *"},"if":{"labels_all":["a"]}`: `body.if: can't be combined with on.schedule`,
		`"on":{"schedule":"0 9 * * *"},"when":"card.title==\"\""`: `body.when: can't be combined with on.schedule`,
		`"on":{"schedule":"0 9 * * *"},"mode":"promote"`:          `body.mode: must be direct with on.schedule`,
		`"on":{"schedule":"0 9 * * *"},"missed":"all"`:            `body.missed: must be one of: once, skip`,
		`"on":{"kinds":["card.moved"]},"overlap":"queue"`:         `body.overlap: requires on.schedule`,
		`"on":{"kinds":["card.moved"],"zone":"Europe/Berlin"}`:    `body.on.zone: requires on.schedule`,
		`"on":{"kinds":["schedule.due"]}`:                         `body.on.kinds[0]: must be one of`,
	} {
		p := body[Problem](t, b.ask(t, editor, "POST", subs, `{"name":"x","bot":"implementer",`+spec+`}`, ""), 422)
		require.NotEmpty(t, p.Errors, spec)
		require.Contains(t, p.Errors[0].Field+": "+p.Errors[0].Message, want, spec)
	}
}

// A request that is sent again runs once. The event has the caller.
func TestRunASubscription(t *testing.T) {
	t.Parallel()
	b := setup(t)
	editor := b.role(t, trigger.RoleEditor, "acme", "e")
	body[Subscription](t, b.ask(t, editor, "POST", subs, nightly, ""), 201)
	run := func() RunStarted {
		t.Helper()
		req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, b.URL+"/v1/tenants/"+subs+"/nightly/run", nil)
		require.NoError(t, err)
		req.Header.Set("Authorization", "Bearer "+editor)
		req.Header.Set("Idempotency-Key", "once")
		return body[RunStarted](t, b.do(t, req), 201)
	}
	first := run()
	require.Equal(t, first, run())
	events, err := b.Mem.EventList(t.Context(), "acme", 0, 100)
	require.NoError(t, err)
	require.Len(t, events, 1)
	require.Equal(t, trigger.KindSubscriptionRun, events[0].Kind)
	require.Equal(t, tracker.ActorHuman, events[0].Actor.Kind)
	require.Equal(t, first.Effect, trigger.EffectID(events[0].ID(), b.subscription(t, "nightly").ID))
	viewer := b.role(t, trigger.RoleViewer, "acme", "v")
	require.Equal(t, 403, b.ask(t, viewer, "POST", subs+"/nightly/run", "", "").Status)
}
