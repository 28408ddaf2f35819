package convert

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/text/exprtext"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// labelerSelectors is the release of actions/labeler that changed the file's format, and began to read sync-labels as
// a boolean.
var labelerSelectors = version{5}

// labeling is a step of actions/labeler.
type labeling struct {
	step   *step
	config *source
	// runs selects the events for which the workflow runs.
	runs condition
	// syncs is set if labels that don't match are removed.
	syncs bool
}

const dotDifference = "With dot: false, the default before v5, the action's wildcards skip names that begin with a dot. glob matches those names."

func (c *converter) convertLabeler(s *step) {
	in := &inputs{step: s}
	l := labeling{step: s, runs: s.pullEvents()}
	sync := in.text("sync-labels")
	l.syncs = strings.EqualFold(sync, "true")
	if s.version.before(labelerSelectors) && sync != "" && !l.syncs {
		l.syncs = true
		s.notes.addf("Before v5, the action removes labels unless sync-labels is empty, even if it is false. To keep labels, delete the triggers named unlabel.")
	}
	if !strings.EqualFold(s.value("dot"), "true") {
		s.notes.addf(dotDifference)
	}
	switch number := s.value("pr-number"); bare(number) {
	case "":
	case "github.event.number", "github.event.pull_request.number":
		s.needless = append(s.needless, "pr-number")
	default:
		s.doubts.addf("pr-number is %s, but the triggers would label every pull request.", quoted(number))
	}
	l.config = c.findConfig(s, in.text("configuration-path"))
	s.doubts = append(s.doubts, in.doubts...)
	if l.config != nil {
		l.config.configures = true
		c.addLabels(l)
	}
}

// findConfig returns the file at a path of the repository. If that is missing, the only named labeler's file stands in.
func (c *converter) findConfig(s *step, path string) *source {
	file := c.open(path)
	if !errors.Is(file.Err, fs.ErrNotExist) {
		return c.load(file)
	}
	named := slices.DeleteFunc(slices.Clone(c.sources), func(src *source) bool { return src.IsWorkflow || src.configures })
	if len(named) != 1 {
		s.gaps.addf("Its configuration-path %s was not found. Name the workflow and that file together.", quoted(path))
		return nil
	}
	s.notes.addf("%s is taken for the missing %s.", named[0].Path, quoted(path))
	return named[0]
}

func (c *converter) convertLabelerFile(src *source) {
	s := c.newStep(labelerAction, src.Path, "", "")
	s.notes.addf("Without its workflow, the newest version's defaults are assumed: each push adds labels, and none is removed.")
	if !hasSelector(src.root) {
		s.notes.addf(dotDifference)
	}
	c.addLabels(labeling{step: s, config: src})
	if src.Err == nil {
		src.steps = []*step{s}
	}
}

func (c *converter) addLabels(l labeling) {
	s := l.step
	globFormat := s.version.before(labelerSelectors) || (s.assumed && !hasSelector(l.config.root))
	var file *labelerFile
	if l.config.Err == nil {
		file, l.config.Err = readLabelerFile(l.config.root, globFormat)
	}
	if l.config.Err != nil {
		s.gaps.addf("Its configuration %s has an error.", l.config.Path)
		return
	}
	for _, rule := range file.labels {
		for _, note := range rule.notes {
			s.notes.addf("%s", note)
		}
		for _, d := range slices.DeleteFunc(l.drafts(file, rule), draft.neverFires) {
			c.add(s, []draft{d})
		}
	}
}

func (l labeling) drafts(file *labelerFile, rule *labelRule) (drafts []draft) {
	label := rule.yaml.key
	if rule.skipped || rule.matches.isNever() {
		l.step.tasks.addf("The action never adds the label %s, so no trigger does.", quoted(label))
	}
	if rule.skipped {
		return nil
	}
	if rule.matches.isAlways() {
		l.step.tasks.addf("The action adds the label %s to every pull request. So does its trigger.", quoted(label))
	}
	if rule.matches.isNever() && l.syncs {
		l.step.tasks.addf("The action removes the label %s from every pull request. So does its trigger.", quoted(label))
	}
	runs := l.runs
	if limit, ok := file.options[optionFilesMax]; ok && rule.readsFiles {
		runs = allOf(runs, comparison(fmt.Sprintf("size(%s) <= %d", exprtext.PullFiles, limit)))
	}
	newDraft := func(verb string, matches condition) draft {
		d := draft{name: verb + " " + label, when: allOf(runs, matches), doubts: slices.Clone(rule.doubts)}
		d.origin = fmt.Sprintf("%s:%d, %s", l.config.Path, rule.yaml.line, labelerAction.name)
		d.spec.On.Cards = pulls.cards
		d.spec.On.Kinds = []tracker.Kind{tracker.KindPushed}
		return d
	}
	labelsMax, isLimited := file.options[optionLabelsMax]
	for _, matches := range l.splitLong(rule.matches) {
		d := newDraft("label", matches)
		d.do.AddLabels = []string{label}
		if isLimited && rule.readsFiles && labelsMax < len(file.labels) {
			d.doubts.addf("%s is not translated: a trigger can't count the labels that others add.", optionLabelsMax)
		}
		drafts = append(drafts, d)
	}
	if l.syncs {
		d := newDraft("unlabel", not(rule.matches))
		d.spec.If.LabelsAll = []string{label}
		d.do.RemoveLabels = []string{label}
		if !slices.Contains(l.step.given, "sync-labels") {
			d.comments.addf("Before v5, the action removes labels by default.")
		}
		drafts = append(drafts, d)
	}
	return drafts
}

// splitLong divides alternatives among several triggers, if they exceed the length or the cost of one `when`.
func (l labeling) splitLong(c condition) []condition {
	const (
		bytesMax    = 3500 // the rest is for the tests of one repository and the event
		listedMax   = 3900 // with the test of several repositories
		patternsMax = 50
	)
	text := c.String()
	room := min(bytesMax, listedMax-len(inRepositories(l.step.repositories).String()))
	fits := len(text) <= room && strings.Count(text, "glob(f, ") <= patternsMax
	halves := c.halves()
	if fits || halves == nil {
		return []condition{c}
	}
	return append(l.splitLong(halves[0]), l.splitLong(halves[1])...)
}
