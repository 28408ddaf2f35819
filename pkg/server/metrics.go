package server

import (
	"cmp"
	"net/http"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/triggerd/triggerd/internal/base/task"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/provider/poll"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// family is a metric with its labels. docs/reference/metrics.md lists all of them.
//
// No label has the name of a tenant, bot or card. There may be many of them, and
// whoever can read the metrics may not be allowed to know them.
type family struct {
	name, help string
	kind       string
	labels     []string
	// values calls add with each current value. Counters start at 0 when the replica
	// starts.
	values func(add func(value float64, labels ...string))
	// ofFleet is set for a family of the fleet's numbers, instead of values.
	ofFleet func(n *trigger.FleetNumbers, add func(value float64, labels ...string))
	// histogram is set instead of values if Prometheus' own collector keeps the values.
	histogram prometheus.Collector
}

const (
	kindCounter   = "counter"
	kindGauge     = "gauge"
	kindHistogram = "histogram"
)

func counter(name, help string, value func() int64) family {
	return family{name: name, help: help, kind: kindCounter, values: func(add func(float64, ...string)) { add(float64(value())) }}
}

// meters has the metrics that are recorded when something happens. All others are read
// from the engine when they are asked for.
type meters struct {
	scheduleToStart, emitToDone, claimRows, claimSeconds prometheus.Histogram

	storeSeconds  *prometheus.HistogramVec
	storeFailures *prometheus.CounterVec

	responses, webhooks *prometheus.CounterVec
}

// The buckets for delays reach up to an hour, because a bot can be away for that long.
// Those for the database end at the timeout of its commands.
var (
	latencyBuckets = []float64{.005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10, 30, 60, 120, 300, 600, 1800, 3600}
	storeBuckets   = []float64{.001, .0025, .005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10}
	rowsBuckets    = []float64{0, 1, 2, 4, 8, 16, 32, 64, 128, 256}
)

// storeCommands are the commands that have metrics of their own.
var storeCommands = []string{"aggregate", "bulkWrite", "delete", "find", "findAndModify", "getMore", "hello", "insert", "ping", "update", storeOther}

const storeOther = "other"

func newMeters() *meters {
	histogram := func(name, help string, buckets []float64) prometheus.Histogram {
		return prometheus.NewHistogram(prometheus.HistogramOpts{Name: name, Help: help, Buckets: buckets})
	}
	m := &meters{
		scheduleToStart: histogram("triggerd_schedule_to_start_seconds", "Time from the creation of an effect to its first attempt.", latencyBuckets),
		emitToDone:      histogram("triggerd_emit_to_done_seconds", "Time from the change of a card to the successful end of an effect.", latencyBuckets),
		claimRows:       histogram("triggerd_claim_rows", "Effects per claim.", rowsBuckets),
		claimSeconds:    histogram("triggerd_claim_seconds", "Duration of a claim.", storeBuckets),
		storeSeconds: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name: "triggerd_store_command_seconds", Help: "Duration of a database command.", Buckets: storeBuckets,
		}, []string{"command"}),
		storeFailures: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "triggerd_store_command_failures_total", Help: "Database commands that failed.",
		}, []string{"command"}),
	}
	m.initHTTP()
	for _, name := range storeCommands {
		m.storeSeconds.WithLabelValues(name)
		m.storeFailures.WithLabelValues(name)
	}
	return m
}

// command records a command of the database.
func (m *meters) command(name string, took time.Duration, ok bool) {
	if !slices.Contains(storeCommands, name) {
		name = storeOther
	}
	m.storeSeconds.WithLabelValues(name).Observe(took.Seconds())
	if !ok {
		m.storeFailures.WithLabelValues(name).Inc()
	}
}

// worker returns the histograms that the worker records.
func (m *meters) worker() engine.WorkerMeters {
	return engine.WorkerMeters{
		ScheduleToStart: m.scheduleToStart, EmitToDone: m.emitToDone, ClaimRows: m.claimRows, ClaimSeconds: m.claimSeconds,
	}
}

// families returns all metrics.
func (s *Server) families() []family {
	histograms := []family{
		{name: "triggerd_schedule_to_start_seconds", kind: kindHistogram, histogram: s.meters.scheduleToStart},
		{name: "triggerd_emit_to_done_seconds", kind: kindHistogram, histogram: s.meters.emitToDone},
		{name: "triggerd_claim_rows", kind: kindHistogram, histogram: s.meters.claimRows},
		{name: "triggerd_claim_seconds", kind: kindHistogram, histogram: s.meters.claimSeconds},
		{name: "triggerd_http_responses_total", kind: kindCounter, labels: []string{"handler", "code"}, histogram: s.meters.responses},
		{name: "triggerd_webhooks_total", kind: kindCounter, labels: []string{"code"}, histogram: s.meters.webhooks},
	}
	if s.observed {
		histograms = append(histograms,
			family{name: "triggerd_store_command_seconds", kind: kindHistogram, labels: []string{"command"}, histogram: s.meters.storeSeconds},
			family{name: "triggerd_store_command_failures_total", kind: kindCounter, labels: []string{"command"}, histogram: s.meters.storeFailures})
	}
	process := []family{counter("triggerd_panics_total", "Panics that ended a background task.", task.Panics)}
	return slices.Concat(s.tailFamilies(), s.workerFamilies(), histograms, process, s.gitHubFamilies(), s.postgresFamilies(), s.fleetFamilies())
}

func (s *Server) gitHubFamilies() []family {
	of := func(count func(*poll.Scheduler) int64) func() int64 {
		return func() int64 {
			if s.polls == nil {
				return 0
			}
			return count(s.polls)
		}
	}
	return []family{
		counter("triggerd_github_imported_total", "GitHub issues imported as cards.", of((*poll.Scheduler).Imported)),
		counter("triggerd_github_missed_total", "Changes that GitHub did not deliver and that polling found.", of((*poll.Scheduler).Missed)),
	}
}

func (s *Server) tailFamilies() []family {
	return []family{
		counter("triggerd_events_drained_total", "Events that this replica has matched.", s.engine.Tail.Drained),
		counter("triggerd_effects_owed_total", "Effects created from matched events.", s.engine.Tail.Rows),
		counter("triggerd_poison_events_total", "Events that could not be matched, and were kept as poison rows.", s.engine.Tail.Poisoned),
		counter("triggerd_holes_closed_total", "Holes in the log that were closed because no event arrived.", s.engine.Tail.HolesClosed),
		counter("triggerd_evaluations_total", "Evaluations of a trigger against an event.", s.engine.Tail.Evaluated),
		counter("triggerd_evaluations_failed_total", "Evaluations that failed; each leaves a poison row.", s.engine.Tail.EvaluationsFailed),
		counter("triggerd_storm_pauses_total", "Triggers that the storm guard paused.", s.engine.Tail.Storms),
	}
}

func (s *Server) workerFamilies() []family {
	stat := func(field func(engine.WorkerStats) int64) func() int64 {
		return func() int64 { return field(s.engine.Worker.Stats()) }
	}
	return []family{
		{
			name: "triggerd_effects_total", help: "Finished attempts, and effects that ended without an attempt.", kind: kindCounter,
			labels: []string{"kind", "state", "outcome"}, values: s.endings,
		},
		counter("triggerd_effects_claimed_total", "Effects that were claimed, excluding reclaimed ones.",
			stat(func(w engine.WorkerStats) int64 { return w.Claimed })),
		counter("triggerd_effects_preclaimed_total", "Claimed effects that were inserted as claimed.", s.engine.Worker.Preclaimed),
		counter("triggerd_effects_reclaimed_total", "Effects that were taken over, or failed, because their lease expired.",
			stat(func(w engine.WorkerStats) int64 { return w.Reclaimed })),
		counter("triggerd_effects_announced_total", "Failures that were announced as events.", s.engine.Announcer.Announced),
		counter("triggerd_settles_total", "Results of attempts that were stored.", stat(func(w engine.WorkerStats) int64 { return w.Settled })),
		counter("triggerd_settles_late_total", "Results that were stored after the lease expired.",
			stat(func(w engine.WorkerStats) int64 { return w.Late })),
		counter("triggerd_settles_refused_total", "Writes that were rejected because the claim was lost.",
			stat(func(w engine.WorkerStats) int64 { return w.Refused })),
		counter("triggerd_worker_rounds_total", "Completed database queries for due work.", s.engine.Worker.Rounds),
		{
			name: "triggerd_worker_slots", help: "Slots for attempts.", kind: kindGauge, labels: []string{"state"},
			values: func(add func(float64, ...string)) {
				g := s.engine.Worker.Gauges()
				add(float64(g.Busy), "busy")
				add(float64(g.Free), "free")
			},
		},
		{
			name: "triggerd_worker_queued_rows", help: "Claimed effects waiting for a slot.", kind: kindGauge,
			values: func(add func(float64, ...string)) { add(float64(s.engine.Worker.Gauges().Queued)) },
		},
		{
			name: "triggerd_worker_waiting_places", help: "Launches waiting for slow bots, of at most 2000.", kind: kindGauge,
			values: func(add func(float64, ...string)) { add(float64(s.engine.Worker.Gauges().Waiting)) },
		},
		{
			name: "triggerd_breakers", help: "Bots whose circuit breaker is open on this replica.", kind: kindGauge, labels: []string{"state"},
			values: func(add func(float64, ...string)) {
				g := s.engine.Worker.Gauges()
				add(float64(g.Open), "open")
				add(float64(g.HalfOpen), "half_open")
			},
		},
	}
}

// endings adds the values of triggerd_effects_total, which three parts of the engine count.
func (s *Server) endings(add func(float64, ...string)) {
	worker, tail, runs := s.engine.Worker.Ended(), s.engine.Tail.Ended(), s.engine.Runs.Ended()
	for _, e := range rows.Endings() {
		add(float64(worker[e]+tail[e]+runs[e]), string(e.Kind), string(e.State), e.Outcome)
	}
}

// fleetMaxAge is how old the fleet's numbers may be when they are reported. Alerts use the
// maximum of all replicas, so a replica that can't read newer numbers must not report old
// ones.
const fleetMaxAge = 5 * time.Minute

// recentFleet returns the fleet's numbers; nil if there are none, or if they are too old.
func (s *Server) recentFleet() *trigger.FleetNumbers {
	if n, age := s.engine.Fleet.Latest(); age <= fleetMaxAge {
		return n
	}
	return nil
}

// fleetFamilies returns the numbers that one replica counts for all (ADR 23). They are
// left out until they were counted once, and when they are too old. Their age is always
// reported.
func (s *Server) fleetFamilies() []family {
	fleet := func(name, help string, labels []string, values func(n *trigger.FleetNumbers, add func(float64, ...string))) family {
		return family{name: name, help: help, kind: kindGauge, labels: labels, ofFleet: values}
	}
	problems := func(name, help string, counts func(n *trigger.FleetNumbers) map[string]map[string]int64) family {
		return fleet(name, help, []string{"kind", "severity"}, func(n *trigger.FleetNumbers, add func(float64, ...string)) {
			for kind, bySeverity := range counts(n) {
				for severity, count := range bySeverity {
					add(float64(count), kind, severity)
				}
			}
		})
	}
	shares := func(n *trigger.FleetNumbers) *trigger.MemberShares { return cmp.Or(n.Members, &trigger.MemberShares{}) }
	by := func(name, help, label string, counts func(n *trigger.FleetNumbers) map[string]int64) family {
		return fleet(name, help, []string{label}, func(n *trigger.FleetNumbers, add func(float64, ...string)) {
			for key, count := range counts(n) {
				add(float64(count), key)
			}
		})
	}
	number := func(name, help string, value func(n *trigger.FleetNumbers) float64) family {
		return fleet(name, help, nil, func(n *trigger.FleetNumbers, add func(float64, ...string)) { add(value(n)) })
	}
	return []family{
		problems("triggerd_fleet_problems", "Problems that triggerd status lists.", func(n *trigger.FleetNumbers) map[string]map[string]int64 { return n.Problems }),
		problems("triggerd_fleet_member_problems", "The members' share of triggerd_fleet_problems.",
			func(n *trigger.FleetNumbers) map[string]map[string]int64 { return shares(n).Problems }),
		by("triggerd_fleet_member_effects", "The members' share of the failed and unconfirmed effects.", "state",
			func(n *trigger.FleetNumbers) map[string]int64 { return shares(n).Effects }),
		by("triggerd_fleet_member_paused_subscriptions", "The members' share of the triggers that the storm guard has paused.", "by",
			func(n *trigger.FleetNumbers) map[string]int64 {
				return map[string]int64{trigger.PausedByGuard: shares(n).Storms}
			}),
		fleet("triggerd_fleet_problems_age_seconds", "Age of the health check that found the problems.", nil,
			func(n *trigger.FleetNumbers, add func(float64, ...string)) {
				if n.Check != nil && !n.Check.At.IsZero() {
					add(max(0, s.engine.Fleet.Clock.Now().Sub(n.Check.At).Seconds()))
				}
			}),
		number("triggerd_fleet_unlogged_events", "Events that are stored on their cards, but are not in the log yet.",
			func(n *trigger.FleetNumbers) float64 { return float64(n.UnloggedEvents) }),
		by("triggerd_fleet_effects", "Effects in the database.", "state", func(n *trigger.FleetNumbers) map[string]int64 { return n.Effects }),
		number("triggerd_fleet_oldest_ready_seconds", "How long the oldest ready effect has been due.",
			func(n *trigger.FleetNumbers) float64 { return n.OldestReadySeconds }),
		number("triggerd_fleet_overdue_seconds", "How long the oldest timer, schedule or run event has been due.",
			func(n *trigger.FleetNumbers) float64 { return n.OverdueSeconds }),
		number("triggerd_fleet_tenants_behind", "Tenants with events that are not matched yet.",
			func(n *trigger.FleetNumbers) float64 { return float64(n.TenantsBehind) }),
		number("triggerd_fleet_event_lag", "Events that are not matched yet.", func(n *trigger.FleetNumbers) float64 { return float64(n.Lag) }),
		number("triggerd_fleet_event_lag_worst", "Unmatched events of the tenant with the largest backlog.",
			func(n *trigger.FleetNumbers) float64 { return float64(n.LagWorst) }),
		by("triggerd_fleet_paused_subscriptions", "Triggers that are paused.", "by",
			func(n *trigger.FleetNumbers) map[string]int64 { return n.PausedSubscriptions }),
		by("triggerd_fleet_launch_pauses", "Active pauses of launches.", "of", func(n *trigger.FleetNumbers) map[string]int64 { return n.Pauses }),
		fleet("triggerd_fleet_capped", "1 for each count that was truncated at its limit.", []string{"what"},
			func(n *trigger.FleetNumbers, add func(float64, ...string)) {
				for _, what := range n.Capped {
					add(1, what)
				}
			}),
		{
			name: "triggerd_fleet_age_seconds", help: "Age of the fleet statistics.", kind: kindGauge,
			values: func(add func(float64, ...string)) {
				if n, age := s.engine.Fleet.Latest(); n != nil {
					add(age.Seconds())
				}
			},
		},
		counter("triggerd_fleet_counts_total", "How many times this replica has collected the fleet statistics.", s.engine.Fleet.Counted),
	}
}

// familyCollector is a family as a prometheus.Collector.
type familyCollector struct {
	family

	desc  *prometheus.Desc
	value prometheus.ValueType
}

// Describe implements prometheus.Collector.
func (c *familyCollector) Describe(ch chan<- *prometheus.Desc) { ch <- c.desc }

// Collect implements prometheus.Collector.
func (c *familyCollector) Collect(ch chan<- prometheus.Metric) { c.values(c.sendTo(ch)) }

func (c *familyCollector) sendTo(ch chan<- prometheus.Metric) func(float64, ...string) {
	return func(value float64, labels ...string) {
		ch <- prometheus.MustNewConstMetric(c.desc, c.value, value, labels...)
	}
}

// fleetCollector collects all of the fleet's numbers from one count, because the alert rules subtract them from
// each other.
type fleetCollector struct {
	recent   func() *trigger.FleetNumbers
	families []*familyCollector
}

// Describe implements prometheus.Collector.
func (c *fleetCollector) Describe(ch chan<- *prometheus.Desc) {
	for _, f := range c.families {
		f.Describe(ch)
	}
}

// Collect implements prometheus.Collector.
func (c *fleetCollector) Collect(ch chan<- prometheus.Metric) {
	if n := c.recent(); n != nil {
		for _, f := range c.families {
			f.ofFleet(n, f.sendTo(ch))
		}
	}
}

// metricsHandler serves the metrics in the format of Prometheus.
func (s *Server) metricsHandler() http.Handler {
	registry := prometheus.NewRegistry()
	registry.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	fleet := &fleetCollector{recent: s.recentFleet}
	for _, f := range s.families() {
		if f.histogram != nil {
			registry.MustRegister(f.histogram)
			continue
		}
		c := &familyCollector{family: f, desc: prometheus.NewDesc(f.name, f.help, f.labels, nil), value: prometheus.CounterValue}
		if f.kind == kindGauge {
			c.value = prometheus.GaugeValue
		}
		if f.ofFleet != nil {
			fleet.families = append(fleet.families, c)
		} else {
			registry.MustRegister(c)
		}
	}
	registry.MustRegister(fleet)
	return promhttp.HandlerFor(registry, promhttp.HandlerOpts{})
}
