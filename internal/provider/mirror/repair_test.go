package mirror

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// repairing is a card whose issue had the labels p1 and p2, and was last updated a day ago.
type repairing struct {
	t     *testing.T
	m     Mapping
	issue provider.Issue
	card  *tracker.Card
}

func newRepairing(t *testing.T) *repairing {
	t.Helper()
	t.Parallel()
	at := time.Now().Add(-24 * time.Hour).Truncate(time.Second)
	statuses := []trigger.HookStatus{{ID: "ready", Column: "ready"}, {ID: "review", Column: "review"}}
	r := &repairing{
		t: t,
		m: Mapping{HookID: "h", BoardID: "b", OpenColumn: "open", ClosedColumn: "done", StatusIsLabel: true, Project: &trigger.HookFollow{Statuses: statuses}},
		issue: provider.Issue{
			External: tracker.External{Provider: "gitea", Repo: "octo/hello", Number: 1}, Title: "A bug", CreatedAt: at, UpdatedAt: at,
			Labels: []provider.Named{{ID: "1", Name: "p1"}, {ID: "2", Name: "p2"}}, Status: provider.Status{Named: provider.Named{ID: "ready"}},
			Author: provider.Person{Login: "mona", Presumed: tracker.Trusted}, Planning: provider.Planning{"milestone": "v1"},
		},
	}
	var err error
	r.card, _, err = Merge(r.m, r.snapshot())(nil, at)
	require.NoError(t, err)
	return r
}

func (r *repairing) snapshot() *Change {
	d, err := NewSnapshot(r.issue)
	require.NoError(r.t, err)
	d.Asked = time.Now()
	return d
}

// repair returns the repaired card, or nil.
func (r *repairing) repair() *tracker.Card {
	card, event, err := Repair(r.m, r.snapshot(), time.Now().Add(-time.Minute))(r.card, time.Now())
	require.NoError(r.t, err)
	if card != nil {
		card.TrackSetters(event)
	}
	return card
}

func setterOf(card *tracker.Card, setting tracker.Setting) tracker.Account {
	return card.SetterOf(func(s tracker.Setting) bool { return s == setting })
}

func TestW15_ARepairKeepsSetters(t *testing.T) {
	r := newRepairing(t)
	stranger := tracker.Account{Login: "eve", Presumed: tracker.Outsider}
	r.card.Setters = []tracker.Setter{{Setting: tracker.Setting{Label: "p1"}, Account: stranger}, {Setting: tracker.Setting{Label: "p2"}}}
	r.issue.Labels = []provider.Named{{ID: "1", Name: "p2"}, {ID: "2", Name: "p3"}, {ID: "3", Name: "agent"}}
	r.card.Setters = append(r.card.Setters, tracker.Setter{Setting: tracker.Setting{Field: "milestone", Value: "v1"}, Account: stranger})
	r.issue.Planning["milestone"] = "1.0"
	card := r.repair()
	require.Equal(t, stranger, setterOf(card, tracker.Setting{Field: "milestone", Value: "1.0"}))
	require.Equal(t, []string{"p2", "p3", "agent"}, card.Labels)
	require.Equal(t, stranger, setterOf(card, tracker.Setting{Label: "p2"}))
	require.Zero(t, setterOf(card, tracker.Setting{Label: "p3"}))
	require.Equal(t, tracker.Outsider, setterOf(card, tracker.Setting{Label: "agent"}).Presumed)
	require.Empty(t, card.Approvals)
}

func TestAnOwnWriteMakesNoNewsOfOldHistory(t *testing.T) {
	r := newRepairing(t)
	r.issue.Title = "Renamed without a connection"
	r.issue.UpdatedAt = r.issue.UpdatedAt.Add(time.Hour)
	old := r.snapshot()
	old.Asked = time.Now().Add(-time.Second)
	r.card.Labels = []string{"p2"}
	for key, fact := range r.card.Upstream.Facts {
		if fact.Value == "p1" {
			r.card.Upstream.Facts[key] = tracker.Fact{At: time.Now(), Delivery: tracker.OwnWrite}
		}
	}
	require.Nil(t, r.repair(), "a comparison leaves the issue to the polls")

	card, event, err := ImportAgain(r.m, old, time.Now().Add(-time.Minute))(r.card, time.Now())
	require.NoError(t, err)
	require.NotNil(t, card)
	require.Equal(t, tracker.KindImported, event.Kind)
	require.Equal(t, r.issue.Title, card.Title)
	require.Equal(t, []string{"p2"}, card.Labels)
}

func TestARepairKeepsAnUnsentMove(t *testing.T) {
	r := newRepairing(t)
	r.issue.Status = provider.Status{}
	require.Equal(t, "open", r.repair().ColumnID)
	r.card.ColumnID = "review"
	require.Equal(t, "review", r.repair().ColumnID)
}

func TestARepairKeepsAWriteThatOvertookItsSnapshot(t *testing.T) {
	r := newRepairing(t)
	r.card.SetLabel("stale")
	trackerNow := time.Now().Add(-10 * time.Second)
	r.card.Upstream.Facts[fieldLabel+"3"] = tracker.Fact{Value: "stale", At: trackerNow, Delivery: tracker.OwnWrite}
	require.Nil(t, r.repair())
}
