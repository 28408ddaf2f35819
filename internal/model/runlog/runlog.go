// Package runlog is the format of a run's log: plain text, in which some lines begin entries.
//
//	2026-12-28T09:50:12Z failed   make test (exit status 2)
//	  | FAIL login_test.go
//
// All other lines are a script's output. A title is one line and a body is indented, so neither can begin an entry.
package runlog

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/text/redact"
)

// Kind says what an entry is.
type Kind string

// The kinds of entries.
const (
	// Output is text outside any entry. It has only a body.
	Output Kind = ""
	// Break stands between two runs, or where text is left out. It has only a title.
	Break Kind = "break"

	Message  Kind = "agent"
	Plan     Kind = "plan"
	Question Kind = "question"
	Reply    Kind = "reply"
	Runner   Kind = "triggerd"

	// These are the outcomes of a call. That of an Ended one is unknown.
	Passed Kind = "ok"
	Failed Kind = "failed"
	Denied Kind = "denied"
	Ended  Kind = "ended"
)

var timedKinds = []Kind{Message, Plan, Question, Reply, Runner, Passed, Failed, Denied, Ended}

const indent = "  | "

// Entry is one step of a run.
type Entry struct {
	At          time.Time
	Kind        Kind
	Title, Body string
}

// String returns the entry's lines.
func (e Entry) String() string {
	switch e.Kind {
	case Output:
		return e.Body
	case Break:
		return e.Title + "\n"
	}
	var out strings.Builder
	head := fmt.Sprintf("%s %-8s %s", e.At.UTC().Format(time.RFC3339), e.Kind, redact.OneLine(e.Title))
	out.WriteString(strings.TrimSpace(head) + "\n")
	for line := range strings.Lines(strings.Trim(redact.Terminal(e.Body), "\n")) {
		out.WriteString(indent + strings.TrimRight(line, " \n") + "\n")
	}
	return out.String()
}

// Parse returns the entries of a log.
func Parse(log string) (entries []Entry) {
	lines := slices.Collect(strings.Lines(log))
	for len(lines) > 0 {
		entry := parseHead(lines[0])
		if entry.Kind != Output {
			lines = lines[1:]
		}
		var body strings.Builder
		for ; len(lines) > 0; lines = lines[1:] {
			text, continues := entry.bodyLine(lines[0])
			if !continues {
				break
			}
			body.WriteString(text)
		}
		entry.Body = body.String()
		entries = append(entries, entry)
	}
	return entries
}

// parseHead returns the entry that a line begins, or an empty Output.
func parseHead(line string) Entry {
	if line == gapLine || line == rerunLine {
		return Entry{Kind: Break, Title: strings.TrimSpace(line)}
	}
	stamp, rest, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " ")
	kind, title, _ := strings.Cut(rest, " ")
	if !slices.Contains(timedKinds, Kind(kind)) {
		return Entry{}
	}
	at, err := time.Parse(time.RFC3339, stamp)
	if err != nil {
		return Entry{}
	}
	return Entry{At: at, Kind: Kind(kind), Title: strings.TrimSpace(title)}
}

func (e Entry) bodyLine(line string) (text string, continues bool) {
	switch e.Kind {
	case Output:
		return line, parseHead(line).Kind == Output
	case Break:
		return "", false
	}
	return strings.CutPrefix(line, indent)
}

// OfAgent reports whether a log has an agent's messages or calls.
func OfAgent(entries []Entry) bool {
	return slices.ContainsFunc(entries, func(e Entry) bool { return e.Kind == Message || e.Kind == Passed || e.Kind == Ended })
}
