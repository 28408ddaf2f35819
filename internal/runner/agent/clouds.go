package agent

import (
	"cmp"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

// variables is an environment.
type variables map[string]string

// variablesOf reads the entries that have the form NAME=VALUE. The last one of a name counts.
func variablesOf(entries []string) variables {
	v := make(variables)
	for _, entry := range entries {
		if name, value, assigned := strings.Cut(entry, "="); assigned {
			v[name] = value
		}
	}
	return v
}

func (v variables) isOn(name string) bool {
	return slices.Contains([]string{"1", "true", "yes", "on"}, strings.ToLower(strings.TrimSpace(v[name])))
}

// cloud is a service that serves an agent's models instead of their vendor.
type cloud struct {
	// variable is its switch. Without that, the sandbox hides the user's credentials for the cloud.
	variable string
	// needs returns what the sandbox has to allow. A host may be empty.
	needs func(variables) (hosts, env []string)
}

var (
	claudeClouds = []cloud{{"CLAUDE_CODE_USE_BEDROCK", claudeOnBedrock}, {"CLAUDE_CODE_USE_VERTEX", claudeOnVertex}}
	geminiClouds = []cloud{{"GOOGLE_GENAI_USE_VERTEXAI", geminiOnVertex}}

	googleLoginHosts = []string{"oauth2.googleapis.com", "www.googleapis.com"}
	googleVariables  = []string{"GOOGLE_APPLICATION_CREDENTIALS", "GOOGLE_CLOUD_PROJECT", "GOOGLE_CLOUD_QUOTA_PROJECT", "GCLOUD_PROJECT"}
	regionForm       = lazyregexp.MustCompile(`^[a-z0-9-]{1,40}$`)
)

func claudeOnBedrock(v variables) (hosts, env []string) {
	hosts = []string{v["ANTHROPIC_BEDROCK_BASE_URL"]}
	for _, region := range []string{cmp.Or(v["AWS_REGION"], v["AWS_DEFAULT_REGION"], "us-east-1"), v["ANTHROPIC_SMALL_FAST_MODEL_AWS_REGION"]} {
		if regionForm.MatchString(region) {
			hosts = append(hosts, "bedrock-runtime."+region+".amazonaws.com", "bedrock."+region+".amazonaws.com")
		}
	}
	env = []string{"AWS_REGION", "AWS_DEFAULT_REGION", "AWS_BEARER_TOKEN_BEDROCK"}
	if v["AWS_BEARER_TOKEN_BEDROCK"] == "" && !v.isOn("CLAUDE_CODE_SKIP_BEDROCK_AUTH") { // these may allow much more than Bedrock
		env = append(env, "AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN", "AWS_PROFILE")
	}
	return hosts, env
}

func claudeOnVertex(v variables) (hosts, env []string) {
	hosts = append([]string{v["ANTHROPIC_VERTEX_BASE_URL"], vertexHost(cmp.Or(v["CLOUD_ML_REGION"], "us-east5"))}, googleLoginHosts...)
	for name, region := range v {
		if strings.HasPrefix(name, "VERTEX_REGION_") {
			hosts = append(hosts, vertexHost(region))
		}
	}
	return hosts, append([]string{"CLOUD_ML_REGION", "VERTEX_REGION_*"}, googleVariables...)
}

// geminiOnVertex allows the global host too, because an API key has no region.
func geminiOnVertex(v variables) (hosts, env []string) {
	hosts = append([]string{v["GOOGLE_VERTEX_BASE_URL"], vertexHost("global"), vertexHost(v["GOOGLE_CLOUD_LOCATION"])}, googleLoginHosts...)
	return hosts, append([]string{"GOOGLE_GENAI_*", "GOOGLE_VERTEX_BASE_URL", "GOOGLE_CLOUD_LOCATION", "GOOGLE_CLOUD_PROJECT_ID"}, googleVariables...)
}

// vertexHost returns the host of Vertex AI in a region; "" if that is none.
func vertexHost(region string) string {
	switch {
	case !regionForm.MatchString(region):
		return ""
	case region == "global":
		return "aiplatform.googleapis.com"
	case region == "us", region == "eu":
		return "aiplatform." + region + ".rep.googleapis.com"
	}
	return region + "-aiplatform.googleapis.com"
}
