package config

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestWorkflowInputsAreCountedOnSaving(t *testing.T) {
	t.Parallel()
	save := func(args int, to trigger.GitHubSpec) []tracker.FieldError {
		bot := &trigger.Bot{ID: "ci~abc", BotSpec: trigger.BotSpec{Kind: trigger.BotGitHub, GitHub: to}}
		spec := trigger.SubscriptionSpec{BotID: "ci", Args: make(map[string]string)}
		for i := range args {
			spec.Args["a"+strconv.Itoa(i)] = "x"
		}
		return Set(&References{Bots: map[string]*trigger.Bot{"ci": bot}}, &Subscriptions, &trigger.Subscription{}, &spec)
	}
	require.Empty(t, save(25, trigger.GitHubSpec{Workflow: "a.yml"}))
	require.Empty(t, save(31, trigger.GitHubSpec{Event: "go"}), "an event has its args in one field")
	for args, idInput := range map[int]string{26: "", 25: "launch"} {
		found := save(args, trigger.GitHubSpec{Workflow: "a.yml", IDInput: idInput})
		require.Equal(t, []tracker.FieldError{{Field: "args", Want: "a GitHub workflow takes at most 25 inputs, including the bot's github.id_input: found 26"}}, found)
	}
}
