package match

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"

	"github.com/triggerd/triggerd/internal/text/exprtext"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Limits of args that hold expressions.
const (
	// templateExprsMax is the maximum number of expressions in one subscription.
	templateExprsMax = 100
	// templateValueMax and templateTotalMax limit the result in bytes: of one value,
	// and of all values of a launch.
	templateValueMax = 16 << 10
	templateTotalMax = 256 << 10
)

// template is a text that contains expressions.
type template []templatePart

// templatePart is a text, or an expression.
type templatePart struct {
	text string
	x    *expression
	// mentions is set if the expression followed an @, and yields a list of people.
	mentions bool
}

// compileArgs compiles the args or vars that have expressions. It returns all errors.
func compileArgs(field string, args map[string]string, zone string, digest bool) (map[string]template, []tracker.FieldError) {
	env := envOfArgs
	if digest {
		env = envOfDigestArgs
	}
	var found faults
	count := 0
	out := make(map[string]template)
	for _, name := range slices.Sorted(maps.Keys(args)) {
		if len(args[name]) > argMaxBytes {
			found.add(FieldPath(field, name), "must have at most %d bytes", argMaxBytes)
			continue
		}
		if !strings.Contains(args[name], "${") {
			continue
		}
		t, err := compileText(envInZone(env, zone, args[name]), args[name], &count, true)
		if err != nil {
			found.add(FieldPath(field, name), "%s", err.Error())
			continue
		}
		out[name] = t
	}
	return out, found
}

// compileTemplate compiles one value. ${ begins an expression; $${ stands for the text
// "${". count is the number of expressions up to here.
func compileTemplate(env func() (*cel.Env, error), value string, count *int) (template, *exprError) {
	return compileText(env, value, count, false)
}

// compileText is compileTemplate for a text that may have @${card.assignees}.
func compileText(env func() (*cel.Env, error), value string, count *int, mayMention bool) (template, *exprError) {
	var t template
	var text strings.Builder
	for pos := 0; ; {
		i := strings.Index(value[pos:], "${")
		if i < 0 {
			text.WriteString(value[pos:])
			break
		}
		at := pos + i
		if i > 0 && value[at-1] == '$' {
			text.WriteString(value[pos:at-1] + "${")
			pos = at + 2
			continue
		}
		text.WriteString(value[pos:at])
		end := exprtext.End(value, at+2)
		if end < 0 {
			return nil, (&exprError{line: 1, column: 1, message: "${ has no closing }; write $${ for a literal ${"}).after(value[:at])
		}
		x, err := compileCounted(env, value[at+2:end], count)
		if err != nil {
			return nil, err.after(value[:at+2])
		}
		before := text.String()
		listsPeople := x.out.IsExactType(cel.ListType(cel.StringType)) && exprtext.ListsAssignees(value[at+2:end])
		mentions := mayMention && listsPeople && strings.HasSuffix(before, "@")
		if mentions {
			before = strings.TrimSuffix(before, "@")
		} else if !x.yields(x.out) {
			message := fmt.Sprintf("must yield a string, a number, true or false, not %s", x.out)
			if x.out.Kind() == types.ListKind {
				message += `: add .join(", ")`
			}
			return nil, (&exprError{line: 1, column: 1, message: message}).after(value[:at+2])
		}
		t = append(t, templatePart{text: before}, templatePart{x: x, mentions: mentions})
		text.Reset()
		pos = end + 1
	}
	return append(t, templatePart{text: text.String()}), nil
}

// compileCounted compiles one expression of a template, and adds it to count.
func compileCounted(env func() (*cel.Env, error), source string, count *int) (*expression, *exprError) {
	if *count++; *count > templateExprsMax {
		return nil, &exprError{message: fmt.Sprintf("at most %d expressions in all strings", templateExprsMax)}
	}
	if strings.HasPrefix(strings.TrimSpace(source), "json(") {
		return nil, &exprError{line: 1, column: 1, message: "${json(…)} must be a whole value in a bot's JSON body"}
	}
	return compileExpression(env, source, argMaxBytes)
}

// readsBody reports whether the template uses card.body.
func (t template) readsBody() bool {
	return slices.ContainsFunc(t, func(p templatePart) bool { return p.x != nil && p.x.body })
}

// after corrects the position of an error for the text before the expression.
func (e *exprError) after(before string) *exprError {
	if e.line == 0 {
		return e
	}
	lines := strings.Count(before, "\n")
	if e.line == 1 {
		e.column += len([]rune(before[strings.LastIndexByte(before, '\n')+1:]))
	}
	e.line += lines
	return e
}

// Args is LaunchArgs without the card: card.name, card.body and card.url are empty.
func (m *Matcher) Args(e *trigger.Event) (map[string]string, error) { return m.LaunchArgs(e, nil) }

// LaunchArgs returns the subscription's args for an event, with the expressions in ${…} evaluated.
// card is the event's card as it is now, or nil. It supplies what events don't hold (ADR 1); all
// other fields are the event's. An error names the field; it is permanent.
func (m *Matcher) LaunchArgs(e *trigger.Event, card *tracker.Card) (map[string]string, error) {
	return m.ArgsFor(&Launch{Event: e, Card: card})
}

// ArgsFor is LaunchArgs for a launch that may be a digest. It reads the launch's Event, Card and Digest.
func (m *Matcher) ArgsFor(l *Launch) (map[string]string, error) {
	return renderArgs("args", m.sub.Args, m.args, l)
}

// LaunchVars is LaunchArgs for the subscription's vars.
func (m *Matcher) LaunchVars(e *trigger.Event, card *tracker.Card) (map[string]string, error) {
	if len(m.sub.Vars) == 0 {
		return map[string]string{}, nil
	}
	return renderArgs("vars", m.sub.Vars, m.vars, &Launch{Event: e, Card: card})
}

// argFacts returns what the expressions in args read. The card's title is that of the event.
func (l *Launch) argFacts() *Facts {
	f := NewFacts(l.Event)
	var now tracker.Card
	if l.Card != nil {
		now = *l.Card
	}
	now.Title = f.after.s.Title
	f.after.now = &now
	f.launch = l
	return f
}

func renderArgs(field string, args map[string]string, compile func() (map[string]template, error), l *Launch) (map[string]string, error) {
	templates, err := compile()
	if err != nil {
		return nil, err
	}
	f := l.argFacts()
	now := f.after.now
	total, totalMax := 0, templateTotalMax
	out := make(map[string]string, len(args))
	maps.Copy(out, args)
	for _, name := range slices.Sorted(maps.Keys(templates)) {
		valueMax := templateValueMax
		if templates[name].readsBody() { // the longest body fits, once
			valueMax += len(now.Body)
			totalMax = templateTotalMax + len(now.Body)
		}
		if slices.ContainsFunc(templates[name], func(p templatePart) bool { return p.x != nil && p.x.data }) {
			valueMax += len(l.Event.Data)
		}
		text, err := templates[name].render(f, valueMax, nil)
		if err != nil {
			return nil, fmt.Errorf("%s.%s: %w", field, name, err)
		}
		if total += len(text); total > totalMax {
			return nil, fmt.Errorf("%s.%s: all %s together exceed %d bytes", field, name, field, totalMax)
		}
		out[name] = text
	}
	return out, nil
}

// render returns the text, which has at most limit bytes. escape, if set, is applied to the value of
// each expression.
func (t template) render(f *Facts, limit int, escape func(string) string) (string, error) {
	var out strings.Builder
	for _, p := range t {
		text := p.text
		if p.x != nil {
			v, err := p.x.value(f, &f.after)
			if err != nil {
				return "", err
			}
			if p.mentions && f.forPeople {
				v = f.after.asText(mentioned(v, f.after.names()))
			}
			if text, err = p.format(v, escape); err != nil {
				return "", err
			}
		}
		if out.Len()+len(text) > limit {
			return "", fmt.Errorf("exceeds %d bytes", limit)
		}
		out.WriteString(text)
	}
	return out.String(), nil
}

func valueText(v ref.Val) (string, error) {
	switch v := v.(type) {
	case types.String:
		return string(v), nil
	case types.Int:
		return strconv.FormatInt(int64(v), 10), nil
	case types.Uint:
		return strconv.FormatUint(uint64(v), 10), nil
	case types.Timestamp:
		return v.UTC().Format(time.RFC3339Nano), nil
	case types.Null:
		return "", nil
	case types.Double:
		return strconv.FormatFloat(float64(v), 'g', -1, 64), nil
	case types.Bool:
		return strconv.FormatBool(bool(v)), nil
	}
	if raw, ok := verbatim(v); ok {
		return string(raw), nil
	}
	return "", errOtherType
}
