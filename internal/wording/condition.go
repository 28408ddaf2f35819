package wording

import (
	"cmp"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Condition says what a trigger's condition requires, such as "the card is in Ready". name is that of a
// match.Condition, and board, which may be nil, has the columns' titles. It returns "" for a rule without words.
// The text may be public: it never has the expression of `when`.
func Condition(name string, s *trigger.SubscriptionSpec, board *tracker.Board) string {
	either := func(names []string) string { return strings.Join(names, " or ") }
	switch name {
	case "on.kinds":
		return happens(s.On.Kinds)
	case "on.command":
		return "a comment has the command /" + tracker.CommandName(s.On.Command)
	case "on.from":
		return "the card leaves " + board.ColumnTitle(s.On.From)
	case "on.to":
		return "the card enters " + board.ColumnTitle(s.On.To)
	case "on.board":
		return "the card is on the board " + tracker.NameOf(s.On.BoardID)
	case "on.actors":
		return either(mapped(s.On.Actors, tracker.NameOf)) + " makes the change"
	case "actor":
		return "a person makes the change"
	case "if.columns":
		return "the card is in " + either(mapped(s.If.Columns, board.ColumnTitle))
	case "if.labels_all":
		return "the card has the label " + strings.Join(s.If.LabelsAll, " and the label ")
	case "if.labels_any":
		return "the card has the label " + either(s.If.LabelsAny)
	case "if.labels_none":
		return "the card has no label " + either(s.If.LabelsNone)
	case "if.assignees":
		return "the card is assigned to " + either(s.If.Assignees)
	case "when":
		return cmp.Or(Expression(s.When), "its extra condition is true")
	case "edge":
		return "the card did not match before"
	}
	return ""
}

// expressionWords has the conditions of the workflow and the templates, which their users have not written.
var expressionWords = map[string]string{
	`card.open_pull_requests == 0`:                        "no pull request is open",
	`event.notice.from_run`:                               "a bot’s run opened the pull request",
	`!has(card.assignees)`:                                "nobody is assigned",
	`actor.kind == "human"`:                               "a person did it",
	`actor.kind == "human" && actor.login == card.author`: "the card’s author did it",
	`fold(card.title).contains("crash")`:                  "its title contains “crash”",
}

var dueTomorrow = lazyregexp.MustCompile(`^card\.due == date\(event\.at \+ duration\("24h"\), "%F", "[^"]*"\)$`)

// Expression returns words for such a `when`; "" for any other.
func Expression(when string) string {
	if dueTomorrow.MatchString(when) {
		return "the due date is tomorrow"
	}
	return expressionWords[when]
}

// happens lists events as alternatives: "the card fails its checks or has a merge conflict".
func happens(kinds []tracker.Kind) string {
	var clauses []string
	previous := ""
	for _, kind := range kinds {
		subject := "the event " + string(kind)
		words := "arrives"
		for _, h := range Happenings {
			if slices.Equal(h.Kinds, []tracker.Kind{kind}) {
				subject = strings.Replace(h.Subject, ACard, "the card", 1)
				words = h.Words
			}
		}
		if subject != previous {
			words = subject + " " + words
		}
		previous = subject
		clauses = append(clauses, words)
	}
	return strings.Join(clauses, " or ")
}

func mapped(texts []string, f func(string) string) (out []string) {
	for _, text := range texts {
		out = append(out, f(text))
	}
	return out
}
