package policies

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// pullHistory is what people and triggerd have done to one pull request.
type pullHistory struct {
	bounds
	acts []pullAct
	// firings has the times of each trigger's actions, and broken the rows that have not ended.
	firings map[string][]time.Duration
	broken  []string
	// card, labels and closed are the results on the board and on the forge.
	card   *tracker.Card
	labels []string
	closed bool

	timeline []string
	faults   []fault
}

func (h *pullHistory) note(at time.Duration, words ...any) {
	h.timeline = append(h.timeline, fmt.Sprintf("%9.3f %s", at.Seconds(), fmt.Sprintln(words...)))
}

func (h *pullHistory) String() string {
	return strings.Join(slices.Sorted(slices.Values(h.timeline)), "")
}

func (h *pullHistory) expect(holds bool, kind string, detail any) {
	if !holds {
		h.faults = append(h.faults, fault{kind: kind, detail: fmt.Sprint(detail)})
	}
}

// judge compares the history with what pullPolicy promises. It derives that from people's requests alone.
func (h *pullHistory) judge() []fault {
	h.faults = nil
	h.expect(len(h.broken) == 0, "a row has not ended", h.broken)
	h.judgeResult()
	h.judgeEvents()
	h.judgePushes()
	h.judgeCloses()
	h.judgeTimers()
	return h.faults
}

func (h *pullHistory) judgeResult() {
	want, got := h.acts[len(h.acts)-1].after, h.card.PullRequest
	h.expect(got.Draft == want.draft && got.Merged == want.merged && got.Base == want.base, "the card has other fields", got)
	h.expect(got.Additions == int64(len(want.paths)), "the card has another size", got)
	h.expect(h.closed, "a quiet pull request is still open", "")
	h.expect(h.card.ColumnID == columnOf(true, !want.merged), "the card is in another column", h.card.ColumnID)
	for label, due := range map[string]bool{
		"docs":     slices.ContainsFunc(want.paths, func(path string) bool { return strings.HasPrefix(path, "docs/") }),
		"wip":      want.draft,
		"backport": want.isBackport(),
		"large":    len(want.paths) > 2,
	} {
		h.expect(slices.Contains(h.labels, label) == due, "the label "+label+" is wrong", h.labels)
	}
}

// timesOf returns when the wanted requests were made.
func (h *pullHistory) timesOf(wanted func(pullAct) bool) (times []time.Duration) {
	for _, a := range h.acts {
		if wanted(a) {
			times = append(times, a.at)
		}
	}
	return times
}

// firedSoonAfter reports whether a trigger has acted on what happened at a time.
func (h *pullHistory) firedSoonAfter(name string, at time.Duration) bool {
	return slices.ContainsFunc(h.firings[name], func(fired time.Duration) bool { return fired >= at && fired <= at+2*h.lag+h.work })
}

func (h *pullHistory) judgeEvents() {
	for name, verb := range map[string]string{"approved": approves, "changes-requested": requestsChanges, "reviewed": reviews, "merged": merges} {
		trusted := h.timesOf(func(a pullAct) bool { return a.verb == verb && a.by != outsider })
		h.expect(len(h.firings[name]) == len(trusted), name+" has not fired once for each event", h.firings[name])
	}
	openings := h.timesOf(func(a pullAct) bool { return a.verb == opens || a.verb == opensDraft })
	for _, name := range []string{"created", "opened"} {
		h.expect(len(h.firings[name]) == len(openings), name+" has not fired once for each event", h.firings[name])
	}
	for _, name := range []string{"for-issues", "for-links"} {
		h.expect(len(h.firings[name]) == 0, name+" has fired for a pull request", h.firings[name])
	}
}

// judgePushes allows pushes to share an event.
func (h *pullHistory) judgePushes() {
	verbs := append([]string{opens, opensDraft, retargets}, pullPushes...)
	pushes := h.timesOf(func(a pullAct) bool { return slices.Contains(verbs, a.verb) })
	h.expect(len(h.firings["pushed"]) <= len(pushes), "more events than pushes", h.firings["pushed"])
	for _, at := range pushes {
		h.expect(h.firedSoonAfter("pushed", at), "a push has no event", at)
	}
}

// isUndone reports whether a toggle has a neighbour so close that triggerd may see neither.
func (h *pullHistory) isUndone(toggle pullAct) (applies bool) {
	defer countException("isUndone", &applies)
	return len(h.timesOf(func(a pullAct) bool { return a.verb == toggle.verb && (a.at-toggle.at).Abs() <= h.lag })) > 1
}

// awaitsSecondRound reports whether only the check before a closing has found the last toggles. Their activity has then
// removed the warning, so the timers have begun again.
func (h *pullHistory) awaitsSecondRound() (applies bool) {
	defer countException("awaitsSecondRound", &applies)
	last := h.acts[len(h.acts)-1]
	endsUnseen := (last.verb == togglesDraft || last.verb == togglesClosed) && h.isUndone(last)
	revivedLate := slices.ContainsFunc(h.firings["revive"], func(at time.Duration) bool { return at > last.at+h.lag })
	return !h.closed && endsUnseen && revivedLate
}

func (h *pullHistory) judgeCloses() {
	closes := len(h.firings["close"])
	for i, a := range h.acts {
		if a.verb != togglesClosed || !a.after.closed {
			continue
		}
		closes++
		reopenedSoon := excepts("reopenedSoon", i+1 < len(h.acts) && h.acts[i+1].at-a.at <= h.lag)
		h.expect(reopenedSoon || h.isUndone(a) || h.firedSoonAfter("closed", a.at), "a close has no event", a.at)
	}
	h.expect(len(h.firings["closed"]) <= closes, "more events than closes", h.firings["closed"])
}

func (h *pullHistory) isActivity(a pullAct) bool {
	switch {
	case slices.Contains(pullReviews, a.verb):
		return a.by != outsider || a.by == h.acts[0].by
	case a.verb == togglesDraft, a.verb == togglesClosed:
		return !h.isUndone(a)
	}
	return true
}

func (h *pullHistory) judgeTimers() {
	const rounding = time.Second // of the forges' times
	for _, active := range h.timesOf(h.isActivity) {
		for _, at := range h.firings["warn"] {
			h.expect(at < active+h.lag || at >= active+warnAfter-rounding, "an active pull request was warned", at)
		}
		for _, at := range h.firings["close"] { // which looks first, so no lag excuses it
			h.expect(at < active+rounding || at >= active+closeAfter-rounding, "an active pull request was closed", at)
		}
	}
	for _, at := range h.firings["close"] {
		warned := slices.ContainsFunc(h.firings["warn"], func(warning time.Duration) bool { return warning <= at-closeAfter+rounding })
		h.expect(warned, "a pull request was closed without a warning", at)
	}
}
