package cli

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// The API hides the routes of the whole installation behind 404, which must not read as a missing tenant.
func TestAnAdminsCommandTellsAnEditorWhatItRequires(t *testing.T) {
	t.Parallel()
	editor := atServer(t, trigger.RoleEditor)
	for _, line := range []string{
		"audit ls", "audit ls --fleet", "audit ls --fleet --tenant acme", "audit ls --tenant acme", "audit ls --person mona -o json",
		"tenants ls", "tenants create other", "tokens ls", "tokens revoke t", "tokens create x --role admin", "people revoke mona",
		"pause --fleet", "resume --fleet", "pauses --fleet", "status --fleet", "launches ls --all-tenants --state failed",
	} {
		got := editor.run(t, strings.Fields(line)...)
		assert.NotZero(t, got.code, line)
		assert.Contains(t, got.err, "admin", line)
		assert.NotContains(t, got.err, "there is no tenant", line)
		assert.NotContains(t, got.err, "in the log of", line)
	}
}
