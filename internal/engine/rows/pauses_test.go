package rows

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestW5_WhatIsDowntime(t *testing.T) {
	t.Parallel()
	var s Pauses
	began := time.Now()
	read := func(now time.Time, pauses ...trigger.Pause) {
		s = Pauses{pauses: pauses, at: now, downtimes: s.downtimesAt(now, pauses)}
	}
	pause := func(d time.Duration, pauses ...trigger.Pause) {
		for i := range pauses {
			pauses[i].At = s.at
		}
		for range d / time.Minute {
			read(s.at.Add(time.Minute), pauses...)
		}
		read(s.at)
	}
	lane := Lane{"acme", trigger.LaneBot("bot")}
	read(began)
	require.Equal(t, 2*time.Hour, s.DowntimeSince(lane, began.Add(-2*time.Hour), s.at), "before the start")

	pause(59*time.Minute, trigger.Pause{TenantID: "acme"})
	require.Zero(t, s.DowntimeSince(lane, began, s.at), "a short pause")
	pause(2*time.Hour, trigger.Pause{TenantID: "other"})
	require.Zero(t, s.DowntimeSince(lane, began, s.at), "a pause of another tenant")
	pause(2*time.Hour, trigger.Pause{TenantID: "acme", BotID: "bot", Until: began.Add(24 * time.Hour)})
	require.Zero(t, s.DowntimeSince(lane, began, s.at), "a bot that is put off")
	pause(2*time.Hour, trigger.Pause{}, trigger.Pause{TenantID: "acme", BotID: "bot"})
	require.Equal(t, 2*time.Hour, s.DowntimeSince(lane, began, s.at), "two pauses at the same time")
	pause(time.Hour)
	read(s.at.Add(3 * time.Hour))
	require.Equal(t, 5*time.Hour, s.DowntimeSince(lane, began, s.at), "and an outage after them")
	require.Zero(t, s.DowntimeSince(lane, s.at, s.at), "a failure after all of them")

	pause(downtimeKept + time.Minute)
	require.Empty(t, s.downtimes)
}
