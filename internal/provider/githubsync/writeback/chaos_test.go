package writeback_test

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/internal/testing/random"
)

// revertsALostWrite is the seed of a story in which a person reverts a write whose response was lost.
const revertsALostWrite = 5042108269519765256

// TestBothSidesAgreeInTheEnd lets people and a bot change an issue on GitHub and its card here, while
// webhooks are doubled, delayed and reordered, and answers of GitHub get lost. In the end both are the same.
func TestBothSidesAgreeInTheEnd(t *testing.T) {
	first := random.Seed(t)
	seeds := []uint64{revertsALostWrite}
	for n := range random.Longer(uint64(30)) {
		seeds = append(seeds, first+n)
	}
	for _, seed := range seeds {
		t.Run(strconv.FormatUint(seed, 10), func(t *testing.T) {
			s := &story{t: t, Rand: rand.New(rand.NewPCG(seed, 0))}
			if seed%2 == 0 {
				s.world = newWorld(t)
			} else {
				s.world = newWorld(t, onProject(&s.project))
				s.learn(t)
			}
			s.tell(1 + int(seed%30)/2)
		})
	}
}

// story is what people do on both sides, and what becomes of it.
type story struct {
	*world
	*rand.Rand
	t       *testing.T
	project *githubtest.Project // nil: the column is that of the issue's state
	issue   *githubtest.Issue
	late    []*githubtest.Delivery // webhooks that are still to come
}

func (s *story) tell(steps int) {
	at := time.Now()
	s.gh.Clock(func() time.Time { return at })
	s.issue = s.repo.Open("mona", githubtest.IssueSpec{Title: "A bug"})
	if s.project != nil {
		s.project.Move("mona", s.issue, "Todo")
	}
	s.gh.Wait()
	s.gh.Hold()
	for range steps {
		at = at.Add(time.Second + time.Duration(s.IntN(4000))*time.Millisecond) // only the catch-up tells the order within a second
		s.step()
	}
	s.note("the end")
	for rounds := 0; rounds == 0 || s.write(); rounds++ {
		require.Less(s.t, rounds, 20, "it does not come to rest")
		at = at.Add(time.Minute)
		s.store.pass(time.Minute) // a write that waits for a lost response sends no request, and so does not see GitHub's clock
		for s.late = append(s.late, s.gh.Held()...); len(s.late) > 0; {
			s.arrive()
		}
	}
	card := s.card(s.t, s.issue)
	require.ElementsMatch(s.t, s.issue.Labels(), card.Labels)
	if s.project != nil {
		require.Equal(s.t, strings.ToLower(s.project.Status(s.issue)), card.ColumnID)
	} else {
		require.Equal(s.t, s.issue.Closed(), card.ColumnID == "done")
	}
}

func (s *story) note(what string, args ...any) {
	s.t.Logf(what+": GitHub has %v, closed: %v", append(args, s.issue.Labels(), s.issue.Closed())...)
}

func (s *story) step() {
	label := []string{"bug", "docs"}[s.IntN(2)]
	column := []string{"todo", "ready", "done"}[s.IntN(3)]
	switch s.IntN(7) {
	case 0:
		if slices.Contains(s.issue.Labels(), label) {
			s.issue.Unlabel("mona", label)
		} else {
			s.issue.Label("mona", label)
		}
		s.note("%s is toggled on GitHub", label)
	case 1:
		switch {
		case s.project != nil:
			by := []string{"mona", "github-project-automation[bot]"}[s.IntN(2)]
			s.project.Move(by, s.issue, strings.ToUpper(column[:1])+column[1:])
		case column == "done":
			s.issue.Close("mona")
		default:
			s.issue.Reopen("mona")
		}
		s.note("moved to %s on GitHub", column)
	case 2:
		labels := s.card(s.t, s.issue).Labels
		if slices.Contains(labels, label) {
			labels = slices.DeleteFunc(slices.Clone(labels), func(l string) bool { return l == label })
		} else {
			labels = append(slices.Clone(labels), label)
		}
		s.label(s.t, s.issue, labels...)
		s.note("the card gets %v", labels)
	case 3:
		s.move(s.t, s.issue, column)
		s.note("the card is moved to %s", column)
	case 4, 5:
		if s.late = append(s.late, s.gh.Held()...); len(s.late) > 0 {
			s.arrive()
		}
	case 6:
		if s.IntN(3) == 0 {
			s.gh.MayLoseAnswer([]string{"issues/add-labels", "issues/remove-label", "issues/update", "updateProjectV2ItemFieldValue"}[s.IntN(4)])
		}
		s.write()
	}
}

// arrive delivers a webhook. It may come again.
func (s *story) arrive() {
	i := s.IntN(len(s.late))
	d := s.late[i]
	s.deliver(s.t, d)
	if s.IntN(5) > 0 {
		s.late = slices.Delete(s.late, i, i+1)
	}
	s.note("  %s %s arrives", d.Event, d.Action)
}

// write carries out the rows that are due, and reports whether there were any.
func (s *story) write() bool {
	rows := s.claim(s.t)
	for i := range rows {
		outcome, err := s.world.write(s.t, &rows[i])
		s.note("  written: %s %v", outcome, err)
	}
	return len(rows) > 0
}
