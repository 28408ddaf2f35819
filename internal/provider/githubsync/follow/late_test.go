package follow

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// polled returns a replica that polls a project with one issue in Todo, and the last event.
func (w *world) polled() (r *process, p *githubtest.Project, issue *githubtest.Issue, last int64) {
	p = w.Project("octo", "Plan", "Todo", "Ready", "Done")
	issue = w.Repo("octo/hello").Open("mona", githubtest.IssueSpec{})
	p.Move("mona", issue, "Todo")
	w.pass(time.Hour)
	w.connect(func(h *trigger.HookSpec) { h.Project = p.URL })
	r = w.poller()
	r.run(20 * time.Second)
	_, last = w.events(0)
	return r, p, issue, last
}

func TestAMoveCountsOnceWhateverTheHistorySays(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		fault func(gh *githubtest.GitHub)
		moved string
	}{
		"missing":                {func(gh *githubtest.GitHub) { gh.OmitFromHistory(githubtest.StatusChanged) }, "card.moved"},
		"Enterprise Server 3.19": {(*githubtest.GitHub).WithoutStatusEvents, "card.moved"},
		"3 seconds late":         {func(gh *githubtest.GitHub) { gh.DelayHistory(3 * time.Second) }, "card.moved by mona"},
		"28 seconds late":        {func(gh *githubtest.GitHub) { gh.DelayHistory(28 * time.Second) }, "card.moved"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, newMem())
			r, p, issue, last := w.polled()
			c.fault(w.GitHub)
			from := "todo"
			for i, to := range []string{"Ready", "Todo", "Ready"} {
				r.run(w.follow().NextAt.Sub(w.now()) - time.Duration(1+4*i)*time.Second) // before the next poll
				issue.Comment("mona", "Let's go")
				p.Move("mona", issue, to)
				r.run(20 * time.Second)
				column := map[string]string{"Ready": "ready", "Todo": "todo"}[to]
				require.Equal(t, []string{fmt.Sprint(c.moved, " ", from, " → ", column)}, w.changes(&last))
				from = column

				r.run(10 * time.Second)
				issue.Comment("mona", "Still there?")
				r.run(20 * time.Second)
				require.Empty(t, w.changes(&last))
			}

			added := issue.Repo.Fill(1, func(int) githubtest.IssueSpec { return githubtest.IssueSpec{} })[0]
			r.run(w.follow().NextAt.Sub(w.now()) - time.Second)
			p.Move("mona", added, "Ready")
			r.run(time.Minute)
			require.Equal(t, []string{"card.imported by import", c.moved + " open → ready"}, w.changes(&last))
			require.Empty(t, w.follow().Problem)
		})
	}
}

func TestARestoredItemHasNotMoved(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newMem())
	w.OmitFromHistory(githubtest.StatusChanged)
	r, p, issue, last := w.polled()
	p.Archive("mona", issue)
	issue.Comment("mona", "Archived")
	r.run(30 * time.Second)
	p.Restore("mona", issue)
	r.run(30 * time.Second)
	require.Equal(t, []string{"hello#1 todo"}, w.cards())
	for _, e := range w.changes(&last) {
		require.Contains(t, e, "card.imported")
	}
}

func TestALateLabelOfANewIssueCountsOnce(t *testing.T) {
	t.Parallel()
	for _, late := range []time.Duration{3 * time.Second, 28 * time.Second} {
		for _, delivered := range []bool{false, true} {
			t.Run(fmt.Sprint(late, " delivered=", delivered), func(t *testing.T) {
				t.Parallel()
				w := newWorld(t, newMem())
				repo := w.Repo("octo/hello")
				r, last := w.connected("octo/hello")
				_, finish := repo.OpenFromForm("mona", githubtest.IssueSpec{Labels: []string{"agent"}, Assignees: []string{"lisa"}})
				w.deliver(w.Held()...)
				w.pass(late)
				finish()
				if delivered {
					w.deliver(w.Held()...)
				}
				w.pass(provider.PollEveryDefault)
				r.rounds()
				require.Equal(t, []string{"card.created by mona"}, w.changes(&last))
			})
		}
	}
}

func TestLateEntriesRepeatNothing(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newMem())
	issue := w.Repo("octo/hello").Open("mona", githubtest.IssueSpec{})
	r, last := w.connected("octo/hello")
	w.DelayHistory(10 * time.Second)
	catchUp := func() []string {
		w.pass(20 * time.Second)
		issue.Comment("mona", "The issue is now newer than the entries")
		w.Held()
		w.pass(provider.PollEveryDefault)
		r.rounds()
		return w.changes(&last)
	}
	issue.Label("mona", "agent")
	issue.Assign("mona", "lisa")
	w.deliver(w.Held()...)
	require.Len(t, w.changes(&last), 2)
	require.Empty(t, catchUp())

	// A label that was removed and set again does count, also right after its first report.
	w.DelayHistory(0)
	issue.Label("mona", "again")
	w.deliver(w.Held()...)
	w.changes(&last)
	w.pass(5 * time.Second)
	issue.Unlabel("mona", "again")
	issue.Label("mona", "again")
	require.Equal(t, []string{"card.labeled by mona +again"}, catchUp())
}

// A project's workflow gives a new issue its first status. Without a history entry that looks like a
// maintainer's move, which would start triggers on the labels of an outsider's form.
func TestW15_AnAnonymousMoveOfANewIssueIsTheAuthors(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newMem())
	w.OmitFromHistory(githubtest.StatusChanged)
	r, p, known, last := w.polled()
	known.Repo.Grant("guest", "read")
	accountsOfMoves := func() (logins []string) {
		events, err := w.store.EventList(t.Context(), tenant, last, last+100)
		require.NoError(t, err)
		for _, e := range events {
			last = e.Seq
			if e.ToColumn == "todo" || e.ToColumn == "ready" {
				logins = append(logins, e.Account.Login)
			}
		}
		return logins
	}
	issue := known.Repo.Open("guest", githubtest.IssueSpec{Labels: []string{"agent"}})
	w.pass(2 * time.Second)
	p.Move("github-project-automation[bot]", issue, "Todo")
	r.run(2 * time.Minute)
	require.Equal(t, []string{"guest"}, accountsOfMoves())

	p.Move("mona", issue, "Ready")
	r.run(time.Minute)
	require.Equal(t, []string{""}, accountsOfMoves(), "a later move needs access")
}
