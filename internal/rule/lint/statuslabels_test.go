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
