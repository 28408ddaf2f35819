package agent

import (
	"path/filepath"
	"slices"
	"strings"

	"mvdan.cc/sh/v3/syntax"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

// dirsMax bounds the directories in which a line may be after its cd commands.
const dirsMax = 16

// parseRule returns the words of a value of --allow; nil if it is not one command. A rule grants any arguments, so
// the wildcard with which Claude Code's rules end is dropped.
func parseRule(rule string) []string {
	rule = strings.TrimSpace(rule)
	return unwrapLine(strings.TrimSuffix(strings.TrimSuffix(rule, ":*"), " *"))
}

// commandsOf returns the commands of the check's lists, such as "make lint && make test". It leaves out
// pipelines and redirections, whose "cat" or "sh" would allow anything.
func commandsOf(statements ...*syntax.Stmt) (commands [][]string) {
	for _, s := range statements {
		words, _ := wordsOf(s)
		if both, ok := s.Cmd.(*syntax.BinaryCmd); ok && both.Op == syntax.AndStmt {
			commands = append(commands, commandsOf(both.X, both.Y)...)
		} else if words = unwrap(words); len(words) > 0 && !slices.ContainsFunc(s.Redirs, touchesFile) {
			commands = append(commands, words)
		}
	}
	return commands
}

// judge decides whether a command line runs nothing but allowed commands, inside a worktree.
type judge struct {
	*Agent
	worktree string
	// dirs has the directories in which the next command may run, and visited all in which the line may have been.
	// Only after && is it certain that a cd has succeeded.
	dirs, visited []string
}

// allows reports whether a call runs only allowed commands.
func (a *Agent) allows(worktree string, call toolCall) bool {
	j := &judge{Agent: a, worktree: worktree, dirs: []string{worktree}, visited: []string{worktree}}
	for _, dir := range call.arguments(dirKey) {
		if !j.enter(dir) {
			return false
		}
		j.dirs = j.visited
	}
	line, words := call.command()
	if words != nil {
		return j.command(words, false)
	}
	return j.line(line)
}

func (j *judge) line(line string) bool {
	if line != "" && strings.TrimSpace(line) == j.params.Check {
		return true
	}
	statements := parseLine(line)
	for _, s := range statements {
		if !j.statement(s, false) {
			return false
		}
		j.dirs = j.visited
	}
	return len(statements) > 0
}

// statement judges a command, a list or a pipeline. piped is set if its input is another command's output.
func (j *judge) statement(s *syntax.Stmt, piped bool) bool {
	if !isPlain(s) || slices.ContainsFunc(s.Redirs, touchesFile) {
		return false
	}
	if both, ok := s.Cmd.(*syntax.BinaryCmd); ok {
		return j.pair(both, piped)
	}
	switch words, expands := wordsOf(s); {
	case len(words) == 0:
		return false
	case words[0] == "cd":
		return len(words) == 2 && !expands && j.enter(words[1])
	case piped && !expands && isFilter(words):
		return true
	default:
		return j.command(words, expands)
	}
}

// pair judges two statements that an operator joins.
func (j *judge) pair(both *syntax.BinaryCmd, piped bool) bool {
	first := j.statement(both.X, piped)
	if both.Op == syntax.AndStmt {
		return first && j.statement(both.Y, false)
	}
	j.dirs = j.visited
	second := j.statement(both.Y, both.Op != syntax.OrStmt)
	j.dirs = j.visited
	return first && second
}

func (j *judge) command(words []string, expands bool) bool {
	if line, ok := wrapped(words); ok {
		return !expands && j.line(line) // a file's name could become a part of the inner line
	}
	if slices.ContainsFunc(j.checkSteps, func(step []string) bool { return slices.Equal(step, words) }) {
		return true
	}
	return slices.ContainsFunc(j.allowed, func(allowed []string) bool {
		return len(words) >= len(allowed) && slices.Equal(words[:len(allowed)], allowed)
	})
}

// enter reports whether a change of the directory stays inside the worktree.
func (j *judge) enter(dir string) bool {
	if len(j.visited) > dirsMax {
		return false
	}
	if dir == "" || strings.ContainsAny(dir[:1], "-+~=") { // shells give these a meaning
		return false
	}
	var entered []string
	for _, from := range j.dirs {
		to := dir
		if !filepath.IsAbs(dir) {
			to = from + string(filepath.Separator) + dir
		}
		if !inside(j.worktree, to, false) {
			return false
		}
		entered = append(entered, to)
	}
	j.dirs = entered
	j.visited = slices.Concat(j.visited, entered)
	return true
}

// touchesFile reports whether a redirection does more than join or discard the outputs.
func touchesFile(r *syntax.Redirect) bool {
	isOutput := func(descriptor string) bool { return descriptor == "1" || descriptor == "2" }
	switch {
	case r.N != nil && !isOutput(r.N.Value):
		return true
	case r.Op == syntax.DplOut:
		return !isOutput(r.Word.Lit())
	}
	return r.Op != syntax.RdrOut || r.Word.Lit() != "/dev/null"
}

// These match the arguments with which head, tail and grep read only their input. Each argument ends with a NUL.
var (
	cutArguments  = lazyregexp.MustCompile(`^((-|-[nc]\x00?[+-]?|--(lines|bytes)[=\x00][+-]?)\d+\x00)?$`)
	grepOptions   = `((-[EFGPacinoqsvwx]+|-[EFGPacinoqsvwx]*[ABCm]\x00?\d+|-\d+|--colou?r=\w+|--line-buffered|--ignore-case|--invert-match)\x00)*`
	grepArguments = lazyregexp.MustCompile(`^` + grepOptions + `((-e\x00[^\x00]*\x00)+|--\x00[^\x00]*\x00|[^-\x00][^\x00]*\x00(-[ABC]\x00?\d+\x00)*)$`)
)

// isFilter reports whether a command only selects lines of its input.
func isFilter(words []string) bool {
	arguments := strings.Join(append(slices.Clone(words[1:]), ""), "\x00")
	switch words[0] {
	case "head", "tail":
		return cutArguments.MatchString(arguments)
	case "grep":
		return grepArguments.MatchString(arguments)
	}
	return false
}
