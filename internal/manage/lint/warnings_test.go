package lint_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestCorrectRulesGetNoWarning(t *testing.T) {
	t.Parallel()
	for _, fields := range []string{
		`on: {board: work, kinds: [card.commented]}, when: 'actor.kind == "human"', do: {comment: Thanks}`,
		`on: {board: work, kinds: [card.commented]}, when: 'actor.login == card.author', do: {comment: Thanks}`,
		`on: {board: work, kinds: [card.labeled]}, when: '"bug" in event.added', do: {add_labels: [triage]}`,
		`on: {board: work, kinds: [card.created, card.edited]}, when: '!has(card.due)', do: {due: 7d}`,
		`on: {board: work, to: doing}, when: 'card.title.contains("event.data")', bot: agent`,
		`on: {board: work, to: doing}, do: {comment: "${card.name} has no event.data"}`,
	} {
		assert.Empty(t, objections(setUp(t, "local"), specOfYAML(t, fields)), fields)
	}
}
