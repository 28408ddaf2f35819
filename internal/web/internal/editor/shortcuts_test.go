package editor

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// The arrow keys choose each entry of a menu that they pass.
func TestPassingAShortcutLeavesNothingBehind(t *testing.T) {
	t.Parallel()
	a := newApplication()
	site := a.declare("Website", []Option{{"1", "To do"}}, nil)
	weekly := trigger.SubscriptionSpec{On: onEvents{BoardID: site, Schedule: "0 9 * * 1"}, Do: &trigger.CardAction{Comment: "Hello"}}
	b := a.open(&weekly, false)
	for _, s := range shortcuts {
		b.send(t, "event", s.value)
		require.Equal(t, s.value, b.Values().Get("event"))
		require.Len(t, b.Draft.Phrases, 1)
	}
	require.Empty(t, b.send(t, "event", eventSweep))
	require.Equal(t, weekly, b.Spec)
}

func TestAnEventsShortcutSaysItsPhraseOnce(t *testing.T) {
	t.Parallel()
	a := newApplication()
	a.declare("Website", []Option{{"1", "To do"}}, nil)
	for _, s := range shortcuts {
		b := a.begin()
		require.Empty(t, b.send(t, "event", s.value, "bot", "-comment", "do.comment", "Hello"))
		require.Equal(t, s.start == eventSweep, b.Values().Has(phraseName(0)), s.value)

		require.Empty(t, b.send(t, "do.comment", "Goodbye"))
		require.Equal(t, s.value, b.Values().Get("event"))
		require.NotEmpty(t, b.Spec.When, s.value)
		require.Equal(t, string(s.phrase), a.open(&b.Spec, false).Values().Get(phraseName(0)), "a stored trigger opens without the shortcut")
	}
}
