package botkit

import (
	"bytes"
	"context"
	"errors"
	"net/http"
	"strings"
	"sync"

	"github.com/triggerd/triggerd/internal/model/runlog"
	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// rawBytes is how much raw output is kept at least. It is more than is shown, because cleaning
	// shortens it.
	rawBytes = 2 * trigger.RunOutputMaxBytes
	// secretMaxBytes is the length of the longest secret that a cut is certain not to expose.
	secretMaxBytes = 16 << 10
)

// output keeps the beginning and the end of a run's raw output. Secrets are masked when it is sent, so it does not
// matter how they were split across writes.
type output struct {
	mu      sync.Mutex
	head    []byte // set once raw has lost its beginning
	raw     []byte
	midLine bool // raw begins inside a line, and perhaps inside a secret
	unsent  bool
	closed  bool
}

// Write implements io.Writer.
func (o *output) Write(p []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.raw = append(o.raw, p...)
	o.unsent = true
	if len(o.raw) > 2*rawBytes {
		if o.head == nil {
			o.head = bytes.Clone(o.raw[:2*runlog.HeadBytes+secretMaxBytes])
		}
		kept := o.raw[len(o.raw)-rawBytes:]
		lineEnd := bytes.IndexAny(kept[:secretMaxBytes], "\r\n")
		o.midLine = lineEnd < 0
		o.raw = bytes.Clone(kept[lineEnd+1:])
	}
	return len(p), nil
}

// close marks the last line as complete.
func (o *output) close() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.closed = true
	o.unsent = len(o.raw) > 0
}

// take returns the output without secrets, or "" if it has been sent. An incomplete last line is
// left out, because it may end in the first half of a secret.
func (o *output) take(secrets []string) string {
	o.mu.Lock()
	raw, midLine := o.raw, o.midLine
	head := o.head
	if !o.unsent {
		o.mu.Unlock()
		return ""
	}
	if !o.closed {
		raw = raw[:bytes.LastIndexAny(raw, "\r\n")+1]
	}
	o.unsent = false
	o.mu.Unlock()
	text := redact.Secrets(redact.Terminal(string(raw)), secrets...)
	if midLine {
		firstLine, _, _ := strings.Cut(text, "\n")
		text = text[min(len(firstLine), secretMaxBytes):]
	}
	if head == nil {
		return runlog.Clip(text)
	}
	first := redact.Secrets(redact.Terminal(string(head)), secrets...)
	whole := max(strings.LastIndexByte(first, '\n')+1, len(first)-secretMaxBytes) // it may end inside a secret
	return runlog.Join(strings.ToValidUTF8(first[:whole], ""), text)
}

// sendOutput sends the output if it has changed. A server that keeps no output is no error.
func (r *Run) sendOutput(ctx context.Context) error {
	text := r.output.take(r.textSecrets())
	if text == "" || r.ReportURL == "" {
		return nil
	}
	_, err := r.request(ctx, http.MethodPut, "text/plain; charset=utf-8", []byte(text), 0)
	if err == nil || errors.Is(err, errRefused) {
		return nil
	}
	r.output.mu.Lock()
	defer r.output.mu.Unlock()
	r.output.unsent = true
	return err
}
