package provider

// The names of tracker.PlanningFields.
const (
	Milestone = "milestone"
	Type      = "type"
	Priority  = "priority"
)

// Planning has the value of each planning field that a snapshot reports, or "" for none. Other fields are unknown.
type Planning map[string]string

// Plan returns the action that changes a planning field. "" stands for none.
func Plan(field, from, to string) Action {
	return Action{Kind: Planned, Value: Named{ID: field, Name: to}, From: from}
}
