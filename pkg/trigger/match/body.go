package match

import (
	"errors"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/text/exprtext"
	"github.com/triggerd/triggerd/internal/text/marker"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// bodyKinds are the kinds of events that carry their card's body.
var bodyKinds = []tracker.Kind{tracker.KindCreated, tracker.KindEdited, trigger.KindScheduleDue}

// errNoBody fails a `when`. An unknown body must not count as empty, or a negated condition would fire.
var errNoBody = errors.New("the event has no card.body, because it is no creation or edit, or an earlier version recorded it")

// needsBody reports whether the subscription's `when` reads card.body, so that its events need tracker.BoardEvent.Body.
func (m *Matcher) needsBody() bool { return m.when != nil && m.when.body }

// checkBody rejects card.body in `when` unless all of the subscription's events carry it.
func (f *faults) checkBody(s *trigger.Subscription, when *expression) {
	if when == nil || !when.body {
		return
	}
	lacksBody := func(k tracker.Kind) bool { return !slices.Contains(bodyKinds, k) }
	if !FiresOnEvent(s) || slices.ContainsFunc(KindsOf(s), lacksBody) {
		f.add("when", "card.body can be used only with on.kinds %s and %s, or with a schedule over cards: "+
			"let such a trigger add a label, and require that label here", tracker.KindCreated, tracker.KindEdited)
	}
}

// conditionBody returns card.body for `when`.
func conditionBody(target any) (any, error) {
	card, ok := target.(*cardFacts)
	if !ok || card.event.Body == nil {
		return nil, errNoBody
	}
	return withLineEnds(unmarked(card.reads.charge(*card.event.Body)), card.seesCR), nil
}

// unmarked returns a body without the hidden line of create.issue. The card keeps that line, because its text is
// compared with the issue's.
func unmarked(body string) string {
	text, _ := marker.CutFromIssue(body)
	return text
}

func hasConditionBody(target any) bool {
	body, err := conditionBody(target)
	return err == nil && body != ""
}

// withLineEnds returns a body or a comment for an expression. Browsers send CRLF, and other clients LF.
func withLineEnds(text string, asWritten bool) string {
	if asWritten {
		return text
	}
	return strings.ReplaceAll(text, "\r\n", "\n")
}

// mentionsCR reports whether one of an expression's strings has a carriage return, or the pattern for one.
func mentionsCR(source string) bool {
	return slices.ContainsFunc(exprtext.Scan(source), func(t exprtext.Token) bool {
		return t.Kind == exprtext.String && (strings.Contains(t.Value(), "\r") || strings.Contains(t.Value(), `\r`))
	})
}
