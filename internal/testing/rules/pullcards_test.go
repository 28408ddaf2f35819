package rules

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTurningOnPullRequestsNamesTheTriggersWithoutCardsOnce(t *testing.T) {
	t.Parallel()
	w := newLocalWorld(t)
	gh := w.newGitHub()
	w.connect(gh, webhooks)
	defer w.disconnect()
	w.save(`
triggers:
  - {name: stored, on: {board: work, kinds: [card.created]}, do: {comment: Hello}}
  - {name: narrowed, on: {board: work, kinds: [card.created]}, do: {comment: Hello}}
  - {name: elsewhere, on: {board: ops, kinds: [card.created]}, do: {comment: Hello}}`)

	const triggers = `
triggers:
  - {name: added, on: {board: work, kinds: [card.created]}, do: {comment: Hello}}
  - {name: narrowed, on: {board: work, cards: issues, kinds: [card.created]}, do: {comment: Hello}}`
	turnedOn := fmt.Sprintf(connection, gh.URL) + withPulls
	warnings := w.apply(turnedOn + triggers)
	require.Len(t, warnings, 1)
	require.Contains(t, warnings[0].Message, "they lack on.cards: added, stored.")
	require.Empty(t, w.apply(turnedOn+triggers))
	require.Empty(t, w.apply(turnedOn+withPayloads+triggers), "another edit of the connection")
}
