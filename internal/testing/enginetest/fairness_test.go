package enginetest

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Bots hang until their timeout. The launches of another bot, of the same tenant
// or of a third one, wait for less than a second all the same (W9).
func TestW9_HangingBotsDoNotHoldUpOthers(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for _, c := range []struct {
		name          string
		tenants, bots int
		healthy       string
		after         time.Duration // the bots begin to hang
	}{
		{"two of the same tenant", 1, 2, "hangs-0", 0},
		{"two tenants with two each", 2, 2, "healthy", 0},
		{"two tenants with ten each", 2, 10, "healthy", 0},
		{"as many as the docs name", 8, 10, "healthy", 3 * time.Second},
	} {
		t.Run(c.name, func(t *testing.T) {
			tier.SoakUnless(t, c.tenants != 2)
			var mu sync.Mutex
			changed, waits := make(map[string]time.Time), []time.Duration(nil)
			Virtual(t, func(ctx context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
				if strings.Contains(r.Bot.URL, "hangs") {
					select {
					case <-time.After(30 * time.Second):
					case <-ctx.Done():
					}
					return trigger.Launched{}, &trigger.LaunchError{Message: "no answer"}
				}
				mu.Lock()
				defer mu.Unlock()
				waits = append(waits, time.Since(changed[strings.SplitN(r.Body, "card-of-healthy-", 2)[1][:3]]))
				return trigger.Launched{}, nil
			}, func(t *testing.T, r *Replica) {
				for i := range c.tenants {
					tenant := fmt.Sprint("hangs-", i)
					for j := range c.bots {
						bot := fmt.Sprint("hangs-", j)
						r.Bot(t, tenant, bot)
						r.Subscribe(t, tenant, bot, bot, "bug")
					}
					for n := range 60 {
						r.CreateCard(t, tenant, fmt.Sprint("c", n), "bug")
					}
				}
				r.Bot(t, c.healthy, "fine")
				r.Subscribe(t, c.healthy, "fine", "fine", "fine")
				r.StartCore(t)
				time.Sleep(c.after + 10*time.Millisecond)
				for i := range 60 {
					id := fmt.Sprintf("%03d", i)
					mu.Lock()
					changed[id] = time.Now()
					mu.Unlock()
					r.CreateCard(t, c.healthy, "card-of-healthy-"+id, "fine")
					time.Sleep(1310 * time.Millisecond)
				}
				Pass(time.Minute)
				require.Len(t, waits, 60)
				for _, w := range waits {
					require.Less(t, w, time.Second)
				}
			})
		})
	}
}

// 34 bots of one tenant take 29 s each, one after the other gets its rows, and the
// cards have 250 KiB. Launches of another tenant, and of another bot of the same
// one, begin within a second all the same (W9, fair shares).
func TestW9_LargeLaunchesOfOneTenantLeaveRoom(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for _, healthy := range []string{"other", "large"} {
		t.Run("a healthy bot of tenant "+healthy, func(t *testing.T) {
			var waits []time.Duration
			var launched chan struct{} // of the scenario's virtual time
			Virtual(t, func(_ context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
				if strings.Contains(r.Bot.URL, "slow") {
					time.Sleep(29 * time.Second)
				} else {
					launched <- struct{}{}
				}
				return trigger.Launched{}, nil
			}, func(t *testing.T, r *Replica) {
				launched = make(chan struct{}, 1)
				r.Bot(t, healthy, "fine")
				r.Subscribe(t, healthy, "fine", "fine", "fine")
				r.StartCore(t)
				body := strings.Repeat("b", 250<<10)
				for i := range 34 {
					bot := fmt.Sprint("slow-", i)
					r.Bot(t, "large", bot)
					r.Subscribe(t, "large", bot, bot, bot)
					for n := range 24 {
						r.Change(t, "large", fmt.Sprint(bot, "-", n), func(*tracker.Card, time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
							return &tracker.Card{BoardID: "b1", ColumnID: "open", Title: "t", Body: body, Labels: []string{bot}},
								&tracker.BoardEvent{Kind: tracker.KindCreated, Actor: Mona, ToColumn: "open"}, nil
						})
					}
					time.Sleep(510 * time.Millisecond)
				}
				for i := range 30 {
					changed := time.Now()
					r.CreateCard(t, healthy, fmt.Sprint("healthy-", i), "fine")
					<-launched
					waits = append(waits, time.Since(changed))
					time.Sleep(1310 * time.Millisecond)
				}
				require.Less(t, slices.Max(waits), time.Second)
			})
		})
	}
}

// Bots hang, until one more launch of their tenants would find no place. 100 cards
// for another bot, which answers within 300 ms, are launched all the same as fast as
// it takes them (W9).
func TestW9_ABurstBesideHangingBots(t *testing.T) {
	tier.Soak(t)
	tier.Slow(t)
	t.Parallel()
	for _, c := range []struct {
		name    string
		bots    []int // that hang, of one tenant each
		healthy string
	}{
		{"40 of the same tenant", []int{40}, "hangs-0"},
		{"78 of ten other tenants", []int{40, 20, 8, 4, 1, 1, 1, 1, 1, 1}, "healthy"},
	} {
		t.Run(c.name, func(t *testing.T) {
			var mu sync.Mutex
			var began []time.Time
			Virtual(t, func(ctx context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
				if strings.Contains(r.Bot.URL, "hangs") {
					select {
					case <-time.After(time.Minute):
					case <-ctx.Done():
					}
					return trigger.Launched{}, &trigger.LaunchError{Message: "no answer"}
				}
				mu.Lock()
				began = append(began, time.Now())
				mu.Unlock()
				time.Sleep(300 * time.Millisecond)
				return trigger.Launched{}, nil
			}, func(t *testing.T, r *Replica) {
				r.Bot(t, c.healthy, "fine")
				r.Subscribe(t, c.healthy, "fine", "fine", "fine", func(s *trigger.Subscription) { s.MaxPerMinute = new(int) })
				r.StartCore(t)
				for i := range 10 {
					r.CreateCard(t, c.healthy, fmt.Sprint("before-", i), "fine")
					time.Sleep(100 * time.Millisecond)
				}
				for i, bots := range c.bots {
					tenant := fmt.Sprint("hangs-", i)
					for j := range bots {
						bot := fmt.Sprint("hangs-", j)
						r.Bot(t, tenant, bot)
						r.Subscribe(t, tenant, bot, bot, "bug")
					}
					for n := range 30 {
						r.CreateCard(t, tenant, fmt.Sprint("c", n), "bug")
					}
					time.Sleep(time.Duration(bots*24/56+2) * time.Second)
				}
				at := time.Now()
				for i := range 100 {
					r.CreateCard(t, c.healthy, fmt.Sprint("burst-", i), "fine")
				}
				Pass(20 * time.Second)
				mu.Lock()
				defer mu.Unlock()
				require.Len(t, began, 110)
				require.Less(t, slices.MaxFunc(began, time.Time.Compare).Sub(at), 2*time.Second)
			})
		})
	}
}

// 58 bots of one tenant were sent 96 launches of 1.5 MiB each, which is more than
// there are places. Launches of another tenant begin within a second (W9).
func TestW9_MoreLargeLaunchesThanPlaces(t *testing.T) {
	tier.Slow(t)
	var launched chan struct{} // of the scenario's virtual time
	Virtual(t, func(_ context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
		if strings.Contains(r.Bot.URL, "slow") {
			time.Sleep(29 * time.Second)
		} else {
			launched <- struct{}{}
		}
		return trigger.Launched{}, nil
	}, func(t *testing.T, r *Replica) {
		launched = make(chan struct{}, 1)
		r.Bot(t, "other", "fine")
		r.Subscribe(t, "other", "fine", "fine", "fine")
		r.StartCore(t)
		body := strings.Repeat("<", 250<<10) // sent as six characters each
		send := func(bot string, n int) {
			r.Bot(t, "large", bot)
			r.Subscribe(t, "large", bot, bot, bot)
			for i := range n {
				r.Change(t, "large", fmt.Sprint(bot, "-", i), func(*tracker.Card, time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
					return &tracker.Card{BoardID: "b1", ColumnID: "open", Title: "t", Body: body, Labels: []string{bot}},
						&tracker.BoardEvent{Kind: tracker.KindCreated, Actor: Mona, ToColumn: "open"}, nil
				})
			}
		}
		send("slow-a", 24)
		send("slow-b", 16)
		time.Sleep(1500 * time.Millisecond)
		for i := range 56 {
			send(fmt.Sprint("slow-", i), 1)
		}
		time.Sleep(1500 * time.Millisecond)
		for i := range 5 {
			changed := time.Now()
			r.CreateCard(t, "other", fmt.Sprint("healthy-", i), "fine")
			<-launched
			require.Less(t, time.Since(changed), time.Second)
			time.Sleep(1310 * time.Millisecond)
		}
	})
}

// A bot is sent more cards a second than it can take. Launches that failed and are due again
// are not overtaken by cards that come after that (W5).
func TestW5_ARetryIsNotHeldUpByNewRows(t *testing.T) {
	tier.Slow(t)
	var mu sync.Mutex
	made, due := make(map[string]time.Time), make(map[string]time.Time) // by card
	overtakenBy := make(map[string]int)
	retried := 0
	card := regexp.MustCompile(`"((before|fails|new)-\d+)"`)
	Virtual(t, func(_ context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
		id := card.FindStringSubmatch(r.Body)[1]
		mu.Lock()
		_, again := due[id]
		delete(due, id)
		if again {
			retried++
		}
		for other, at := range due {
			if made[id].After(at) {
				overtakenBy[other]++
			}
		}
		mu.Unlock()
		if !again && strings.HasPrefix(id, "fails") {
			return trigger.Launched{}, &trigger.LaunchError{Message: "once"}
		}
		time.Sleep(40 * time.Millisecond)
		return trigger.Launched{}, nil
	}, func(t *testing.T, r *Replica) {
		r.Worker.Slots, r.Worker.RetryBase = 8, 4*time.Second
		r.Worker.Settled = func(row trigger.Effect, s trigger.Settle) {
			if s.Error != nil {
				mu.Lock()
				due[row.Event.CardID] = s.NotBefore
				mu.Unlock()
			}
		}
		r.Bot(t, Tenant, "bot")
		r.Subscribe(t, Tenant, "s1", "bot", "bug", func(s *trigger.Subscription) { s.MaxPerMinute = new(int) })
		r.StartCore(t)
		add := func(id string) {
			mu.Lock()
			made[id] = time.Now()
			mu.Unlock()
			r.CreateCard(t, Tenant, id, "bug")
		}
		for i := range 20 {
			add(fmt.Sprint("before-", i))
			time.Sleep(100 * time.Millisecond)
		}
		for i := range 5 {
			add(fmt.Sprint("fails-", i))
		}
		for i := range 1000 {
			add(fmt.Sprint("new-", i))
			time.Sleep(8 * time.Millisecond)
		}
		time.Sleep(10 * time.Second)
		mu.Lock()
		defer mu.Unlock()
		require.Equal(t, 5, retried)
		for id, n := range overtakenBy {
			require.Less(t, n, 30, "%s was overtaken by too many newer cards", id)
		}
	})
}

// Rows wait in the queue of a bot that was fast and has become slower. A
// subscription that is disabled meanwhile stops those that have not begun (W6).
func TestW6_QueuedRowsSeeADisabledSubscription(t *testing.T) {
	var mu sync.Mutex
	var began []time.Time
	Virtual(t, func(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
		mu.Lock()
		began = append(began, time.Now())
		n := len(began)
		mu.Unlock()
		if n > 40 {
			time.Sleep(300 * time.Millisecond)
		}
		return trigger.Launched{}, nil
	}, func(t *testing.T, r *Replica) {
		r.Bot(t, Tenant, "bot")
		r.Subscribe(t, Tenant, "s1", "bot", "bug")
		for i := range 90 {
			r.CreateCard(t, Tenant, fmt.Sprint("c", i), "bug")
		}
		r.Drain(t, Tenant)
		require.NoError(t, r.Worker.Start(context.WithoutCancel(t.Context())))
		defer r.Worker.Stop()
		Pass(10 * time.Millisecond)
		require.Positive(t, r.Worker.Gauges().Queued)
		sub, err := r.Store.Subscriptions().Get(t.Context(), Tenant, "s1")
		require.NoError(t, err)
		sub.Disabled, sub.Revision = true, sub.Revision+1
		require.NoError(t, r.Store.Subscriptions().Save(t.Context(), sub))
		disabled := time.Now()
		Pass(time.Minute)
		for _, at := range began {
			require.Less(t, at.Sub(disabled), 250*time.Millisecond)
		}
		require.Less(t, len(began), 90)
	})
}
