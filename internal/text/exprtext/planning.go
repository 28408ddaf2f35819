package exprtext

// PlanningPaths are the variables that cards and events lack if a version up to 0.6.0 stored them.
var PlanningPaths = []Path{
	"card.milestone", "card.type", "card.priority", "card.created_at",
	"event.before.milestone", "event.before.type", "event.before.priority", "event.before.created_at",
}
