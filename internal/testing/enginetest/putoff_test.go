package enginetest

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// W9: a replica that reaches nobody does not keep the others from a bot that is well.
func TestW9_AReplicaWithoutANetworkStopsNoBot(t *testing.T) {
	Virtual(t, AcceptsAll, func(t *testing.T, r *Replica) {
		cut := NewReplica(r.Store, "cut-off", func(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
			return trigger.Launched{}, &trigger.LaunchError{Message: "network is unreachable", Definite: true}
		})
		require.NoError(t, r.Store.Bots().Save(t.Context(), &trigger.Bot{TenantID: Tenant, ID: "bot", BotSpec: trigger.BotSpec{URL: "http://bot.invalid"}, Secret: "s", Revision: 1}))
		r.Subscribe(t, Tenant, "s1", "bot", "bug", func(s *trigger.Subscription) { none := 0; s.MaxPerMinute = &none })
		r.StartCore(t)
		cut.StartCore(t)
		paused, n := 0, 0
		for i := range 600 {
			if i%5 == 0 {
				[]*Replica{r, cut}[i/5%2].CreateCard(t, Tenant, fmt.Sprint("c", i), "bug") // a load balancer
				n++
			}
			Pass(time.Second)
			all, err := trigger.ReadPauses(t.Context(), r.Store.Pauses(), r.Store.Now())
			require.NoError(t, err)
			if len(all) > 0 {
				paused++
			}
		}
		waited, most := time.Duration(0), time.Duration(0)
		for _, row := range r.Rows(t, Tenant) {
			took := r.Store.Now().Sub(row.CreatedAt)
			if !row.DoneAt.IsZero() {
				took = row.DoneAt.Sub(row.CreatedAt)
			}
			waited += took
			most = max(most, took)
		}
		t.Logf("paused for %d of 600 s; a launch waited for %s on average, and %s at most", paused, waited/time.Duration(n), most)
		require.Less(t, paused, 60, "the bot is well")
	})
}

// W9: a bot asked for hours, and a person resumes it.
func TestW9_AResumeTriesALaunchNow(t *testing.T) {
	var back atomic.Bool
	Virtual(t, func(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
		if !back.Load() {
			return trigger.Launched{}, &trigger.LaunchError{Message: "503", Status: 503, Definite: true, Busy: true, RetryAfter: 6 * time.Hour}
		}
		return trigger.Launched{}, nil
	}, func(t *testing.T, r *Replica) {
		r.Bot(t, Tenant, "bot")
		r.Subscribe(t, Tenant, "s1", "bot", "bug")
		r.Patient().StartCore(t)
		r.CreateCard(t, Tenant, "c1", "bug")
		Pass(time.Minute)
		back.Store(true)
		ok, err := r.Dead.Resume(t.Context(), Tenant, "bot")
		require.NoError(t, err)
		require.True(t, ok)
		Pass(30 * time.Minute)
		require.Equal(t, trigger.StateDone, r.Rows(t, Tenant)[0].State, "`triggerd resume --bot NAME` tries one now")
	})
}

// W9: a person pauses a bot whose launches under way then fail. The pause stays the person's.
func TestW9_APersonsPauseStays(t *testing.T) {
	Virtual(t, func(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
		time.Sleep(500 * time.Millisecond)
		return trigger.Launched{}, &trigger.LaunchError{Message: "500", Status: 500, Definite: true}
	}, func(t *testing.T, r *Replica) {
		require.NoError(t, r.Store.Tenants().Save(t.Context(), &trigger.Tenant{ID: Tenant, Revision: 1}))
		r.Bot(t, Tenant, "bot")
		r.Subscribe(t, Tenant, "s1", "bot", "bug")
		r.StartCore(t)
		for i := range 12 {
			r.CreateCard(t, Tenant, fmt.Sprint("c", i), "bug")
		}
		Pass(300 * time.Millisecond)
		_, err := r.Dead.Pause(t.Context(), trigger.Pause{TenantID: Tenant, BotID: "bot", By: "mona"})
		require.NoError(t, err)
		Pass(time.Hour)
		all, err := trigger.ReadPauses(t.Context(), r.Store.Pauses(), r.Store.Now())
		require.NoError(t, err)
		require.Len(t, all, 1)
		require.Equal(t, "mona", all[0].By)
	})
}
