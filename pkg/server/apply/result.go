package apply

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/manage/config"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// What can become of a resource.
const (
	Created   = "created"
	Updated   = "updated"
	Unchanged = "unchanged"
	// Deleted needs Params.Prune.
	Deleted = "deleted"
)

// Change is what became of one thing that the file describes.
type Change struct {
	Tenant string `json:"tenant"`
	Kind   string `json:"kind"`
	Name   string `json:"name"`
	// ID is empty for what a dry run would create.
	ID     string `json:"id,omitempty"`
	Action string `json:"action"`
	// Details say which fields changed, "rank: 0 → 10"; of secrets, URLs and
	// what is handed to the bot only that they did.
	Details []string `json:"details,omitempty"`
	// Next has the next times of a subscription's schedule that was created or updated.
	Next []time.Time `json:"next,omitempty"`
	// Warnings has the conditions of a subscription that can't hold, the columns that a board keeps for its tracker,
	// and the spending limits that a bot loses.
	Warnings []match.Warning `json:"warnings,omitempty"`
	// Forecast says in a few lines what a new or changed subscription will do. The API sets it.
	Forecast []string `json:"forecast,omitempty"`
	// Upcoming is set for a new or changed timer or sweep, whose work `triggerd plan` lists. The API sets it.
	Upcoming bool `json:"upcoming,omitempty"`
	// Dropped is set for a trigger of the file's policy that the file no longer lists.
	Dropped bool `json:"dropped,omitempty"`
	// Adopted is set for a stored trigger that the file's policy takes. That alone leaves its Action Unchanged.
	Adopted bool `json:"adopted,omitempty"`
	// Notes say that a trigger is paused, joins the policy or loses a person's edit, and what becomes of its launches.
	Notes []string `json:"notes,omitempty"`
	// Socket is set for a hook that connects to Slack, and so needs no path.
	Socket bool `json:"socket,omitempty"`
	// Before and After are what was and is stored, a *trigger.Bot for a bot
	// and so on; nil if there was or is none. They hold sealed secrets.
	Before any `json:"-"`
	After  any `json:"-"`
}

type changeKey struct{ tenant, kind, name string }

func (c Change) key() changeKey { return changeKey{c.Tenant, c.Kind, c.Name} }

// then is the change followed by a later one of the same thing.
func (c Change) then(later Change) Change {
	if c.Action == "" {
		return later
	}
	if later.Dropped {
		later.Before = c.Before
		return later
	}
	later.Action, later.Before = c.Action, c.Before
	details := slices.Clone(c.Details)
	for _, d := range later.Details {
		if !slices.Contains(details, d) {
			details = append(details, d)
		}
	}
	later.Details = details
	return later
}

// timesShown is how many of a schedule's next times a line has. Two show the interval.
const timesShown = 2

var signs = map[string]string{Created: "+", Updated: "~", Unchanged: "=", Deleted: "-"}

// String is one line, without the tenant: "~ bot implementer: url: changed". A hook's ends
// with the path that the forge delivers to.
func (c Change) String() string {
	var b strings.Builder
	b.WriteString(signs[c.Action] + " " + wording.Kind(c.Kind) + " " + c.Name)
	if len(c.Details) > 0 {
		b.WriteString(": " + strings.Join(c.Details, "; "))
	}
	if c.Socket {
		b.WriteString("  Socket Mode")
	} else if c.Kind == config.Hooks.Name && c.ID != "" {
		b.WriteString("  POST " + c.hookPath())
	}
	if len(c.Next) > 0 {
		b.WriteString("  next: " + config.ShowTimes(c.Next[:min(len(c.Next), timesShown)]))
	}
	return b.String()
}

// hookPath is the path that a forge delivers a hook's events to; empty for
// what is not a hook or has no id.
func (c Change) hookPath() string {
	if c.Kind != config.Hooks.Name || c.ID == "" {
		return ""
	}
	return "/v1/tenants/" + c.Tenant + "/hooks/" + c.Name
}

// Result is what an Apply did, or in a dry run would do: each tenant followed
// by its things, in the file's order.
type Result struct {
	DryRun  bool     `json:"dry_run,omitempty"`
	Changes []Change `json:"changes"`
	// Leftovers are listed only for a file without a policy. They are no changes.
	Leftovers []Leftover `json:"leftovers,omitempty"`
	// Differences has a sentence for each tenant whose plan of the next 30 days the file changes. The API sets it.
	Differences map[string]string `json:"differences,omitempty"`
}

// Changed reports whether anything was, or would be, written. An adoption alone doesn't count.
func (r Result) Changed() bool {
	return slices.ContainsFunc(r.Changes, func(c Change) bool { return c.Action != Unchanged })
}

// String is one line for each thing and a summary, each with a line end.
func (r Result) String() string {
	var b strings.Builder
	count := make(map[string]int)
	var adopted, disabled int
	for _, c := range r.Changes {
		switch {
		case c.Dropped && c.Action == Updated:
			disabled++
		case c.Adopted && c.Action == Unchanged:
			adopted++
		default:
			count[c.Action]++
		}
		b.WriteString(c.String() + "\n")
		for _, line := range c.Forecast {
			b.WriteString("    " + redact.OneLine(line) + "\n")
		}
		for _, w := range c.Warnings {
			b.WriteString("  warning: " + w.String() + "\n")
		}
	}
	switch {
	case !r.Changed() && adopted == 0:
		fmt.Fprintf(&b, "nothing to change: %d as the file says\n", count[Unchanged])
	case r.DryRun:
		others := countIfAny(adopted, "to adopt") + countIfAny(disabled, "to disable") + countIfAny(count[Deleted], "to delete")
		fmt.Fprintf(&b, "dry run, nothing was written: %d to create, %d to update, %s%d unchanged\n", count[Created], count[Updated], others, count[Unchanged])
	default:
		others := countIfAny(adopted, "adopted") + countIfAny(disabled, "disabled") + countIfAny(count[Deleted], "deleted")
		fmt.Fprintf(&b, "%d created, %d updated, %s%d unchanged\n", count[Created], count[Updated], others, count[Unchanged])
	}
	return b.String()
}

// countIfAny returns a part of the summary, with its comma; nothing for zero.
func countIfAny(n int, what string) string {
	if n == 0 {
		return ""
	}
	return fmt.Sprintf("%d %s, ", n, what)
}

// WriteTo writes what String returns.
func (r Result) WriteTo(w io.Writer) (int64, error) {
	n, err := io.WriteString(w, r.String())
	return int64(n), err
}

// written is the result after an error: only what was written.
func written(done map[changeKey]Change) Result {
	return Result{Changes: slices.SortedFunc(maps.Values(done), func(a, b Change) int {
		return cmp.Or(cmp.Compare(a.Tenant, b.Tenant), cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Name, b.Name))
	})}
}

// diff says how a spec changes, field by field. Values of fields with the tag `private` are
// left out, because people put tokens there.
func diff[T any](k *config.Kind[T], was, is *T) []string {
	before, after := *was, *is
	for _, spec := range []any{k.Spec(&before), k.Spec(&after)} {
		config.ShowNames(spec)
	}
	if out := diffStruct("", reflect.ValueOf(k.Spec(&before)).Elem(), reflect.ValueOf(k.Spec(&after)).Elem()); len(out) > 0 {
		return out
	}
	// It may refer to a later resource of the same name.
	return diffStruct("", reflect.ValueOf(k.Spec(was)).Elem(), reflect.ValueOf(k.Spec(is)).Elem())
}

func diffStruct(path string, was, is reflect.Value) (out []string) {
	for i := range was.NumField() {
		field := was.Type().Field(i)
		name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		out = append(out, diffValue(path+name, was.Field(i), is.Field(i), field.Tag)...)
	}
	return out
}

func diffValue(path string, was, is reflect.Value, tag reflect.StructTag) (out []string) {
	switch {
	case was.Kind() == reflect.Struct:
		return diffStruct(path+".", was, is)
	case was.Kind() == reflect.Pointer && was.Type().Elem().Kind() == reflect.Struct:
		empty := reflect.Zero(was.Type().Elem())
		return diffStruct(path+".", cmp.Or(was.Elem(), empty), cmp.Or(is.Elem(), empty))
	case was.Kind() == reflect.Map:
		before, after := was.Interface().(map[string]string), is.Interface().(map[string]string)
		keys := slices.Collect(maps.Keys(before))
		for _, key := range slices.Compact(slices.Sorted(slices.Values(slices.AppendSeq(keys, maps.Keys(after))))) {
			b, had := before[key]
			a, has := after[key]
			at, private := match.FieldPath(path, key), tag.Get("private") != ""
			switch {
			case private && !had:
				out = append(out, at+": added")
			case private && !has:
				out = append(out, at+": removed")
			default:
				out = append(out, diffValue(at, reflect.ValueOf(b), reflect.ValueOf(a), tag)...)
			}
		}
		return out
	case was.Kind() == reflect.Slice && was.Type().Elem().Kind() == reflect.Struct:
		// A list of columns, by id.
		out = diffValue(path, ids(was), ids(is), tag)
		for i := range is.Len() {
			for j := range was.Len() {
				if id := is.Index(i).Field(0).String(); id == was.Index(j).Field(0).String() {
					out = append(out, diffStruct(path+"."+id+".", was.Index(j), is.Index(i))...)
				}
			}
		}
		return out
	}
	before, after := showValue(was, tag), showValue(is, tag)
	switch {
	case before == after:
		return nil
	case tag.Get("private") != "":
		return []string{path + ": changed"}
	}
	before, after = excerpts(before, after)
	return []string{path + ": " + before + " → " + after}
}

// ids returns the first fields of a list of structs.
func ids(list reflect.Value) reflect.Value {
	out := make([]string, list.Len())
	for i := range out {
		out[i] = list.Index(i).Field(0).String()
	}
	return reflect.ValueOf(out)
}

func showValue(v reflect.Value, tag reflect.StructTag) string {
	switch {
	case v.IsZero() && tag.Get("zero") != "":
		return tag.Get("zero")
	case v.Type() == reflect.TypeFor[*int]() && v.IsNil(): // a limit, whose default depends on the bot
		return "default"
	case v.Kind() == reflect.Pointer && v.IsNil():
		return show("")
	case v.Kind() == reflect.Slice:
		shown := make([]string, v.Len())
		for i := range shown {
			shown[i] = showValue(v.Index(i), "")
		}
		return "[" + strings.Join(shown, ", ") + "]"
	}
	return show(fmt.Sprint(reflect.Indirect(v)))
}

// show quotes what would be misread in a line of details, or could move a
// terminal's cursor.
func show(s string) string {
	odd := func(r rune) bool { return !tracker.IsText(r) || strings.ContainsRune(`"[],;→`, r) }
	if s == "" || strings.TrimSpace(s) != s || strings.ContainsFunc(s, odd) {
		return strconv.Quote(s)
	}
	return s
}
