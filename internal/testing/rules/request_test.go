package rules

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/manual"
)

func TestTheManualsRequestClosesATicket(t *testing.T) {
	t.Parallel()
	const desk = "https://desk.example.com"
	w := newLocalWorld(t)
	bot := strings.Replace(manual.Example(t, "docs/reference/http-requests.md", desk), desk, w.service, 1)
	w.save(bot + "\ntriggers: [{name: close, on: {board: work, to: done}, bot: close-ticket}]")
	w.open("Crash").close(ann)
	require.Equal(t, `PATCH /tickets/1?by=ann {"status":"closed"}`, w.request())
}
