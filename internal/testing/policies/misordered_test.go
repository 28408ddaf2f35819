package policies

import (
	"testing"
	"time"

	"github.com/triggerd/triggerd/internal/testing/tier"
)

// misorderedScenes end wrong, as their comments say, unless a webhook in doubt becomes a look-up.
// Each is the short form of the scene with its seed.
var misorderedScenes = map[string]scene{
	// A late comment on a closed issue misses its trigger.
	"770129": {policy: waitingForAuthor, tracker: linear, stories: []story{{
		{by: outsider, does: opens},
		{after: 80 * time.Second, by: mona, does: "+closed"},
		{after: 150 * time.Second, by: outsider, does: "comment, -closed", late: latest},
		{after: atOnce, by: mona, does: "+closed"},
	}}},
	// The close is applied before the label, whose trigger then reopens the issue.
	"770181": {policy: templates, tracker: linear, stories: []story{{
		{after: 6 * time.Second, by: writer, does: opens},
		{after: 1100 * time.Millisecond, by: mona, does: "+approved", late: latest},
		{after: 6 * time.Second, by: writer, does: "comment, +closed", late: latest},
	}}},
	// A label is added again in the second of triggerd's removal, so the next comment misses its trigger.
	"1343928609723402552": {policy: templates, tracker: github, stories: staggered(40*time.Second, 10300*time.Millisecond, story{
		{by: outsider, does: opens},
		{after: 20 * time.Second, by: mona, does: "+needs info"},
		{after: later, by: outsider, does: comments},
		{after: atOnce, by: mona, does: "ask, +needs info", late: latest},
		{after: later, by: outsider, does: comments},
	})},
	// A reopening overtakes a comment and its close, so the comment sees a closed card.
	"1343928609723402596": {policy: waitingForAuthor, tracker: linear, stories: []story{{
		{by: outsider, does: opens},
		{after: 40 * time.Second, by: mona, does: "+closed"},
		{after: 2900 * time.Millisecond, by: outsider, does: comments},
		{after: 4 * time.Minute, by: outsider, does: "comment, +closed", late: 2 * time.Second},
		{after: atOnce, by: mona, does: "-closed, comment", mishap: split},
	}}},
	// A pull request overtakes its issue's creation, and the issue is closed as stale before a poll links the two.
	"7053822797361254703": {policy: templates, tracker: linear, stories: []story{
		// After the first webhook, polls are minutes apart. The comment makes the scene last until the next one.
		{{after: 6 * time.Second, by: writer, does: opens}, {after: whenClosed, by: writer, does: comments}},
		{{after: later, by: outsider, does: opens, mishap: reversed}, {after: 1100 * time.Millisecond, by: writer, does: "+pull"}, {after: later, by: outsider, does: comments}},
	}},
	// A close reveals an earlier label, which a comment between the two does not see.
	"930026": {policy: waitingForAuthor, tracker: github, stories: []story{{
		{by: writer, does: opens},
		{after: later, by: mona, does: "+waiting", late: latest},
		{after: 2 * time.Second, by: writer, does: "comment, +closed", mishap: reversed},
	}}},
	// A comment overtakes a reopening, and is overtaken by the close of its own second.
	"930038": {policy: waitingForAuthor, tracker: github, stories: staggered(time.Second, 400*time.Millisecond, story{
		{by: outsider, does: opens},
		{after: later, by: mona, does: "+closed"},
		{after: later, by: mona, does: "-closed", late: latest},
		{after: 3 * time.Second, by: outsider, does: "comment, +closed", mishap: reversed},
	})},
	// An assignment reveals an earlier reopening, so a question between the two sees a closed card.
	"930302": {policy: waitingForAuthor, tracker: linear, stories: []story{{
		{by: writer, does: opens},
		{after: 4 * time.Minute, by: mona, does: "+closed"},
		{after: later, by: mona, does: "-closed", late: latest},
		{after: 3 * time.Second, by: mona, does: asks, late: 2 * time.Second},
		{after: atOnce, by: mona, does: "+@mona"},
	}}},
	// An assignment of an outsider's new issue is late, so the issue is asked for an owner.
	"7053822797361254830": {policy: families, tracker: github, stories: []story{{
		{after: 2900 * time.Millisecond, by: outsider, does: opens},
		{after: 40 * time.Second, by: mona, does: "+@mona", late: latest},
		{after: 3100 * time.Millisecond, by: mona, does: "+bug"},
	}}},
}

func TestT12_WebhooksOutOfOrder(t *testing.T) { //nolint:tparallel // in virtual time, a scene never waits
	tier.Slow(t)
	t.Parallel()
	for seed, s := range misorderedScenes {
		s.feed = webhooks
		t.Run(seed, func(t *testing.T) { expectNoFaults(t, s) })
	}
}

// The close has the sender and the second of the edit that revealed it, but is no part of "Close with comment".
func TestT12_AnEditRevealsACloseInTheSecondOfAComment(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	stories := staggered(time.Second, 400*time.Millisecond, story{
		{by: writer, does: opens},
		{after: later, by: mona, does: "+closed", late: latest},
		{after: 6 * time.Second, by: writer, does: "retitle", late: 2 * time.Second},
		{after: atOnce, by: writer, does: "comment, -closed", late: 2 * time.Second},
	})
	expectNoFaults(t, scene{policy: waitingForAuthor, tracker: github, feed: webhooks, stories: stories})
}

// Soon after triggerd has reopened an issue, a person's reopening overtakes the close of the same second.
func TestAReopeningThatLooksLikeAnEchoOvertakesAClose(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	stories := staggered(time.Minute, 20300*time.Millisecond, story{
		{by: writer, does: opens},
		{after: later, by: mona, does: "+closed"},
		{after: 1100 * time.Millisecond, by: writer, does: comments},
		{after: 1100 * time.Millisecond, by: mona, does: "+waiting"},
		{after: 2900 * time.Millisecond, by: writer, does: "comment, +closed", late: 2 * time.Second},
		{after: atOnce, by: mona, does: "-closed"},
	})
	expectNoFaults(t, scene{policy: waitingForAuthor, tracker: github, feed: webhooks, echo: latest, stories: stories})
}
