//go:build soak

package customevents

import (
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/testing/freeport"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// startAlertmanager runs the manual's configuration with shorter waits, and returns the program's URL.
func startAlertmanager(t *testing.T, triggerd, groupBy, repeat string) string {
	t.Helper()
	dir := t.TempDir()
	config := strings.NewReplacer(
		"https://triggerd.example", triggerd, "/etc/alertmanager", dir, `["..."]`, groupBy,
		"group_wait: 10s", "group_wait: 0s", "group_interval: 1m", "group_interval: 1s, repeat_interval: "+repeat,
	).Replace(recipe(t, "alertmanager.yml"))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "alertmanager.yml"), []byte(config), 0o600))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "triggerd-secret"), []byte(secret+"\n"), 0o600))
	address := freeport.Address(t)

	cmd := exec.CommandContext(t.Context(), "prometheus-alertmanager",
		"--config.file=alertmanager.yml", "--storage.path=data", "--web.listen-address="+address, "--cluster.listen-address=")
	cmd.Dir = dir
	cmd.Stderr = t.Output()
	require.NoError(t, cmd.Start())
	t.Cleanup(func() { _ = cmd.Wait() })
	await(t, "Alertmanager listens", func() bool {
		conn, err := (&net.Dialer{}).DialContext(t.Context(), "tcp", address)
		return err == nil && conn.Close() == nil
	})
	return "http://" + address
}

func await(t *testing.T, what string, holds func() bool) {
	t.Helper()
	for deadline := time.Now().Add(3 * time.Minute); !holds(); time.Sleep(250 * time.Millisecond) {
		require.True(t, time.Now().Before(deadline), "timed out: %s", what)
	}
}

func TestSoakAlertmanager(t *testing.T) {
	t.Run("repeats", repeatedAlerts)
	t.Run("an alert expires and returns", returningAlert)
	t.Run("an outage", alertsOfAnOutage)
}

func repeatedAlerts(t *testing.T) {
	r := start(t, boardmem.New(), recipe(t, "alerts.yaml"), "ALERTS_SECRET")
	manager := &replica{T: t, url: startAlertmanager(t, r.url, `["..."]`, "1s")}
	began := time.Now().Add(-time.Minute).Format(time.RFC3339)
	alert := func(host string, ends time.Time) {
		status, text := manager.request("POST /api/v2/alerts", fmt.Sprintf(
			`[{"labels":{"alertname":"DiskFull","host":%q},"annotations":{"summary":"91%% used"},"startsAt":%q,"endsAt":%q}]`,
			host, began, ends.Format(time.RFC3339)), "Content-Type", "application/json")
		require.Equal(t, http.StatusOK, status, text)
	}
	alert("db1", time.Now().Add(time.Hour))
	alert("db2", time.Now().Add(time.Hour))
	await(t, "both alerts are repeated", func() bool {
		repeated := map[string]bool{}
		for _, d := range list[trigger.HookDelivery](r, "/hooks/alerts/deliveries") {
			require.NotEqual(t, trigger.DeliveryRefused, d.Status, d.Why)
			if d.Status == "duplicate" {
				repeated[d.ID] = true
			}
		}
		return len(repeated) == 2
	})
	require.Len(t, r.cards(), 2)

	alert("db1", time.Now())
	await(t, "a card is done", func() bool { return len(list[api.Card](r, "/cards?board=work&column=done")) == 1 })
	cards := r.cards()
	require.Len(t, cards, 2)
	for _, card := range cards {
		require.Equal(t, "DiskFull", card.Title)
		require.Contains(t, card.Body, "91% used")
		require.Equal(t, strings.Contains(card.Body, "db1"), card.Column == "done", card.Body)
	}
}

// An alert expires if Prometheus can't reach Alertmanager for some minutes. It then returns with the same startsAt.
func returningAlert(t *testing.T) {
	r := start(t, testdb.Store(t), recipe(t, "alerts.yaml"), "ALERTS_SECRET")
	manager := &replica{T: t, url: startAlertmanager(t, r.url, `["..."]`, "1s")}
	began := time.Now().Add(-time.Minute)
	fire := func(starts time.Time, lasts time.Duration) {
		status, text := manager.request("POST /api/v2/alerts", fmt.Sprintf(`[{"labels":{"alertname":"DiskFull"},"startsAt":%q,"endsAt":%q}]`,
			starts.Format(time.RFC3339), time.Now().Add(lasts).Format(time.RFC3339)), "Content-Type", "application/json")
		require.Equal(t, http.StatusOK, status, text)
	}
	for expired := range 2 {
		await(t, "the alert has a card", func() bool {
			fire(began, 10*time.Second)
			return r.columnsNow()["todo"] == 1
		})
		await(t, "the alert expires", func() bool { return r.columnsNow()["done"] == expired+1 })
	}
	for _, starts := range []time.Time{began, began.Add(-time.Minute)} { // startsAt may also change while it fires
		sent := time.Now()
		fire(starts, time.Hour)
		await(t, "the alert is delivered, and repeated", func() bool {
			var statuses []string
			for _, d := range list[trigger.HookDelivery](r, "/hooks/alerts/deliveries") {
				if d.At.After(sent) {
					statuses = append(statuses, d.Status)
				}
			}
			return slices.Contains(statuses, trigger.DeliveryAccepted) && slices.Contains(statuses, "duplicate")
		})
		require.Equal(t, map[string]int{"todo": 1, "done": 2}, r.columns())
	}
}

// Two Alertmanagers that share no state report one outage, one of them as a single group.
func alertsOfAnOutage(t *testing.T) {
	const hosts = 300
	r := start(t, testdb.Store(t), recipe(t, "alerts.yaml"), "ALERTS_SECRET")
	managers := []*replica{
		{T: t, url: startAlertmanager(t, r.url, "[alertname]", "1h")},
		{T: t, url: startAlertmanager(t, r.another("two").url, `["..."]`, "1h")},
	}
	began := time.Now().Add(-time.Minute).Format(time.RFC3339)
	report := func(from, to int, ends time.Time) {
		var alerts []string
		for host := from; host < to; host++ {
			alerts = append(alerts, fmt.Sprintf(`{"labels":{"alertname":"Down","host":"web%d"},"annotations":{"summary":%q},"startsAt":%q,"endsAt":%q}`,
				host, strings.Repeat("down ", 80), began, ends.Format(time.RFC3339)))
		}
		for _, manager := range managers {
			status, text := manager.request("POST /api/v2/alerts", "["+strings.Join(alerts, ",")+"]", "Content-Type", "application/json")
			require.Equal(t, http.StatusOK, status, text)
		}
	}
	report(0, hosts, time.Now().Add(time.Hour))
	await(t, "each alert has a card", func() bool { return r.columnsNow()["todo"] >= hosts })
	report(0, 1, time.Now())
	await(t, "the first card is done", func() bool { return r.columnsNow()["done"] >= 1 })
	report(1, hosts, time.Now())
	await(t, "all cards are done", func() bool { return r.columnsNow()["todo"] == 0 && r.columns()["todo"] == 0 })
	// An alert gets a second card if one's firing follows the other's resolution.
	require.GreaterOrEqual(t, r.columns()["done"], hosts)
}
