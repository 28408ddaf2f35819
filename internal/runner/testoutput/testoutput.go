// Package testoutput notices when the tools of a check report that they ran no test.
package testoutput

import (
	"bytes"
	"cmp"
	"strings"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/internal/text/redact"
)

// lineMaxBytes is how much of a line is read.
const lineMaxBytes = 1 << 10

// A pattern begins at any word, because a workspace's tool puts the package's name before each line.
var (
	noTests = anyOf(
		`\[no (test files|tests to run)\]`, `no packages to test`, `\tcoverage: 0\.0% of statements`, // Go
		`running 0 tests`, `test result: ok\. 0 passed`, // Cargo
		`no tests ran`, `Ran 0 tests`, // pytest, unittest
		`(#|ℹ) tests 0`, `0 passing`, `No (tests|test files) found`, // Node.js, Mocha, Jest, Bun, Vitest
		`(?i:no tests? specified)`,                              // the script that npm init writes
		`No tests to run`, `Tests run: 0,`, `Tests are skipped`, // Maven
		`> Task \S*:test (NO-SOURCE|SKIPPED)`,                     // Gradle
		`No tests were found`, `No test configuration file found`, // CTest
		`Nothing to be done for .(test|check)\b`, // make
	)
	// someTests is wider, so that it also covers the usual summaries of other tools.
	someTests = anyOf(
		`ok\s+\S`, `(\S*")?(--- )?PASS:?\s+\S`, // Go, TAP, Automake
		`(?i:[1-9]\d* (tests?|examples?|specs?|runs|assertions?|pass|passed|passing)\b)`,
		`(?i:(tests|tests run|passed):? +[1-9])`, `OK \([1-9]`,
		`\[100%\]$`, // pytest -qq
		`> Task :\S*[tT]est( FROM-CACHE| UP-TO-DATE)?$`, // Gradle
		`[1-9]\d*% tests passed`,                        // CTest
	)
)

func anyOf(patterns ...string) *lazyregexp.Regexp {
	return lazyregexp.MustCompile(`(?:^|\s)(` + strings.Join(patterns, "|") + `)`)
}

// Watcher reads the whole output of a check. It is not safe for concurrent use.
type Watcher struct {
	line   []byte
	report string
	ran    bool
}

// Write implements io.Writer.
func (w *Watcher) Write(data []byte) (int, error) {
	for part := range bytes.Lines(data) {
		w.line = append(w.line, part[:min(len(part), lineMaxBytes-len(w.line))]...)
		if part[len(part)-1] == '\n' {
			w.endLine()
		}
	}
	return len(data), nil
}

func (w *Watcher) endLine() {
	raw := w.line
	w.line = w.line[:0]
	if w.ran {
		return
	}
	line := strings.TrimSpace(redact.Terminal(string(raw)))
	if found := noTests.FindStringSubmatch(line); found != nil {
		w.report = cmp.Or(w.report, strings.TrimSpace(found[1]))
		return
	}
	w.ran = someTests.MatchString(line)
}

// NoTests returns the words with which a tool reported that it ran no test. It returns "" if no tool did, or if
// tests ran in another package or tool. Call it after the last Write.
func (w *Watcher) NoTests() string {
	w.endLine()
	if w.ran {
		return ""
	}
	return w.report
}
