package web

import (
	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// replacedWords follows the name of a trigger whose held launch a later one has replaced.
func replacedWords(forMember bool) string {
	if forMember {
		return "was waiting, and has fired again since"
	}
	return "was held, and has fired again since"
}

// earlierResults tells how the runs before a retry or a rerun ended. A launch keeps only their summaries.
func earlierResults(e *api.Effect) (out []came) {
	for _, step := range e.Row().LatestRun().Steps {
		status, ended := map[trigger.RunState]wording.Status{trigger.RunSucceeded: wording.Done, trigger.RunFailed: wording.Failed}[step.State]
		if ended && step.Generation < e.Generation && step.Text != "" {
			out = append(out, came{Icon: status.Class, What: phrase{status.Word, " in an earlier run: ", quoted(message(step.Text))}.html(), Of: e.Bot, At: step.At})
		}
	}
	return out
}

// wrote tells what was written to the tracker. How a launch goes is told there as here, so it is only said if
// that fails.
func wrote(e *api.Effect, source string) []came {
	line := came{Icon: "arrow", What: phrase{"Wrote to " + source}.html()}
	switch {
	case e.State == trigger.StateFailed:
		line = came{Class: "now failed", Icon: "failed", What: phrase{strong("A write to " + source + " failed: "), latestWords(e)}.html(), Effect: e}
	case e.State == trigger.StatePending && len(e.Errors) > 0 && e.Attempts > 0:
		line.What = phrase{"Not written to " + source + " yet: ", timed(wording.LastError(e.Errors).Text())}.html()
	case e.Outcome == trigger.OutcomePartlyWritten:
		line.What = phrase{"Wrote a part to " + source}.html()
	case e.Job() == trigger.JobProgress || e.Outcome != trigger.OutcomeWritten:
		return nil
	}
	return []came{line}
}
