//go:build soak

// Package polling_test measures polling on a real Gitea, beside the previous release: `make bench PARTS=polling`.
package polling_test

import (
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/giteatest"
)

const (
	labels = 21
	// changeGap spreads the changes evenly over the intervals of both builds.
	changeGap = 6470 * time.Millisecond
	// idleAfter is the age at which a pull request counts as idle, and idleFor how long requests are counted.
	idleAfter = 5 * time.Minute
	idleFor   = 5 * time.Minute
	// settling is how long polls read a change again.
	settling = 30 * time.Second
)

// scenario is a repository that the previous release and this build follow, in this order.
type scenario struct {
	*repository
	systems [2]*system
}

// figures has a result of each system.
type figures [2]float64

func (s scenario) each(measure func(*system) float64) figures {
	return figures{measure(s.systems[0]), measure(s.systems[1])}
}

func (s scenario) medians(t *testing.T, changes []change) figures {
	t.Helper()
	return s.each(func(s *system) float64 { return s.median(t, changes) })
}

func (f figures) over(o figures) figures { return figures{f[0] / o[0], f[1] / o[1]} }

func (f figures) print(name string) {
	fmt.Fprintf(os.Stdout, "%-56s %10.2f %10.2f\n", name, f[0], f[1])
}

// paced calls do at each gap.
func paced(count int, gap time.Duration, do func(n int)) {
	start := time.Now()
	for n := range count {
		time.Sleep(time.Until(start.Add(time.Duration(n) * gap)))
		do(n)
	}
}

func TestBenchPolling(t *testing.T) {
	binary := os.Getenv("TRIGGERD")
	if binary == "" {
		t.Skip("run `make bench PARTS=polling`")
	}
	released := chaos.BuildRelease(t, "ca4acbf0") // 0.4.0
	gitea := giteatest.StartGitea(t)
	follow := func(r *repository) scenario {
		return scenario{r, [2]*system{newSystem(t, released, r), newSystem(t, binary, r)}}
	}
	ten := follow(newRepository(t, gitea, 10, 0))
	large := newRepository(t, gitea, 100, labels)
	opened := time.Now()
	hundred := follow(large)
	none := follow(newRepository(t, gitea, 0, labels))
	reviewed := follow(newRepository(t, gitea, 10, 0))
	time.Sleep(settling)

	fmt.Fprintf(os.Stdout, "\n%-56s %10s %10s\n", "", "0.4.0", "this build")
	measureLabels(t, none, hundred)
	recovered := [2]<-chan float64{none.systems[0].crash(t), none.systems[1].crash(t)}
	time.Sleep(max(settling, time.Until(opened.Add(idleAfter))))

	few, many := ten.countHourly(), hundred.countHourly()
	measureRounds(t, reviewed)
	withTen, withHundred := <-few, <-many
	withTen.print("requests in an idle hour, 10 open pull requests")
	withHundred.print("  with 100")
	withHundred.over(withTen).print("  ratio")
	figures{<-recovered[0], <-recovered[1]}.print("first poll after a kill during a poll, s")
}

// countHourly counts the requests for idleFor, and scales them to an hour.
func (s scenario) countHourly() <-chan figures {
	take := func(s *system) float64 { return float64(s.proxy.requests.Swap(0)) / idleFor.Hours() }
	s.each(take)
	result := make(chan figures, 1)
	time.AfterFunc(idleFor, func() { result <- s.each(take) })
	return result
}

func measureLabels(t *testing.T, none, hundred scenario) {
	t.Helper()
	var changes [2][]change
	paced(2*labels, changeGap/2, func(n int) {
		changes[n%2] = append(changes[n%2], change{title("label", n/2), time.Now()})
		[]scenario{none, hundred}[n%2].issues[n/2].Label(t, giteatest.Writer, "agent")
	})
	without, with := none.medians(t, changes[0]), hundred.medians(t, changes[1])
	without.print("label to the agent's start, median, s")
	with.print("  with 100 open pull requests")
	with.over(without).print("  ratio")
}

func measureRounds(t *testing.T, s scenario) {
	t.Helper()
	var reviews, failures []change
	paced(len(s.pulls), changeGap, func(n int) {
		reviews = append(reviews, change{title("review", n), time.Now()})
		s.pulls[n].Review(t, giteatest.Owner, giteatest.RequestChanges, title("review", n))
	})
	s.medians(t, reviews).print("review to its round, median, s")

	const lag = 2 // a check fails after so many further pushes
	paced(len(s.pulls)+lag, 2*changeGap, func(n int) {
		if n >= lag {
			failures = append(failures, change{title("check", n-lag), time.Now()})
			s.pulls[n-lag].Status(t, title("check", n-lag), "failure")
		}
		if n < len(s.pulls) {
			time.Sleep(changeGap) // a push keeps Gitea busy
			s.Commit(t, giteatest.Writer, fmt.Sprint("work-", n+1), "fix")
			s.pulls[n].Status(t, title("check", n), "pending")
		}
	})
	s.medians(t, failures).print("failed check of a fresh push to its round, median, s")
}
