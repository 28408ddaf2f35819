package output

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/internal/text/shellword"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// Streams are where a command writes; tests read them.
type Streams struct{ Out, Err io.Writer }

// Say writes one line to standard output.
func (s Streams) Say(format string, args ...any) error {
	_, err := fmt.Fprintln(s.Out, Plain(fmt.Sprintf(format, args...)))
	return err
}

// Note writes one line to standard error.
func (s Streams) Note(format string, args ...any) {
	fmt.Fprintln(s.Err, Plain(fmt.Sprintf(format, args...)))
}

// Plain keeps text of others (labels, what a bot answered) from spoiling a
// terminal or a table: control characters, and those that turn the direction of
// text, become spaces.
func Plain(text string) string {
	return strings.Map(func(r rune) rune {
		if !tracker.IsText(r) {
			return ' '
		}
		return r
	}, text)
}

// PlainLines is plain for text of several lines. It keeps tabs, which indent code.
func PlainLines(text string) string {
	return strings.Map(func(r rune) rune {
		if r != '\n' && r != '\t' && !tracker.IsText(r) {
			return ' '
		}
		return r
	}, text)
}

var timestamp = lazyregexp.MustCompile(`\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ`)

// LocalTimes writes the times in one of the server's sentences as people do: "14:05 CET on Tue 29 Dec".
func LocalTimes(sentence string) string {
	return timestamp.ReplaceAllStringFunc(sentence, func(text string) string {
		at, err := time.Parse(time.RFC3339, text)
		if err != nil {
			return text
		}
		return at.Local().Format("15:04 MST on Mon 2 Jan")
	})
}

// PrintJSON writes JSON for programs. JSON itself escapes control characters
// but for DEL and the C1 ones, which terminals know, too.
func PrintJSON(w io.Writer, v any) error {
	var buf bytes.Buffer
	enc := json.NewEncoder(&buf)
	enc.SetIndent("", "  ")
	enc.SetEscapeHTML(false)
	if err := enc.Encode(v); err != nil {
		return err
	}
	var out bytes.Buffer
	for _, r := range buf.String() {
		if r >= 0x7f && r <= 0x9f {
			fmt.Fprintf(&out, `\u%04x`, r)
		} else {
			out.WriteRune(r)
		}
	}
	_, err := w.Write(out.Bytes())
	return err
}

// Completable are the texts that a shell takes as they are. The others are left out: a shell
// could execute a part of them.
var Completable = lazyregexp.MustCompile(`^[A-Za-z0-9._/#:~-]+$`)

// ShellWord quotes a text for a command line that people paste.
func ShellWord(text string) string {
	if Completable.MatchString(text) {
		return text
	}
	return shellword.Quote(Plain(text))
}

// SayAll prints each text on its own line.
func (s Streams) SayAll(lines []string) error {
	for _, line := range lines {
		if err := s.Say("%s", line); err != nil {
			return err
		}
	}
	return nil
}

// Terminal reports whether somebody watches what is written.
func Terminal(w io.Writer) bool {
	f, ok := w.(*os.File)
	if !ok {
		return false
	}
	info, err := f.Stat()
	return err == nil && info.Mode()&os.ModeCharDevice != 0
}
