package wording

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// Fact is a labelled line about a run. Its text may have commands in backticks.
type Fact struct{ Name, Text string }

// RunFacts describes the worktree and the usage of a run, which may be nil. Usage that was not
// reported is unknown if the run has a worktree or expectsUsage is set, and is left out otherwise.
func RunFacts(run *trigger.Run, expectsUsage bool) (facts []Fact) {
	if run == nil {
		return nil
	}
	if run.Work != nil {
		facts = WorkFacts(run.Work)
	}
	if run.Usage != nil || run.Ended() && (expectsUsage || run.Work != nil) {
		facts = append(facts, Fact{"Usage", Usage(run.Usage)})
	}
	return facts
}

// StepText returns the summary of a run's step, or "" if the run has more of that text, which is shown instead.
func StepText(run *trigger.Run, step *trigger.RunStep) string {
	summarizes := func(whole string) bool { return whole != step.Text && trigger.Summary(whole) == step.Text }
	if step.State != trigger.RunDeferred && summarizes(run.Detail) || slices.ContainsFunc(run.Replies, func(r trigger.Reply) bool { return summarizes(r.Question) }) {
		return ""
	}
	return step.Text
}

// WorkFacts describes a worktree.
func WorkFacts(w *trigger.RunWork) (facts []Fact) {
	if w.Branch != "" {
		commits := "no new commits"
		if w.Commits > 0 {
			commits = Plural(w.Commits, "new commit")
		}
		facts = append(facts, Fact{"Branch", w.Branch + ", " + commits})
	}
	if w.Uncommitted > 0 {
		text := Plural(w.Uncommitted, "file")
		if w.Dir != "" {
			text += " in " + w.Dir
		}
		if n := len(w.UncommittedFiles); n > 0 {
			text += ": " + strings.Join(w.UncommittedFiles, ", ")
			if n < w.Uncommitted {
				text += " and " + strconv.Itoa(w.Uncommitted-n) + " more"
			}
		}
		facts = append(facts, Fact{"Uncommitted", text})
	}
	for _, note := range w.Notes {
		facts = append(facts, Fact{"Note", note})
	}
	return facts
}

// Usage returns "48,200 input tokens, 1,900 output tokens, 0.42 USD". What was not reported is unknown.
func Usage(u *trigger.RunUsage) string {
	if u == nil {
		return "unknown"
	}
	tokens := func(n *int64, name string) string {
		if n == nil {
			return name + " unknown"
		}
		return thousands(strconv.FormatInt(*n, 10)) + " " + name
	}
	text := tokens(u.InputTokens, "input tokens") + ", " + tokens(u.OutputTokens, "output tokens")
	if u.InputTokens == nil && u.OutputTokens == nil {
		text = "tokens unknown"
	}
	if u.Cost == nil {
		return text + ", cost unknown"
	}
	costs := []string{money(*u.Cost, u.Currency)}
	for _, other := range u.OtherCosts {
		costs = append(costs, money(other.Cost, other.Currency))
	}
	return text + ", " + strings.Join(costs, " and ")
}

// UsageSum is Usage for several launches. launches is how many there were; 0 if that is not known.
func UsageSum(sum *trigger.UsageSum, launches int) string {
	from := Plural(sum.Launches, "launch")
	switch {
	case sum.AtLeast:
		from = "the latest " + from
	case launches > sum.Launches:
		from = strconv.Itoa(sum.Launches) + " of " + Plural(launches, "launch") + "; the rest is unknown"
	}
	return Usage(&sum.RunUsage) + " (from " + from + ")"
}

// money has two decimals, and more for a small amount, which must not look like zero.
func money(amount float64, currency string) string {
	const smallest = 0.0001
	text := strconv.FormatFloat(amount, 'f', 2, 64)
	switch {
	case amount > 0 && amount < smallest:
		text = "less than 0.0001"
	case amount > 0 && amount < 0.1:
		text = strings.TrimSuffix(strings.TrimSuffix(strconv.FormatFloat(amount, 'f', 4, 64), "0"), "0")
	case amount >= 1:
		whole, cents, _ := strings.Cut(text, ".")
		text = thousands(whole) + "." + cents
	}
	return text + " " + cmp.Or(currency, "(currency unknown)")
}

// thousands groups the digits of a whole number that is not negative.
func thousands(digits string) string {
	for at := len(digits) - 3; at > 0; at -= 3 {
		digits = digits[:at] + "," + digits[at:]
	}
	return digits
}
