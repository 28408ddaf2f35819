package message

import (
	"cmp"
	"net/url"
	"strings"
	"unicode/utf16"

	"github.com/triggerd/triggerd/internal/text/disarm"
	"github.com/triggerd/triggerd/internal/text/slackmarkup"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// link returns a text with a link, or without one if the URL is none.
func (s *style) link(to, text string) string {
	page, err := url.Parse(to)
	if err != nil || !slackmarkup.IsWebURL(to) {
		return s.line(text)
	}
	return s.formatLink(page.String(), s.line(text))
}

var slack = style{
	escape: slackmarkup.Escape,
	formatLink: func(url, text string) string {
		return "<" + strings.ReplaceAll(slackmarkup.Escape(url), "|", "%7C") + "|" + text + ">"
	},
	emphasis: "*",
}

// Slack returns the message of a Slack bot: the trigger's own text, or else the default wording. A digest's list
// follows either.
func Slack(body *trigger.LaunchBody) string {
	// A body without SlackText doesn't say which parts of the text are the author's.
	own := cmp.Or(body.SlackText, slackmarkup.Escape(body.Args["text"]))
	if body.LaunchDigest != nil {
		return slack.digest(cmp.Or(own, slack.digestHeading(body)), body, len(body.Cards))
	}
	return cmp.Or(own, slack.event(body))
}

const (
	// plainMax leaves a template 100 of Discord's 2,000 characters for its own text.
	plainMax = 1900
	// plainPartMax limits a title, an error or a line of a comment, so that the rest of the message fits.
	plainPartMax = 600
)

var plain = style{
	escape: func(text string) string { return clip(disarm.Chat(text), plainPartMax) },
	formatLink: func(url, text string) string {
		return text + " (" + disarm.Chat(url) + ")"
	},
}

// Plain returns the default wording as plain text that mentions nobody. A digest lists as many cards as fit.
func Plain(body *trigger.LaunchBody) string {
	if body.LaunchDigest == nil {
		return clip(plain.event(body), plainMax)
	}
	heading := plain.digestHeading(body)
	for listed := len(body.Cards); listed > 0; listed-- {
		if text := plain.digest(heading, body, listed); length(text) <= plainMax {
			return text
		}
	}
	return plain.digest(heading, body, 0)
}

// length counts UTF-16 code units. No chat counts more characters than that.
func length(text string) (n int) {
	for _, r := range text {
		n += utf16.RuneLen(r)
	}
	return n
}

// clip cuts a text to a length, which includes the ellipsis.
func clip(text string, limit int) string {
	if length(text) <= limit {
		return text
	}
	n := 0
	for i, r := range text {
		if n += utf16.RuneLen(r); n >= limit {
			return text[:i] + "…"
		}
	}
	return text
}
