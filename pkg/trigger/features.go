package trigger

import (
	"fmt"
	"slices"

	"github.com/triggerd/triggerd/internal/text/exprtext"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// This file keeps a replica from the events and subscriptions that need a later release (ADR 12).

// writtenFeatures are the features that this version writes to `requires`. Add one for whatever the previous release would
// misread. It knows these four, which are written because code reads them instead of scanning expressions.
var writtenFeatures = []string{featureColumnName, FeatureLocks, FeatureProblems, featureWaits}

// storedFeatures are those that only earlier releases wrote. Stored triggers, events and rows still have them.
var storedFeatures = []string{
	"action_lists", "actions", "activity", "actor_trusted", "attribution", "author_name", "card_in_args", "commands", "comments",
	"compact_feed", "create_due", "declared_boards", "digest_total", "display_names", "dormant", "due", "effects", "events", "expressions",
	"feed", "finished", "from_run", "github", "glob", "idle", "keyed_cards", "limits", "links", "member_problems", "members", "mentions",
	"month_days", "new_issue", "not_planned", "on_leave", "order", "outsiders", "own_pulls", "payloads", "planning", "pull_linked",
	"pull_requests", "reviewed", "rich_expressions", "rounds", "run_detail", "schedule", "sweeps", "trackers", "undo", "ungrouped_labels",
	"vars", "when",
}

func isKnownFeature(name string) bool {
	return slices.Contains(writtenFeatures, name) || slices.Contains(storedFeatures, name)
}

// UnknownFeatureError says that an event or a subscription needs a newer version.
// The replica then leaves the tenant to others; the event does not count as failed.
type UnknownFeatureError struct{ What, Feature string }

func (e *UnknownFeatureError) Error() string {
	return fmt.Sprintf("%s requires the feature %q, which this version does not support", e.What, e.Feature)
}

// CheckFeatures returns an *UnknownFeatureError if this version lacks one of the
// features. what names the thing that requires them.
func CheckFeatures(what string, requires []string) error {
	for _, f := range requires {
		if !isKnownFeature(f) {
			return &UnknownFeatureError{What: what, Feature: f}
		}
	}
	return nil
}

// features returns the features that the subscription uses. Those of a newer version
// stay, since a save keeps their fields.
func (s *Subscription) features() (list []string) {
	for _, f := range s.Requires {
		if !isKnownFeature(f) {
			list = append(list, f)
		}
	}
	if s.Waits() {
		list = append(list, featureWaits)
	}
	if s.readsIn(anywhere, "event.problem") || slices.ContainsFunc(s.On.Kinds, isProblemKind) {
		list = append(list, FeatureProblems)
	}
	if s.readsIn(inArgs|inActions, "card.column_name") {
		list = append(list, featureColumnName)
	}
	if s.setsLock() || s.readsIn(anywhere, exprtext.LockPaths...) {
		list = append(list, FeatureLocks)
	}
	return list
}

func isProblemKind(kind tracker.Kind) bool { return slices.Contains(ProblemKinds(), kind) }

// readsIn reports whether an expression in some sections of the subscription reads one of the paths.
func (s *SubscriptionSpec) readsIn(in section, paths ...exprtext.Path) bool {
	for field, source := range s.Expressions() {
		if in&sectionOf(field) != 0 && exprtext.ReadsAny(source, paths...) {
			return true
		}
	}
	return false
}
