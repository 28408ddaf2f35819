package enginetest

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// The process dies before or after any write or request of a row. Another process takes the
// row over and finishes it.
func (b *Bundle) TestW7_W8_CrashAtEveryStep(t *testing.T) { b.crashes(t, false) }

// The same for rows that the process has preclaimed.
func (b *Bundle) TestW7_W8_CrashAtEveryStepOfAPreclaimedRow(t *testing.T) { b.crashes(t, true) }

func (b *Bundle) crashes(t *testing.T, preclaimed bool) {
	t.Helper()
	tier.Slow(t)
	for i, mode := range []string{"plain", "one-shot", "unsafe", "unsafe one-shot", "promote", "promote one-shot"} {
		for j, meanwhile := range slices.Sorted(maps.Keys(meanwhiles)) {
			// In memory all combinations run. On a database a sample runs that has each mode
			// and each meanwhile, and two combinations with preclaimed rows.
			if b.isDatabase() && ((i+j)%3 != 0 || preclaimed && j > 0) {
				continue
			}
			t.Run(mode+"/"+meanwhile, func(t *testing.T) {
				tier.SoakUnless(t, !b.isDatabase() || j == 0)
				t.Parallel()
				c := &crashing{Bundle: b.another(t), mode: mode, meanwhile: meanwhile, preclaimed: preclaimed}
				c.run(t, meanwhiles[meanwhile])
			})
		}
	}
}

// meanwhiles are what happens between a crash and the take-over.
var meanwhiles = map[string]func(t *testing.T, c *crashing, card string){
	"nothing": func(*testing.T, *crashing, string) {},
	"label added again": func(t *testing.T, c *crashing, card string) {
		c.Change(t, card, AddLabel("ship-it"))
	},
	"subscription edited": func(t *testing.T, c *crashing, _ string) {
		c.edit(t, func(s *trigger.Subscription) { s.Args = map[string]string{"n": strconv.FormatInt(s.Revision, 10)} })
	},
	"subscription disabled": func(t *testing.T, c *crashing, _ string) {
		c.edit(t, func(s *trigger.Subscription) { s.Disabled = true })
	},
	"subscription deleted": func(_ *testing.T, c *crashing, _ string) { c.subGone = true },
	"card moved on and its bot taken off": func(t *testing.T, c *crashing, card string) {
		c.movedOn = c.Card(t, card).BotID != ""
		if c.movedOn {
			c.Change(t, card, func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
				card.BotID, card.BotArgs, card.ColumnID = "", nil, "done"
				return card, &tracker.BoardEvent{Kind: tracker.KindMoved, Actor: Mona, FromColumn: "doing", ToColumn: "done"}, nil
			})
		}
	},
	"card deleted": func(t *testing.T, c *crashing, card string) {
		_, err := c.Board.Delete(t.Context(), Tenant, card, Mona)
		require.NoError(t, err)
	},
}

// crashing is one scenario.
type crashing struct {
	*Bundle
	mode, meanwhile string
	sub             *trigger.Subscription
	subGone         bool
	movedOn         bool
	preclaimed      bool // the process that dies has preclaimed the row
}

func (c *crashing) is(mode string) bool { return c.mode == mode || c.mode == mode+" one-shot" }

func (c *crashing) oneShot() bool { return len(c.sub.Consume) > 0 }

func (c *crashing) edit(t *testing.T, f func(*trigger.Subscription)) {
	t.Helper()
	f(c.sub)
	c.sub.Revision++
	require.NoError(t, c.Real.Subscriptions().Save(t.Context(), c.sub))
}

func (c *crashing) run(t *testing.T, meanwhile func(t *testing.T, c *crashing, card string)) {
	bot := &trigger.Bot{TenantID: Tenant, ID: "bot1", BotSpec: trigger.BotSpec{URL: "http://bot.invalid/1", Replay: trigger.ReplaySafe}, Secret: "s", Revision: 1}
	if c.is("unsafe") {
		bot.Replay = trigger.ReplayUnsafe
	}
	require.NoError(t, c.Real.Bots().Save(t.Context(), bot))
	require.NoError(t, c.Real.Boards().Save(t.Context(), &tracker.Board{
		TenantID: Tenant, ID: "b1", Revision: 1, BoardSpec: tracker.BoardSpec{Columns: []tracker.Column{{ID: "open"}, {ID: "doing"}}},
	}))
	c.sub = c.Subscribe(t, "s1", "ship-it", func(s *trigger.Subscription) {
		if c.mode == "one-shot" || c.mode == "unsafe one-shot" || c.mode == "promote one-shot" {
			s.Consume = []string{"ship-it"}
		}
		if c.is("promote") {
			s.Mode, s.ToColumn = trigger.ModePromote, "doing"
		}
	})
	// Everywhere in memory; on a database a few of the points, other ones in
	// each scenario.
	for n := len(c.mode+c.meanwhile) % c.stride(); ; n += c.stride() {
		require.Less(t, n, 200)
		card := fmt.Sprint("card", n)
		var id string
		var seen func() int
		first, claims := c.spawn(t, 0), 0
		if c.preclaimed {
			first.SetHook(func(op string) {
				if op == "EffectClaim" {
					claims++
				}
			})
			c.Create(t, card, "open", "ship-it")
			for _, seq := range c.Relayed(t, card) {
				id = trigger.EffectID(trigger.EventID(Tenant, seq), c.sub.ID)
			}
			first.preclaim(t, id, func() { seen = first.dieAt(t, n) })
		} else {
			id = c.Fired(t, card).ID
			seen = first.dieAt(t, n)
			first.run(t, 1)
		}
		c.closeHoles(t)
		meanwhile(t, c, card)
		second := c.spawn(t, TakenOver)
		second.worker.Evaluator.Config = lookups{second.Faults, func(string) error {
			if c.subGone {
				return tracker.ErrNotFound
			}
			return nil
		}, nil}
		row, err := c.Real.EffectGet(t.Context(), Tenant, id)
		absent := errors.Is(err, tracker.ErrNotFound)
		switch {
		case absent && c.sub.Disabled: // it was not owed yet
			c.Drain(t)
			require.Empty(t, slices.DeleteFunc(c.Rows(t), func(r trigger.Effect) bool { return r.CardID != card }))
			c.atRest(t, card)
			continue
		case absent, c.preclaimed && row.State.Live():
			second.preclaim(t, id, func() { second.sweep(t) })
		case row.State.Live():
			second.sweep(t)
			second.run(t, 1)
		}
		if row := c.Row(t, id); row.State == trigger.StateHeld {
			require.True(t, row.ConsumeMarked)
			require.Equal(t, map[bool]trigger.Reason{true: trigger.ReasonDeleted, false: trigger.ReasonDisabled}[c.subGone], row.Reason)
			c.Decide(t, *row, trigger.ActionRelease)
			for c.Row(t, id).State.Live() { // the first row to end may be another one
				second.run(t, 1)
			}
		}
		c.check(t, n, c.Row(t, id))
		c.atRest(t, card)
		if seen() <= n {
			require.Greater(t, n, 5, "there is something to cut")
			if c.preclaimed && c.meanwhile == "nothing" {
				require.Zero(t, claims, "it was preclaimed")
			}
			return // the cut was past the last point
		}
	}
}

// atRest undoes what was done meanwhile, and gives up rows that the scenario
// left besides the one that was looked at.
func (c *crashing) atRest(t *testing.T, card string) {
	t.Helper()
	c.subGone, c.movedOn = false, false
	if c.sub.Disabled {
		c.edit(t, func(s *trigger.Subscription) { s.Disabled = false })
	}
	c.closeHoles(t)
	if _, err := tracker.CardGet(t.Context(), c.Real, Tenant, card); err == nil {
		c.Relayed(t, card)
	}
	c.closeHoles(t)
	c.Drain(t)
	for _, row := range c.Rows(t) {
		if row.State.Live() {
			p := c.ClaimParams(row.Lane, 1, 0)
			p.Now = p.Now.Add(time.Hour) // it may have been handed back by a process whose clock is later
			rows, err := c.Real.EffectClaim(t.Context(), p)
			require.NoError(t, err)
			require.Len(t, rows, 1)
			require.True(t, c.Settle(t, c.Done(rows[0])))
		}
	}
}

// check holds a row that came to rest to what it promises.
func (c *crashing) check(t *testing.T, n int, row *trigger.Effect) {
	t.Helper()
	at := fmt.Sprintf("cut %d: %s %s %s", n, row.State, row.Outcome, row.Reason)
	require.LessOrEqual(t, row.Attempts, 2, at)
	requests, bodies := c.launchesOf(row.ID)
	for _, r := range c.Launches.All() {
		if trigger.EffectEventID(r.Key) == trigger.EffectEventID(row.Key) {
			require.Equal(t, row.Key, r.Key, "%s: one key", at)
		}
	}
	spends := 0
	for _, e := range c.allEvents(t, row.CardID) {
		if e.Kind == tracker.KindUnlabeled && e.Actor.Kind == tracker.ActorBot {
			spends++
		}
	}
	switch {
	case c.is("unsafe") && row.State == trigger.StateReconcile:
		require.LessOrEqual(t, requests, 1, at)
		require.False(t, row.DeliveryStartedAt.IsZero(), at)
	default:
		require.Equal(t, trigger.StateDone, row.State, at)
	}
	if c.is("unsafe") {
		require.LessOrEqual(t, requests, 1, "%s: never two without an operator", at)
	}
	if c.oneShot() {
		// The tail of the second process may have come to the label that was
		// added again: that event's row spends it for itself.
		most := 1
		for _, r := range c.Rows(t) {
			if c.preclaimed && r.CardID == row.CardID && r.ID != row.ID {
				most++
			}
		}
		require.LessOrEqual(t, spends, most, "%s: spent once", at)
		require.LessOrEqual(t, len(bodies), 1, "%s: the same bytes", at)
	} else {
		require.Zero(t, spends, at)
	}
	if c.is("promote") {
		c.checkPromoted(t, at, row, spends)
		return
	}
	launched := row.Outcome == trigger.OutcomeLaunched || row.State == trigger.StateReconcile
	if spends == 1 && c.meanwhile != "card deleted" {
		require.True(t, launched, "%s: the label is spent, its effect launches", at)
	}
	if row.Outcome == trigger.OutcomeLaunched {
		require.Positive(t, requests, at)
	}
	if !launched && requests > 0 && c.meanwhile != "card deleted" {
		// The bot got a request whose answer was lost; a safe one may get it
		// again or not, as its subscription says by then.
		require.False(t, c.oneShot(), at)
	}
	if c.meanwhile == "nothing" {
		require.True(t, launched, at)
	}
}

func (c *crashing) checkPromoted(t *testing.T, at string, row *trigger.Effect, spends int) {
	t.Helper()
	promoted := 0
	for _, e := range c.allEvents(t, row.CardID) {
		if e.Actor.Kind == tracker.ActorBot && (e.Kind == tracker.KindMoved || e.Kind == tracker.KindPromoted) {
			promoted++
		}
	}
	require.LessOrEqual(t, promoted, 1, at)
	if row.Outcome == trigger.OutcomePromoted {
		require.Equal(t, 1, promoted, at)
		if card, err := tracker.CardGet(context.WithoutCancel(t.Context()), c.Real, Tenant, row.CardID); err == nil && !card.Deleted {
			want := []string{"bot1", "doing"}
			if c.movedOn {
				want = []string{"", "done"}
			}
			require.Equal(t, want, []string{card.BotID, card.ColumnID}, at)
		}
	}
	if c.meanwhile == "nothing" || spends == 1 && c.meanwhile != "card deleted" {
		require.Equal(t, trigger.OutcomePromoted, row.Outcome, at)
	}
}

// allEvents are the card's events, in the log or still pending.
func (c *crashing) allEvents(t *testing.T, card string) (out []tracker.BoardEvent) {
	t.Helper()
	for _, e := range c.Events(t) {
		if e.CardID == card && e.Source == trigger.SourceBoard {
			out = append(out, e.BoardEvent)
		}
	}
	if got, err := tracker.CardGet(t.Context(), c.Real, Tenant, card); err == nil {
		for _, e := range got.Pending {
			if !slices.ContainsFunc(out, func(o tracker.BoardEvent) bool { return o.EID == e.EID }) {
				out = append(out, e)
			}
		}
	}
	return out
}
