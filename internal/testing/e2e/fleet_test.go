package e2e_test

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// backlog returns a fleet without replicas, for which 1000 launches wait: two for each card.
func backlog(t *testing.T) (*chaos.Fleet, *chaos.Bot) {
	t.Helper()
	bot := chaos.NewBot(t, func(*http.Request, string, int) int { return http.StatusOK })
	flags, env, _, store := configured(t, bot.URL)
	boards, err := store.Boards().List(t.Context(), "acme")
	require.NoError(t, err)
	cards := make([]string, board.ChangeManyMax)
	for i := range cards {
		cards[i] = fmt.Sprint("c", i)
	}
	_, err = engine.NewBoard(store, zerolog.Nop()).ChangeMany(t.Context(), "acme", cards, func(*tracker.Card, time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		return &tracker.Card{Title: "c", BoardID: boards[0].ID, ColumnID: "open", Labels: []string{"bug"}}, &tracker.BoardEvent{Kind: tracker.KindCreated}, nil
	})
	require.NoError(t, err)
	return &chaos.Fleet{Flags: flags, Env: env, Store: store}, bot
}

// owed returns what the subscriptions of the tests owe for an event: greet for each new card,
// and fix-once each time that a card gets the label.
func owed(t *testing.T, fleet *chaos.Fleet) func(e *trigger.Event) (keys []string) {
	t.Helper()
	subs, err := fleet.Store.Subscriptions().List(t.Context(), "acme")
	require.NoError(t, err)
	fixOnce, greet := subs[0].ID, subs[1].ID
	return func(e *trigger.Event) (keys []string) {
		if e.Kind == tracker.KindCreated {
			keys = append(keys, trigger.EffectID(e.ID(), greet))
		}
		if e.After != nil && e.After.HasLabel("bug") && (e.Before == nil || !e.Before.HasLabel("bug")) {
			keys = append(keys, trigger.EffectID(e.ID(), fixOnce))
		}
		return keys
	}
}

// again returns how many launches the bot was sent more than once.
func again(bot *chaos.Bot) (n int) {
	for _, key := range bot.Accepted() {
		if len(bot.Of(key)) > 1 {
			n++
		}
	}
	return n
}

func TestW1_FleetExecutesEachRowOnce(t *testing.T) {
	fleet, bot := backlog(t)
	for n := range 3 {
		chaos.Serve(t, fleet.Env, fmt.Sprint("r", n), fleet.Flags...)
	}
	fleet.Check(t, "acme", bot.Accepted, owed(t, fleet))
	require.Zero(t, again(bot))
}

// The rows of a replica that is killed are taken over when their leases run out.
func TestW4_FleetLosesAProcess(t *testing.T) {
	fleet, bot := backlog(t)
	flags := append([]string{"--lease", "10s", "--attempt-deadline", "9s", "--http-timeout", "5s"}, fleet.Flags...)
	victim := chaos.Serve(t, fleet.Env, "victim", flags...)
	chaos.Serve(t, fleet.Env, "survivor", fleet.Flags...)
	chaos.Eventually(t, "some launches", func() bool { return len(bot.Accepted()) > 100 })
	victim.Kill()
	fleet.Check(t, "acme", bot.Accepted, owed(t, fleet))
	require.LessOrEqual(t, again(bot), engine.SlotsDefault, "what was in flight when it died, and nothing else")
}
