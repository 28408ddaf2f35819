package policies

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/triggerd/triggerd/internal/provider/poll"
	"github.com/triggerd/triggerd/internal/testing/tier"
)

// triggerd reopens the issue. Within two seconds, the author closes it, comments, and reopens it.
func TestT12_APersonRepeatsAnOwnWriteAfterAComment(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	repeats := story{
		{by: writer, does: opens},
		{after: later, by: mona, does: "+closed"},
		{after: 20 * time.Second, by: writer, does: comments},
		{after: 500 * time.Millisecond, by: writer, does: "+closed", late: latest},
		{after: 1100 * time.Millisecond, by: writer, does: "comment, -closed", mishap: reversed},
	}
	expectNoFaults(t, scene{policy: waitingForAuthor, tracker: gitea, feed: webhooks, stories: staggered(time.Second, 400*time.Millisecond, repeats)})
}

// The poll makes one event of both moves, so only the history has the column in which the comment was written.
func TestT12_OnePollFindsAMoveOnEachSideOfAComment(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	takenUp := story{
		{by: writer, does: "open, +bug"},
		{after: whenClosed + later, by: mona, does: "+needs info"},
		{after: later, by: mona, does: "+review"},
		{after: time.Second, by: writer, does: "comment, +closed"},
	}
	expectNoFaults(t, scene{policy: templates, tracker: linear, feed: polls, stories: staggered(poll.FastDefault, 6*time.Second, takenUp)})
}

// The reopening fires an action that removes a label. The late comment sees that, like each change made in triggerd.
func TestT12_ALateCommentSeesTheActionOfALaterChange(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	answered := story{
		{by: writer, does: opens},
		{after: whenClosed, by: mona, does: "ask, +needs info"},
		{after: 2 * time.Second, by: writer, does: "comment, -closed", mishap: reversed},
	}
	expectNoFaults(t, scene{policy: templates, tracker: github, feed: webhooks, stories: []story{answered}})
}

// The first answer's action waits for an opposing action. The second answer's action then does the same work first.
func TestAnAnswerOvertakesOneThatAwaitsAnOpposingAction(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	answeredTwice := story{
		{by: writer, does: "open, +bug"},
		{after: 4 * time.Minute, by: mona, does: asks},
		{after: later, by: writer, does: comments},
		{after: 46200 * time.Millisecond, by: mona, does: "comment, +waiting"},
		{after: 6100 * time.Millisecond, by: writer, does: "comment, +closed"},
		{after: 6 * time.Second, by: writer, does: comments},
	}
	expectNoFaults(t, scene{policy: waitingForAuthor, tracker: github, feed: polls, stories: staggered(poll.FastDefault, time.Second, answeredTwice)})
}

func TestOnlyAnActionInItsWayExcusesAMissedComment(t *testing.T) {
	t.Parallel()
	const written, arrived, turn, tooLate = 10 * time.Second, 12 * time.Second, 15 * time.Second, time.Minute
	needsBoth := func(_ *moment, f facts) bool { return f["waiting"] && f[closed] }
	removal := func(by, label string, at time.Duration) moment {
		card := facts{"waiting": true, label: true}
		return moment{by: by, action: true, at: at, before: card, after: card.with(piece{remove: label})}
	}
	rowAt := func(at time.Duration) []firing {
		return []firing{{trigger: "answered", at: at, cause: cause{text: "Note."}}}
	}
	for name, c := range map[string]struct {
		action   moment
		outdated []firing
		excused  bool
	}{
		"the label goes before the arrival": {removal("other", "waiting", written), nil, true},
		"another label goes":                {removal("other", "bug", written), nil, false},
		"the row finds its work done":       {removal("answered", "waiting", turn), rowAt(turn), true},
		"there is no row":                   {removal("answered", "waiting", turn), nil, false},
		"the row is too late":               {removal("answered", "waiting", turn), rowAt(tooLate), false},
		"the row ends before that work":     {removal("answered", "waiting", turn), rowAt(arrived), false},
		"another trigger passes the row":    {removal("other", "waiting", turn), rowAt(turn), false},
	} {
		state := facts{"waiting": true, closed: true}
		comment := moment{at: written, arrived: arrived, text: "Note.", before: state, after: state}
		h := &history{bounds: virtualBounds(scene{tracker: gitea, feed: webhooks}), moments: []moment{comment, c.action}, outdated: c.outdated}
		o := &oracle{history: h}
		o.checkReplies("answered", deed{move: "todo"}, needsBoth)
		assert.Equal(t, c.excused, len(o.faults) == 0, name)
	}
}
