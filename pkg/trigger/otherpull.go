package trigger

import (
	"strings"
	"time"
)

// OutcomeOtherPull is the outcome of a launch that its bot has declined with Report.OtherPull.
const OutcomeOtherPull Outcome = "other_pull_request"

// OtherPullText is the reason of OutcomeOtherPull.
const OtherPullText = "somebody else opened the pull request, and the bot changes only its own"

// AboutOtherPull reports whether the launch is for an event or a comment of a pull request that no run has reported,
// and that is not the card itself. It is false if the server does not say so.
func (b *LaunchBody) AboutOtherPull() bool {
	e := &b.Event
	switch {
	case e.Story != nil && e.Story.OnOtherPull:
		return true
	case !strings.HasPrefix(string(e.Kind), "pull_request."), b.Card == nil:
		return false
	case e.Notice == nil, e.Notice.FromRun == nil:
		return false
	}
	return !*e.Notice.FromRun && !b.Card.External.IsPull(e.Notice.PullRequest)
}

// declines reports whether a report ends the row before its first run.
func (e *Effect) declines(r *Report, bot *BotSpec) bool {
	first := bot.Kind == BotPull && e.Run == nil
	return first && r.OtherPull && r.State == RunStopped
}

// declineStep ends the row without a run, so no action of `then` follows.
func (e *Effect) declineStep(at time.Time) Step {
	step := SkipRoundStep(OutcomeOtherPull, e.nextUpdate(at))
	step.From = []State{e.State}
	return step
}
