package provider

import (
	"slices"

	"github.com/triggerd/triggerd/internal/provider/checktext"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// CheckTolerated is the state in which ReadPull returns a failed job whose workflow has succeeded, if a PullProber
// can't tell that. It has passed.
const CheckTolerated tracker.CheckState = "tolerated"

// IgnoresCheck reports whether a hook's ignore_checks names a check or its workflow.
func IgnoresCheck(hook *trigger.Hook, c tracker.Check) bool {
	job := checktext.Job(c.Workflow, c.Name)
	names := []string{c.Name, job}
	if c.Workflow != "" {
		names = append(names, c.Workflow, c.Workflow+" / "+job)
	}
	return slices.ContainsFunc(hook.IgnoreChecks, func(pattern string) bool {
		return slices.ContainsFunc(names, func(name string) bool { return checktext.Matches(pattern, name) })
	})
}

// FailureReader adds to failed checks what takes further requests.
type FailureReader struct {
	Hook *trigger.Hook
	// Base returns the checks of the base's commit.
	Base func() ([]tracker.Check, error)
	// Log returns the log of the check with an index; "" if it can't be read.
	Log func(index int) string
}

// Complete sets the Base and the Log of the failed checks of f. It does not read again what the stored feedback has.
func (r FailureReader) Complete(f, known *tracker.PullFeedback) {
	var failed []int
	readBase := false
	for i, c := range f.Checks {
		if c.State != tracker.CheckFailed || IgnoresCheck(r.Hook, c) || len(failed) == tracker.FailedChecksMax {
			continue
		}
		failed = append(failed, i)
		base := known.AttemptOf(c).Base
		f.Checks[i].Base = base
		readBase = readBase || base == "" || base == tracker.CheckPending
	}
	if readBase && f.BaseCommit != "" {
		if base, err := r.Base(); err == nil {
			for _, i := range failed {
				f.Checks[i].Base = stateAmong(base, f.Checks[i])
			}
		}
	}
	logged := failed
	if len(failed) == 0 {
		logged = r.cancelled(f)
	}
	for _, i := range logged {
		if known.Head != f.Head || known.LogOf(f.Checks[i]) == "" {
			f.Checks[i].Log = r.Log(i)
		}
	}
}

// cancelled returns the indexes of the first cancelled checks. Without a failure, their logs may show what has hung.
func (r FailureReader) cancelled(f *tracker.PullFeedback) (indexes []int) {
	for i, c := range f.Checks {
		if c.Cancelled() && !IgnoresCheck(r.Hook, c) && len(indexes) < tracker.CheckLogsMax {
			indexes = append(indexes, i)
		}
	}
	return indexes
}

// stateAmong returns the state of a check among those of another commit, which may have only its whole workflow.
func stateAmong(others []tracker.Check, c tracker.Check) tracker.CheckState {
	state := tracker.CheckAbsent
	for _, o := range others {
		switch {
		case o.Workflow != c.Workflow:
		case checktext.Job(o.Workflow, o.Name) == checktext.Job(c.Workflow, c.Name):
			return o.State
		case o.Name == o.Workflow:
			state = o.State
		}
	}
	return state
}
