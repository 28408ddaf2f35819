package scenarios_test

import (
	"context"
	"encoding/json"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
	"github.com/triggerd/triggerd/pkg/trigger/match"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// nightly makes the trigger a schedule for midnight, when virtual time begins.
func nightly(s *trigger.Subscription) { s.On.Schedule = "0 0 * * *" }

func (w *waitWorld) runAll(requestID string) (ops.RanAll, error) {
	return ops.RunAll(w.t.Context(), w.Store, w.Board.Relay, ops.RunParams{
		TenantID: enginetest.Tenant, SubscriptionID: "s", Actor: enginetest.Mona, ID: requestID, Asked: time.Now(),
	})
}

// ranFor runs the trigger for all cards, and checks their number.
func (w *waitWorld) ranFor(requestID string, cards int) {
	w.t.Helper()
	ran, err := w.runAll(requestID)
	require.NoError(w.t, err)
	require.Equal(w.t, cards, ran.Cards)
}

func TestT11_SchedulesOverCards(t *testing.T) {
	t.Parallel()
	playAll(t, map[string]func(*testing.T, *waitWorld){
		"each time fires for the unfinished cards that match": func(t *testing.T, w *waitWorld) {
			w.create("a", "b1", "open")
			w.create("closed", "b1", "done")
			w.create("elsewhere", "b2", "open")
			w.create("pinned", "b1", "open")
			w.save(func(s *trigger.Subscription) {
				nightly(s)
				s.On.To = ""
				s.When = `card.title != "pinned"`
			})
			require.Equal(t, 1, w.dryRun().Total)
			require.Regexp(t, "^it fires at 2000-01-02.00:00", w.explain("a").Short)
			require.Contains(t, w.explain("closed").Short, "skips the card: it is finished")
			require.Equal(t, []string{w.explain("a").Short}, w.preview("closed", tracker.Edit{Column: "open"}))
			w.are()
			w.after(waitDay)
			w.work()
			w.after(waitDay)
			w.are("a launched", "a pending")
		},
		"when reads the body and the scheduled time": func(_ *testing.T, w *waitWorld) {
			w.create("a", "b1", "ready")
			w.do("a", tracker.Edit{Body: new("Remind me on 2000-01-03")})
			w.save(func(s *trigger.Subscription) {
				nightly(s)
				s.When = `card.body.contains("Remind") && date(event.at, "%F") == "2000-01-03"`
			})
			w.after(waitDay)
			w.are()
			w.after(waitDay)
			w.work()
			w.are("a launched")
		},
		"idle compares with the latest activity": func(t *testing.T, w *waitWorld) {
			w.create("a", "b1", "ready")
			w.create("b", "b1", "ready")
			w.after(4 * waitDay)
			w.act("a", remark())
			w.do("b", remark())
			w.save(func(s *trigger.Subscription) {
				nightly(s)
				s.Idle = "5d"
			})
			require.Equal(t, 1, w.dryRun().Total)
			require.Contains(t, w.explain("b").Short, "activity within 5d")
			w.after(waitDay)
			w.are("a pending")
			enginetest.Offer(t, w.Store, enginetest.Tenant, "bot")
			w.do("a", remark())
			w.work()
			w.are("a no_longer_matches")
		},
		"idle waits for an overdue poll that reads a repository": func(t *testing.T, w *waitWorld) {
			hook := &trigger.Hook{TenantID: enginetest.Tenant, ID: "forge", Revision: 1, HookSpec: trigger.HookSpec{Provider: "gitea", BoardID: "b1"}}
			*hook.TokenField() = "token"
			require.NoError(t, w.Store.Hooks().Save(t.Context(), hook))
			polled := func(revision int64, problem string, cursors ...trigger.HookCursor) {
				now := w.Store.Now()
				require.NoError(t, w.Store.HookStates().Save(t.Context(), &trigger.HookState{
					TenantID: hook.TenantID, ID: trigger.HookFollowID(hook.ID), Revision: revision, At: now,
					Follow: &trigger.HookFollow{AskedAt: now, NextAt: now.Add(time.Minute), Problem: problem, Cursors: cursors},
				}))
			}
			polled(1, "")
			w.create("a", "b1", "ready")
			w.save(func(s *trigger.Subscription) {
				nightly(s)
				s.Idle = "1h"
			})
			w.after(waitDay)
			w.are()
			polled(2, "")
			w.are("a pending")
			w.work()

			unread := trigger.HookCursor{Repository: "octo/a", ReadAt: w.Store.Now()}
			w.after(waitDay)
			polled(3, "the tracker is down", unread)
			w.after(time.Second)
			w.are("a launched")
			polled(4, "octo/a is gone", unread, trigger.HookCursor{Repository: "octo/b", ReadAt: w.Store.Now()})
			w.after(time.Second)
			w.are("a launched", "a pending")
		},
		"an earlier launch skips only its own card": func(t *testing.T, w *waitWorld) {
			w.save(nightly)
			w.create("a", "b1", "ready")
			w.after(waitDay)
			w.create("b", "b1", "ready")
			require.Equal(t, 1, w.dryRun().Busy)
			w.after(waitDay)
			w.are("a pending", "b pending")
		},
		"a sweep waits for the rows of the previous one": func(t *testing.T, w *waitWorld) {
			w.save(nightly)
			w.create("a", "b1", "ready")
			w.faults.Pass(waitDay)
			require.NoError(t, w.Scheduler.Start(t.Context())) // without the tail
			synctest.Wait()
			w.Scheduler.Stop()
			w.create("b", "b1", "ready")
			w.after(waitDay)
			w.are("a pending", "b pending")
		},
		"a queued launch waits for that of its card": func(t *testing.T, w *waitWorld) {
			w.save(func(s *trigger.Subscription) {
				nightly(s)
				s.Overlap = trigger.OverlapQueue
			})
			w.create("a", "b1", "ready")
			for range 3 {
				w.after(waitDay)
			}
			w.are("a pending", "a pending")
			_, finish := w.attempt()
			w.after(time.Second)
			queued, _ := w.attempt()
			require.Positive(t, queued.Wait)
			finish()
			require.Equal(t, trigger.OutcomeLaunched, w.Worker.Evaluator.Evaluate(t.Context(), &w.Rows(t, enginetest.Tenant)[1]).Outcome)
		},
		"max_per_card holds a launch, and its card is then skipped": func(_ *testing.T, w *waitWorld) {
			w.save(func(s *trigger.Subscription) {
				s.On.Schedule = "0 * * * *"
				s.MaxPerCard = new(1)
			})
			w.create("a", "b1", "ready")
			for range 2 {
				w.after(time.Hour)
				w.work()
			}
			w.after(time.Hour)
			w.are("a launched", "a card_limit")
		},
		"a manual run is one more occurrence": func(_ *testing.T, w *waitWorld) {
			w.save(nightly)
			w.create("a", "b1", "ready")
			w.ranFor("first", 1)
			w.after(0)
			w.work()
			w.after(waitDay)
			w.are("a launched", "a pending")
		},
	})
}

func TestT11_RunAll(t *testing.T) {
	t.Parallel()
	existing := func(w *waitWorld, edit func(*trigger.Subscription)) {
		w.create("a", "b1", "ready")
		w.create("b", "b1", "open")
		w.after(0)
		w.save(edit)
	}
	playAll(t, map[string]func(*testing.T, *waitWorld){
		"a repeated request runs once": func(t *testing.T, w *waitWorld) {
			existing(w, func(*trigger.Subscription) {})
			w.ranFor("first", 1)
			_, err := w.runAll("second")
			require.ErrorContains(t, err, "still being applied")
			w.after(0)
			w.work()
			w.ranFor("first", 1)
			w.are("a launched")
			require.Zero(t, w.Subscription(t, "s").Schedule.DueAt)
		},
		"it overrides no approval": func(_ *testing.T, w *waitWorld) {
			existing(w, func(s *trigger.Subscription) { s.Approve = true })
			w.ranFor("first", 1)
			w.are("a approval")
			w.ranFor("second", 0)
		},
		"a pause holds its launches": func(t *testing.T, w *waitWorld) {
			existing(w, func(s *trigger.Subscription) { s.Order = trigger.OrderCard })
			w.ranFor("first", 1)
			w.PauseSub(t, "s")
			w.are("a paused")
		},
		"other conditions end it": func(_ *testing.T, w *waitWorld) {
			existing(w, func(*trigger.Subscription) {})
			w.ranFor("first", 1)
			w.save(func(s *trigger.Subscription) { s.On.To = "open" })
			w.are()
		},
		"it takes the place of a waiting timer": func(_ *testing.T, w *waitWorld) {
			existing(w, forDays(3))
			w.are("a not_due")
			w.ranFor("first", 1)
			w.are("a no_longer_matches", "a pending")
		},
		"and of a timer that was saved a moment ago": func(_ *testing.T, w *waitWorld) {
			existing(w, forDays(3))
			w.ranFor("first", 1)
			w.after(0)
			w.are("a no_longer_matches", "a pending")
		},
		"it rejects a trigger that needs an event": func(t *testing.T, w *waitWorld) {
			created := trigger.EventFilter{Kinds: []tracker.Kind{tracker.KindCreated}}
			for want, spec := range map[string]trigger.SubscriptionSpec{
				"on.command needs":   {BotID: "bot", On: trigger.EventFilter{Command: "fix"}},
				"on.from needs":      {BotID: "bot", On: trigger.EventFilter{From: "open"}},
				"on.kinds needs":     {BotID: "bot", On: trigger.EventFilter{Kinds: []tracker.Kind{tracker.KindCommented}}},
				"when needs":         {BotID: "bot", On: created, When: `"bug" in event.added`},
				"args.to needs":      {BotID: "bot", On: created, Args: map[string]string{"to": "${event.to}"}},
				"vars.to needs":      {BotID: "bot", On: created, Vars: map[string]string{"to": "${event.to}"}},
				"do.assign[0] needs": {On: created, Do: &trigger.CardAction{Assign: []string{"${actor.name}"}}},
				"has no board":       {BotID: "bot", On: trigger.EventFilter{Schedule: "0 0 * * *"}},
				"is disabled":        {BotID: "bot", On: created, Disabled: true},
			} {
				w.save(func(s *trigger.Subscription) { s.SubscriptionSpec = spec })
				_, err := w.runAll(want)
				require.ErrorContains(t, err, want)
			}
		},
	})
}

// The sweep has two pages. Each write fails once before and once after it is applied, and a card moves out of the
// second page.
func TestT11_CrashAtEveryStep(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const cards = 510
		w := newWaitWorld(t)
		for i := range cards {
			w.create(fmt.Sprintf("c%03d", i), "b1", "ready")
		}
		w.save(func(s *trigger.Subscription) {
			nightly(s)
			s.Overlap = trigger.OverlapQueue // so that a card's first row does not prevent a second one
		})
		w.after(0)
		w.faults.Pass(waitDay)
		failed := map[string]bool{}
		var progress trigger.Sweep
		cut := enginetest.MustInject(t, "each point once for each page", func(point string) error {
			sub, err := w.faults.Store.Subscriptions().Get(t.Context(), enginetest.Tenant, "s")
			if err != nil {
				return err
			}
			point += sub.Schedule.Sweep.ID + sub.Schedule.Sweep.Progress.After.ID
			if failed[point] {
				return nil
			}
			failed[point] = true
			return enginetest.ErrCut
		})
		moved := false
		for rounds := 0; !progress.Progress.Done; rounds++ {
			require.Less(t, rounds, 100)
			w.faults.SetCut(cut)
			_ = w.round() // the next one repeats it
			w.faults.SetCut(nil)
			if progress = w.Subscription(t, "s").Schedule.Sweep; progress.Progress.After.ID != "" && !moved {
				w.do("c509", tracker.Edit{Position: "01"})
				moved = true
			}
		}
		require.True(t, moved)
		for range 5 { // lost responses have left holes in the log
			w.after(time.Minute)
		}
		fired := map[string]bool{}
		for _, row := range w.Rows(t, enginetest.Tenant) {
			fired[row.CardID] = true
		}
		require.Len(t, fired, cards)
		require.Equal(t, map[trigger.State]int{trigger.StatePending: cards}, w.States(t))
	})
}

func TestT11_ADigestIsOneRow(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := newWaitWorld(t)
		w.save(func(s *trigger.Subscription) {
			nightly(s)
			s.Digest = true
		})
		w.after(waitDay)
		w.ranFor("empty", 0)
		w.are()
		for i := range 60 {
			w.create(fmt.Sprintf("c%02d", i), "b1", "ready")
		}
		w.do("c59", tracker.Edit{Due: new("2000-02-01")})
		w.after(waitDay)
		sent, settle := w.attempt()
		settle()
		w.are(" launched")
		var body trigger.LaunchBody
		require.NoError(t, json.Unmarshal([]byte(sent.Rendered), &body))
		require.Equal(t, 60, body.Total)
		require.Len(t, body.Cards, 50)
		require.Equal(t, trigger.DigestCard{Name: "b1-60", Title: "c59", Due: "2000-02-01", Assignees: &[]string{}}, body.Cards[0])

		bot, err := w.Store.Bots().Get(t.Context(), enginetest.Tenant, "bot")
		require.NoError(t, err)
		bot.Body = `{"text":"${total} cards, first ${cards[0].title}","all":"${json(cards)}"}`
		bot.Revision++
		require.NoError(t, w.Store.Bots().Save(t.Context(), bot))
		w.ranFor("manual", 60)
		w.ranFor("manual", 60)
		w.are(" launched", " pending")
		sent, _ = w.attempt()
		require.Contains(t, sent.Rendered, `"text":"60 cards, first c59"`)
		require.Contains(t, sent.Rendered, `"all":[{"name":"b1-60"`)
	})
}

func TestT11_ADigestAtItsLaunch(t *testing.T) {
	t.Parallel()
	listed := func(w *waitWorld, when string) {
		w.create("1", "b1", "ready")
		w.create("two", "b1", "ready")
		w.save(func(s *trigger.Subscription) {
			nightly(s)
			s.Digest = true
			s.When = when
		})
		w.after(waitDay)
		w.are(" pending")
	}
	playAll(t, map[string]func(*testing.T, *waitWorld){
		"it neither lists nor counts a deleted card": func(t *testing.T, w *waitWorld) {
			listed(w, "")
			w.remove("1")
			sent, _ := w.attempt()
			var body trigger.LaunchBody
			require.NoError(t, json.Unmarshal([]byte(sent.Rendered), &body))
			require.Equal(t, []trigger.DigestCard{{Name: "b1-2", Title: "two", Assignees: &[]string{}}}, body.Cards)
			require.Equal(t, 1, body.Total)
		},
		"a message keeps a card that was finished meanwhile": func(t *testing.T, w *waitWorld) {
			listed(w, "")
			w.move("1", "done")
			sent, _ := w.attempt()
			var body trigger.LaunchBody
			require.NoError(t, json.Unmarshal([]byte(sent.Rendered), &body))
			require.Len(t, body.Cards, 2)
		},
		"another launch neither lists nor counts such a card": func(t *testing.T, w *waitWorld) {
			enginetest.Offer(t, w.Store, enginetest.Tenant, "bot")
			listed(w, "")
			w.move("1", "done")
			sent, _ := w.attempt()
			var body trigger.LaunchBody
			require.NoError(t, json.Unmarshal([]byte(sent.Rendered), &body))
			require.Equal(t, []trigger.DigestCard{{Name: "b1-2", Title: "two", Assignees: &[]string{}}}, body.Cards)
			require.Equal(t, 1, body.Total)
		},
		"it is not sent if all its cards were deleted": func(_ *testing.T, w *waitWorld) {
			listed(w, "")
			w.remove("1")
			w.remove("two")
			w.work()
			w.are(" " + string(trigger.OutcomeCardGone))
		},
		"it fails, and names the card that can't be evaluated": func(t *testing.T, w *waitWorld) {
			listed(w, "int(card.title) > 0")
			var failed *trigger.LaunchError
			require.ErrorAs(t, w.Worker.Evaluator.Evaluate(t.Context(), &w.Rows(t, enginetest.Tenant)[0]).Err, &failed)
			require.True(t, failed.Permanent)
			require.Contains(t, failed.Message, "evaluate trigger s: b1-2: ")
		},
	})
}

// oneCardPages lists one card on each page.
type oneCardPages struct{ trigger.Store }

func (s oneCardPages) CardList(ctx context.Context, p tracker.CardListParams) (tracker.CardPage, error) {
	p.Limit = 1
	return s.Store.CardList(ctx, p)
}

// listedCards records the cards that a store lists.
type listedCards struct {
	trigger.Store
	ids []string
}

func (s *listedCards) CardList(ctx context.Context, p tracker.CardListParams) (tracker.CardPage, error) {
	page, err := s.Store.CardList(ctx, p)
	for i := range page.Cards {
		s.ids = append(s.ids, page.Cards[i].ID)
	}
	return page, err
}

func TestASweepOfOneColumnListsNoOther(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := newWaitWorld(t)
		w.create("a", "b1", "open")
		w.create("b", "b1", "ready")
		w.create("c", "b1", "ready")
		w.create("d", "b1", "review")
		w.save(nightly)
		sub := w.Subscription(t, "s")
		selectFrom := func(after tracker.CardKey) (listed, visited []string) {
			store := &listedCards{Store: oneCardPages{w.Store}}
			sweep := sub.ScheduledSweep(w.Store.Now())
			sweep.Progress.After = after
			require.NoError(t, engine.SelectCards(t.Context(), store, match.Stored(sub), &sweep, func(s *engine.Selected) { visited = append(visited, s.Card.ID) }))
			return store.ids, visited
		}
		listed, visited := selectFrom(tracker.CardKey{})
		require.Equal(t, []string{"b", "c"}, listed)
		require.Equal(t, listed, visited)

		_, visited = selectFrom(tracker.CardKey{BoardID: "b1", ColumnID: "open"})
		require.Equal(t, []string{"b", "c"}, visited, "a sweep that an older replica has begun continues")
	})
}

func TestT11_ACardThatMovesIsSelectedOnce(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := newWaitWorld(t)
		w.create("a", "b1", "open")
		w.create("b", "b1", "ready")
		w.save(func(s *trigger.Subscription) {
			nightly(s)
			s.On.To = ""
		})
		sub := w.Subscription(t, "s")
		var visited []string
		visit := func(s *engine.Selected) {
			if visited = append(visited, s.Card.ID); len(visited) == 1 {
				w.move("a", "ready")
			}
		}
		require.NoError(t, engine.SelectCards(t.Context(), oneCardPages{w.Store}, match.Stored(sub), new(sub.ScheduledSweep(w.Store.Now())), visit))
		require.Equal(t, []string{"a", "b"}, visited)
	})
}
