package trigger

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// RunState is the state of a run: of what a bot does after it accepted a launch.
type RunState string

// The states of runs. Bots report all of them but RunLost.
const (
	RunGoing RunState = "running"
	// RunNeedsInput runs wait for a person.
	RunNeedsInput RunState = "needs_input"
	RunSucceeded  RunState = "succeeded"
	RunFailed     RunState = "failed"
	// RunStopped runs ended because somebody wanted it.
	RunStopped RunState = "stopped"
	// RunDeferred runs have ended without a result, such as at a model's usage limit. The launch resumes later,
	// so only a report or a step has this state.
	RunDeferred RunState = "deferred"
	// RunLost runs were silent for too long. They can come back.
	RunLost RunState = "lost"
)

// goes reports whether the run goes on, as far as is known.
func (s RunState) goes() bool { return s == RunGoing || s == RunNeedsInput }

// ended reports whether the bot said that the run has ended. Such a run does not reopen.
func (s RunState) ended() bool {
	return s == RunSucceeded || s == RunFailed || s == RunStopped || s == RunDeferred
}

// hasDetail reports whether the text of a report with this state is a question or a result.
func (s RunState) hasDetail() bool { return s == RunNeedsInput || s.ended() }

// Event returns the kind of the event that reports a change to this state; "" if none does.
func (s RunState) Event() tracker.Kind {
	switch s {
	case RunSucceeded, RunFailed, RunLost, RunNeedsInput:
		return tracker.Kind("run." + string(s))
	}
	return ""
}

const (
	// RunStepsKept is how many changes a run remembers, the latest.
	RunStepsKept = 20
	// RunLinesKept is how many lines of progress a run remembers, the latest.
	RunLinesKept    = 10
	runLineMaxBytes = 200
	// inputPatience is how long a run may wait for a person.
	inputPatience = 7 * 24 * time.Hour
	// stepsApart is the shortest time between two changes of a run that goes on, after the first
	// stepsAtOnce. Each makes an event.
	stepsApart  = time.Second
	stepsAtOnce = 5
)

// Run is what is known about the run of a row.
type Run struct {
	// State is empty if the bot accepted the launch and reports nothing.
	State RunState `json:"state,omitempty"`
	// Text is what the bot said last, in one line. URL is a page about the run.
	Text string `json:"text,omitempty"`
	URL  string `json:"url,omitempty"`
	// Detail is the whole question or result, as Markdown, of which Text is the summary.
	Detail string `json:"detail,omitempty"`
	// Usage is the sum over all generations of the row, and EarlierUsage that without the latest.
	Usage        *RunUsage `json:"usage,omitempty"`
	EarlierUsage *RunUsage `json:"earlier_usage,omitempty"`
	// OlderUsage is the sum without the latest two, to which a late report of the previous generation adds.
	OlderUsage *RunUsage `json:"older_usage,omitempty"`
	// AutoRetry is set while a run that retry_runs has requested has not started.
	AutoRetry bool `json:"auto_retry,omitempty"`
	// Days has the totals so far, for each day on which they changed. ByDay returns the differences.
	Days []RunDay `json:"days,omitempty" doc:"the totals so far, for each day in UTC on which they changed"`
	// Work is the latest state of the worktree that a generation has reported.
	Work *RunWork `json:"work,omitempty"`
	// Deferral is set from a deferral until a later run asks a question or ends otherwise.
	Deferral  *Deferral `json:"deferral,omitempty"`
	StartedAt time.Time `json:"started_at,omitempty,omitzero"`
	HeardAt   time.Time `json:"heard_at,omitempty,omitzero"`
	// RunnerAt is the time of the latest report with Report.Unattended.
	RunnerAt time.Time `json:"runner_at,omitempty,omitzero"`
	// WorkedMS is how long the run had gone on at HeardAt, without its waits for an answer, and Deadline
	// is when it exceeds max_duration. Both are set only if its bot has that limit.
	WorkedMS int64     `json:"worked_ms,omitempty"`
	Deadline time.Time `json:"deadline,omitempty,omitzero"`
	// Followed runs are asked for (BotSpec.Followed).
	Followed bool `json:"followed,omitempty"`
	// StopBy is who wants the run to stop, since StopAt.
	StopBy string    `json:"stop_by,omitempty"`
	StopAt time.Time `json:"stop_at,omitempty,omitzero"`
	// Progress has what the bot said while the run went on, oldest first: the latest lines.
	Progress []RunLine `json:"progress,omitempty"`
	// Steps are the latest changes of State, over all generations of the row.
	Steps []RunStep `json:"steps,omitempty"`
	// Replies are the latest replies, over all generations of the row. The bot has acknowledged
	// those up to the number Acknowledged.
	Replies      []Reply `json:"replies,omitempty"`
	Acknowledged int     `json:"acknowledged,omitempty"`
	// Edit is the card's text after the latest edit by a trusted person during the run, if its runner asks for those.
	Edit *RunText `json:"edit,omitempty"`
	// Exited is set if the bot's process ended while its question was open. The row keeps running,
	// without a slot, until the answer starts a new run.
	Exited bool `json:"exited,omitempty"`
	// Confirm is set while the open question was asked with Report.Confirm.
	Confirm bool `json:"confirm,omitempty"`
	// AnswerAtURL is set while a run that gets no replies needs input: people answer at its URL.
	AnswerAtURL bool `json:"answer_at_url,omitempty"`
}

// RunLine is a line of progress.
type RunLine struct {
	At   time.Time `json:"at"`
	Text string    `json:"text"`
}

// RunStep is a change of a run's state.
type RunStep struct {
	// N numbers the changes of a row from 1 on.
	N          int       `json:"n"`
	Generation int       `json:"generation,omitempty"`
	At         time.Time `json:"at"`
	State      RunState  `json:"state"`
	// Text, URL and RunID are what was known then.
	Text  string `json:"text,omitempty"`
	URL   string `json:"url,omitempty"`
	RunID string `json:"run_id,omitempty"`
}

// Ended reports whether the bot said that the run has ended. r may be nil.
func (r *Run) Ended() bool { return r != nil && r.State.ended() }

// FullText returns Detail or, without one, Text.
func (r *Run) FullText() string { return cmp.Or(r.Detail, r.Text) }

// asksAnother reports whether a clean report replaces the open question with another. r may be nil.
func (r *Run) asksAnother(report *Report) bool {
	if r == nil || r.State != RunNeedsInput || report.State != RunNeedsInput || report.Text == "" {
		return false
	}
	return report.Text != r.Text || r.Detail != "" && report.FullText() != r.Detail // older replicas drop Detail
}

// next returns the run after a clean report. It copies what it changes.
func (r *Run) next(report *Report, runID string, generation int, at time.Time) *Run {
	next := Run{}
	if r != nil {
		next = *r
	}
	if cmp.Or(report.State, next.State).goes() && report.Text != "" && report.Text != next.Text {
		next.Progress = slices.Clone(next.Progress)
		for line := range strings.Lines(report.Earlier + report.Text) {
			next.Progress = append(next.Progress, RunLine{at, tracker.Clip(strings.TrimSpace(line), runLineMaxBytes)})
		}
		next.Progress = next.Progress[max(0, len(next.Progress)-RunLinesKept):]
	}
	changes := report.State != "" && report.State != next.State || r.asksAnother(report)
	if next.Deferral != nil && next.StartedAt.IsZero() { // the text is the reason of the deferral
		next.Text = ""
		next.RunnerAt = time.Time{}
	}
	if report.Unattended {
		next.RunnerAt = at
	}
	if changes || report.Text != "" || next.Text == "" {
		next.Detail = ""
	}
	if report.State.hasDetail() && report.Text != "" {
		next.Detail = report.FullText()
	}
	next.Text, next.URL = cmp.Or(report.Text, next.Text), cmp.Or(report.URL, next.URL)
	next.Usage = next.usageAfter(report.Usage)
	next.Days = withTotal(r.totals(), at, next.Usage, changes && report.State == RunNeedsInput)
	next.Confirm = report.Confirm && report.State == RunNeedsInput || next.Confirm && !changes
	next.Work = cmp.Or(report.Work, next.Work)
	next.HeardAt = at
	next.AutoRetry = false
	if next.StartedAt.IsZero() {
		next.StartedAt = at
	}
	if !changes {
		return &next
	}
	next.State = report.State
	if next.State != RunGoing {
		next.Deferral = nil
	}
	n := 1
	if len(next.Steps) > 0 {
		n = next.Steps[len(next.Steps)-1].N + 1
	}
	next.Steps = append(slices.Clone(next.Steps), RunStep{n, generation, at, report.State, report.Text, next.URL, runID})
	next.Steps = next.Steps[max(0, len(next.Steps)-RunStepsKept):]
	return &next
}

// latest returns when the state last changed.
func (r *Run) latest() (at time.Time) {
	if n := len(r.Steps); n > 0 {
		at = r.Steps[n-1].At
	}
	return at
}

// open reports whether the run may go on, also if it counts as lost.
func (r *Run) open() bool { return r != nil && (r.State.goes() || r.State == RunLost) }

// Asked reports whether triggerd has to turn to the bot about the row's run: to ask how it goes, if
// the bot does not report, or to end it, if it was given up. A run that counts as lost is still
// asked for.
func (e *Effect) Asked() bool {
	return e.Run.open() && (e.Run.Followed || e.State == StateDiscarded)
}

// anew returns the run for a new generation of its row: only the steps, replies, usage and work stay.
func (r *Run) anew() *Run {
	if r == nil {
		return nil
	}
	return &Run{Steps: r.Steps, Replies: r.Replies, Usage: r.Usage, EarlierUsage: r.Usage, OlderUsage: r.EarlierUsage, Days: r.totals(), Work: r.Work}
}

// LatestRun returns what is known about the row's run; it is empty if nothing is.
func (e *Effect) LatestRun() Run {
	if e.Run == nil {
		return Run{}
	}
	return *e.Run
}

// News returns the changes of the row's run that no event has reported yet, or whose `then` rows may
// not exist yet.
func (e *Effect) News() (steps []RunStep) {
	if e.Run == nil {
		return nil
	}
	for _, s := range e.Run.Steps {
		if s.N > e.Told && (s.State.Event() != "" || e.HasThen) {
			steps = append(steps, s)
		}
	}
	return steps
}
