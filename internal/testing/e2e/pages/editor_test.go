package pages_test

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Looking through the editor's menus keeps the focus and destroys nothing, and a cleared condition stays cleared.
func TestEditorSavesWhatItShows(t *testing.T) {
	t.Parallel()
	s := start(t)
	s.practice(t)
	at := client.Path("tenants", "home", "subscriptions")
	want := trigger.SubscriptionSpec{
		BotID: "echo", On: trigger.EventFilter{BoardID: "practice", To: "done"}, When: `card.title != ""`, WaitForBlockers: true,
		If: trigger.Conditions{LabelsAll: []string{"deploy"}, LabelsNone: []string{"wip"}},
	}
	require.NoError(t, s.api(t).Create(t.Context(), at, struct {
		Name string `json:"name"`
		trigger.SubscriptionSpec
	}{"ship", want}, nil))
	p := s.open(t, "/w/home/triggers/ship")
	require.False(t, p.AsksBeforeLeaving())
	p.Fill("Label that it must not have", "")
	require.True(t, p.AsksBeforeLeaving())
	p.Click(`[value="drop.if.labels_none[0]"]`, "")
	p.Count(0, `[name="if.labels_none"]`)

	const steps = 18 // from "a card enters" to "another system sends the event"
	p.TabTo(`[name="event"]`, "")
	p.Press(slices.Repeat([]string{"Down"}, steps)...)
	p.See("#wrong a", "Get an address")
	p.Press("Down")
	p.See(`[name="days"]`, "")
	p.Focused(`[name="event"]`, "")
	p.Gone("summary", "Extra condition")
	p.Press("Up")
	p.Gone(`[name="days"]`, "")
	p.Press(slices.Repeat([]string{"Up"}, steps)...)
	p.See(`[name="on.to"]`, "")

	p.Click("summary", "What it sends")
	p.Fill("Argument name", "task")
	p.Press("Tab")
	p.Type("Ship")
	p.Count(2, `[name="arg"]`)
	p.Type(" it")
	p.Click("button", "Save")
	p.See("tbody tr", "deploy")
	want.If.LabelsNone = nil
	want.Args = map[string]string{"task": "Ship it"}
	var saved trigger.SubscriptionSpec
	_, err := s.api(t).Get(t.Context(), at+"/ship", nil, &saved)
	require.NoError(t, err)
	require.Equal(t, want, saved)
}
