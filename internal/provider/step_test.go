package provider_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestAStepQuotesATrackerThatHasResponded(t *testing.T) {
	t.Parallel()
	failure := &trigger.LaunchError{Message: "Linear failed to process the request", Said: "Unknown field addedLabelIds"}
	step := provider.Rejected(&trigger.Hook{}, "permissions", failure, "", "", "")
	require.Contains(t, step.Text, failure.Said)
	require.NotContains(t, step.Do, "reach")
}
