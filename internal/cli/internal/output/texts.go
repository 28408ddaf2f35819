package output

import (
	"fmt"
	"io"
	"strings"

	"github.com/triggerd/triggerd/internal/text/redact"
)

// PrintTexts prints a name and a text on each line. Long texts go on below themselves. It
// leaves out empty ones.
func PrintTexts(w io.Writer, rows [][2]string) error {
	names := 0
	for _, row := range rows {
		if row[1] != "" {
			names = max(names, textWidth(row[0]))
		}
	}
	most := max(widthOf(w)-names-gap, 40)
	var out strings.Builder
	for _, row := range rows {
		line, name := "", Plain(row[0])
		end := func() {
			fmt.Fprintf(&out, "%s%s%s\n", name, strings.Repeat(" ", names-textWidth(name)+gap), line)
			line, name = "", ""
		}
		for _, word := range strings.Fields(Plain(row[1])) {
			if line != "" && textWidth(line)+1+textWidth(word) > most {
				end()
			}
			line = strings.TrimPrefix(line+" "+word, " ")
		}
		if line != "" {
			end()
		}
	}
	_, err := io.WriteString(w, out.String())
	return err
}

// PrintBlock prints a text with its lines, below a heading.
func PrintBlock(w io.Writer, heading, text string) error {
	_, err := fmt.Fprintf(w, "\n%s:\n%s\n", Plain(heading), PlainLines(strings.TrimRight(redact.Terminal(text), "\n")))
	return err
}

// PrintTrouble prints what is wrong, and below it what to do.
func PrintTrouble(w io.Writer, severe bool, what string, do ...string) error {
	mark, colour := "!", "33"
	if severe {
		mark, colour = "✗", "31"
	}
	if Colourful(w) {
		mark = "\x1b[" + colour + "m" + mark + "\x1b[0m"
	}
	var text strings.Builder
	if err := PrintTexts(&text, [][2]string{{"", what}}); err != nil {
		return err
	}
	_, err := fmt.Fprint(w, mark, strings.TrimPrefix(text.String(), " "))
	for _, line := range do {
		if err == nil {
			_, err = fmt.Fprintln(w, "    "+line)
		}
	}
	return err
}
