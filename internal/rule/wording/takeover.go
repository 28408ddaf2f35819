package wording

import (
	"slices"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// RunDetails is RunFacts, with what a person needs to take the work over.
func RunDetails(run *trigger.Run) []Fact {
	facts := RunFacts(run, false)
	if run == nil || run.Work == nil {
		return facts
	}
	facts = append(facts, Fact{"Model", run.Work.Model}, Fact{"Worktree", run.Work.Dir}, Fact{"Conversation", run.Work.Conversation})
	return slices.DeleteFunc(facts, func(f Fact) bool { return f.Text == "" })
}
