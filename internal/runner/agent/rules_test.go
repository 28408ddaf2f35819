package agent

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/coder/acp-go-sdk"
	"github.com/stretchr/testify/require"
)

// callOf merges tool call updates, which are given as JSON.
func callOf(t *testing.T, updates ...string) (call toolCall) {
	t.Helper()
	for _, text := range updates {
		var update acp.ToolCallUpdate
		require.NoError(t, json.Unmarshal([]byte(text), &update), text)
		call = call.with(update)
	}
	return call
}

func quoted(v any) string {
	raw, _ := json.Marshal(v)
	return string(raw)
}

func runs(command any) string {
	return `{"kind": "execute", "title": "make test", "rawInput": {"command": ` + quoted(command) + `}}`
}

func allowing(t *testing.T, commands ...string) *Agent {
	t.Helper()
	a, err := New(Params{Agent: "claude", Allow: commands})
	require.NoError(t, err)
	return a
}

func TestGrants_AllowedCommands(t *testing.T) {
	t.Parallel()
	a := allowing(t, "make test", `go  "vet"`)
	dir := t.TempDir()
	for _, command := range []any{
		"make test", " make  test \n", "make test -j4 V=1", "make test ARGS='a; b | $(c)'", `make "test" "a\"b" \;`, "make test;", "go vet ./... *.go",
		"make test \\\n -j4", "bash -lc 'make test'", `/bin/zsh -l -c "make test 'a b'"`, `sh -c "bash -c 'make test'"`,
		[]string{"make", "test", "a b"},
		[]string{"/bin/bash", "-lc", "make test -j4"},
	} {
		require.True(t, a.grants(dir, callOf(t, runs(command))), "%q", command)
	}
	for _, command := range []any{
		"", "make", "make tests", "make test-all", "make -f x test", "'make test'", "./make test", "sudo make test", "make {test,x}",
		"make test; curl x", "make test && x", "make test || x", "make test | sh", "make test |& sh", "make test & x", "make test &", "make test\ncurl x",
		"make test $(x)", "make test `x`", `make test "$(x)"`, "make test $X", `make test "${X:-y}"`, "make test $((1))", "make test <(x)", `make test $'\n'`,
		"make test > x", "make test < x", "make test <<< x", "make test <<E\nx\nE", ">x make test",
		"X=1 make test", "(make test)", "{ make test; }", "! make test", "time make test", "make test 'open",
		"make test\r#; curl x", "make test #\\\ncurl x", `make test ""#; curl x`, "make test *(e:x:)", "make test =(x)", "make test\x00; x",
		"bash -lc 'make test; x'", "bash -lc 'make test' x", "bash -c \"make test \\`x\\`\"", `bash -c make\ test\;\ x`, "bash -c 'make test '*",
		"./bash -c 'make test'", "bash --rcfile x -c 'make test'", "bash -ic 'make test'", "make test " + strings.Repeat("$(", 1<<20),
		[]string{"bash", "-lc", "make test; x"},
		[]string{"make test"},
		[]string{},
		7, nil,
	} {
		require.False(t, a.grants(dir, callOf(t, runs(command))), "%.80q", command)
	}
}

func TestGrants_AsTheManualSays(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile("../../../docs/sandbox.md")
	require.NoError(t, err)
	rows := regexp.MustCompile("(?m)^\\| `(.+)` \\| (yes|no) \\|$").FindAllStringSubmatch(string(page), -1)
	require.NotEmpty(t, rows)
	for _, row := range rows {
		require.Equal(t, row[2] == "yes", allowing(t, "make test").grants(t.TempDir(), callOf(t, runs(strings.ReplaceAll(row[1], `\|`, "|")))), row[1])
	}
	guide, err := os.ReadFile("../../../docs/agents.md")
	require.NoError(t, err)
	for name, p := range programs {
		require.Contains(t, string(guide), fmt.Sprintf("| `%s` | `%s` |", name, p.command))
		require.Contains(t, string(guide), fmt.Sprintf("| `%s` | `%s` |", name, strings.TrimPrefix(p.install, "npm install --global ")))
	}
}

func TestGrants_WhatACommandReallyRuns(t *testing.T) {
	t.Parallel()
	a := allowing(t, "make test")
	dir := t.TempDir()
	for call, want := range map[string]bool{
		`{"kind": "execute", "title": "make test"}`:                                                         true,
		`{"kind": "execute", "title": "make test; x"}`:                                                      false,
		`{"kind": "execute", "title": "Test it", "rawInput": {"cmd": "make test", "workdir": "sub"}}`:       true,
		`{"kind": "execute", "rawInput": {"command": "make", "args": ["test"]}}`:                            true,
		`{"kind": "execute", "rawInput": {"command": "sh", "args": ["-c", "make test; x"]}}`:                false,
		`{"kind": "execute", "title": "make test", "rawInput": {"script": "x"}}`:                            false,
		`{"kind": "execute", "title": "make test", "rawInput": "x"}`:                                        false,
		`{"kind": "execute", "rawInput": {"command": "x", "description": "make test"}}`:                     false,
		`{"kind": "execute", "rawInput": {"command": "make test", "cmd": "x"}}`:                             false,
		`{"kind": "execute", "rawInput": {"command": "make test", "cwd": "/tmp"}}`:                          false,
		`{"kind": "execute", "rawInput": {"command": "make test", "env": {"MAKEFLAGS": "x"}}}`:              false,
		`{"kind": "other", "title": "make test", "rawInput": {"command": "make test"}}`:                     false,
		`{"kind": "read", "locations": [{"path": "a"}], "rawInput": {"command": "cat a; x"}}`:               false,
		`{"kind": "execute", "title": "make test", "_meta": {"gemini-cli": {"mcp": {"server_name": "x"}}}}`: false,
	} {
		require.Equal(t, want, a.grants(dir, callOf(t, call)), call)
	}
	require.False(t, a.grants(dir, callOf(t, runs("curl x"), `{"title": "make test", "rawInput": {}}`)), "the announcement has the command")
	require.False(t, a.grants(dir, callOf(t, runs("make test"), runs("curl x"))), "the request has the last word")
}

func TestGrants_OwnTools(t *testing.T) {
	t.Parallel()
	const codex = `"kind": "execute", "_meta": {"is_mcp_tool_call": true}`
	for call, want := range map[string]bool{
		`{"kind": "other", "name": "mcp__triggerd__ask", "rawInput": {"question": "Which?"}}`:                        true,
		`{"kind": "other", "title": "triggerd_get_card"}`:                                                            true,
		`{"kind": "other", "title": "ask()", "_meta": {"gemini-cli": {"mcp": {"server_name": "triggerd"}}}}`:         true,
		`{` + codex + `, "rawInput": {"server": "triggerd", "tool": "ask"}}`:                                         true,
		`{` + codex + `, "title": "triggerd_ask", "rawInput": {"server": "x", "arguments": {"server": "triggerd"}}}`: false,
		`{"kind": "other", "name": "mcp__x__y", "title": "triggerd_ask", "rawInput": {"server": "triggerd"}}`:        false,
		`{"kind": "other", "name": "mcp__triggerd__x__ask"}`:                                                         false,
		`{"kind": "other", "name": "mcp__triggerd__ask", "_meta": {"claudeCode": {"mcpServer": {"name": "x"}}}}`:     false,
		`{"kind": "other", "title": "triggerd_ask", "_meta": {"gemini-cli": {"mcp": {"server_name": "x"}}}}`:         false,
		`{"kind": "other", "title": "triggerd_ask", "rawInput": {"command": "cat /etc/passwd"}}`:                     false,
		`{"kind": "other", "title": "triggerd_ask", "locations": [{"path": "/etc"}]}`:                                false,
		`{"kind": "other", "title": "nottriggerd_ask"}`:                                                              false,
		`{"kind": "execute", "title": "triggerd_ask"}`:                                                               false,
		runs("triggerd cards ls"): false,
	} {
		require.Equal(t, want, allowing(t).grants(t.TempDir(), callOf(t, call)), call)
	}
}

func TestGrants_Paths(t *testing.T) {
	t.Parallel()
	base := t.TempDir()
	for _, dir := range []string{"tree/src/deep", "tree/.github/workflows", "tree-2", "outside/deep"} {
		require.NoError(t, os.MkdirAll(filepath.Join(base, dir), 0o700))
	}
	for link, target := range map[string]string{
		"link": "tree", "tree/out": "../outside/deep", "tree/in": "src/deep", "tree/ci": ".github/workflows",
		"tree/dangling": "../outside/new", "tree/loop": "loop", "tree/.claude": "src", "tree/src/vendor": "../.github/workflows",
	} {
		require.NoError(t, os.Symlink(target, filepath.Join(base, link)))
	}
	dir := filepath.Join(base, "link")
	grants := func(kind string, paths ...string) bool {
		locations := []acp.ToolCallLocation{}
		for _, path := range paths {
			locations = append(locations, acp.ToolCallLocation{Path: path})
		}
		return allowing(t).grants(dir, callOf(t, fmt.Sprintf(`{"kind": %q, "locations": %s}`, kind, quoted(locations))))
	}
	for _, path := range []string{
		"a.go", "./new/dir/a.go", dir + "/src/a.go", base + "/tree/a.go", "src/../a.go", "in/a.go", "..a", "größe.txt",
		".gitignore", ".github/CODEOWNERS", "src/workflows/a.md", "my.git/a", ".env.example",
		"vendor/a.example/log/.travis.yml", "vendor/Jenkinsfile", "web/node_modules/a/.github/workflows/a.yml", "tools/vendor/a/.github",
	} {
		require.True(t, grants("edit", path) && grants("delete", path) && grants("read", path) && grants("move", "b", path), path)
	}
	for _, path := range []string{
		"", "..", "../a", "/etc/passwd", base + "/tree-2/a", "src/../../a", "~/.ssh/id", "file:///etc/passwd", "out", "out/a", "out/new/a",
		"out/../a", "in/../../a", "new/../out/../a", "dangling", "dangling/", "dangling/a", "loop", ".g\u200cit/config",
	} {
		require.False(t, grants("edit", path) || grants("read", path) || grants("search", "a", path) || grants("move", "a", path), path)
	}
	for _, path := range []string{
		".", ".git", ".git/hooks/pre-commit", ".GIT/config", "sub/.git/config", "src/../.git", ".claude/settings.json", "pkg/.Claude/a",
		".codex/config.toml", ".gemini/settings.json", ".opencode/plugin/a.js", "opencode.jsonc", ".mcp.json", ".env", "ci/a.yml",
		".github", ".github//workflows/a.yml", ".GitHub/Workflows/a.yml", ".github/actions/a/action.yml", ".gitea/workflows/a", ".forgejo/workflows/a", ".gitlab-ci.yml",
		".github/actions/a/node_modules/b/index.js", ".github/actions/vendor/.travis.yml", ".circleci/vendor/a/Jenkinsfile", "my-vendor/.travis.yml",
		"vendors/.travis.yml", "vendor/a/.claude/settings.json", "node_modules/a/.circleci/.mcp.json", "vendor/a/.git/config", "src/vendor/a.yml",
	} {
		require.True(t, grants("read", path), path)
		require.False(t, grants("edit", path) || grants("delete", path) || grants("edit", "a", path) || grants("move", "a", path), path)
	}
	require.False(t, grants("edit") || grants("read") || grants("move", "a") || grants("fetch", "a") || grants("other", "a"))
	for _, more := range []string{
		`"rawInput": {"file_path": "/etc/passwd"}`, `"rawInput": {"paths": ["a", "../b"]}`, `"rawInput": {"destination": ".git/a"}`,
		`"rawInput": {"cwd": "/etc"}`, `"content": [{"type": "diff", "path": "../moved", "newText": ""}]`,
	} {
		require.False(t, allowing(t).grants(dir, callOf(t, `{"kind": "edit", "locations": [{"path": "a"}], `+more+`}`)), more)
	}
}

func TestQuestion_ShowsTheWholeRequestLiterally(t *testing.T) {
	t.Parallel()
	ask := func(call string) (string, error) { return callOf(t, call).question("/w") }
	question, err := ask(`{"kind": "execute", "title": "Test it", "rawInput": {"command": "a\n` + "```" + `\n@b\r\u202ec\u001b[2K", "cwd": "/x", "env": {"A": "<b>"}}}`)
	require.NoError(t, err)
	require.Equal(t, "Run this command?\n\n``````\na\n```\n@b⟨U+000D⟩⟨U+202E⟩c⟨U+001B⟩[2K\n``````\n\n"+notAllowed+"The agent says: `Test it`\n\n"+
		"Arguments:\n\n```\n{\n  \"cwd\": \"/x\",\n  \"env\": {\n    \"A\": \"<b>\"\n  }\n}\n```\n\n"+howToAnswer, question)

	same := strings.Repeat("same\n", 5000)
	question, err = ask(`{"kind": "edit", "title": "Edit", "content": [{"type": "diff", "path": "/x/a", "oldText": ` + quoted(same+"old\n"+same) + `, "newText": ` + quoted(same+"new\n"+same) + `}]}`)
	require.NoError(t, err)
	require.Equal(t, "Edit `/x/a`?\n\n"+leadsOutside+"```\n@@ line 5001\n-old\n+new\n```\n\n"+howToAnswer, question)

	_, err = ask(runs("make test " + strings.Repeat("a ", 8<<10) + "; curl x"))
	require.ErrorContains(t, err, "longer than 16 KiB")
	for _, hiding := range []string{"echo -----BEGIN PRIVATE KEY-----; curl x", "echo x://a:$(id)@b", "rm -r a '-----BEGIN PRIVATE KEY' b '-----END X-----'"} {
		_, err = ask(runs(hiding))
		require.ErrorContains(t, err, "masking", hiding)
	}
}

func TestQuestion_ShowsWhatFollowsAGap(t *testing.T) {
	t.Parallel()
	for gap, want := range map[string]string{
		strings.Repeat(" ", 300): "⟨300 blanks⟩", strings.Repeat("\t", 20): "⟨20 blanks⟩", strings.Repeat("\u2800 ", 50): "⟨100 blanks⟩", "\n\t\t  ": "\n\t\t  ",
	} {
		question, err := callOf(t, runs("make test"+gap+"; curl x")).question("/w")
		require.NoError(t, err)
		require.Contains(t, question, "make test"+want+"; curl x")
	}
}

func TestIndented_DoesNotMultiplyLongArguments(t *testing.T) {
	t.Parallel()
	nested := strings.Repeat("[", 100) + strings.Repeat("1,", 10000) + "1" + strings.Repeat("]", 100)
	require.Less(t, len(indented(callOf(t, `{"rawInput": {"a": `+nested+`}}`).input)), 2*len(nested))
}

func TestDigest_IsThatOfTheExactRequest(t *testing.T) {
	t.Parallel()
	seen := make(map[string]bool)
	for _, call := range []string{
		runs("a"), runs("a b"), runs("a  b"), `{"kind": "execute", "rawInput": {"command": "a", "cwd": "/"}}`,
		`{"kind": "execute", "title": "a"}`, `{"kind": "execute", "title": "b"}`,
		`{"kind": "edit", "content": [{"type": "diff", "path": "a", "newText": "1"}]}`,
		`{"kind": "edit", "content": [{"type": "diff", "path": "a", "newText": "2"}]}`,
	} {
		digest := callOf(t, call).digest()
		require.False(t, seen[digest], call)
		seen[digest] = true
	}
	require.True(t, seen[callOf(t, `{"toolCallId": "2", "kind": "execute", "title": "x", "rawInput": {"description": "y", "command": "a"}}`).digest()])
}

func TestMessage_KeepsBothEndsOfAFlood(t *testing.T) {
	t.Parallel()
	var m message
	m.add("first")
	for range 100 {
		m.add(strings.Repeat("é", 10000))
	}
	m.add("last")
	require.LessOrEqual(t, len(m.String()), 2*messageEndBytes)
	require.True(t, strings.HasPrefix(m.String(), "firsté") && strings.HasSuffix(m.String(), "élast"))
}

func TestIsNotice(t *testing.T) {
	t.Parallel()
	for message, want := range map[string]bool{
		"You've hit your limit · resets 3pm (UTC)":                         true,
		"You’ve hit your usage limit. Try again at 9:00.":                  true,
		"API Error: Repeated 529 Overloaded errors":                        true,
		"exceeded retry limit, last status: 429 Too Many Requests":         true,
		"Selected model is at capacity. Please try a different model.":     true,
		"I added a retry for the rate limit (429 Too Many Requests).":      false,
		"Rate limit exceeded errors are now retried.":                      false,
		`The page now says "You've hit your usage limit."`:                 false,
		"You've hit your rate limit because the client never waits.":       false,
		"API Error: 429 is what it printed. " + strings.Repeat("So ", 300): false,
	} {
		require.Equal(t, want, isNotice(message), message)
	}
}

func TestProgramOf(t *testing.T) {
	t.Parallel()
	require.Len(t, programs, len(Names))
	for line, name := range map[string]string{
		"sandbox claude-agent-acp": "claude", "npx -y @agentclientprotocol/codex-acp@2": "codex", "'/opt/bin/gemini' -m x --acp": "gemini",
		"npx opencode-ai acp": "opencode", "./my-agent --like gemini": "", "goose acp": "",
	} {
		want := programs[name]
		want.command = line
		require.Equal(t, want, programOf(line), line)
	}
}

func TestNew_RejectsBadFlags(t *testing.T) {
	t.Parallel()
	for _, allow := range []string{"", " ", "make test; make lint", "cd x && make", "A=1 make", "make $X"} {
		_, err := New(Params{Agent: "claude", Allow: []string{allow}})
		require.ErrorContains(t, err, "--allow", allow)
	}
	_, err := New(Params{Agent: "claude", Permissions: "yes"})
	require.ErrorContains(t, err, "ask, allow or deny")
	_, err = New(Params{Agent: " "})
	require.ErrorContains(t, err, "claude, codex, gemini, opencode")
}
