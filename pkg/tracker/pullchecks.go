package tracker

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"time"
)

// ChecksDelayMax is how long other pending checks delay the event of a failed one.
const ChecksDelayMax = 10 * time.Minute

// shortLogBytes is the length of the logs after the first CheckLogsMax.
const shortLogBytes = 2 << 10

// CheckState is the state of a Check.
type CheckState string

// The states of a Check. One that was skipped or neutral has passed.
const (
	CheckPending CheckState = "pending"
	CheckPassed  CheckState = "passed"
	CheckFailed  CheckState = "failed"
	// CheckCancelled has no result. It fires no event.
	CheckCancelled CheckState = "cancelled"
	// CheckAbsent is only for Check.Base: that commit has no such check.
	CheckAbsent CheckState = "absent"
)

// Check is a check, a workflow run or a status of a commit.
type Check struct {
	Name  string     `json:"name"`
	State CheckState `json:"state"`
	URL   string     `json:"url,omitempty"`
	// Summary is the check's own description of its result, on one line.
	Summary string `json:"summary,omitempty"`
	// Log is the end of a failed check's log, or else its report and annotations. If it is empty, that of the
	// stored check with the same name, URL and time stays.
	Log        string    `json:"log,omitempty"`
	FinishedAt time.Time `json:"finished_at,omitempty,omitzero"`

	// Workflow is the name of the workflow that the check is, or is a job of.
	Workflow string `json:"workflow,omitempty"`
	// Provisional is set for a failed job whose workflow has not finished, and may still succeed.
	Provisional bool `json:"provisional,omitempty"`
	// Base is the state of a failed check on the base's commit; "" if that is unknown.
	Base CheckState `json:"base,omitempty"`
	// Waits is set for a pending check that waits for a person.
	Waits bool `json:"waits,omitempty"`
	// Rerun is set for a pending or cancelled check that has failed on this commit before. Providers don't set it.
	Rerun bool `json:"rerun,omitempty"`
}

// Counts reports whether the check has failed, and its workflow has finished.
func (c Check) Counts() bool { return c.State == CheckFailed && !c.Provisional }

// Cancelled reports whether the check was cancelled.
func (c Check) Cancelled() bool { return c.State == CheckCancelled }

// Running reports whether the check is pending, and will end without a person.
func (c Check) Running() bool { return c.State == CheckPending && !c.Waits }

// Key identifies a check among those of its commit, in all its attempts.
func (c Check) Key() string {
	return fmt.Sprintf("%.4x", sha256.Sum256([]byte(c.Workflow+"\n"+c.Name)))
}

// ClipLog keeps the last whole lines of the log that fit in n bytes.
func (c *Check) ClipLog(n int) {
	if over := len(c.Log) - n; over > 0 {
		end := strings.ToValidUTF8(c.Log[over:], "")
		_, lines, _ := strings.Cut(end, "\n")
		c.Log = cmp.Or(lines, end)
	}
}

// FailedChecks returns the failed checks of Head that count, unless other checks still delay them.
func (f *PullFeedback) FailedChecks() []Check {
	if slices.ContainsFunc(f.Checks, Check.Running) && !f.ChecksOverdue {
		return nil
	}
	return f.checksWhere(Check.Counts)
}

// ChecksDelayedUntil returns when other checks stop delaying a failed one; zero if they delay none.
func (f *PullFeedback) ChecksDelayedUntil() time.Time {
	if f.ChecksOverdue {
		return time.Time{}
	}
	return f.ChecksDueAt
}

func (f *PullFeedback) checksWhere(meets func(Check) bool) []Check {
	return slices.DeleteFunc(slices.Clone(f.Checks), func(c Check) bool { return !meets(c) })
}

// AttemptOf returns what the feedback has of the same attempt of a check; the zero value if it has nothing.
func (f *PullFeedback) AttemptOf(c Check) Check {
	for _, have := range f.Checks {
		if have.Name == c.Name && have.URL == c.URL && have.FinishedAt.Equal(c.FinishedAt) {
			return have
		}
	}
	return Check{}
}

// LogOf returns the log that the feedback has of a check; "" if it has none.
func (f *PullFeedback) LogOf(c Check) string { return f.AttemptOf(c).Log }

// mergeChecks keeps the first failed checks, and the first pending and cancelled ones.
func (f *PullFeedback) mergeChecks(old *PullFeedback) {
	if !f.ChecksKnown {
		f.Checks = old.Checks
		f.ChecksKnown = old.ChecksKnown
		f.NoChecks = old.NoChecks
		f.ChecksLeftOut = old.ChecksLeftOut
		return
	}
	f.NoChecks = len(f.Checks) == 0
	failed := slices.Concat(f.checksWhere(Check.Counts), f.checksWhere(func(c Check) bool { return c.Provisional }))
	f.ChecksLeftOut = max(0, len(failed)-FailedChecksMax)
	failed = failed[:len(failed)-f.ChecksLeftOut]
	logs := 0
	for i := range failed {
		c := &failed[i]
		if c.Log = cmp.Or(c.Log, old.LogOf(*c)); c.Log != "" {
			logs++
		}
		if logs > CheckLogsMax {
			c.ClipLog(shortLogBytes)
		}
	}
	pending := slices.Concat(f.checksWhere(Check.Running), f.checksWhere(func(c Check) bool { return c.Waits }))
	pending = pending[:min(len(pending), FailedChecksMax)]
	for i := range pending {
		pending[i].Rerun = slices.ContainsFunc(old.Checks, pending[i].repeats)
	}
	cancelled := f.checksWhere(Check.Cancelled)
	cancelled = cancelled[:min(len(cancelled), FailedChecksMax)]
	for i := range cancelled {
		c := &cancelled[i]
		c.Rerun = slices.ContainsFunc(old.Checks, c.repeats)
		c.Log = cmp.Or(c.Log, old.LogOf(*c))
		c.ClipLog(shortLogBytes)
	}
	f.Checks = slices.Concat(failed, pending, cancelled)
}

// repeats reports whether a pending check is another attempt of a failed one, or of its workflow.
func (c Check) repeats(earlier Check) bool {
	same := cmp.Or(c.Workflow, c.Name) == cmp.Or(earlier.Workflow, earlier.Name)
	return same && (earlier.Counts() || earlier.Rerun)
}

// mergeDelay limits the delay of failed checks. It begins with the first failure, or when that was first read if
// the tracker's clock is ahead.
func (f *PullFeedback) mergeDelay(old *PullFeedback) {
	failed := f.checksWhere(Check.Counts)
	if len(failed) == 0 || !slices.ContainsFunc(f.Checks, Check.Running) {
		return
	}
	began := f.AskedAt
	for _, c := range failed {
		if !c.FinishedAt.IsZero() && c.FinishedAt.Before(began) {
			began = c.FinishedAt
		}
	}
	f.ChecksDueAt = cmp.Or(old.ChecksDueAt, began.Add(ChecksDelayMax))
	f.ChecksOverdue = f.ChecksDueAt.Sub(f.AskedAt) < time.Second // a replica's clock may be corrected by a little
}

// unreported returns the failed checks of a commit that have had no event, and the entries of Fired for that event.
// Versions up to 0.4.0 know only the second entry, and mean all checks by it.
func (m *PullMark) unreported(commit string, failed []Check) (_ []Check, key, commitKey string) {
	prefix := "failed " + commit + " "
	commitKey = "checks " + commit
	var reported, keys []string
	for _, entry := range m.Fired {
		if list, ok := strings.CutPrefix(entry, prefix); ok {
			reported = append(reported, strings.Fields(list)...)
		}
	}
	if reported == nil && slices.Contains(m.Fired, commitKey) {
		return nil, "", ""
	}
	failed = slices.DeleteFunc(failed, func(c Check) bool { return slices.Contains(reported, c.Key()) })
	for _, c := range failed {
		keys = append(keys, c.Key())
	}
	return failed, prefix + strings.Join(keys, " "), commitKey
}
