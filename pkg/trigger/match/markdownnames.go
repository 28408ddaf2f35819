package match

import (
	"cmp"

	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"

	"github.com/triggerd/triggerd/internal/model/display"
	"github.com/triggerd/triggerd/internal/text/disarm"
)

// isMarkdown reports whether readers may show a text of an action as Markdown.
func isMarkdown(field string) bool { return field == "comment" || field == "create.body" }

// nameField wraps a field of the card or the actor that has display names. Anybody in an application chooses those, so
// they must stay text in Markdown. What the trigger's author writes around them keeps its meaning.
func nameField(field *types.FieldType) *types.FieldType {
	wrapped := *field
	wrapped.GetFrom = func(target any) (any, error) {
		value, err := field.GetFrom(target)
		names, isValue := value.(ref.Val)
		if err != nil || !isValue {
			return value, err
		}
		switch owner := target.(type) {
		case *cardFacts:
			return owner.asText(names), nil
		case *Facts:
			return owner.after.asText(names), nil
		}
		return value, nil
	}
	return &wrapped
}

// asText returns a name, or a list of names, for the text that is being rendered.
func (c *cardFacts) asText(names ref.Val) ref.Val {
	if !c.inMarkdown || !display.On(c.event.Names, cmp.Or(c.s.BoardID, c.event.BoardID)).Declared() {
		return names
	}
	if name, isOne := names.(types.String); isOne {
		return types.String(disarm.Name(string(name)))
	}
	texts := stringsOf(names)
	for i, name := range texts {
		texts[i] = disarm.Name(name)
	}
	return new(lazyList).of(texts, func() []string { return foldAll(texts) })
}
