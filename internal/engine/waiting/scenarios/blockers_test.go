package scenarios_test

import (
	"context"
	"slices"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/manage/config"
	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestW17_Blockers(t *testing.T) {
	t.Parallel()
	start := func(w *waitWorld) {
		w.save(enginetest.AwaitingBlockers)
		w.create("x", "b2", "open")
		w.create("a", "b1", "ready", "x")
		w.are("a blocked")
	}
	runWaitCases(t, map[string]func(w *waitWorld){
		"finished, deleted and removed": func(w *waitWorld) {
			start(w)
			w.create("y", "b1", "open")
			w.create("z", "b1", "open")
			w.create("b", "b1", "ready", "x", "y")
			w.create("c", "b1", "ready", "z")
			w.move("x", "done")
			w.are("a pending", "b blocked", "c blocked")
			w.remove("y")
			w.are("a pending", "b pending", "c blocked")
			w.do("c", tracker.Edit{BlockedBy: &[]string{}})
			w.are("a pending", "b pending", "c pending")
		},
		"reopened, and finished between the worker's read and its settle": func(w *waitWorld) {
			start(w)
			w.move("x", "done")
			w.are("a pending")
			w.move("x", "open")
			ev, settle := w.attempt()
			require.Equal(w.t, trigger.StateWaiting, ev.To)
			w.move("x", "done")
			w.after(time.Second)
			settle()
			w.are("a pending")
			w.work()
			w.are("a launched")
		},
		"finished between the announcer's read and its write": func(w *waitWorld) {
			w.save(enginetest.AwaitingBlockers)
			w.create("x", "b1", "open")
			w.after(0)
			w.create("a", "b1", "ready", "x")
			w.Drain(w.t, enginetest.Tenant)
			w.faults.SetHook(func(string) {
				w.faults.SetHook(nil)
				w.move("x", "done")
				w.Drain(w.t, enginetest.Tenant)
			})
			w.after(0)
			w.are("a pending")
		},
		"the announcer writes between the tail's read and its write": func(w *waitWorld) {
			w.save(enginetest.AwaitingBlockers)
			w.create("x", "b1", "open")
			w.after(0)
			w.create("a", "b1", "ready", "x")
			w.Drain(w.t, enginetest.Tenant)
			read := w.Rows(w.t, enginetest.Tenant)
			w.move("x", "done")
			w.faults.SetHook(func(string) {
				w.faults.SetHook(nil)
				n, err := w.Store.EffectUpdateMany(w.t.Context(), read, trigger.SetField("announce_at", time.Time{}, trigger.StateWaiting))
				require.NoError(w.t, err)
				require.Equal(w.t, 1, n)
			})
			w.are("a pending")
		},
		"a column becomes terminal, and the server dies": func(w *waitWorld) {
			start(w)
			was, err := w.Store.Boards().Get(w.t.Context(), enginetest.Tenant, "b2")
			require.NoError(w.t, err)
			next := *was
			next.Revision++
			next.Columns = []tracker.Column{{ID: "open", Terminal: true}, {ID: "ready"}, {ID: "later"}, {ID: "done"}}
			moves := 0
			w.faults.SetCut(enginetest.MustInject(w.t, "the second request", func(point string) error {
				if point == "ScheduleMove:before" {
					if moves++; moves == 2 {
						return enginetest.ErrCut
					}
				}
				return nil
			}))
			require.NoError(w.t, config.BoardWriter{Store: w.Store}.Save(w.t.Context(), was, &next))
			w.after(time.Minute)
			w.are("a pending")
		},
		"a pause and an approval come after the wait": func(w *waitWorld) {
			start(w)
			w.save(func(s *trigger.Subscription) { s.Paused, s.Approve = true, true })
			w.are("a blocked")
			w.move("x", "done")
			w.are("a paused")
		},
		"the trigger no longer waits": func(w *waitWorld) {
			start(w)
			w.save(func(s *trigger.Subscription) { s.WaitForBlockers = false })
			w.are("a pending")
		},
		"a person launches it anyway": func(w *waitWorld) {
			start(w)
			w.release(0)
			w.work()
			w.are("a launched")
		},
		"a one-shot label stays until the launch": func(w *waitWorld) {
			w.save(func(s *trigger.Subscription) {
				s.On.To, s.If.LabelsAll, s.Consume, s.WaitForBlockers = "", []string{"go"}, []string{"go"}, true
			})
			w.create("x", "b1", "open")
			w.create("a", "b1", "open", "x")
			w.do("a", tracker.Edit{AddLabels: []string{"go"}})
			w.are("a blocked")
			w.faults.Pass(waitDay)
			w.move("x", "done")
			w.after(0)
			w.work()
			w.are("a launched")
			card, err := w.Board.CardGet(w.t.Context(), enginetest.Tenant, "a")
			require.NoError(w.t, err)
			require.Empty(w.t, card.Labels)
		},
	})
}

// Each card's action finishes it, which starts the next one, with all loops running.
func TestW17_ALongLineOfBlockersIsNoLoop(t *testing.T) {
	t.Parallel()
	synctest.Test(t, aLongLineOfBlockersIsNoLoop)
}

func aLongLineOfBlockersIsNoLoop(t *testing.T) {
	t.Helper()
	w := newWaitWorld(t)
	w.save(func(s *trigger.Subscription) {
		s.BotID = ""
		s.Do = &trigger.CardAction{Move: "done"}
		s.WaitForBlockers = true
	})
	const cards = 2 * rows.ChainDepthMax
	w.create("0", "b1", "open")
	for i := 1; i <= cards; i++ {
		w.create(strconv.Itoa(i), "b1", "ready", strconv.Itoa(i-1))
	}
	require.NoError(t, w.Start(context.WithoutCancel(t.Context())))
	defer w.Stop()
	w.move("0", "done")
	enginetest.Pass(time.Second) // no step waits for a poll
	n, err := w.Store.CardCount(t.Context(), enginetest.Tenant, "b1", "done")
	require.NoError(t, err)
	require.Equal(t, cards+1, n)
}

// An outsider's issue has got its label from an issue form before the trigger existed.
func TestW17_IssuesThatWait(t *testing.T) {
	t.Parallel()
	start := func(w *waitWorld) {
		require.NoError(w.t, w.Store.Hooks().Save(w.t.Context(), &trigger.Hook{
			TenantID: enginetest.Tenant, ID: "issues", Revision: 1, Token: "t", HookSpec: trigger.HookSpec{Provider: "github", BoardID: "b1"},
		}))
		w.Change(w.t, enginetest.Tenant, "a", func(*tracker.Card, time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
			return &tracker.Card{
				BoardID: "b1", ColumnID: "ready", Title: "a", Labels: []string{"go"}, Author: tracker.Account{Login: "eve", Presumed: tracker.Outsider},
				External: &tracker.External{Provider: "github", Repo: "octo/hello", Number: 1, URL: "https://github.com/octo/hello/issues/1"},
			}, &tracker.BoardEvent{Kind: tracker.KindCreated, Actor: enginetest.Mona}, nil
		})
		w.after(0)
		w.save(func(s *trigger.Subscription) { s.For, s.If.LabelsAll = "3d", []string{"go"} })
		w.are("a not_due")
	}
	runWaitCases(t, map[string]func(w *waitWorld){
		"progress is posted only when it is due": func(w *waitWorld) {
			start(w)
			w.after(3 * waitDay)
			rows := w.Rows(w.t, enginetest.Tenant)
			require.Len(w.t, rows, 2)
			require.True(w.t, slices.ContainsFunc(rows, func(row trigger.Effect) bool { return row.LaunchID != "" }))
		},
		"it is held when it is due": func(w *waitWorld) {
			start(w)
			w.after(3 * waitDay)
			ev, _ := w.attempt()
			require.Equal(w.t, trigger.ReasonOutsider, ev.Reason)
		},
	})
}
