package match

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/traits"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

var envOfHooks = exprEnv(map[string]*cel.Type{"data": cel.DynType, "headers": cel.MapType(cel.StringType, cel.StringType)})

// HookEvent has the compiled expressions of a trigger.HookEvent.
type HookEvent struct {
	each, when     *expression
	id, kind, card template
}

// CompileHookEvent compiles the expressions of a hook, and returns all their errors.
func CompileHookEvent(spec *trigger.HookEvent) (*HookEvent, []tracker.FieldError) {
	var found faults
	count := 0
	compile := func(field, text string) template {
		if text == "" {
			return nil
		}
		t, err := compileTemplate(envOfHooks, text, &count)
		if err != nil {
			found.add(field, "%s", err.Error())
		}
		return t
	}
	h := &HookEvent{id: compile("event.id", spec.ID), kind: compile("event.kind", spec.Kind), card: compile("event.card", spec.Card)}
	if kind := tracker.Kind(spec.Kind); kind != "" && !HasExpression(spec.Kind) && !trigger.IsCustomKind(kind) {
		found.add("event.kind", "%s", trigger.CustomKindRule(kind))
	}
	if spec.ID != "" && !HasExpression(spec.ID) {
		found.add("event.id", "must have an expression, such as ${data.id}: otherwise all events have the same id")
	}
	if spec.Each != "" {
		var err *exprError
		switch h.each, err = compileExpression(envOfHooks, spec.Each, whenMaxBytes); {
		case err != nil:
			found.add("event.each", "%s", err.Error())
		case h.each.out.Kind() != types.ListKind && !h.each.out.IsExactType(cel.DynType):
			found.add("event.each", "must be a list: it yields %s", h.each.out)
		}
	}
	if spec.When != "" {
		var err *exprError
		switch h.when, err = compileExpression(envOfHooks, spec.When, whenMaxBytes); {
		case err != nil:
			found.add("event.when", "%s", err.Error())
		case !h.when.out.IsExactType(cel.BoolType) && !h.when.out.IsExactType(cel.DynType):
			found.add("event.when", "must be true or false: it yields %s", h.when.out)
		}
	}
	return h, found
}

// Items returns the JSON of each item of the list that `each` yields for a request's body; nil for an item
// that is no object. The hook must have `each`.
func (h *HookEvent) Items(body []byte, headers map[string]string) (items []json.RawMessage, err error) {
	f := NewFacts(&trigger.Event{Data: body})
	f.headers = headers
	v, err := h.each.value(f, &f.after)
	if err != nil {
		return nil, fmt.Errorf("event.each: %w", err)
	}
	list, ok := v.(traits.Lister)
	if !ok {
		return nil, errors.New("event.each: did not yield a list")
	}
	for next := list.Iterator(); next.HasNext() == types.True; {
		var raw json.RawMessage
		if object, ok := next.Next().(*jsonObject); ok {
			raw = object.raw
		}
		items = append(items, raw)
	}
	return items, nil
}

// Fill sets the fields of an event for which the hook has a template. It returns false, and sets none,
// if `when` does not hold. The keys of headers are in lower case.
func (h *HookEvent) Fill(e *trigger.CustomEvent, headers map[string]string) (bool, error) {
	f := NewFacts(&trigger.Event{Data: e.Data})
	f.headers = headers
	if h.when != nil {
		switch v, err := h.when.value(f, &f.after); {
		case err != nil:
			return false, fmt.Errorf("event.when: %w", err)
		case v == types.False:
			return false, nil
		case v != types.True:
			return false, errors.New("event.when: did not yield true or false")
		}
	}
	for _, field := range []struct {
		name string
		t    template
		to   *string
	}{{"id", h.id, &e.ID}, {"kind", h.kind, (*string)(&e.Kind)}, {"card", h.card, &e.Card}} {
		if field.t == nil {
			continue
		}
		text, err := field.t.render(f, templateValueMax, nil)
		if err != nil {
			return false, fmt.Errorf("event.%s: %w", field.name, err)
		}
		*field.to = strings.TrimSpace(text)
	}
	return true, nil
}
