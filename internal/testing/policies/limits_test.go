package policies

import (
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/provider/poll"
)

// This file says what triggerd can't know, or not at once. The oracle accepts either result only in these cases, and
// where a person and an action cross.

const (
	// piecesWait is how long a state trigger's action must wait for the rest of an edit.
	piecesWait = 3 * time.Second
	writeMax   = time.Minute
	// unlistedFor is the age of an issue from which Linear keeps its history.
	unlistedFor = 3 * time.Minute
)

// bounds are the delays that a scene allows.
type bounds struct {
	tracker trackerKind
	feed    feed
	// lag is how long triggerd may take to learn of a change, and work how long it may then take to act.
	lag, work time.Duration
	// write is how long an action may take to reach the tracker. GitHub's pacing can raise it, up to writeMax.
	write time.Duration
}

func virtualBounds(sc scene) bounds {
	const slack = 3 * time.Second
	b := bounds{tracker: sc.tracker, feed: sc.feed, work: 10 * time.Second, write: transit}
	switch {
	case sc.tracker == local:
		b.lag = transit
	case sc.feed == webhooks:
		b.lag = latest + slack
	case sc.feed == latePolls:
		b.lag = lateInterval + 3*slack
	case sc.tracker == gitea:
		b.lag = poll.UnmeteredDefault + slack
	default:
		b.lag = poll.FastDefault + 2*slack // a poll of GitHub leaves the newest changes to the next
	}
	if sc.feed != webhooks {
		b.work += b.lag // a state trigger's action may wait for another poll
	}
	return b
}

// unordered reports whether triggerd may be unable to tell that a change came before another request.
func (h *history) unordered(change, next *moment) (applies bool) {
	defer countException("unordered", &applies)
	if change.at >= next.at || change.at < next.at-h.lag {
		return false
	}
	// GitHub's times are seconds, and in a tie a comment counts as first.
	tied := h.tracker == github && change.at.Truncate(time.Second) == next.at.Truncate(time.Second)
	return tied || (h.unlisted(change) && (h.feed != webhooks || h.overtaken(change)))
}

// reportedBy returns the time by which a request's webhook has arrived, or a poll has read the issue.
func (h *history) reportedBy(request *moment) time.Duration {
	if request.delivered > 0 {
		return request.delivered
	}
	return request.at + h.lag
}

// cancelsOut reports whether a change and another of the same fact may look like no change, because the later one was
// made before the earlier one was reported or written.
func (h *history) cancelsOut(change *moment, fact string) (applies bool) {
	defer countException("cancelsOut", &applies)
	return slices.ContainsFunc(changesOf(fact, h.between(0, h.reportedBy(change))), func(other moment) bool {
		if other.action {
			return other.at >= change.at-h.write
		}
		return other.at != change.at && h.reportedBy(&other) >= change.at
	})
}

// onlyHistoryAnswers reports whether a person has answered a warning before a time, with changes that cancel out.
// triggerd may then find the answer as late as in the read before the closing.
func (h *history) onlyHistoryAnswers(warning *moment, before time.Duration) (applies bool) {
	defer countException("onlyHistoryAnswers", &applies)
	return slices.ContainsFunc(h.requests(warning.at+1, before), func(m moment) bool {
		return slices.ContainsFunc(m.changed(), func(fact string) bool { return h.cancelsOut(&m, fact) })
	})
}

// crossedByList reports whether a person and an action have changed assignees at the same time on Gitea. Its API takes
// only the whole list, so the later request can undo the earlier one.
func (h *history) crossedByList(change *moment, fact string) (applies bool) {
	defer countException("crossedByList", &applies)
	isAssignee := func(fact string) bool { return fact[0] == '@' }
	return h.tracker == gitea && isAssignee(fact) && slices.ContainsFunc(h.between(change.at-h.write, change.at+h.write), func(m moment) bool {
		return m.action != change.action && slices.ContainsFunc(m.changed(), isAssignee)
	})
}

// overtaken reports whether the webhook of a later request came first, or an action's echo may have. On Gitea,
// triggerd reads the timeline instead.
func (h *history) overtaken(change *moment) bool {
	return h.tracker != gitea && slices.ContainsFunc(h.between(change.at+1, change.delivered), func(m moment) bool {
		return m.delivered <= change.delivered
	})
}

// unlisted reports whether a change is in an issue's first three minutes, which Linear's history lacks.
func (h *history) unlisted(change *moment) bool {
	return h.tracker == linear && change.at-h.moments[0].at <= unlistedFor
}

// mayFollowWarning reports whether the tracker can't show that a request came before a warning: nothing has dated the
// warning's label, or GitHub gives both the same second.
func (h *history) mayFollowWarning(request, warning *moment, label string) (applies bool) {
	defer countException("mayFollowWarning", &applies)
	if h.tracker == github {
		return request.by != warning.by && request.at.Truncate(time.Second) == warning.at.Truncate(time.Second)
	}
	bySnapshot := h.feed != webhooks || h.overtaken(warning) || h.beganCard(warning) || h.readBeforeWebhook(warning, label)
	return !warning.action && h.unlisted(warning) && bySnapshot
}

// readBeforeWebhook reports whether a poll or a look-up has found a change of a fact before its webhook arrived.
func (h *history) readBeforeWebhook(change *moment, fact string) bool {
	return slices.ContainsFunc(h.learned, func(e moment) bool {
		return e.at >= change.at && e.at < change.delivered && e.before[fact] != e.after[fact]
	})
}

// beganCard reports whether the card began with a change, because a later webhook overtook the creation.
func (h *history) beganCard(change *moment) bool {
	return change.at <= h.learned[0].at && h.overtaken(&h.moments[0])
}

// traceless reports whether triggerd may never learn when a change was made.
func (h *history) traceless(change *moment) (applies bool) {
	defer countException("traceless", &applies)
	undone := func(fact string) bool {
		return slices.ContainsFunc(changesOf(fact, h.between(change.at+1, change.at+h.lag)), func(m moment) bool { return !m.action })
	}
	beforeCard := change.at <= h.learned[0].at
	switch {
	case h.beganCard(change):
		return true
	case h.unlisted(change) && slices.Contains(change.changed(), closed):
		return beforeCard || (h.overtaken(change) && undone(closed))
	}
	// Linear's history has only the id of a label that came and went.
	return h.tracker == linear && slices.ContainsFunc(labels, func(label string) bool {
		return change.after[label] && !change.before[label] && undone(label)
	})
}

// closedAgainUnseen reports whether a person has reopened a dropped issue so shortly before a time that no poll or
// webhook may have shown it open. On Gitea, the issue then keeps the label that marks it as dropped, and looks unchanged.
func (h *history) closedAgainUnseen(at time.Duration) (applies bool) {
	defer countException("closedAgainUnseen", &applies)
	reopensUnseen := func(m moment) bool {
		unseen := h.feed != webhooks || m.delivered > at
		return unseen && !m.action && m.before[dropped] && !m.after[closed]
	}
	return h.tracker == gitea && slices.ContainsFunc(h.between(at-h.lag, at), reopensUnseen)
}

// editedBeforeCard reports whether a title was changed before triggerd saw the issue. Its card begins with the new title.
func (h *history) editedBeforeCard(m *moment) (applies bool) {
	defer countException("editedBeforeCard", &applies)
	return m.verb == retitles && m.at <= h.learned[0].at
}

// deliveredAfter reports whether the webhook of the request at a time missed a deadline.
func (h *history) deliveredAfter(at, deadline time.Duration) (applies bool) {
	defer countException("deliveredAfter", &applies)
	return slices.ContainsFunc(h.between(at, at), func(m moment) bool { return m.delivered > deadline })
}

// retitledAgain reports whether a title was replaced before a poll of GitHub had to report it. The poll reports only
// the latest title, and leaves that to the next poll if it is very new.
func (h *history) retitledAgain(m *moment) (applies bool) {
	defer countException("retitledAgain", &applies)
	polled := h.tracker == github && h.feed != webhooks
	again := slices.ContainsFunc(h.between(m.at+1, m.at+h.lag), func(next moment) bool { return next.verb == retitles })
	return polled && m.verb == retitles && again
}
