package cli

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestPeopleAndTheirChanges(t *testing.T) {
	t.Parallel()
	o := atServer(t, trigger.RoleAdmin)
	for _, name := range []string{"maria", "ci", "ci"} {
		o.ok(t, "tokens", "create", name, "--role", "editor", "--tenant", "acme")
	}
	o.ok(t, "tokens", "invite", "maria", "--role", "admin")
	require.Regexp(t, `maria +admin \(invited\), editor in acme +2`, o.ok(t, "people", "ls"))
	require.Contains(t, o.missing(t, "people", "revoke", "marai"), "Did you mean maria?")
	require.Equal(t, "access of maria revoked: 2 tokens\n", o.ok(t, "tokens", "revoke", "maria"))
	require.Equal(t, "access of CI revoked: 2 tokens\n", o.ok(t, "people", "revoke", "CI"))
	require.NotContains(t, o.ok(t, "people", "ls"), "acme")

	log := o.ok(t, "audit", "ls", "--fleet", "--object", "maria", "--since", "1d")
	require.Contains(t, log, "revoke-person")
	require.NotContains(t, log, "token ci")
	require.NotContains(t, o.ok(t, "audit", "ls", "--fleet", "--person", "nobody"), "maria")
	require.NotContains(t, o.ok(t, "audit", "ls", "--fleet", "--until", "1d"), "maria")
	require.Contains(t, o.run(t, "audit", "ls", "--fleet", "--since", "soon").err, "--since")
}

func TestRevokingSaysWhenItConcernsSeveralTenants(t *testing.T) {
	t.Parallel()
	o := atServer(t, trigger.RoleAdmin)
	for _, tenant := range []string{"t1", "t2", "t3"} {
		o.ok(t, "tenants", "create", tenant)
		o.ok(t, "tokens", "create", "u42", "--role", "member", "--tenant", tenant)
	}
	require.Equal(t, "access of u42 revoked: 1 token\n", o.ok(t, "people", "revoke", "u42", "--tenant", "t2"))
	require.Equal(t, "access of u42 revoked: 2 tokens in 2 tenants (t1, t3)\n", o.ok(t, "people", "revoke", "u42"))
}

func TestOnlyTheAuditTableGroupsABulkActionByDefault(t *testing.T) {
	t.Parallel()
	o := newOps(t)
	o.rows(t, 1, 2, trigger.StateFailed)
	o.ok(t, again(t, o.ok(t, "launches", "retry", "--tenant", "acme", "--all", "--state", "failed"))...)
	table := o.ok(t, "audit", "ls", "--tenant", "acme")
	require.Contains(t, table, "retry of 2 launches")
	require.NotContains(t, table, "prepare-bulk")
	require.Contains(t, o.ok(t, "audit", "ls", "--tenant", "acme", "--steps"), "prepare-bulk")
	require.Contains(t, o.ok(t, "audit", "ls", "--tenant", "acme", "--json"), "prepare-bulk")
}
