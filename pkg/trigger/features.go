package trigger

import (
	"fmt"
	"slices"

	"github.com/triggerd/triggerd/internal/cron"
	"github.com/triggerd/triggerd/internal/rule/ruletype"
)

// Features of subscriptions that older versions don't know. Without this list an
// older replica would ignore `when`, or send an expression's text to the bot.
const (
	featureWhen        = "when"
	featureExpressions = "expressions"
	featureEffects     = "effects"
	featureLimits      = "limits" // approve and max_per_card
	featureSchedule    = "schedule"
	featureCardInArgs  = "card_in_args" // card.name, card.body and card.url
	featureOutsiders   = "outsiders"
	featureActions     = "actions" // do and then
	featureVars        = "vars"
)

// featureComments is on.command, and its paths in pathFeatures.
const featureComments = "comments"

// featureRunDetail is run.detail in the texts of actions.
const featureRunDetail = "run_detail"

// FeatureGitHub is required by events and rows that older versions would take for something else:
// imported cards, notices, and what is written to GitHub.
const FeatureGitHub = "github"

// FeatureNotPlanned is required by the events and rows that HookColumns.NotPlanned affects. Older versions would
// reopen an issue whose card moves there, and take a blocker there for finished.
const FeatureNotPlanned = "not_planned"

// FeatureAttribution is required by the rows that post a comment without the line that names its trigger.
const FeatureAttribution = "attribution"

// featurePlanning is exprtext.PlanningPaths.
const featurePlanning = "planning"

// featureDigestTotal is total in the args of a digest.
const featureDigestTotal = "digest_total"

// featureFinished is card.finished.
const featureFinished = "finished"

// featureUndo is required by the events of an undo. Older versions would fire triggers for them.
const featureUndo = "undo"

// knownFeatures are the event and subscription features of this version.
var knownFeatures = map[string]bool{
	featureActionLists:     true,
	featureActions:         true,
	featureActivity:        true,
	FeatureAttribution:     true,
	featureAuthorName:      true,
	featureCardInArgs:      true,
	featureColumnName:      true,
	featureCommands:        true,
	featureComments:        true,
	featureCompact:         true,
	featureCreateDue:       true,
	featureDeclaredBoards:  true,
	featureDigestTotal:     true,
	featureDisplayNames:    true,
	featureDormant:         true,
	featureDue:             true,
	featureEffects:         true,
	FeatureEvents:          true,
	featureExpressions:     true,
	featureFeed:            true,
	featureFinished:        true,
	featureFromRun:         true,
	FeatureGitHub:          true,
	featureGlob:            true,
	featureIdle:            true,
	featureKeyedCards:      true,
	featureLeave:           true,
	featureLimits:          true,
	featureLinks:           true,
	FeatureLocks:           true,
	featureMemberProblems:  true,
	featureMembers:         true,
	featureMentions:        true,
	featureMonthDays:       true,
	featureNewIssue:        true,
	FeatureNotPlanned:      true,
	featureOrder:           true,
	featureOutsiders:       true,
	FeatureOwnPulls:        true,
	featurePayloads:        true,
	featurePlanning:        true,
	FeatureProblems:        true,
	featurePullLinked:      true,
	featurePulls:           true,
	featureReviewed:        true,
	featureRichExpressions: true,
	featureRounds:          true,
	featureRunDetail:       true,
	featureSchedule:        true,
	featureSweeps:          true,
	FeatureTrackers:        true,
	featureTrusted:         true,
	featureUndo:            true,
	featureUngroupedLabels: true,
	featureVars:            true,
	featureWaits:           true,
	featureWhen:            true,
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
		if !knownFeatures[f] {
			return &UnknownFeatureError{What: what, Feature: f}
		}
	}
	return nil
}

// features returns the features that the subscription uses. Those of a newer version
// stay, since a save keeps their fields.
func (s *Subscription) features() (list []string) {
	for _, f := range s.Requires {
		if !knownFeatures[f] {
			list = append(list, f)
		}
	}
	ofExpressions := s.expressionFeatures()
	// The order is part of the stored form.
	for _, f := range []struct {
		name    string
		byField bool
	}{
		{featureMembers, s.ByMember},
		{featureWhen, s.When != ""},
		{featureLimits, s.Approve || s.MaxPerCard != nil},
		{featureRounds, s.Rounds > 0},
		{featureSchedule, s.Type().Scheduled()},
		{featureIdle, s.Idle != ""},
		{featureSweeps, s.Sweeps() || s.Schedule.Sweep.Active()},
		{featureDue, s.SetsDue() || s.DueField() != ""},
		{featureMonthDays, cron.HasMonthDays(s.On.Schedule)},
		{featureWaits, s.Waits()},
		{featureOrder, s.Order != ""},
		{featureLeave, s.LeavePolicy() != LeaveKeep},
		{featureOutsiders, s.Outsiders != ""},
		{featureActions, s.Do != nil || !s.Then.IsZero()},
		{featureNewIssue, s.opensIssue()},
		{featureCreateDue, s.createsWithDue()},
		{featureMentions, s.mentionsAssignees()},
		{name: featureTrusted},
		{name: featureRunDetail},
		{featureVars, len(s.Vars) > 0},
		{featureExpressions, s.hasTemplateArgs()},
		{featureComments, s.Type() == ruletype.Command},
		{name: featureCardInArgs},
		{name: featureEffects},
		{name: featurePulls},
		{name: FeatureEvents},
		{name: FeatureProblems},
		{name: featureMemberProblems},
		{name: featureFromRun},
		{featurePayloads, s.PayloadField() != ""},
		{name: featurePlanning},
		{name: featureRichExpressions},
		{featureActionLists, s.hasActionLists()},
		{name: featureColumnName},
		{name: featureDisplayNames},
		{name: featureDigestTotal},
		{name: featureFinished},
		{FeatureOwnPulls, s.On.Cards != ""},
		{FeatureLocks, s.setsLock()},
		{name: featureGlob},
		{name: featureKeyedCards},
		{featureFeed, s.Feed},
		{featureCompact, s.Compact},
		{name: featureAuthorName},
		{name: featureUngroupedLabels},
	} {
		if f.byField || slices.Contains(ofExpressions, f.name) {
			list = append(list, f.name)
		}
	}
	for _, k := range s.On.Kinds {
		if f := InfoOf(k).TriggerFeature; f != "" && !slices.Contains(list, f) {
			list = append(list, f)
		}
	}
	return list
}
