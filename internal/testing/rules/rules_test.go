package rules

import (
	"fmt"
	"slices"
	"sync"
	"testing"

	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// rule is a board rule, and a story that shows it at work.
type rule struct {
	// number is the rule's place in a survey of sixty, or above that for a later addition.
	// docs/reference/limits.md says what the missing ones need.
	number int
	says   string
	about  subject
	// file is the rule's triggers.yaml. A line that ends with warnedMark is added only after a warning suggests it,
	// and one with replacedMark is removed then.
	file string
	play func(*world)
}

// subject says on which boards a rule is played.
type subject int

const (
	cards        subject = iota // on a local board
	issues                      // also on GitHub
	onlyIssues                  // only on GitHub
	linearIssues                // only on Linear
	pulls                       // only on GitHub, where pull requests have cards
	payloads                    // the same, and events have the payloads of webhooks
)

// source is where a board's changes come from.
type source string

const (
	local    source = "local"
	webhooks source = "webhooks"
	polling  source = "polling"
	// linear is polled.
	linear source = "linear"
)

// Each rule runs on both stores. A rule about issues runs by webhooks on one, and by polling on the other.
// A rule for Linear runs only on the store that polls, and a rule that reads payloads only by webhooks.
func TestRules(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	rules := slices.Concat(projectRules, waitingRules, exampleRules, pullRules, housekeepingRules, issueRules, scheduledRules, cardRules)
	t.Run("embedded", func(t *testing.T) {
		t.Parallel()
		playAll(t, boardmem.New(), polling, rules)
	})
	t.Run("payloads", func(t *testing.T) {
		t.Parallel()
		playAll(t, boardmem.New(), webhooks, payloadRules)
	})
	t.Run("mongodb", func(t *testing.T) {
		tier.Soak(t)
		t.Parallel()
		playAll(t, testdb.Store(t), webhooks, slices.Concat(rules, payloadRules))
	})
}

// rulesAtOnce is beyond the limit of parallel tests, because a rule mostly waits for a poll or a timer.
const rulesAtOnce = 16

func playAll(t *testing.T, store trigger.Store, github source, rules []rule) {
	t.Helper()
	s := newSite(t, store, github)
	sources := map[subject][]source{cards: {local}, issues: {github, local}, onlyIssues: {github}, pulls: {github}, payloads: {github}}
	options := map[subject][]string{pulls: {withPulls}, payloads: {withPulls, withPayloads}}
	if github == polling {
		sources[linearIssues] = []source{linear}
	}
	slots := make(chan struct{}, rulesAtOnce)
	var all sync.WaitGroup
	for _, r := range rules {
		for _, from := range sources[r.about] {
			slots <- struct{}{}
			all.Go(func() {
				defer func() { <-slots }()
				t.Run(fmt.Sprintf("%02d %s: %s", r.number, from, r.says), func(t *testing.T) {
					w := s.newWorld(t, fmt.Sprintf("rule-%d-%s", r.number, from), from, options[r.about]...)
					defer w.disconnect()
					w.save(r.file)
					r.play(w)
					w.settle()
				})
			})
		}
	}
	all.Wait()
}
