package policies

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// harm is a broken promise about one issue.
type harm struct{ kind, title, timeline string }

func (h harm) String() string { return fmt.Sprintf("%s: %s\n%s", h.title, h.kind, h.timeline) }

// trackerPrecision is that of the trackers' timestamps.
const trackerPrecision = time.Second

// issuePast is a part of an issue's history.
type issuePast []issueChange

// latest returns the time of the last change that matches, or the zero time.
func (p issuePast) latest(matches func(issueChange) bool) time.Time {
	for _, c := range slices.Backward(p) {
		if matches(c) {
			return c.at
		}
	}
	return time.Time{}
}

func (p issuePast) count(matches func(issueChange) bool) (n int) {
	for _, c := range p {
		if matches(c) {
			n++
		}
	}
	return n
}

func (p issuePast) until(at time.Time) issuePast {
	return slices.DeleteFunc(slices.Clone(p), func(c issueChange) bool { return c.at.After(at) })
}

func adding(fact string) func(issueChange) bool {
	return func(c issueChange) bool { return c.adds(fact) }
}

func posting(text string) func(issueChange) bool {
	return func(c issueChange) bool { return strings.Contains(c.comment, text) }
}

func (c issueChange) isActivity() bool { return c.by == byPerson }

func (c issueChange) isReply() bool { return c.by == byPerson && c.comment != "" }

func (c issueChange) isPersonsClose() bool { return c.by == byPerson && c.adds(closed) }

func (c issueChange) isUnresolvedClose() bool { return c.isPersonsClose() && !c.after["confirmed"] }

func (e *ending) harmIf(harmed bool, kind string) {
	if harmed && !slices.ContainsFunc(e.harms, func(h harm) bool { return h.kind == kind }) {
		e.harms = append(e.harms, harm{kind, e.title, e.timeline()})
	}
}

func (e *ending) judge() []harm {
	for n, c := range e.changes {
		if c.by == byTriggerd {
			e.judgeWrite(c, e.changes[:n])
		}
	}
	if excepts("closedWithoutCard", e.card == nil) {
		e.harmIf(!e.state[closed], "an open issue has no card")
		return e.harms
	}
	e.judgeDifferences()
	e.judgeProgress()
	return e.harms
}

func (e *ending) judgeWrite(c issueChange, past issuePast) {
	if c.adds(closed) {
		e.judgeClose(c, past)
	}
	if c.removes(closed) {
		endsApproval := func(c issueChange) bool { return c.isPersonsClose() || c.removes(closed) }
		ruleSaysSo := past.latest(adding("approved")).After(past.latest(endsApproval))
		e.harmIf(!ruleSaysSo, "a closed issue was reopened")
	}
	if c.removes("waiting") {
		e.harmIf(past.latest(adding("waiting")).After(past.latest(issueChange.isReply)), "an action overrode a person's later label")
	}
	if posting(unresolvedText)(c) {
		lacksCause := past.count(posting(unresolvedText)) >= past.count(issueChange.isUnresolvedClose)
		e.harmIf(!e.closeOvertookLostLabel(past) && lacksCause, "a rule fired without an unresolved close")
	}
}

// closeOvertookLostLabel reports whether the webhook of the resolving label was lost, and another webhook has closed the
// card while the issue's history could not be read. triggerd then applies that webhook as it is.
func (e *ending) closeOvertookLostLabel(past issuePast) (applies bool) {
	defer countException("closeOvertookLostLabel", &applies)
	lost := e.run.drill.feed == webhooks && e.isDuring(past.latest(adding("confirmed")), serverDown)
	failsReads := []incidentKind{tokenRejected, requestsFail, allNotFound}
	if e.title == e.run.issues[0].title {
		failsReads = append(failsReads, issueUnreadable, issueNotFound)
	}
	return lost && slices.ContainsFunc(e.events, func(event trigger.Event) bool {
		closesUnresolved := event.ToColumn == "done" && !snapshotFacts(event.After)["confirmed"]
		return closesUnresolved && e.isDuring(event.At, failsReads...)
	})
}

func (e *ending) isDuring(moment time.Time, kinds ...incidentKind) bool {
	at := e.run.timeOf(moment)
	return slices.ContainsFunc(e.run.drill.incidents, func(i incident) bool {
		return slices.Contains(kinds, i.kind) && i.at <= at && at <= i.at+i.lasts
	})
}

// judgeClose ignores what people did after triggerd's last look.
func (e *ending) judgeClose(c issueChange, past issuePast) {
	seen := past.until(c.at.Add(-e.run.times.crossing))
	excepts("crossedClose", slices.ContainsFunc(past[len(seen):], issueChange.isActivity))
	quietSince := c.at.Add(trackerPrecision - e.run.drill.closingIdle(e.run.times))
	e.harmIf(len(seen) > 0 && e.protects(seen[len(seen)-1].after), "a protected issue was closed")
	e.harmIf(seen.latest(issueChange.isActivity).After(quietSince), "closed despite recent activity")

	warnedAt := past.latest(posting(warningText))
	e.harmIf(warnedAt.IsZero() || !c.before["stale"], "closed without a warning")
	if e.run.drill.rules != twoSweeps {
		e.harmIf(warnedAt.After(quietSince) || past.latest(adding("stale")).After(quietSince), "closed too soon after the warning")
	}
}

// protects reports whether an issue is pinned. If its card never had the old name, the issue reveals no rename.
func (e *ending) protects(f facts) bool {
	knewOldName := slices.ContainsFunc(e.events, func(event trigger.Event) bool { return snapshotFacts(event.After)["pinned"] })
	isRenamed := f[newNameOf("pinned")]
	unseen := excepts("unseenRename", isRenamed && !knewOldName)
	return f["pinned"] || (isRenamed && !unseen)
}

func (e *ending) judgeDifferences() {
	differences := boardFacts(e.card.Snapshot()).differences(e.state)
	excepts("mayDiffer", slices.ContainsFunc(differences, e.mayDiffer))
	differences = slices.DeleteFunc(differences, e.mayDiffer)
	excepts("reportedDifference", len(differences) > 0)
	for _, fact := range differences {
		changesFact := func(event trigger.Event) bool { return boardFacts(event.Before)[fact] != boardFacts(event.After)[fact] }
		e.harmIf(!slices.ContainsFunc(e.unwrittenEvents(), changesFact), "card and issue differ silently in "+fact)
	}
	onCard := strings.Join(e.run.cardComments(e.card.ID), " ")
	for _, text := range []string{warningText, unresolvedText} {
		if excepts("unwrittenComment", strings.Count(onCard, text) > issuePast(e.changes).count(posting(text))) {
			e.harmIf(len(e.unwrittenEvents()) == 0, "a rule's comment is silently missing")
		}
	}
}

// mayDiffer has the stated limits: the archive has no reason for closing, and closed issues are not compared.
func (e *ending) mayDiffer(fact string) bool {
	for kind, label := range renamedLabels {
		if fact == label || fact == newNameOf(label) {
			return e.run.drill.has(kind) && e.state[closed]
		}
	}
	return fact == dropped && e.card.ColumnID == "archive"
}

// judgeProgress requires that the rules have done their work, unless a failed write awaits a person.
func (e *ending) judgeProgress() {
	wasRetried := len(e.acts) == 0
	if excepts("awaitsRetry", len(e.failedWrites()) > 0 && !wasRetried) {
		return
	}
	all := issuePast(e.changes)
	mayStayOpen := e.state["pinned"] || excepts("pausedByRename", e.run.drill.has(pinnedRenamed)) // the rename pauses the rules
	e.harmIf(!e.state[closed] && !mayStayOpen, "a quiet issue stays open")
	e.harmIf(e.run.drill.archives && slices.Contains([]string{"done", "dropped"}, e.card.ColumnID), "a finished card is not archived")

	lastClose := all.latest(adding(closed))
	closedByRule := e.state[closed] && lastClose.After(all.latest(issueChange.isPersonsClose))
	e.harmIf(closedByRule && !e.state[dropped], "a stale issue counts as completed")

	seemedDeleted := e.run.drill.has(issueNotFound) && e.title == e.run.issues[0].title
	if excepts("seemedDeleted", seemedDeleted) {
		return // its changes may arrive by an import or a repair, which fire nothing
	}
	answers := all.count(func(c issueChange) bool { return c.isReply() && c.before["needs info"] && !c.before[closed] })
	e.harmIf(answers > 0 && !e.replyArrivedWithinSwap() && !e.state["attention"], "a reply fired no rule")
	// On Gitea, a person's close counts as not planned if a rule's close has already written its status label.
	closedAsDropped := lastClose.Equal(all.latest(adding(dropped)))
	endsUnresolved := e.state[closed] && lastClose.Equal(all.latest(issueChange.isUnresolvedClose)) && !excepts("closedAsDropped", closedAsDropped)
	e.harmIf(endsUnresolved && all.count(posting(unresolvedText)) == 0, "an unresolved close fired no rule")
}

// replyArrivedWithinSwap reports whether an outage has delayed a reply's webhook until a person had removed the label
// that its rule requires, and has delayed that of the replacing label even longer. The action is then skipped (A4).
func (e *ending) replyArrivedWithinSwap() (applies bool) {
	defer countException("replyArrivedWithinSwap", &applies)
	removal := slices.IndexFunc(e.events, func(event trigger.Event) bool {
		return event.ByPerson() && slices.Contains(event.Removed, "needs info")
	})
	reply := slices.IndexFunc(e.events, func(event trigger.Event) bool { return event.ByPerson() && event.Comment != nil })
	addition := slices.IndexFunc(e.events, func(event trigger.Event) bool { return slices.Contains(event.Added, "waiting") })
	fired := slices.ContainsFunc(e.rows, func(row trigger.Effect) bool { return strings.HasPrefix(row.SubscriptionID, "replied") })
	return e.run.drill.feed == webhooks && fired && 0 <= removal && removal < reply && reply < addition
}
