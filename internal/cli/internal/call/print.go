package call

import (
	"context"
	"encoding/json"
	"io"
	"net/url"
	"strings"

	"github.com/triggerd/triggerd/internal/cli/internal/input"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/cli/internal/view"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/text/yamltext"
)

// OutputFlag is the form of what is printed.
type OutputFlag struct {
	Output string `short:"o" help:"Output format: ${enum}. wide adds ids and exact times; json and yaml print the API's response." enum:"table,wide,json,yaml" default:"table"`
}

// ForPeople reports whether people read the output, and not a program.
func (f OutputFlag) ForPeople() bool { return f.Output == "table" || f.Output == "wide" }

// Print writes what the API answered, for programs.
func (f OutputFlag) Print(w io.Writer, v any) error {
	if f.Output == "yaml" {
		return yamltext.Write(w, v)
	}
	return output.PrintJSON(w, v)
}

// Done says in a sentence what a command did, or prints what the API answered.
func (f OutputFlag) Done(a *APIClient, answer json.RawMessage, format string, args ...any) error {
	if !f.ForPeople() {
		return f.Print(a.Out, answer)
	}
	return a.Say(format, args...)
}

// Made says that something was made or changed, with what people need to use it: the path of a
// hook, the next times of a schedule, and a secret that is shown this once.
func (f OutputFlag) Made(a *APIClient, answer json.RawMessage, what string) error {
	i, err := output.DecodeItem(answer)
	if err != nil {
		return err
	}
	if path := i.Str("status.path"); path != "" {
		what += ". It receives deliveries at " + path
	}
	if next := view.NextTimes(i); next != "" {
		what += ". Next: " + next
	}
	Warn(a, i)
	NoteManaged(a, i)
	NoteLaunches(a, i)
	secret := i.Str("secret")
	if secret != "" {
		a.Note("Save the secret: it is not shown again.")
		what += ". Its secret: " + secret
	}
	return f.Done(a, answer, "%s", what)
}

// NoteManaged says that a file will revert the change of a trigger, if one manages it.
func NoteManaged(a *APIClient, i output.Item) {
	if output.Mapping(i["status"])["managed_by_file"] == true {
		a.Note("%s", wording.RevertedByApply)
	}
}

// Warn prints the warnings of a subscription to standard error.
func Warn(a *APIClient, i output.Item) {
	warnings, _ := output.Mapping(i["status"])["warnings"].([]any)
	for _, w := range warnings {
		a.Note("warning: %s: %s", output.Mapping(w).Str("field"), output.Mapping(w).Str("message"))
	}
}

// PrintItems prints a page of a list, in the form that the flag says.
func (f OutputFlag) PrintItems(a *APIClient, cols []output.Column, page *client.Page) error {
	if !f.ForPeople() {
		return f.Print(a.Out, page)
	}
	if len(page.Items) == 0 {
		a.Note("Nothing found.")
		return nil
	}
	items := make([]output.Item, len(page.Items))
	for i, text := range page.Items {
		var err error
		if items[i], err = output.DecodeItem(text); err != nil {
			return err
		}
	}
	return output.PrintColumns(a.Out, cols, items, f.Output == "wide")
}

// ListFlags are those of lists.
type ListFlags struct {
	Limit int    `help:"At most this many: 1 to 10000." default:"100"`
	After string `help:"Continue from the cursor that an earlier list printed." placeholder:"CURSOR"`
	OutputFlag
}

// Check checks the range of --limit.
func (f *ListFlags) Check() error { return input.CheckRange("--limit", f.Limit, 1, 10_000) }

// MoreNote follows a list that has another page. Its argument is the cursor.
const MoreNote = "There are more: continue with --after '%s', or raise --limit."

// List prints a list, and says on standard error whether there is more.
func (f *ListFlags) List(ctx context.Context, a *APIClient, path string, query url.Values, cols []output.Column) error {
	if query == nil {
		query = url.Values{}
	}
	if f.After != "" {
		query.Set("after", f.After)
	}
	page, err := a.Pages(ctx, path, query, f.Limit)
	if err == nil && len(page.Items) == 0 {
		err = a.TenantThere(ctx, path)
	}
	if err != nil {
		return err
	}
	f.NamePage(ctx, a, path, page)
	if err := f.PrintItems(a, cols, page); err != nil {
		return err
	}
	if next := page.After(); next != "" {
		a.Note(MoreNote, next)
	}
	return nil
}

// Show prints one thing: for people what the columns say of it, each on a line.
func (f OutputFlag) Show(w io.Writer, text json.RawMessage, cols ...output.Column) error {
	if !f.ForPeople() {
		return f.Print(w, text)
	}
	i, err := output.DecodeItem(text)
	if err != nil {
		return err
	}
	rows := make([][2]string, len(cols))
	for n := range cols {
		rows[n] = [2]string{strings.ToLower(cols[n].Head), cols[n].Text(i, f.Output == "wide")}
	}
	return output.PrintTexts(w, rows)
}

// NoteLaunches prints to standard error what the edit of a trigger does to its unfinished launches.
func NoteLaunches(a *APIClient, edited output.Item) {
	type status struct {
		Notes []string `json:"notes"`
	}
	NoteAll(a, output.ItemAs[status](output.Mapping(edited["status"])).Notes)
}

// NoteAll prints a response's notes to standard error.
func NoteAll(a *APIClient, notes []string) {
	for _, note := range notes {
		a.Note("note: %s", note)
	}
}
