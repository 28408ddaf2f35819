package botcheck

import (
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// workflowInputsMax is how many inputs GitHub accepts for a workflow.
const workflowInputsMax = 25

// CheckArgs returns a *tracker.FieldError if the bot can't be launched with a subscription's args.
func CheckArgs(s *trigger.BotSpec, args map[string]string) error {
	inputs := len(args)
	if _, isArg := args[s.GitHub.IDInput]; s.GitHub.IDInput != "" && !isArg {
		inputs++
	}
	if s.GitHub.Workflow != "" && inputs > workflowInputsMax {
		return tracker.Fieldf("args", "a GitHub workflow takes at most %d inputs, including the bot's github.id_input: found %d", workflowInputsMax, inputs)
	}
	return nil
}

// checkGitHub returns what is wrong with a bot of the kind github.
func checkGitHub(s *trigger.BotSpec) (found []error) {
	g := s.GitHub
	event := g.Event != ""
	for _, f := range []struct {
		wrong       bool
		field, want string
	}{
		{g.Repository == "", "github.repository", "is required for bots of the kind github"},
		{g.Workflow == "" && !event, "github.workflow", "is required unless github.event is set"},
		{g.Workflow != "" && event, "github.workflow", "can't be combined with github.event"},
		{g.Workflow != "" && g.Ref == "", "github.ref", "is required with github.workflow: the branch or tag on which it runs, such as main"},
		{event && g.Ref != "", "github.ref", "can't be combined with github.event: such workflows run on the default branch"},
		{event && g.IDInput != "", "github.id_input", "can't be combined with github.event: client_payload always has the id"},
		{s.Reports && !event, "reports", "is only for github.event: triggerd polls GitHub for the state of a workflow run"},
		{s.StopURL != "", "stop_url", "is not allowed for bots of the kind github"},
	} {
		if f.wrong {
			found = append(found, tracker.Fieldf(f.field, "%s", f.want))
		}
	}
	if s.URL != "" { // of a GitHub Enterprise
		if err := CheckURL(s.URL); err != nil {
			found = append(found, err)
		}
	}
	return found
}
