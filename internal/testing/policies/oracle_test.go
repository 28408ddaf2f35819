package policies

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// fault is a wrong result.
type fault struct {
	// kind names the trigger and the broken rule, without the details of the story.
	kind, detail string
	history      *history
}

// oracle judges the history of one issue. It uses no code of the product.
type oracle struct {
	*history
	faults []fault
}

func judge(p *policy, h *history) []fault {
	o := &oracle{history: h}
	for name, fires := range p.replies {
		o.checkReplies(name, p.deeds[name], fires)
	}
	for name, holds := range p.greetings {
		o.checkGreeting(name, holds)
	}
	for name, holds := range p.changes {
		o.checkEdges(name, holds)
		o.checkBriefEdges(name, holds)
	}
	for name, holds := range p.states {
		o.checkEdges(name, holds)
		o.checkStateActions(name, holds)
	}
	for name, timer := range p.timers {
		o.checkTimerActions(name, timer)
		o.checkTimerFires(name, timer)
	}
	for name, holds := range p.ends {
		o.expect(holds(h.issue), "the issue must end with "+name, "it has %s", h.issue)
	}
	if slices.Contains(p.files, activityFile) {
		o.checkActivity("active")
		o.checkPauses("paused")
	}
	o.checkDeeds(p.deeds)
	o.checkWarningsStay()
	o.checkAgreement()
	o.checkLastChanges()
	return o.faults
}

func (o *oracle) expect(ok bool, kind, format string, args ...any) {
	if !ok {
		o.faults = append(o.faults, fault{kind, fmt.Sprintf(format, args...), o.history})
	}
}

// checkReplies expects a trigger to fire once for each comment that matched when it was written. The result is
// open if it depends on an action while the comment was on its way, or on an order that the tracker does not tell.
func (o *oracle) checkReplies(name string, d deed, fires func(*moment, facts) bool) {
	for _, c := range o.moments {
		if c.text == "" {
			continue
		}
		want := fires(&c, c.before)
		open := slices.ContainsFunc(o.between(c.at-o.lag, c.at+o.lag), func(m moment) bool {
			matters := fires(&c, m.before) != fires(&c, m.after)
			if m.action {
				onItsWay := m.at >= c.at-o.write && m.at <= c.arrived
				return onItsWay && m.cause.text != c.text && (matters || changesResult(&m, &c, fires))
			}
			return matters && (o.unordered(&m, &c) || o.traceless(&m))
		})
		countException("crossedComment", &open)
		times := len(slices.DeleteFunc(o.firingsOf(name), func(f firing) bool { return f.text != c.text }))
		o.expect(times <= 1, name+" fired twice", "for %q", c.text)
		o.expect(open || want || times == 0, name+" fired for a comment that did not match", "%q on %s", c.text, c.before)
		open = open || (want && excepts("guardEnded", o.guardEnded(&c, d, fires))) || o.doneForAnother(name, &c)
		o.expect(open || !want || times > 0, name+" missed a comment", "%q on %s", c.text, c.before)
	}
}

// siblingWait is how long an action may wait for the earlier actions of its event.
const siblingWait = 200 * time.Millisecond

// checkGreeting expects one firing, unless a person ended the condition before triggerd had to act on the issue.
func (o *oracle) checkGreeting(name string, holds condition) {
	due := o.reportedBy(&o.moments[0]) + siblingWait
	open := slices.ContainsFunc(o.between(0, due), func(m moment) bool { return !m.action && !holds(m.after) })
	open = excepts("endedBeforeGreeting", open) || o.passedByLaterAction(name, holds, due)
	times := len(o.firingsOf(name))
	o.expect(times == 1 || (open && times == 0), name+" must fire once for a new issue", "it fired %d times", times)
}

// checkEdges expects at most one firing for each time that a condition became true, and one if it then lasted.
// A poll reports only what still holds, so a brief period of either value may go unnoticed.
func (o *oracle) checkEdges(name string, holds condition) {
	firings, reach := o.firingsOf(name), o.lag+o.work
	var lastFalse time.Duration
	for _, p := range o.periods(holds) {
		lasted := p.to-p.from > reach
		if !p.holds {
			if lasted {
				lastFalse = p.to
			}
			continue
		}
		fired := slices.ContainsFunc(firings, func(f firing) bool { return f.at >= lastFalse && f.at <= p.from+reach })
		unseen := len(changesOf(closed, o.between(p.from, p.from))) > 0 && o.closedAgainUnseen(p.from)
		overwritten := o.lostCrossing(holds, p.from+reach)
		brief := excepts("briefState", !lasted)
		o.expect(fired || brief || unseen || overwritten, name+" missed a change", "at %s", p.from)
	}
	unexplained := firings
	for _, p := range o.occasions(holds) {
		if len(unexplained) > 0 && unexplained[0].at >= p.from && unexplained[0].at <= p.from+reach {
			unexplained = unexplained[1:]
		}
	}
	if len(unexplained) > 0 {
		o.expect(false, name+" fired without a change of its own", "at %s", unexplained[0].at)
	}
}

// checkBriefEdges expects an event trigger to fire each time that a person makes its condition true, however briefly,
// if the change still holds when it is reported.
func (o *oracle) checkBriefEdges(name string, holds condition) {
	firings := o.firingsOf(name)
	for _, m := range o.requests(0, o.end) {
		begins := !holds(m.before) && holds(m.after)
		unseen := slices.ContainsFunc(m.changed(), func(fact string) bool { return o.cancelsOut(&m, fact) })
		if !begins || unseen {
			continue
		}
		i := slices.IndexFunc(firings, func(f firing) bool { return f.storedAt >= m.at && f.storedAt <= m.at+o.lag })
		o.expect(i >= 0, name+" missed a reported change", "at %s", m.at)
		if i >= 0 {
			firings = slices.Delete(firings, i, i+1)
		}
	}
}

// checkStateActions expects each action's state to hold on the card, and to have held between two edits.
func (o *oracle) checkStateActions(name string, holds condition) {
	for _, m := range o.moments {
		if m.by != name {
			continue
		}
		card := m.before
		for _, other := range o.between(m.cause.storedAt, m.at) {
			if other.by != name && other.cause == m.cause { // two rules on one event both act
				card = card.taking(other.before, other.changed())
			}
		}
		o.expect(holds(card), name+" acted on a state that had ended", "at %s, the card had %s", m.at, m.before)
		existed := slices.ContainsFunc(o.occasions(holds), func(p period) bool {
			recent := p.from <= m.at && p.to >= m.at-o.lag
			return recent && (!p.midEdit || o.deliveredAfter(p.to, m.cause.storedAt+piecesWait))
		})
		o.expect(existed, name+" acted on a state inside one edit", "at %s", m.at)
	}
}

// activity returns the requests of people in a time that triggerd must have noticed. That excludes a change of a
// fact that changed again, just before or after.
func (o *oracle) activity(from, to time.Duration) []moment {
	return slices.DeleteFunc(o.between(from, to), func(m moment) bool {
		lasting := func(fact string) bool { return len(changesOf(fact, o.between(m.at-o.lag, m.at+o.lag))) == 1 }
		return m.action || o.editedBeforeCard(&m) || excepts("changedAgain", m.verb == "" && !slices.ContainsFunc(m.changed(), lasting))
	})
}

func changesOf(fact string, moments []moment) []moment {
	return slices.DeleteFunc(moments, func(m moment) bool { return m.before[fact] == m.after[fact] })
}

// editTime is how long after a person's label another change may count as a piece of the same edit.
const editTime = 5 * time.Second

// continuesByHand reports whether a person has changed another label or assignee within 15 seconds, as a tracker rounds them.
func continuesByHand(first, next *moment) (applies bool) {
	defer countException("continuesByHand", &applies)
	setsValues := next.verb == "" && !slices.Contains(next.changed(), "closed")
	return setsValues && next.by == first.by && next.at-first.at < 16*time.Second
}

// checkTimerActions expects a full quiet wait before each action, and no activity since its warning.
func (o *oracle) checkTimerActions(name string, t timer) {
	for _, m := range o.moments {
		if m.by != name {
			continue
		}
		start, known := m.at-t.wait+time.Second, m.at-o.lag // trackers round times to seconds
		heldAtStart := slices.ContainsFunc(o.occasions(t.holds), func(p period) bool { return p.from <= start && p.to >= start-o.lag })
		o.expect(heldAtStart && t.holds(m.before), name+" acted on an issue that did not match", "at %s", m.at)
		o.expect(len(o.activity(start, known)) == 0, name+" acted without a full quiet wait", "at %s", m.at)
		if warnings := changesOf(t.warning, o.between(0, start)); len(warnings) > 0 {
			warning := o.lastWarning(t.warning, warnings)
			since := warning.at - warnAfter + time.Second
			if !warning.action {
				since = warning.at + editTime
			}
			ignored := slices.DeleteFunc(o.activity(since, known), func(a moment) bool {
				return !warning.action && (o.unordered(&warning, &a) || continuesByHand(&warning, &a))
			})
			o.expect(len(ignored) == 0, name+" acted despite activity since the warning", "at %s", m.at)
		}
	}
}

// lastWarning returns the change that put a label on the issue. An action that only repeats a person's warning, of
// which triggerd did not know yet, changes nothing there.
func (o *oracle) lastWarning(label string, changes []moment) moment {
	last := changes[len(changes)-1]
	if !last.action || len(changes) == 1 {
		return last
	}
	previous := changes[len(changes)-2]
	if !previous.action && previous.after[label] && previous.at >= last.at-o.lag {
		return previous
	}
	return last
}

// checkTimerFires expects that no issue matches and stays quiet for longer than the wait.
func (o *oracle) checkTimerFires(name string, t timer) {
	for _, p := range o.periods(t.holds) {
		quietSince := p.from
		for _, m := range append(o.between(p.from, p.to), moment{at: p.to}) {
			if p.holds && !m.action {
				inTime := m.at-quietSince <= t.wait+o.lag+o.work
				o.expect(inTime || o.lostCrossing(t.holds, m.at), name+" missed a quiet issue", "from %s to %s", quietSince, m.at)
				quietSince = m.at
			}
		}
	}
}

// lostCrossing reports whether the issue really did not meet a condition just before a time, because the write of
// an action had arrived after a person's change of the same fact. The spans assume that the person wins.
func (o *oracle) lostCrossing(holds condition, at time.Duration) (applies bool) {
	defer countException("lostCrossing", &applies)
	actual := o.issue
	if next := o.between(at, o.end); len(next) > 0 {
		actual = next[0].before
	}
	return !holds(actual) && slices.ContainsFunc(o.between(0, at-1), func(m moment) bool {
		crossed := slices.DeleteFunc(m.changed(), func(fact string) bool { return !slices.Contains(o.beingWritten(m.at), fact) })
		return !m.action && holds(actual.taking(m.after, crossed))
	})
}

// checkWarningsStay expects that only a later request withdraws a warning that a person has given.
func (o *oracle) checkWarningsStay() {
	changes := changesOf("stale", o.between(0, o.end))
	for i := 1; i < len(changes); i++ {
		warning, removal := changes[i-1], changes[i]
		if warning.action || !warning.after["stale"] || removal.by != "stale-clear" {
			continue
		}
		caused := slices.ContainsFunc(o.between(removal.at-o.lag-o.work, removal.at), func(m moment) bool {
			links := m.after[pull] && !m.before[pull] // that counts when it arrives
			return !m.action && (m.before["stale"] || links)
		})
		raced := i > 1 && changes[i-2].at >= warning.at-o.lag // the card may have had an earlier warning
		// If the card began with the warning, an earlier comment sees the warning too.
		misordered := removal.cause.text != "" && o.beganCard(&warning)
		countException("followsEarlierWarning", &raced)
		countException("beganWithWarning", &misordered)
		foundLate := o.onlyHistoryAnswers(&warning, removal.at)
		o.expect(caused || raced || misordered || foundLate, "stale-clear removed a warning without activity", "at %s", removal.at)
	}
}

func (o *oracle) checkAgreement() {
	o.expect(maps.Equal(o.card, o.issue), "the card and the issue differ", "%s and %s", o.card, o.issue)
	o.expect(o.cardReady == o.issueReady || o.tracker == github, "the card and the issue differ", "in the column ready")
	o.expect(len(o.broken) == 0, "a row did not end well", "%s", o.broken)
	onIssue, onCard := strings.Join(o.issueComments, "\n"), strings.Join(o.cardComments, "\n")
	for _, text := range o.cardComments {
		o.expect(strings.Count(onIssue, text) == strings.Count(onCard, text), "the comments differ", "in %q", text)
	}
	for _, m := range o.moments {
		o.expect(m.text == "" || slices.Contains(o.cardComments, m.text), "the card lacks a comment", "%q", m.text)
	}
}

// checkLastChanges expects each fact to end as it was last set. If a person and an action crossed, either may win.
func (o *oracle) checkLastChanges() {
	for _, fact := range slices.Concat(labels, []string{closed, "@mona", "@writer"}) {
		changes := changesOf(fact, o.between(0, o.end))
		if len(changes) == 0 {
			o.expect(!o.issue[fact], "nobody made a change", "%s", fact)
			continue
		}
		last := changes[len(changes)-1]
		crossed := slices.ContainsFunc(changes, func(m moment) bool {
			if last.action {
				return !m.action && m.at >= last.at-o.lag
			}
			return m.action && m.at >= last.at-o.write
		})
		countException("crossedLastChange", &crossed)
		crossed = crossed || o.crossedByList(&last, fact)
		replaced := o.tracker == linear && fact[0] == '@' && !o.issue[fact] && !unassigned(o.issue)
		countException("replacedAssignee", &replaced)
		o.expect(crossed || replaced || o.issue[fact] == last.after[fact], "a change was lost", "%s at %s", fact, last.at)
	}
}
