package follow

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/testing/exceptions"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/internal/testing/random"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// TestCardsEndAsGitHubHasThem lets people act while webhooks are lost, doubled, delayed and reordered.
// At the end, the cards are as the issues. Each label that is still there has fired when it was set, and
// none has fired more often than it was set. So it is with the statuses of a project.
func TestCardsEndAsGitHubHasThem(t *testing.T) {
	t.Parallel()
	tally := exceptions.Enforce(t)
	first := random.Seed(t)
	for n := range random.Longer(uint64(30)) {
		seed := first + n
		t.Run(strconv.FormatUint(seed, 10), func(t *testing.T) {
			t.Parallel()
			(&story{world: newWorld(t, newMem()), Rand: rand.New(rand.NewPCG(seed, 0)), set: map[string][]time.Time{}, tally: tally}).tell(1+int(seed%60)/3, seed%4 == 3)
		})
		if seed%2 == 0 {
			continue
		}
		t.Run(fmt.Sprint(seed, " on a project"), func(t *testing.T) {
			t.Parallel()
			s := &story{world: newWorld(t, newMem()), Rand: rand.New(rand.NewPCG(seed, 1)), set: map[string][]time.Time{}, tally: tally}
			s.project = s.Project("octo", "Plan", "Todo", "Ready", "Doing")
			s.tell(1+int(seed%60)/3, false)
		})
	}
}

// story is what people do, and what becomes of the webhooks.
type story struct {
	*world
	*rand.Rand
	project *githubtest.Project // nil if the board has none
	process *process
	tally   *exceptions.Tally
	issues  []*githubtest.Issue
	late    []*githubtest.Delivery // webhooks that may still come
	set     map[string][]time.Time // when each label was set, by "#1 bug", and each status, by "#1 → ready"
}

// tell carries out a number of steps. If they are hasty, a label can be set and taken off within a
// second. Then it can't always be told what happened, but the cards end right.
func (s *story) tell(steps int, hasty bool) {
	s.Repo("octo/hello")
	process, last := s.connected("octo/hello")
	if s.process = process; s.project != nil {
		s.connect(func(h *trigger.HookSpec) { h.Project = s.project.URL })
		process.rounds()
	}
	for range steps {
		if hasty {
			s.pass(time.Duration(s.IntN(2000)) * time.Millisecond)
		} else {
			s.pass(time.Duration(3+s.IntN(200)) * time.Second)
		}
		s.act()
		s.arrive()
		if s.IntN(5) == 0 {
			s.note("catch-up")
			s.pass(provider.PollEveryDefault)
			process.rounds()
		}
	}
	s.note("the end")
	for range 2 {
		s.pass(2 * provider.PollEveryDefault)
		process.rounds()
	}
	s.deliver(s.late...)

	var want []string
	for _, issue := range s.issues {
		column := "open"
		if issue.Closed() {
			column = "done"
		}
		if s.project != nil && s.project.Status(issue) != "" {
			column = strings.ToLower(s.project.Status(issue))
		}
		want = append(want, sorted(fmt.Sprintf("hello#%d %s: %s", issue.Number, column, strings.Join(issue.Labels(), ", "))))
	}
	cards := s.cards()
	for i := range cards {
		cards[i] = sorted(cards[i])
	}
	require.ElementsMatch(s.t, want, cards)
	if hasty {
		return
	}
	fired, shown := s.fired(last)
	for label, times := range s.set {
		require.LessOrEqual(s.t, len(fired[label]), len(times), label)
		number, name, _ := strings.Cut(label, " ")
		n, err := strconv.Atoi(number[1:])
		require.NoError(s.t, err)
		if slices.Contains(s.issues[n-1].Labels(), name) || s.project != nil && name == "→ "+strings.ToLower(s.project.Status(s.issues[n-1])) {
			hasFired := slices.ContainsFunc(fired[label], func(at time.Time) bool { return !at.Before(times[len(times)-1]) })
			s.tally.Excepts("shownByMove", !hasFired)
			seen := slices.Concat(fired[label], shown[label])
			require.NotEmpty(s.t, seen, label)
			require.False(s.t, slices.MaxFunc(seen, time.Time.Compare).Before(times[len(times)-1]), label)
		}
	}
}

// sorted returns a card as cards does, with its labels in order.
func sorted(card string) string {
	place, list, _ := strings.Cut(card, ": ")
	labels := strings.Split(list, ", ")
	slices.Sort(labels)
	return place + ": " + strings.Join(labels, ", ")
}

func (s *story) note(what string, args ...any) {
	s.t.Logf("%s %s", s.now().Format(time.TimeOnly), fmt.Sprintf(what, args...))
}

// act lets somebody change something.
func (s *story) act() {
	name := []string{"bug", "docs", "ready"}[s.IntN(3)]
	if len(s.issues) == 0 || s.IntN(7) == 0 {
		issue := s.Repo("octo/hello").Open("mona", githubtest.IssueSpec{Title: "New", Labels: []string{name}})
		s.issues = append(s.issues, issue)
		s.sets(issue, name)
		s.note("#%d is opened with %s", issue.Number, name)
		return
	}
	issue := s.issues[s.IntN(len(s.issues))]
	if status := []string{"Todo", "Ready", "Doing"}[s.IntN(3)]; s.project != nil && s.IntN(2) == 0 {
		if s.project.Status(issue) != status {
			s.project.Move("mona", issue, status)
			s.sets(issue, "→ "+strings.ToLower(status))
			s.note("#%d is moved to %s", issue.Number, status)
		}
		return
	}
	switch n := s.IntN(5); {
	case n < 2 && slices.Contains(issue.Labels(), name):
		issue.Unlabel("mona", name)
		s.note("#%d loses %s", issue.Number, name)
	case n < 2:
		issue.Label("mona", name)
		s.sets(issue, name)
		s.note("#%d gets %s", issue.Number, name)
	case n == 2 && issue.Closed():
		issue.Reopen("mona")
		s.note("#%d is reopened", issue.Number)
	case n == 2:
		issue.Close("mona")
		s.note("#%d is closed", issue.Number)
	default:
		issue.Edit("mona", "Title "+name, "")
		s.note("#%d is edited", issue.Number)
	}
}

func (s *story) sets(issue *githubtest.Issue, name string) {
	label := fmt.Sprintf("#%d %s", issue.Number, name)
	s.set[label] = append(s.set[label], s.now())
}

// arrive delivers some webhooks, loses others, and keeps the rest for later. Some come again.
func (s *story) arrive() {
	s.late = append(s.late, s.Held()...)
	s.Shuffle(len(s.late), func(i, k int) { s.late[i], s.late[k] = s.late[k], s.late[i] })
	s.late = slices.DeleteFunc(s.late, func(d *githubtest.Delivery) bool {
		fate := s.IntN(10)
		if fate < 5 {
			s.note("  %s arrives", d.Action)
			s.deliver(d)
			if d.Event == "projects_v2_item" {
				s.deliverItem(s.process, d)
			}
		} else if fate < 7 {
			s.note("  %s is lost", d.Action)
		}
		return fate > 0 && fate < 7
	})
}

// fired returns when each label, by "#1 bug", could fire a trigger because it was set. A reopened card shows
// its triggers all labels that it has, and so no event tells of them later.
func (s *story) fired(after int64) (fired, shown map[string][]time.Time) {
	s.events(after) // relays those that are pending
	events, err := s.store.EventList(s.t.Context(), tenant, after, after+100_000)
	require.NoError(s.t, err)
	fired, shown = make(map[string][]time.Time), make(map[string][]time.Time)
	for _, e := range events {
		if e.After == nil || e.Kind == tracker.KindImported { // which fires nothing
			continue
		}
		if _, number, _ := strings.Cut(e.Card, "#"); e.Kind == tracker.KindMoved {
			label := "#" + number + " → " + e.ToColumn
			fired[label] = append(fired[label], e.At)
		}
		for _, name := range e.After.Labels {
			_, number, _ := strings.Cut(e.Card, "#")
			label := "#" + number + " " + name
			if e.Before == nil || !e.Before.HasLabel(name) {
				fired[label] = append(fired[label], e.At)
			} else if e.Kind == tracker.KindMoved {
				shown[label] = append(shown[label], e.At)
			}
		}
	}
	return fired, shown
}
