package mirror

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// polledIssue is an issue that only polls report, and its card.
type polledIssue struct {
	provider.Issue
	t       *testing.T
	m       Mapping
	history []provider.Action
	card    *tracker.Card
}

func newPolledIssue(t *testing.T) *polledIssue {
	t.Helper()
	t.Parallel()
	return &polledIssue{t: t, m: Mapping{OpenColumn: "todo", ClosedColumn: "done"}, Issue: provider.Issue{
		External: tracker.External{Provider: "github", Repo: "octo/hello", Number: 1}, Title: "Title", CreatedAt: openedAt, UpdatedAt: openedAt,
	}}
}

// record adds a maintainer's action to the history, some seconds after the previous one.
func (p *polledIssue) record(a provider.Action) {
	p.UpdatedAt = p.UpdatedAt.Add(10 * time.Second)
	a.At = p.UpdatedAt
	a.By = provider.Person{ID: "1", Login: "mona"}
	p.history = append(p.history, a)
}

func (p *polledIssue) plan(milestone string) {
	p.record(provider.Plan(provider.Milestone, p.Planning[provider.Milestone], milestone))
	p.Planning = provider.Planning{provider.Milestone: milestone}
}

// poll merges the issue and its whole history, and returns the events.
func (p *polledIssue) poll() (events []string) {
	now, err := NewSnapshot(p.Issue)
	require.NoError(p.t, err)
	now.Asked = p.UpdatedAt.Add(5 * time.Second)
	for _, d := range Missed(p.m, p.card, &Found{Now: now, Since: openedAt, History: p.history}) {
		card, e, err := Merge(p.m, d)(p.card, now.Asked)
		require.NoError(p.t, err)
		p.card = card
		if e != nil {
			events = append(events, string(e.Kind)+" by "+e.Actor.ID+" in "+card.ColumnID)
		}
	}
	return events
}

// forget leaves the card as 0.6.0 has stored it.
func (p *polledIssue) forget() {
	p.card.Planning = tracker.Planning{}
	p.card.OpenedAt = time.Time{}
	delete(p.card.Upstream.Facts, fieldPlanning+provider.Milestone)
}

func TestAnEarlierReleasesCardLearnsItsPlanningWithoutAnEvent(t *testing.T) {
	p := newPolledIssue(t)
	const planned = "card.planning_changed by mona in todo"
	p.plan("v1")
	require.Contains(t, p.poll(), planned, "it is not the author's milestone")
	p.forget()
	require.True(t, Differs(p.m, p.card, &Change{Issue: provider.Issue{Title: p.Title, CreatedAt: openedAt, UpdatedAt: p.UpdatedAt}}))
	require.Empty(t, p.poll())
	require.Empty(t, p.poll())
	require.Equal(t, "v1", p.card.Planning.Milestone)
	require.Equal(t, openedAt, p.card.OpenedAt)

	p.forget()
	p.plan("")
	require.Equal(t, []string{planned}, p.poll(), "a change after the upgrade is news")

	p.forget()
	p.plan("v2")
	_, _, err := LearnPlanning(&p.Issue)(p.card, p.UpdatedAt)
	require.NoError(t, err)
	require.Equal(t, []string{planned}, p.poll(), "also if a rule has asked first")
	require.Empty(t, p.poll())
}

func TestW12_ASnapshotSendsNoPlanning(t *testing.T) {
	p := newPolledIssue(t)
	p.plan("v1")
	p.poll()
	with, err := json.Marshal(p.card.Snapshot())
	require.NoError(t, err)
	p.forget()
	without, err := json.Marshal(p.card.Snapshot())
	require.NoError(t, err)
	require.Equal(t, without, with)
}

func TestTheReasonOfAClosedIssue(t *testing.T) {
	p := newPolledIssue(t)
	p.poll()
	p.Closed = true
	p.NotPlanned = true
	p.record(provider.Action{Kind: provider.Closed})
	require.Equal(t, []string{"card.moved by mona in done"}, p.poll(), "without the column")

	p.m.NotPlannedColumn = "dropped"
	require.Equal(t, []string{"card.imported by import in dropped"}, p.poll(), "it was closed before")
	require.Equal(t, "closed", p.card.Upstream.Facts[fieldState].Value, "for 0.6.0")
	for _, column := range []string{"done", "dropped"} {
		p.NotPlanned = column == "dropped"
		p.record(provider.Action{Kind: provider.Closed})
		require.Equal(t, []string{"card.moved by mona in " + column}, p.poll())
		require.Empty(t, Unsent(p.m, p.card))
	}
	imported, _, err := Merge(p.m, &Change{Issue: p.Issue, Asked: p.UpdatedAt})(nil, p.UpdatedAt)
	require.NoError(t, err)
	require.Equal(t, "dropped", imported.ColumnID)
}

func TestAnIssueThatIsRevivedBetweenTwoPollsIsNeverDone(t *testing.T) {
	p := newPolledIssue(t)
	p.m.StatusIsLabel = true
	p.m.NotPlannedColumn = "dropped"
	p.m.Project = &trigger.HookFollow{Statuses: []trigger.HookStatus{{ID: "dropped", Column: "dropped"}}}
	p.poll()
	p.Closed = true
	p.Status.ID = "dropped"
	p.record(provider.Action{Kind: provider.Closed})
	p.record(provider.Action{Kind: provider.Moved, Value: p.Status.Named})
	require.Equal(t, []string{"card.moved by mona in dropped"}, p.poll())
	p.Closed = false
	p.Status.ID = ""
	p.record(provider.Action{Kind: provider.Moved, From: "dropped"})
	p.record(provider.Action{Kind: provider.Reopened})
	require.Equal(t, []string{"card.moved by mona in todo"}, p.poll())
}
