package wording

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Only GitHub has triage access.
func TestAnOutsidersHoldFitsEveryTracker(t *testing.T) {
	t.Parallel()
	row := &trigger.Effect{State: trigger.StateHeld, Reason: trigger.ReasonOutsider}
	row.Event.Account = tracker.Account{Login: "customer/Eve", Repo: "ENG", Presumed: tracker.Outsider}
	require.Contains(t, Explain(row, &trigger.Subscription{}).Sentences(), "customer/Eve is an outsider in ENG.")
}
