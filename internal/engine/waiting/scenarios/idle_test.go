package scenarios_test

import (
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	enginelinks "github.com/triggerd/triggerd/internal/engine/links"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// playAll plays each story in a world of its own.
func playAll(t *testing.T, stories map[string]func(*testing.T, *waitWorld)) {
	t.Helper()
	for name, story := range stories {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) { story(t, newWaitWorld(t)) })
		})
	}
}

// idleCard saves a trigger for three idle days on the whole board, and creates the card "a".
func (w *waitWorld) idleCard() {
	w.save(func(s *trigger.Subscription) {
		s.On.To = ""
		s.Idle = "3d"
	})
	w.after(0)
	w.create("a", "b1", "ready")
	w.are("a not_due")
}

func remark() tracker.Edit {
	return tracker.Edit{Comment: &tracker.Comment{ID: uuid.NewString(), Body: "Any news?"}}
}

// act changes a card as another trigger's action does.
func (w *waitWorld) act(id string, e tracker.Edit) {
	w.Change(w.t, enginetest.Tenant, id, func(card *tracker.Card, now time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		card, event, err := waitEdit(tracker.Actor{Kind: tracker.ActorSystem, ID: "other"}, e)(card, now)
		event.Action = &tracker.ActionRef{Effect: "other"}
		return card, event, err
	})
}

func (w *waitWorld) explain(id string) *ops.Explanation {
	out, err := ops.NewExplainer(w.Store).Explain(w.t.Context(), enginetest.Tenant, id, "s")
	require.NoError(w.t, err)
	return out
}

func (w *waitWorld) dryRun() *ops.Matching {
	out, err := ops.NewExplainer(w.Store).DryRun(w.t.Context(), enginetest.Tenant, w.Subscription(w.t, "s"), ops.DryRunParams{})
	require.NoError(w.t, err)
	return out.Matching
}

// preview returns what the launches of an edit would wait for.
func (w *waitWorld) preview(id string, e tracker.Edit) (waits []string) {
	card, err := w.Board.CardGet(w.t.Context(), enginetest.Tenant, id)
	require.NoError(w.t, err)
	event, err := w.Board.Foresee(w.t.Context(), card, waitEdit(enginetest.Mona, e))
	require.NoError(w.t, err)
	out, err := ops.NewExplainer(w.Store).Preview(w.t.Context(), card, []*tracker.BoardEvent{event})
	require.NoError(w.t, err)
	require.Empty(w.t, out[0].Starts)
	for _, wait := range out[0].Waits {
		waits = append(waits, wait.Short)
	}
	return waits
}

func TestW17_Idle(t *testing.T) {
	t.Parallel()
	playAll(t, map[string]func(*testing.T, *waitWorld){
		"a comment postpones it, as explain and the dry run say": func(t *testing.T, w *waitWorld) {
			w.idleCard()
			w.after(2 * waitDay)
			require.Empty(t, w.preview("a", remark()))
			w.do("a", remark())
			due := w.Store.Now().Add(3 * waitDay)
			w.after(0)
			require.Equal(t, "it is due at "+wording.Time(due)+", unless something happens", w.explain("a").Short)
			require.Equal(t, due, w.dryRun().Cards[0].DueAt)
			log, err := ops.NewExplainer(w.Store).SubscriptionLog(t.Context(), enginetest.Tenant, "s", 0, 1)
			require.NoError(t, err)
			require.Equal(t, w.explain("a").Short, log.Entries[0].Short)
			w.after(3*waitDay - time.Second)
			w.are("a not_due")
			w.after(time.Second)
			w.are("a pending")
		},
		"actions, bots and reordering don't": func(_ *testing.T, w *waitWorld) {
			w.idleCard()
			w.after(2 * waitDay)
			w.act("a", remark())
			w.Change(w.t, enginetest.Tenant, "a", waitEdit(tracker.Actor{Kind: tracker.ActorBot, ID: "ci"}, remark()))
			w.do("a", tracker.Edit{Position: "01"})
			w.after(waitDay)
			w.are("a pending")
		},
		"it fires once, and again only after activity": func(t *testing.T, w *waitWorld) {
			w.idleCard()
			w.after(3 * waitDay)
			w.work()
			w.act("a", remark())
			w.after(30 * waitDay)
			w.are("a launched")
			require.Zero(t, w.dryRun().Total)
			require.Len(t, w.preview("a", remark()), 1)
			w.do("a", remark())
			w.do("a", remark())
			w.are("a launched", "a not_due")
			w.after(3 * waitDay)
			w.work()
			w.are("a launched", "a launched")
			require.Equal(t, w.Rows(t, enginetest.Tenant)[1].ID, w.explain("a").Row.ID)
		},
		"a push starts it again, and a review postpones it": func(t *testing.T, w *waitWorld) {
			const url = "https://github.com/octo/hello/pull/2"
			opened := w.Store.Now()
			report := func(head string, reviews ...tracker.Review) {
				pr := &tracker.PullRequest{URL: url, State: tracker.PullOpen, ClosesUnknown: true, Feedback: &tracker.PullFeedback{
					Head: head, Reviews: reviews, OpenedAt: opened, AskedAt: w.Store.Now(),
				}}
				links := enginelinks.Links{Store: w.faults, Board: w.Board, Hook: &trigger.Hook{TenantID: enginetest.Tenant}}
				_, err := links.TrackFeedback(t.Context(), enginetest.Tenant, pr, tracker.Outsider)
				require.NoError(t, err)
			}
			w.idleCard()
			w.do("a", tracker.Edit{Links: &[]string{url}})
			report("first")
			w.after(3 * waitDay)
			report("first")
			w.work()
			report("second")
			w.after(2 * waitDay)
			report("second", tracker.Review{Remark: tracker.Remark{ID: "1", Actor: enginetest.Mona, At: w.Store.Now(), Text: "Why?"}})
			w.after(2 * waitDay)
			w.are("a launched", "a not_due")
			w.after(waitDay)
			w.are("a launched", "a pending")
		},
		"a card that has long been idle waits for the grace period": func(t *testing.T, w *waitWorld) {
			w.create("a", "b1", "ready")
			w.after(300 * waitDay)
			w.save(func(s *trigger.Subscription) { s.Idle = "3d" })
			require.Equal(t, w.Store.Now().Add(trigger.SaveGrace), w.dryRun().Cards[0].DueAt)
			w.after(trigger.SaveGrace - time.Second)
			w.are("a not_due")
			w.after(time.Second)
			w.are("a pending")
		},
		"explain passes over a duplicate for an existing card": func(t *testing.T, w *waitWorld) {
			w.save(func(s *trigger.Subscription) { s.Idle = "3d" })
			w.create("a", "b1", "ready")
			w.are("a not_due", "a no_longer_matches")
			w.after(3 * waitDay)
			w.work()
			require.Equal(t, trigger.OutcomeLaunched, w.explain("a").Row.Outcome)
		},
		"a finished card has no timer until it is reopened": func(t *testing.T, w *waitWorld) {
			w.create("old", "b1", "done")
			w.idleCard()
			require.Equal(t, "the card is finished", w.explain("old").Short)
			w.move("a", "done")
			w.do("a", remark())
			w.are("a no_longer_matches")
			w.act("a", tracker.Edit{Column: "open"})
			w.are("a no_longer_matches", "a not_due")
		},
		"a terminal column counts if the trigger names it": func(_ *testing.T, w *waitWorld) {
			w.create("a", "b1", "done")
			w.after(0)
			w.save(func(s *trigger.Subscription) {
				s.On.To = "done"
				s.Idle = "3d"
			})
			w.after(3 * waitDay)
			w.work()
			w.are("a launched")
		},
		"activity just before the launch postpones it": func(_ *testing.T, w *waitWorld) {
			w.idleCard()
			w.after(3 * waitDay)
			w.do("a", remark())
			w.are("a pending", "a not_due")
			w.work()
			w.are("a no_longer_matches", "a not_due")
			w.after(3 * waitDay)
			w.are("a no_longer_matches", "a pending")
		},
		"an action that finishes the card just before the launch ends it": func(_ *testing.T, w *waitWorld) {
			w.idleCard()
			w.after(3 * waitDay)
			w.act("a", tracker.Edit{Column: "done"})
			w.work()
			w.are("a no_longer_matches")
		},
		"two idle times within a pause fire once": func(t *testing.T, w *waitWorld) {
			w.idleCard()
			w.PauseSub(t, "s")
			w.after(4 * waitDay)
			w.do("a", remark())
			w.after(4 * waitDay)
			w.are("a paused", "a paused")
			w.ResumeSub(t, "s")
			w.work()
			w.after(time.Second)
			w.work()
			w.are("a no_longer_matches", "a launched")
		},
		"its message is about the card as it became idle": func(t *testing.T, w *waitWorld) {
			w.idleCard()
			w.save(func(s *trigger.Subscription) {
				s.Args = map[string]string{"text": `${card.title} in ${card.column}: ${card.assignees.join(", ")}`}
			})
			w.do("a", tracker.Edit{Title: new("Login"), Column: "open", Assign: []string{"ana"}})
			w.after(3 * waitDay)
			sent, _ := w.attempt()
			require.Contains(t, sent.Rendered, `"text":"Login in open: ana"`)
		},
		"a stalled tail that repeats a comment fires nothing": func(t *testing.T, w *waitWorld) {
			w.idleCard()
			w.after(waitDay)
			w.do("a", remark())
			w.after(3 * waitDay)
			w.work()
			events, err := w.Store.EventList(t.Context(), enginetest.Tenant, 1, 2)
			require.NoError(t, err)
			sub := w.Subscription(t, "s")
			late := rows.New(sub, new(trigger.RestartEvent(sub, &events[0])), w.Store)
			_, err = w.Store.EffectMaterialize(t.Context(), enginetest.Tenant, []trigger.Effect{late})
			require.NoError(t, err)
			w.are("a launched", "a no_longer_matches")
		},
		"the timer returns after an edit by an earlier version": func(t *testing.T, w *waitWorld) {
			w.idleCard()
			sub := w.Subscription(t, "s")
			sub.Idle = ""
			sub.Edited(w.Store.Now())
			sub.Idle = "3d"
			require.NoError(t, w.Store.Subscriptions().Save(t.Context(), sub))
			w.after(time.Second)
			w.are("a no_longer_matches", "a not_due")
		},
	})
}

func TestW17_WaitingIdleTimersCostNothing(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := newWaitWorld(t)
		calls := func() (points []string) {
			w.faults.SetCut(func(point string) error {
				points = append(points, point)
				return nil
			})
			defer w.faults.SetCut(nil)
			w.after(time.Hour)
			return points
		}
		without := calls()
		w.idleCard()
		for i := range 50 {
			w.create(strconv.Itoa(i), "b1", "ready")
		}
		w.after(0)
		require.Equal(t, without, calls())

		before := w.Rows(t, enginetest.Tenant)
		w.do("a", remark())
		afterComment := calls()
		require.NotEqual(t, without, afterComment)
		require.NotRegexp(t, "EffectUpdate|EffectMaterialize", afterComment)
		require.Equal(t, before, w.Rows(t, enginetest.Tenant))
	})
}
