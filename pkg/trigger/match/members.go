package match

import (
	"slices"

	"github.com/triggerd/triggerd/internal/text/exprtext"
	"github.com/triggerd/triggerd/internal/text/placeholder"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// sharingFaults rejects for_members if a member could choose where the bot's request goes, or the structure of its
// body (T13, members). Headers take no expressions.
func sharingFaults(s *trigger.BotSpec) (found faults) {
	if !s.ForMembers {
		return nil
	}
	if slices.ContainsFunc(placeholder.InURL(s.URL), takesArgs) {
		found.add("for_members", "is not allowed if the url takes args: move them to the body")
	}
	text, isText := s.Body.Text()
	if !isText {
		return found
	}
	_, isOneExpression := exprtext.Whole(text)
	unescaped := escaperFor(mediaType(s.Headers)) == nil
	if isOneExpression || (unescaped && slices.ContainsFunc(exprtext.All(text), takesArgs)) {
		found.add("for_members", "is not allowed if the body is one expression, or unescaped text that takes args or message: write the body as a JSON object")
	}
	return found
}

// takesArgs reports whether an expression names args, or message, which can be one of them.
func takesArgs(source string) bool {
	return slices.ContainsFunc(exprtext.Scan(source), func(t exprtext.Token) bool { return t.Text == "args" || t.Text == "message" })
}

// checkMemberData rejects event.data in a members' trigger, whose rows have no data.
func (f *faults) checkMemberData(s *trigger.Subscription) {
	if !s.ByMember {
		return
	}
	field := s.PayloadField()
	if field == "" && s.When != "" { // `when` sees the log's event, and could reach its data through a macro's variable
		if when, _ := compileWhen(s.When, s.On.Zone, FiresOnEvent(s)); when != nil && when.data {
			field = "when"
		}
	}
	if field != "" {
		f.add(field, "a member's trigger can't read event.data")
	}
}
