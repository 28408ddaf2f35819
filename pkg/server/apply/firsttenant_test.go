package apply

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTopLevelListsCreateTheFirstTenant(t *testing.T) {
	t.Parallel()
	require.Contains(t, setup(t).mustApply(t, topLevelFile).String(), "+ tenant home\n")

	b := setup(t)
	b.params.FirstTenant = "Not a name"
	_, err := b.apply(t, topLevelFile)
	require.ErrorContains(t, err, "first_tenant: must match")

	b.params.FirstTenant = "acme"
	require.Contains(t, b.mustApply(t, topLevelFile).String(), "+ tenant acme\n")
	require.False(t, b.mustApply(t, topLevelFile).Changed())

	b.params.FirstTenant = "other"
	_, err = b.apply(t, topLevelFile)
	requireFaults(t, err, fault{1, "", "the tenant acme exists"})

	b.mustApply(t, "tenants: [{id: other}]")
	_, err = b.apply(t, topLevelFile)
	requireFaults(t, err, fault{1, "", "several tenants (acme, other)"})
}
