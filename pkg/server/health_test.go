package server

import (
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/store/seal"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// scene is a replica whose engine does not run, so that its store stays as the test arranges it.
type scene struct {
	*bundle

	t   *testing.T
	ago time.Time // ten minutes
	seq int64
}

// launch stores a launch that was created ten minutes ago.
func (s *scene) launch(state trigger.State, change ...func(*trigger.Effect)) {
	s.seq++
	row := trigger.Effect{
		TenantID: "acme", State: state, BotID: servertest.BotID, Lane: trigger.LaneBot(servertest.BotID), SubscriptionID: "greet",
		EventSeq: s.seq, CardID: fmt.Sprint("card", s.seq), CreatedAt: s.ago, UpdatedAt: s.ago, NotBefore: s.ago,
	}
	for _, f := range change {
		f(&row)
	}
	row.ID = trigger.EffectID(trigger.EventID(row.TenantID, s.seq), row.SubscriptionID)
	_, err := s.Mem.EffectMaterialize(s.t.Context(), row.TenantID, []trigger.Effect{row})
	require.NoError(s.t, err)
	if state == trigger.StatePending {
		require.NoError(s.t, s.Mem.LaneMarkMany(s.t.Context(), []trigger.LaneMark{{TenantID: row.TenantID, Lane: row.Lane, Due: row.NotBefore}}))
	}
}

func (s *scene) editBot(spec trigger.BotSpec) {
	bot, err := s.Mem.Bots().Get(s.t.Context(), "acme", servertest.BotID)
	require.NoError(s.t, err)
	bot.BotSpec = spec
	bot.Revision++
	require.NoError(s.t, s.Mem.Bots().Save(s.t.Context(), bot))
}

// runsWithLimit gives the bot two slots, and runs in n of them.
func (s *scene) runsWithLimit(n int) {
	s.editBot(trigger.BotSpec{Reports: true, RunningMax: 2})
	for i := range n {
		s.launch(trigger.StateRunning, due(time.Hour), func(e *trigger.Effect) { e.Slot = trigger.SlotID("acme", servertest.BotID, i+1) })
	}
}

func (s *scene) pause(p trigger.Pause) {
	p.At = s.ago
	p.Revision = 1
	require.NoError(s.t, s.Mem.Pauses().Save(s.t.Context(), &p))
}

func (s *scene) pauseTrigger(by string) {
	require.NoError(s.t, s.Mem.Subscriptions().Save(s.t.Context(), &trigger.Subscription{
		TenantID: "acme", ID: "greet", Revision: 1, Paused: true, PausedBy: by, SubscriptionSpec: trigger.SubscriptionSpec{BotID: servertest.BotID},
	}))
}

// unloggedEvent stores a card as a relay leaves it that has just failed again.
func (s *scene) unloggedEvent(at time.Time) {
	ctx := s.t.Context()
	card := &tracker.Card{TenantID: "acme", ID: "card", BoardID: "issues", ColumnID: "todo", Incarnation: "one", Rev: 1, LastWrite: "w1", UpdatedAt: s.ago}
	require.NoError(s.t, s.Mem.CardsWrite(ctx, tracker.CardWrite{Next: card, Event: &tracker.BoardEvent{EID: "e1", Kind: tracker.KindCreated, At: at}})[0])
	pending, err := s.Mem.CardsPending(ctx, at.Add(time.Hour), 1)
	require.NoError(s.t, err)
	_, err = s.Mem.CardPendingTouch(ctx, pending[0], s.Mem.Now())
	require.NoError(s.t, err)
}

func due(in time.Duration) func(*trigger.Effect) {
	return func(e *trigger.Effect) { e.NotBefore = time.Now().Add(in) }
}

func because(r trigger.Reason) func(*trigger.Effect) { return func(e *trigger.Effect) { e.Reason = r } }

func failing(e *trigger.Effect) {
	e.FailingSince = e.CreatedAt
	e.NotBefore = time.Now().Add(time.Hour)
	e.Errors = []trigger.AttemptError{{At: time.Now(), Message: "connection refused"}}
}

// situation is a state of an installation, with what status and the alerts must say about it.
type situation struct {
	name    string
	arrange func(s *scene)
	options []option
	// problems are "kind severity", in the order of status. alerts are "name severity", sorted.
	problems, alerts []string
	metrics          map[string]float64
}

func situations() []situation {
	const ready, limited = `triggerd_fleet_effects{state="ready"}`, `triggerd_fleet_effects{state="limited"}`
	oneLimited := map[string]float64{ready: 0, limited: 1, "triggerd_fleet_oldest_ready_seconds": 0}
	pending := trigger.StatePending
	return []situation{
		{name: "idle", arrange: func(*scene) {}},
		{
			name: "max_running is reached", problems: []string{"waiting info"}, metrics: oneLimited,
			arrange: func(s *scene) { s.runsWithLimit(2); s.launch(pending) },
		},
		{
			name: "a slot is free but not used", problems: []string{"waiting critical"}, alerts: []string{"TriggerdReadyRowsWait page"},
			metrics: map[string]float64{ready: 1, limited: 0},
			arrange: func(s *scene) { s.runsWithLimit(1); s.launch(pending) },
		},
		{
			name: "a pull bot is not running", problems: []string{"waiting info"}, metrics: oneLimited,
			arrange: func(s *scene) { s.editBot(trigger.BotSpec{Kind: trigger.BotPull}); s.launch(pending) },
		},
		{
			name: "a limit does not hide a stalled bot", problems: []string{"waiting critical", "waiting info"}, alerts: []string{"TriggerdReadyRowsWait page"},
			metrics: map[string]float64{ready: 1, limited: 1},
			arrange: func(s *scene) {
				s.runsWithLimit(2)
				s.launch(pending)
				s.launch(pending, func(e *trigger.Effect) { e.BotID = "second"; e.Lane = trigger.LaneBot("second") })
			},
		},
		{
			name: "launches_per_day is reached", problems: []string{"waiting info"}, metrics: oneLimited,
			arrange: func(s *scene) {
				require.NoError(s.t, s.Mem.Tenants().Save(s.t.Context(), &trigger.Tenant{ID: "acme", Revision: 2, LaunchesPerDay: 1}))
				for _, at := range []time.Time{s.Mem.Now(), s.Mem.Now().Add(24 * time.Hour)} { // the test may run at midnight
					require.NoError(s.t, s.Mem.Usage().Save(s.t.Context(), &trigger.Usage{TenantID: "acme", Day: at.Format(time.DateOnly), At: at, Launches: 1, Revision: 1}))
				}
				s.launch(pending)
				s.launch(pending, due(time.Hour))
			},
		},
		{name: "for and blockers", arrange: func(s *scene) {
			s.launch(trigger.StateWaiting)
			s.launch(trigger.StateWaiting, because(trigger.ReasonBlocked))
		}},
		{name: "approval", problems: []string{"held info"}, arrange: func(s *scene) { s.launch(trigger.StateHeld, because(trigger.ReasonApproval)) }},
		{
			name: "max_per_card", problems: []string{"held warning"}, alerts: []string{"TriggerdCardLimit ticket"},
			arrange: func(s *scene) { s.launch(trigger.StateHeld, because(trigger.ReasonCardLimit)) },
		},
		{name: "paused by a person", problems: []string{"subscription_paused info", "paused info"}, arrange: func(s *scene) {
			s.pause(trigger.Pause{TenantID: "acme", By: "ops"})
			s.pauseTrigger("ops")
			s.launch(pending)
		}},
		{
			name: "storm guard", problems: []string{"subscription_paused warning"}, alerts: []string{"TriggerdStormGuard ticket"},
			arrange: func(s *scene) {
				s.pauseTrigger(trigger.StormGuard)
				s.launch(trigger.StateHeld, because(trigger.ReasonStorm))
			},
		},
		{name: "failed", problems: []string{"failed warning"}, alerts: []string{"TriggerdDeadLettersGrow ticket"}, arrange: func(s *scene) { s.launch(trigger.StateFailed) }},
		{name: "a failure was made good", arrange: func(s *scene) {
			s.launch(trigger.StateFailed, func(e *trigger.Effect) { e.MadeGoodBy = "a later run" })
		}},
		{name: "unconfirmed", problems: []string{"reconcile critical"}, alerts: []string{"TriggerdReconcile page"}, arrange: func(s *scene) { s.launch(trigger.StateReconcile) }},
		{
			name: "a bot is unreachable", problems: []string{"retrying warning", "waiting warning"}, alerts: []string{"TriggerdBotFailing ticket"},
			arrange: func(s *scene) { s.launch(pending, failing); s.launch(pending) },
		},
		{
			name: "a circuit breaker is open", problems: []string{"paused warning"}, alerts: []string{"TriggerdBotFailing ticket"},
			arrange: func(s *scene) {
				s.pause(trigger.Pause{TenantID: "acme", BotID: servertest.BotID, By: trigger.PausedByTriggerd, Until: time.Now().Add(time.Hour)})
				s.launch(pending)
			},
		},
		{
			name: "no seal key", problems: []string{"secret_sealed critical", "secret_sealed critical"}, alerts: []string{"TriggerdSecretsUnreadable page"},
			options: []option{func(_ *bundle, p *Params) { p.Sealer = seal.Missing{} }}, arrange: func(*scene) {},
		},
		{
			name: "an event is about to be logged", metrics: map[string]float64{"triggerd_fleet_unlogged_events": 1},
			arrange: func(s *scene) { s.unloggedEvent(time.Now().Add(time.Hour)) },
		},
		{
			name: "an event is not logged", problems: []string{"events_not_logged critical"}, alerts: []string{"TriggerdEventsNotLogged page"},
			metrics: map[string]float64{"triggerd_fleet_unlogged_events": 1}, arrange: func(s *scene) { s.unloggedEvent(s.ago) },
		},
		{
			name: "a timer is overdue", problems: []string{"overdue critical"}, alerts: []string{"TriggerdTimersLate page"},
			arrange: func(s *scene) {
				s.launch(trigger.StateWaiting, because(trigger.ReasonNotDue), func(e *trigger.Effect) { e.AnnounceAt = s.ago })
			},
		},
		{
			name: "an event is not matched", problems: []string{"log_not_read critical"}, alerts: []string{"TriggerdTailStands page"},
			arrange: func(s *scene) {
				_, err := s.Mem.HeadLift(s.t.Context(), "acme")
				require.NoError(s.t, err)
				_, err = s.Mem.SeqAllocate(s.t.Context(), "acme", 1, false)
				require.NoError(s.t, err)
				head, err := s.Mem.HeadGet(s.t.Context(), "acme")
				require.NoError(s.t, err)
				_, err = s.Mem.HeadUpdate(s.t.Context(), head, head, -10*time.Minute) // due since then
				require.NoError(s.t, err)
			},
		},
		{
			name: "only the start of a long backlog is late", problems: []string{"waiting critical"}, alerts: []string{"TriggerdReadyRowsWait page"},
			arrange: func(s *scene) {
				s.launch(pending)
				for range 1000 {
					s.launch(pending, due(time.Hour))
				}
			},
		},
		{
			name: "many tenants with approvals don't hide a stalled one", alerts: []string{"TriggerdReadyRowsWait page"},
			problems: append([]string{"waiting critical"}, slices.Repeat([]string{"held info"}, 49)...),
			metrics:  map[string]float64{`triggerd_fleet_capped{what="problems"}`: 1},
			arrange: func(s *scene) {
				for i := range 60 {
					id := fmt.Sprint("a", i)
					require.NoError(s.t, s.Mem.Tenants().Save(s.t.Context(), &trigger.Tenant{ID: id, Revision: 1}))
					s.launch(trigger.StateHeld, because(trigger.ReasonApproval), func(e *trigger.Effect) { e.TenantID = id })
				}
				s.launch(pending)
			},
		},
	}
}

// play arranges the situation, and lets the replica count once.
func (c *situation) play(t *testing.T) *scene {
	t.Helper()
	s := &scene{bundle: setup(t, c.options...), t: t}
	s.ago = s.Mem.Now().Add(-10 * time.Minute)
	c.arrange(s)
	require.NoError(t, s.server.engine.Fleet.Look(t.Context()))
	return s
}

// lessShare matches a gauge minus the members' share of it.
var lessShare = regexp.MustCompile(`triggerd_fleet_(\w+)(\{[^}]*\})? - triggerd_fleet_member_(\w+)`)

// alertsFor returns the rules that select a series of triggerd_fleet_problems, as "name severity".
func alertsFor(file alertFile, kind, severity string) (alerts []string) {
	labels := map[string]string{"kind": kind, "severity": severity}
	for _, rule := range file.Groups[0].Rules {
		for _, use := range metricUse.FindAllStringSubmatch(lessShare.ReplaceAllString(rule.Expr, ""), -1) {
			selects := use[2] == "triggerd_fleet_problems" && use[1] != "absent("
			for _, m := range matcher.FindAllStringSubmatch(use[3], -1) {
				selects = selects && slices.Contains(strings.Split(m[2], "|"), labels[m[1]])
			}
			if selects {
				alerts = append(alerts, rule.Alert+" "+rule.Labels["severity"])
			}
		}
	}
	return alerts
}

func TestHealth_StatusAndMetricsAgree(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	rules := readAlerts(t)
	for _, c := range situations() {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			s := c.play(t)
			var report ops.HealthReport
			require.NoError(t, json.Unmarshal([]byte(s.get(t, s.token(t, ""), "/v1/status").Body), &report))
			var problems, alerts []string
			want := make(map[string]float64)
			for _, p := range report.Troubles {
				problems = append(problems, fmt.Sprintf("%s %s", p.Kind, p.Severity))
				alerts = append(alerts, alertsFor(rules, string(p.Kind), string(p.Severity))...)
				want[fmt.Sprintf("triggerd_fleet_problems{kind=%q,severity=%q}", p.Kind, p.Severity)]++
			}
			assert.Equal(t, c.problems, problems)
			slices.Sort(alerts)
			assert.Equal(t, c.alerts, slices.Compact(alerts))

			samples := s.scraped(t).samples
			got := make(map[string]float64)
			for name, value := range samples {
				if strings.HasPrefix(name, "triggerd_fleet_problems{") && value != 0 {
					got[name] = value
				}
			}
			assert.Equal(t, want, got)
			assert.Subset(t, samples, c.metrics)
		})
	}
}

// A new kind of problem can't be left without a rule.
func TestHealth_EachSeverityHasItsAlert(t *testing.T) {
	t.Parallel()
	rules := readAlerts(t)
	health, err := build(t).server.api.Health().Totals(t.Context())
	require.NoError(t, err)
	require.NotEmpty(t, health.Problems)
	delete(health.Problems, string(ops.TroubleNoReplica)) // no replica is left to report it: TriggerdDown
	for kind, counts := range health.Problems {
		for severity := range counts {
			var got []string
			for _, alert := range alertsFor(rules, kind, severity) {
				got = append(got, strings.Fields(alert)[1])
			}
			assert.Equal(t, map[string][]string{"critical": {"page"}, "warning": {"ticket"}}[severity], got, "%s %s", kind, severity)
		}
	}
}

// The numbers of an older replica have no problems. Serving them would end all alerts.
func TestHealth_BesideAnOlderReplica(t *testing.T) {
	t.Parallel()
	s := &scene{bundle: setup(t), t: t}
	s.launch(trigger.StateFailed)
	later := s.Mem.Now().Add(time.Hour)
	require.NoError(t, s.Mem.Fleet().Save(t.Context(), &trigger.Fleet{Revision: 1, TakenAt: later, TakenBy: "old", CountedAt: later}))
	require.NoError(t, s.server.engine.Fleet.Look(t.Context()))
	require.InDelta(t, 1, s.scraped(t).samples[`triggerd_fleet_problems{kind="failed",severity="warning"}`], 0)
}

func TestMetrics_HTTP(t *testing.T) {
	t.Parallel()
	b := setup(t)
	opened := delivery{body: servertest.Payload(t, "issues.opened")}
	b.Store.Fail("CardsWrite")
	require.Equal(t, http.StatusServiceUnavailable, b.deliver(t, opened).Status)
	b.Store.Heal()
	require.Equal(t, http.StatusAccepted, b.deliver(t, opened).Status)
	for _, path := range []string{"/v1/tenants/acme/cards", "/zzq/1", "/zzq/2", "/healthz"} {
		b.get(t, "", path)
	}
	// A response is counted when its handler has returned, which may be after the client has read it.
	require.EventuallyWithT(t, func(c *assert.CollectT) {
		assert.Subset(c, b.scraped(t).samples, map[string]float64{
			`triggerd_webhooks_total{code="202"}`:                         1,
			`triggerd_webhooks_total{code="503"}`:                         1,
			`triggerd_http_responses_total{code="503",handler="webhook"}`: 1,
			`triggerd_http_responses_total{code="401",handler="api"}`:     1,
			`triggerd_http_responses_total{code="404",handler="api"}`:     2,
			`triggerd_http_responses_total{code="503",handler="api"}`:     0,
		})
	}, servertest.Wait, servertest.Tick)
	require.NotContains(t, b.get(t, "", "/metrics").Body, "zzq")
}
