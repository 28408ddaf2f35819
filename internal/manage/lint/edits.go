package lint

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/triggerd/triggerd/internal/rule/phrasebook"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/text/exprsource"
	"github.com/triggerd/triggerd/internal/text/exprtext"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// This file warns of the mistakes that people make when they adapt an example's expression.

func warnOfAdaptedExpressions(w *warnings, s *trigger.Subscription) {
	for field, source := range s.Expressions() {
		if strings.Contains(source, "fold") || strings.Contains(source, "%") { // a scan of each expression would slow every apply
			e := exprsource.Of(source)
			for i := range e.Tokens {
				warnOfCapitals(w, s, field, source, e, i)
				warnOfDivisor(w, s, field, source, e, i)
			}
		}
	}
}

// warnOfCapitals warns of a call of fold at an index whose result is compared with a string that is not folded.
func warnOfCapitals(w *warnings, s *trigger.Subscription, field, source string, e exprsource.Expr, call int) {
	if !e.Is(call, "fold") || e.Closing(call+1) < 0 {
		return
	}
	for _, i := range comparedWith(e, call, e.Closing(call+1)) {
		value, isString := e.Literal(i)
		word := strings.TrimSpace(value)
		if !isString || tracker.Fold(word) == word {
			continue
		}
		folded := strings.Replace(value, word, tracker.Fold(word), 1)
		shown := tracker.Clip(folded, tracker.LabelMaxBytes)
		w.addFor(s, field, "compares a text in lower case with one that has capital letters, so they never match",
			"fold returns lower case, so %q never matches: write %q", tracker.Clip(value, tracker.LabelMaxBytes), shown)
		w.offer("Match “"+shown+"” in any case", setExpression(source, e.Replace(i, exprsource.Quote(folded))))
	}
}

// comparedWith returns the indexes of the single tokens that the operand between two indexes is compared with.
func comparedWith(e exprsource.Expr, first, last int) (found []int) {
	endsOperand := func(i int) bool { return !e.Is(i+1, ".", "+", "[") }
	switch {
	case e.Is(last+1, ".") && e.Is(last+2, "contains", "startsWith", "endsWith") && e.Is(last+5, ")"):
		return []int{last + 4}
	case e.Is(first-1, "+"), !endsOperand(last):
	case e.Is(last+1, "==", "!=") && endsOperand(last+2):
		return []int{last + 2}
	case e.Is(first-1, "==", "!=") && !e.Is(first-3, "+"):
		return []int{first - 2}
	case e.Is(last+1, "in") && e.Is(last+2, "[") && endsOperand(e.Closing(last+2)):
		for i := last + 3; e.Is(i+1, ",", "]") && i < e.Closing(last+2); i += 2 {
			found = append(found, i)
		}
	}
	return found
}

// warnOfDivisor warns of a list at an index whose entry is chosen by a remainder that doesn't fit its length.
func warnOfDivisor(w *warnings, s *trigger.Subscription, field, source string, e exprsource.Expr, open int) {
	afterOperand := open > 0 && (e.Tokens[open-1].Kind != exprtext.Symbol || e.Is(open-1, ")", "]", "}"))
	if !e.Is(open, "[") || afterOperand {
		return
	}
	closing := e.Closing(open)
	end := e.Closing(closing + 1)
	if closing < 0 || end < 0 || !e.Is(closing+1, "[") {
		return
	}
	count := end - 1
	if n, _ := strconv.Atoi(e.Tokens[end-3].Text); e.Tokens[closing+2:end].String() == phrasebook.SpreadIndex(n) {
		count = end - 3
	} else if !e.Is(end-2, "%") {
		return
	}
	divisor, err := strconv.Atoi(e.Tokens[count].Text)
	onlyRemainder := !e.Slice(closing+2, end).Has("+", "-", "?")
	length := 0
	for _, entry := range e.Slice(open+1, closing).Split(",") {
		length += min(len(entry.Tokens), 1) // a list may end with a comma
	}
	if err != nil || !onlyRemainder || length == 0 || divisor == length {
		return
	}
	result := "the expression fails for some cards"
	if divisor < length {
		result = "its last entry is never chosen"
	}
	w.addFor(s, field, "does not choose among exactly the "+wording.Plural(length, "entry")+" of its list",
		"the list has %s, but %s %d chooses among %[3]d, so %s: write %[2]s %[5]d", wording.Plural(length, "entry"), e.Tokens[count-1].Text, divisor, result, length)
	w.offer(fmt.Sprintf("Choose among all %d", length), setExpression(source, e.Replace(count, strconv.Itoa(length))))
}

// setExpression returns the change that replaces one of a trigger's expressions.
func setExpression(old, source string) func(*trigger.SubscriptionSpec) {
	return func(s *trigger.SubscriptionSpec) {
		if s.When == old {
			s.When = source
		}
		inText := strings.NewReplacer("$${", "$${", "${"+old+"}", "${"+source+"}")
		for _, texts := range []map[string]string{s.Args, s.Vars} {
			for name, text := range texts {
				texts[name] = inText.Replace(text)
			}
		}
		for _, action := range s.Actions() {
			for _, text := range action.Texts() {
				*text = inText.Replace(*text)
			}
		}
	}
}
