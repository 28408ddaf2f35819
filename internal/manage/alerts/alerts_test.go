package alerts

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/internal/testing/enginetest/intercept"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

const tenant = enginetest.Tenant

var (
	pass           = enginetest.Pass
	errRefused     = &trigger.LaunchError{Message: "connection refused", Definite: true}
	errUnavailable = &trigger.LaunchError{Message: "status 503", Status: 503, Definite: true}
)

func rejection(said string) error { return rejectionWith(422, said) }

func rejectionWith(status int, said string) error {
	return &trigger.LaunchError{Message: fmt.Sprint("status ", status), Status: status, Said: said, Permanent: true, Definite: true}
}

// world is a tenant in virtual time. Its trigger work launches "bot" for each card, and tell-ops launches "chat".
type world struct {
	*enginetest.Replica
	t     *testing.T
	store *boardmem.Store
	cards int

	mu        sync.Mutex
	responses map[string]error // by bot
	messages  []string
}

// unwatched runs a scenario with one replica, and no watcher.
func unwatched(t *testing.T, scenario func(t *testing.T, w *world)) {
	t.Helper()
	unwatchedFrom(t, time.Time{}, scenario)
}

// unwatchedFrom is unwatched that begins at a later time.
func unwatchedFrom(t *testing.T, start time.Time, scenario func(t *testing.T, w *world)) {
	t.Helper()
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(start))
		w := &world{t: t, store: boardmem.New(), responses: map[string]error{}}
		w.Replica = enginetest.NewReplica(w.store, "one", w.launch)
		w.LimitPerDay(t, 0) // creates the tenant
		for _, id := range []string{"bot", "chat"} {
			w.ReportingBot(t, id, func(s *trigger.BotSpec) { s.Reports = false })
		}
		w.Subscribe(t, tenant, "work", "bot", "go", func(s *trigger.Subscription) { s.MaxPerMinute = new(0) })
		w.subscribe("tell-ops")
		w.StartAll(t)
		scenario(t, w)
	})
}

// watched runs a scenario with two watchers.
func watched(t *testing.T, scenario func(t *testing.T, w *world)) {
	t.Helper()
	unwatched(t, func(t *testing.T, w *world) {
		w.watch(interval)
		w.watch(interval)
		scenario(t, w)
	})
}

// seldomWatched runs a long scenario with one watcher that checks once a minute, which saves CPU time.
func seldomWatched(t *testing.T, scenario func(t *testing.T, w *world)) {
	t.Helper()
	unwatched(t, func(t *testing.T, w *world) {
		w.watch(time.Minute)
		scenario(t, w)
	})
}

func (w *world) subscribe(id string) {
	w.Schedule(w.t, id, "chat", "", func(s *trigger.Subscription) {
		s.On.Kinds = trigger.ProblemKinds()
		s.Args = map[string]string{"text": "${event.kind} ${event.problem.kind} ${event.problem.count}: ${event.problem.summary}"}
	})
}

func (w *world) watcher(store trigger.Store) *Watcher {
	health := &ops.Health{Store: store, Served: true, Config: func(context.Context, string) ([]ops.Trouble, error) { return nil, nil }}
	return New(Params{Store: store, Health: health, Relay: w.Board.Relay, Logger: zerolog.Nop(), PagesURL: func() string { return "https://example.com" }})
}

func (w *world) watch(every time.Duration) *Watcher {
	watcher := w.watcher(w.store)
	watcher.Interval = every
	require.NoError(w.t, watcher.Start(w.t.Context()))
	w.t.Cleanup(watcher.Stop)
	return watcher
}

func (w *world) launch(ctx context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
	w.mu.Lock()
	err := w.responses[r.BotID]
	if err == nil && r.BotID == "chat" {
		var body trigger.LaunchBody
		err = json.Unmarshal([]byte(r.Body), &body)
		w.messages = append(w.messages, strings.TrimPrefix(body.Args["text"], "triggerd.problem_"))
	}
	w.mu.Unlock()
	if errors.Is(err, context.DeadlineExceeded) {
		<-ctx.Done()
	}
	return trigger.Launched{}, err
}

func (w *world) respond(bot string, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.responses[bot] = err
}

// work creates cards, to whose launches the bot responds with err.
func (w *world) work(cards int, err error) {
	w.respond("bot", err)
	for range cards {
		w.cards++
		w.CreateCard(w.t, tenant, fmt.Sprint("c", w.cards), "go")
	}
	w.Drain(w.t, tenant)
	synctest.Wait()
}

// retry repairs the bot, and retries its failed launches.
func (w *world) retry() {
	w.respond("bot", nil)
	for _, row := range w.Rows(w.t, tenant) {
		if row.State == trigger.StateFailed && row.BotID == "bot" {
			_, err := w.Dead.Decide(w.t.Context(), trigger.Decision{TenantID: tenant, EffectID: row.ID, Action: trigger.ActionReplay, By: "mona"})
			require.NoError(w.t, err)
		}
	}
}

func (w *world) editBot(change func(*trigger.BotSpec)) {
	bot, err := w.store.Bots().Get(w.t.Context(), tenant, "bot")
	require.NoError(w.t, err)
	change(&bot.BotSpec)
	bot.Revision++
	require.NoError(w.t, w.store.Bots().Save(w.t.Context(), bot))
}

// expect lets time pass, and requires one new message for each regular expression, in order.
func (w *world) expect(within time.Duration, patterns ...string) {
	w.t.Helper()
	pass(within)
	w.mu.Lock()
	defer w.mu.Unlock()
	require.Len(w.t, w.messages, len(patterns))
	for i, pattern := range patterns {
		require.Regexp(w.t, pattern, w.messages[i])
	}
	w.messages = nil
}

func TestW30_OneMessageForEachCause(t *testing.T) {
	unwatched(t, func(t *testing.T, w *world) {
		doomed := w.watch(interval)
		w.watch(interval)
		for i := range 150 {
			w.work(1, rejection(fmt.Sprint("no invoice ", i)))
		}
		w.expect(time.Minute, "^opened failed 150: 150 launches of bot failed: status 422: no invoice")
		doomed.Stop()
		w.work(1, rejectionWith(400, "unknown currency"))
		w.work(150, rejection("no invoice 7"))
		w.expect(time.Minute, "^opened failed 1: .*unknown currency")
		w.retry()
		pass(time.Minute)
		slices.Sort(w.messages)
		w.expect(2*time.Minute, "^cleared failed 1: ", "^cleared failed 300: 300 launches")
	})
}

func TestW30_ABotThatIsDown(t *testing.T) {
	for name, err := range map[string]error{"refuses": errRefused, "responds 503": errUnavailable, "hangs": context.DeadlineExceeded} {
		for _, cards := range []int{1, 12} {
			t.Run(fmt.Sprint(name, " ", cards), func(t *testing.T) {
				watched(t, func(t *testing.T, w *world) {
					w.work(cards, err)
					w.expect(5*time.Minute, "^opened .* of bot .*"+err.Error())
					w.expect(5 * time.Minute)
					w.respond("bot", nil)
					w.expect(15*time.Minute, "^cleared")
				})
			})
		}
	}
}

func TestW30_ABotThatHangsIsAnnouncedDuringAnAttempt(t *testing.T) {
	unwatched(t, func(_ *testing.T, w *world) {
		w.work(1, context.DeadlineExceeded)
		pass(110 * time.Second) // the second attempt has begun, and lasts until the third minute ends
		w.watch(interval)
		w.expect(65*time.Second, "^opened .* of bot ")
	})
}

func TestW30_FailuresThatOpenTheBreakerAreOneIncident(t *testing.T) { //nolint:tparallel // unwatched calls t.Parallel
	t.Parallel()
	t.Run("launches", func(t *testing.T) {
		unwatched(t, func(t *testing.T, w *world) {
			w.editBot(func(s *trigger.BotSpec) { s.RetryFor = "1s" })
			w.work(1, errUnavailable)
			pass(8 * time.Minute)
			w.watch(interval)
			w.expect(time.Minute, "^opened failed")
			w.work(30, errUnavailable)
			w.expect(5 * time.Minute)
		})
	})
	t.Run("runs", func(t *testing.T) {
		watched(t, func(t *testing.T, w *world) {
			w.editBot(func(s *trigger.BotSpec) { s.Reports = true })
			for range 40 {
				w.work(1, nil)
				for _, row := range w.Rows(t, tenant) {
					if row.State == trigger.StateRunning {
						w.Report(t, &row, trigger.RunFailed, "no disk space")
					}
				}
				pass(10 * time.Second)
			}
			require.Positive(t, w.Count(t, trigger.StatePending), "the breaker is open")
			w.expect(0, "^opened failed .*no disk space")
		})
	})
}

func TestW30_AnOutageDoesNotClearWhenItsRetriesEnd(t *testing.T) {
	watched(t, func(t *testing.T, w *world) {
		w.editBot(func(s *trigger.BotSpec) { s.RetryFor = "3m" })
		w.work(1, errRefused)
		w.expect(10*time.Minute, "^opened retrying")
		w.expect(5 * time.Minute) // the last back-off is random, and can end ten minutes after retry_for
		require.Equal(t, 1, w.Count(t, trigger.StateFailed))
		w.retry()
		w.expect(time.Minute, "^cleared retrying")
	})
}

func TestW30_Pauses(t *testing.T) {
	watched(t, func(t *testing.T, w *world) {
		w.PauseSub(t, "work")
		w.work(1, nil)
		w.expect(2 * time.Minute)
		w.ResumeSub(t, "work")

		w.Edit(t, "work", func(s *trigger.Subscription) { s.MaxPerMinute = new(2) })
		w.work(5, nil)
		w.expect(time.Minute, "^opened subscription_paused [3-6]: trigger work is paused.*max_per_minute is 2")
		w.ResumeSub(t, "work")
		w.expect(time.Minute, "^cleared subscription_paused")

		w.work(1, errRefused)
		w.expect(2*time.Minute, "^opened retrying")
		require.NoError(t, w.store.Pauses().Save(t.Context(), &trigger.Pause{TenantID: tenant, BotID: "bot", By: "mona", Revision: 1}))
		w.expect(2*time.Minute, "^opened paused 1: launches of bot are paused by mona") // which repairs nothing
	})
}

func TestW30_RunnersAndBudgets(t *testing.T) {
	// started lets a runner fetch a launch, and report.
	started := func(t *testing.T, w *world, report trigger.Report) {
		t.Helper()
		w.editBot(enginetest.Pulls)
		w.work(1, nil)
		require.Len(t, w.Fetch(t, "laptop", "f1"), 1)
		row := w.Rows(t, tenant)[0]
		report.Claim = row.ClaimID
		_, err := w.Runs.Report(t.Context(), tenant, row.ID, 0, &report)
		require.NoError(t, err)
	}
	t.Run("no runner", func(t *testing.T) {
		watched(t, func(t *testing.T, w *world) {
			w.editBot(enginetest.Pulls)
			w.work(3, nil)
			w.expect(2*time.Minute, "^opened waiting 3: .*no runner is running")
		})
	})
	t.Run("absent", func(t *testing.T) {
		watched(t, func(t *testing.T, w *world) {
			started(t, w, trigger.Report{State: trigger.RunGoing, Unattended: true})
			w.work(2, nil)
			w.expect(10*time.Minute, "^opened waiting 1: .*laptop has stopped reporting")
		})
	})
	t.Run("paused", func(t *testing.T) {
		watched(t, func(t *testing.T, w *world) {
			started(t, w, trigger.Report{State: trigger.RunDeferred, Text: "the key was revoked", Until: time.Now().Add(time.Hour)})
			w.expect(time.Minute, "^opened waiting 1: .*the key was revoked")
		})
	})
	t.Run("budget", func(t *testing.T) {
		watched(t, func(t *testing.T, w *world) {
			w.editBot(func(s *trigger.BotSpec) { s.DailyBudget.Tokens = 10 })
			started(t, w, trigger.Report{State: trigger.RunSucceeded, Usage: &trigger.RunUsage{InputTokens: new(int64(20))}})
			w.work(2, nil)
			w.expect(time.Minute, "^opened waiting 2: .*daily budget")
		})
	})
}

func TestW30_ARevokedTokenIsOneIncident(t *testing.T) {
	unwatched(t, func(t *testing.T, w *world) {
		watcher := w.watcher(w.store)
		writeBack := enginetest.Effect(1, trigger.LaneHook("gitea"), w.store.Now())
		writeBack.Kind = trigger.KindProjection
		writeBack.HookID = "gitea"
		writeBack.State = trigger.StateFailed
		writeBack.Errors = []trigger.AttemptError{{At: w.store.Now(), Status: 401, Message: "status 401"}}
		_, err := w.store.EffectMaterialize(t.Context(), tenant, []trigger.Effect{writeBack})
		require.NoError(t, err)
		require.NoError(t, watcher.round(t.Context()))
		w.expect(time.Minute, "^opened failed 1: .*connection gitea: status 401")

		watcher.p.Health.Config = func(context.Context, string) ([]ops.Trouble, error) {
			return []ops.Trouble{{Kind: ops.TroubleHook, Tenant: tenant, Hook: "gitea"}, {Kind: ops.TroubleHook, Tenant: tenant, Hook: "linear"}}, nil
		}
		require.NoError(t, watcher.round(t.Context()))
		w.expect(time.Minute, "^opened hook_failing 1: the connection linear")
	})
}

func TestW30_AFlappingProblem(t *testing.T) {
	watched(t, func(t *testing.T, w *world) {
		for range 6 {
			w.work(1, rejection("busy"))
			pass(time.Minute)
			w.retry()
			pass(4 * time.Minute)
		}
		w.expect(0, "^opened", "^cleared", "^opened")
		w.expect(6*time.Minute, "^cleared")
	})
}

func TestW30_FailuresReturnAfterAnHour(t *testing.T) {
	seldomWatched(t, func(t *testing.T, w *world) {
		for range 3 {
			w.work(1, rejection("busy"))
			pass(59 * time.Minute)
		}
		w.expect(2*time.Minute, "^opened failed 1")
		w.work(1, rejection("busy"))
		w.expect(2*time.Minute, "^opened failed 4")
	})
}

func TestW30_TheStormGuardNeverPausesAlerts(t *testing.T) {
	watched(t, func(t *testing.T, w *world) {
		w.Edit(t, "tell-ops", func(s *trigger.Subscription) { s.On.Kinds = append(s.On.Kinds, tracker.KindCreated) })
		w.work(trigger.MaxPerMinuteDefault+1, nil)
		require.False(t, w.Subscription(t, "tell-ops").Paused)
	})
}

func TestW30_AChatThatIsDownGetsItsMessagesInOrder(t *testing.T) {
	for _, err := range []error{errRefused, errUnavailable} {
		t.Run(err.Error(), func(t *testing.T) {
			watched(t, func(t *testing.T, w *world) {
				w.respond("chat", err)
				w.work(1, rejection("busy"))
				pass(5 * time.Minute)
				w.retry()
				pass(5 * time.Minute)
				rows := w.Rows(t, tenant)
				require.True(t, rows[len(rows)-1].AwaitsTurn())
				w.respond("chat", nil)
				w.expect(11*time.Minute, "^opened failed", "^cleared failed")
			})
		})
	}
}

func TestW30_ARejectedAlertCausesNoOther(t *testing.T) {
	watched(t, func(t *testing.T, w *world) {
		w.respond("chat", rejection("no such channel"))
		w.work(1, rejection("busy"))
		pass(5 * time.Minute)
		require.Len(t, w.Rows(t, tenant), 2)
	})
}

func TestW30_ABurstDoesNotClearAnOlderProblem(t *testing.T) {
	watched(t, func(t *testing.T, w *world) {
		w.work(1, rejection("old"))
		w.expect(time.Minute, "^opened .*old")
		rows := make([]trigger.Effect, 1000)
		for i := range rows {
			rows[i] = enginetest.Effect(100+i, trigger.LaneBot("bot"), w.store.Now())
			rows[i].State = trigger.StateFailed
		}
		_, err := w.store.EffectMaterialize(t.Context(), tenant, rows)
		require.NoError(t, err)
		w.expect(time.Minute, "^opened failed 1000: at least")
	})
}

// ledgerStore lets a test step in at the calls for the ledger.
type ledgerStore struct {
	*boardmem.Store
	do intercept.Do
}

func (s ledgerStore) Receipts() trigger.Table[trigger.Receipt] {
	return intercept.Table(s.Store.Receipts(), s.do)
}

// A watcher is interrupted before and after each of its three calls for the ledger. Another continues, and then
// the first one crashes or goes on.
func TestW30_CrashOrStallAtEveryStep(t *testing.T) { //nolint:tparallel // unwatched calls t.Parallel
	t.Parallel()
	for name, result := range map[string]error{"crash": errors.New("killed"), "stall": nil} {
		for step := 1; step <= 6; step++ {
			t.Run(fmt.Sprint(name, " ", step), func(t *testing.T) {
				unwatched(t, func(t *testing.T, w *world) {
					other := w.watcher(w.store)
					left := 0
					point := func() error {
						if left--; left != 0 {
							return nil
						}
						time.Sleep(interval)
						return errors.Join(other.round(t.Context()), result)
					}
					victim := w.watcher(ledgerStore{w.store, func(_ context.Context, _, _ string, do func() error) error {
						if err := point(); err != nil {
							return err
						}
						err := do()
						return cmp.Or(point(), err)
					}})
					interrupted := func(want string) {
						left = step
						require.ErrorIs(t, victim.round(t.Context()), result)
						require.LessOrEqual(t, left, 0)
						pass(interval)
						require.NoError(t, other.round(t.Context()))
						w.expect(time.Minute, want)
					}
					w.work(1, rejection("busy"))
					interrupted("^opened")
					w.retry()
					require.NoError(t, other.round(t.Context()))
					pass(interval)
					interrupted("^cleared")
				})
			})
		}
	}
}

// onlyAlertIndex is a store in which any call but TenantsAlerted fails.
type onlyAlertIndex struct {
	trigger.Store // nil
	index         trigger.AlertIndex
}

func (s onlyAlertIndex) TenantsAlerted(ctx context.Context) ([]string, error) {
	return s.index.TenantsAlerted(ctx)
}

func TestW30_OnlyTenantsWithATriggerAreChecked(t *testing.T) {
	unwatched(t, func(t *testing.T, w *world) {
		w.work(1, rejection("busy"))
		watcher := w.watcher(w.store)
		require.NoError(t, watcher.round(t.Context()))
		w.expect(time.Minute, "^opened")

		w.Edit(t, "tell-ops", func(s *trigger.Subscription) { s.Disabled = true })
		require.NoError(t, w.watcher(onlyAlertIndex{index: w.store}).round(t.Context()))

		w.subscribe("another")
		require.NoError(t, watcher.round(t.Context()))
		w.expect(time.Minute, "^opened")
	})
}
