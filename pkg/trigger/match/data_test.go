package match_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

func TestEventData(t *testing.T) {
	t.Parallel()
	e := &trigger.Event{Source: trigger.SourceExternal, BoardEvent: tracker.BoardEvent{Kind: "ci.failed"}, Data: []byte(
		`{"id":9007199254740993,"u":18446744073709551615,"huge":123456789012345678901234567890,"ratio":0.5,"none":null,"before":"abc",` +
			`"job":{"z":1,"a":"<b>"},"alerts":[{"labels":{"severity":"page"}},{"labels":{}}],"x-y":"é"}`)}
	spec := func(when, arg string) *trigger.Subscription {
		return &trigger.Subscription{ID: "s", SubscriptionSpec: trigger.SubscriptionSpec{
			BotID: "b", On: trigger.EventFilter{Kinds: []tracker.Kind{"ci.failed"}}, When: when, Args: map[string]string{"a": arg},
		}}
	}
	for when, want := range map[string]bool{
		`event.data.id == 9007199254740993`:                                                        true,
		`event.data.id == 9007199254740992`:                                                        false,
		`event.data.ratio < 1 && event.data.id > 1.5`:                                              true,
		`event.data.none == null && event.card == ""`:                                              true,
		`event.data.before.startsWith("a")`:                                                        true, // not the card before the event
		`has(event.data.missing) && event.data.missing == 1`:                                       false,
		`"x-y" in event.data && size(event.data.alerts) == 2`:                                      true,
		`event.data.job == event.data.job && has(event.data.u)`:                                    true,
		`event.data.alerts.exists(a, has(a.labels.severity) && a.labels.severity.contains("age"))`: true,
	} {
		require.NoError(t, match.Validate(spec(when, "")), when)
		m := match.Stored(spec(when, ""))
		fires, err := m.Match(e)
		require.NoError(t, err, when)
		require.Equal(t, want, fires, when)
	}
	_, err := match.Stored(spec(`event.data.missing == 1`, "")).Match(e)
	require.ErrorContains(t, err, "missing")

	for arg, want := range map[string]string{
		`${event.data.id} ${event.data.u} ${event.data.huge}`: "9007199254740993 18446744073709551615 123456789012345678901234567890",
		`${event.data.job}`:                        `{"z":1,"a":"<b>"}`,
		`${event.data.alerts[1]}`:                  `{"labels":{}}`,
		`[${event.data.none}]${event.data["x-y"]}`: "[]é",
		`${event.data}`:                            string(e.Data),
	} {
		require.NoError(t, match.Validate(spec("", arg)), arg)
		args, err := match.Stored(spec("", arg)).Args(e)
		require.NoError(t, err, arg)
		require.Equal(t, want, args["a"], arg)
	}
}
