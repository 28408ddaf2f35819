package convert

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

// The releases of dessant/lock-threads that changed its behavior.
var (
	lockRenamedInputs = version{3}
	lockDiscussions   = version{5}
)

var quotedLabel = lazyregexp.MustCompile(`^["']\s*(.+?)\s*["']$`)

// lockPolicy is a step of dessant/lock-threads, for one subject.
type lockPolicy struct{ *inputs }

func (c *converter) convertLock(s *step) {
	c.convertScheduled(s, func(in *inputs) []draft { return lockPolicy{in}.drafts() })
	lockPolicy{&inputs{step: s}}.reportDiscussions()
}

// name returns the name that an input has in the step's version.
func (p lockPolicy) name(current, former string) string {
	if p.step.version.before(lockRenamedInputs) {
		return former
	}
	return current
}

func (p lockPolicy) processes(word string) bool {
	only := p.list("process-only")
	for i := range only {
		only[i] = strings.TrimSuffix(only[i], "s")
		if !slices.Contains([]string{issues.word, pulls.word, "discussion"}, only[i]) {
			p.invalid("process-only", "a list of issues, prs and discussions")
		}
	}
	return len(only) == 0 || slices.Contains(only, word)
}

func (p lockPolicy) drafts() []draft {
	if !p.processes(p.word) {
		return nil
	}
	d := draft{name: "lock", sweeps: true, idle: p.wait(), when: allOf(isFinished, not(isLocked), p.createdInTime())}
	d.spec.If.LabelsAll = p.labels("include-all-*-labels")
	if len(d.spec.If.LabelsAll) == 0 {
		d.spec.If.LabelsAny = p.labels("include-any-*-labels")
	}
	d.spec.If.LabelsNone = p.labels(p.name("exclude-any-*-labels", "*-exclude-labels"))
	for _, name := range []string{"exclude-*-closed-before", "exclude-*-closed-after", "exclude-*-closed-between"} {
		if p.text(name) != "" {
			p.doubts.addf("%s is not translated: a rule can't read when an item was closed.", p.input(name))
		}
	}
	d.do.AddLabels = p.labels(p.name("add-*-labels", "*-lock-labels"))
	d.do.RemoveLabels = p.labels("remove-*-labels")
	d.do.Comment = p.message(p.name("*-comment", "*-lock-comment"))
	d.do.Lock = new(true)
	d.do.LockReason = p.text("*-lock-reason")
	p.noteDefault(&d, "*-inactive-days", "*-lock-inactive-days")
	p.noteDefault(&d, "*-lock-reason")
	return []draft{d}
}

func (p lockPolicy) wait() time.Duration {
	name := p.name("*-inactive-days", "*-lock-inactive-days")
	if days, err := strconv.ParseFloat(p.text(name), 64); err == nil && days >= 0 {
		return lengthOf(days)
	}
	p.invalid(name, "a number of days")
	return lengthOf(365)
}

// labels returns a list whose entries may be in quotes.
func (p lockPolicy) labels(name string) []string {
	labels := p.list(name)
	for i, label := range labels {
		labels[i] = quotedLabel.ReplaceAllString(label, "$1")
	}
	return labels
}

// createdInTime translates the excluded dates of creation. An interval replaces the other two inputs.
func (p lockPolicy) createdInTime() condition {
	const between = "exclude-*-created-between"
	if interval := p.text(between); interval != "" {
		from, to, _ := strings.Cut(interval, "/")
		if from == "" || to == "" {
			p.invalid(between, "two dates with a slash between them")
		}
		return anyOf(p.created("<", between, from), p.created(">", between, to))
	}
	const after = "exclude-*-created-after"
	before := p.name("exclude-*-created-before", "*-exclude-created-before")
	orEqual := ""
	if p.text(before) != "" && p.text(after) != "" { // the action then searches for a range, which includes its ends
		orEqual = "="
	}
	return allOf(p.created(">"+orEqual, before, p.text(before)), p.created("<"+orEqual, after, p.text(after)))
}

// reportDiscussions keeps a step that mentions discussions. One that covers them by default gets a remark.
func (p lockPolicy) reportDiscussions() {
	s := p.step
	if s.version.before(lockDiscussions) || !p.processes("discussion") || !s.mayWrite("discussions") {
		return
	}
	given := slices.DeleteFunc(strings.Fields(discussionInputs), func(name string) bool { return s.value(name) == "" })
	if len(given) == 0 && s.value("process-only") == "" {
		s.tasks.addf("triggerd locks no discussions. If the repository has any, keep the step with process-only: discussions.")
		return
	}
	s.gaps.addf("triggerd locks no discussions (%s). Keep the step with process-only: discussions.", cmp.Or(strings.Join(given, ", "), "process-only"))
}
