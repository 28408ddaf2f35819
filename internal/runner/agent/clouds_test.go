package agent

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestNeeds_ACloudFollowsItsSwitch(t *testing.T) {
	t.Parallel()
	const off = "CLAUDE_CODE_USE_BEDROCK=0 CLAUDE_CODE_USE_VERTEX= GOOGLE_GENAI_USE_VERTEXAI=false AWS_BEARER_TOKEN_BEDROCK= AWS_REGION=eu-west-3 "
	for _, c := range []struct{ agent, variables, allowed, hidden string }{
		{"claude", "", "api.anthropic.com", "AWS|amazonaws|GOOGLE|googleapis"},
		{"gemini", "CLAUDE_CODE_USE_BEDROCK=1", "GEMINI_*", "AWS|aiplatform|CREDENTIALS"},
		{"claude", "CLAUDE_CODE_USE_BEDROCK=1", "bedrock-runtime.eu-west-3.amazonaws.com AWS_REGION AWS_SECRET_ACCESS_KEY", "GOOGLE"},
		{"claude", "CLAUDE_CODE_USE_BEDROCK=True AWS_BEARER_TOKEN_BEDROCK=x", "AWS_BEARER_TOKEN_BEDROCK", "ACCESS_KEY"},
		{"claude", "CLAUDE_CODE_USE_VERTEX=1 CLOUD_ML_REGION=global VERTEX_REGION_A=eu", "aiplatform.googleapis.com aiplatform.eu.rep.googleapis.com CLOUD_ML_REGION", "AWS"},
		{"claude", "CLAUDE_CODE_USE_VERTEX=1 CLOUD_ML_REGION=other.example/", "GOOGLE_APPLICATION_CREDENTIALS", "other.example"},
		{"gemini", "GOOGLE_GENAI_USE_VERTEXAI=true GOOGLE_CLOUD_LOCATION=europe-west4", "europe-west4-aiplatform.googleapis.com GOOGLE_GENAI_*", "AWS"},
	} {
		_, hosts, env := Needs(c.agent, strings.Fields(off+c.variables)...)
		require.NotContains(t, hosts, "")
		require.Subset(t, append(hosts, env...), strings.Fields(c.allowed))
		require.NotRegexp(t, c.hidden, append(hosts, env...))
	}
}
