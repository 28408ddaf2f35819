package match

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/text/placeholder"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Limits of a bot's own request body.
const (
	// bodyTemplateMax is the longest template, in bytes of JSON.
	bodyTemplateMax = 32 << 10
	// bodyMax is the longest result. It allows the longest text of a card.
	bodyMax = 512 << 10
	// bodyDepthMax is how deep objects and lists may nest.
	bodyDepthMax = 20
)

// Launch is what a bot's own request body can refer to.
type Launch struct {
	Event *trigger.Event
	// Card is the card as it is now; nil if the event has none.
	Card *tracker.Card
	Args map[string]string
	// Key is the idempotency key, and ReportURL where the bot reports about its run.
	Key, ReportURL string
	// Conversation is trigger.Conversation as plain text.
	Conversation string
	// Message is the default wording of the launch. Only a bot that ReadsMessage needs it.
	Message string
	// Digest is zero unless the subscription has `digest`.
	Digest trigger.LaunchDigest
}

// bodyTemplate is a compiled template: a JSON value with a template for each text.
type bodyTemplate struct {
	value any
	// media is the type that the bot's headers give the body, if any.
	media string
}

// Bot has the compiled expressions of a bot. Safe for concurrent use.
type Bot struct {
	url   urlTemplate
	body  bodyTemplate
	judge trigger.Judge
	// answer has the expressions of judge.
	answer answerRule
	// The errors if this version can't compile what was stored.
	brokenURL, brokenBody, brokenAnswer error
}

// StoredBot compiles the expressions of a bot that was validated when it was saved.
func StoredBot(s *trigger.BotSpec) *Bot {
	url, found := compileURL(s)
	b := &Bot{url: url}
	if len(found) > 0 {
		b.brokenURL = &found[0]
	}
	if s.Body != "" {
		compiled, found := compileBody(s.Body, mediaType(s.Headers))
		if b.body = compiled; len(found) > 0 {
			b.brokenBody = &found[0]
		}
	}
	if s.Answer != (trigger.BotAnswer{}) {
		rule, found := compileAnswer(&s.Answer)
		b.answer = rule
		if b.judge = rule.judge; len(found) > 0 {
			b.brokenAnswer = &found[0]
		}
	}
	return b
}

// Body returns the request body that the bot's template makes of a launch. An error names the
// field; it is permanent.
func (b *Bot) Body(l *Launch) (string, error) {
	if b.brokenBody != nil {
		return "", b.brokenBody
	}
	return b.body.render(l)
}

// ReadsMessage reports whether the bot's body uses Launch.Message.
func (b *Bot) ReadsMessage() bool { return readsMessage(b.body.value) }

// readsMessage reports whether an expression in a compiled JSON value reads message.
func readsMessage(value any) bool {
	switch value := value.(type) {
	case typedValue:
		return value.x != nil && value.x.message
	case template:
		return slices.ContainsFunc(value, func(p templatePart) bool { return p.x != nil && p.x.message })
	case []any:
		return slices.ContainsFunc(value, readsMessage)
	case map[string]any:
		return slices.ContainsFunc(slices.Collect(maps.Values(value)), readsMessage)
	}
	return false
}

func compileBody(t trigger.Template, media string) (out bodyTemplate, found faults) {
	if len(t) > bodyTemplateMax {
		found.add("body", "must have at most %d bytes", bodyTemplateMax)
		return out, found
	}
	value, err := t.Decode()
	if err != nil {
		found.add("body", "must be JSON or a string")
		return out, found
	}
	if text, ok := value.(string); ok {
		first := strings.TrimSpace(text)
		if strings.HasPrefix(first, "{") && placeholder.UnquotedInJSON(first) {
			found.add("body", "must be a string or valid JSON: %s", placeholder.QuoteInJSON)
			return out, found
		}
		if first == "" || first[0] == '{' {
			found.add("body", "must be a string or valid JSON: write JSON without quotes around it")
		}
	}
	count := 0
	out.value = compileTexts(value, "body", 0, &count, &found)
	out.media = media
	switch _, isText := value.(string); {
	case isText:
	case media == mediaForm:
		checkForm(out.value, &found)
	case media == mediaMultipart:
		found.add("body", "can't be encoded as %s: use the Content-Type %s, or write the body as a string", mediaMultipart, mediaForm)
	}
	return out, found
}

// compileTexts replaces each text in a JSON value by its template.
func compileTexts(value any, path string, depth int, count *int, found *faults) any {
	if depth > bodyDepthMax {
		found.add(path, "must not have more than %d nested levels", bodyDepthMax)
		return nil
	}
	switch value := value.(type) {
	case string:
		if before, source, ok := cutTyped(value); ok && depth > 0 {
			typed, err := compileTyped(before, source, count)
			if err != nil {
				found.add(path, "%s", err.Error())
			}
			return typed
		}
		t, err := compileTemplate(envOfLaunch, value, count)
		if err != nil {
			found.add(path, "%s", err.Error())
		}
		return t
	case []any:
		for i := range value {
			value[i] = compileTexts(value[i], fmt.Sprintf("%s[%d]", path, i), depth+1, count, found)
		}
	case map[string]any:
		for _, name := range slices.Sorted(maps.Keys(value)) {
			value[name] = compileTexts(value[name], FieldPath(path, name), depth+1, count, found)
		}
	}
	return value
}

func (l *Launch) facts() *Facts {
	f := NewFacts(l.Event)
	f.launch, f.after.now = l, l.Card
	if l.Card == nil {
		f.after.now = &tracker.Card{}
	}
	return f
}

func (t *bodyTemplate) render(l *Launch) (string, error) {
	f := l.facts()
	if text, ok := t.value.(template); ok {
		return t.renderText(text, f)
	}
	room := bodyMax
	value, err := renderTexts(t.value, "body", f, &room)
	if err != nil {
		return "", err
	}
	text, err := trigger.EncodeJSON(value)
	if err == nil && t.media == mediaForm {
		return encodeForm(text)
	}
	if err == nil && len(text) > 2*bodyMax {
		err = fmt.Errorf("body: exceeds %d bytes", 2*bodyMax)
	}
	return text, err
}

// renderText renders a body that is one text. If that is a single expression, its value is the whole
// document, and is not escaped.
func (t *bodyTemplate) renderText(text template, f *Facts) (string, error) {
	escape := escaperFor(t.media)
	if len(text) == 3 && text[0].text == "" && text[2].text == "" {
		escape = nil
	}
	limit := bodyMax
	if escape != nil {
		limit = 2 * bodyMax // as for JSON
	}
	out, err := text.render(f, limit, escape)
	if err != nil {
		return "", fmt.Errorf("body: %w", err)
	}
	return out, nil
}

// renderTexts returns a copy of a compiled JSON value, with its templates evaluated. room is how
// many bytes they may still come to.
func renderTexts(value any, path string, f *Facts, room *int) (any, error) {
	switch value := value.(type) {
	case typedValue:
		v, err := value.x.value(f, &f.after)
		var native any
		if err == nil {
			native, err = nativeValue(v, room)
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
		return native, nil
	case template:
		text, err := value.render(f, *room, nil)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
		*room -= len(text)
		return text, nil
	case []any:
		out := make([]any, len(value))
		for i := range value {
			v, err := renderTexts(value[i], fmt.Sprintf("%s[%d]", path, i), f, room)
			if err != nil {
				return nil, err
			}
			out[i] = v
		}
		return out, nil
	case map[string]any:
		out := make(map[string]any, len(value))
		for _, name := range slices.Sorted(maps.Keys(value)) {
			v, err := renderTexts(value[name], FieldPath(path, name), f, room)
			if err != nil {
				return nil, err
			}
			out[name] = v
		}
		return out, nil
	}
	return value, nil
}

// errAnswer says that an expression can't be evaluated on an answer. It has nothing of the
// answer, which can contain secrets.
var errAnswer = errors.New("answer.accepted can't be evaluated on the response")

// answerRule is a compiled trigger.BotAnswer. The expressions that it lacks are nil.
type answerRule struct{ accepted, runID, runURL *expression }

func compileAnswer(a *trigger.BotAnswer) (r answerRule, found faults) {
	for _, x := range []struct {
		field, source, want string
		to                  **expression
		types               []string
	}{
		{"accepted", a.Accepted, "true or false", &r.accepted, []string{"bool"}},
		{"run_id", a.RunID, "a string or a number", &r.runID, []string{"string", "int", "double"}},
		{"run_url", a.RunURL, "a string", &r.runURL, []string{"string"}},
	} {
		if x.source == "" {
			continue
		}
		compiled, err := compileExpression(envOfAnswer, x.source, whenMaxBytes)
		switch {
		case err != nil:
			found.add("answer."+x.field, "%s", err.Error())
		case !slices.Contains(append(x.types, "dyn"), compiled.out.String()):
			found.add("answer."+x.field, "must be %s: it yields %s", x.want, compiled.out)
		default:
			*x.to = compiled
		}
	}
	return r, found
}

// Judge returns the function that reads the bot's answers as its spec says; nil if the spec says
// nothing.
func (b *Bot) Judge() (trigger.Judge, error) { return b.judge, b.brokenAnswer }

// judge implements trigger.Judge.
func (r *answerRule) judge(status int, body []byte) (accepted bool, run trigger.Launched, err error) {
	vars := map[string]any{"status": int64(status), "answer": answerValue(body)}
	accepted = true
	if r.accepted != nil {
		v, err := r.accepted.eval(vars)
		if err != nil {
			return false, run, errAnswer
		}
		is, ok := v.Value().(bool)
		if !ok {
			return false, run, errAnswer
		}
		accepted = is
	}
	text := func(x *expression) string {
		if x == nil {
			return ""
		}
		v, err := x.eval(vars)
		if err != nil {
			return ""
		}
		text, _ := valueText(v)
		return text
	}
	run.RunID, run.URL = text(r.runID), text(r.runURL)
	return accepted, run, nil
}

// answerValue returns what `answer` is in an expression: the JSON, or the text if it is none.
func answerValue(body []byte) any {
	var value any
	dec := json.NewDecoder(strings.NewReader(string(body)))
	dec.UseNumber()
	if !json.Valid(body) || dec.Decode(&value) != nil {
		return strings.TrimSpace(string(body))
	}
	return plainNumbers(value)
}

// plainNumbers replaces the numbers in a JSON value by those that CEL has.
func plainNumbers(value any) any {
	switch value := value.(type) {
	case json.Number:
		if n, err := value.Int64(); err == nil {
			return n
		}
		n, _ := value.Float64()
		return n
	case []any:
		for i := range value {
			value[i] = plainNumbers(value[i])
		}
	case map[string]any:
		for name := range value {
			value[name] = plainNumbers(value[name])
		}
	}
	return value
}

// BotFaults returns what is wrong with the expressions of a bot.
func BotFaults(b *trigger.Bot) (found []tracker.FieldError) {
	_, found = compileURL(&b.BotSpec)
	if b.Body != "" {
		_, wrong := compileBody(b.Body, mediaType(b.Headers))
		found = append(found, wrong...)
	}
	found = append(found, sharingFaults(&b.BotSpec)...)
	_, wrong := compileAnswer(&b.Answer)
	return append(found, wrong...)
}

// BotExpressionBytes is ExpressionBytes for a bot.
func BotExpressionBytes(b *trigger.Bot) (n int) {
	for _, text := range []string{b.Answer.Accepted, b.Answer.RunID, b.Answer.RunURL} {
		if text != "" && len(text) <= whenMaxBytes {
			n += len(text) + expressionBytes
		}
	}
	if k := strings.Count(string(b.Body), "${"); k > 0 && len(b.Body) <= bodyTemplateMax {
		n += len(b.Body) + k*expressionBytes
	}
	return n + urlExpressionBytes(b.URL)
}
