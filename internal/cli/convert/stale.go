package convert

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// The releases of actions/stale that changed its behavior.
var (
	staleClears              = version{3}
	staleClosesWithoutText   = version{3, 0, 9}
	staleExemptionClears     = version{3, 0, 15}
	staleWarnsWithoutText    = version{4}
	staleAnyUpdateClears     = version{5, 1}
	staleExemptionKeepsLabel = version{7}
	staleFractionsOfDays     = version{7}
	staleTypesCoverPulls     = version{10, 3, 1} // any release after 10.3.0
)

var (
	// leadingNumber matches what the action reads of a number of days.
	leadingNumber = lazyregexp.MustCompile(`^[-+]?(\d+\.?\d*|\.\d+)`)
	emptyEntry    = lazyregexp.MustCompile(`^,|,\s*(,|$)`)
)

// stalePolicy is a step of actions/stale, for one subject.
type stalePolicy struct {
	*inputs
	target Target
	label  string
	// labels and covered select the items that are warned, cleared and closed.
	labels  trigger.Conditions
	covered condition
	// visited is the part of covered that the action tests before it tidies an item's labels.
	visited condition
}

func (c *converter) convertStale(s *step) {
	c.convertScheduled(s, func(in *inputs) []draft {
		p := &stalePolicy{inputs: in, target: c.target}
		return p.drafts()
	})
	s.checkOperations()
}

// fewOperations is the highest operations-per-run that is taken for a limit on the number of warnings.
const fewOperations = 200

// checkOperations asks for a decision if the step changes only a few items in each run. A higher limit is needless.
func (s *step) checkOperations() {
	const name = "operations-per-run"
	limit, err := strconv.Atoi(s.values[name])
	if len(s.triggers) == 0 || (err == nil && limit > fewOperations) {
		return
	}
	value := quoted(s.value(name))
	if !slices.Contains(s.given, name) {
		value += " by default"
	}
	s.tasks.addf("%s is %s, but the triggers act on all due items at once. "+
		"If the plan shows too many, begin with a longer idle and shorten it in stages, or keep the step.", name, value)
}

func (p *stalePolicy) since(v version) bool { return !p.step.version.before(v) }

func (p *stalePolicy) drafts() []draft {
	if p.isOn("debug-only") {
		p.doubts.addf("The step has debug-only, so it changes nothing.")
	}
	warnAfter := p.days("days-before-*-stale", "days-before-stale")
	if !p.since(staleFractionsOfDays) {
		warnAfter = math.Trunc(warnAfter)
	}
	needsText := !p.since(staleClosesWithoutText) || (warnAfter >= 0 && !p.since(staleWarnsWithoutText))
	if needsText && p.message("stale-*-message") == "" {
		p.step.notes.addf("Without %s, %s skips %s. So do the triggers.", p.input("stale-*-message"), p.step.version, p.plural)
		return nil
	}
	p.label = p.text("stale-*-label")
	if p.label == "" {
		p.step.doubts.addf("%s is empty, so the action fails.", p.input("stale-*-label"))
		return nil
	}
	p.readFilters()

	var drafts []draft
	if warnAfter >= 0 {
		drafts = append(drafts, p.warning(lengthOf(warnAfter)))
	}
	if p.since(staleClears) && !p.keepsLabel() {
		drafts = append(drafts, p.clearing())
	}
	if closeAfter := math.Trunc(p.days("days-before-*-close", "days-before-close")); closeAfter >= 0 {
		drafts = append(drafts, p.closing(lengthOf(closeAfter)))
	}
	return append(drafts, p.tidying()...)
}

// days returns the subject's number if it has one, and otherwise the general one. A negative number means never.
func (p *stalePolicy) days(own, general string) float64 {
	read := func(text string) (float64, error) { return strconv.ParseFloat(leadingNumber.FindString(text), 64) }
	if days, err := read(p.text(own)); err == nil {
		return days
	}
	days, err := read(p.text(general))
	if err != nil {
		p.invalid(general, "a number")
		days, _ = read(staleAction.defaults(p.step.version)[general])
	}
	return days
}

// removalInput names the input that decides whether activity removes the label.
func (p *stalePolicy) removalInput() string {
	if own := p.input("remove-*-stale-when-updated"); p.choice(own) != "" {
		return own
	}
	return "remove-stale-when-updated"
}

func (p *stalePolicy) keepsLabel() bool { return p.choice(p.removalInput()) == "false" }

func (p *stalePolicy) readFilters() {
	p.labels = trigger.Conditions{
		LabelsAll:  p.list("only-*-labels", "only-labels"),
		LabelsAny:  p.list("any-of-*-labels", "any-of-labels"),
		LabelsNone: p.list("exempt-*-labels"),
	}
	if label := p.text("exempt-*-label"); label != "" {
		p.labels.LabelsNone = []string{label}
	}
	if only := p.text("only-*-labels", "only-labels"); emptyEntry.MatchString(only) {
		p.doubts.addf("The required labels %s have an empty entry, so the action finds no item.", quoted(only))
	}

	p.visited = allOf(not(isLocked), p.hasType())
	if p.isOn("include-only-assigned") {
		p.visited = allOf(p.visited, isAssigned)
	}
	milestone := term("has(card.milestone)")
	if !p.isOn("exempt-all-*-milestones", "exempt-all-milestones") {
		milestone = isOneOf("card.milestone", p.list("exempt-*-milestones", "exempt-milestones")...)
	}
	assignee := isAssigned
	if !p.isOn("exempt-all-*-assignees", "exempt-all-assignees") {
		assignee = anyOf(each(p.list("exempt-*-assignees", "exempt-assignees"), hasAssignee)...)
	}
	p.covered = allOf(p.visited, p.afterStart(), not(milestone), not(assignee))
	if p.subject == pulls && p.isOn("exempt-draft-pr") {
		p.covered = allOf(p.covered, not(term("card.pull_request.draft")))
	}
}

func (p *stalePolicy) afterStart() condition {
	return p.created(">", "start-date", p.text("start-date"))
}

func (p *stalePolicy) hasType() condition {
	types := p.list("only-issue-types")
	switch {
	case len(types) == 0:
		return always
	case p.subject == issues:
		return isOneOf("card.type", types...)
	}
	p.step.notes.addf("With only-issue-types, the releases up to v10.3.0 skip all pull requests, and later ones cover them.")
	return constant(p.since(staleTypesCoverPulls))
}

// withLabel returns the stale label, and then the others.
func (p *stalePolicy) withLabel(others []string) []string {
	return tracker.UniqueFold(append([]string{p.label}, others...))
}

func (p *stalePolicy) warning(after time.Duration) draft {
	d := draft{name: p.label + " warn", sweeps: true, when: p.covered}
	d.spec.If = p.labels
	d.spec.If.LabelsNone = p.withLabel(p.labels.LabelsNone)
	if p.isOn("ignore-*-updates", "ignore-updates") {
		d.when = allOf(d.when, comparison(`card.created_at < event.at - duration("`+clockText(after)+`")`))
	} else {
		d.idle = after
	}
	p.noteDefault(&d, "days-before-*-stale", "days-before-stale")
	p.noteDefault(&d, "stale-*-label")
	d.do.AddLabels = []string{p.label}
	d.do.RemoveLabels = p.list("labels-to-remove-when-stale")
	if !p.isOn("skip-stale-*-message") {
		d.do.Comment = p.message("stale-*-message")
	}
	return d
}

// clearing tests the other labels in `when`, because `if` must also hold before an activity. Removing an exempt
// label would otherwise leave the item stale, and start its closing timer.
func (p *stalePolicy) clearing() draft {
	isStale := tracker.InFold([]string{p.label})
	required := slices.DeleteFunc(slices.Clone(p.labels.LabelsAll), isStale)
	d := draft{name: p.label + " clear"}
	d.spec.If.LabelsAll = []string{p.label}
	d.when = allOf(not(isFinished), p.covered, allOf(each(required, hasLabel)...), not(anyOf(each(p.labels.LabelsNone, hasLabel)...)))
	if len(p.labels.LabelsAny) > 0 {
		d.when = allOf(d.when, anyOf(each(p.labels.LabelsAny, hasLabel)...))
	}
	d.spec.On.Kinds = []tracker.Kind{tracker.KindActivity}
	if !p.since(staleAnyUpdateClears) {
		d.spec.On.Kinds = []tracker.Kind{tracker.KindCommented}
	}
	d.do.AddLabels = p.list("labels-to-add-when-unstale")
	d.do.RemoveLabels = slices.DeleteFunc(p.withLabel(p.list("labels-to-remove-when-unstale")), tracker.InFold(d.do.AddLabels))
	return d
}

func (p *stalePolicy) closing(after time.Duration) draft {
	d := draft{name: p.label + " close", when: p.covered, idle: max(after, time.Second), closesLabel: p.label}
	p.noteDefault(&d, "days-before-*-close", "days-before-close")
	if p.target.NotPlanned != "" {
		p.noteDefault(&d, "close-*-reason")
	}
	d.spec.If = p.labels
	d.spec.If.LabelsAll = p.withLabel(p.labels.LabelsAll)
	d.do.Move = p.closingColumn()
	d.do.Comment = p.message("close-*-message")
	if label := p.text("close-*-label"); label != "" {
		d.do.AddLabels = []string{label}
	}
	if p.keepsLabel() {
		d.doubts.addf("With %s: false, the action never closes an item that has had a person's comment since the label. "+
			"The closing trigger would close the item once it is quiet again.", p.removalInput())
	}
	if p.subject == pulls && !slices.Contains([]string{"", "false"}, p.step.value("delete-branch")) {
		p.step.notes.addf("delete-branch is not translated: triggerd closes a pull request, and leaves its branch.")
	}
	p.step.notes.addf("An item closes as soon as its wait ends. For items that the action has warned, the wait starts again at `triggerd apply`.")
	return d
}

func (p *stalePolicy) closingColumn() string {
	abandoned := cmp.Or(p.target.NotPlanned, p.target.Closed)
	if p.subject == pulls {
		return abandoned
	}
	switch p.text("close-issue-reason") {
	case "", "completed":
		return p.target.Closed
	case "not_planned":
		if p.target.NotPlanned == "" && p.step.mayWrite(p.scope) {
			p.step.tasks.addf("Issues close as completed, although close-issue-reason is not_planned. To keep that reason, pass --not-planned with a column.")
		}
	default:
		p.invalid("close-issue-reason", "completed or not_planned")
	}
	return abandoned
}

// tidying removes the closing label from open items and, in some versions, the stale label from exempt ones.
func (p *stalePolicy) tidying() (drafts []draft) {
	removal := func(name, label string) draft {
		d := draft{name: p.label + " " + name, sweeps: true, when: p.visited}
		d.spec.If.LabelsAll = tracker.UniqueFold(append([]string{label}, p.labels.LabelsAll...))
		d.do.RemoveLabels = []string{label}
		return d
	}
	switch label := p.text("close-*-label"); {
	case tracker.Fold(label) == tracker.Fold(p.label):
		p.doubts.addf("%s is the stale label, which the action therefore removes from open items at each run.", p.input("close-*-label"))
	case label != "":
		drafts = append(drafts, removal("reopened", label))
	}
	exemptionClears := p.since(staleExemptionClears) && !p.since(staleExemptionKeepsLabel)
	if exemptionClears && len(p.labels.LabelsNone) > 0 {
		d := removal("exempt", p.label)
		d.spec.If.LabelsAny = p.labels.LabelsNone
		d.when = allOf(d.when, p.afterStart())
		drafts = append(drafts, d)
	}
	return drafts
}
