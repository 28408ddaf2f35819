package words

import (
	"cmp"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/model/display"
	"github.com/triggerd/triggerd/internal/rule/phrasebook"
	"github.com/triggerd/triggerd/internal/rule/wording"
)

// Expression returns words for a `when` that has only phrases; "" for any other.
func Expression(source string) string {
	when := phrasebook.Read(source, phrasebook.Everything)
	if when.Code != "" {
		return ""
	}
	return join(each(when.Terms, func(t phrasebook.Term) Phrase { return termWords(t, t.Phrase().Clause) }), "and").String()
}

// when returns the trigger's `when` as phrases and code.
func (r *Rule) when() phrasebook.When {
	return phrasebook.Read(r.spec.When, phrasebook.ScopeOf(r.spec))
}

// expression says what `when` requires: "it is overdue and nobody is assigned".
func (r *Rule) expression(string) Phrase {
	when := r.when()
	said := each(when.Terms, func(t phrasebook.Term) Phrase { return r.term(t, t.Phrase().Clause) })
	if when.Code != "" {
		said = append(said, say("{} is true", code(when.Code)))
	}
	return join(said, "and")
}

// whenCondition is the condition of `when`. A public text has neither its code nor the values of its phrases.
func (r *Rule) whenCondition([]string) Phrase {
	when := r.when()
	hasValues := slices.ContainsFunc(when.Terms, func(t phrasebook.Term) bool { return len(t.Values) > 0 })
	public := when.Code == "" && !hasValues
	if public || (r.names.Private && Expression(r.spec.When) != "") {
		return r.expression(r.spec.When)
	}
	return plain("its extra condition is true")
}

// whenAttributes follow the subject of a caption: "without an assignee". ok is false if `when` has code.
func (r *Rule) whenAttributes() (said []Phrase, ok bool) {
	when := r.when()
	return each(when.Terms, func(t phrasebook.Term) Phrase { return r.term(t, t.Phrase().Attribute) }), when.Code == ""
}

// hasDeletedLabel replaces the clause for a label that has no name any more.
var hasDeletedLabel = phrasebook.Words{Is: "it has {}", IsNot: "it does not have {}"}

// term is termWords with the term's time zone, unless the trigger's schedule names the same.
func (r *Rule) term(t phrasebook.Term, words phrasebook.Words) Phrase {
	switch t.Phrase().Takes {
	case phrasebook.Labels:
		t.Values = r.shown.GroupedLabels(t.Values)
		if display.LabelNoun(t.Values...) == "" && words == phrasebook.Named(phrasebook.Label).Clause {
			words = hasDeletedLabel
		}
	case phrasebook.People:
		t.Values = r.shown.People(t.Values)
	}
	sameZone := r.Type.Scheduled() && t.Zone == cmp.Or(r.spec.On.Zone, "UTC")
	if t.Zone == "" || sameZone {
		return termWords(t, words)
	}
	return say("{} ({} time)", termWords(t, words), plain(zoneName(t.Zone)))
}

// nearDays has shorter words for the ends of some phrases.
var nearDays = strings.NewReplacer("in exactly 0 days", "today", "within 0 days", "today", "in exactly 1 day", "tomorrow")

// termWords puts a term's value into the words of its phrase.
func termWords(t phrasebook.Term, words phrasebook.Words) Phrase {
	pattern := words.Of(t.Not)
	value := func(text string) Phrase { return plain("“" + text + "”") }
	switch t.Phrase().Takes {
	case phrasebook.Nothing:
		return plain(pattern)
	case phrasebook.Days:
		return plain(nearDays.Replace(say(pattern, plain(wording.Plural(t.Days, "day"))).String()))
	case phrasebook.Lines:
		return say(pattern, plain(wording.Plural(t.Lines, "line")))
	case phrasebook.Patterns:
		value = code
	case phrasebook.Labels:
		value = func(text string) Phrase { return Phrase{{Label, text}} }
	case phrasebook.People:
		value = strong
	}
	return say(pattern, join(each(t.Values, value), "or"))
}
