package editor

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

func TestInput_TimesOfDay(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"09:00": "0 9", "9": "0 9", "9am": "0 9", "9:30 PM": "30 21", " 9.15 ": "15 9", "12 a.m.": "0 0", "12pm": "0 12", "9:30\u202fAM": "30 9", "21": "0 21",
	} {
		got, ok := (&Times{Days: everyDay, Time: text}).schedule()
		require.True(t, ok, text)
		require.Equal(t, want+" * * *", got, text)
	}
	for _, text := range []string{"", "24", "13pm", "9:5", "9.5", "930", "9:60"} {
		_, ok := (&Times{Days: everyDay, Time: text}).schedule()
		require.False(t, ok, text)
	}
}

func TestMonthlySchedulesHaveMenus(t *testing.T) {
	t.Parallel()
	for want, choices := range map[string][]string{
		"0 9 1 * *": nil, "0 9 31 * *": {"month_day", "31"}, "0 9 L * *": {"month_day", "L"},
		"0 9 * * sun#2": {"month_day", "#2", "weekday", "0"}, "0 9 * * friL": {"month_day", "#L", "weekday", "5"},
	} {
		b := opened(testWords(), trigger.SubscriptionSpec{BotID: "fixer", On: onEvents{Schedule: "0 9 * * 1"}})
		require.Empty(t, b.send(t, append(choices, "days", everyMonth)...))
		require.Equal(t, want, b.Spec.On.Schedule)
		require.Empty(t, match.Faults(&trigger.Subscription{ID: "rule", SubscriptionSpec: b.Spec}))
		require.Equal(t, b.Values(), opened(b.Vocabulary, b.Spec).Values())
	}
	for _, other := range []string{"0 9 1 * 1", "0 9 1,15 * *", "0 9 * * mon#5", "0 9 1 1 *", "0 * 1 * *"} {
		require.Equal(t, otherTimes, timesOf(other).Days, other)
	}
}
