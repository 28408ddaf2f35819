package cli

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/triggerd/triggerd/internal/cli/internal/exit"
)

func TestAWrongGuessGetsAHint(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]string{
		"rules":                             "`triggerd triggers ls`",
		"undo stale":                        "triggerd triggers undo NAME",
		"pause stale":                       "triggerd triggers pause NAME",
		"resume stale":                      "triggerd triggers resume NAME",
		"api /v1/me":                        "/manual/reference/api",
		"issue close work-1":                "triggerd cards move CARD --to COLUMN",
		"issue list --state open":           "pass --board and --column",
		"cards edit work-1 --add-label=bug": "triggerd cards label CARD --add LABEL",
		"cards ls --jq .items":              "pipe the output to jq",
		"triggers undo stale -y":            "pass --yes",
		"cards delete work-1 -y":            "leave out -y",
	} {
		r := command(t, words(line)...)
		assert.Equal(t, exit.Usage, r.code, line)
		assert.Contains(t, r.err, want, line)
		assert.NotContains(t, r.err, "did you mean", line)
	}
	assert.Contains(t, command(t, "trigers").err, `did you mean`)
}

func TestAuditPointsToTheTenantsLog(t *testing.T) {
	t.Parallel()
	s := newPullServer(t)
	assert.Contains(t, s.run(t, "audit").err, "pass --tenant acme")
	assert.NotContains(t, s.run(t, "audit", "--fleet").err, "--tenant")
}
