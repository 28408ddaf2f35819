package plan_test

import (
	"context"
	"fmt"
	"runtime"
	"runtime/metrics"
	"strconv"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/plan"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// fiftyTriggers is ten stale policies, each for the cards with one label. Each card has one of those labels.
func fiftyTriggers() (rules []string) {
	for n := range 10 {
		own := fmt.Sprintf(`fold(card.external.repo) == "octo/hello" && "area-%d" in card.labels`, n)
		for i, rule := range []string{
			nightly + ", idle: 60d, if: {labels_none: [Stale]}, when: '%s', do: {add_labels: [Stale], comment: Quiet}",
			"on: {board: team}, idle: 7d, if: {labels_all: [Stale]}, when: '%s', do: {move: done}",
			"on: {board: team, kinds: [card.activity]}, if: {labels_all: [Stale]}, when: '%s', do: {remove_labels: [Stale]}",
			"on: {board: team, to: done}, when: '%s', do: {add_labels: [archived]}",
			nightly + ", idle: 10d, when: 'card.finished && !card.locked && %s', do: {lock: true}",
		} {
			rules = append(rules, fmt.Sprintf("name: r%d-%d, "+rule, n, i, own))
		}
	}
	return rules
}

func cpuTime(b *testing.B) time.Duration {
	b.Helper()
	var usage syscall.Rusage
	require.NoError(b, syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

func liveHeap() float64 {
	sample := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(sample)
	return float64(sample[0].Value.Uint64()) / (1 << 20)
}

// BenchmarkPlan reports the CPU time of a whole plan, and how far the live heap grows beyond the store's.
func BenchmarkPlan(b *testing.B) {
	for name, c := range map[string]struct {
		cards, days int
		rules       []string
	}{
		"50 triggers, 500 cards":   {500, 30, fiftyTriggers()},
		"50 triggers, 5000 cards":  {5000, 30, fiftyTriggers()},
		"50 triggers, 50000 cards": {50_000, 30, fiftyTriggers()},
		"a comment every minute":   {100, 400, []string{"name: r, " + everyMinute + ", do: {comment: Hi}"}},
		"a condition every minute": {100, 400, []string{"name: r, " + everyMinute + ", when: event.at < card.created_at, do: {comment: Hi}"}},
	} {
		b.Run(name, func(b *testing.B) {
			w := newWorld(b)
			for n := range c.cards {
				w.issue(time.Duration(30+n%100)*day, labeled("bug", "area-"+strconv.Itoa(n%10)))
			}
			w.drain()
			w.apply(c.rules...)
			runtime.GC()
			base := liveHeap()
			var peak float64
			var watching sync.WaitGroup
			ctx, stop := context.WithCancel(b.Context())
			watching.Go(func() {
				for retry.Sleep(ctx, 20*time.Millisecond) == nil {
					peak = max(peak, liveHeap()-base)
				}
			})
			began := cpuTime(b)
			var p *plan.Plan
			for b.Loop() {
				p = w.allPages(plan.Params{Store: w.store, TenantID: tenant, Days: c.days, Matchers: &engine.Matchers{}, Time: 2 * time.Second})
			}
			stop()
			watching.Wait()
			b.ReportMetric((cpuTime(b)-began).Seconds()/float64(b.N), "cpu-s/op")
			b.ReportMetric(peak, "peak-MiB")
			b.Log(p.Summary())
		})
	}
}
