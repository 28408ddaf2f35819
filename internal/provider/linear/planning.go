package linear

import "github.com/triggerd/triggerd/internal/provider"

// priority is an issue's priority; 0 for none. A history has only this number.
type priority float64

var priorityNames = map[priority]string{1: "Urgent", 2: "High", 3: "Medium", 4: "Low"}

// milestone is a milestone of the issue's project.
type milestone struct{ Name string }

// planning returns the planning fields that the issue reports. A webhook may omit its milestone.
func (i *issue) planning() provider.Planning {
	planning := provider.Planning{}
	if i.Priority.Present {
		planning[provider.Priority] = priorityNames[i.Priority.Value]
	}
	if i.ProjectMilestone.Present && !i.omitsMilestone() {
		planning[provider.Milestone] = i.ProjectMilestone.Value.Name
	}
	return planning
}

// omitsMilestone reports whether a webhook has only the id of the issue's milestone.
func (i *issue) omitsMilestone() bool {
	return i.ProjectMilestoneID != "" && i.ProjectMilestone.Value.Name == ""
}

// plans returns the entry's changes of planning fields.
func (e *entry) plans() (actions []provider.Action) {
	if e.FromPriority != e.ToPriority {
		actions = append(actions, provider.Plan(provider.Priority, priorityNames[e.FromPriority], priorityNames[e.ToPriority]))
	}
	if e.FromProjectMilestone != e.ToProjectMilestone {
		actions = append(actions, provider.Plan(provider.Milestone, e.FromProjectMilestone.Name, e.ToProjectMilestone.Name))
	}
	return actions
}

// plans returns the update's changes of planning fields. A webhook does not name the previous milestone.
func (p *payload) plans(i *issue) (actions []provider.Action) {
	if was := p.UpdatedFrom.Priority; was.Present {
		actions = append(actions, provider.Plan(provider.Priority, priorityNames[was.Value], priorityNames[i.Priority.Value]))
	}
	if p.UpdatedFrom.ProjectMilestoneID.Present && !i.omitsMilestone() {
		actions = append(actions, provider.Plan(provider.Milestone, "", i.ProjectMilestone.Value.Name))
	}
	return actions
}
