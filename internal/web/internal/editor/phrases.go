package editor

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/model/ruletype"
	"github.com/triggerd/triggerd/internal/rule/phrasebook"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// This file edits `when` as phrases. Each has a line in the sentence, and the field "Extra condition" has the rest.

// phrase is a line of the sentence that stands for a term of `when`.
type phrase struct {
	ID  phrasebook.ID `json:"id"`
	Not bool          `json:"not"`
	// Typed is the list or the number, as the input has it.
	Typed string `json:"typed"`
	// Zone is empty if the phrase follows the trigger's time zone.
	Zone string `json:"zone"`
}

const (
	// phraseField begins the names of a line's controls, and the values of the menu "and…" that add a line.
	phraseField = "phrase."
	notPrefix   = "not-"
	phrasesMax  = 50
	// codeUnfinished marks the fault of a line that the visitor has yet to complete.
	codeUnfinished = "unfinished"
)

// phraseName returns the name of the i-th line's menu.
func phraseName(i int) string { return phraseField + strconv.Itoa(i) }

func (p phrase) row() *phrasebook.Phrase { return phrasebook.Named(p.ID) }

// choice returns the phrase's value in a menu.
func (p phrase) choice() string {
	if p.Not {
		return notPrefix + string(p.ID)
	}
	return string(p.ID)
}

// chosenPhrase is the reverse of choice.
func chosenPhrase(choice string) (p phrase, ok bool) {
	id, not := strings.CutPrefix(choice, notPrefix)
	p = phrase{ID: phrasebook.ID(id), Not: not}
	return p, p.row() != nil
}

// words returns the phrase's clause, with a text in place of its value.
func (p phrase) words(value string) string {
	return strings.Replace(p.row().Clause.Of(p.Not), " {}", value, 1)
}

// openWhen splits the trigger's `when` into phrases and code.
func (d *Draft) openWhen() {
	when := phrasebook.Read(d.When, phrasebook.ScopeOf(&d.SubscriptionSpec))
	d.Code = when.Code
	for _, t := range when.Terms {
		p := phrase{ID: t.ID, Not: t.Not, Typed: strings.Join(t.Values, ", "), Zone: t.Zone}
		switch t.Phrase().Takes {
		case phrasebook.Days:
			p.Typed = strconv.Itoa(t.Days)
		case phrasebook.Lines:
			p.Typed = strconv.Itoa(t.Lines)
		}
		if d.Type().Scheduled() && t.Zone == cmp.Or(d.On.Zone, "UTC") {
			p.Zone = ""
		}
		d.keepWhole(t.Values)
		d.Phrases = append(d.Phrases, p)
	}
	if len(d.Phrases) > phrasesMax {
		d.Phrases = nil
		d.Code = d.When
	}
	d.Written = d.writeWhen()
}

// term returns the term of a line. If the line lacks its value, fault says so.
func (d *Draft) term(p phrase) (t phrasebook.Term, fault *client.Field) {
	row := p.row()
	t = phrasebook.Term{ID: p.ID, Not: p.Not}
	if row.HasZone() {
		t.Zone = cmp.Or(p.Zone, d.Chosen.Zone, "UTC")
	}
	if row.TakesList() {
		t.Values = splitValues(phrasebook.Clean(p.Typed), d.Whole)
	}
	if row.Takes == phrasebook.Patterns || row.TakesWildcards() {
		t.Values = split(phrasebook.Clean(p.Typed), d.Whole, phrasebook.PatternEnd)
	}
	if list := listOf(row); list != "" && d.resolve != nil {
		t.Values = d.resolve(list, t.Values)
	}
	var err error
	switch row.Takes {
	case phrasebook.People:
		t.Values = tracker.ParsePeople(t.Values)
	case phrasebook.Lines:
		t.Lines, err = phrasebook.ParseLines(p.Typed)
	case phrasebook.Days:
		t.Days, err = phrasebook.ParseDays(p.Typed)
	}
	switch blank := strings.TrimSpace(p.Typed) == ""; {
	case row.TakesList() && len(t.Values) == 0, err != nil && blank:
		return t, &client.Field{Code: codeUnfinished, Message: "Complete or remove the condition “" + p.words("…") + "”."}
	case err != nil:
		return t, &client.Field{Message: "The value of “" + p.words("…") + "” " + err.Error() + "."}
	}
	return t, nil
}

func (d *Draft) writeWhen() string {
	when := phrasebook.When{Code: d.Code}
	for _, p := range d.Phrases {
		if t, fault := d.term(p); fault == nil {
			when.Terms = append(when.Terms, t)
		}
	}
	return when.String()
}

// when returns the trigger's `when`. It stays as it was written until the visitor changes its meaning.
func (d *Draft) when() string {
	if source := d.writeWhen(); source != d.Written {
		return source
	}
	return d.When
}

// phrases returns the lines that the sentence has.
func (b *Builder) phrases() []phrase {
	if !b.Type().Allows(ruletype.Conditions) {
		return nil
	}
	return b.Draft.Phrases
}

func (b *Builder) allows(row *phrasebook.Phrase) bool {
	return phrasebook.ScopeAs(b.Type(), &b.Spec).Allows(row)
}

// needsSweep reports whether a phrase is about dates, which a state trigger can only test on a schedule.
func (b *Builder) needsSweep(row *phrasebook.Phrase) bool {
	return row.NeedsClock() && b.Type() == ruletype.State
}

func (b *Builder) offers(row *phrasebook.Phrase) bool {
	if row.Topic == phrasebook.OwnPullTopic && !b.seesPulls() {
		return false
	}
	if !b.Has().HasPhrase(row) || (row.ID == phrasebook.Repository && len(b.Hooks) == 0) {
		return false
	}
	if row.ID == phrasebook.FromRun && b.ByMember { // members have no agents
		return false
	}
	return b.allows(row) || b.needsSweep(row)
}

// phraseMenu returns the phrases of the menu "and…". For a trigger about pull requests, their phrases come first.
func (b *Builder) phraseMenu() []Option {
	var first, rest []Option
	for _, row := range phrasebook.All() {
		listed := row.Listed || row.ListedNot
		if !listed || !b.offers(&row) {
			continue
		}
		p := phrase{ID: row.ID, Not: row.ListedNot}
		entry := Option{phraseField + p.choice(), p.words("…")}
		if row.Topic == phrasebook.OwnPullTopic && b.Spec.On.Cards == trigger.CardsPullRequests {
			first = append(first, entry)
		} else {
			rest = append(rest, entry)
		}
	}
	return append(first, rest...)
}

// variants returns the menu of a line: its phrase and the related ones, each also negated.
func (b *Builder) variants(p phrase) (menu []Option) {
	for _, row := range phrasebook.All() {
		related := row.Topic == p.row().Topic && b.offers(&row)
		if row.ID != p.ID && !related {
			continue
		}
		for _, variant := range []phrase{{ID: row.ID}, {ID: row.ID, Not: true}} {
			menu = append(menu, Option{variant.choice(), variant.words("")})
		}
	}
	return menu
}

var textHints = map[phrasebook.ID]string{phrasebook.Base: "main, release/*", phrasebook.Repository: "owner/name"}

// phraseLines returns the lines for `when`. first is the word that begins the first.
func (b *Builder) phraseLines(first string) (out []line) {
	for i, p := range b.phrases() {
		if b.shortcutSays(p) {
			continue
		}
		name := phraseName(i)
		label := fmt.Sprint("Condition ", i+1)
		parts := []Control{{Name: name, Label: label, Value: p.choice(), Options: b.variants(p)}}
		value := Control{Name: name + ".text", Label: "Value of condition " + strconv.Itoa(i+1), Value: p.Typed}
		switch p.row().Takes {
		case phrasebook.Texts:
			value.Hint = cmp.Or(textHints[p.ID], "what?")
		case phrasebook.Labels:
			value.Hint = "which label?"
			value.List = "labels"
		case phrasebook.People:
			value.Hint = "who?"
			value.List = "people"
		case phrasebook.Patterns:
			value.Hint = "such as docs/**"
		case phrasebook.Lines:
			value.Hint = "how many?"
			value.After = "lines"
		case phrasebook.Days:
			value.Name = name + ".days"
			value.Hint = "how many?"
			value.After = daysAfter(p.Typed)
		}
		if p.row().Takes != phrasebook.Nothing {
			parts = append(parts, value)
		}
		parts[len(parts)-1].Wrong = b.Wrong[name]
		followsSchedule := b.Scheduled() && p.Zone == ""
		if t, _ := b.Draft.term(p); t.Zone != "" && !followsSchedule && !b.needsSweep(p.row()) {
			parts = append(parts, Control{Before: "in", Name: name + ".zone", Label: "Time zone of condition " + strconv.Itoa(i+1), Value: t.Zone, List: "zones"})
		}
		out = append(out, line{Word: "and", Parts: parts, Remove: &Option{pressRemove + strconv.Itoa(i), "Remove condition " + strconv.Itoa(i+1)}})
	}
	if code := b.code(); code != "" {
		out = append(out, line{Word: "and", Code: code})
	}
	if len(out) > 0 {
		out[0].Word = first
	}
	return out
}

// daysAfter returns the unit that follows an input for days, unless the visitor has typed one.
func daysAfter(typed string) string {
	switch n, err := strconv.Atoi(cmp.Or(strings.TrimSpace(typed), "0")); {
	case err != nil:
		return ""
	case n == 1:
		return "day"
	}
	return "days"
}

// code returns the part of `when` that no phrase says.
func (b *Builder) code() string {
	if !b.Type().Allows(ruletype.Conditions) {
		return ""
	}
	return b.Draft.Code
}

// fillPhrases copies the edits of the lines' inputs to the draft.
func (d *Draft) fillPhrases(edited url.Values) {
	for i := range d.Phrases {
		p := &d.Phrases[i]
		for suffix, text := range map[string]*string{".text": &p.Typed, ".days": &p.Typed, ".zone": &p.Zone} {
			if name := phraseField + strconv.Itoa(i) + suffix; edited.Has(name) {
				*text = edited.Get(name)
			}
		}
		p.Zone = strings.TrimSpace(p.Zone)
	}
}

// reshapePhrases applies the lines' menus, and adds the line that the menu "and…" asks for.
func (d *Draft) reshapePhrases(edited url.Values) {
	for i := range d.Phrases {
		if chosen, ok := chosenPhrase(edited.Get(phraseField + strconv.Itoa(i))); ok {
			d.Phrases[i].ID = chosen.ID
			d.Phrases[i].Not = chosen.Not
		}
	}
	choice, adds := strings.CutPrefix(edited.Get("add"), phraseField)
	if added, ok := chosenPhrase(choice); adds && ok && len(d.Phrases) < phrasesMax {
		d.Phrases = append(d.Phrases, added)
	}
}

// phraseFaults returns the lines that are incomplete, or that don't go with the trigger's event. Such a line stays
// and prevents a save, because the trigger would fire for more cards without it.
func (b *Builder) phraseFaults() (wrong []client.Field) {
	opened := b.Draft.On.BoardID
	isNewHere := b.IsNew || (opened != "" && opened != b.Spec.On.BoardID)
	for i, p := range b.phrases() {
		_, fault := b.Draft.term(p)
		switch {
		case b.needsSweep(p.row()):
			fault = &client.Field{Code: codeUnfinished, Message: "Choose the daily check."}
		case p.ID == phrasebook.LabelPrefix && !b.Has().HasPhrase(p.row()) && isNewHere:
			fault = &client.Field{Message: "The condition “" + p.words("…") + "” does not work on this board. Remove it, and choose the labels."}
		case !b.allows(p.row()):
			fault = &client.Field{Message: "The condition “" + p.words("…") + "” does not go with what starts this trigger. Remove it, or choose another start."}
		}
		if fault != nil {
			fault.Field = phraseField + strconv.Itoa(i)
			wrong = append(wrong, *fault)
		}
	}
	return wrong
}

// hasPhrase reports whether the sentence has a phrase, or with not its negation.
func (b *Builder) hasPhrase(id phrasebook.ID, not bool) bool {
	return slices.ContainsFunc(b.phrases(), func(p phrase) bool { return p.ID == id && p.Not == not })
}
