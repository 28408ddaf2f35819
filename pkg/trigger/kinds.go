package trigger

import (
	"slices"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// Kinds of events that report a row: its launch failed, has an unknown outcome or waits for
// approval, or the bot's run has changed.
const (
	KindEffectFailed    tracker.Kind = "effect.failed"
	KindEffectReconcile tracker.Kind = "effect.reconcile"
	KindEffectHeld      tracker.Kind = "effect.held"
	KindRunSucceeded    tracker.Kind = "run.succeeded"
	KindRunFailed       tracker.Kind = "run.failed"
	KindRunLost         tracker.Kind = "run.lost"
	KindRunNeedsInput   tracker.Kind = "run.needs_input"
	// KindBotPaused events report that a bot was paused, because it accepted nothing for days, or its endpoint is gone.
	// They have no card.
	KindBotPaused tracker.Kind = "bot.paused"
)

// Kinds of events that fire one subscription alone (Event.Fires).
const (
	// KindScheduleDue events say that the subscription's schedule is due. Their At is the
	// time that the schedule names.
	KindScheduleDue tracker.Kind = "schedule.due"
	// KindSubscriptionRun events say that a person runs the subscription.
	KindSubscriptionRun tracker.Kind = "subscription.run"
)

// KindInfo describes a kind of event.
type KindInfo struct {
	Source Source
	// HasCard is set if every event of the kind has a card.
	HasCard bool
	// Selectable is set if on.kinds may name the kind.
	Selectable bool
	// OptIn is set if the kind does not fire triggers that name no kind.
	OptIn bool
	// Report is set if the event's payload is an EffectReport.
	Report bool
}

// eventKinds is the table of event kinds, in the order in which users see them.
var eventKinds = []struct {
	kinds []tracker.Kind
	info  KindInfo
}{
	{tracker.Kinds(), KindInfo{Source: SourceBoard, HasCard: true, Selectable: true}},
	{[]tracker.Kind{tracker.KindActivity}, KindInfo{Source: SourceBoard, HasCard: true, Selectable: true, OptIn: true}},
	{[]tracker.Kind{tracker.KindProjected, tracker.KindBlockersChanged, tracker.KindPlanningChanged}, KindInfo{Source: SourceBoard, HasCard: true}},
	{[]tracker.Kind{tracker.KindImported}, KindInfo{Source: SourceBoard, HasCard: true, OptIn: true}},
	{tracker.NoticeKinds(), KindInfo{Source: SourceCustom, HasCard: true, Selectable: true, OptIn: true}},
	{[]tracker.Kind{tracker.KindMerged}, KindInfo{Source: SourceBoard, HasCard: true, Selectable: true, OptIn: true}},
	{
		slices.DeleteFunc(tracker.PullKinds(), func(k tracker.Kind) bool { return k == tracker.KindReviewed || k == tracker.KindPullLinked }),
		KindInfo{Source: SourceBoard, HasCard: true, Selectable: true, OptIn: true},
	},
	{
		[]tracker.Kind{tracker.KindReviewed, tracker.KindPullLinked, tracker.KindPushed},
		KindInfo{Source: SourceBoard, HasCard: true, Selectable: true, OptIn: true},
	},
	{[]tracker.Kind{tracker.KindCommand}, KindInfo{Source: SourceBoard, HasCard: true, OptIn: true}},
	{[]tracker.Kind{tracker.KindLinksChanged, tracker.KindTouched}, KindInfo{Source: SourceBoard, HasCard: true, OptIn: true}},
	{
		[]tracker.Kind{KindEffectFailed, KindEffectReconcile, KindEffectHeld, KindRunSucceeded, KindRunFailed, KindRunLost, KindRunNeedsInput, KindBotPaused},
		KindInfo{Source: SourceCustom, Selectable: true, OptIn: true, Report: true},
	},
	{ProblemKinds(), KindInfo{Source: SourceCustom, Selectable: true, OptIn: true}},
	{[]tracker.Kind{KindTimerStarted}, KindInfo{Source: SourceCustom, HasCard: true, OptIn: true}},
	{[]tracker.Kind{KindScheduleDue, KindSubscriptionRun}, KindInfo{Source: SourceCustom, OptIn: true}},
	{[]tracker.Kind{KindRunAll}, KindInfo{Source: SourceCustom, HasCard: true, OptIn: true}},
	{[]tracker.Kind{KindDelivery}, KindInfo{Source: SourceCustom, OptIn: true}},
}

// InfoOf describes a kind of event. A kind that is neither triggerd's nor a custom one has only a source.
func InfoOf(k tracker.Kind) KindInfo {
	for i := range eventKinds {
		if slices.Contains(eventKinds[i].kinds, k) {
			return eventKinds[i].info
		}
	}
	if IsCustomKind(k) {
		return KindInfo{Source: SourceExternal, Selectable: true}
	}
	return KindInfo{Source: SourceCustom}
}

// KindsWhere lists the kinds of events that meet a condition.
func KindsWhere(meets func(KindInfo) bool) (kinds []tracker.Kind) {
	for _, row := range eventKinds {
		if meets(row.info) {
			kinds = append(kinds, row.kinds...)
		}
	}
	return kinds
}

// EffectKinds lists the kinds of events that report a row, its run or its bot.
func EffectKinds() []tracker.Kind { return KindsWhere(func(i KindInfo) bool { return i.Report }) }

// IsEffectEvent reports whether events of the kind are among EffectKinds.
func IsEffectEvent(k tracker.Kind) bool { return InfoOf(k).Report }

// SourceOf returns the source of the events of a kind.
func SourceOf(k tracker.Kind) Source { return InfoOf(k).Source }

// HasCard reports whether all events of the kind have a card.
func HasCard(k tracker.Kind) bool { return InfoOf(k).HasCard }
