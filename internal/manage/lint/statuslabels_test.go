package lint_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestAStatusLabelGetsTheWarningsOfItsMove(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ setUp, rule, column, want string }{
		{"gitea", "on: {board: work}, if: {labels_all: [a]}, ", "doing", "reopens them"},
		{"gitea", whenCreated, "dropped", "leaves the issue open"},
		{"gitea", whenCreated + "wait_for_blockers: true, ", "done", "finishes it at once"},
		{"gitea", "on: {board: work, kinds: [card.moved]}, ", "done", "may fire this trigger again"},
		{"gitea-writes", whenCreated, "doing", "writes.moves: off"},
	} {
		warnings := func(do string) string {
			return strings.Join(objections(setUp(t, c.setUp), specOfYAML(t, c.rule+"do: {"+do+"}")), "\n")
		}
		ofMove := warnings("move: " + c.column)
		assert.Contains(t, ofMove, c.want)
		assert.Equal(t, strings.ReplaceAll(ofMove, "do.move", "do.add_labels"), warnings("add_labels: [status/"+c.column+"]"))
	}
}

func TestStatusLabelsThatDontWorkAsTheirMove(t *testing.T) {
	t.Parallel()
	warnings := func(rule string) string {
		return strings.Join(objections(setUp(t, "gitea"), specOfYAML(t, whenCreated+rule)), "\n")
	}
	assert.Contains(t, warnings("do: {add_labels: [status/doing, status/done]}"), "the action fails")
	assert.Contains(t, warnings("do: {move: doing, add_labels: [status/done]}"), "is ignored")
	assert.NotContains(t, warnings("do: {move: doing, add_labels: [status/doing]}"), "is ignored")
	assert.Contains(t, warnings("bot: agent, then: {started: {add_labels: [status/doing]}}"), "write move instead")
}
