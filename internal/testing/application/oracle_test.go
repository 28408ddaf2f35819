package application

import (
	"slices"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/oracle"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// rules change cards in each way that triggerd can. All of them come to rest.
const rules = `
  - {name: claim, on: {board: work, to: ready}, do: {assign: ["${actor.login}"], due: 3d, comment: Claimed.}, max_per_minute: 0}
  - {name: ai, on: {board: work}, if: {labels_all: [ai]}, consume: [ai], bot: agent, then: {started: {move: review}}, max_per_card: 0, max_per_minute: 0}
  - {name: go, on: {board: work, command: /go}, do: {move: ready, remove_labels: [stale], lock: false}, max_per_minute: 0}
  - {name: stale, on: {board: work}, if: {labels_none: [stale]}, idle: 8s, do: {add_labels: [stale], comment: Quiet.}, max_per_minute: 0}
  - {name: finish, on: {board: work, to: review}, for: 4s, do: {move: done, lock: true}, max_per_minute: 0}
`

// keyedCards returns triggerd's copies by key.
func (s *site) keyedCards() map[string]*tracker.Card {
	s.t.Helper()
	return oracle.Copies(s.t, s.store, tenant)
}

// changesOfCards returns the events that have changed a card.
func (s *site) changesOfCards() (all []trigger.Event) {
	s.t.Helper()
	const page = 200
	head, err := s.store.HeadGet(s.t.Context(), tenant)
	require.NoError(s.t, err)
	for after := int64(0); after < head.Seq; after += page {
		events, err := s.store.EventList(s.t.Context(), tenant, after, min(after+page, head.Seq))
		require.NoError(s.t, err)
		all = append(all, events...)
	}
	return slices.DeleteFunc(all, func(e trigger.Event) bool { return e.Source != trigger.SourceBoard })
}

// checkCopies compares the application's cards with triggerd's.
func (s *site) checkCopies(a *app) {
	s.t.Helper()
	copies := s.keyedCards()
	a.mu.Lock()
	defer a.mu.Unlock()
	own := make(map[string]oracle.Card)
	for key, c := range a.cards {
		if c.exists {
			own[key] = oracle.Card{
				Version: c.Version, Board: c.board, Column: c.Column, Title: c.title, Due: c.Due, Labels: c.Labels, Assignees: c.Assignees, Locked: c.Locked,
			}
		}
	}
	oracle.CheckCopies(s.t, own, copies)
}

// checkApplied requires one event with the effect of each change, in the order of the versions, and no other with a version.
// The feed would hide a lost change from checkCopies.
func (s *site) checkApplied(changes []change, events []trigger.Event) {
	s.t.Helper()
	logged := make(map[string][]trigger.Event)
	for _, e := range events {
		if e.FromApplication() {
			logged[e.CardID] = append(logged[e.CardID], e)
		}
	}
	for _, c := range changes {
		id := tracker.KeyedCardID(c.Key)
		require.NotEmpty(s.t, logged[id], "%+v has no event", c)
		s.checkEffect(&c, &logged[id][0])
		logged[id] = logged[id][1:]
	}
	for _, rest := range logged {
		assert.Empty(s.t, rest)
	}
}

func (s *site) checkEffect(c *change, e *trigger.Event) {
	s.t.Helper()
	about := asJSON(s.t, c)
	require.Equal(s.t, c.Version, e.Change.Version, about)
	if c.Delete {
		return
	}
	wasLocked := e.Before != nil && e.Before.Locked
	assert.Equal(s.t, c.lockAfter(wasLocked), e.After.Locked, about)
	var want values
	switch {
	case c.Create != nil:
		want = c.Create.values
	case c.Import != nil:
		want = c.Import.values
	default:
		want = valuesOf(e.Before)
	}
	if c.Move != "" {
		want.Column = c.Move
	}
	if c.Due != "" || c.RemoveDue {
		want.Due = c.Due
	}
	want.Labels = edited(want.Labels, c.AddLabels, c.RemoveLabels)
	want.Assignees = edited(want.Assignees, c.Assign, c.Unassign)
	assert.Equal(s.t, want, valuesOf(e.After), about)
	comment := ""
	if e.Comment != nil {
		comment = e.Comment.Text
	}
	assert.Equal(s.t, c.Comment, comment, about)
}

func valuesOf(s *tracker.Snapshot) values {
	return values{Column: s.ColumnID, Labels: s.Labels, Assignees: s.Assignees, Due: s.Due}.sorted()
}

// checkComments requires that each card has the comments of its events once, and that the feed has sent exactly those that
// the application did not write.
func (s *site) checkComments(a *app, events []trigger.Event) {
	s.t.Helper()
	cards := s.keyedCards()
	a.mu.Lock()
	defer a.mu.Unlock()
	seen := make(map[string]bool)
	logged := make(map[string][]string)
	for _, e := range events {
		if e.Comment == nil {
			continue
		}
		assert.False(s.t, seen[e.CommentID], "two comments have one id")
		seen[e.CommentID] = true
		logged[e.After.Incarnation] = append(logged[e.After.Incarnation], e.CommentID)
		switch c := cards[e.After.AppKey]; {
		case e.FromApplication():
			assert.NotContains(s.t, a.comments, e.CommentID, "the application got its own comment back")
		case c != nil && c.Incarnation == e.After.Incarnation: // a deletion has removed the others
			assert.Equal(s.t, e.Comment.Text, a.comments[e.CommentID], "the comment of event %d", e.Seq)
		}
	}
	for key, c := range cards {
		comments, err := s.store.CardComments(s.t.Context(), tenant, c.ID)
		require.NoError(s.t, err)
		var ids []string
		for _, comment := range comments {
			ids = append(ids, comment.ID)
		}
		assert.ElementsMatch(s.t, logged[c.Incarnation], ids, key)
	}
}
