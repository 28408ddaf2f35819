package trigger

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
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

// featureComments is on.command, and the fields of expressions that readsComments matches.
const featureComments = "comments"

var readsComments = lazyregexp.MustCompile(`\bevent[\s)]*\.\s*(comment|command|effect[\s)]*\.\s*(url|text))\b`)

// featureRunDetail is run.detail in the texts of actions.
const featureRunDetail = "run_detail"

var readsRunDetail = lazyregexp.MustCompile(`(?s)\$\{.*\brun[\s)]*\.\s*detail\b`)

// FeatureGitHub is required by events and rows that older versions would take for something else:
// imported cards, notices, and what is written to GitHub.
const FeatureGitHub = "github"

// knownFeatures are the event and subscription features of this version.
var knownFeatures = map[string]bool{
	featureActionLists:     true,
	featureActions:         true,
	featureCardInArgs:      true,
	featureCommands:        true,
	featureComments:        true,
	featureDue:             true,
	featureEffects:         true,
	FeatureEvents:          true,
	featureExpressions:     true,
	featureFromRun:         true,
	FeatureGitHub:          true,
	featureIdle:            true,
	featureLeave:           true,
	featureLimits:          true,
	featureLinks:           true,
	featureMonthDays:       true,
	featureNewIssue:        true,
	featureOrder:           true,
	featureOutsiders:       true,
	featurePayloads:        true,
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

// cardInArgs matches an arg that names one of the fields of featureCardInArgs after a ${.
var cardInArgs = lazyregexp.MustCompile(`(?s)(^|[^$])\$\{.*\bcard[\s)]*\.\s*(name|body|url)\b`)

// features returns the features that the subscription uses. Those of a newer version
// stay, since a save keeps their fields.
func (s *Subscription) features() (list []string) {
	for _, f := range s.Requires {
		if !knownFeatures[f] {
			list = append(list, f)
		}
	}
	if s.When != "" {
		list = append(list, featureWhen)
	}
	if s.Approve || s.MaxPerCard != nil {
		list = append(list, featureLimits)
	}
	if s.Rounds > 0 {
		list = append(list, featureRounds)
	}
	if s.On.Schedule != "" {
		list = append(list, featureSchedule)
	}
	if s.Idle != "" {
		list = append(list, featureIdle)
	}
	if s.Sweeps() || s.Schedule.Sweep.Active() {
		list = append(list, featureSweeps)
	}
	list = append(list, s.dateFeatures()...)
	if s.Waits() {
		list = append(list, featureWaits)
	}
	if s.Order != "" {
		list = append(list, featureOrder)
	}
	if s.LeavePolicy() != LeaveKeep {
		list = append(list, featureLeave)
	}
	if s.Outsiders != "" {
		list = append(list, featureOutsiders)
	}
	if s.Do != nil || !s.Then.IsZero() {
		list = append(list, featureActions)
	}
	if s.opensIssue() {
		list = append(list, featureNewIssue)
	}
	if s.readsRunDetail() {
		list = append(list, featureRunDetail)
	}
	if len(s.Vars) > 0 {
		list = append(list, featureVars)
	}
	texts := slices.AppendSeq(slices.Collect(maps.Values(s.Args)), maps.Values(s.Vars))
	expression := func(text string) bool { return strings.Contains(text, "${") }
	if slices.ContainsFunc(texts, expression) {
		list = append(list, featureExpressions)
	}
	usesComments := func(text string) bool { return expression(text) && readsComments.MatchString(text) }
	if s.On.Command != "" || readsComments.MatchString(s.When) || slices.ContainsFunc(texts, usesComments) {
		list = append(list, featureComments)
	}
	if slices.ContainsFunc(texts, cardInArgs.MatchString) {
		list = append(list, featureCardInArgs)
	}
	// Any text with the word "effect" counts as a use. A false positive does no harm: it
	// only makes replicas of older versions leave the subscription to others.
	usesEffect := func(text string) bool { return expression(text) && strings.Contains(text, "effect") }
	if strings.Contains(s.When, "effect") || slices.ContainsFunc(texts, usesEffect) {
		list = append(list, featureEffects)
	}
	if s.readsOpenPulls(texts) {
		list = append(list, featurePulls)
	}
	if s.fieldReading(customFields) != "" {
		list = append(list, FeatureEvents)
	}
	if s.fieldReading(problemField) != "" {
		list = append(list, FeatureProblems)
	}
	if s.fieldReading(fromRunField) != "" {
		list = append(list, featureFromRun)
	}
	if s.PayloadField() != "" {
		list = append(list, featurePayloads)
	}
	list = append(list, s.expressionFeatures()...)
	for _, k := range s.On.Kinds {
		if f := InfoOf(k).TriggerFeature; f != "" && !slices.Contains(list, f) {
			list = append(list, f)
		}
	}
	return list
}

// readsRunDetail reports whether a text of one of the subscription's actions uses run.detail.
func (s *Subscription) readsRunDetail() bool {
	for _, action := range s.Actions() {
		for _, text := range action.Texts() {
			if readsRunDetail.MatchString(*text) {
				return true
			}
		}
	}
	return false
}
