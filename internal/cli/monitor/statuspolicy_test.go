package monitor

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

func TestStatusShowsEachTenantsPausedPolicyOnce(t *testing.T) {
	t.Parallel()
	paused := func(tenant, name string, held int) ops.Trouble {
		return ops.Trouble{Kind: ops.TroubleSubscriptionPaused, Tenant: tenant, Subscription: name, Policy: "tidy", Count: held, Cause: "by mona"}
	}
	var out strings.Builder
	require.NoError(t, new(StatusCmd).troubles(&out, []ops.Trouble{paused("acme", "warn", 2), paused("home", "warn", 0), paused("acme", "close", 1)}))
	require.Equal(t, `! acme: policy tidy is paused (2 triggers, 3 launches held) by mona
    triggerd launches ls --state held --reason paused --tenant acme
    triggerd triggers resume --policy tidy --tenant acme
    triggerd triggers resume --policy tidy --discard --tenant acme
! home: policy tidy is paused (1 trigger) by mona
    triggerd triggers resume --policy tidy --tenant home
`, out.String())
}
