package policies

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/manage/undo"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// undoPolicy undoes all triggers. Each value then has to be as others last set it, on the card and on the issue. So a
// card that nobody else has changed ends as it began.
func (s *stage) undoPolicy(players []*player, histories []*history) (faults []fault) {
	events := s.Events(s.t)
	subs, err := s.Mem.Subscriptions().List(s.t.Context(), tenant)
	require.NoError(s.t, err)
	for again := true; again; { // one trigger's change can cover another's
		again = false
		for i := range subs {
			if subs[i].Do != nil && s.undo(subs[i].Name()) > 0 {
				again = true
			}
		}
	}
	time.Sleep(2*(s.bounds.lag+s.bounds.work) + redelivery + time.Minute) // the write-backs are paced
	for i, p := range players {
		first := slices.IndexFunc(events, func(e trigger.Event) bool { return e.After != nil && strings.HasPrefix(e.After.Title, p.title) })
		cardID := events[first].CardID
		h := histories[i]
		want := s.withoutActions(events, cardID).taking(h.card, []string{pull})
		if undoReopens(events, cardID) { // undoing a close answers its warning
			delete(want, "stale")
		}
		card := s.cardFacts(cardID)
		issue := p.read()
		agreed := maps.Equal(h.card, h.issue)
		if !maps.Equal(card, want) || (agreed && !maps.Equal(issue, want)) {
			faults = append(faults, fault{kind: "undo", detail: fmt.Sprintf("want %v, the card has %v, the issue has %v", want, card, issue), history: h})
		}
	}
	return faults
}

// undoReopens reports whether stale-close has closed a card, and only triggers have moved it since.
func undoReopens(events []trigger.Event, cardID string) bool {
	for i := range slices.Backward(events) {
		switch e := &events[i]; {
		case e.CardID != cardID || e.Source != trigger.SourceBoard || !e.Moved():
		case e.Action == nil:
			return false
		case e.Actor.Name == "stale-close":
			return true
		}
	}
	return false
}

// undo undoes a trigger, and returns how many cards that has restored.
func (s *stage) undo(name string) int {
	var sum undo.Summary
	for first := true; first || sum.Next != ""; first = false {
		got := s.Send(s.t, s.tokens[mona], http.MethodPost, "/v1/tenants/acme/subscriptions/"+name+"/undo?continue="+sum.Next, "", `{"since":"7d"}`)
		require.Equal(s.t, http.StatusOK, got.Status, got.Body)
		var step undo.Summary
		require.NoError(s.t, json.Unmarshal([]byte(got.Body), &step))
		sum.Add(&step)
	}
	return sum.Cards
}

// withoutActions replays the changes of a card that no `do` has made.
func (s *stage) withoutActions(events []trigger.Event, cardID string) facts {
	result := facts{}
	for i := range events {
		e := &events[i]
		byDo := (e.Action != nil && e.Action.Launch == "") || e.WrittenFor != ""
		if e.CardID != cardID || e.Source != trigger.SourceBoard || byDo {
			continue
		}
		before := snapshotFacts(e.Before)
		after := snapshotFacts(e.After)
		changed := slices.AppendSeq(slices.Collect(maps.Keys(before)), maps.Keys(after))
		changed = slices.DeleteFunc(changed, func(fact string) bool { return before[fact] == after[fact] })
		if e.Moved() {
			changed = append(changed, closed, dropped, review)
		}
		assigns := slices.ContainsFunc(changed, func(fact string) bool { return fact[0] == '@' && after[fact] })
		if assigns && s.tracker == linear { // an issue has one assignee
			changed = append(changed, "@mona", "@writer")
		}
		result = result.taking(after, changed)
	}
	return result
}
