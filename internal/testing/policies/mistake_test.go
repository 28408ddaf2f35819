package policies

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/triggerd/triggerd/internal/testing/random"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// mistakes generates the conditions and the action of a wrong sweep.
var mistakes = rapid.Custom(func(t *rapid.T) string {
	selects := oneOf(t, `"if":{"columns":["todo","review","done","dropped"]}`, `"if":{"labels_none":["pinned","bug"]}`,
		`"if":{"columns":["todo","done"]},"when":"card.number % 2 == 0"`, `"if":{"columns":["todo","dropped"]},"idle":"1m"`)
	does := oneOf(t, `{"move":"dropped","add_labels":["confirmed"]}`, `{"move":"ready","remove_labels":["stale","high","attention"]}`,
		`{"unassign":["mona"],"assign":["writer"]}`, `{"move":"done"}`)
	return selects + `,"do":` + does
})

// After the stories, a wrong sweep is foreseen, runs beside the policy, and is undone.
func TestGeneratedMistakes(t *testing.T) { //nolint:tparallel // the scenes add to common counts
	tier.Slow(t)
	t.Parallel()
	first := int(random.Seed(t))
	restored := 0
	for n := range random.Longer(4) {
		seed := first + 4*n // another tracker each time
		s := sceneOf(seed)
		s.epilogue = func(s *stage, players []*player) { restored += s.playMistake(players, mistakes.Example(seed)) }
		t.Run(fmt.Sprintf("%d %s", seed, s.name()), func(t *testing.T) { playVirtual(t, s) })
	}
	t.Logf("%d cards were changed by the sweep alone, and restored", restored)
	require.Positive(t, restored)
}

// playMistake returns the number of cards that only the sweep has changed.
func (s *stage) playMistake(players []*player, mistake string) (restored int) {
	const sweepTime = 3 * time.Minute
	began := make(map[*player]facts)
	for _, p := range players {
		began[p] = p.read()
	}
	earlier := len(s.Events(s.t))
	at := time.Now().UTC().Add(time.Minute)
	rule := fmt.Sprintf(`{"name":"mistake","on":{"board":"team","schedule":"%d %d * * *"},"outsiders":"allow",%s}`, at.Minute(), at.Hour(), mistake)
	foreseen := s.forecast(rule)
	s.apply(`{"triggers":[` + rule + `]}`)
	time.Sleep(time.Minute + sweepTime)
	swept, _ := changedCards(s.Events(s.t)[earlier:])
	require.ElementsMatch(s.t, foreseen, swept, "the forecast of %s", rule)

	s.undo("mistake")
	time.Sleep(sweepTime)
	events := s.Events(s.t)
	_, byOthers := changedCards(events[earlier:])
	for _, p := range players {
		id := events[slices.IndexFunc(events, func(e trigger.Event) bool { return e.After != nil && strings.HasPrefix(e.After.Title, p.title) })].CardID
		p.checkWithdrawals(events, earlier)
		if slices.Contains(swept, id) && !excepts("changedByPolicy", slices.Contains(byOthers, id)) {
			require.Equal(s.t, began[p], s.cardFacts(id), "the card %q after %s", p.title, rule)
			require.Equal(s.t, began[p], p.read(), "the issue %q after %s", p.title, rule)
			restored++
		}
	}
	return restored
}

// forecast returns the cards that a draft's next sweep would change.
func (s *stage) forecast(draft string) (ids []string) {
	got := s.Send(s.t, s.tokens[mona], http.MethodPost, "/v1/tenants/acme/subscriptions/dry-run", "", draft)
	require.Equal(s.t, http.StatusOK, got.Status, got.Body)
	var dry ops.DryRun
	require.NoError(s.t, json.Unmarshal([]byte(got.Body), &dry))
	for i := range dry.Matching.Cards {
		if card := &dry.Matching.Cards[i]; !card.Unchanged {
			ids = append(ids, card.ID)
		}
	}
	return ids
}

// changedCards returns the cards that the sweep has changed, and those that the policy's triggers have changed.
func changedCards(events []trigger.Event) (swept, byOthers []string) {
	for i := range events {
		switch e := &events[i]; {
		case isWithdrawal(e):
			byOthers = append(byOthers, e.CardID)
		case e.Source != trigger.SourceBoard, e.Action == nil, e.IsUndo():
		case strings.Contains(e.Action.Effect, "mistake"):
			swept = append(swept, e.CardID)
		default:
			byOthers = append(byOthers, e.CardID)
		}
	}
	return swept, byOthers
}
