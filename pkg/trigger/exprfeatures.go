package trigger

import (
	"maps"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/text/exprtext"
)

const (
	// featureRichExpressions is its paths in pathFeatures, and what isRich finds.
	featureRichExpressions = "rich_expressions"
	// featureActionLists is create.assignees, and expressions that insert lists into an action's lists.
	featureActionLists = "action_lists"
)

// pathFeatures says which feature a subscription requires if an expression in a section reads one of the paths.
var pathFeatures = []struct {
	feature string
	in      section
	paths   []exprtext.Path
}{
	{featureRunDetail, inActions, []exprtext.Path{"run.detail"}},
	{featureTrusted, anywhere, []exprtext.Path{"actor.trusted"}},
	{featureComments, inWhen | inArgs, []exprtext.Path{"event.comment", "event.command", "event.effect.url", "event.effect.text"}},
	{featureCardInArgs, inArgs, []exprtext.Path{"card.name", "card.body", "card.url"}},
	{featureColumnName, inArgs | inActions, []exprtext.Path{"card.column_name"}},
	{featureDisplayNames, inArgs | inActions, exprtext.DisplayNamePaths},
	{featureAuthorName, inArgs | inActions, []exprtext.Path{"card.author_name"}},
	{featureUngroupedLabels, inArgs | inActions, []exprtext.Path{"card.ungrouped_labels"}},
	{featureDigestTotal, inArgs, []exprtext.Path{"total"}},
	{featureEffects, inWhen | inArgs, []exprtext.Path{"event.effect"}},
	{featurePulls, anywhere, []exprtext.Path{"card.open_pull_requests", "event.before.open_pull_requests"}},
	{featurePlanning, anywhere, exprtext.PlanningPaths},
	{FeatureOwnPulls, anywhere, exprtext.PullPaths},
	{FeatureLocks, anywhere, exprtext.LockPaths},
	{featureKeyedCards, anywhere, []exprtext.Path{"card.key", "event.before.key"}},
	{FeatureEvents, anywhere, []exprtext.Path{"event.data", "event.card"}},
	{FeatureProblems, anywhere, []exprtext.Path{"event.problem"}},
	{featureMemberProblems, anywhere, []exprtext.Path{"event.problem.by_member"}},
	{featureFinished, inWhen, []exprtext.Path{"card.finished"}},
	{featureFromRun, anywhere, []exprtext.Path{"event.notice.from_run"}},
	{featureRichExpressions, inWhen, []exprtext.Path{"card.body"}},
	{featureRichExpressions, anywhere, []exprtext.Path{
		"card.number", "card.author", "event.before.number", "event.before.author", "actor.login", "event.at", "event.command.line",
	}},
}

// expressionFeatures returns the features that the subscription's expressions require, possibly several times.
func (s *SubscriptionSpec) expressionFeatures() (list []string) {
	for field, source := range s.Expressions() {
		reads := exprtext.Scan(source).Reads()
		for _, row := range pathFeatures {
			if row.in&sectionOf(field) != 0 && reads.Any(row.paths...) {
				list = append(list, row.feature)
			}
		}
		if slices.Contains(reads.Functions, "glob") {
			list = append(list, featureGlob)
		}
		if isRich(reads) {
			list = append(list, featureRichExpressions)
		}
	}
	return list
}

var richFunctions = []string{
	"date", "timestamp", "duration", "matches", "charAt", "indexOf", "lastIndexOf", "lowerAscii", "upperAscii", "replace", "split",
	"substring", "trim", "format", "quote", "join", "reverse",
}

// cheapSearchBytes is the longest argument, with its quotation marks, for which all versions search a card's body.
const cheapSearchBytes = 9

// isRich reports whether an expression calls a function that older versions lack, or processes a card's body in a
// way that they reject as too expensive.
func isRich(reads exprtext.Reads) bool {
	searches := 0
	for _, use := range reads.Uses {
		switch {
		case use.Path != "card.body":
		case use.Call == "fold", use.Left == "+", use.Right == "+":
			return true
		case use.Call == "contains" && use.Arguments != nil:
			searches++
			if searches > 1 || len(use.Arguments.String()) > cheapSearchBytes {
				return true
			}
		}
	}
	return slices.ContainsFunc(reads.Functions, func(name string) bool {
		readsTime := strings.HasPrefix(name, "get") // such as getHours
		return readsTime || slices.Contains(richFunctions, name)
	})
}

// hasActionLists reports whether the subscription requires featureActionLists.
func (s *SubscriptionSpec) hasActionLists() bool {
	for _, action := range s.Actions() {
		for field, text := range action.Texts() {
			source, whole := exprtext.Whole(*text)
			insertsList := whole && strings.HasSuffix(field, "]") && exprtext.Scan(source).YieldsList()
			if insertsList || strings.HasPrefix(field, "create.assignees") {
				return true
			}
		}
	}
	return false
}

// hasTemplateArgs reports whether an arg or a var has an expression, or the escape $${.
func (s *SubscriptionSpec) hasTemplateArgs() bool {
	texts := slices.AppendSeq(slices.Collect(maps.Values(s.Args)), maps.Values(s.Vars))
	return slices.ContainsFunc(texts, func(text string) bool { return strings.Contains(text, "${") })
}
