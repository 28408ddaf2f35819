package trigger

import (
	"maps"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/text/exprtext"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

const (
	// featureRichExpressions is the fields and functions that richSyntax matches, and card.body in `when`.
	featureRichExpressions = "rich_expressions"
	// featureActionLists is create.assignees, and expressions that insert lists into an action's lists.
	featureActionLists = "action_lists"
)

// These patterns match the result of exprtext.Code.
var (
	richSyntax = lazyregexp.MustCompile(
		`(^|[^.\w])((card|event\.before)\)*\.(number|author)|actor\)*\.login|event\)*\.(at|command\)*\.line))\b` +
			`|\b(date|timestamp|duration|get[A-Z]\w+|matches|charAt|indexOf|lastIndexOf|lowerAscii|upperAscii|replace|split|substring|trim|format|quote|join|reverse)\(` +
			// Older versions reject these uses of a body as too expensive.
			`|(fold\(|\+)card\.body\b|\bcard\.body(\+|\.contains\(([^)]{10}|.*card\.body\.contains\())`)
	bodySyntax = lazyregexp.MustCompile(`(^|[^.\w])card\)*\.body\b`)
)

// expressionFeatures returns those of featureRichExpressions and featureActionLists that the subscription uses.
func (s *Subscription) expressionFeatures() (list []string) {
	texts := slices.AppendSeq(slices.Collect(maps.Values(s.Args)), maps.Values(s.Vars))
	lists := false
	for _, action := range s.Actions() {
		for field, text := range action.Texts() {
			texts = append(texts, *text)
			source, whole := exprtext.Whole(*text)
			insertsList := whole && strings.HasSuffix(field, "]") && exprtext.YieldsList(source)
			lists = lists || insertsList || strings.HasPrefix(field, "create.assignees")
		}
	}
	sources := []string{s.When}
	for _, text := range texts {
		sources = append(sources, exprtext.All(text)...)
	}
	rich := func(source string) bool { return richSyntax.MatchString(exprtext.Code(source)) }
	if slices.ContainsFunc(sources, rich) || bodySyntax.MatchString(exprtext.Code(s.When)) {
		list = append(list, featureRichExpressions)
	}
	if lists {
		list = append(list, featureActionLists)
	}
	return list
}
