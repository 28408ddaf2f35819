package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// A tenant is made, looked at, edited, paused and deleted, on a server and on a
// database.
func TestTenantCommands(t *testing.T) {
	t.Parallel()
	for name, o := range map[string]*operator{"server": atServer(t, trigger.RoleAdmin), "database": atDatabase(t)} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			require.Regexp(t, `^tenant fresh created\n$`, o.ok(t, "tenants", "create", "fresh", "--name", "Fresh"))
			require.Contains(t, o.refused(t, "tenants", "create", "fresh"), "a tenant with this id exists")
			require.Equal(t, "plain", parsed[ops.TenantStatus](t, o.ok(t, "tenants", "create", "plain", "-o", "json")).Name)
			require.Regexp(t, `(?m)^fresh +Fresh +active +0`, o.ok(t, "tenants", "ls"), "though it has no log")
			require.Regexp(t, `(?m)^state +active$`, o.ok(t, "tenants", "show", "fresh"))
			require.Regexp(t, `^tenant fresh updated\n$`, o.ok(t, "tenants", "edit", "fresh", "--name", "Fresher", "--launches-per-day", "100"))
			o.ok(t, "tenants", "edit", "fresh", "--name", "Fresher")
			require.Regexp(t, `(?m)^launches per day +100$|launches_per_day.*100`, o.ok(t, "tenants", "show", "fresh", "-o", "yaml"), "an edit keeps what it does not name")
			o.ok(t, "tenants", "edit", "fresh", "--launches-per-day", "0")
			require.NotContains(t, o.ok(t, "tenants", "show", "fresh", "-o", "yaml"), "launches_per_day")
			require.Regexp(t, `^MONTH +MEMBER RUNS\n(\d{4}-\d\d +0\n){13}$`, o.ok(t, "tenants", "usage", "fresh"))
			require.Contains(t, o.ok(t, "tenants", "usage", "fresh", "-o", "json"), `"member_runs": 0`)
			require.Contains(t, o.ok(t, "tenants", "pause", "fresh", "--note", "later"), "tenant fresh is paused")
			require.Regexp(t, `fresh +.*later`, o.ok(t, "pauses"))
			require.Regexp(t, `(?m)^fresh +Fresher +paused`, o.ok(t, "tenants", "ls"))
			require.Contains(t, o.ok(t, "tenants", "resume", "fresh"), "tenant fresh is resumed")

			file := o.ok(t, "export")
			require.Contains(t, file, "- id: fresh", "though it has no log")
			path := filepath.Join(t.TempDir(), "triggers.yaml")
			require.NoError(t, os.WriteFile(path, []byte(file), 0o600))
			require.Contains(t, o.ok(t, "apply", "-f", path, "--check"), "nothing to change")

			r := o.run(t, "tenants", "delete", "fresh")
			require.Zero(t, r.code, r.err)
			require.Contains(t, r.out, "tenant fresh is being deleted")
			require.Contains(t, r.err, "triggerd tenants show fresh")
			require.Contains(t, o.ok(t, "tenants", "delete", "fresh", "--discard"), "is being deleted", "again is no error")
			require.Regexp(t, `(?m)^state +deleting$`, o.ok(t, "tenants", "show", "fresh"))
			require.Regexp(t, `(?m)^fresh +Fresher +deleting`, o.ok(t, "tenants", "ls"))
			require.Contains(t, o.refused(t, "tenants", "edit", "fresh", "--name", "x"), "deleted")
			r = o.run(t, "export")
			require.Zero(t, r.code, r.err)
			require.NotContains(t, r.out, "- id: fresh")
			require.Contains(t, r.out, "- id: plain")
			require.Contains(t, r.err, "omitted: tenant fresh")

			for _, args := range []string{"show nowhere", "edit nowhere --name x", "pause nowhere", "resume nowhere", "delete nowhere"} {
				require.Contains(t, o.missing(t, append([]string{"tenants"}, strings.Fields(args)...)...), "there is no tenant nowhere")
			}
			require.Contains(t, o.refused(t, "tenants", "delete", "S3cret!"), "must match")
		})
	}
}

// On a database too, nothing is made in a tenant that is not there, or that is
// going.
func TestNothingIsMadeInNoTenant(t *testing.T) {
	t.Parallel()
	o := atDatabase(t)
	board := []string{"boards", "create", "work", "--column", "a", "--tenant"}
	require.Contains(t, o.missing(t, append(board, "misspelt")...), "there is no tenant misspelt")
	require.Contains(t, o.ok(t, "tenants", "delete", "acme"), "is being deleted")
	require.Contains(t, o.refused(t, append(board, "acme")...), "the tenant is being deleted")
	for _, tenant := range []string{"misspelt", "acme"} {
		made, err := o.store.Boards().List(t.Context(), tenant)
		require.NoError(t, err)
		require.Empty(t, made)
	}
}

// What somebody may still want is told of, and how to go on.
func TestTenantDeletionIsRefused(t *testing.T) {
	t.Parallel()
	o := atDatabase(t)
	o.rows(t, 1, 2, trigger.StateFailed)
	said := o.refused(t, "tenants", "delete", "acme")
	require.Contains(t, said, "2 failed")
	require.Contains(t, said, "--discard")
	require.NotContains(t, said, "discard=true")
	require.Contains(t, said, "triggerd launches ls --tenant acme")
	require.Contains(t, o.ok(t, "tenants", "delete", "acme", "--discard"), "is being deleted")
}

// An editor sees its tenant, and can't make or delete one.
func TestTenantCommandsOfAnEditor(t *testing.T) {
	t.Parallel()
	o := atServer(t, trigger.RoleEditor)
	require.Regexp(t, `(?m)^name +acme$`, o.ok(t, "tenants", "show", "acme"))
	for _, args := range []string{"ls", "create fresh", "delete acme", "edit acme --name x"} {
		r := o.run(t, append([]string{"tenants"}, strings.Fields(args)...)...)
		require.NotZero(t, r.code, args)
		require.Contains(t, r.err, "token", args)
	}
}

func TestTokensAreRevokedByTheirNames(t *testing.T) {
	t.Parallel()
	o := atServer(t, trigger.RoleAdmin)
	for _, name := range []string{"bob", "ci", "ci"} {
		o.ok(t, "tokens", "create", name, "--role", "admin")
	}
	for range 2 {
		require.Equal(t, "token bob revoked\n", o.ok(t, "tokens", "revoke", "bob"))
	}
	require.Contains(t, o.missing(t, "tokens", "revoke", "bop"), "Did you mean bob?")
	token := "trg_" + strings.Repeat("k7Qx9mZp", 6)
	require.Contains(t, o.refused(t, "tokens", "revoke", token), "pass the token's name or id, not the token itself")
	require.NotContains(t, o.run(t, "tokens", "revoke", "bob", token).err, token)
	says := o.refused(t, "tokens", "revoke", "ci")
	require.Contains(t, says, "2 tokens are named ci")
	o.ok(t, "tokens", "revoke", find(t, says, `([0-9a-f-]{36})\n`))
	o.ok(t, "tokens", "revoke", "ci")
}
