package githubsync

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestClosingKeywords(t *testing.T) {
	t.Parallel()
	hook := &trigger.Hook{HookSpec: trigger.HookSpec{Repositories: []string{"octo/*"}}}
	one := []string{"octo/hello#1"}
	cases := map[string][]string{
		"CLOSES: #1":                   one,
		"This (fixes GH-1).":           one,
		"- fixes #1\r\n- fixes #1":     one,
		"Fixes Octo/my.lib#7":          {"octo/my.lib#7"},
		"Resolves #1, #2, resolves #3": {"octo/hello#1", "octo/hello#3"},
		"fixes https://github.com/octo/hello/issues/1#issuecomment-5":  one,
		"Closes [the bug](https://www.github.com/octo/hello/issues/1)": one,
		"<!-- Fixes #2 -->\n```\nfixes #3\n```\n`fixes #4` fixes #1":   one,

		"**Fixes** #1":                one,
		"**Fixes:** #1":               one,
		"**Fixes**: **#1**":           one,
		"__Closes__ _#1_":             one,
		"_Resolves #1_":               one,
		"***Fixes*** *octo/hello#1*":  one,
		"<b>Fixes:</b> <em>GH-1</em>": one,
		"Fixes\u00a0: #1":             one,
		"**Fixes** [#1](https://github.com/octo/hello/issues/1)": one,
		"*Fixes* _https://github.com/octo/hello/issues/1_":       one,
		"**Fixes** octo/_lib_#7":                                 {"octo/_lib_#7"},

		"auto_fix #1, fixes #2_000, fixes * #3, **fixes**#4":   nil,
		"**Fixes** `#1`, `fixes` #2, **fixes**\n#3":            nil,
		"See #1, which prefixes #2, and fixing #3":             nil,
		"fixes #1a, fixes 2, fixes#3, fixes #0":                nil,
		"fixes #99999999999999999999":                          nil,
		"Fixes eve/hello#1":                                    nil,
		"Fixes https://elsewhere.example/octo/hello/issues/1":  nil,
		"<!-- an unclosed comment hides the rest: closes #1\n": nil,
	}
	for _, keyword := range []string{"close", "closes", "closed", "fix", "fixes", "fixed", "resolve", "resolves", "resolved"} {
		cases[keyword+" #1"] = one
	}
	for body, want := range cases {
		pull := Pull{Issue: &Issue{Number: 9, Body: body}, Repository: &Repository{FullName: "octo/hello", HTMLURL: "https://github.com/octo/hello"}}
		var got []string
		for _, url := range pull.Report(hook).Closes {
			_, name, _ := tracker.ParseCard(url)
			got = append(got, name.Address)
		}
		require.Equal(t, want, got, body)
	}
}
