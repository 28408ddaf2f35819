package lint_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestSavingWarnsOfMovesOfFinishedCards(t *testing.T) {
	t.Parallel()
	refs := setUp(t, "gitea")
	const labeled = "on: {board: work}, if: {labels_all: [a]}, "
	for spec, want := range map[string]string{
		labeled + "do: {move: doing}":                               "do.move: also moves finished cards, which reopens them",
		labeled + "for: 1d, do: {move: done}":                       "",
		labeled + "for: 1d, do: {move: doing}":                      "",
		labeled + "do: {move: done}":                                "",
		labeled + "idle: 1d, do: {move: doing}":                     "",
		labeled + "when: '!card.finished', do: {move: doing}":       "",
		"on: {board: work, command: reopen}, do: {move: doing}":     "",
		"on: {board: work, to: done}, for: 1d, do: {move: dropped}": "",
	} {
		got := strings.Join(objections(refs, specOfYAML(t, spec)), "\n")
		assert.Contains(t, got, want, spec)
		assert.Equal(t, want == "", got == "", "%s: %s", spec, got)
	}
}
