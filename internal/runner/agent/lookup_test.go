package agent

import (
	"testing"

	"github.com/coder/acp-go-sdk"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/runner/cause"
	"github.com/triggerd/triggerd/internal/runner/job"
	"github.com/triggerd/triggerd/internal/runner/sandbox"
)

func TestBlame_AFailedLookupIsAnOutageOnlyOutsideTheSandbox(t *testing.T) {
	t.Parallel()
	rejected := rejection{&acp.RequestError{Message: "getaddrinfo EAI_AGAIN model.example"}}
	c := &conversation{job: &job.Job{}}
	require.Equal(t, cause.Outage, cause.Of(c.blame(rejected)))
	c.job.Box = &sandbox.Box{}
	require.Equal(t, cause.Machine, cause.Of(c.blame(rejected)))
	require.ErrorContains(t, c.blame(rejected), "ignores the proxy")
}
