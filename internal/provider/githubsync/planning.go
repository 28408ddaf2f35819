package githubsync

import (
	"cmp"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/githubapi"
)

// These are the actions that change a planning field.
const (
	actionMilestoned   = "milestoned"
	actionDemilestoned = "demilestoned"
	actionTyped        = "typed"
	actionUntyped      = "untyped"
)

// planned is a milestone, which has a title, or an issue type, which has a name.
type planned struct {
	Title string `json:"title,omitempty"`
	Name  string `json:"name,omitempty"`
}

// fieldValue is the value of one of an organization's issue fields. Only a single-select field has an option.
type fieldValue struct {
	Field  string  `json:"issue_field_name"`
	Option planned `json:"single_select_option"`
}

// planning returns the planning fields that the snapshot reports. Only organizations' issues have a type and a priority.
func (i *Issue) planning() provider.Planning {
	planning := provider.Planning{}
	if i.Milestone.Present {
		planning[provider.Milestone] = i.Milestone.Value.Title
	}
	if i.Type.Present {
		planning[provider.Type] = i.Type.Value.Name
	}
	if i.FieldValues != nil {
		planning[provider.Priority] = ""
	}
	for _, value := range i.FieldValues {
		if githubapi.IsPriority(value.Field) {
			planning[provider.Priority] = value.Option.Name
			break
		}
		if value.Field == "" { // the name is optional, so this may be the priority
			delete(planning, provider.Priority)
		}
	}
	return planning
}

// notPlanned reports whether the issue was closed without being completed.
func (i *Issue) notPlanned() bool {
	return i.StateReason == provider.StateNotPlanned || i.StateReason == "duplicate"
}

// translatePlan completes the delivery's translation, if its action changes a planning field.
func (d *IssueDelivery) translatePlan(a *provider.Action, planning provider.Planning) {
	var field, named string
	switch d.Action {
	case actionMilestoned, actionDemilestoned:
		field = provider.Milestone
		named = d.Milestone.Title
	case actionTyped, actionUntyped:
		field = provider.Type
		named = d.Type.Name
	default:
		return
	}
	current := planning[field]
	a.Kind = provider.Planned
	a.Value.ID = field
	if d.Action == actionMilestoned || d.Action == actionTyped {
		a.Value.Name = cmp.Or(named, current)
		return
	}
	a.From = named
	if current != named { // a replacement also sends the removal of the old value
		a.Value.Name = current
	}
}
