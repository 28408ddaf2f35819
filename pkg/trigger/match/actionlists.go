package match

import (
	"fmt"
	"slices"
	"strings"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/common/types/traits"

	"github.com/triggerd/triggerd/internal/text/exprtext"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// insertsItems reports whether a text of an action is an entry of a list, and exactly one expression.
func insertsItems(field, text string) bool {
	_, whole := exprtext.Whole(text)
	return whole && strings.HasSuffix(field, "]")
}

// compileActionText is compileTemplate for a text of an action. An entry that insertsItems may also yield a list.
func compileActionText(env func() (*cel.Env, error), field, text string, count *int) (template, *exprError) {
	if !insertsItems(field, text) {
		return compileText(env, text, count, !strings.HasSuffix(field, "]"))
	}
	source, _ := exprtext.Whole(text)
	indent, _, _ := strings.Cut(text, "${")
	x, err := compileCounted(env, source, count)
	if err != nil {
		return nil, err.after(indent + "${")
	}
	item := x.out
	if item.Kind() == types.ListKind {
		item = item.Parameters()[0]
	}
	if !x.yields(item) && !x.out.IsExactType(cel.ListType(cel.DynType)) {
		return nil, (&exprError{line: 1, column: 1, message: fmt.Sprintf("must yield a string, a number, true or false, or a list of these, not %s", x.out)}).after(indent + "${")
	}
	return template{{}, {x: x}, {}}, nil
}

// items evaluates an entry that insertsItems. A value that is no list is one item, unless it mentions several people.
func (t template) items(f *Facts, people bool) (items []string, err error) {
	v, err := t[1].x.value(f, &f.after)
	if err != nil {
		return nil, err
	}
	list, ok := v.(traits.Lister)
	if !ok {
		list = types.NewRefValList(types.DefaultTypeAdapter, []ref.Val{v})
	}
	if text, ok := v.(types.String); ok && people {
		list = types.NewStringList(types.DefaultTypeAdapter, nextMention.Split(string(text), -1))
	}
	for it := list.Iterator(); it.HasNext() == types.True; {
		text, err := valueText(it.Next())
		if err != nil {
			return nil, err
		}
		text = oneLine(strings.TrimSpace(tracker.ClipWithin(redact.Controls(text), tracker.LabelMaxBytes)))
		if text == "" || slices.Contains(items, text) {
			continue
		}
		if len(items) == subscriptionListMax {
			return nil, fmt.Errorf("yields more than %d items", subscriptionListMax)
		}
		items = append(items, text)
	}
	return items, nil
}

// listsPeople reports whether a field of an action is an entry of a list of people.
func listsPeople(field string) bool {
	name, _, _ := strings.Cut(field, "[")
	return slices.Contains([]string{"assign", "unassign", "create.assignees"}, name)
}

// nextMention matches the start of a further mention. A space alone separates nothing, because names can contain spaces.
var nextMention = lazyregexp.MustCompile(`[\s,;]+(?:and\s+)?@`)

// spliceLists replaces entries of the action's lists by their items, and removes empty entries.
func spliceLists(a *trigger.CardAction, itemsOf map[*string][]string) {
	lists := []*[]string{&a.AddLabels, &a.RemoveLabels, &a.Assign, &a.Unassign}
	if a.Create != nil {
		lists = append(lists, &a.Create.Labels, &a.Create.Assignees, &a.Create.Links)
	}
	for _, list := range lists {
		entries := *list
		*list = entries[:0:0]
		for i, entry := range entries {
			if items, ok := itemsOf[&entries[i]]; ok {
				*list = append(*list, items...)
			} else if entry != "" {
				*list = append(*list, entry)
			}
		}
	}
}
