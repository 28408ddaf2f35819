package job

import (
	"io"
	"strings"
	"sync"
	"time"

	"github.com/triggerd/triggerd/internal/model/runlog"
	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/internal/text/secrets"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// The limits of an entry's title, and of each end of a text.
const (
	titleMaxBytes = 500
	textEndBytes  = 3 << 10
)

// Log writes a run's log. It masks a text before it cuts or indents it, because either would disguise a
// secret (W29, the log). It is safe for concurrent use.
type Log struct {
	// Secrets are all that the run knows. They are masked in its texts, and never pushed.
	Secrets *secrets.Set

	mu      sync.Mutex
	out     io.Writer
	midLine bool
}

// NewLog returns a Log that writes to out.
func NewLog(out io.Writer) *Log {
	return &Log{out: out, Secrets: secrets.OfEnviron()}
}

// Mask returns plain text without secrets.
func (l *Log) Mask(text string) string {
	return l.Secrets.Mask(redact.Terminal(text))
}

// Write adds a script's output as it is.
func (l *Log) Write(data []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(data) > 0 {
		l.midLine = data[len(data)-1] != '\n'
	}
	return l.out.Write(data)
}

// Note adds a sentence of the runner.
func (l *Log) Note(text string) { l.Text(runlog.Runner, text) }

// Reply adds what a person has written.
func (l *Log) Reply(reply trigger.Reply) {
	l.Text(runlog.Reply, reply.By+" "+reply.Did()+": "+reply.Text)
}

// Text adds a text, with its first line as the title. Of a long one, it keeps both ends.
func (l *Log) Text(kind runlog.Kind, text string) {
	text = strings.TrimSpace(l.Mask(text))
	if text == "" {
		return
	}
	if len(text) > 2*textEndBytes {
		text = tracker.Clip(text, textEndBytes) + "\n" + cutMark + runlog.End(text, textEndBytes)
	}
	title, body, _ := strings.Cut(text, "\n")
	l.add(runlog.Entry{Kind: kind, Title: title, Body: body})
}

const cutMark = "[…]\n"

// Outcome adds a call, with the last keptBytes of its output.
func (l *Log) Outcome(kind runlog.Kind, title, output string, keptBytes int) {
	var trimmed strings.Builder
	for line := range strings.Lines(l.Mask(output)) { // Gemini pads lines to the width of its terminal
		trimmed.WriteString(strings.TrimRight(line, " \n") + "\n")
	}
	if output = trimmed.String(); len(output) > keptBytes {
		output = cutMark + runlog.End(output, keptBytes)
	}
	l.add(runlog.Entry{Kind: kind, Title: tracker.Clip(l.Mask(title), titleMaxBytes), Body: output})
}

func (l *Log) add(entry runlog.Entry) {
	l.mu.Lock()
	defer l.mu.Unlock()
	entry.At = time.Now()
	text := entry.String()
	if l.midLine {
		text = "\n" + text
	}
	l.midLine = false
	_, _ = io.WriteString(l.out, text)
}

// noteWriter makes a note of each write.
type noteWriter struct{ log *Log }

func (w noteWriter) Write(data []byte) (int, error) {
	w.log.Note(string(data))
	return len(data), nil
}
