package board

import (
	"cmp"
	"slices"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// botLabelsMax is how many changes a card keeps in BotLabels.
const botLabelsMax = 20

// trackBotLabels updates next.BotLabels. It follows TrackActivity. was and event may be nil.
func trackBotLabels(was, next *tracker.Card, event *tracker.BoardEvent) {
	if was != nil && isByOtherBot(next, event) {
		for _, label := range slices.Concat(was.Labels, next.Labels) {
			if had := was.HasLabel(label); had != next.HasLabel(label) {
				next.BotLabels = slices.DeleteFunc(next.BotLabels, func(l tracker.BotLabel) bool { return tracker.Fold(l.Label) == tracker.Fold(label) })
				next.BotLabels = append(next.BotLabels, tracker.BotLabel{Label: label, Removed: had, At: changedAt(event, next.UpdatedAt)})
			}
		}
		slices.SortStableFunc(next.BotLabels, func(a, b tracker.BotLabel) int { return a.At.Compare(b.At) })
	}
	next.BotLabels = slices.DeleteFunc(next.BotLabels, func(l tracker.BotLabel) bool { return !l.At.After(next.LastActive()) })
	next.BotLabels = next.BotLabels[max(0, len(next.BotLabels)-botLabelsMax):]
}

// changedAt returns the tracker's time of a change, or now if that is unknown. event may be nil.
func changedAt(event *tracker.BoardEvent, now time.Time) time.Time {
	if event == nil || event.FromApplication() { // an application's time is only for the storm guard
		return now
	}
	if at := cmp.Or(event.Entry.At, event.OccurredAt, now); at.Before(now) {
		return at.UTC().Truncate(time.Millisecond)
	}
	return now
}

// isByOtherBot reports whether a bot has made a change, other than by consuming a one-shot label.
func isByOtherBot(card *tracker.Card, event *tracker.BoardEvent) bool {
	if event == nil { // a label that only the snapshot in a bot's webhook shows has no event
		return card.External != nil
	}
	byLaunch := event.Actor.Via == "" && len(event.Cause.Chain) > 0
	return event.Actor.Kind == tracker.ActorBot && !byLaunch
}
