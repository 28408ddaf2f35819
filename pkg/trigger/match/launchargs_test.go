package match_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

func withArg(text string) *trigger.Subscription {
	return &trigger.Subscription{ID: "ship", SubscriptionSpec: trigger.SubscriptionSpec{
		BotID: "fixer", On: trigger.EventFilter{Kinds: []tracker.Kind{tracker.KindMoved}}, Args: map[string]string{"a": text},
	}}
}

func TestArgsHaveTheCardFieldsOfABody(t *testing.T) {
	t.Parallel()
	s := withArg("${card.name} ${card.url} ${card.title} ${card.body}")
	require.NoError(t, match.Validate(s))
	l := launchOf("as it is", strings.Repeat("x", tracker.BodyMaxBytes))
	args, err := match.Stored(s).LaunchArgs(l.Event, l.Card)
	require.NoError(t, err)
	require.Equal(t, "octo/hello#12 https://github.com/octo/hello/issues/12 as it was "+l.Card.Body, args["a"])
	_, err = match.Stored(withArg("${card.body}${card.body}")).LaunchArgs(l.Event, l.Card)
	require.ErrorContains(t, err, "args.a: exceeds")

	s.Mode = trigger.ModePromote
	require.ErrorContains(t, match.Validate(s), "args.a: can't use card.body in the mode promote")
}

// Errors of evaluations are logged.
func TestErrorsOfExpressionsHaveNoCardText(t *testing.T) {
	t.Parallel()
	l := launchOf("private", "private")
	l.Event.After.Title = "private"
	s := withArg(`${{"a": "b"}[card.body]}`)
	s.When = `{"a": true}[card.title]`
	_, err := match.Stored(s).Match(l.Event)
	require.EqualError(t, err, "when: no such key")
	_, err = match.Stored(s).LaunchArgs(l.Event, l.Card)
	require.EqualError(t, err, "args.a: no such key")
	_, err = bodyOf(`{"a":"${args['x' + card.title]}"}`, l)
	require.EqualError(t, err, "body.a: no such key")
	for _, source := range []string{"int(card.title)", "double(card.title)", "{card.title: 1, card.body: 2}['a']"} {
		_, err = match.Stored(withArg("${"+source+"}")).LaunchArgs(l.Event, l.Card)
		require.Error(t, err, source)
		require.NotContains(t, err.Error(), "private", source)
	}
}
