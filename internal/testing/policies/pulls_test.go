package policies

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"pgregory.net/rapid"

	"github.com/triggerd/triggerd/internal/testing/random"
	"github.com/triggerd/triggerd/internal/testing/tier"
)

// pullPolicy labels pull requests by their paths and fields, closes stale ones, and has a trigger for each event.
var pullPolicy = &policy{name: "pull requests", files: []string{`
triggers:
  - &pushed
    name: pushed
    on: {board: team, cards: pull_requests, kinds: [pull_request.pushed]}
    outsiders: allow
    do: {add_labels: [seen]}
  - {<<: *pushed, name: opened, when: 'event.notice.result == "opened"'}
  - {<<: *pushed, name: docs, when: 'card.pull_request.files.exists(f, glob(f, "docs/**"))', do: {add_labels: [docs]}}
  - {<<: *pushed, name: no-docs, when: '!card.pull_request.files.exists(f, glob(f, "docs/**"))', do: {remove_labels: [docs]}}

  - {<<: *pushed, name: created, on: {board: team, kinds: [card.created]}, when: 'card.pull_request.base != ""'}
  - {<<: *pushed, name: approved, on: {board: team, cards: all, kinds: [pull_request.approved]}}
  - {<<: *pushed, name: changes-requested, on: {board: team, cards: all, kinds: [pull_request.changes_requested]}}
  - {<<: *pushed, name: reviewed, on: {board: team, cards: all, kinds: [pull_request.reviewed]}}
  - {<<: *pushed, name: closed, on: {board: team, cards: pull_requests, kinds: [pull_request.closed]}}
  - {<<: *pushed, name: merged, on: {board: team, cards: pull_requests, kinds: [pull_request.merged]}}
  - {<<: *pushed, name: for-links, on: {board: team, kinds: [pull_request.approved, pull_request.closed, pull_request.merged]}}
  - {<<: *pushed, name: for-issues, on: {board: team, cards: issues, kinds: [card.activity]}}

  - &state
    name: wip
    on: {board: team, cards: pull_requests}
    when: card.pull_request.draft
    outsiders: allow
    do: {add_labels: [wip]}
  - {<<: *state, name: ready, when: '!card.pull_request.draft', do: {remove_labels: [wip]}}
  - {<<: *state, name: backport, when: 'glob(card.pull_request.base, "release-*")', do: {add_labels: [backport]}}
  - {<<: *state, name: no-backport, when: '!glob(card.pull_request.base, "release-*")', do: {remove_labels: [backport]}}
  - {<<: *state, name: large, when: card.pull_request.additions > 2, do: {add_labels: [large]}}
  - {<<: *state, name: small, when: card.pull_request.additions <= 2, do: {remove_labels: [large]}}

  - {name: warn, on: {board: team, cards: pull_requests}, if: {labels_none: [stale]}, idle: 60d, outsiders: allow, do: {add_labels: [stale]}}
  - {name: close, on: {board: team, cards: pull_requests}, if: {labels_all: [stale]}, idle: 7d, outsiders: allow, do: {move: dropped}}
  - name: revive
    on: {board: team, cards: pull_requests, kinds: [card.activity]}
    if: {labels_all: [stale]}
    outsiders: allow
    do: {remove_labels: [stale]}
`}}

func pullSettings() []scene {
	return slices.DeleteFunc(settings(), func(s scene) bool { return s.tracker != gitea && s.tracker != github })
}

func pullSceneOf(seed int) scene {
	s := pullSettings()[seed%len(pullSettings())]
	s.policy = pullPolicy
	return rapid.Custom(func(t *rapid.T) scene {
		s.echo = oneOf(t, lateness...)
		s.stories = rapid.SliceOfN(pullStories(), storiesPerScene, storiesPerScene).Draw(t, "stories")
		return s
	}).Example(seed)
}

func TestGeneratedPullRequests(t *testing.T) { //nolint:tparallel // the scenes add to common counts
	tier.Slow(t)
	t.Parallel()
	first, scenes := int(random.Seed(t)), random.Longer(len(pullSettings()))
	played := 0
	requests, firings := map[string]int{}, map[string]int{}
	for n := range scenes {
		s := pullSceneOf(first + n)
		t.Run(fmt.Sprintf("%d %s", first+n, s.name()), func(t *testing.T) {
			played++
			for _, h := range expectRightPulls(t, s) {
				for _, a := range h.acts {
					requests[a.verb]++
				}
				for name, times := range h.firings {
					firings[name] += len(times)
				}
			}
		})
	}
	t.Logf("%d stories; requests: %v; firings: %v", played*storiesPerScene, requests, firings)
	usualScenes := first == 1 && played == scenes
	if usualScenes || played >= manyScenes {
		for _, verb := range slices.Concat(pullOpenings, pullPushes, pullReviews, []string{togglesDraft, retargets, togglesClosed, merges}) {
			assert.Positive(t, requests[verb], "no story has the step %q", verb)
		}
		for _, name := range []string{"docs", "wip", "backport", "large", "closed", "warn", "revive", "close"} {
			assert.Positive(t, firings[name], "%s has never fired", name)
		}
	}
}

func TestAReopenedPullRequestIsMergedAtOnce(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	expectRightPulls(t, scene{policy: pullPolicy, tracker: gitea, feed: polls, stories: []story{
		{{by: writer, does: opens}, {after: whenClosed, by: mona, does: merges}},
		{{by: writer, does: opens}, {by: writer, does: togglesClosed}, {after: closeAfter, by: mona, does: merges}},
	}})
}

// The review's webhook shows the pull request open, before the webhooks of its close and its reopening arrive.
func TestALateCloseOfAReopenedPullRequestIsNoMerge(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	expectRightPulls(t, scene{policy: pullPolicy, tracker: github, feed: webhooks, stories: []story{{
		{by: outsider, does: opens},
		{after: 20 * time.Second, by: outsider, does: togglesClosed, late: 10 * time.Second},
		{after: 6 * time.Second, by: mona, does: requestsChanges, late: 10 * time.Second, mishap: reversed},
		{after: 100 * time.Millisecond, by: mona, does: requestsChanges, mishap: reversed},
		{after: 6 * time.Second, by: outsider, does: togglesClosed, late: 2 * time.Second, mishap: reversed},
	}}})
}

func TestAPushDuringAnUnseenReopeningCounts(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	closes := step{by: writer, does: togglesClosed}
	for _, tracker := range []trackerKind{gitea, github} {
		expectRightPulls(t, scene{policy: pullPolicy, tracker: tracker, feed: polls, stories: []story{
			{{by: writer, does: opens}, closes, {after: closeAfter, by: writer, does: pushesDocs}, closes},
		}})
	}
}

// expectRightPulls plays a scene, and reports each story that ends wrong with its timeline.
func expectRightPulls(t *testing.T, s scene) []*pullHistory {
	t.Helper()
	histories := playPulls(t, s)
	for i, h := range histories {
		faults := h.judge()
		for _, f := range faults {
			t.Errorf("%s: %s", f.kind, f.detail)
		}
		if len(faults) > 0 {
			alone := s
			alone.stories = s.stories[i : i+1]
			t.Logf("%s%s", alone, h)
		}
	}
	return histories
}
