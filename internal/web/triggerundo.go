package web

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/manage/undo"
	"github.com/triggerd/triggerd/internal/model/cardname"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/web/internal/editor"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// undoShown is how many cards each list of the page has.
const undoShown = 100

// previewedAtField has undoPage.PreviewedAt, unless the page says that the undo covers later changes.
const previewedAtField = "previewed_at"

// undoPage is the data of the page that previews an undo, shows its progress, and then its result. Each request of a
// preview makes one step, and the page's form carries the sum so far to the next. The undo itself is a task.
type undoPage struct {
	undo.Summary
	// Cut is set if a list is incomplete.
	Cut bool `json:"cut"`
	// PreviewedAt is when the preview began.
	PreviewedAt time.Time `json:"previewed_at,omitzero"`
	// Overtaken is set if the trigger has changed cards since the previous preview. A busy trigger would do that after
	// each preview, so this one says that the undo covers such changes.
	Overtaken bool `json:"overtaken,omitempty"`

	Name      string       `json:"-"`
	Tenant    string       `json:"-"`
	Typed     string       `json:"-"`
	Refusal   string       `json:"-"`
	Confirmed bool         `json:"-"`
	Options   undo.Options `json:"-"`
	// OnlyCards and OnlyLabel are the restriction, as it was typed.
	OnlyCards string `json:"-"`
	OnlyLabel string `json:"-"`
	// Outdated is set if the visitor has confirmed a form that differs from its preview.
	Outdated bool `json:"-"`
	// Tasks has the undo while it is unfinished.
	Tasks    *taskList `json:"-"`
	triggers titles
}

// undoRow is a card in a list of the page.
type undoRow struct {
	Card, Title string
	Values      []undo.CardValue
}

// TitleOf returns what the page calls a trigger.
func (d *undoPage) TitleOf(name string) string { return d.triggers.of(name) }

// Rows groups values by their cards.
func (d *undoPage) Rows(values []undo.CardValue) (rows []undoRow) {
	for i, v := range values {
		if i == 0 || values[i-1].Card != v.Card {
			rows = append(rows, undoRow{Card: v.Card, Title: d.Titles[v.Card]})
		}
		if v.Trigger != "" {
			v.Why = undo.ChangedSince(d.TitleOf(v.Trigger))
		}
		last := &rows[len(rows)-1]
		last.Values = append(last.Values, v)
	}
	return rows
}

// HasWork reports whether the previewed undo can change anything.
func (d *undoPage) HasWork() bool {
	return d.Paused || d.Cards+d.Comments > 0 || d.Ended != undo.Ended{}
}

// Sentences describes the preview or the result. The template says when the log begins, in the reader's zone.
func (d *undoPage) Sentences(title string) []string {
	summary := d.Summary
	summary.LogBegins = time.Time{}
	if d.Confirmed {
		return summary.Result(title)
	}
	return summary.Plan(title)
}

// Ago says how long ago a time was.
func (*undoPage) Ago(t time.Time) string { return wording.Ago(t) }

// Carried returns the sum so far, for the form.
func (d *undoPage) Carried() (string, error) {
	text, err := json.Marshal(d)
	return string(text), err
}

func (d *undoPage) add(step *undo.Summary) {
	d.Add(step)
	if d.Confirmed {
		d.Restored = nil
	}
	shown := make(map[string]string)
	for _, list := range []*[]undo.CardValue{&d.Restored, &d.Left} {
		rows := d.Rows(*list)
		d.Cut = d.Cut || len(rows) > undoShown
		*list = nil
		for _, row := range rows[:min(len(rows), undoShown)] {
			*list = append(*list, row.Values...)
			shown[row.Card] = row.Title
		}
	}
	d.Cut = d.Cut || len(d.CreatedCards) > undoShown
	d.CreatedCards = d.CreatedCards[:min(len(d.CreatedCards), undoShown)]
	for _, card := range d.CreatedCards {
		shown[card] = d.Titles[card]
	}
	d.Titles = shown
}

// restrict selects cards by a list of their names, and by one label.
func (d *undoPage) restrict(cards, label string) {
	d.Options.Cards = cardname.Split(cards)
	d.OnlyCards = strings.Join(d.Options.Cards, ", ")
	d.OnlyLabel = strings.TrimSpace(label)
	if d.OnlyLabel != "" {
		d.Options.Labels = []string{d.OnlyLabel}
	}
}

// undoForm reads the form, or the address that stands for it.
func (c *call) undoForm() *undoPage {
	d := &undoPage{Name: c.PathValue("name"), Tenant: c.Tenant, Typed: strings.TrimSpace(c.FormValue("since"))}
	d.ForMember = c.isMember()
	d.Options.Reactions = c.FormValue("reactions") != ""
	d.Options.Comment = strings.TrimSpace(strings.ReplaceAll(c.FormValue("comment"), "\r\n", "\n"))
	d.restrict(c.FormValue("cards"), c.FormValue("label"))
	return d
}

// Selection identifies the fields that decide which changes are undone.
func (d *undoPage) Selection() string {
	return textKey(fmt.Sprintf("%q %q %q %t", d.Typed, d.OnlyCards, d.OnlyLabel, d.Options.Reactions))
}

// query returns the form as the query of an address.
func (d *undoPage) query() url.Values {
	query := url.Values{"since": {d.Typed}, "cards": {d.OnlyCards}, "label": {d.OnlyLabel}}
	if d.Options.Reactions {
		query.Set("reactions", "1")
	}
	return query
}

// step makes the next step of the undo, or of its preview.
func (d *undoPage) step(c *call) error {
	request := client.Request{Method: http.MethodPost, Path: c.path("subscriptions", d.Name, "undo"), Body: undo.Request{Since: d.Typed, Options: d.Options}}
	if !d.Confirmed {
		request.Path += "/dry-run"
		request.Reads = true
	}
	if d.Next != "" {
		request.Query = url.Values{"continue": {d.Next}}
	}
	if d.triggers.call == nil {
		d.triggers = c.titles()
	}
	var step undo.Summary
	if _, err := c.api.Do(c.Context(), request, &step); err != nil {
		return err
	}
	d.add(&step)
	return nil
}

// page returns the page after a step, whose error may be the API's rejection of the form.
func (d *undoPage) page(c *call, err error) (*page, error) {
	d.triggers = c.titles()
	out := &page{Template: "undo", Title: "Undo " + d.TitleOf(d.Name), Tab: "triggers", Main: "page narrow", Scripts: []string{"undo.js", "attention.js"}, Data: d}
	switch refused, _ := errors.AsType[*client.Error](err); {
	case err == nil:
	case refused != nil && refused.Status == http.StatusUnprocessableEntity:
		out.Status = refused.Status
		d.Refusal = refusal(refused)
	case refused != nil && refused.Status == http.StatusNotFound:
		out.Status = refused.Status
		d.Refusal = "There is no such trigger, and no deleted one has changed a card in this period."
	default:
		return nil, err
	}
	return out, nil
}

// undo previews an undo, or shows the progress or the result of the one that the address names.
func (p *Pages) undo(c *call) (*page, error) {
	if !c.canEdit() {
		return readOnly(), nil
	}
	d := c.undoForm()
	if id := c.URL.Query().Get("task"); id != "" {
		t, err := p.readTask(c, id)
		if err != nil {
			return nil, err
		}
		if t != nil && t.Undo != nil {
			d.showTask(c, t)
			return d.page(c, nil)
		}
	}
	d.PreviewedAt = p.Store.Now()
	if intact := json.Unmarshal([]byte(cmp.Or(c.PostFormValue("carried"), "{}")), d) == nil; !intact {
		return errorPage(http.StatusBadRequest, "the form is damaged: start the undo again"), nil
	}
	d.Outdated = c.PostFormValue("confirmed") != "" || c.PostFormValue("outdated") != ""
	err := d.step(c)
	if err == nil {
		err = d.checkLabel(c)
	}
	return d.page(c, err)
}

// checkLabel rejects a label that no board has. A label that was removed still selects the cards that have had it.
func (d *undoPage) checkLabel(c *call) error {
	if d.OnlyLabel == "" || d.Next != "" || d.Cards+d.CardsLeft+d.Comments+d.Created > 0 {
		return nil
	}
	boards, err := c.boards()
	if err != nil {
		return err
	}
	labels, err := c.directory(boards, editor.LabelList)
	if err != nil {
		return err
	}
	typed := tracker.Fold(d.OnlyLabel)
	isNamed := func(o editor.Option) bool { // a group may precede the name, and a board may follow it
		return strings.Contains(": "+tracker.Fold(o.Text)+" (", ": "+typed+" (")
	}
	if _, known := labels.ID(d.OnlyLabel); known || !labels.Complete || slices.ContainsFunc(labels.Options(), isNamed) {
		return nil
	}
	return &client.Error{Status: http.StatusUnprocessableEntity, Problem: true, Detail: "there is no label “" + d.OnlyLabel + "”"}
}

// isOvertaken reports whether the trigger has changed selected cards since the form's preview. It previews only that time.
func (c *call) isOvertaken() (bool, error) {
	later := c.undoForm()
	if later.Typed = c.PostForm.Get(previewedAtField); later.Typed == "" {
		return false, nil
	}
	err := later.step(c)
	if isStatus(err, http.StatusNotFound) { // a deleted trigger that has changed nothing since
		return false, nil
	}
	return later.Cards+later.Corrections > 0 || later.Next != "", err
}

func (d *undoPage) showTask(c *call, t *task) {
	d.Confirmed = true
	d.Summary = t.Undo.Summary
	d.Cut = t.Undo.Cut
	d.ForMember = c.isMember()
	if t.Result == "" {
		d.Tasks = &taskList{Items: []*task{t}, Watched: t.Running(), Action: c.to("attention"), CanEdit: true}
	}
}

// MentionOf returns what a sentence calls a trigger.
func (d *undoPage) MentionOf(name string) string {
	if d.ForMember {
		return d.triggers.call.called().Mention(name)
	}
	return d.TitleOf(name)
}

// undoPost starts the undo if the form confirms its own preview. Otherwise it responds with the form's preview.
func (p *Pages) undoPost(c *call) (_ string, err error) {
	d := c.undoForm()
	differs := c.PostForm.Has("selection") && c.PostForm.Get("selection") != d.Selection()
	if c.PostForm.Get("confirmed") == "" || differs || !c.canEdit() {
		c.answer, err = p.undo(c)
		return "", err
	}
	d.Typed = cmp.Or(c.PostForm.Get("previewed"), d.Typed) // an age would have grown since
	if d.Overtaken, err = c.isOvertaken(); err != nil {
		return "", err
	}
	if d.Overtaken {
		c.answer, err = d.page(c, d.step(c))
		return "", err
	}
	d.Confirmed = true
	t := &task{ID: "undo-" + textKey(fmt.Sprint(d.Name, d.ForMember, d.Selection())), Doing: "Undoing " + c.mentionOf(d.Name), Total: 100, Undo: d}
	t.Progress = "0 cards"
	at := c.to("triggers", d.Name, "undo") + "?"
	again := d.query()
	progress := taskAddress(at+again.Encode(), t.ID)
	again.Set("comment", d.Options.Comment)
	t.Again = at + again.Encode()
	finished, err := p.startTask(c, t, undoSome)
	if !finished && err == nil {
		return progress, nil
	}
	c.answer, err = d.page(c, err)
	return "", err
}

// undoSome is a step of an undo.
func undoSome(c *call, t *task) error {
	d := t.Undo
	if err := d.step(c); err != nil {
		return err
	}
	t.Done = d.Percent
	t.Progress = wording.Plural(d.Cards, "card")
	if d.Next == "" {
		t.Result = d.Result(d.TitleOf(d.Name))[0]
	}
	return nil
}

// undid says what a person's undo did with a card.
func undid(e *ops.TimelineEntry, column func(id string) strong) phrase {
	return phrase{"undid ", strong(e.Action.Undoes), ": ", acted(e, column)}
}
