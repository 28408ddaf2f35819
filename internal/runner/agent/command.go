package agent

import (
	"strings"

	"mvdan.cc/sh/v3/syntax"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

// commandMaxBytes is the length of the longest command line that is parsed. It bounds the parser's recursion.
const commandMaxBytes = 16 << 10

var (
	// shell matches the shells in which agents wrap a command, and shellFlags their flags. A shell at another
	// path may be the agent's own program.
	shell      = lazyregexp.MustCompile(`^(/bin/|/usr/bin/|/usr/local/bin/|/opt/homebrew/bin/)?(sh|bash|zsh|dash)$`)
	shellFlags = lazyregexp.MustCompile(`^(-c|-lc|-cl|-l -c)$`)
	// These match a backslash and what it escapes, outside quotes and in double quotes.
	escaped       = lazyregexp.MustCompile(`(?s)\\(.)`)
	escapedQuoted = lazyregexp.MustCompile("\\\\([$`\"\\\\])")
)

// parseLine returns the statements of a command line; nil if shells may read it in different ways.
func parseLine(line string) []*syntax.Stmt {
	if len(line) > commandMaxBytes || visible(line) != line { // parsers disagree on characters such as a carriage return
		return nil
	}
	file, err := syntax.NewParser(syntax.KeepComments(true)).Parse(strings.NewReader(line), "")
	if err != nil || len(file.Last) > 0 {
		return nil
	}
	return file.Stmts
}

// isPlain reports whether a statement runs in the foreground, and has neither a negation nor a comment.
func isPlain(s *syntax.Stmt) bool {
	detached := s.Background || s.Coprocess
	return !detached && !s.Negated && len(s.Comments) == 0
}

// wordsOf returns the words of one command without a substitution or an assignment; otherwise nil. expands is set
// if a shell may replace a word, such as by the names of files.
func wordsOf(s *syntax.Stmt) (words []string, expands bool) {
	call, ok := s.Cmd.(*syntax.CallExpr)
	if !ok || !isPlain(s) || len(call.Assigns) > 0 {
		return nil, false
	}
	for _, arg := range call.Args {
		var word strings.Builder
		for _, part := range arg.Parts {
			text, ok := literal(part, escaped)
			if !ok {
				return nil, false
			}
			if _, unquoted := part.(*syntax.Lit); unquoted && strings.ContainsAny(text, "*?[{~") {
				expands = true
			}
			word.WriteString(text)
		}
		words = append(words, word.String())
	}
	return words, expands
}

// literal returns the text of a part of a word, unless it has a substitution.
func literal(part syntax.WordPart, escapes *lazyregexp.Regexp) (string, bool) {
	switch part := part.(type) {
	case *syntax.Lit:
		return escapes.ReplaceAllString(part.Value, "$1"), true
	case *syntax.SglQuoted:
		return part.Value, !part.Dollar
	case *syntax.DblQuoted:
		var all strings.Builder
		for _, inner := range part.Parts {
			text, ok := literal(inner, escapedQuoted)
			if !ok {
				return "", false
			}
			all.WriteString(text)
		}
		return all.String(), !part.Dollar
	}
	return "", false
}

// wrapped returns the command line in words such as `bash -lc LINE`.
func wrapped(words []string) (line string, ok bool) {
	last := len(words) - 1
	if last < 2 || !shell.MatchString(words[0]) || !shellFlags.MatchString(strings.Join(words[1:last], " ")) {
		return "", false
	}
	return words[last], true
}

// unwrap returns the command that words run, without the shells around it; nil if that is not one simple command.
func unwrap(words []string) []string {
	if line, ok := wrapped(words); ok {
		return unwrapLine(line)
	}
	return words
}

// unwrapLine is unwrap for a command line.
func unwrapLine(line string) []string {
	statements := parseLine(line)
	if len(statements) != 1 || len(statements[0].Redirs) > 0 {
		return nil
	}
	words, expands := wordsOf(statements[0])
	if _, ok := wrapped(words); ok && expands { // a file's name could become a part of the inner line
		return nil
	}
	return unwrap(words)
}
