package engine

import (
	"sync/atomic"
	"time"

	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine/internal/rows"
)

// Observer records the distribution of a measurement, like a Prometheus histogram. It is
// safe for concurrent use.
type Observer interface{ Observe(value float64) }

// WorkerMeters record a worker's measurements. A nil Observer records nothing.
type WorkerMeters struct {
	// ScheduleToStart records the seconds from the creation of a row to its first
	// attempt. A row that is handed back before an attempt is recorded again. Rows that an
	// operator acted on are left out.
	ScheduleToStart Observer
	// EmitToDone records the seconds from the change of the card until the bot accepted the
	// launch, or the row promoted or projected. Rows that an operator acted on are left out.
	EmitToDone Observer
	// ClaimRows records how many rows a claim got, and ClaimSeconds how long it took.
	ClaimRows    Observer
	ClaimSeconds Observer
}

func observe(o Observer, v float64) {
	if o != nil {
		o.Observe(v)
	}
}

// workerMeter counts what WorkerStats does not.
type workerMeter struct {
	rounds, preclaimed atomic.Int64
	endings            rows.Counter
}

// WorkerGauges is a worker's current load.
type WorkerGauges struct {
	Busy, Free int // slots
	Queued     int // claimed rows that wait for a slot
	Waiting    int // places of launches that wait for their bot without a slot
	// Open circuit breakers stop their lanes; HalfOpen ones allow one row.
	Open, HalfOpen int
}

// Gauges returns the worker's current load. It may be called at any time.
func (w *EffectWorker) Gauges() WorkerGauges {
	if w.running.Load() == nil {
		return WorkerGauges{}
	}
	return WorkerGauges(w.pool.Gauges())
}

// Rounds counts how often the worker has read the due lanes.
func (w *EffectWorker) Rounds() int64 { return w.meter.rounds.Load() }

// Preclaimed counts the rows that were inserted as claimed by this worker. WorkerStats
// counts them as claimed, too.
func (w *EffectWorker) Preclaimed() int64 { return w.meter.preclaimed.Load() }

// Ended counts how this worker's attempts ended. It includes rows that the worker parked
// without an attempt.
func (w *EffectWorker) Ended() map[Ending]int64 { return w.meter.endings.Counts() }

// measureClaim records the size and the duration of a claim.
func (w *EffectWorker) measureClaim(rows int, began time.Time) {
	observe(w.Meters.ClaimRows, float64(rows))
	observe(w.Meters.ClaimSeconds, time.Since(began).Seconds())
}

// measureStart records the start of an attempt.
func (w *EffectWorker) measureStart(row *trigger.Effect) {
	followsLaunch := row.Job() == trigger.JobThen || row.Job() == trigger.JobProgress
	if row.Attempts == 1 && untouched(row) && !followsLaunch && w.Meters.ScheduleToStart != nil {
		w.Meters.ScheduleToStart.Observe(max(0, w.Clock.Now().Sub(row.CreatedAt).Seconds()))
	}
}

// measureEnd counts an applied settle and records how long its row took. heard is set if Runs has
// counted the end of the row's run.
func (w *EffectWorker) measureEnd(row *trigger.Effect, s *trigger.Settle, heard bool) {
	if !heard {
		w.meter.endings.AddSettle(row.Kind, s)
	}
	acted := s.Heard != nil || s.Outcome.Launched() || s.Outcome == trigger.OutcomeProjected
	if acted && untouched(row) && !row.Event.At.IsZero() {
		observe(w.Meters.EmitToDone, max(0, s.At.Sub(row.Event.At).Seconds()))
	}
}

// untouched reports whether no operator has acted on the row, and it was never waiting. Otherwise
// its age includes the time that it waited, and says nothing about performance.
func untouched(e *trigger.Effect) bool {
	return e.Generation == 0 && len(e.History) == 0 && e.DueAt.IsZero()
}

// tailMeter counts what a tail has done.
type tailMeter struct {
	drained, rows, poison, holes atomic.Int64
	endings                      rows.Counter
}

// Drained counts the events that this tail has moved cursors past.
func (t *Tail) Drained() int64 { return t.meter.drained.Load() }

// Rows counts the rows of the drained events.
func (t *Tail) Rows() int64 { return t.meter.rows.Load() }

// Poisoned counts the drained events that were poison (T5, poison events).
func (t *Tail) Poisoned() int64 { return t.meter.poison.Load() }

// HolesClosed counts the holes that this tail has closed (T3, holes).
func (t *Tail) HolesClosed() int64 { return t.meter.holes.Load() }

// Ended counts the rows of the drained events that were done, held or failed from the
// start.
func (t *Tail) Ended() map[Ending]int64 { return t.meter.endings.Counts() }

// countBatch counts a batch and logs its poison events. Call it after this tail has moved
// the cursor past the batch, so that each batch counts once.
func (t *Tail) countBatch(j *matchedBatch) {
	j.logPoison(t.Logger)
	t.meter.drained.Add(int64(j.n))
	t.meter.rows.Add(int64(len(j.rows)))
	t.meter.poison.Add(int64(len(j.poison)))
	for i := range j.rows {
		switch row := &j.rows[i]; row.State {
		case trigger.StateDone, trigger.StateFailed, trigger.StateHeld:
			t.meter.endings.AddRow(row)
		}
	}
}
