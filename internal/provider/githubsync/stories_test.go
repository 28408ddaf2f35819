package githubsync

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/random"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// recently reports whether one of the fields was changed on GitHub within the last seconds. What
// toggles faster is beyond any merging (docs/github-webhooks.md).
func (s *story) recently(keys ...string) bool {
	return slices.ContainsFunc(keys, func(k string) bool { return s.now.Sub(s.changed[k]) < 6*time.Second })
}

// step does something at random.
func (s *story) step(lossy, board bool) {
	s.now = s.now.Add(time.Duration(s.r.IntN(4000)) * time.Millisecond)
	statuses := []string{"s1", "s2", "s3"}
	switch what := s.r.IntN(12); {
	case what < 3:
		if s.m.Project != nil {
			to := statuses[s.r.IntN(3)]
			if s.recently("statuss1", "statuss2", "statuss3", "status") {
				return
			}
			if s.onGitHub(people["mona"], actionStatus, to) && to == "s2" {
				s.entered++
			}
			return
		}
		if s.recently("labeledbug", "unlabeledbug") {
			return
		}
		if !s.onGitHub(people["mona"], actionLabeled, "bug") {
			s.onGitHub(people["mona"], actionUnlabeled, "bug")
		} else {
			s.set++
		}
	case what == 3:
		s.onGitHub(people["mona"], []string{actionLabeled, actionUnlabeled}[s.r.IntN(2)], "docs")
	case what < 8 && len(s.onTheWay) > 0:
		i := 0
		if lossy {
			i = s.r.IntN(len(s.onTheWay))
		}
		d := s.onTheWay[i]
		switch {
		case lossy && s.r.IntN(4) == 0:
			s.say("  lost: %s of %v", d.d.Action, deliverySecond(d.id))
		case lossy && s.r.IntN(8) == 0:
			s.deliver(d)
			return // it comes again
		default:
			s.deliver(d)
		}
		s.onTheWay = slices.Delete(s.onTheWay, i, i+1)
	case what == 8:
		s.look()
	case what == 9 && board && s.card != nil:
		if s.m.Project != nil {
			to := []string{"open", "ready", "doing"}[s.r.IntN(3)]
			if to == s.card.ColumnID {
				return
			}
			if to == "ready" {
				s.entered++
			}
			s.say("board: moved to %s", to)
			s.onBoard(tracker.KindMoved, func(c *tracker.Card) { c.ColumnID = to })
			return
		}
		if s.card.HasLabel("bug") {
			s.say("board: label off")
			s.onBoard(tracker.KindUnlabeled, func(c *tracker.Card) { c.RemoveLabels([]string{"bug"}) })
		} else {
			s.set++
			s.say("board: label on")
			s.onBoard(tracker.KindLabeled, func(c *tracker.Card) { c.SetLabel("bug") })
		}
	case what > 9:
		s.write(lossy)
	}
}

// end lets everything come to rest.
func (s *story) end() {
	for range 3 {
		s.now = s.now.Add(10 * time.Second)
		for len(s.onTheWay) > 0 {
			s.deliver(s.onTheWay[0])
			s.onTheWay = s.onTheWay[1:]
		}
		for s.write(false) {
			s.now = s.now.Add(time.Second)
		}
		s.now = s.now.Add(10 * time.Second)
		s.look()
	}
}

func (s *story) check() {
	want := s.m.OpenColumn
	if s.issue.State == stateClosed {
		want = s.m.ClosedColumn
	}
	if s.m.Project != nil {
		for _, status := range s.m.Project.Statuses {
			if status.ID == s.item.StatusID {
				want = status.Column
			}
		}
	}
	require.Equal(s.t, want, s.card.ColumnID, "%s", s.text())
	for _, l := range []string{"bug", "docs"} {
		require.Equal(s.t, s.hasLabel(l) >= 0, s.card.HasLabel(l), "%s\n%s", l, s.text())
	}
	require.LessOrEqual(s.t, s.forLabel, s.set, "%s", s.text())
	require.LessOrEqual(s.t, s.forColumn, s.entered, "%s", s.text())
}

func TestRandomStories(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	first := random.Seed(t)
	for _, m := range []Mapping{mapping, withProject()} {
		for _, board := range []bool{false, true} {
			for n := range random.Longer(uint64(500)) {
				seed := first + n
				s := newStory(t, m, seed)
				s.ahead = time.Duration(int(seed%3)-1) * 500 * time.Millisecond
				s.look()
				for range 10 + s.r.IntN(20) {
					s.step(true, board)
				}
				s.end()
				s.check()
				if !board {
					require.GreaterOrEqual(t, s.forLabel+s.forColumn, s.told, "%s", s.text())
				}
			}
		}
	}
}
