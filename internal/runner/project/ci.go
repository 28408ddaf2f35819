package project

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/internal/text/nesting"
	"github.com/triggerd/triggerd/internal/text/redact"
)

const (
	shownMaxWorkflows = 8
	shownMaxCommands  = 10
	shownMaxRunes     = 200
)

var (
	ciFiles = []string{
		".*/workflows/*.y*ml", ".*-ci.yml", // each forge puts its own name there
		".woodpecker.y*ml", ".woodpecker/*.y*ml", ".drone.yml", ".circleci/config.yml", ".travis.yml",
	}
	commandKeys = []string{"run", "script", "command", "commands"}
	// settingKeys have values that are not commands, whatever their keys are.
	settingKeys = []string{"with", "env", "defaults", "strategy", "services", "on"}

	// plumbing matches the lines of a step that check nothing.
	plumbing = lazyregexp.MustCompile(`^(#|[{}()]?$|(echo|printf|set|export|mkdir|cd|sudo|brew|nvm|if|elif|for)\s[^&;]*(;\s*(then|do))?$|(else|fi|then|do|done)$)`)
	// dirChange matches each cd command of a line, and subshell the parts of a line whose cd has no lasting effect.
	dirChange = lazyregexp.MustCompile(`(?:^|&&|;)\s*cd\s+([^&;|#]+)`)
	subshell  = lazyregexp.MustCompile(`(^|\s)\(.*\)`)
	// checkingAction matches the actions and shared workflows that stand for a command.
	checkingAction = lazyregexp.MustCompile(`lint|pre-commit|clippy|ruff|staticcheck|/workflows/`)
	matrixValue    = lazyregexp.MustCompile(`\$\{\{\s*matrix\.([\w-]+)\s*\}\}`)
	checkWord      = lazyregexp.MustCompile(`test|lint|check|tox|verify`)
)

// workflow is a file of a CI system.
type workflow struct {
	file     string
	commands []string
}

// describeCI returns the lines that list the commands with which CI checks a change. They are only for display.
func (s *survey) describeCI() (lines []string) {
	workflows := s.workflows()
	if len(workflows) == 0 {
		return nil
	}
	lines = append(lines, "Compare `check` with the commands of your CI, which were neither run nor copied:", "")
	for i, w := range workflows {
		lines = append(lines, "  "+printable(w.file))
		shown := w.commands
		if i >= shownMaxWorkflows {
			shown = nil
		} else if len(shown) > shownMaxCommands {
			shown = checksFirst(shown, checkWord.MatchString)[:shownMaxCommands]
		}
		for _, command := range shown {
			lines = append(lines, "    "+printable(command))
		}
		if omitted := len(w.commands) - len(shown); omitted > 0 {
			lines = append(lines, fmt.Sprintf("    (%d not shown)", omitted))
		}
	}
	return append(lines, "")
}

// checksFirst returns a list in which the entries that look like checks precede the others.
func checksFirst[T any](list []T, isCheck func(T) bool) (checks []T) {
	var others []T
	for _, entry := range list {
		if isCheck(entry) {
			checks = append(checks, entry)
		} else {
			others = append(others, entry)
		}
	}
	return append(checks, others...)
}

func (s *survey) workflows() (found []workflow) {
	for _, pattern := range ciFiles {
		names, _ := fs.Glob(os.DirFS(s.dir), pattern)
		for _, name := range names {
			document := s.readYAML(name)
			if len(document.Content) == 0 || !checksChanges(child(document.Content[0], "on")) {
				continue
			}
			w := workflow{file: name}
			if w.collect("", document.Content[0], &stepScope{matrix: &yaml.Node{}}); w.commands != nil {
				found = append(found, w)
			}
		}
	}
	return checksFirst(found, func(w workflow) bool { return slices.ContainsFunc(w.commands, checkWord.MatchString) })
}

// readYAML returns the first document in a file of the checkout, and tells the user if it is invalid.
func (s *survey) readYAML(name string) *yaml.Node {
	document, err := nesting.DecodeYAML(yaml.NewDecoder(strings.NewReader(s.read(name))))
	if err != nil && !errors.Is(err, io.EOF) {
		s.noteInvalid(name, err)
	}
	return &document
}

// checksChanges reports whether a workflow's events include a change of a branch. Other systems name no events.
func checksChanges(on *yaml.Node) bool {
	events := append(scalars(on), on.Value)
	push := child(on, "push")
	onlyTags := !child(push, "tags").IsZero() && child(push, "branches").IsZero()
	return on.IsZero() || slices.ContainsFunc(events, func(event string) bool {
		return slices.Contains([]string{"pull_request", "merge_group", "workflow_call"}, event) || (event == "push" && !onlyTags)
	})
}

// stepScope is what a command depends on beside its own line.
type stepScope struct {
	matrix *yaml.Node
	// cd has the commands that lead to the current directory, each followed by "&&".
	cd string
}

// inside returns the scope for the values of a mapping, such as a job or a step.
func (s *stepScope) inside(mapping *yaml.Node) *stepScope {
	inner := *s
	if own := child(child(mapping, "strategy"), "matrix"); !own.IsZero() {
		inner.matrix = own
	}
	for _, settings := range []*yaml.Node{child(child(mapping, "defaults"), "run"), mapping} {
		if dir := child(settings, "working-directory").Value; dir != "" {
			inner.cd = "cd " + dir + " && "
		}
	}
	return &inner
}

// follow records the changes of directory in a line of a script, as far as a line can show them.
func (s *stepScope) follow(line string) {
	if strings.HasPrefix(line, "#") || len(s.cd) > shownMaxRunes {
		return
	}
	for _, found := range dirChange.FindAllStringSubmatch(subshell.ReplaceAllString(line, ""), -1) {
		s.cd += "cd " + strings.TrimSpace(found[1]) + " && "
	}
}

// collect adds the commands in the value of a key. It follows no alias, so a cycle can't trap it.
func (w *workflow) collect(key string, value *yaml.Node, scope *stepScope) {
	switch {
	case slices.Contains(settingKeys, key):
	case value.Kind == yaml.MappingNode:
		inner := scope.inside(value)
		for pair := range slices.Chunk(value.Content, 2) {
			w.collect(pair[0].Value, pair[1], inner)
		}
	case value.Kind != yaml.ScalarNode:
		for _, item := range value.Content {
			w.collect(key, item, scope)
		}
	case key == "uses" && checkingAction.MatchString(value.Value):
		action, _, _ := strings.Cut(value.Value, "@")
		addOnce(&w.commands, "uses: "+action)
	case slices.Contains(commandKeys, key):
		for line := range strings.Lines(strings.ReplaceAll(value.Value, "\\\n", " ")) {
			if line = strings.TrimSpace(line); !plumbing.MatchString(line) {
				addOnce(&w.commands, withMatrix(scope.cd+line, scope.matrix))
			}
			scope.follow(line)
		}
	}
}

// withMatrix replaces the references to a job's matrix by their values, as in "npm run {lint,test}".
func withMatrix(line string, matrix *yaml.Node) string {
	return matrixValue.ReplaceAllStringFunc(line, func(reference string) string {
		if values := scalars(child(matrix, matrixValue.FindStringSubmatch(reference)[1])); values != nil {
			return "{" + strings.Join(values, ",") + "}"
		}
		return reference
	})
}

// child returns the value of a mapping's key; a zero node if there is none.
func child(mapping *yaml.Node, key string) *yaml.Node {
	for pair := range slices.Chunk(mapping.Content, 2) {
		if mapping.Kind == yaml.MappingNode && pair[0].Value == key {
			return pair[1]
		}
	}
	return &yaml.Node{}
}

func scalars(parent *yaml.Node) (values []string) {
	for _, node := range parent.Content {
		if node.Kind == yaml.ScalarNode {
			values = append(values, node.Value)
		}
	}
	return values
}

// printable returns a text of the repository as one short line, without secrets or control characters.
func printable(text string) string {
	line := []rune(redact.Secrets(redact.OneLine(text)))
	if len(line) > shownMaxRunes {
		return string(line[:shownMaxRunes]) + "…"
	}
	return string(line)
}
