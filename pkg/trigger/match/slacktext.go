package match

import (
	"fmt"
	"strings"

	"github.com/triggerd/triggerd/internal/text/slackmarkup"
)

// SlackText returns args.text in Slack's formatting; "" if the subscription has no such arg. Only the author's own
// text can begin or end a link or a mention. Of the launch, SlackText reads what ArgsFor reads.
func (m *Matcher) SlackText(l *Launch) (string, error) {
	templates, err := m.args()
	if err != nil {
		return "", err
	}
	text, hasExpressions := templates["text"]
	if !hasExpressions {
		text = template{{text: m.sub.Args["text"]}}
	}
	f := l.argFacts()
	var parts []slackmarkup.Part
	for i, p := range text {
		if p.x == nil {
			parts = append(parts, slackmarkup.Part{Text: p.text})
			continue
		}
		var value string
		v, err := p.x.value(f, &f.after)
		if err == nil {
			wantsSlackID := strings.HasSuffix(text[i-1].text, "<") // a text precedes each expression
			if p.mentions && !wantsSlackID {
				v = mentioned(v, f.after.names())
			}
			value, err = p.format(v, nil)
		}
		if err != nil {
			return "", fmt.Errorf("args.text: %w", err)
		}
		if p.mentions && value != "" { // the author wrote the first @
			parts = append(parts, slackmarkup.Part{Text: "@"})
			value = value[1:]
		}
		parts = append(parts, slackmarkup.Part{Text: value, IsValue: true})
	}
	return slackmarkup.Compose(parts), nil
}
