//go:build soak

package server

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"
)

// ruleTest returns a test for promtool: after 15 minutes of these series, exactly these alerts fire.
func ruleTest(name string, series map[string]string, alerts ...string) map[string]any {
	var input, firing []map[string]any
	for labels, values := range series {
		input = append(input, map[string]any{"series": labels, "values": values})
	}
	for _, alert := range alerts {
		alertName, severity, _ := strings.Cut(alert, " ")
		firing = append(firing, map[string]any{"labels": fmt.Sprintf("{alertname=%q,severity=%q}", alertName, severity), "value": 1})
	}
	return map[string]any{"name": name, "interval": "1m", "input_series": input, "promql_expr_test": []map[string]any{{
		"expr": `max by (alertname, severity) (max_over_time(ALERTS{alertstate="firing"}[15m]))`, "eval_time": "15m", "exp_samples": firing,
	}}}
}

// steady returns the replica's metrics as series that don't change, except that its worker polls.
func steady(t *testing.T, s *scene) map[string]string {
	t.Helper()
	series := make(map[string]string)
	for name, value := range s.scraped(t).samples {
		series[name] = fmt.Sprintf("%f+0x15", value)
	}
	series["triggerd_worker_rounds_total"] = "0+300x15"
	series[`triggerd_worker_slots{state="free"}`] = "64+0x15"
	return series
}

func isShare(name, _ string) bool { return strings.HasPrefix(name, "triggerd_fleet_member_") }

// Prometheus evaluates the rules on the metrics that a replica really serves in each situation.
func TestSoakAlertRules(t *testing.T) {
	var tests []map[string]any
	for _, c := range situations() {
		series := steady(t, c.play(t))
		tests = append(tests, ruleTest(c.name, series, c.alerts...))
		maps.DeleteFunc(series, isShare)
		tests = append(tests, ruleTest("before an upgrade: "+c.name, series, c.alerts...))
	}
	for _, c := range amongCustomers(500) {
		series := steady(t, c.play(t))
		tests = append(tests, ruleTest("500 customers: "+c.name, series, c.alerts...))
		// A replica of 0.10.0 reports the same totals, and no shares.
		mixed := maps.Clone(series)
		for name, values := range series {
			if strings.HasPrefix(name, "triggerd_fleet_") && strings.Contains(name, "{") && !isShare(name, "") {
				mixed[strings.Replace(name, "{", `{instance="old",`, 1)] = values
			}
		}
		tests = append(tests, ruleTest("500 customers, during an upgrade: "+c.name, mixed, c.alerts...))
	}
	idle := steady(t, situations()[0].play(t))
	with := func(changes map[string]string) map[string]string {
		series := maps.Clone(idle)
		maps.Copy(series, changes)
		return series
	}
	const stored, notStored = `triggerd_webhooks_total{code="202"}`, `triggerd_webhooks_total{code="503"}`
	const ok, unavailable = `triggerd_http_responses_total{code="200",handler="api"}`, `triggerd_http_responses_total{code="503",handler="api"}`
	down := make(map[string]string)
	for name := range idle {
		down[name] = "0 0 stale"
	}
	tests = append(tests,
		ruleTest("the only replica is down", down, "TriggerdDown page"),
		ruleTest("webhooks get 503", with(map[string]string{notStored: "0+3x15"}), "TriggerdWebhooksFail page"),
		ruleTest("strangers send webhooks", with(map[string]string{`triggerd_webhooks_total{code="401"}`: "0+300x15"})),
		ruleTest("the API fails", with(map[string]string{ok: "0+1x15", unavailable: "0+9x15"}), "TriggerdHTTPErrors page"),
		ruleTest("a failover", with(map[string]string{stored: "0+60x15", notStored: "0 0 0 15+0x12", ok: "0+60x15", unavailable: "0 0 0 15+0x12"})),
		ruleTest("one failed request on a quiet day", with(map[string]string{notStored: "0 0 0 1+0x12", unavailable: "0 0 0 1+0x12"})),
		ruleTest("the database is down", with(map[string]string{"triggerd_worker_rounds_total": "9+0x15", "triggerd_fleet_age_seconds": "0+60x15"}),
			"TriggerdWorkersStand page", "TriggerdFleetNumbersOld ticket"),
		ruleTest("a circuit breaker opens and closes", with(map[string]string{
			`triggerd_fleet_problems{kind="paused",severity="warning"}`:   strings.Repeat("0 1 ", 7) + "0",
			`triggerd_fleet_problems{kind="retrying",severity="warning"}`: strings.Repeat("1 0 ", 7) + "1",
		}), "TriggerdBotFailing ticket"),
		ruleTest("a failure and a storm beside a slow health check", with(map[string]string{
			`triggerd_fleet_effects{state="failed"}`:                "1+0x15",
			`triggerd_fleet_paused_subscriptions{by="storm_guard"}`: "1+0x15",
			"triggerd_fleet_problems_age_seconds":                   "0+60x15",
		}), "TriggerdDeadLettersGrow ticket", "TriggerdStormGuard ticket", "TriggerdFleetNumbersOld ticket"),
		ruleTest("a hook fails", with(map[string]string{`triggerd_fleet_problems{kind="hook_failing",severity="warning"}`: "1+0x15"}), "TriggerdConfigurationBroken ticket"),
		ruleTest("claims are slow", with(map[string]string{
			`triggerd_claim_seconds_bucket{le="10"}`: "0+9x15", `triggerd_claim_seconds_bucket{le="+Inf"}`: "0+9x15",
		}), "TriggerdClaimsSlow ticket"),
	)
	rules, err := filepath.Abs(alertsPath)
	require.NoError(t, err)
	text, err := yaml.Marshal(map[string]any{"rule_files": []string{rules}, "evaluation_interval": "1m", "tests": tests})
	require.NoError(t, err)
	path := filepath.Join(t.TempDir(), "tests.yaml")
	require.NoError(t, os.WriteFile(path, text, 0o600))
	for _, args := range [][]string{{"check", "rules", rules}, {"test", "rules", path}} {
		out, err := exec.CommandContext(t.Context(), "promtool", args...).CombinedOutput()
		require.NoError(t, err, "promtool, from Debian's package prometheus: %s", out)
	}
}
