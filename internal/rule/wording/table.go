package wording

import (
	"github.com/triggerd/triggerd/internal/model/waitcause"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Status is the badge of a launch: a CSS class, which also names its icon, and a label.
type Status struct{ Class, Word string }

// The statuses.
var (
	Queued        = Status{"queued", "Queued"}
	Starting      = Status{"queued", "Starting"}
	Running       = Status{"running", "Running"}
	NeedsInput    = Status{"asks", "Needs input"}
	NeedsApproval = Status{"asks", "Needs approval"}
	Waiting       = Status{"queued", "Waiting"}
	Held          = Status{"held", "Held"}
	Failed        = Status{"failed", "Failed"}
	Retried       = Status{"failed", "Failed, and retried"}
	Lost          = Status{"failed", "Lost"}
	Unconfirmed   = Status{"unclear", "Unconfirmed"}
	Discarded     = Status{"stopped", "Discarded"}
	Stopped       = Status{"stopped", "Stopped"}
	Started       = Status{"done", "Started"}
	Done          = Status{"done", "Done"}
	Skipped       = Status{"waits", "Skipped"}
	NotStarted    = Status{"waits", "Not started"}
)

// Entry has the texts of one code. Text and More may contain the placeholders of fill.
type Entry struct {
	Status Status
	// Answer is the code that explain returns (ops.Answer).
	Answer string
	// Text is a clause that follows the status: "the card was deleted".
	Text string
	// More has whole sentences with details and the next step. Explain appends them.
	More string
	// Bot follows the bot's name in a GitHub comment or a Slack message: "has finished".
	Bot string
}

const (
	decide        = "Release or discard the launch."
	retry         = "Fix the cause, then retry the launch."
	needsApproval = "needs approval to start"
	notStartable  = "could not be started"
)

// Why a retry of many launches skips one.
const (
	MadeGood = "a later run has succeeded"
	Finished = "the card is finished"
)

// states applies to rows that have neither an outcome nor a reason, and to unknown codes.
var states = map[trigger.State]Entry{
	trigger.StatePending:   causeEntry(waitcause.Turn),
	trigger.StateClaimed:   {Starting, "claimed", "attempt {attempt} is in progress", "{worker} is launching the bot.", "will start again soon"},
	trigger.StateRunning:   {Running, "running", "{text}", "The run started at {started}.", "is working on this"},
	trigger.StateDone:      {NotStarted, "not_launched", "{code}", "", "was not started"},
	trigger.StateFailed:    {Failed, "failed", "{error}", retry, notStartable},
	trigger.StateHeld:      {Held, "held_by_pause", "{code}", decide, needsApproval},
	trigger.StateWaiting:   {Waiting, "waits", "{code}", "", "is waiting"},
	trigger.StateDiscarded: {Discarded, "discarded", "the trigger was resumed without it", "", "was discarded"},
	trigger.StateReconcile: {
		Unconfirmed, "reconcile", "there was no clear response, so the bot may have started",
		"This bot must not receive a launch twice. Check its log, then confirm the launch or send it again.", "may have started: there was no clear response",
	},
}

// Variants of a state that have no code of their own.
var (
	awaitsCard  = Entry{Waiting, "waits", "the event waits for its card, behind {behind}", "An earlier action has yet to create the card. Resume its trigger if that is paused.", ""}
	retrying    = Entry{Queued, "retrying", "attempt {attempt} failed: {error}", "The next attempt is due at {due}.", "will start again soon"}
	applying    = Entry{Starting, "claimed", "the action is being applied", "", ""}
	unsent      = Entry{Queued, "pending", "{error}", "It is due at {due}.", "will start again soon"}
	asking      = Entry{NeedsInput, "running", "{text}", "The run started at {started}.", "needs input"}
	stopping    = Entry{Running, "running", "{stopped_by} asked it to stop: {text}", "The run started at {started}.", "is working on this"}
	takenBack   = Entry{Running, "running", "it is being stopped because {left}", "The trigger stops a run whose card is taken back (on_leave).", "is being stopped"}
	stoppedLeft = Entry{Stopped, "fired", "the run was stopped because {left}", "The trigger stops a run whose card is taken back (on_leave).", "was stopped"}
	rerunning   = Entry{Queued, "retrying", "the run failed, so retry {retry} follows: {failure}", "It is due at {due}.", "will start again soon"}
	discardedBy = Entry{Discarded, "discarded", "{decided_by} discarded it: {note}", "That was at {decided_at}.", "was discarded"}
	botPaused   = Entry{Status: Held, Bot: "was paused, because it has accepted no launch for days"}
	resumed     = Entry{Held, "held_by_pause", "the trigger was paused", "It has been resumed, so the launch starts within seconds.", ""}
)

// outcomes applies to done rows.
var outcomes = map[trigger.Outcome]Entry{
	trigger.OutcomeLaunched:  {Started, "fired", "the bot accepted the launch{run}{confirmed}", "", "was started"},
	trigger.OutcomeSucceeded: {Done, "fired", "the run succeeded: {text}", "", "has finished"},
	trigger.OutcomeStopped:   {Stopped, "fired", "the run was stopped: {text}", "", "was stopped"},
	trigger.OutcomePromoted:  {Done, "fired", "the bot was assigned to the card", "", ""},
	trigger.OutcomeProjected: {Done, "fired", "the other board was updated", "", ""},
	trigger.OutcomeWritten:   {Done, "fired", "written to the tracker", "", ""},
	trigger.OutcomeUpToDate:  {Done, "fired", "the tracker is up to date", "", ""},
	trigger.OutcomeLookedUp:  {Done, "fired", "the webhook was applied", "", ""},
	trigger.OutcomeMatched:   {Done, "fired", "the event was processed", "", ""},

	trigger.OutcomeApplied:         {Done, "fired", "the action was applied", "", ""},
	trigger.OutcomeUnchanged:       {Done, "fired", "the action changed nothing", "The card was already as the action would leave it, the action's values were empty, or a person had changed those values since.", ""},
	trigger.OutcomeMoveSkipped:     {Done, "fired", "{skipped}", "The rest of the action was applied.", ""},
	trigger.OutcomeSuperseded:      {Skipped, "not_launched", "a later action came first", "", ""},
	trigger.OutcomeCardExists:      {Skipped, "not_launched", "an unfinished card already has the event's link", "", ""},
	trigger.OutcomeAlreadyPromoted: {Skipped, "not_launched", "the card already had the bot, so it was not moved", "To move the card each time, use do or then.", ""},

	trigger.OutcomeBoardOnly:     {Done, "not_launched", "the change is only on the board", "The card's history says why.", ""},
	trigger.OutcomePartlyWritten: {Done, "fired", "a part of the change is only on the board", "The card's history says why.", ""},

	trigger.OutcomeHookChanged: {Done, "not_launched", "the connection no longer writes to the tracker", "", ""},
	trigger.OutcomeNoComments:  {Done, "not_launched", "the tracker accepts no comments on this issue", "The issue is locked, or its author has blocked triggerd's account.", ""},

	trigger.OutcomeOneShotSpent:         {NotStarted, "one_shot_spent", "another trigger consumed the label first", "The label is {labels}.", ""},
	trigger.OutcomeLabelTakenOff:        {NotStarted, "not_launched", "the label was removed before the launch", "", ""},
	trigger.OutcomeSubscriptionGone:     {NotStarted, "not_launched", "the trigger was deleted", "", ""},
	trigger.OutcomeSubscriptionDisabled: {NotStarted, "not_launched", "the trigger was disabled", "", ""},
	trigger.OutcomeNoLongerMatches:      {NotStarted, "not_launched", "the card no longer matches the trigger", "The card or the trigger changed before the launch.", ""},
	trigger.OutcomeCardGone:             {NotStarted, "not_launched", "the card was deleted", "", ""},
	trigger.OutcomeCardLeft:             {NotStarted, "not_launched", "it was canceled because {left}", "The trigger cancels a launch whose card leaves (on_leave).", ""},
	trigger.OutcomeLaunchedSince:        {NotStarted, "not_launched", "the trigger fired again for the card while this launch was held", "The later launch replaces it.", ""},
	trigger.OutcomeBotGone:              {NotStarted, "not_launched", "the bot was deleted", "", ""},
	trigger.OutcomeLoopCut:              {NotStarted, "loop_cut", "it would cause a loop", "{loop} led to the event.", ""},
	trigger.OutcomeAnswered:             {NotStarted, "not_launched", "the comment answered the bot's question", "An answer starts no second run of that bot.", ""},
	trigger.OutcomeOutdated:             {Skipped, "not_launched", "the pull request has a newer commit, or its checks have passed since", "", ""},
	trigger.OutcomeOtherPull:            {Skipped, "not_launched", trigger.OtherPullText, "For a separate pull request, start the bot on the issue.", ""},
	trigger.OutcomePullEnded:            {Skipped, "not_launched", "the pull request was merged or closed", "", ""},
	trigger.OutcomeReceived:             {Skipped, "not_launched", "another run has already received this", "Events that pile up give one round.", ""},
	trigger.OutcomeOutsiderIgnored:      {NotStarted, "not_launched", "the trigger ignores outsiders", "{login} is an outsider.", ""},
}

// failures applies to failed rows. Package waitcause has the reasons of held and waiting rows.
var failures = map[trigger.Reason]Entry{
	trigger.ReasonExhausted:      {Failed, "failed", "after {attempts}: {error}", retry, notStartable},
	trigger.ReasonPermanent:      {Failed, "failed", "{error}", retry, notStartable},
	trigger.ReasonLeaseExhausted: {Failed, "failed", "triggerd stopped during each attempt", retry, notStartable},
	trigger.ReasonPoison:         {Failed, "failed", "the event could not be processed: {error}", "Fix the cause, then retry the event.", notStartable},
	trigger.ReasonRunFailed:      {Failed, "run_failed", "the run failed: {text}", "A retry starts a new run.", "failed"},
	trigger.ReasonRunLost:        {Failed, "run_failed", "the run was lost: {text}", "A retry starts a new run.", "stopped reporting and may have failed"},
}

// unfired applies to the answers of explain for which there is no row.
var unfired = map[string]Entry{
	"condition_failed":   {Status: NotStarted, Text: "a condition is not met"},
	"actor_not_accepted": {Status: NotStarted, Text: "the trigger ignores changes by this actor"},
	"edge_spent":         {Status: NotStarted, Text: "the conditions became true through a change that the trigger ignores"},
	"enabled_after":      {Status: NotStarted, Text: "the trigger was off, or did not exist yet, when this change was made"},
	"disabled":           {Status: Status{"stopped", "Disabled"}, Text: "the trigger is disabled"},
	"not_read_yet":       {Status: Queued, Text: "the change has not been processed yet"},
	"by_schedule":        {Status: NotStarted, Text: "the trigger runs on a cron schedule"},
	"run_limit":          {Status: NotStarted, Text: "the monthly limit of runs was reached"},
	"poison":             {Status: Failed, Text: "the change could not be processed"},
	"evaluation_failed":  {Status: Failed, Text: "the condition can't be evaluated"},
	"changed_since":      {Status: NotStarted, Text: "the trigger was edited after this change"},
	"already_true":       {Status: NotStarted, Text: "the card already matched when triggerd first saw it"},
	"event_not_kept":     {Status: NotStarted, Text: "the card's events have expired"},
	"card_unknown":       {Status: NotStarted, Text: "the card's events have expired"},
	"unexplained":        {Status: Failed, Text: "it should have started; report this to the server's operator"},
	"newer_version":      {Status: NotStarted, Text: "the trigger needs a newer version of triggerd"},
}

// Action has the texts of a decision about a launch.
type Action struct {
	// Label is on its button.
	Label string
	// Past follows the name of who decided, and Result confirms the decision.
	Past, Result string
}

// Actions has the texts of each decision.
var Actions = map[trigger.Action]Action{
	trigger.ActionReplay:  {"Retry", "retried it", "Queued for a retry."},
	trigger.ActionRerun:   {"Run again", "ran it again", "Queued to run again."},
	trigger.ActionDiscard: {"Discard", "discarded it", "Discarded."},
	trigger.ActionRelease: {"Release", "released it", "Released."},
	trigger.ActionConfirm: {"Confirm that it started", "confirmed that it started", "Confirmed."},
	trigger.ActionForce:   {"Send again", "sent it again", "Queued to be sent again."},
}

// SendCorrected labels the rerun of a launch for which Effect.Corrected holds. RetryRepeats warns of its retry.
const (
	SendCorrected = "Send corrected"
	RetryRepeats  = "A retry repeats the rejected request, without your correction."
)

// Offered lists the decisions that the web UI and the CLI offer in each state, the main one first.
var Offered = map[trigger.State][]trigger.Action{
	trigger.StatePending:   {trigger.ActionDiscard},
	trigger.StateFailed:    {trigger.ActionReplay, trigger.ActionDiscard},
	trigger.StateWaiting:   {trigger.ActionRelease, trigger.ActionDiscard},
	trigger.StateHeld:      {trigger.ActionRelease, trigger.ActionDiscard},
	trigger.StateReconcile: {trigger.ActionConfirm, trigger.ActionForce},
}
