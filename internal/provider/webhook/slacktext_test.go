package webhook

import (
	"cmp"
	"encoding/json"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/text/redact"
)

func TestSlackMarkup(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ slack, markdown, plain string }{
		{"fix <http://setup.py|setup.py> and <http://__init__.py|__init__.py>", "fix setup.py and __init__.py", ""},
		{"<https://a.example/?x=1&amp;y=_2_>", "https://a.example/?x=1&y=_2_", ""},
		{"<https://a.example/f(x)|see [1] &amp; 2>", `[see \[1\] & 2](https://a.example/f%28x%29)`, "see [1] & 2"},
		{"<mailto:ops@a.example|ops@a.example>", "ops@a.example", ""},
		{"<#C2|support> <#C3|> <@U1> <@U2|sam>", "#support #C3 @U1 @sam", ""},
		{"<!here> <!subteam^S1|@ops> <!date^1^{date_long}|May 1>", "@here @ops May 1", ""},
		{"&lt;@U1&gt; &lt;http://a|b&gt; &amp;lt; <div>", "<@U1> <http://a|b> &lt; <div>", ""},
		{"*a* *b* *c d*, _e_ ~f~ *_g_*", "**a** **b** **c d**, _e_ ~~f~~ **_g_**", "a b c d, e f g"},
		{"*see <https://a.example|this> `now`*", "**see [this](https://a.example) `now`**", "see this now"},
		{"src/*/test/*.go, *.go and *.md, 2 * 3 * 4, a_b_c, ~/x ~/y, **k**", "", ""},
		{"`*a* <http://b.py|b.py> &lt;`", "`*a* b.py <`", "*a* b.py <"},
		{"run ```make\n  *x* <http://b.py|b.py>``` twice", "run\n```\nmake\n  *x* b.py\n```\ntwice", "run make\n  *x* b.py twice"},
		{"```a```", "```\na\n```", "a"},
		{"• a\n    ◦ b", "- a\n    - b", "• a\n    ◦ b"},
		{"&gt; a\n&gt; b\n/fix", "> a\n> b\n\n/fix", "> a\n> b\n/fix"},
	} {
		want := cmp.Or(c.markdown, c.slack)
		require.Equal(t, want, markdown.convert(c.slack))
		require.Equal(t, cmp.Or(c.plain, want), plain.convert(c.slack))
	}
}

func TestOnlyTheAppsMentionIsRemoved(t *testing.T) {
	t.Parallel()
	const bot, person = `[{"user_id":"UAPP","is_bot":true}]`, `[{"user_id":"USAM","is_bot":false}]`
	for _, c := range []struct{ authorizations, kind, text, want string }{
		{bot, "message", "<@UAPP>: /fix it", "/fix it"},
		{bot, "message", "<@UAPP|app>\u00a0main", "main"},
		{bot, "message", "<@USAM> look", "@USAM look"},
		{bot, "app_mention", "<@USAM> <@UAPP> fix it <@UAPP>", "@USAM fix it"},
		{bot, "app_mention", "<@UAPP>", "@UAPP"},
		{bot, "message", "\x1b[31mred\x1b[0m", "red"},
		{person, "message", "<@USAM> look", "@USAM look"},
		{person, "app_mention", "<@UAPP> fix it", "fix it"},
		{"null", "message", "<@UAPP> main", "main"},
	} {
		data, err := slackData(fmt.Appendf(nil, `{"authorizations":%s,"event":{"type":%q,"text":%s}}`, c.authorizations, c.kind, encode(c.text)))
		require.NoError(t, err)
		var r slackRequest
		require.NoError(t, json.Unmarshal(data, &r))
		require.Equal(t, c.want, r.Event.Text)
	}
}

func FuzzSlackMarkup(f *testing.F) {
	f.Add("*a* ```<http://b|c>``` `d` <@U1>\n&gt; e\n````")
	f.Fuzz(func(t *testing.T, text string) {
		text = redact.Controls(text)
		require.NotContains(t, markdown.convert(text)+plain.convert(text), placeholder)
	})
}
