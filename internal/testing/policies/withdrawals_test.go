package policies

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// This file models a withdrawal: the check before closing removes a warning's label for an answer on which the
// clearing trigger has not acted (W33, a mishap closes nothing).

// answersTo has each label that a closing timer requires, and the requests for which a trigger removes it.
var answersTo = map[string]func(*moment) bool{
	"stale":   func(m *moment) bool { return m.verb != opens },
	"waiting": func(m *moment) bool { return m.byAuthor && m.text != "" },
}

// withdrawsAnsweredWarning reports whether an action is a withdrawal, and an answer may have followed its warning.
func (o *oracle) withdrawsAnsweredWarning(action *moment) bool {
	changed := action.changed()
	if !strings.HasPrefix(action.row, "undo:") || len(changed) != 1 {
		return false
	}
	label := changed[0]
	answers := answersTo[label]
	changes := changesOf(label, o.between(0, action.at-1))
	if answers == nil || action.after[label] || len(changes) == 0 {
		return false
	}
	warning := o.lastWarning(label, changes)
	if label == "stale" { // checkReplies covers the trigger of the other label
		o.checkNoActivityMissed(&warning, action)
	}
	askedAt := min(warning.at, o.askedAt(label, changes))
	return slices.ContainsFunc(o.requests(0, action.at), func(m moment) bool {
		follows := m.at > askedAt && !inEditOf(&warning, &m)
		return m.at != warning.at && answers(&m) && (follows || o.mayFollowWarning(&m, &warning, label))
	})
}

// askedAt returns the time of the comment for which the trigger asked has added a label, or else that of the label's
// last change. That trigger posts no comment of its own, so answers count from the question. A person may have added the
// label too, while the action was being written.
func (o *oracle) askedAt(label string, changes []moment) time.Duration {
	for _, change := range slices.Backward(changes) {
		if !change.after[label] {
			break
		}
		if change.by == "asked" {
			question := slices.IndexFunc(o.moments, func(m moment) bool { return m.text == change.cause.text })
			return o.moments[question].at
		}
	}
	return changes[len(changes)-1].at
}

// inEditOf reports whether a later request belongs to a warning's own edit, however a tracker rounds their times.
func inEditOf(warning, request *moment) bool {
	limit := 2 * time.Second
	setsValue := func(fact string) bool { return fact[0] == '@' || slices.Contains(labels, fact) }
	if slices.ContainsFunc(request.changed(), setsValue) {
		limit = 15 * time.Second
	}
	return request.by == warning.by && request.at-warning.at <= limit
}

// checkNoActivityMissed expects that a withdrawal does not cover up a fault of stale-clear.
func (o *oracle) checkNoActivityMissed(warning, withdrawal *moment) {
	known := o.activity(warning.at+o.write+editTime, withdrawal.at-o.lag-o.work)
	missed := slices.ContainsFunc(known, func(m moment) bool { return !o.unordered(warning, &m) && !continuesByHand(warning, &m) })
	o.expect(!missed, "stale-clear missed an activity", "before %s", withdrawal.at)
}

// isWithdrawal tells a withdrawal from the undo of a trigger, whose mark it shares.
func isWithdrawal(e *trigger.Event) bool { return e.IsUndo() && e.Action.Undoes == "" }

// checkWithdrawals expects an answer for each withdrawal from the issue, apart from the events that were already judged.
func (p *player) checkWithdrawals(events []trigger.Event, judged int) {
	rows, err := p.Mem.EffectList(p.t.Context(), trigger.EffectQuery{TenantID: tenant, Limit: 100_000})
	require.NoError(p.t, err)
	o := &oracle{history: p.collect(events, rows)}
	for _, m := range o.moments {
		if slices.ContainsFunc(events[judged:], func(e trigger.Event) bool { return e.Seq == m.seq && isWithdrawal(&e) }) {
			require.True(p.t, o.withdrawsAnsweredWarning(&m), "a warning was withdrawn without an answer:\n%s", o.history)
		}
	}
}

func TestTheOracleNeedsAnAnswerForAWithdrawal(t *testing.T) {
	t.Parallel()
	const warnedAt = 50500 * time.Millisecond
	for name, c := range map[string]struct {
		tracker   trackerKind
		label, by string
		// after is the time from the warning to a comment.
		after time.Duration
		right bool
	}{
		"an answer":                        {gitea, "waiting", writer, later, true},
		"another person's comment":         {gitea, "waiting", outsider, later, false},
		"a comment after the withdrawal":   {gitea, "waiting", writer, time.Hour, false},
		"an earlier comment":               {gitea, "waiting", writer, -atOnce, false},
		"the same second on GitHub":        {github, "waiting", writer, -atOnce, true},
		"the previous second on GitHub":    {github, "waiting", writer, -time.Second, false},
		"an undated label":                 {linear, "waiting", writer, -later, true},
		"an undated label, and no answer":  {linear, "waiting", mona, -later, false},
		"an undated label, and only that":  {linear, "stale", writer, time.Hour, false},
		"the warning's own edit":           {github, "stale", mona, atOnce, false},
		"activity that crosses the label":  {github, "stale", writer, atOnce, true},
		"activity that stale-clear missed": {github, "stale", writer, later, false},
		"a label that is no warning":       {github, "bug", writer, later, false},
	} {
		h := &history{bounds: virtualBounds(scene{tracker: c.tracker, feed: polls}), moments: []moment{
			{by: writer, byAuthor: true, verb: opens},
			{at: warnedAt, by: mona, after: facts{c.label: true}},
			{at: warnedAt + c.after, by: c.by, byAuthor: c.by == writer, verb: comments, text: "Note."},
			{at: warnedAt + whenClosed, action: true, row: "undo:1", before: facts{c.label: true}},
		}}
		slices.SortFunc(h.moments, byTime)
		o := &oracle{history: h}
		o.checkDeeds(nil)
		assert.Equal(t, c.right, len(o.faults) == 0, name)
	}
}

// expectWithdrawal expects that the check before closing has kept one of the issues open.
func (s *stage) expectWithdrawal(_ []*player) {
	withdrawn := slices.ContainsFunc(s.Events(s.t), func(e trigger.Event) bool { return isWithdrawal(&e) })
	require.True(s.t, withdrawn, "no warning was withdrawn")
}

// In a tie, the comment counts as first for its trigger, and as an answer for the closing.
func TestAnAnswerInTheSecondOfItsWarning(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	quick := story{{by: writer, does: opens}, {after: later, by: mona, does: "comment, +waiting"}, {after: atOnce, by: writer, does: comments}}
	stories := staggered(time.Second, 400*time.Millisecond, quick)
	expectNoFaults(t, scene{policy: waitingForAuthor, tracker: github, feed: polls, stories: stories, epilogue: (*stage).expectWithdrawal})
}

// The reply finds no label to remove, because the question's action follows it.
func TestOnePollFindsAQuestionAndItsAnswer(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	quick := story{{after: time.Second, by: writer, does: opens}, {after: atOnce, by: mona, does: asks}, {after: 5 * time.Second, by: writer, does: comments}}
	copies := staggered(time.Second, 100*time.Millisecond, quick) // in some, the action is faster than the poll
	expectNoFaults(t, scene{policy: waitingForAuthor, tracker: github, feed: latePolls, stories: copies, epilogue: (*stage).expectWithdrawal})
}

// The poll finds the label of a new issue without a time, so the earlier question may be its answer.
func TestAPollOvertakesTheWebhookOfAWarning(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	warned := story{{after: atOnce, by: writer, does: opens}, {after: 9 * time.Second, by: mona, does: "ask, +stale", late: latest}}
	expectNoFaults(t, scene{policy: templates, tracker: linear, feed: webhooks, stories: []story{warned}, epilogue: (*stage).expectWithdrawal})
}

// The sweep reopens the issues, and so starts the policy's timer. The undo leaves what that timer's check has removed.
func TestAWithdrawalFollowsAMistake(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	tied := story{{by: writer, does: opens}, {after: later, by: writer, does: "comment, +closed"}, {after: atOnce, by: mona, does: "+waiting"}}
	s := scene{policy: waitingForAuthor, tracker: github, feed: latePolls, stories: staggered(time.Second, 400*time.Millisecond, tied)}
	s.epilogue = func(s *stage, players []*player) {
		s.playMistake(players, `"if":{"columns":["done"]},"do":{"move":"ready"}`)
		s.expectWithdrawal(players)
	}
	expectNoFaults(t, s)
}

// In some copies, all three comments have the same second.
func TestAReplyBeforeTheQuestionIsNoAnswer(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	quick := story{
		{by: writer, does: opens},
		{after: later, by: mona, does: comments},
		{after: atOnce, by: writer, does: comments},
		{after: atOnce, by: mona, does: asks},
	}
	expectNoFaults(t, scene{policy: waitingForAuthor, tracker: gitea, feed: polls, stories: staggered(time.Second, 400*time.Millisecond, quick)})
}

// In some copies, both comments have the same second. The question's webhook is late, so its label has a later one.
func TestAReplyBeforeTheQuestionIsNoAnswerOnGitHub(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	quick := story{
		{by: writer, does: opens},
		{after: later, by: writer, does: comments},
		{after: atOnce, by: mona, does: asks, late: latest},
	}
	expectNoFaults(t, scene{policy: waitingForAuthor, tracker: github, feed: webhooks, stories: staggered(time.Second, 400*time.Millisecond, quick)})
}
