package policies

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// facts describe an issue: its labels, its assignees after an @, and the constants below. No value is false.
type facts map[string]bool

const (
	closed = "closed"
	// dropped is closed as not planned. Such an issue is also closed.
	dropped = "dropped"
	review  = "review"
	// pull is an open pull request.
	pull = "pull"
)

var columnFacts = map[string][]string{"review": {review}, "done": {closed}, "dropped": {closed, dropped}}

func factsOf(column string, labels, assignees []string) facts {
	f := facts{}
	for _, fact := range slices.Concat(columnFacts[column], labels) {
		f[fact] = true
	}
	for _, login := range assignees {
		f["@"+login] = true
	}
	return f
}

// column returns where a piece moves the issue; "" if it does not.
func (p piece) column() string {
	if p.remove == closed {
		return "todo"
	}
	return map[string]string{closed: "done", review: "review"}[p.add]
}

func (f facts) unchangedBy(p piece) bool {
	return f[p.add] || (p.remove != "" && !f[p.remove])
}

func (f facts) with(p piece) facts {
	next := maps.Clone(f)
	if p.column() != "" {
		delete(next, closed)
		delete(next, dropped)
		delete(next, review)
	}
	delete(next, p.remove)
	if p.add != "" {
		next[p.add] = true
	}
	return next
}

// taking returns f with another's values for some facts.
func (f facts) taking(other facts, names []string) facts {
	next := maps.Clone(f)
	for _, name := range names {
		if delete(next, name); other[name] {
			next[name] = true
		}
	}
	return next
}

// differences returns the facts that only one of the two has.
func (f facts) differences(other facts) []string {
	all := slices.Concat(slices.Sorted(maps.Keys(f)), slices.Sorted(maps.Keys(other)))
	return slices.DeleteFunc(all, func(name string) bool { return f[name] == other[name] })
}

func (f facts) String() string { return "[" + strings.Join(slices.Sorted(maps.Keys(f)), ", ") + "]" }

// moment is a person's request, or an action that changed the card. Times count from the scene's start.
type moment struct {
	at time.Duration
	// by is a person, or the trigger of an action.
	by               string
	action, byAuthor bool
	// text is that of a comment. No two comments have the same.
	verb, text string
	// before and after are the issue for a person's request, and the card for an action.
	before, after facts
	// delivered is when the request's webhook reached triggerd, if a courier has carried it.
	delivered time.Duration
	// arrived is when triggerd stored a comment.
	arrived time.Duration
	// seq is that of the event, unless the moment is a request.
	seq int64
	// cause is that of an action.
	cause cause
	// row is the id of an action's row.
	row string
	// fromColumn and toColumn are the card's, unless the moment is a request.
	fromColumn, toColumn string
	// midEdit is set if the next piece of the same edit changes a fact.
	midEdit bool
}

func (m *moment) changed() []string { return m.before.differences(m.after) }

// firing is a trigger's row that has acted or launched, or is held.
type firing struct {
	trigger, row      string
	at                time.Duration
	held, moveSkipped bool
	cause
}

// cause is the event that has fired a trigger.
type cause struct {
	seq      int64
	storedAt time.Duration
	// text is set for a comment.
	text string
}

// history is what has happened to one issue.
type history struct {
	bounds
	// number is the issue's.
	number   int
	moments  []moment // by time
	firings  []firing
	launches []launch
	// outdated are the rows whose conditions had ended when it was their turn.
	outdated []firing
	// learned is what triggerd made of people's requests. The first is the card's creation.
	learned []moment
	// broken describes the rows that have failed or were cut.
	broken []string

	// The rest is from the end of the scene.
	end                         time.Duration
	issue, card                 facts
	issueReady, cardReady       bool
	issueComments, cardComments []string
}

// span is a time during which the issue did not change.
type span struct {
	from, to          time.Duration
	issue             facts
	midEdit, byAction bool
}

// spans returns the issue after each moment. An action counts from when it changed the card.
func (h *history) spans() (spans []span) {
	now := span{to: h.end}
	for i, m := range h.moments {
		if i > 0 {
			spans[i-1].to = m.at
		}
		now.from = m.at
		now.byAction = m.action
		if m.action {
			now.issue = now.issue.taking(m.after, h.written(&m))
		} else {
			now.issue = m.after.taking(now.issue, h.beingWritten(m.at)).taking(m.after, m.changed())
			now.midEdit = m.midEdit
		}
		spans = append(spans, now)
	}
	return spans
}

// written returns the facts that an action has changed on the issue. Its move yields to a person's earlier move of
// which triggerd learns only afterwards.
func (h *history) written(action *moment) []string {
	personMoved := func(from, to time.Duration) bool {
		return slices.ContainsFunc(changesOf(closed, h.between(from, to)), func(m moment) bool { return !m.action })
	}
	yielded := personMoved(action.at-h.lag, action.at) && slices.ContainsFunc(h.learned, func(e moment) bool {
		movedBack := e.seq > action.seq && e.before[closed] == action.after[closed] && e.after[closed] == action.before[closed]
		return movedBack && !personMoved(action.at, e.at)
	})
	countException("yieldedMove", &yielded)
	return slices.DeleteFunc(action.changed(), func(fact string) bool { return yielded && (fact == closed || fact == dropped) })
}

// beingWritten returns the facts that actions have just changed on the card, and maybe not yet on the issue.
func (h *history) beingWritten(at time.Duration) (names []string) {
	for _, m := range h.between(at-h.write, at) {
		if m.action {
			names = append(names, m.changed()...)
		}
	}
	return names
}

// period is a longest time during which a condition kept its value.
type period struct {
	from, to time.Duration
	holds    bool
	// midEdit is set if a piece of an edit began the period, and it ended within that edit.
	midEdit bool
}

func (h *history) periods(c condition) (periods []period) {
	for _, s := range h.spans() {
		if n := len(periods) - 1; n >= 0 && periods[n].holds == c(s.issue) {
			periods[n].to = s.to
			periods[n].midEdit = periods[n].midEdit && s.midEdit
		} else {
			periods = append(periods, period{s.from, s.to, c(s.issue), s.midEdit && !s.byAction})
		}
	}
	return periods
}

// occasions returns the periods in which a condition held, by their start. They include the instants at which an
// action made it true only on the card, which lacked a person's latest change.
func (h *history) occasions(c condition) []period {
	all := slices.DeleteFunc(h.periods(c), func(p period) bool { return !p.holds })
	for _, m := range h.moments {
		listed := slices.ContainsFunc(all, func(p period) bool { return p.from == m.at })
		if m.action && !c(m.before) && c(m.after) && excepts("trueOnlyOnCard", !listed) {
			all = append(all, period{from: m.at, to: m.at, holds: true})
		}
	}
	slices.SortFunc(all, func(a, b period) int { return cmp.Compare(a.from, b.from) })
	return all
}

// between returns the moments from one time to another, inclusive.
func (h *history) between(from, to time.Duration) []moment {
	return slices.DeleteFunc(slices.Clone(h.moments), func(m moment) bool { return m.at < from || m.at > to })
}

// requests is between without the actions.
func (h *history) requests(from, to time.Duration) []moment {
	return slices.DeleteFunc(h.between(from, to), func(m moment) bool { return m.action })
}

// nextReading returns the first request from a time on, or else the scene's end. Its before was read from the tracker.
func (h *history) nextReading(from time.Duration) moment {
	return append(h.requests(from, h.end), moment{at: h.end, before: h.issue})[0]
}

func (h *history) firingsOf(trigger string) []firing {
	return slices.DeleteFunc(slices.Clone(h.firings), func(f firing) bool { return f.trigger != trigger })
}

func byTime(a, b moment) int { return cmp.Compare(a.at, b.at) }

func (h *history) String() string {
	var text strings.Builder
	for _, m := range slices.SortedStableFunc(slices.Values(slices.Concat(h.moments, h.learned)), byTime) {
		words := []string{m.verb, m.text}
		for _, fact := range m.changed() {
			words = append(words, map[bool]string{true: "+", false: "-"}[m.after[fact]]+fact)
		}
		if m.delivered > m.at+transit {
			words = append(words, fmt.Sprintf("(delivered at %.2fs)", m.delivered.Seconds()))
		}
		if m.action {
			m.by = "  trigger " + m.by
		}
		fmt.Fprintf(&text, "  %7.2fs %s: %s\n", m.at.Seconds(), m.by, strings.TrimSpace(strings.Join(words, " ")))
	}
	return text.String()
}
