package tracker

// KindPlanningChanged events report a change of Card.Planning, Card.PullRequest or Card.Locked alone. Triggers can't
// name the kind, and it approves no text.
const KindPlanningChanged Kind = "card.planning_changed"

// Planning has the fields of an issue that only its tracker changes. Each is the tracker's name for the value, or empty.
type Planning struct {
	Milestone string `json:"milestone,omitempty" doc:"the issue's milestone; read-only"`
	Type      string `json:"type,omitempty" doc:"the issue's type; read-only"`
	Priority  string `json:"priority,omitempty" doc:"the issue's priority; read-only"`
}

// PlanningFields returns the names of Planning's fields, as expressions have them.
func PlanningFields() []string { return []string{"milestone", "type", "priority"} }

// Field returns the field with one of those names; nil for any other name.
func (p *Planning) Field(name string) *string {
	switch name {
	case "milestone":
		return &p.Milestone
	case "type":
		return &p.Type
	case "priority":
		return &p.Priority
	}
	return nil
}

// LacksPlanning reports whether Planning and OpenedAt are unknown, because a version up to 0.6.0 stored the card.
func (c *Card) LacksPlanning() bool { return c.External != nil && c.OpenedAt.IsZero() }

// LacksPlanning is Card.LacksPlanning. It is also true if such a version took the snapshot. s may be nil.
func (s *Snapshot) LacksPlanning() bool {
	return s != nil && (s.PlanningUnknown || s.CreatedAt.IsZero())
}
