package ops_test

import (
	"cmp"
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// In each case, two obstacles apply to the launch of the trigger "s" for the card "c1".
func TestPreviewAndExplainNameTheWorkersReason(t *testing.T) {
	t.Parallel()
	type obstacles []func(*scene)
	for name, c := range map[string]struct {
		obstacles obstacles
		// stored is the row's outcome, reason or state.
		stored string
		wait   wording.WaitCode
	}{
		"card limit and daily limit":        {obstacles{atCardLimit, atDailyLimit}, "card_limit", ""},
		"card limit and consumed label":     {obstacles{atCardLimit, outranked}, "card_limit", ""},
		"card limit and approval":           {obstacles{atCardLimit, needsApproval}, "approval", ""},
		"card limit and outsider's edit":    {obstacles{atCardLimit, outsidersText, outsidersEdit}, "outsider_edit", ""},
		"card limit and outsider's event":   {obstacles{atCardLimit, outsidersEvent}, "outsider", ""},
		"card limit and paused trigger":     {obstacles{atCardLimit, triggerPaused}, "paused", ""},
		"card limit and paused bot":         {obstacles{atCardLimit, botPaused("bot")}, "pending", "bot_paused"},
		"card limit and order":              {obstacles{atCardLimit, secondInLine}, "order", wording.WaitOrder},
		"card limit and order, unblocked":   {obstacles{atCardLimit, secondInLine, blockerIn("done")}, "card_limit", ""},
		"card limit and invalid action":     {obstacles{atCardLimit, invalidAction}, "card_limit", ""},
		"order and daily limit, unblocked":  {obstacles{secondInLine, atDailyLimit, blockerIn("done")}, "order", wording.WaitOrder},
		"blocker and approval":              {obstacles{blockerIn("todo"), needsApproval}, "blocked", ""},
		"abandoned blocker and approval":    {obstacles{abandonedBlocker, needsApproval}, "not_planned", ""},
		"abandoned blocker and no worker":   {obstacles{abandonedBlocker, noWorker}, "not_planned", ""},
		"finished blocker and approval":     {obstacles{blockerIn("done"), needsApproval}, "approval", ""},
		"outsider's text and approval":      {obstacles{outsidersText, needsApproval}, "outsider", ""},
		"outsider's text and paused bot":    {obstacles{outsidersText, botPaused("bot")}, "pending", "bot_paused"},
		"outsider's text and no worker":     {obstacles{outsidersText, noWorker}, "outsider", ""},
		"failing condition and approval":    {obstacles{outsidersText, needsApproval, failingCondition}, "approval", ""},
		"approved text and approval":        {obstacles{outsidersText, needsApproval, approvedText}, "approval", ""},
		"approved text and no worker":       {obstacles{outsidersText, noWorker, approvedText}, "pending", wording.WaitNoWorker},
		"consumed label and deleted bot":    {obstacles{outranked, botDeleted}, "bot_gone", ""},
		"consumed label and invalid action": {obstacles{outranked, invalidAction}, "one_shot_spent", ""},
		"reserved label and daily limit":    {obstacles{outranked, atDailyLimit}, "pending", wording.WaitLabel},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				s := newScene(t)
				for _, add := range c.obstacles {
					add(s)
				}
				time.Sleep(time.Minute) // the engine's caches expire
				foreseen := s.preview()
				s.change("c1", s.moveTo("ready"))

				explained, err := ops.NewExplainer(s.store).Explain(t.Context(), "acme", "c1", "s")
				require.NoError(t, err)
				row, err := s.store.EffectGet(t.Context(), "acme", explained.Row.ID)
				require.NoError(t, err)
				require.Equal(t, c.stored, cmp.Or(string(row.Outcome), string(row.Reason), string(row.State)))
				require.EqualValues(t, c.wait, explained.Wait)
				if c.wait == wording.WaitLabel { // for this wait alone, explain's answer is the row's state
					require.Equal(t, ops.AnswerPending, explained.Answer)
					explained.Answer = ops.AnswerWaits
				}
				require.Equal(t, []any{explained.Answer, explained.Wait, explained.Short}, []any{foreseen.Why, foreseen.Wait, foreseen.Short})
			})
		})
	}
}

// The launch stays pending until its bot is back, but can only end without its label.
func TestPreviewPromisesNoLaunchThatLosesItsLabel(t *testing.T) {
	t.Parallel()
	for name, unavailable := range map[string]func(*scene){"paused bot": botPaused("bot"), "no worker": noWorker} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				s := newScene(t)
				outranked(s)
				unavailable(s)

				require.Equal(t, ops.AnswerOneShotSpent, s.preview().Why)
			})
		})
	}
}

func TestPreviewDoesNotQueueALaunchBehindTheOneThatTakesItsLabel(t *testing.T) {
	t.Parallel()
	for name, spec := range map[string]trigger.BotSpec{
		"one idle worker": {Kind: trigger.BotPull},
		"one free slot":   {URL: "http://bot.invalid", Reports: true, RunningMax: 1},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				s := newScene(t)
				require.NoError(t, s.store.Bots().Save(t.Context(), &trigger.Bot{TenantID: "acme", ID: "other", Revision: 2, BotSpec: spec}))
				require.NoError(t, s.store.Instances().Save(t.Context(), &trigger.Instance{TenantID: "acme", BotID: "other", Name: "laptop", Revision: 1, At: s.store.Now()}))
				outranked(s)
				s.editTrigger(func(sub *trigger.Subscription) { sub.BotID = "other" })

				require.Equal(t, ops.AnswerOneShotSpent, s.preview().Why)
			})
		})
	}
}

// scene is a running engine with the card "c1", and the trigger "s" for the column "ready".
type scene struct {
	t      *testing.T
	store  trigger.Store
	engine *engine.Engine
	// actor and account make the moves.
	actor   tracker.Actor
	account tracker.Account
}

// slowTitle is the title of cards for which the bot never responds.
const slowTitle = "never accepted"

func (*scene) Launch(ctx context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
	if strings.Contains(r.Body, slowTitle) {
		<-ctx.Done()
	}
	return trigger.Launched{}, ctx.Err()
}

func newScene(t *testing.T) *scene {
	t.Helper()
	ctx := t.Context()
	s := &scene{t: t, store: boardmem.New(), actor: tracker.Actor{Kind: tracker.ActorHuman, ID: "mona"}}
	require.NoError(t, s.store.Tenants().Save(ctx, &trigger.Tenant{ID: "acme", Revision: 1}))
	columns := []tracker.Column{{ID: "todo"}, {ID: "ready"}, {ID: "done", Terminal: true}}
	require.NoError(t, s.store.Boards().Save(ctx, &tracker.Board{TenantID: "acme", ID: "work", Revision: 1, BoardSpec: tracker.BoardSpec{Columns: columns}}))
	for _, id := range []string{"bot", "other"} {
		require.NoError(t, s.store.Bots().Save(ctx, &trigger.Bot{TenantID: "acme", ID: id, Revision: 1, BotSpec: trigger.BotSpec{URL: "http://bot.invalid"}}))
	}
	s.addTrigger("s", trigger.SubscriptionSpec{BotID: "bot", Rank: 1})
	s.engine = engine.New(engine.Params{
		Store: s.store, Launcher: s, Logger: zerolog.Nop(), Name: "r1",
		Timing: engine.Timing{Poll: time.Second, AttemptDeadline: 10 * time.Minute, Lease: 20 * time.Minute},
	})
	require.NoError(t, s.engine.Start(ctx))
	t.Cleanup(s.engine.Stop)
	s.addCard("c1", "a card", "todo")
	return s
}

func (s *scene) addTrigger(id string, spec trigger.SubscriptionSpec) {
	spec.On.To = "ready"
	spec.If.LabelsAll = []string{"go"}
	require.NoError(s.t, s.store.Subscriptions().Save(s.t.Context(), &trigger.Subscription{TenantID: "acme", ID: id, Revision: 1, SubscriptionSpec: spec}))
}

func (s *scene) editTrigger(edit func(*trigger.Subscription)) {
	sub, err := s.store.Subscriptions().Get(s.t.Context(), "acme", "s")
	require.NoError(s.t, err)
	edit(sub)
	sub.Revision++
	sub.UpdatedAt = s.store.Now()
	require.NoError(s.t, s.store.Subscriptions().Save(s.t.Context(), sub))
}

// change changes a card, and lets the engine handle the event.
func (s *scene) change(id string, f tracker.Changer) {
	_, err := s.engine.Board.Edit(s.t.Context(), "acme", id, f)
	require.NoError(s.t, err)
	time.Sleep(5 * time.Second)
}

func (s *scene) addCard(id, title, column string) {
	s.change(id, func(*tracker.Card, time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		card := &tracker.Card{BoardID: "work", ColumnID: column, Title: title, Labels: []string{"go"}}
		return card, &tracker.BoardEvent{Kind: tracker.KindCreated, ToColumn: column, Actor: s.actor}, nil
	})
}

// editCard changes c1 without an event.
func (s *scene) editCard(edit func(*tracker.Card)) {
	s.change("c1", func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		edit(card)
		return card, nil, nil
	})
}

func (s *scene) moveTo(column string) tracker.Changer {
	return func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		event := &tracker.BoardEvent{Kind: tracker.KindMoved, FromColumn: card.ColumnID, ToColumn: column, Actor: s.actor, Account: s.account}
		card.ColumnID = column
		return card, event, nil
	}
}

// preview returns why "s" would not launch for a move of c1 to its column.
func (s *scene) preview() ops.Foreseen {
	ctx := s.t.Context()
	card, err := s.engine.Board.CardGet(ctx, "acme", "c1")
	require.NoError(s.t, err)
	event, err := s.engine.Board.Foresee(ctx, card, s.moveTo("ready"))
	require.NoError(s.t, err)
	previews, err := ops.NewExplainer(s.store).Preview(ctx, card, []*tracker.BoardEvent{event})
	require.NoError(s.t, err)
	for _, f := range previews[0].Waits {
		if f.Subscription == "s" {
			return f
		}
	}
	return ops.Foreseen{}
}

func atCardLimit(s *scene) {
	s.editTrigger(func(sub *trigger.Subscription) { sub.MaxPerCard = new(1) })
	s.change("c1", s.moveTo("ready"))
	s.change("c1", s.moveTo("todo"))
}

func atDailyLimit(s *scene) {
	require.NoError(s.t, s.store.Tenants().Save(s.t.Context(), &trigger.Tenant{ID: "acme", Revision: 2, LaunchesPerDay: 1}))
	now := s.store.Now()
	require.NoError(s.t, s.store.Usage().Save(s.t.Context(), &trigger.Usage{TenantID: "acme", Day: now.Format(time.DateOnly), At: now, Launches: 1, Revision: 1}))
}

// outranked adds a trigger that has priority for the label that "s" consumes.
func outranked(s *scene) {
	s.editTrigger(func(sub *trigger.Subscription) { sub.Consume = []string{"go"} })
	s.addTrigger("rival", trigger.SubscriptionSpec{BotID: "other", Consume: []string{"go"}})
}

func needsApproval(s *scene) {
	s.editTrigger(func(sub *trigger.Subscription) { sub.Approve = true })
}

func triggerPaused(s *scene) {
	s.editTrigger(func(sub *trigger.Subscription) {
		sub.Paused = true
		sub.PausedBy = "mona"
	})
}

func failingCondition(s *scene) {
	s.editTrigger(func(sub *trigger.Subscription) { sub.When = `card.labels[5] == "go"` })
}

func invalidAction(s *scene) {
	s.editTrigger(func(sub *trigger.Subscription) {
		sub.BotID = ""
		sub.Do = &trigger.CardAction{Move: "nowhere"}
	})
}

var stranger = tracker.Account{Login: "stranger", Presumed: tracker.Outsider}

// outsidersText makes c1 an outsider's issue. A bot moves it, which approves nothing.
func outsidersText(s *scene) {
	s.actor = tracker.Actor{Kind: tracker.ActorBot, ID: "triage"}
	s.editTrigger(func(sub *trigger.Subscription) {
		sub.Outsiders = trigger.OutsidersHold
		sub.On.Actors = []string{"triage"}
	})
	s.editCard(func(card *tracker.Card) {
		card.External = &tracker.External{Provider: "github", Repo: "acme/app", Number: 1}
		card.Author = stranger
		card.Approvals = nil
	})
}

func outsidersEdit(s *scene) {
	s.editCard(func(card *tracker.Card) { card.AuthorEdit.Rev = card.Rev + 1 })
}

func approvedText(s *scene) {
	s.editCard(func(card *tracker.Card) { card.Approvals = []tracker.Approval{{Rev: card.Rev}} })
}

func outsidersEvent(s *scene) {
	s.account = stranger
	s.editTrigger(func(sub *trigger.Subscription) { sub.Outsiders = trigger.OutsidersHold })
}

func botPaused(id string) func(*scene) {
	return func(s *scene) {
		require.NoError(s.t, s.store.Pauses().Save(s.t.Context(), &trigger.Pause{TenantID: "acme", BotID: id, By: "mona", Revision: 1}))
	}
}

func botDeleted(s *scene) {
	s.editTrigger(func(sub *trigger.Subscription) { sub.BotID = "deleted" })
}

func noWorker(s *scene) {
	require.NoError(s.t, s.store.Bots().Save(s.t.Context(), &trigger.Bot{TenantID: "acme", ID: "bot", Revision: 2, BotSpec: trigger.BotSpec{Kind: trigger.BotPull}}))
}

// secondInLine orders the launches of "s", and starts one that the bot does not accept.
func secondInLine(s *scene) {
	s.editTrigger(func(sub *trigger.Subscription) { sub.Order = trigger.OrderTrigger })
	s.addCard("c2", slowTitle, "todo")
	s.change("c2", s.moveTo("ready"))
}

func abandonedBlocker(s *scene) {
	blockerIn("done")(s)
	blocker, err := tracker.CardGet(s.t.Context(), s.store, "acme", "blocker")
	require.NoError(s.t, err)
	spec := trigger.HookSpec{BoardID: blocker.BoardID, Columns: trigger.HookColumns{NotPlanned: "done"}}
	require.NoError(s.t, s.store.Hooks().Save(s.t.Context(), &trigger.Hook{TenantID: "acme", ID: "hook", Revision: 1, HookSpec: spec}))
}

func blockerIn(column string) func(*scene) {
	return func(s *scene) {
		s.editTrigger(func(sub *trigger.Subscription) { sub.WaitForBlockers = true })
		s.addCard("blocker", "a blocker", column)
		s.editCard(func(card *tracker.Card) { card.BlockedBy = []tracker.Blocker{{CardID: "blocker"}} })
	}
}
