package cli

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestTheCommandsOfAMemberAndTheirEditor(t *testing.T) {
	t.Parallel()
	s := newWaitScene(t)
	s.start()
	with := func(token string) *operator {
		return &operator{flags: []string{"--server", s.URL, "--token-file", queueFile(t, strings.TrimSpace(token))}}
	}
	editor := with(s.cli.ok(t, "tokens", "create", "app", "--role", "editor"))
	invited := editor.run(t, "tokens", "invite", "bo", "--role", "member", "--session-ttl", "1h")
	assert.Contains(t, invited.out, "/sign-in/invitation?code=")
	assert.Contains(t, withoutWraps(invited.err), "can change any card")
	assert.Regexp(t, `"all_boards": ?true`, with(s.token).ok(t, "tokens", "ls", "-o", "json"))
	customer := with(editor.ok(t, "tokens", "create", "ada", "--role", "member"))

	create := "triggers create mine --board issues --to done --bot implementer"
	assert.Contains(t, customer.run(t, strings.Fields(create)...).err, "for_members")
	editor.ok(t, "bots", "edit", "implementer", "--for-members")
	for _, line := range []string{
		create, "whoami", "triggers ls", "triggers show mine", "triggers show ship", "triggers dry-run mine", "triggers disable mine", "plan",
		"bots ls", "bots show crm", "cards ls", "cards show issues-1", "launches ls", "launches show 1000/ship", "launches causes",
	} {
		got := customer.run(t, strings.Fields(line)...)
		assert.Zero(t, got.code, "%s: %s", line, got.err)
		assert.NotRegexp(t, `127\.0\.0\.1:1\b`, got.out, line)
	}
	assert.Contains(t, withoutWraps(customer.run(t, "triggers", "disable", "ship").err), "ask an editor")

	assert.NotContains(t, editor.ok(t, "people", "ls"), "lisa")
	assert.NotZero(t, editor.run(t, "people", "revoke", "lisa").code)
	customer.ok(t, "bots", "create", "hook", "--url", "https://customer.example")
	revoked := editor.ok(t, "tokens", "revoke", "ada")
	for _, command := range []string{"pause --bot hook --tenant acme", "triggers pause mine --tenant acme"} {
		assert.Contains(t, revoked, "    triggerd "+command+"\n")
		editor.ok(t, strings.Fields(command)...)
	}
	assert.NotZero(t, customer.run(t, "whoami").code)
}
