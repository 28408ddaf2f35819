package web

import (
	"cmp"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/web/internal/editor"
)

// If a form fails and can't be shown again, as after a deletion or an outage, the error page has what was typed.

// secretFields are the inputs whose values no error page repeats.
var secretFields = []string{"secret", "token", "code", editor.AddressField}

// controlFields are the fields that a page or a button sets, and nobody types.
var controlFields = []string{
	beganField, etagField, seenField, "after", "answered_on", "as", "at", "back", "base", "before", "card_rev", "carried", "choice",
	"column", "confirmed", "digest", "do", "first", "here", "live", "next", "outdated", "overdue", "previewed", "quick", "remove",
	"selection", "shown", "started", "template", previewedAtField, retypeField,
}

// choiceFields are the menus of a bot's form. Like a tick's, their values are not the words that the form shows.
var choiceFields = []string{"kind", "http_method", "route", "may-http", "may-pull"}

// typedLabels has the labels that editor.FieldLabel does not know. A name is cut at its colon.
var typedLabels = map[string]string{"body": "Text", "text": "Your answer", "why": "Reason"}

// unsavedForm is a form that has failed.
type unsavedForm struct {
	Typed []option
	// Action is set if the page offers to send Fields again.
	Action string
	Fields url.Values
}

// unsavedPage adds the request's form to an error page.
func (c *call) unsavedPage(pg *page) *unsavedForm {
	if pg.Template != "error" || c.Method != http.MethodPost || c.ParseForm() != nil {
		return nil
	}
	c.kept.take(c.PostForm)
	unsaved := &unsavedForm{}
	hasSecret := false
	for _, name := range slices.Sorted(maps.Keys(c.PostForm)) {
		value := strings.Join(c.PostForm[name], ", ")
		kind, _, _ := strings.Cut(name, ":")
		switch {
		case strings.Trim(value, ", \r\n") == "", slices.Contains(controlFields, name):
		case slices.Contains(secretFields, name):
			hasSecret = true
		case slices.Contains(choiceFields, name), strings.TrimPrefix(value, ", ") == "on": // a hidden input may precede a tick
		default:
			unsaved.Typed = append(unsaved.Typed, option{Value: value, Text: cmp.Or(typedLabels[kind], editor.FieldLabel(kind))})
		}
	}
	mayPass := pg.Status >= http.StatusInternalServerError || pg.Status == http.StatusTooManyRequests
	if mayPass && !hasSecret {
		unsaved.Action = c.here()
		unsaved.Fields = maps.Clone(c.PostForm)
		unsaved.Fields.Set(keptFrom, c.back())
	}
	if unsaved.Typed == nil && unsaved.Action == "" {
		return nil
	}
	if pg.Status == http.StatusNotFound {
		pg.Title = notSavedTitle
		pg.Data = "What this form belongs to was deleted in the meantime, or you have no access to it."
	}
	return unsaved
}

const notSavedTitle = "Your change was not saved"

// hasProse reports whether the form of a button has a reason or an answer, which a message on the next page would lose.
func (c *call) hasProse() bool {
	for name := range c.PostForm {
		kind, _, _ := strings.Cut(name, ":")
		if slices.Contains([]string{"note", "why", "text"}, kind) && strings.TrimSpace(c.PostForm.Get(name)) != "" {
			return true
		}
	}
	return false
}
