package mirror

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider"
)

func TestACardFromGitHubLearnsAnOldPriorityWithoutAnEvent(t *testing.T) {
	p := newPolledIssue(t)
	p.poll()
	p.Planning = provider.Planning{provider.Priority: "High"}
	p.UpdatedAt = p.UpdatedAt.Add(time.Minute)
	require.Empty(t, p.poll())
	require.Equal(t, "High", p.card.Planning.Priority)

	p.record(provider.Plan(provider.Priority, "High", "Low"))
	p.Planning = provider.Planning{provider.Priority: "Low"}
	require.Equal(t, []string{"card.planning_changed by mona in todo"}, p.poll())
}
