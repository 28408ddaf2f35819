package convert

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

// stepsMax limits the translated steps of one workflow.
const stepsMax = 50

// preparations are actions that only serve the other steps of their job.
var preparations = []string{"actions/checkout", "actions/create-github-app-token", "step-security/harden-runner"}

// actionServer matches the server that Gitea and Forgejo allow before an action's name.
var actionServer = lazyregexp.MustCompile(`^https?://[^/]+/`)

func (c *converter) convertWorkflow(src *source) {
	src.Err = c.findSteps(src)
	if src.Err != nil {
		src.steps = nil
		return
	}
	for _, s := range src.steps {
		s.checkSurroundings()
		switch s.action {
		case staleAction:
			c.convertStale(s)
		case lockAction:
			c.convertLock(s)
		case labelerAction:
			c.convertLabeler(s)
		}
	}
}

func (c *converter) findSteps(src *source) error {
	if src.root.isEmpty() {
		return nil
	}
	jobs := src.root.get("jobs")
	if !jobs.isMapping() {
		return cmp.Or(jobs, src.root).errorf("a workflow must have a mapping of jobs")
	}
	for _, job := range jobs.fields() {
		if job.get("uses") != nil {
			src.otherSteps = append(src.otherSteps, describeStep(job))
			continue
		}
		if !job.get("steps").isList() {
			return job.errorf("the job %s must have a list of steps", quoted(job.key))
		}
		for _, item := range job.get("steps").items() {
			if err := c.readStep(src, job, item); err != nil {
				return err
			}
		}
	}
	return nil
}

// stepKeys are the keys of a step that uses an action. Any other is probably an input with the wrong indentation.
var stepKeys = []string{"id", "name", "if", "uses", "with", "env", "continue-on-error", "timeout-minutes"}

func (c *converter) readStep(src *source, job, item *node) error {
	if !item.isMapping() {
		return item.errorf("a step must be a mapping")
	}
	uses := item.get("uses")
	name, ref, _ := strings.Cut(strings.ToLower(strings.TrimSpace(uses.text())), "@")
	name = actionServer.ReplaceAllString(name, "")
	i := slices.IndexFunc(actions, func(a *action) bool { return a.name == name })
	switch {
	case slices.Contains(preparations, name):
		return nil
	case i < 0:
		src.otherSteps = append(src.otherSteps, describeStep(item))
		return nil
	case len(src.steps) == stepsMax:
		return item.errorf("too large: at most %d steps of a workflow are converted", stepsMax)
	}
	for _, field := range item.fields() {
		if !slices.Contains(stepKeys, field.key) {
			return field.errorf("a step has no key %s: indent an input below with", quoted(field.key))
		}
	}
	s := c.newStep(actions[i], src.Path, ref, cmp.Or(uses.comment, item.comment))
	s.yaml = item
	s.job = job
	s.workflow = src.root
	src.steps = append(src.steps, s)

	known := factsOf(s.repositories...)
	if s.action != labelerAction {
		known = known.during(s.workflow, "schedule")
	}
	if !job.mentions("GITHUB_ENV") { // through which a script can replace a variable
		known = known.withEnv(src.root.get("env"), job.get("env"))
	}
	return s.takeInputs(known.withEnv(item.get("env")))
}

func describeStep(item *node) string {
	name := cmp.Or(item.get("uses").text(), item.get("name").text(), "run")
	return fmt.Sprintf("%s (line %d)", quoted(name), item.line)
}

// event returns the entry of a workflow's `on` for an event; nil if the workflow doesn't react to it.
func event(workflow *node, name string) *node {
	on := workflow.get("on")
	for _, item := range on.items() {
		if item.text() == name {
			return item
		}
	}
	return on.get(name)
}

// checkSurroundings reports what the translation assumes about the version, and how the step depends on others.
func (s *step) checkSurroundings() {
	switch newest := s.action.newest; {
	case s.assumed:
		s.notes.addf("The step names no version, so the newest is assumed: %s.", s.version)
	case s.version[0] > newest[0]:
		s.notes.addf("The newest known version is %s, whose behavior is assumed.", newest)
	}
	if !s.job.get("needs").isEmpty() {
		s.doubts.addf("The job needs other jobs, and runs only if those succeed.")
	}
	if id := s.yaml.get("id").text(); id != "" && s.job.mentions("steps."+id+".outputs") {
		s.doubts.addf("The workflow uses the step's outputs. If you can do without them, delete the step, and enable its triggers.")
	}
}
