package job

import (
	"bytes"
	"strings"

	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/internal/text/secrets"
)

// A Tail keeps tailKeptBytes, so that it can mask a long secret, and shows tailShownBytes.
const (
	tailKeptBytes  = 32 << 10
	tailShownBytes = 250
)

// Tail keeps the end of a command's output, for its error. It is not safe for concurrent use.
type Tail struct {
	data []byte
	cut  bool
}

// Write implements io.Writer.
func (t *Tail) Write(data []byte) (int, error) {
	t.data = append(t.data, data...)
	if len(t.data) > 2*tailKeptBytes {
		t.data = bytes.Clone(t.data[len(t.data)-tailKeptBytes:])
		t.cut = true
	}
	return len(data), nil
}

// Raw returns the end of the output as it was written. It may have secrets, and begin inside one.
func (t *Tail) Raw() string { return string(t.data) }

// Lines is like Raw, but without a first line that has lost its beginning, unless that is most of the text.
func (t *Tail) Lines() string {
	if _, rest, _ := bytes.Cut(t.data, []byte("\n")); t.cut && len(rest) > tailKeptBytes/2 {
		return string(rest)
	}
	return t.Raw()
}

// Suffix returns a colon and the end of the output, on one line and without secrets; "" if there is no output.
func (t *Tail) Suffix() string {
	text := redact.OneLine(secrets.OfEnviron().Mask(string(t.data)))
	switch {
	case text == "":
		return ""
	case len(text) > tailShownBytes:
		text = strings.ToValidUTF8(text[len(text)-tailShownBytes:], "")
		if _, wholeWords, ok := strings.Cut(text, " "); ok { // a part of a secret could not be masked later
			text = wholeWords
		}
		text = "…" + text
	}
	return ": " + text
}
