package postgresapp

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/testpg"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// This file judges a history by the application's commits. The oracle of internal/testing/application has the same
// rules, but follows the versions that its application assigns, and here the schema assigns them.

const (
	// lookLasts is how long before it fires a timer may have looked at PostgreSQL for the last time.
	lookLasts = 15 * time.Second
	// collectedAfter is when a running reader has taken a commit's notes.
	collectedAfter = 2 * time.Second
)

// exception is a documented reason why triggerd may miss a commit.
type exception string

const (
	lateComparison exception = "late comparison"
	lostByRestore  exception = "restore"
)

// commit is a person's change, with the list in which the card has been since, unless a rule has finished it.
type commit struct {
	at      time.Time
	list    string
	isMove  bool
	excuse  exception
	isOwing bool // it is a move to Review that no check has counted yet
}

func (c commit) String() string {
	return fmt.Sprintf("(%s in %s %s)", c.at.Format("15:04:05.000"), c.list, c.excuse)
}

// timerRule is a timer of a history, in the application's terms.
type timerRule struct {
	list  string
	delay time.Duration
	idle  bool
}

// accepts reports whether an exception lets the timer fire early. No restore lets an idle timer, because each commit sets the
// card's active_at, and an import carries that.
func (r timerRule) accepts(excuse exception) bool {
	return excuse == lateComparison || (excuse == lostByRestore && !r.idle)
}

// period is a time for which a card has been in a timer's list. For an idle timer, it also had no commit.
type period struct {
	from time.Time
	// until is zero while the period lasts.
	until time.Time
	// excuse is that of the commit at its start.
	excuse exception
}

func (p period) endBy(limit time.Time) time.Time {
	if p.until.IsZero() || p.until.After(limit) {
		return limit
	}
	return p.until
}

func (r timerRule) periods(commits []commit) (all []period) {
	isOpen := false
	for _, c := range commits {
		if isOpen && (r.idle || c.isMove) {
			all[len(all)-1].until = c.at
			isOpen = false
		}
		if !isOpen && c.list == r.list {
			all = append(all, period{from: c.at, excuse: c.excuse})
			isOpen = true
		}
	}
	return all
}

// cardTimer names one card's timer.
type cardTimer struct{ trigger, key string }

// firedTimer has what the oracle remembers of a cardTimer.
type firedTimer struct {
	last time.Time
	// periods has the starts of those that have fired.
	periods []time.Time
	// mayRepeat is set by a restore, which can lose that the timer has fired.
	mayRepeat bool
}

func (h *history) firedTimer(trigger, key string) *firedTimer {
	name := cardTimer{trigger, key}
	if h.fired[name] == nil {
		h.fired[name] = new(firedTimer)
	}
	return h.fired[name]
}

// excuseOf returns why triggerd may miss a card's next commit. The caller holds commitsMu.
func (h *history) excuseOf(key string, isSerializable bool) exception {
	now := time.Now()
	previous := h.commits[key][len(h.commits[key])-1]
	if isSerializable || (previous.excuse == lateComparison && now.Sub(previous.at) < collectedAfter) {
		h.count("late comparison: commits", 1)
		return lateComparison
	}
	// The first change of a card that differs makes the reader import it, and the import replaces the changes so far.
	repairedAt, differs := h.differing[key]
	if differs && repairedAt.IsZero() {
		repairedAt = now.Add(2 * collectedAfter)
		h.differing[key] = repairedAt
	}
	if differs && now.Before(repairedAt) {
		h.count("restore: commits before the repair", 1)
		return lostByRestore
	}
	return ""
}

// noteRestore records that one side has gone back to a time. It has lost the later commits, whose cards differ.
func (h *history) noteRestore(to time.Time) {
	for key, commits := range h.commits {
		for i := range commits {
			if commits[i].at.After(to) {
				commits[i].excuse = lostByRestore
				h.differing[key] = time.Time{}
			}
		}
	}
	for _, fired := range h.fired {
		fired.mayRepeat = true
	}
}

// count adds to what the history reports.
func (h *history) count(what string, n int) { h.counts[what] += n }

// takeFirings returns the agent's launches and the actions of the timer finish since the previous call.
func (h *history) takeFirings() []launch {
	h.mu.Lock()
	firings := h.launched
	h.launched = nil
	h.mu.Unlock()

	const page = 200
	head, err := h.store.HeadGet(h.t.Context(), h.team.ID)
	require.NoError(h.t, err)
	for after := int64(0); after < head.Seq; after += page {
		events, err := h.store.EventList(h.t.Context(), h.team.ID, after, min(after+page, head.Seq))
		require.NoError(h.t, err)
		for _, e := range events {
			if e.Kind == tracker.KindMoved && e.Actor.Name == "finish" && e.At.After(h.judgedUntil) {
				firings = append(firings, launch{trigger: "finish", key: e.After.AppKey, at: e.At})
			}
		}
	}
	h.judgedUntil = time.Now()
	return firings
}

// judge checks all that has fired since the previous call. Each move must have had the time to fire its rule.
func (h *history) judge() {
	reviews := make(map[string]int)
	for _, l := range h.takeFirings() {
		h.count(l.trigger, 1)
		if l.trigger == "review" {
			reviews[l.key]++
		} else {
			h.checkFiring(l)
		}
	}
	for key, commits := range h.commits {
		h.checkMoves(key, commits, reviews[key])
	}
	clear(h.repeatable)
}

// checkMoves requires one launch for each move to Review. Each move with an excuse may lack its own.
func (h *history) checkMoves(key string, commits []commit, launches int) {
	moves := 0
	excused := 0
	var excuse exception
	for i, c := range commits {
		if !c.isOwing {
			continue
		}
		commits[i].isOwing = false
		moves++
		if c.excuse != "" {
			excuse = c.excuse
			excused++
		}
	}
	assert.GreaterOrEqual(h.t, launches, moves-excused, "a move of the card %s has not fired its rule: %v", key, commits)
	assert.LessOrEqual(h.t, launches, moves+h.repeatable[key], "a move of the card %s has fired its rule twice: %v", key, commits)
	if excused > 0 {
		h.count(string(excuse)+": moves that may be lost", excused)
		h.count(string(excuse)+": lost moves", moves-launches)
	}
	if h.repeatable[key] > 0 {
		h.count("restore: moves that may fire again", h.repeatable[key])
		h.count("restore: moves that fired again", launches-moves)
	}
}

// checkFiring requires a period of its own for each firing of a timer. The card must have been in that state at a moment
// when the timer can have looked at PostgreSQL: not long before the firing, and not before the end of an outage.
func (h *history) checkFiring(l launch) {
	rule := h.timers[l.trigger]
	commits := h.commits[l.key]
	fired := h.firedTimer(l.trigger, l.key)
	fired.last = l.at
	lookFrom := l.at.Add(-lookLasts)
	for _, at := range h.recoveries {
		if at.After(lookFrom) && !at.After(l.at) {
			lookFrom = at
		}
	}
	var wasThere bool
	var reasons []time.Time
	for _, p := range rule.periods(commits) {
		end := p.endBy(l.at)
		isRecent := !p.from.After(l.at) && !end.Before(lookFrom)
		wasThere = wasThere || isRecent
		// A timer with `for` that has run its whole time still fires for a card that has left and is back.
		mayBeBack := !rule.idle && end.After(h.restedAt)
		if end.Sub(p.from) >= rule.delay && (isRecent || mayBeBack) {
			reasons = append(reasons, p.from)
		}
	}
	assert.True(h.t, wasThere, "%s has fired at %s, although the card %s had left: %v", l.trigger, l.at, l.key, commits)

	unused := slices.IndexFunc(reasons, func(from time.Time) bool { return !slices.Contains(fired.periods, from) })
	missed := missedBefore(l.at, rule, commits)
	switch {
	case unused >= 0:
		fired.periods = append(fired.periods, reasons[unused])
	case len(reasons) > 0 && fired.mayRepeat:
		fired.mayRepeat = false
		h.count("restore: timers that fired again", 1)
	case missed != "":
		h.count(string(missed)+": early timers", 1)
	default:
		assert.Failf(h.t, "a timer has fired early or twice", "%s at %s, for the card %s: %v", l.trigger, l.at, l.key, commits)
	}
}

// missedBefore returns the excuse of a commit that would have restarted a timer.
func missedBefore(firedAt time.Time, rule timerRule, commits []commit) exception {
	for _, c := range commits {
		isWithin := !c.at.After(firedAt) && firedAt.Sub(c.at) <= rule.delay+lookLasts
		restarts := rule.idle || c.isMove
		if isWithin && restarts && rule.accepts(c.excuse) {
			return c.excuse
		}
	}
	return ""
}

// checkQuietCards requires that each card's timer has fired since the card came to rest.
func (h *history) checkQuietCards() {
	assert.Empty(h.t, testpg.Values[string](h.app, "select id::text from task where list_id = $1", h.team.Review), "finish has left cards in Review")
	for _, name := range []string{"stale", "remind"} {
		rule := h.timers[name]
		for key, commits := range h.commits {
			periods := rule.periods(commits)
			if len(periods) == 0 || !periods[len(periods)-1].until.IsZero() {
				continue
			}
			last := periods[len(periods)-1]
			firedAt := h.firedTimer(name, key).last
			h.count("quiet cards", 1)
			if last.excuse != "" && firedAt.Before(last.from.Add(rule.delay)) {
				h.count(string(last.excuse)+": timers that did not start again", 1)
				last = continuedPeriod(periods, commits)
			}
			assert.False(h.t, firedAt.Before(last.from.Add(rule.delay)), "%s has not fired for the quiet card %s: %v", name, key, commits)
		}
	}
}

// continuedPeriod returns the earliest period in which triggerd may still see a card, if it has missed the commits that
// led to the last period.
func continuedPeriod(periods []period, commits []commit) period {
	last := periods[len(periods)-1]
	var seenUntil time.Time
	for _, c := range commits {
		if c.excuse == "" && c.at.Before(last.from) {
			seenUntil = c.at
		}
	}
	return periods[slices.IndexFunc(periods, func(p period) bool { return p.until.IsZero() || !p.until.Before(seenUntil) })]
}

// sharedCard has what both sides must agree on.
type sharedCard struct {
	Column, Due       string
	Labels, Assignees []string
}

func (h *history) checkCopies() {
	var own map[string]sharedCard
	require.NoError(h.t, json.Unmarshal([]byte(testpg.Value[string](h.app, `select json_object_agg(id, json_build_object(
		'column', list_id::text, 'due', (due_at at time zone 'Asia/Tokyo')::date,
		'labels', (select array_agg(label_id::text order by label_id::text) from task_label where task_id = task.id),
		'assignees', case when assignee_id is not null then array[assignee_id] end))::text from task`)), &own))
	page, err := h.store.CardList(h.t.Context(), tracker.CardListParams{TenantID: h.team.ID, Limit: 100})
	require.NoError(h.t, err)
	copies := make(map[string]sharedCard)
	for _, c := range page.Cards {
		copies[c.AppKey] = sharedCard{Column: c.ColumnID, Due: c.Due, Labels: slices.Sorted(slices.Values(c.Labels)), Assignees: slices.Sorted(slices.Values(c.Assignees))}
	}
	assert.Equal(h.t, own, copies)
}
