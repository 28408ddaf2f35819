package web

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"html/template"
	"strconv"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/internal/web/internal/editor"
	"github.com/triggerd/triggerd/internal/web/manual"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// funcs are the functions of the templates.
var funcs = template.FuncMap{
	"stamp": stamp, "recipes": recipes, "coded": coded, "message": func(text string) template.HTML { return flowing(message(text)) },
	"usagesum": wording.UsageSum, "capital": wording.Capital,
	"question": func(e api.Effect) string { return e.Row().Question() }, "deferred": func(e api.Effect) bool { return e.Row().Deferred() },
	"awaitsbase": func(e api.Effect) bool { return e.Row().AwaitsBase() },
	"unchanged":  unchanged, "readfirst": readFirst,
	"resultname": resultName, "cardlinks": cardLinks, "linked": func(text string) template.HTML { return linked(text).html() },
	"asset": asset, "page": pageURL, "icon": icon, "avatar": avatar, "label": labelTag, "robot": robot, "slots": slots, "days": days,
	"at": at, "since": since, "took": wording.Span, "state": stateOf,
	"dict": dict, "list": func(v ...any) []any { return v }, "add": func(a, b int) int { return a + b },
	"count": wording.Plural, "action": func(a trigger.Action) string { return wording.Actions[a].Label }, "field": field, "join": strings.Join,
	"short": trigger.ShortID, "cardnumber": cardNumber, "who": who, "latest": latest, "tookof": tookOf, "leftout": leftOut, "memberleftout": memberLeftOut, "verdict": verdict,
	"waits": waitWords, "timer": func(e api.Effect) bool { return isTimer(&e) }, "actor": func(e api.Effect) string { return runOf(&e) },
	"manual": manual.Address, "fieldsection": editor.FieldSection, "troublesection": troubleSection, "connectionheading": connectionHeading,
}

// dict makes a map of keys and values, for templates that take several.
func dict(kv ...any) (map[string]any, error) {
	m := make(map[string]any, len(kv)/2)
	for i := 0; i+1 < len(kv); i += 2 {
		key, ok := kv[i].(string)
		if !ok {
			return nil, errors.New("dict: keys are strings")
		}
		m[key] = kv[i+1]
	}
	return m, nil
}

// coded shows the `quoted` parts of a message as code.
func coded(text string) template.HTML {
	var out phrase
	for i, part := range strings.Split(text, "`") {
		if i%2 == 1 {
			out = append(out, template.HTML("<code>"), part, template.HTML("</code>")) // never cut: it may be a command
		} else {
			out = append(out, timed(part))
		}
	}
	return out.html()
}

// timestamp matches a time as the API writes it.
var timestamp = lazyregexp.MustCompile(`\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)`)

// timed shows the times in a message as people say them.
func timed(text string) (out phrase) {
	from := 0
	for _, found := range timestamp.FindAllStringIndex(text, -1) {
		if t, err := time.Parse(time.RFC3339, text[found[0]:found[1]]); err == nil {
			out = append(out, text[from:found[0]], at(t))
			from = found[1]
		}
	}
	return append(out, text[from:])
}

// icon draws a symbol of the sprite. Its name comes from templates and constants alone.
func icon(name string) template.HTML {
	return template.HTML(`<svg class="i" aria-hidden="true"><use href="#i-` + template.HTMLEscapeString(name) + `"/></svg>`) //nolint:gosec // escaped
}

// robot draws a bot: five by five squares, mirrored, made of the name. So no picture is loaded from elsewhere.
func robot(name string) template.HTML {
	h := sha256.Sum256([]byte("t:" + name))
	var d strings.Builder
	for y := range 5 {
		for x := range 3 {
			if h[y*3+x]%2 == 0 {
				continue
			}
			fmt.Fprintf(&d, "M%d %dh1v1h-1z", x+1, y+1)
			if x < 2 {
				fmt.Fprintf(&d, "M%d %dh1v1h-1z", 5-x, y+1)
			}
		}
	}
	text := template.HTMLEscapeString(name)
	return template.HTML(`<svg class="who bot" viewBox="0 0 7 7" role="img" aria-label="` + text + `"><title>` + text + `</title><path d="` + d.String() + `"/></svg>`) //nolint:gosec // escaped
}

// at writes a time of the past or future as people say it. The script puts it into the reader's
// zone; without a script it is UTC.
func at(t any) template.HTML {
	when := timeOf(t)
	if when.IsZero() {
		return ""
	}
	when = when.UTC()
	return template.HTML(`<time datetime="` + when.Format(time.RFC3339) + `">` + clock(when, time.Now().UTC()) + ` UTC</time>`) //nolint:gosec // digits
}

// clock says when t was, seen from now: 14:20, Fri 14:20, 3 Nov, 3 Nov 2025. app.js does the same.
func clock(t, now time.Time) string {
	day := func(t time.Time) time.Time { return time.Date(t.Year(), t.Month(), t.Day(), 0, 0, 0, 0, time.UTC) }
	switch days := day(now).Sub(day(t)).Hours() / 24; {
	case days == 0:
		return t.Format("15:04")
	case days > -7 && days < 7:
		return t.Format("Mon 15:04")
	case t.Year() == now.Year():
		return t.Format("2 Jan")
	}
	return t.Format("2 Jan 2006")
}

// since says how long ago something was. The script keeps it right.
func since(t any) template.HTML {
	when := timeOf(t)
	if when.IsZero() {
		return ""
	}
	return template.HTML(`<time data-since datetime="` + when.UTC().Format(time.RFC3339) + `">` + wording.Span(time.Since(when)) + `</time>`) //nolint:gosec // digits
}

func timeOf(t any) time.Time {
	switch t := t.(type) {
	case time.Time:
		return t
	case *time.Time:
		if t != nil {
			return *t
		}
	}
	return time.Time{}
}

// atLeast writes a number that may be larger: 500+.
func atLeast(n int, more bool) string {
	if more && n > 0 {
		return strconv.Itoa(n) + "+"
	}
	return strconv.Itoa(n)
}

// slots shows how many of a few run, as blocks and as words.
func slots(used, limit int) template.HTML {
	var b strings.Builder
	n := min(limit, 16)
	for i := range n {
		class := ""
		if i < used {
			class = ` class="on"`
		}
		fmt.Fprintf(&b, `<path%s d="M%d 1h5v8h-5z"/>`, class, i*7)
	}
	return template.HTML(fmt.Sprintf(`<span class="slots"><svg width="%d" height="10" aria-hidden="true">%s</svg> %d of %d</span>`, n*7, b.String(), used, limit)) //nolint:gosec // numbers
}

// days draws a bar for each day; what failed of them is drawn in front.
func days(all, failed []int) template.HTML {
	var b, words strings.Builder
	top := 1
	for _, n := range all {
		top = max(top, n)
	}
	bar := func(i, n int, class string) {
		height := 0.5 // of a day without any
		if n > 0 {
			height = max(float64(n)/float64(top)*18, 2) + 0.5
		}
		fmt.Fprintf(&b, `<path%s d="M%d 20v-%.1fh8V20z"/>`, class, i*11, height)
	}
	for i, n := range all {
		bar(i, n, "")
		if i < len(failed) && failed[i] > 0 {
			bar(i, failed[i], ` class="bad"`)
		}
		fmt.Fprintf(&words, " %d", n)
	}
	return template.HTML(fmt.Sprintf(`<svg class="days" viewBox="0 0 %d 20" role="img" aria-label="By day:%s">%s</svg>`, len(all)*11-3, words.String(), b.String())) //nolint:gosec // numbers
}

// input is an input of a form, for the template "field".
type input struct {
	Name, Label, Value, Error string
	// These may be set by their names in field.
	Type, Placeholder, Hint, List string
	Required, Focused             bool
}

// field describes an input of a form. The name is that of the API's field. options are pairs:
// "value", the value before the visitor changed it, "type", "placeholder", "hint", "list", "required".
func field(form form, name, label string, options ...string) input {
	f := input{Name: name, Label: label, Error: form.Errors[name], Type: "text"}
	for i := 0; i+1 < len(options); i += 2 {
		switch text := options[i+1]; options[i] {
		case "value":
			f.Value = text
		case "type":
			f.Type = text
		case "placeholder":
			f.Placeholder = text
		case "hint":
			f.Hint = text
		case "list":
			f.List = text
		case "required":
			f.Required = true
		case "focused": // a rejected form focuses its first error instead
			f.Focused = len(form.Errors) == 0
		}
	}
	if form.Values.Has(name) && f.Type != "password" {
		f.Value = form.Values.Get(name)
	}
	return f
}

func isStatus(err error, status int) bool {
	refused, ok := errors.AsType[*client.Error](err)
	return ok && refused.Status == status
}
