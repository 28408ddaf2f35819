package policies

import (
	"slices"
	"time"
)

// This file says which parts of a deed an action may leave out, because the issue has changed since its cause.

// decidedSince reports whether a member may have changed a fact between a firing's cause and its end.
func (o *oracle) decidedSince(f firing, fact string) (applies bool) {
	defer countException("decidedSince", &applies)
	from := f.storedAt - o.lag
	comment := slices.IndexFunc(o.moments, func(m moment) bool { return f.text != "" && m.text == f.text })
	return slices.ContainsFunc(changesOf(fact, o.between(from-time.Second, f.at)), func(m moment) bool {
		earlier := comment >= 0 && m.at < o.moments[comment].at && !o.unordered(&m, &o.moments[comment])
		return !m.action && m.by != outsider && !earlier
	})
}

// expected returns the facts after a firing's deed. A fact that a member has decided since may also be as in got.
func (o *oracle) expected(f firing, d deed, before, got facts) facts {
	skippable := slices.DeleteFunc(slices.Concat(d.add, d.remove, d.rota), func(fact string) bool {
		return got[fact] != before[fact] || !o.decidedSince(f, fact)
	})
	return d.on(before, o.number).taking(got, skippable)
}

// guardEnded reports whether a part of a deed was done after a comment and before its action could be, and that part
// makes the trigger's condition false.
func (o *oracle) guardEnded(comment *moment, d deed, fires func(*moment, facts) bool) bool {
	return slices.ContainsFunc(o.between(comment.at, comment.arrived+o.work), func(m moment) bool {
		queuedAhead := m.action && m.cause.text != "" && m.cause.storedAt <= comment.arrived // it may await an opposing action
		if m.at > comment.arrived+time.Second && !queuedAhead {
			return false
		}
		guarded := comment.before.taking(m.after, slices.Concat(d.add, d.remove))
		return m.cause.text != comment.text && !fires(comment, guarded)
	})
}

// changesResult reports whether an action changes what a comment's conditions say about the card as the commenter saw it.
// The action's own card may already have a later change of a person, which the comment does not see.
func changesResult(action, comment *moment, fires func(*moment, facts) bool) (applies bool) {
	defer countException("changesResult", &applies)
	return fires(comment, comment.before.taking(action.after, action.changed())) != fires(comment, comment.before)
}

// doneForAnother reports whether a comment has matched a trigger, whose action then found its work done for another
// comment. A later comment's action can pass one that has waited for an opposing action.
func (o *oracle) doneForAnother(name string, comment *moment) (applies bool) {
	defer countException("doneForAnother", &applies)
	i := slices.IndexFunc(o.outdated, func(f firing) bool { return f.trigger == name && f.text == comment.text })
	if i < 0 || o.outdated[i].at > comment.arrived+o.work {
		return false
	}
	return slices.ContainsFunc(o.between(comment.arrived, o.outdated[i].at), func(m moment) bool { return m.by == name })
}

// passedByLaterAction reports whether a trigger's row has ended by a time, because the action of a later event had ended
// its condition. Such actions have no order unless they oppose each other, and the row's write tests the condition (A4).
func (o *oracle) passedByLaterAction(name string, holds condition, by time.Duration) (applies bool) {
	defer countException("passedByLaterAction", &applies)
	i := slices.IndexFunc(o.outdated, func(f firing) bool { return f.trigger == name })
	if i < 0 || o.outdated[i].at > by {
		return false
	}
	row := o.outdated[i]
	return slices.ContainsFunc(o.between(0, row.at), func(m moment) bool {
		return m.action && m.cause.seq > row.seq && holds(m.before) && !holds(m.after)
	})
}
