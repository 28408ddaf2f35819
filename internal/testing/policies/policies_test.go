package policies

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"pgregory.net/rapid"

	"github.com/triggerd/triggerd/internal/testing/random"
	"github.com/triggerd/triggerd/internal/testing/tier"
)

const (
	storiesPerScene = 6
	// manyScenes is how many scenes of any seed must fire each trigger with their generated stories alone.
	manyScenes = 100
)

// olderStories are the half of a scene's stories that happen to older issues on Linear.
var olderStories = []int{0, 1, 3}

// settings are the combinations of a tracker and a feed. Webhooks have more ways to go wrong, so they come twice.
func settings() []scene {
	all := []scene{{tracker: local}}
	for _, tracker := range []trackerKind{gitea, github, linear} {
		for _, feed := range []feed{webhooks, webhooks, polls, latePolls} {
			all = append(all, scene{tracker: tracker, feed: feed})
		}
	}
	return all
}

// sceneOf generates a scene. Consecutive seeds go through all policies in all settings, because their
// numbers have no common divisor.
func sceneOf(seed int) scene {
	s := settings()[seed%len(settings())]
	s.policy = policies[seed%len(policies)]
	return rapid.Custom(func(t *rapid.T) scene {
		s.echo = oneOf(t, lateness...)
		s.stories = rapid.SliceOfN(stories(s.policy, 2), storiesPerScene, storiesPerScene).Draw(t, "stories")
		if s.tracker == linear {
			for _, i := range olderStories {
				s.stories[i] = s.stories[i].onOlderIssue()
			}
		}
		return s
	}).Example(seed)
}

func TestGeneratedStories(t *testing.T) { //nolint:tparallel // the scenes add to common counts
	tier.Slow(t)
	t.Parallel()
	first, scenes := int(random.Seed(t)), random.Longer(len(settings()))
	played := 0
	covered := coverage{}
	reported := map[string]bool{}
	for n := range scenes {
		s := sceneOf(first + n)
		s.stories = append(s.stories, s.policy.rare...)
		t.Run(fmt.Sprintf("%d %s", first+n, s.name()), func(t *testing.T) {
			histories, faults := playVirtual(t, s)
			played++
			covered.addChanges(histories)
			if scenes >= manyScenes {
				histories = histories[:storiesPerScene]
			}
			covered.addFirings(histories)
			for _, f := range faults {
				if reported[f.kind] {
					t.Errorf("%s: %s", f.kind, f.detail)
				} else {
					t.Error(shortReport(t, s, f))
				}
				reported[f.kind] = true
			}
		})
	}
	t.Logf("%d stories; firings and changes: %v", played*storiesPerScene, covered)
	assert.NotEmpty(t, covered)
	usualScenes := first == 1 && played == scenes
	if usualScenes || played >= manyScenes { // a few other scenes may miss a rare trigger
		for _, p := range policies {
			assert.Empty(t, covered.missing(p), "the stories don't cover the policy %q", p.name)
		}
	}
}

// shortReport describes a short scene with the same kind of fault.
func shortReport(t *testing.T, s scene, f fault) string {
	t.Helper()
	s = shrink(s, func(simpler scene) bool {
		_, faults := playVirtual(t, simpler)
		i := slices.IndexFunc(faults, func(other fault) bool { return other.kind == f.kind })
		if i >= 0 {
			f = faults[i]
		}
		return i >= 0
	})
	return fmt.Sprintf("%s\n%s", s, f)
}

func (f fault) String() string { return fmt.Sprintf("%s: %s\n%s", f.kind, f.detail, f.history) }
