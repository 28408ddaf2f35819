package e2e_test

import (
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/triggerd/triggerd/internal/testing/chaos"
)

const (
	alertCostTenant = `  - id: t%d
    boards: [{name: work, columns: [{id: todo}, {id: queued}]}]
    bots: [{name: pager, url: %q, secret: {env: SECRET}}, {name: runner, kind: pull}]
    subscriptions:
      - {name: queue, bot: runner, on: {board: work, kinds: [card.created]}}
`
	alertCostTrigger = "      - {name: page, bot: pager, on: {kinds: [triggerd.problem_opened]}}\n"
)

// BenchmarkAlertsAtRest measures on MongoDB what alerts cost while nothing happens. Run it with -benchtime 1x.
func BenchmarkAlertsAtRest(b *testing.B) {
	b.Run("tenants", func(b *testing.B) {
		without, with := idleCosts(startTenants(b, 1000, ""), startTenants(b, 1000, alertCostTrigger))
		fmt.Fprintf(os.Stdout, "1,000 tenants: %d commands without alerts, and %d with them: %.2f\n",
			without.commands, with.commands, float64(with.commands)/float64(without.commands))
	})
	b.Run("backlogs", func(b *testing.B) {
		four, eight := idleCosts(startBacklogs(b, 4), startBacklogs(b, 8))
		fmt.Fprintf(os.Stdout, "%d documents examined for four backlogs, and %d for eight: %.2f\n",
			four.documents, eight.documents, float64(eight.documents)/float64(four.documents))
	})
}

// startTenants starts a server whose tenants each have a further trigger, which may be "".
func startTenants(b *testing.B, tenants int, furtherTrigger string) *profiledServer {
	b.Helper()
	return startProfiledWith(b, chaos.Binary, func(botURL string) (files [][]byte) {
		const tenantsPerFile = 100
		for first := 0; first < tenants; first += tenantsPerFile {
			file := []byte("tenants:\n")
			for i := first; i < min(tenants, first+tenantsPerFile); i++ {
				file = fmt.Appendf(file, alertCostTenant, i, botURL)
				file = append(file, furtherTrigger...)
			}
			files = append(files, file)
		}
		return files
	})
}

// startBacklogs starts a server whose tenants each have an alert, and 200 launches that wait for a runner.
func startBacklogs(b *testing.B, tenants int) *profiledServer {
	b.Helper()
	s := startTenants(b, tenants, alertCostTrigger)
	for i := range tenants {
		s.queue(fmt.Sprint("t", i), 200)
	}
	return s
}

// idleCosts profiles two servers in the same minute.
func idleCosts(a, b *profiledServer) (ofA, ofB profiledCost) {
	time.Sleep(90 * time.Second) // the first round of each loop, and the alerts for the backlogs
	a.beginProfile()
	b.beginProfile()
	time.Sleep(time.Minute)
	return a.endProfile(), b.endProfile()
}
