package words

import (
	"fmt"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/text/exprtext"
)

// expressionWords has the conditions of the workflow and the templates, which their users have not written.
var expressionWords = map[string]string{
	`card.open_pull_requests == 0`:                        "no pull request is open",
	`event.notice.from_run`:                               "a bot’s run opened the pull request",
	`!has(card.assignees)`:                                "nobody is assigned",
	`actor.kind == "human"`:                               "a person did it",
	`actor.kind == "human" && actor.login == card.author`: "the card’s author did it",
	`fold(card.title).contains("crash")`:                  "its title contains “crash”",

	`card.open_pull_requests == 0 && !has(card.milestone)`: "it has neither an open pull request nor a milestone",
}

// Expression returns words for such a `when`; "" for any other.
func Expression(when string) string {
	zone := between(when, `card.due == date(event.at + duration("24h"), "%F",`, `)`)
	if len(zone) == 1 && zone[0].Kind == exprtext.String {
		return "the due date is tomorrow"
	}
	return expressionWords[when]
}

// rotation returns the people in the text of the template "Take turns": ${['ana', 'bo'][card.number % 2]}. It
// returns nil for any other text.
func rotation(text string) (people []string) {
	source, _ := exprtext.Whole(text)
	var literals []string
	for _, token := range exprtext.Scan(source) {
		if token.Kind == exprtext.String {
			literals = append(literals, token.Text)
			people = append(people, token.Value())
		}
	}
	template := fmt.Sprintf("[%s][card.number %% %d]", strings.Join(literals, ","), len(literals))
	if !slices.Equal(exprtext.Scan(source), exprtext.Scan(template)) {
		return nil
	}
	return people
}

// between returns the tokens of an expression between those of a prefix and a suffix; nil if it lacks either.
func between(source, prefix, suffix string) exprtext.Tokens {
	tokens := exprtext.Scan(source)
	first := exprtext.Scan(prefix)
	last := exprtext.Scan(suffix)
	end := len(tokens) - len(last)
	if end < len(first) || !slices.Equal(tokens[:len(first)], first) || !slices.Equal(tokens[end:], last) {
		return nil
	}
	return tokens[len(first):end]
}
