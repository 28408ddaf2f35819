package cli

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestShowPrintsExchanges(t *testing.T) {
	t.Parallel()
	s := newWaitScene(t)
	x := trigger.Exchange{At: s.now, BotID: "crm", Method: "PUT", URL: "http://127.0.0.1:1/redy", Status: 422, Request: `{"txt":1}`, Response: "no \x1b[2Jheadline"}
	s.row.Exchanges = []trigger.Exchange{x, x}
	s.start()
	got := s.cli.run(t, "launches", "show", "1000/ship")
	assert.Regexp(t, `(?s)PUT http://127.0.0.1:1/redy.*422 Unprocessable.*headline.*"txt": 1.*Response: as above`, got.err)
	assert.NotContains(t, got.err, "\x1b")
	assert.NotContains(t, got.out, "headline", "standard output keeps its released lines")
}

func TestRecordInAFileAndAsAFlag(t *testing.T) {
	t.Parallel()
	s := newWaitScene(t)
	s.bot.Secret = "sealed"
	s.start()
	file := func(more string) string {
		return queueFile(t, `bots: [{name: crm, url: "http://127.0.0.1:1"`+more+`}]`)
	}
	s.cli.ok(t, "apply", "-f", file(", record: false"))
	assert.Contains(t, s.cli.ok(t, "export"), "record: false")
	s.cli.ok(t, "bots", "edit", "crm", "--record")
	assert.NotContains(t, s.cli.ok(t, "export"), "record:")
	s.cli.ok(t, "apply", "--check", "-f", file(", record: true"))
	s.cli.ok(t, "apply", "--check", "-f", file(""))
	s.cli.ok(t, "bots", "edit", "crm", "--no-record")
	s.cli.ok(t, "apply", "--check", "-f", file(", record: false"))
}

func TestAnEarlierVersionCanBeRestored(t *testing.T) {
	t.Parallel()
	s := newWaitScene(t)
	s.start()
	s.cli.run(t, "triggers", "edit", "ship", "--title", "Good")
	s.cli.run(t, "triggers", "edit", "ship", "--title", "Bad")
	assert.Regexp(t, `(?m)^2 .* lisa`, s.cli.ok(t, "triggers", "versions", "ship"))
	s.cli.run(t, "triggers", "replace", "ship", "-f", queueFile(t, s.cli.ok(t, "triggers", "versions", "ship", "--revision", "2")))
	assert.Contains(t, s.cli.ok(t, "triggers", "show", "ship"), "Good")
	assert.Contains(t, s.cli.run(t, "triggers", "versions", "ship", "--revision", "9").err, "--revision: 9 is not")
}
