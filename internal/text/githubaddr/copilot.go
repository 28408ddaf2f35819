package githubaddr

import "strings"

// Copilot's coding agent has several logins. REST responses and webhooks mostly use Copilot, but only
// CopilotAssignee can be assigned. GraphQL uses either, without the suffix.
const (
	Copilot         = "Copilot"
	CopilotAssignee = "copilot-swe-agent[bot]"
)

// Login returns the one login by which triggerd knows an account that has several.
func Login(login string) string {
	switch strings.ToLower(login) {
	case CopilotAssignee, "copilot-swe-agent", "copilot[bot]":
		return Copilot
	}
	return login
}
