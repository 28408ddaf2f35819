package lineartest

import (
	"maps"
	"slices"
)

// priorities has the label of each priority, by its number.
var priorities = []string{"No priority", "Urgent", "High", "Medium", "Low"}

// SetPriority sets the priority: Urgent, High, Medium or Low. "" removes it.
func (i *Issue) SetPriority(label string) {
	i.locked(func() { i.update(Object{"priority": max(0, slices.Index(priorities, label))}) })
}

// SetMilestone sets the project milestone. "" removes it.
func (i *Issue) SetMilestone(name string) {
	var milestone any
	if name != "" {
		milestone = Object{"id": "milestone-" + name, "name": name}
	}
	i.locked(func() { i.update(Object{"projectMilestone": milestone}) })
}

// plan applies an update's priority and milestone, and notes them in its history entry and its webhook's updatedFrom.
func plan(issue, input, entry, from Object) {
	if priority, ok := input["priority"]; ok {
		from["priority"] = issue["priority"]
		maps.Copy(entry, Object{"fromPriority": issue["priority"], "toPriority": priority})
		issue["priority"] = priority
	}
	if milestone, ok := input["projectMilestone"]; ok {
		from["projectMilestoneId"] = idOf(issue["projectMilestone"])
		maps.Copy(entry, Object{"fromProjectMilestone": issue["projectMilestone"], "toProjectMilestone": milestone})
		issue["projectMilestone"] = milestone
	}
}

// planningData returns those fields as webhooks have them.
func planningData(issue Object) Object {
	data := Object{"priority": issue["priority"], "priorityLabel": priorities[issue["priority"].(int)]}
	if milestone := issue["projectMilestone"]; milestone != nil {
		maps.Copy(data, Object{"projectMilestoneId": idOf(milestone), "projectMilestone": milestone})
	}
	return data
}
