package wording

import (
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Happenings have the words for each kind of event, by what it happens to.
var Happenings = []struct {
	Subject string
	Kinds   []tracker.Kind
	Words   string
}{
	{ACard, []tracker.Kind{tracker.KindCreated, tracker.KindMoved}, "enters a column"},
	{ACard, []tracker.Kind{tracker.KindCreated}, "is created"},
	{ACard, []tracker.Kind{tracker.KindMoved}, "moves to another column"},
	{ACard, []tracker.Kind{tracker.KindLabeled}, "gets a label"},
	{ACard, []tracker.Kind{tracker.KindUnlabeled}, "loses a label"},
	{ACard, []tracker.Kind{tracker.KindEdited}, "is edited"},
	{ACard, []tracker.Kind{tracker.KindAssigned}, "is assigned"},
	{ACard, []tracker.Kind{tracker.KindUnassigned}, "is unassigned"},
	{ACard, []tracker.Kind{tracker.KindCommented}, "gets a comment"},
	{ACard, []tracker.Kind{tracker.KindActivity}, "has any activity"},
	{ACard, []tracker.Kind{tracker.KindReordered}, "moves within its column"},
	{ACard, []tracker.Kind{tracker.KindPromoted}, "gets a bot"},
	{ACard, []tracker.Kind{tracker.KindDeleted}, "is deleted"},
	{ACard, []tracker.Kind{tracker.KindReview}, "gets a review"},
	{ACard, []tracker.Kind{tracker.KindPullLinked}, "gets a pull request"},
	{ACard, []tracker.Kind{tracker.KindPushed}, "is a pull request that is opened or gets a push or another base"},
	{ACard, []tracker.Kind{tracker.KindMerged}, "has its pull request merged"},
	{ACard, []tracker.Kind{tracker.KindChangesRequested}, "gets a request for changes"},
	{ACard, []tracker.Kind{tracker.KindReviewed}, "gets review comments"},
	{ACard, []tracker.Kind{tracker.KindChecksFailed}, "fails its checks"},
	{ACard, []tracker.Kind{tracker.KindConflicted}, "has a merge conflict"},
	{ACard, []tracker.Kind{tracker.KindApproved}, "has its pull request approved"},
	{ACard, []tracker.Kind{tracker.KindPullClosed}, "has its pull request closed without a merge"},
	{ACard, []tracker.Kind{tracker.KindCheckRun}, "gets the result of a check"},
	{ACard, []tracker.Kind{tracker.KindWorkflowRun}, "gets the result of a workflow"},
	{"something", NeedsAttention, "needs attention"},
	{"a launch", []tracker.Kind{trigger.KindEffectFailed}, "fails"},
	{"a launch", []tracker.Kind{trigger.KindEffectReconcile}, "is unconfirmed"},
	{"a launch", []tracker.Kind{trigger.KindEffectHeld}, "needs approval"},
	{"a run", []tracker.Kind{trigger.KindRunSucceeded, trigger.KindRunFailed, trigger.KindRunLost}, "ends"},
	{"a run", []tracker.Kind{trigger.KindRunSucceeded}, "succeeds"},
	{"a run", []tracker.Kind{trigger.KindRunFailed}, "fails"},
	{"a run", []tracker.Kind{trigger.KindRunLost}, "is lost"},
	{"a run", []tracker.Kind{trigger.KindRunNeedsInput}, "needs input"},
	{"a bot", []tracker.Kind{trigger.KindBotPaused}, "is paused"},
	{"a problem", trigger.ProblemKinds(), "opens or clears"},
	{"a problem", []tracker.Kind{trigger.KindProblemOpened}, "opens"},
	{"a problem", []tracker.Kind{trigger.KindProblemCleared}, "clears"},
}

// ACard is the subject of the events of cards.
const ACard = "a card"

// NeedsAttention has the kinds of events that require action by a person.
var NeedsAttention = []tracker.Kind{
	trigger.KindEffectFailed, trigger.KindEffectReconcile, trigger.KindEffectHeld, trigger.KindRunFailed, trigger.KindRunLost, trigger.KindRunNeedsInput,
}
