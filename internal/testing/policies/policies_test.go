package policies

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"pgregory.net/rapid"

	"github.com/triggerd/triggerd/internal/testing/random"
	"github.com/triggerd/triggerd/internal/testing/tier"
)

const storiesPerScene = 6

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
		return s
	}).Example(seed)
}

func TestGeneratedStories(t *testing.T) { //nolint:tparallel // the scenes add to common counts
	tier.Slow(t)
	t.Parallel()
	first, scenes := int(random.Seed(t)), random.Longer(len(settings()))
	played, fired, reported := 0, map[string]int{}, map[string]bool{}
	for n := range scenes {
		s := sceneOf(first + n)
		t.Run(fmt.Sprintf("%d %s", first+n, s.name()), func(t *testing.T) {
			histories, faults := playVirtual(t, s)
			played++
			for _, h := range histories {
				for _, f := range h.firings {
					fired[f.trigger]++
				}
			}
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
	t.Logf("%d stories; firings: %v", played*storiesPerScene, fired)
	assert.NotEmpty(t, fired)
	if played >= 100 { // fewer scenes may miss a rare trigger
		for _, p := range policies {
			assert.Subset(t, slices.Collect(maps.Keys(fired)), p.modelled(), "some triggers never fired")
		}
	}
}

// modelled returns the triggers that the model knows.
func (p *policy) modelled() []string {
	names := slices.AppendSeq(slices.Collect(maps.Keys(p.replies)), maps.Keys(p.timers))
	for _, triggers := range []map[string]condition{p.greetings, p.changes, p.states} {
		names = slices.AppendSeq(names, maps.Keys(triggers))
	}
	return names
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
