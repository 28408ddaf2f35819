package web

import (
	"cmp"
	"fmt"
	"html/template"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// verdict says what a card would start in a column, in the menu "Move to…" and while it is dragged.
// p is nil if that is not known.
func verdict(p *ops.Preview, here bool) template.HTML {
	span := func(class string, words ...any) template.HTML {
		return `<span class="` + template.HTML(class) + `">` + phrase(words).html() + `</span>` //nolint:gosec // a constant
	}
	switch {
	case here:
		return span("none", "Current column")
	case p == nil:
		return span("none")
	case len(p.Starts) > 0:
		return span("fires", endVerdict(p.Ends, ". "), startVerdict(p.Starts))
	case len(p.Waits) > 0:
		class, words := waitVerdict(&p.Waits[0])
		return span(class, endVerdict(p.Ends, ". "), words)
	case len(p.Ends) > 0:
		return span("fires", endVerdict(p.Ends, ""))
	case len(p.Lacks) > 0:
		switch c := &p.Lacks[0].Condition; {
		case len(c.Lacks) == 1:
			return span("none", "Nothing starts: it has no ", label{text: c.Lacks[0]})
		case strings.HasPrefix(c.Name, "if."):
			return span("none", "Nothing starts: "+c.Short)
		}
	}
	return span("none", "Nothing starts")
}

// endVerdict says which launches a change cancels or stops, followed by a separator; "" if none.
func endVerdict(ends []ops.Ending, separator string) string {
	var parts []string
	for _, e := range ends {
		part := "cancels the launch of " + e.Bot
		switch {
		case e.Stops:
			part = "stops the run of " + cmp.Or(e.Bot, e.Title, e.Subscription)
		case e.Bot == "":
			part = "cancels " + cmp.Or(e.Title, e.Subscription)
		}
		if !slices.Contains(parts, part) {
			parts = append(parts, part)
		}
	}
	if len(parts) == 0 {
		return ""
	}
	return wording.Capital(strings.Join(parts, " and ")) + separator
}

// startsWords says what triggers would do: "launches coder, and will add the label stale".
func startsWords(list ...ops.Foreseen) string {
	var bots []phrase
	var parts []string
	for _, f := range list {
		if f.Does == "" {
			bots = append(bots, phrase{f.Bot})
		} else {
			parts = append(parts, "will "+f.Does)
		}
	}
	if len(bots) > 0 {
		parts = append([]string{"launches " + join(bots, "and").text()}, parts...)
	}
	return strings.Join(parts, ", and ")
}

// startVerdict says which bots start immediately, and which labels they consume.
func startVerdict(starts []ops.Foreseen) phrase {
	var spends []string
	for _, f := range starts {
		spends = append(spends, f.Spends...)
	}
	words := phrase{wording.Capital(startsWords(starts...))}
	if len(spends) > 0 {
		words = append(words, ", consumes ", join(each(spends, spentLabel), "and"))
	}
	return words
}

// waitVerdict says what becomes of a launch that does not begin immediately.
func waitVerdict(f *ops.Foreseen) (class string, words phrase) {
	why := timed(wording.Plain(cmp.Or(f.Wait, string(f.Why)), wording.Entry{Text: f.Short}).Text)
	switch {
	case f.Why == ops.AnswerApproval:
		return "fires", phrase{wording.Capital(startsWords(*f)) + " after approval"}
	case f.Place > 0:
		return "fires", phrase{fmt.Sprintf("%s when a slot is free, number %d in line", wording.Capital(startsWords(*f)), f.Place)}
	case f.Why == ops.AnswerWaits, f.Why == ops.AnswerNotDue, f.Why == ops.AnswerBlocked:
		return "fires", phrase{wording.Capital(startsWords(*f)) + " later: ", why}
	case f.Why == ops.AnswerHeldByPause, f.Why == ops.AnswerHeldByGuard, f.Why == ops.AnswerLaunchesPaused:
		return "state held", phrase{icon("held"), " " + cmp.Or(f.Title, f.Subscription) + " would wait: ", why}
	}
	return "none", phrase{"Nothing starts: ", why}
}

// spentLabel shows a label that a launch takes off the card.
func spentLabel(l string) template.HTML {
	return template.HTML(`<s class="label">` + template.HTMLEscapeString(l) + `</s>`) //nolint:gosec // escaped
}
