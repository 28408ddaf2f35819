package match

import (
	"fmt"

	"cel.dev/cel-go/cel"

	"github.com/triggerd/triggerd/internal/text/placeholder"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// envOfURL has the variables of a body, except for the conversation.
var envOfURL = exprEnv(map[string]*cel.Type{
	"card": launchedCardType, "event": eventType, "actor": actorType,
	"args": cel.MapType(cel.StringType, cel.StringType), "key": cel.StringType, "report_url": cel.StringType,
})

// urlTemplate is a bot's URL with its compiled expressions.
type urlTemplate struct {
	url         placeholder.URL
	expressions []urlExpression
}

type urlExpression struct {
	source string
	text   template
}

// compileURL compiles the expressions in an HTTP bot's URL. botcheck.Check reports all its other faults.
func compileURL(s *trigger.BotSpec) (out urlTemplate, found faults) {
	if s.KindOf() != trigger.BotHTTP {
		return out, nil
	}
	out.url, _ = placeholder.ParseURL(s.URL)
	count := 0
	for i, source := range placeholder.InURL(s.URL) {
		text, err := compileTemplate(envOfURL, "${"+source+"}", &count)
		if err != nil {
			found.add("url", "has an error in expression %d: %s", i+1, err.message)
			return out, found
		}
		out.expressions = append(out.expressions, urlExpression{source, text})
	}
	return out, nil
}

// URLValues returns the values of the expressions in the bot's URL. It evaluates only those that earlier lacks.
// An error names the field; it is permanent.
func (b *Bot) URLValues(l *Launch, earlier trigger.URLValues) (values trigger.URLValues, err error) {
	if b.brokenURL != nil || len(b.url.expressions) == 0 {
		return nil, b.brokenURL
	}
	known := earlier.ByExpression()
	f := l.facts()
	for _, x := range b.url.expressions {
		if _, ok := known[x.source]; !ok {
			if known[x.source], err = x.text.render(f, bodyMax, nil); err != nil {
				return nil, fmt.Errorf("url: ${%s}: %w", x.source, err)
			}
		}
		values = append(values, trigger.URLValue{Expression: x.source, Value: known[x.source]})
	}
	if _, err := b.url.url.Fill(known, "secret"); err != nil {
		return nil, fmt.Errorf("url: %w", err)
	}
	return values, nil
}

// urlExpressionBytes is ExpressionBytes for a bot's URL.
func urlExpressionBytes(url string) (n int) {
	for _, source := range placeholder.InURL(url) {
		n += len(source) + expressionBytes
	}
	return n
}
