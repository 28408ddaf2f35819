package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/url"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/service/client"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/internal/text/yamltext"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// streams are where a command writes; tests read them.
type streams struct{ out, err io.Writer }

// say writes one line to standard output, and note to standard error.
func (s streams) say(format string, args ...any) error {
	_, err := fmt.Fprintln(s.out, plain(fmt.Sprintf(format, args...)))
	return err
}

func (s streams) note(format string, args ...any) {
	fmt.Fprintln(s.err, plain(fmt.Sprintf(format, args...)))
}

// plain keeps text of others (labels, what a bot answered) from spoiling a
// terminal or a table: control characters, and those that turn the direction of
// text, become spaces.
func plain(text string) string {
	return strings.Map(func(r rune) rune {
		if !tracker.IsText(r) {
			return ' '
		}
		return r
	}, text)
}

// plainLines is plain for text of several lines. It keeps tabs, which indent code.
func plainLines(text string) string {
	return strings.Map(func(r rune) rune {
		if r != '\n' && r != '\t' && !tracker.IsText(r) {
			return ' '
		}
		return r
	}, text)
}

var timestamp = lazyregexp.MustCompile(`\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ`)

// localTimes writes the times in one of the server's sentences as people do: "14:05 CET on Tue 29 Dec".
func localTimes(sentence string) string {
	return timestamp.ReplaceAllStringFunc(sentence, func(text string) string {
		at, err := time.Parse(time.RFC3339, text)
		if err != nil {
			return text
		}
		return at.Local().Format("15:04 MST on Mon 2 Jan")
	})
}

// printJSON writes JSON for programs. JSON itself escapes control characters
// but for DEL and the C1 ones, which terminals know, too.
func printJSON(w io.Writer, v any) error {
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

// outputFlag is the form of what is printed.
type outputFlag struct {
	Output string `short:"o" help:"Output format: ${enum}. wide adds ids and exact times; json and yaml print the API's response." enum:"table,wide,json,yaml" default:"table"`
}

// forPeople reports whether people read the output, and not a program.
func (f outputFlag) forPeople() bool { return f.Output == "table" || f.Output == "wide" }

// print writes what the API answered, for programs.
func (f outputFlag) print(w io.Writer, v any) error {
	if f.Output == "yaml" {
		return yamltext.Write(w, v)
	}
	return printJSON(w, v)
}

// done says in a sentence what a command did, or prints what the API answered.
func (f outputFlag) done(a *apiClient, answer json.RawMessage, format string, args ...any) error {
	if !f.forPeople() {
		return f.print(a.out, answer)
	}
	return a.say(format, args...)
}

// made says that something was made or changed, with what people need to use it: the path of a
// hook, the next times of a schedule, and a secret that is shown this once.
func (f outputFlag) made(a *apiClient, answer json.RawMessage, what string) error {
	i, err := decodeItem(answer)
	if err != nil {
		return err
	}
	if path := i.str("status.path"); path != "" {
		what += ". It receives deliveries at " + path
	}
	if next := nextTimes(i); next != "" {
		what += ". Next: " + next
	}
	warn(a, i)
	secret := i.str("secret")
	if secret != "" {
		a.note("Save the secret: it is not shown again.")
		what += ". Its secret: " + secret
	}
	return f.done(a, answer, "%s", what)
}

// warn prints the warnings of a subscription to standard error.
func warn(a *apiClient, i item) {
	warnings, _ := mapping(i["status"])["warnings"].([]any)
	for _, w := range warnings {
		a.note("warning: %s: %s", mapping(w).str("field"), mapping(w).str("message"))
	}
}

// item is a thing as the API shows it.
type item map[string]any

func (i item) str(path string) string {
	var v any = map[string]any(i)
	for name := range strings.SplitSeq(path, ".") {
		m, _ := v.(map[string]any)
		v = m[name]
	}
	return cell(path, v)
}

// decodeItem keeps numbers as they are written.
func decodeItem(text json.RawMessage) (item, error) {
	dec := json.NewDecoder(bytes.NewReader(text))
	dec.UseNumber()
	var i item
	err := dec.Decode(&i)
	return i, err
}

// time returns the time in a field; zero if it has none.
func (i item) time(path string) time.Time {
	at, _ := time.Parse(time.RFC3339Nano, i.str(path))
	return at
}

// cell is a value as a table shows it.
func cell(path string, v any) string {
	switch v := v.(type) {
	case nil:
		return ""
	case string:
		if path == "at" || strings.HasSuffix(path, "_at") {
			if at, err := time.Parse(time.RFC3339Nano, v); err == nil {
				return at.UTC().Format(time.RFC3339)
			}
		}
		return v
	case []any:
		parts := make([]string, len(v))
		for i := range v {
			parts[i] = cell("", v[i])
		}
		return strings.Join(parts, ", ")
	case map[string]any:
		text, _ := json.Marshal(v) // it was decoded
		return string(text)
	}
	return fmt.Sprint(v)
}

// printItems prints a page of a list, in the form that the flag says.
func (f outputFlag) printItems(a *apiClient, cols []column, page *client.Page) error {
	if !f.forPeople() {
		return f.print(a.out, page)
	}
	if len(page.Items) == 0 {
		a.note("Nothing found.")
		return nil
	}
	items := make([]item, len(page.Items))
	for i, text := range page.Items {
		var err error
		if items[i], err = decodeItem(text); err != nil {
			return err
		}
	}
	return printColumns(a.out, cols, items, f.Output == "wide")
}

// listFlags are those of lists.
type listFlags struct {
	Limit int    `help:"At most this many: 1 to 10000." default:"100"`
	After string `help:"Continue from the cursor that an earlier list printed." placeholder:"CURSOR"`
	outputFlag
}

func (f *listFlags) check() error { return checkRange("--limit", f.Limit, 1, 10_000) }

func checkRange(flag string, n, least, most int) error {
	if n < least || n > most {
		return tracker.Fieldf(flag, "must be %d to %d", least, most)
	}
	return nil
}

const moreNote = "There are more: continue with --after '%s', or raise --limit."

// list prints a list, and says on standard error whether there is more.
func (f *listFlags) list(ctx context.Context, a *apiClient, path string, query url.Values, cols []column) error {
	if query == nil {
		query = url.Values{}
	}
	if f.After != "" {
		query.Set("after", f.After)
	}
	page, err := a.Pages(ctx, path, query, f.Limit)
	if err == nil && len(page.Items) == 0 {
		err = a.tenantThere(ctx, path)
	}
	if err != nil {
		return err
	}
	named := f.nameColumns(ctx, a, path)
	for i, text := range page.Items {
		page.Items[i] = named(text)
	}
	if err := f.printItems(a, cols, page); err != nil {
		return err
	}
	if next := page.After(); next != "" {
		a.note(moreNote, next)
	}
	return nil
}

// show prints one thing: for people what the columns say of it, each on a line.
func (f outputFlag) show(w io.Writer, text json.RawMessage, cols ...column) error {
	if !f.forPeople() {
		return f.print(w, text)
	}
	i, err := decodeItem(text)
	if err != nil {
		return err
	}
	rows := make([][2]string, len(cols))
	for n := range cols {
		rows[n] = [2]string{strings.ToLower(cols[n].head), cols[n].text(i, f.Output == "wide")}
	}
	return printTexts(w, rows)
}
