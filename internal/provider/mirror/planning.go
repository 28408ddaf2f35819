package mirror

import (
	"maps"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// fieldPlanning begins the key of a planning field. Its name follows.
const fieldPlanning = "planning/"

func isPlanning(key string) bool { return strings.HasPrefix(key, fieldPlanning) }

// planningValue returns a tracker's name for a value as a card can have it.
func planningValue(name string) string { return tracker.ClipWithin(Clean(name), tracker.LabelMaxBytes) }

// creationTime returns when an issue was created, as precisely as the stores keep times.
func creationTime(i *provider.Issue) time.Time { return i.CreatedAt.UTC().Truncate(time.Millisecond) }

// LearnPlanning returns the tracker.Changer that gives a card the fields that it lacks (tracker.Card.LacksPlanning),
// from an issue that was just read. It makes no event, and leaves all other differences to Merge.
func LearnPlanning(i *provider.Issue) tracker.Changer {
	return func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		switch {
		case card == nil:
			return nil, nil, tracker.ErrNotFound
		case !card.LacksPlanning():
			return nil, nil, nil
		}
		learnPlanning(card, i.Planning, creationTime(i))
		return card, nil, nil
	}
}

// learnPlanning stores the first values that a card gets. They are quiet, so that the action which has set one can
// still report it, provided that this was after the card's last snapshot.
func learnPlanning(card *tracker.Card, values provider.Planning, opened time.Time) {
	up := &card.Upstream
	if up.Facts == nil {
		up.Facts = make(map[string]tracker.Fact)
	}
	seen := duration.Later(up.Seen, up.Floor)
	card.OpenedAt = opened
	for field, name := range values {
		*card.Planning.Field(field) = planningValue(name)
		up.Facts[fieldPlanning+field] = tracker.Fact{Value: planningValue(name), At: seen, ToldAt: seen, Quiet: true}
	}
}

// teachesPlanning reports whether the card lacks its planning fields, and the delivery has current ones.
func (g *merge) teachesPlanning() bool {
	i := &g.d.Issue
	return g.card.LacksPlanning() && !i.CreatedAt.IsZero() && !i.UpdatedAt.Before(g.card.Upstream.Seen.Truncate(time.Second))
}

// completePlanning gives a card the planning fields that it lacks, as they were before the delivery's action.
func (g *merge) completePlanning() {
	if !g.teachesPlanning() {
		return
	}
	values := g.d.Issue.Planning
	if g.d.Action == provider.Planned && g.actionTime().After(g.card.Upstream.Seen) {
		values = g.d.undoPlan(values)
	}
	learnPlanning(g.card, values, creationTime(&g.d.Issue))
}

// undoPlan returns a copy of values without the effect of the change, whose action is provider.Planned.
func (d *Change) undoPlan(values provider.Planning) provider.Planning {
	before := provider.Planning{}
	maps.Copy(before, values)
	before[d.Value.ID] = d.OldPlanning
	return before
}

// omitLaterPlans takes the planning fields out of a creation that were not set by its form. Their actions report them.
func (d *Change) omitLaterPlans(actions []*Change) {
	for _, a := range actions {
		if a.Action == provider.Planned && !d.isFromForm(a) {
			d.Issue.Planning = a.undoPlan(d.Issue.Planning)
		}
	}
}

// isFirstPriority reports whether key is the priority of an issue on GitHub, and the card has never had one. Version
// 0.7.0 did not read that field, so a snapshot's value may be old. The issue's history reports a new one.
func (g *merge) isFirstPriority(key string) bool {
	_, known := g.card.Upstream.Facts[key]
	return !known && key == fieldPlanning+provider.Priority && tracker.IsGitHub(g.d.Issue.Provider)
}
