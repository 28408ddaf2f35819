package agent

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

const (
	notAllowed   = "It needs permission, because the runner's `--allow` does not cover it.\n\n"
	leadsOutside = "It needs permission, because a path leads outside the worktree.\n\n"
	isProtected  = "It needs permission, because the path is protected: such files run with more rights than the agent has.\n\n"
	replacement  = `"kind": "edit", "content": [{"type": "diff", "path": "/w/Jenkinsfile", "oldText": "a", "newText": "a\nb"}], `
)

func TestQuestion_SaysEachThingOnce(t *testing.T) {
	t.Parallel()
	const edit = "Edit `Jenkinsfile`?\n\n" + isProtected
	for _, c := range []struct{ call, want string }{
		{
			`"kind": "execute", "name": "Bash", "title": "npm install", "rawInput": {"command": "npm install", "cwd": "/w", "description": "Install"}`,
			"Run `npm install`?\n\n" + notAllowed + "The agent says: `Install`\n\n",
		},
		{
			`"kind": "execute", "title": "ls", "content": [{"type": "content", "content": {"type": "text", "text": "[current working directory /w]"}}]`,
			"Run `ls`?\n\n" + notAllowed,
		},
		{`"kind": "execute", "title": "cat a\nb"`, "Run this command?\n\n```\ncat a\nb\n```\n\n" + notAllowed},
		{
			replacement + `"title": "Edit /w/Jenkinsfile", "rawInput": {"file_path": "/w/Jenkinsfile", "old_string": "a", "new_string": "a\nb", "replace_all": false}`,
			edit + "```\n a\n+b\n```\n\n",
		},
		{replacement + `"rawInput": {"filepath": "/w/Jenkinsfile", "diff": "Index: x\n--- x\n+++ x\n@@ -1 +1,2 @@\n a\n+b\n"}`, edit + "```\n@@ line 2\n+b\n```\n\n"},
		{`"kind": "read", "title": "Read x", "rawInput": {"file_path": "/w/../x"}`, "Read `../x`?\n\n" + leadsOutside},
		{`"kind": "read", "rawInput": {"file_path": "/work/x"}`, "Read `/work/x`?\n\n" + leadsOutside},
	} {
		question, err := callOf(t, "{"+c.call+"}").question("/w")
		require.NoError(t, err)
		require.Equal(t, c.want, strings.TrimSuffix(question, howToAnswer))
	}
}

func TestQuestion_HidesNoArgumentThatDiffers(t *testing.T) {
	t.Parallel()
	for _, argument := range []string{
		`"content": "true"`, `"new_string": "true"`, `"old_string": "true"`, `"replace_all": true`, `"diff": "+b\n+true"`, `"diff": "true"`,
		`"cwd": "/w/true"`, `"file_path": "/w/true"`, `"file_path": {"a": true}`, `"command": "true"`, `"description": "true"`,
	} {
		question, err := callOf(t, `{`+replacement+`"rawInput": {`+argument+`}}`).question("/w")
		require.NoError(t, err)
		require.Contains(t, question, "true", argument)
	}
}

func TestQuestion_AKnownSecretHidesNoCommand(t *testing.T) {
	t.Parallel()
	call := callOf(t, `{"kind": "execute", "title": "login swordfish; make deploy"}`)
	for secret, shown := range map[string]bool{"swordfish": true, "swordfish; make deploy": false} {
		_, err := call.question("/w", secret)
		require.Equal(t, shown, err == nil, secret)
		_, whole := Quote("", call.title, secret)
		require.Equal(t, shown, whole, secret)
	}
}
