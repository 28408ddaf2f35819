package runner

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/botkit"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// lineMaxBytes is the length of the longest line that is read for progress. Longer ones are only logged.
	lineMaxBytes = 1 << 20
	// reasonLines is how many of the last lines are searched for the reason of a failure.
	reasonLines = 30
)

// errorLine matches the beginning of the lines in which common tools name an error.
var errorLine = lazyregexp.MustCompile(`^(--- )?([\w.]*(Error|Exception)|(?i:error|fatal|panic|fail|failed))\b`)

// keyLine matches a line inside a private key. By itself, such a line is not recognizable as a secret.
var keyLine = lazyregexp.MustCompile(`^[A-Za-z0-9+/=]+$`)

// scriptOutput passes what a command prints to the terminal and to the run's log, and each line to the
// card. It is not safe for concurrent use.
type scriptOutput struct {
	run interface {
		Say(text string)
		Ask(text string)
		Withdraw(text string)
		Link(url string)
		SetResult(text string)
		SetUsage(usage trigger.RunUsage)
	}
	log, terminal io.Writer
	// ignored is called for a line that has a state or a URL, but is no report.
	ignored func()

	rest     []byte   // the incomplete last line
	overlong bool     // the beginning of that line has been dropped
	inKey    bool     // the previous line was the beginning or a part of a private key
	last     []string // the last reasonLines lines
	failure  error    // set if the command has reported that the run failed or is deferred
}

// Write implements io.Writer.
func (o *scriptOutput) Write(p []byte) (int, error) {
	for part := range bytes.Lines(p) {
		o.rest = append(o.rest, part...)
		if bytes.HasSuffix(part, []byte("\n")) {
			o.flush()
		} else if len(o.rest) > lineMaxBytes {
			o.overlong = true
			o.flush()
			o.overlong = true
		}
	}
	return o.log.Write(p)
}

// flush handles the last line, complete or not.
func (o *scriptOutput) flush() {
	if len(o.rest) == 0 {
		return
	}
	line := redact.Terminal(strings.TrimSuffix(string(o.rest), "\n"))
	fmt.Fprintf(o.terminal, "  %s\n", line)
	if line = strings.TrimSpace(line); line != "" && !o.overlong {
		o.report(line)
	}
	o.rest = nil
	o.overlong = false
}

// report reports a line to the run. Of a JSON object only the text is shown as progress.
func (o *scriptOutput) report(line string) {
	if o.inKey && keyLine.MatchString(line) {
		return
	}
	o.inKey = strings.Contains(line, "-----BEGIN ")
	parsed, isReport := parseLine(line)
	o.last = append(o.last[max(0, len(o.last)+1-reasonLines):], cmp.Or(parsed.message(), line))
	if isReport {
		o.apply(&parsed)
	} else if parsed.State != "" || parsed.URL != "" {
		o.ignored()
	}
}

// apply passes a report to the run.
func (o *scriptOutput) apply(parsed *scriptLine) {
	if parsed.URL != "" {
		o.run.Link(parsed.URL)
	}
	if parsed.Usage != nil {
		o.run.SetUsage(*parsed.Usage)
	}
	switch message := parsed.message(); {
	case o.failure != nil:
	case parsed.State == trigger.RunFailed:
		o.failure = errors.New(cmp.Or(message, "the script reported that the run failed"))
	case parsed.State == trigger.RunDeferred:
		o.failure = &botkit.DeferredError{Until: parsed.until(), Text: cmp.Or(message, "the script deferred the launch")}
	case parsed.State == trigger.RunSucceeded && message != "":
		o.run.SetResult(message)
	}
	switch text := strings.TrimSpace(parsed.Text); {
	case parsed.State == trigger.RunGoing:
		o.run.Withdraw(text)
	case text == "":
	case parsed.State == trigger.RunNeedsInput:
		o.run.Ask(text)
	default:
		o.run.Say(text)
	}
}

// reason returns the last line. If an error is named shortly before it, as above a stack trace or a
// summary, that line comes first.
func (o *scriptOutput) reason() string {
	if len(o.last) == 0 {
		return ""
	}
	final := o.last[len(o.last)-1]
	for _, line := range slices.Backward(o.last) {
		if errorLine.MatchString(line) {
			return strings.Join(slices.Compact([]string{line, final}), " … ")
		}
	}
	return final
}
