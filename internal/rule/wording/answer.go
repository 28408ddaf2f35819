package wording

import (
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Answered confirms the answer with an id to a bot's question. row is the launch after it.
func Answered(bot string, row *trigger.Effect, id string) string {
	text := bot + " gets your answer"
	if row.State == trigger.StatePending {
		text = bot + " starts a new run with your answer"
	}
	if answer := row.Reply(id); answer != nil && answer.Permission != "" {
		return Decided(answer) + " " + text
	}
	return text
}

// plainNo matches an answer whose author expects the denial.
var plainNo = lazyregexp.MustCompile(`(?i)^no($|[,.!\n])`)

// Decided says in a sentence what an answer has decided; "" if it was not about a permission.
func Decided(answer *trigger.Reply) string {
	switch answer.Permission {
	case trigger.PermissionAllowed:
		return "The request was allowed."
	case trigger.PermissionDenied:
		if plainNo.MatchString(answer.Text) {
			return "The request was denied."
		}
		return "The request was denied, because the answer is not a plain yes."
	}
	return ""
}
