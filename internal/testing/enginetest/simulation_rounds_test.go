package enginetest

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing/synctest"
	"time"

	"github.com/triggerd/triggerd/internal/engine/links"
	"github.com/triggerd/triggerd/internal/testing/enginetest/intercept"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

var simRevise = trigger.SubscriptionSpec{On: trigger.EventFilter{Kinds: roundKinds}, Rounds: 1}

// simPullCard has the pull request. People change it like any other.
var simPullCard = cardIDs[0]

func (v *view) Receipts() trigger.Table[trigger.Receipt] {
	return intercept.Table(v.Store.Receipts(), v.table("Receipt"))
}

// simLinked is a process's store with an index of links.
type simLinked struct{ *view }

func (simLinked) CardsLinked(context.Context, string, string) ([]string, error) {
	return []string{simPullCard}, nil
}

// pullChanges has the pull request get a failing commit, a conflict or a review, and a replica poll it.
func (s *simulation) pullChanges(r *rand.Rand) string {
	p := s.any(r, s.up)
	if p == nil {
		return ""
	}
	f, what := &s.pull, []string{"commit", "commit", "commit", "conflict", "review"}[r.IntN(5)]
	s.people++
	switch id := strconv.Itoa(s.people); {
	case what == "review":
		f.Reviews = append(slices.Clip(f.Reviews), tracker.Review{Remark: tracker.Remark{ID: id, Actor: Mona, Text: id}, Verdict: tracker.VerdictChangesRequested})
	case what == "conflict" && f.Head != "":
		f.Merge = tracker.MergeConflict
	default:
		*f = tracker.PullFeedback{Head: id, Reviews: f.Reviews, Merge: tracker.MergeClean, Checks: []tracker.Check{{Name: "lint", State: tracker.CheckFailed}}, ChecksKnown: true}
	}
	f.AskedAt = time.Now().Add(time.Duration(s.people) * time.Millisecond)
	pr := &tracker.PullRequest{URL: pullURL, State: tracker.PullOpen, Feedback: new(*f)}
	ctx := context.WithValue(p.ctx, personKey{}, fmt.Sprint("poll ", s.people))
	s.acting.Go(func() {
		if _, err := p.Board.Change(ctx, Tenant, simPullCard, linkPull); err == nil {
			_, _ = links.Links{Store: simLinked{p.view}, Board: p.Board}.TrackFeedback(ctx, Tenant, pr, tracker.Trusted)
		}
	})
	synctest.Wait()
	return fmt.Sprintf("%s finds a %s", p.name, what)
}

// linkPull links the pull request, as a run's report does, and creates the card if there is none.
func linkPull(card *tracker.Card, _ time.Time) (_ *tracker.Card, event *tracker.BoardEvent, _ error) {
	if card == nil {
		card = &tracker.Card{BoardID: "b1", ColumnID: "open", Title: "Card"}
		event = &tracker.BoardEvent{Kind: tracker.KindCreated, Actor: Mona, ToColumn: "open"}
	}
	if card.Link(pullURL) != nil {
		return nil, nil, nil
	}
	card.Links = append(card.Links, tracker.Link{Key: tracker.LinkKey(pullURL), Value: pullURL, Reported: true, State: tracker.PullOpen})
	return card, event, nil
}

// has reports whether the bot has started for a row, with a body that has what an event reports.
func (s *simulation) has(row *trigger.Effect, e *trigger.Event) bool {
	var body trigger.LaunchBody
	sent := s.bots.sent[row.IdempotencyKey()]
	if sent == nil || sent.started == 0 || json.Unmarshal([]byte(sent.body), &body) != nil || len(body.Event.Feedback) == 0 {
		return false
	}
	switch f := body.Event.Feedback[0]; e.Kind {
	case tracker.KindChecksFailed:
		return f.Head == e.Notice.Commit && len(f.FailedChecks) > 0
	case tracker.KindConflicted:
		return f.Head == e.Notice.Commit && f.Conflicts
	default:
		return slices.ContainsFunc(f.Reviews, func(r trigger.LaunchReview) bool { return r.ID == e.Notice.Review })
	}
}

// judgeRounds: a round is dropped only if a run has had its feedback or its commit is outdated, none starts for what
// an earlier one has had, and each one beyond the first needs a person.
func (s *simulation) judgeRounds(all map[string]*trigger.Effect, events []trigger.Event) error {
	var rows []*trigger.Effect
	for _, id := range slices.Sorted(maps.Keys(all)) {
		if all[id].SubscriptionID == "revise" {
			rows = append(rows, all[id])
		}
	}
	unattended := func(row *trigger.Effect) bool { return row.Outcome.Launched() && len(row.History) == 0 }
	left := simRevise.Rounds * (1 + len(s.pull.Reviews))
	for i := range events {
		if events[i].CardID == simPullCard && events[i].Kind == tracker.KindCommented && events[i].Actor.Kind == tracker.ActorHuman {
			left += simRevise.Rounds
		}
	}
	for i, row := range rows {
		e := &row.Event
		switch had := func(o *trigger.Effect) bool { return s.has(o, e) }; {
		case row.Outcome == trigger.OutcomeReceived && !slices.ContainsFunc(rows, had),
			row.Outcome == trigger.OutcomeOutdated && (e.Notice.Review != "" || e.Notice.Commit == s.pull.Head):
			return fmt.Errorf("W23: the round of %s is lost", row.ID)
		case unattended(row) && slices.ContainsFunc(rows[:i], func(o *trigger.Effect) bool { return unattended(o) && had(o) }):
			return fmt.Errorf("W23: the round of %s is doubled", row.ID)
		case unattended(row):
			left--
		case len(row.History) > 0 && !row.Outcome.Launched():
			left += simRevise.Rounds // it may have been released
		}
	}
	if left < 0 {
		return fmt.Errorf("W23: %d rounds too many have started", -left)
	}
	return nil
}
