package cli

import (
	"regexp"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

func TestUndo(t *testing.T) {
	t.Parallel()
	o := atDatabase(t)
	o.flags = append(o.flags, "--tenant", "acme")
	o.ok(t, "boards", "create", "work", "--column", "todo", "--column", "ready", "--column", "done")
	o.ok(t, "cards", "create", "--board", "work", "--title", "One")
	o.ok(t, "cards", "create", "--board", "work", "--title", "Two")
	o.ok(t, "triggers", "create", "sweep", "--board", "work", "--schedule", "0 0 29 2 *", "--do", "move=done")
	page, err := o.store.CardList(t.Context(), tracker.CardListParams{TenantID: "acme", Limit: 10})
	require.NoError(t, err)
	for i := range page.Cards {
		_, err := board.New(o.store, zerolog.Nop()).Edit(t.Context(), "acme", page.Cards[i].ID, func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
			card.ColumnID = "done"
			return card, &tracker.BoardEvent{Kind: tracker.KindMoved, Actor: tracker.Actor{Kind: tracker.ActorSystem, ID: "sweep"}, Action: &tracker.ActionRef{Effect: "row"}}, nil
		})
		require.NoError(t, err)
	}
	o.ok(t, "cards", "move", "work-2", "--to", "ready")

	const plan = `(?s)work-1 +move from done back to todo.*work-2 .* has changed it since.*Undo would restore 1 card, and leave some changes on 1 card`
	require.Regexp(t, plan, o.ok(t, "triggers", "undo", "sweep", "--since", "2h", "--dry-run", "--yes"))
	asked := o.run(t, "triggers", "undo", "sweep", "--since", "2h")
	require.Regexp(t, plan, asked.out)
	require.Regexp(t, `was not undone: confirm with --since 2\S+Z --yes`, asked.err)
	require.Contains(t, o.run(t, "triggers", "undo", "sweep", "--since", "soon").err, "--since")
	require.Contains(t, o.run(t, "triggers", "undo", "sweep", "--since", "", "--yes").err, "--since is empty")
	require.Contains(t, o.run(t, "triggers", "undo", "swep", "--since", "2h").err, "there is no trigger swep")

	only := o.run(t, "triggers", "undo", "sweep", "--card", "work-1")
	require.Contains(t, only.out, "Undo would restore 1 card.")
	require.Contains(t, only.err, "Z --card='work-1' --yes")
	require.Contains(t, o.ok(t, "triggers", "undo", "sweep", "--label", "bug", "--dry-run"), "Undo would restore 0 cards.")
	require.Contains(t, o.run(t, "triggers", "undo", "sweep", "--card", "", "--yes").err, "--card is empty")
	require.Contains(t, o.run(t, "triggers", "undo", "sweep", "--label", "", "--yes").err, "--label is empty")

	usual := o.run(t, "triggers", "undo", "sweep", "--reactions", "--comment", "It's open.")
	require.Regexp(t, plan, usual.out)
	require.Contains(t, usual.err, `Z --reactions --comment='It'\''s open.' --yes`)
	printed := regexp.MustCompile(`Changes since (.* UTC) \(24 h ago\)`).FindStringSubmatch(usual.err)
	require.NotEmpty(t, printed, usual.err)
	require.Contains(t, o.run(t, "triggers", "undo", "sweep", "--since", printed[1], "--dry-run").err, printed[0])

	done := o.run(t, "triggers", "undo", "sweep", "--since", "2h", "--yes", "--comment", "Sorry.\n\nIt is open.")
	require.Contains(t, done.err, "--comment='Sorry.\n\nIt is open.'")
	require.Regexp(t, `(?s)work-2 .*Restored 1 card.*sweep is paused`, done.out)
	require.Regexp(t, `triggerd triggers undo sweep --since 2\S+Z`, done.err)
	require.Contains(t, o.ok(t, "cards", "events", "work-1"), "(undo of sweep)")
	require.Regexp(t, `"cards": ?0`, o.ok(t, "triggers", "undo", "sweep", "--since", "2h", "--yes", "-o", "json"))
}
