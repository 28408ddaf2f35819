package match

import (
	"strings"

	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/common/types/traits"
)

// format returns the text for the value of the part's expression. escape, if set, is applied to each value.
func (p templatePart) format(v ref.Val, escape func(string) string) (string, error) {
	people, isList := v.(traits.Lister)
	if !p.mentions || !isList {
		text, err := valueText(v)
		if err == nil && escape != nil {
			text = escape(text)
		}
		return text, err
	}
	var mentions []string
	for it := people.Iterator(); it.HasNext() == types.True; {
		login, err := templatePart{}.format(it.Next(), escape)
		if err != nil {
			return "", err
		}
		mentions = append(mentions, "@"+strings.TrimPrefix(login, "@"))
	}
	return strings.Join(mentions, " "), nil
}
