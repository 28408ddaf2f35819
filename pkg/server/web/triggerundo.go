package web

import (
	"cmp"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"strings"

	"github.com/triggerd/triggerd/internal/service/client"
	"github.com/triggerd/triggerd/internal/text/cardname"
	"github.com/triggerd/triggerd/internal/undo"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// undoShown is how many cards each list of the page has.
const undoShown = 100

// undoPage is the data of the page that previews an undo, shows its progress, and then its result. Each request makes
// one step, and the page's form carries the sum so far to the next.
type undoPage struct {
	undo.Summary
	// Cut is set if a list is incomplete.
	Cut bool `json:"cut"`

	Name      string       `json:"-"`
	Tenant    string       `json:"-"`
	Typed     string       `json:"-"`
	Refusal   string       `json:"-"`
	Confirmed bool         `json:"-"`
	Options   undo.Options `json:"-"`
	// OnlyCards and OnlyLabel are the restriction, as it was typed.
	OnlyCards string `json:"-"`
	OnlyLabel string `json:"-"`
	triggers  titles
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

func (p *Pages) undoStep(c *call) (*page, error) {
	if !c.canEdit() {
		return readOnly(), nil
	}
	d := &undoPage{Name: c.PathValue("name"), Typed: strings.TrimSpace(c.FormValue("since")), Confirmed: c.PostFormValue("confirmed") != ""}
	d.Options.Reactions = c.FormValue("reactions") != ""
	d.Options.Comment = strings.TrimSpace(strings.ReplaceAll(c.PostFormValue("comment"), "\r\n", "\n"))
	d.restrict(c.FormValue("cards"), c.FormValue("label"))
	since := d.Typed
	if previewed := c.PostFormValue("previewed"); d.Confirmed && previewed != "" {
		since = previewed
	}
	if intact := json.Unmarshal([]byte(cmp.Or(c.PostFormValue("carried"), "{}")), d) == nil; !intact {
		return errorPage(http.StatusBadRequest, "the form is damaged: start the undo again"), nil
	}
	request := client.Request{Method: http.MethodPost, Path: c.path("subscriptions", d.Name, "undo"), Body: undo.Request{Since: since, Options: d.Options}}
	if !d.Confirmed {
		request.Path += "/dry-run"
		request.Reads = true
	}
	if d.Next != "" {
		request.Query = url.Values{"continue": {d.Next}}
	}
	d.Tenant = c.Tenant
	d.ForMember = c.isMember()
	d.triggers = c.titles()
	out := &page{Template: "undo", Title: "Undo " + d.TitleOf(d.Name), Tab: "triggers", Main: "page narrow", Scripts: []string{"undo.js"}, Data: d}
	var step undo.Summary
	_, err := c.api.Do(c.Context(), request, &step)
	switch refused, _ := errors.AsType[*client.Error](err); {
	case err == nil:
		d.add(&step)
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

// MentionOf returns what a sentence calls a trigger.
func (d *undoPage) MentionOf(name string) string {
	if d.ForMember {
		return d.triggers.call.called().Mention(name)
	}
	return d.TitleOf(name)
}

// undoPost responds with the next page itself, because that carries the progress.
func (p *Pages) undoPost(c *call) (_ string, err error) {
	c.answer, err = p.undoStep(c)
	return "", err
}

// undid says what a person's undo did with a card.
func undid(e *ops.TimelineEntry, column func(id string) strong) phrase {
	return phrase{"undid ", strong(e.Action.Undoes), ": ", acted(e, column)}
}
