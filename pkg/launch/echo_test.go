package launch

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/rule/botcheck"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestEchoTakesNoAddressAndNoSecret(t *testing.T) {
	t.Parallel()
	spec := trigger.BotSpec{Kind: trigger.BotEcho}
	require.Empty(t, botcheck.Check(&spec))
	require.Equal(t, SecretUnused, SecretOf(&spec))
	require.ErrorContains(t, botcheck.CheckSecret(&spec, "whsec_x"), "is not allowed with the kind echo")
	spec = trigger.BotSpec{Kind: trigger.BotEcho, URL: "https://bots.example.com", Replay: trigger.ReplayUnsafe, Reports: true}
	require.Len(t, botcheck.Check(&spec), 3)
}

func TestEchoRefusesTheRunsOfOthers(t *testing.T) {
	t.Parallel()
	_, err := New(HTTPParams{}).Follow(t.Context(), trigger.LaunchRequest{Bot: trigger.BotSpec{Kind: trigger.BotEcho}, RunID: "run-7"})
	require.ErrorContains(t, err, `"run-7" is not the id of a practice run`)
}

func TestEchoIsPolledSoonAfterAnAnswerOrAStop(t *testing.T) {
	t.Parallel()
	now := time.Now()
	waiting := trigger.Run{Followed: true, State: trigger.RunNeedsInput, StartedAt: now, HeardAt: now}
	require.Greater(t, waiting.AskAt(now).Sub(now), 10*time.Second)
	stopped := waiting
	stopped.StopAt = now
	require.Equal(t, time.Second, stopped.AskAt(now).Sub(now))
	answered := waiting
	answered.State = trigger.RunGoing
	answered.Replies = []trigger.Reply{{Question: "Who?", Text: "Mona"}}
	require.Equal(t, time.Second, answered.AskAt(now).Sub(now))
}
