package cli

import (
	"testing"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

func TestTablesShowDeclaredNames(t *testing.T) {
	t.Parallel()
	const site, todo, mona, bug = "65f1e2b923ff76bf6fe38301", "65f1e2b923ff76bf6fe38302", "65f1e2b923ff76bf6fe38303", "65f1e2b923ff76bf6fe38304"
	o := newOps(t)
	cards := board.New(o.store, zerolog.Nop())
	_, err := engine.ApplyBoardChange(t.Context(), o.store, cards, "acme", tracker.BoardChange{
		Board: site, Version: 1, Title: "Website", Columns: []tracker.Column{{ID: todo, Name: "To do"}},
		People: []tracker.BoardPerson{{ID: mona, Name: "Mona"}}, Labels: []tracker.BoardLabel{{ID: bug, Name: "Bug"}},
	})
	require.NoError(t, err)
	made, err := engine.ApplyCardChange(t.Context(), o.store, cards, "acme", tracker.CardChange{Key: "k", Version: 1, Actor: mona, Create: &tracker.CardContent{
		Board: site, Column: todo, Title: "Door", DisplayName: "NW-1", Labels: []string{bug}, Assignees: []string{mona},
	}})
	require.NoError(t, err)
	do := func(args ...string) string { return o.ok(t, append(args, "--tenant", "acme")...) }
	do("triggers", "create", "triage", "--board", site, "--to", todo, "--label", bug, "--do", "assign="+mona)

	list := do("cards", "ls", "--board", site)
	assert.Regexp(t, `NW-1 +Door +To do +Bug +Mona`, list)
	for _, table := range []string{list, do("cards", "show", "key:k"), do("triggers", "ls"), do("triggers", "show", "triage")} {
		assert.Contains(t, table, "Mona")
		assert.NotContains(t, table, "65f1e2b9")
	}
	assert.Contains(t, do("cards", "ls", "--board", site, "-o", "wide"), bug)
	assert.Contains(t, do("cards", "ls", "--text", "nw-1"), "Door")
	assert.Contains(t, do("cards", "show", "NW-1"), "Door")
	assert.Contains(t, do("triggers", "explain", "--card", "NW-1"), "triage")

	row := trigger.Effect{
		ID: trigger.EffectID(trigger.EventID("acme", 1), greetID), TenantID: "acme", Kind: trigger.KindLaunch, Lane: trigger.LaneBot(fixerID),
		State: trigger.StateHeld, Reason: trigger.ReasonPaused, SubscriptionID: greetID, BotID: fixerID, EventSeq: 1, CardID: made.Card.ID,
		CreatedAt: o.store.Now(), UpdatedAt: o.store.Now(),
		Event: trigger.Event{TenantID: "acme", Seq: 1, BoardEvent: tracker.BoardEvent{BoardID: site, CardID: made.Card.ID, Card: made.Card.Name()}},
	}
	_, err = o.store.EffectMaterialize(t.Context(), "acme", []trigger.Effect{row})
	require.NoError(t, err)
	for _, table := range []string{do("runs", "ls"), do("launches", "ls"), do("cards", "show", "key:k")} {
		assert.Regexp(t, `1/greet +NW-1 `, table)
	}
	assert.Contains(t, do("runs", "ls", "--all", "-o", "json"), made.Card.Name())
}

func TestNamesFlag(t *testing.T) {
	t.Parallel()
	s := newWaitScene(t)
	s.bot.Secret = "sealed"
	s.start()
	edit := func(flag string) api.Bot {
		return parsed[api.Bot](t, s.cli.ok(t, "bots", "edit", "crm", flag, "-o", "json"))
	}
	assert.True(t, edit("--names").Names)
	assert.Contains(t, s.cli.run(t, "bots", "edit", "crm", "--method", "GET").err, "names")
	assert.False(t, edit("--no-names").Names)
}
