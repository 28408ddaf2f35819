package runner

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/botkit"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// lineMaxBytes is the length of the longest report. Longer lines are only logged.
const lineMaxBytes = 1 << 20

// scriptOutput passes what a command prints to the terminal and to the run's log, and its reports to the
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
	// ignored is called for a line that has a state, a text or a URL, but is no report.
	ignored func()

	rest     []byte // the incomplete last line
	overlong bool   // the beginning of that line has been dropped
	lastText string // that of the latest report with a text
	failure  error  // set if the command has reported that the run failed or is deferred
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

// report passes a line to the run, if it is a report.
func (o *scriptOutput) report(line string) {
	if parsed, isReport := parseLine(line); isReport {
		o.apply(&parsed)
	} else if parsed.State != "" || parsed.Text != "" || parsed.URL != "" {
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
	text := strings.TrimSpace(parsed.Text)
	o.lastText = cmp.Or(text, o.lastText)
	switch {
	case parsed.State == trigger.RunGoing:
		o.run.Withdraw(text)
	case text == "":
	case parsed.State == trigger.RunNeedsInput:
		o.run.Ask(text)
	default:
		o.run.Say(text)
	}
}
