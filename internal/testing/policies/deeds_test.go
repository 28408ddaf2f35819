package policies

import (
	"cmp"
	"maps"
	"slices"
	"strings"
)

// deed is the model of what a trigger does when it fires.
type deed struct {
	// add and remove have labels, and assignees after an @.
	add, remove []string
	// rota has assignees, of whom the issue's number selects one.
	rota []string
	move string
	// comment is a part of the comment that no other comment has.
	comment string
	// bot gets a launch whose body contains message.
	bot, message string
	// holdsOutsiders is set if an outsider's event or text may hold the firing.
	holdsOutsiders bool
	// holdsAfterEdit is set for outsiders: ignore, which holds an action only if an outsider has edited the text.
	holdsAfterEdit bool
}

// on returns the facts of an issue after the deed.
func (d deed) on(before facts, number int) facts {
	after := maps.Clone(before)
	for _, fact := range d.remove {
		delete(after, fact)
	}
	for _, fact := range d.add {
		after[fact] = true
	}
	if len(d.rota) > 0 {
		after[d.rota[number*618%1000*len(d.rota)/1000]] = true
	}
	if d.move == "" {
		return after
	}
	return after.taking(factsOf(d.move, nil, nil), []string{closed, dropped, review})
}

// checkDeeds compares what each trigger has done with its model.
func (o *oracle) checkDeeds(deeds map[string]deed) {
	for _, m := range o.moments {
		_, modelled := deeds[m.by]
		o.expect(modelled || !m.action || o.withdrawsAnsweredWarning(&m), "a trigger without a model acted", "%q at %s", m.by, m.at)
	}
	for name, d := range deeds {
		for _, f := range o.firingsOf(name) {
			isEdit := func(m moment) bool { return m.by == outsider && m.verb == retitles && m.at <= f.at }
			holds := d.holdsOutsiders || (d.holdsAfterEdit && slices.ContainsFunc(o.moments, isEdit))
			mayBeHeld := holds && excepts("heldForOutsider", f.held)
			o.expect(!f.held || mayBeHeld, name+" was held", "at %s", f.at)
		}
		done := slices.DeleteFunc(o.firingsOf(name), func(f firing) bool { return f.held })
		for _, f := range done {
			o.checkDeed(f, d)
		}
		o.checkComments(name, d, len(done))
		o.checkLaunches(name, d, len(done))
	}
}

// checkDeed expects a firing to make its change and no other, first on the card and then on the tracker.
func (o *oracle) checkDeed(f firing, d deed) {
	if d.move != "" {
		countException("skippedMove", &f.moveSkipped)
	}
	if f.moveSkipped {
		o.expect(o.movedSince(f), f.trigger+" skipped its move without a reason", "at %s", f.at)
		d.move = ""
	}
	actions := slices.DeleteFunc(slices.Clone(o.moments), func(m moment) bool { return m.row != f.row })
	o.expect(len(actions) <= 1, f.trigger+" acted twice", "at %s", f.at)
	if len(actions) == 0 {
		o.expect(o.hadNothingToDo(f, d), f.trigger+" did nothing", "at %s", f.at)
		return
	}
	action := actions[0]
	want := o.expected(f, d, action.before, action.after)
	column := cmp.Or(d.move, action.fromColumn)
	o.expect(maps.Equal(action.after, want), f.trigger+" made a wrong change", "at %s: want %s, got %s", action.at, want, action.after)
	o.expect(action.toColumn == column, f.trigger+" left the card in a wrong column", "at %s: want %s, got %s", action.at, column, action.toColumn)
	o.checkWritten(&action, want)
}

// movedSince reports whether a person has moved the card after a firing's cause, or an action has finished the card.
func (o *oracle) movedSince(f firing) bool {
	return slices.ContainsFunc(o.between(f.storedAt-o.lag, f.at), func(m moment) bool {
		moves := m.before[closed] != m.after[closed] || m.before[review] != m.after[review]
		return moves && (!m.action || m.after[closed])
	})
}

// hadNothingToDo reports whether the card had a deed's result at some time between a firing's cause and its end.
func (o *oracle) hadNothingToDo(f firing, d deed) bool {
	return slices.ContainsFunc(slices.Concat(o.moments, o.learned), func(e moment) bool {
		meanwhile := e.seq >= f.seq && e.at <= f.at
		inColumn := d.move == "" || d.move == e.toColumn
		return meanwhile && inColumn && maps.Equal(o.expected(f, d, e.after, e.after), e.after)
	})
}

// checkWritten expects the next person who reads the issue to see an action's change, unless another change of the
// same fact has crossed or followed it.
func (o *oracle) checkWritten(action *moment, want facts) {
	seen := o.nextReading(action.at + o.write + o.work)
	others := slices.DeleteFunc(o.between(action.at-o.lag, seen.at-1), func(m moment) bool {
		writtenBefore := m.action && m.at < action.at-o.write
		return writtenBefore || m.row == action.row
	})
	for _, fact := range action.before.differences(want) {
		contested := slices.ContainsFunc(others, func(m moment) bool { return o.competes(&m, fact) })
		countException("contestedWrite", &contested)
		contested = contested || o.crossedByList(action, fact)
		o.expect(contested || seen.before[fact] == want[fact], action.by+" did not change the issue", "%s at %s", fact, action.at)
	}
}

// competes reports whether a moment changes a fact, or another value of a field that has only one.
func (o *oracle) competes(m *moment, fact string) bool {
	rivals := []string{fact}
	switch {
	case fact == closed, fact == dropped, fact == review:
		rivals = []string{closed, dropped, review}
	case o.tracker == linear && fact[0] == '@':
		rivals = []string{"@mona", "@writer"}
	}
	return slices.ContainsFunc(m.changed(), func(changed string) bool { return slices.Contains(rivals, changed) })
}

// checkComments expects the issue to have a deed's comment once for each firing.
func (o *oracle) checkComments(name string, d deed, firings int) {
	if d.comment == "" {
		return
	}
	posted := strings.Count(strings.Join(o.issueComments, "\n"), d.comment)
	o.expect(posted == firings, name+" must comment once for each firing", "%d comments for %d firings", posted, firings)
}

// checkLaunches expects a deed's bot to get one launch for each firing, each with its own key.
func (o *oracle) checkLaunches(name string, d deed, firings int) {
	keys := map[string]bool{}
	for _, l := range o.launches {
		if l.trigger != name {
			continue
		}
		o.expect(!keys[l.key], name+" sent a launch twice", "%s", l.key)
		o.expect(l.bot == d.bot && strings.Contains(l.body, d.message), name+" sent a wrong launch", "to %s: %s", l.bot, l.body)
		keys[l.key] = true
	}
	o.expect(d.bot == "" || len(keys) == firings, name+" must launch once for each firing", "%d launches for %d firings", len(keys), firings)
}
