// Package convert translates the housekeeping steps of workflows for GitHub, Gitea and Forgejo into triggers. It does
// no I/O, and runs nothing.
//
// workflow.go finds the steps. stale.go, lock.go and labeler.go each turn the steps of one action into drafts, which
// scope.go and rivals.go narrow, and draft.go names and validates. output.go writes the triggers, and
// report.go says what is left for a person.
package convert

import (
	"errors"
	"fmt"
	"slices"
)

// FileMaxBytes is the size of the largest file that is converted.
const FileMaxBytes = 256 << 10

// RepositoriesMaxBytes limits the names of all repositories, which each `when` lists beside its other conditions.
const RepositoriesMaxBytes = 2000

// Target says where the triggers act.
type Target struct {
	Board string
	// Repositories share the triggers, whose names begin with that of the first. Each is like octo/hello.
	Repositories []string
	// Policy names the file, and may be empty.
	Policy string
	// Closed and NotPlanned are the connection's terminal columns. NotPlanned may be empty.
	Closed, NotPlanned string
}

// File is a workflow, or a configuration of the labeler.
type File struct {
	// Path is only displayed, and compared with the paths of other files.
	Path string
	Data []byte
	// Err is set if the file could not be read.
	Err error
	// IsWorkflow is set if the file's directory says so. Otherwise the content decides.
	IsWorkflow bool
}

// Result is a finished conversion.
type Result struct {
	target   Target
	sources  []*source
	triggers []*draft
}

// source is a file, and what became of it.
type source struct {
	File
	root *node
	// steps use the actions that are translated. A labeler's file without a workflow has one.
	steps []*step
	// otherSteps names the steps that do other work.
	otherSteps []string
	// configures is set if a workflow's step uses the file.
	configures bool
}

// converter has the state of one conversion.
type converter struct {
	Result
	open  func(path string) File
	names map[string]bool
	size  size
}

// Files converts files. open returns a labeler's configuration, by its path in the repository. A broken file
// contributes no trigger, and doesn't affect the others.
func Files(target Target, files []File, open func(path string) File) *Result {
	c := &converter{Result: Result{target: target}, open: open, names: make(map[string]bool)}
	for _, file := range files {
		c.load(file)
	}
	named := slices.Clone(c.sources)
	for _, src := range named {
		if src.Err == nil && src.IsWorkflow {
			c.convertWorkflow(src)
		}
	}
	for _, src := range named {
		if src.Err == nil && !src.IsWorkflow && !src.configures {
			c.convertLabelerFile(src)
		}
	}
	return &c.Result
}

// load parses a file, unless that has been done.
func (c *converter) load(file File) *source {
	if i := slices.IndexFunc(c.sources, func(s *source) bool { return s.Path == file.Path }); i >= 0 {
		return c.sources[i]
	}
	src := &source{File: file}
	c.sources = append(c.sources, src)
	if src.Err == nil {
		src.root, src.Err = parse(file.Data)
	}
	if src.root.get("jobs").isMapping() || src.root.get("on") != nil {
		src.IsWorkflow = true
	}
	return src
}

// Failed reports whether a file was broken or unreadable.
func (r *Result) Failed() bool {
	return slices.ContainsFunc(r.sources, func(s *source) bool { return s.Err != nil })
}

// failure describes the error of a file, if it has one, in the form in which editors find its line.
func (s *source) failure() []string {
	if s.Err == nil {
		return nil
	}
	if fault, ok := errors.AsType[*lineError](s.Err); ok {
		return []string{fmt.Sprintf("%s:%d: %s", s.Path, fault.line, fault.message)}
	}
	return []string{fmt.Sprintf("%s: %v", s.Path, s.Err)}
}
