package enginetest

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

func (b *Bundle) setBotURL(t *testing.T, url string) {
	t.Helper()
	bot, err := b.Real.Bots().Get(t.Context(), Tenant, "bot1")
	require.NoError(t, err)
	bot.URL = url
	bot.Revision++
	bot.ToStored()
	require.NoError(t, b.Real.Bots().Save(t.Context(), bot))
}

// addressedRow returns the id of the launch of a card with a title, for a bot that has the title in its path.
func (b *Bundle) addressedRow(t *testing.T, title string, with ...func(*trigger.Subscription)) string {
	t.Helper()
	b.Bot(t, "bot1")
	b.setBotURL(t, "http://bot.invalid/${card.title}")
	b.Subscribe(t, "s1", "go", with...)
	b.Create(t, "c1", "open", "go")
	b.Change(t, "c1", Retitle(title))
	b.Relayed(t, "c1")
	b.Drain(t)
	return b.Rows(t)[0].ID
}

// No attempt's result is stored, as if its replica had died.
func (b *Bundle) TestW12_ARepeatedLaunchHasTheSameAddress(t *testing.T) {
	for b, with := range map[*Bundle]func(*trigger.Subscription){b: func(*trigger.Subscription) {}, b.another(t): OneShot("go")} {
		id := b.addressedRow(t, "first", with)
		attempt := func() trigger.LaunchRequest {
			ev := b.evaluator().Evaluate(t.Context(), b.Row(t, id))
			require.Equal(t, trigger.OutcomeLaunched, ev.Outcome, ev.Err)
			sent := b.Launches.All()
			return sent[len(sent)-1]
		}
		b.ClaimOne(t, trigger.LaneBot("bot1"), time.Hour)
		first := attempt()
		b.Change(t, "c1", Retitle("second"))
		again := attempt()
		require.Equal(t, map[string]string{"card.title": "first"}, again.URLValues.ByExpression())
		require.Equal(t, first.Body, again.Body)

		b.setBotURL(t, "http://bot.invalid/${card.column}/${card.title}")
		require.Equal(t, map[string]string{"card.column": "open", "card.title": "first"}, attempt().URLValues.ByExpression())
	}
}

func (b *Bundle) TestW12_AVanishingSegmentFailsTheLaunchUnsent(t *testing.T) {
	id := b.addressedRow(t, "..", OneShot("go"))
	b.Create(t, "c2", "open")
	card := b.Change(t, "c2", Retitle("..")).Card
	labeled, err := b.Board.Foresee(t.Context(), card, AddLabel("go"))
	require.NoError(t, err)
	previews, err := ops.NewExplainer(b.Real).Preview(t.Context(), card, []*tracker.BoardEvent{labeled})
	require.NoError(t, err)
	require.Len(t, previews[0].Waits, 1)
	require.Contains(t, previews[0].Waits[0].Short, "path segment")

	b.Work(t, 1)
	row := b.Row(t, id)
	require.Equal(t, trigger.ReasonPermanent, row.Reason)
	require.Contains(t, row.Errors[0].Message, `url: ${card.title} turns a path segment into "." or ".."`)
	require.True(t, row.Unsent())
	require.Empty(t, b.Launches.All())
	require.Equal(t, []string{"go"}, b.Card(t, "c1").Labels)
}
