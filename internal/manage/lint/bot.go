package lint

import (
	"fmt"
	"net/http"
	"slices"
	"strconv"

	"github.com/triggerd/triggerd/internal/model/botanswer"
	"github.com/triggerd/triggerd/internal/text/exprtext"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// BotWarnings names the HTTP statuses that a bot's answer.accepted tests, but never sees.
func BotWarnings(bot *trigger.BotSpec) (warnings []match.Warning) {
	for _, test := range statusTests(exprtext.Scan(bot.Answer.Accepted)) {
		warning := match.Warning{Field: "answer.accepted", Message: test.warning(&bot.Answer)}
		isRepeated := slices.ContainsFunc(warnings, func(w match.Warning) bool { return w.Message == warning.Message })
		if warning.Message != "" && !isRepeated {
			warnings = append(warnings, warning)
		}
	}
	return warnings
}

// statusTest compares the variable status with a number.
type statusTest struct {
	// isBound is set for <, <=, > and >=.
	isBound bool
	number  int
}

// warning returns "" if the expression can see the statuses that the test names.
func (s statusTest) warning(answer *trigger.BotAnswer) string {
	switch {
	case s.isBound && s.number > http.StatusMultipleChoices && len(answer.FurtherStatuses()) == 0:
		return "sees only 2xx responses: list the other statuses that can accept a launch in answer.statuses"
	case s.isBound, answer.Counts(s.number):
		return ""
	case botanswer.CanList(s.number):
		return fmt.Sprintf("never sees the status %d: add %[1]d to answer.statuses", s.number)
	}
	return fmt.Sprintf("never sees the status %d, which can't accept a launch", s.number)
}

// statusTests finds `status == 302`, `400 > status` and the entries of `status in [200, 409]`.
func statusTests(tokens exprtext.Tokens) (tests []statusTest) {
	text := func(i int) string {
		if i < 0 || i >= len(tokens) {
			return ""
		}
		return tokens[i].Text
	}
	add := func(operator, operand string) {
		number, err := strconv.Atoi(operand)
		if err != nil {
			return
		}
		switch operator {
		case "==", "!=":
			tests = append(tests, statusTest{number: number})
		case "<", "<=", ">", ">=":
			tests = append(tests, statusTest{number: number, isBound: true})
		}
	}
	for i := range tokens {
		isField := text(i-1) == "." || text(i-2)+text(i-1) == ".?"
		if text(i) != "status" || isField {
			continue
		}
		add(text(i-1), text(i-2))
		add(text(i+1), text(i+2))
		if text(i+1) == "in" && text(i+2) == "[" {
			for entry := i + 3; entry < len(tokens) && text(entry) != "]"; entry++ {
				add("==", text(entry))
			}
		}
	}
	return tests
}
