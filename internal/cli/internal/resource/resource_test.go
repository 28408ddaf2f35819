package resource

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/cli/internal/view"
)

// TestAnEditKeepsWhatItDoesNotName also shows that an empty list empties one.
func TestAnEditKeepsWhatItDoesNotName(t *testing.T) {
	t.Parallel()
	fields := func(text string) output.Item {
		path := filepath.Join(t.TempDir(), "f.yaml")
		require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
		body, err := SubscriptionResource.BodyOf(path)
		require.NoError(t, err)
		return body
	}
	for _, c := range []struct{ was, change, want string }{
		{"consume: [go]\nif: {labels_all: [a], columns: [x]}", "consume: []\nif: {labels_all: []}", "consume: []\nif: {labels_all: [], columns: [x]}"},
		{"name: s", "consume: []", "name: s\nconsume: []"},
		{"columns: [{id: todo}, {id: done, name: Done, terminal: true}]", "columns: [{id: done, name: Finished}, {id: new}]", "columns: [{id: todo}, {id: new}, {id: done, name: Finished, terminal: true}]"},
		{"args: {a: b}", "args: {c: d}", "args: {a: b, c: d}"},
		{"rank: 1", "null", "rank: 1"},
		{"rank: 1", "# nothing", "rank: 1"},
	} {
		body := fields(c.was)
		body.Merge(fields(c.change))
		require.Equal(t, fields(c.want), body)
	}
}

// TestEachThingIsShownOnce: what shows one resource has no line twice.
func TestEachThingIsShownOnce(t *testing.T) {
	t.Parallel()
	for _, r := range []*Resource{&BoardResource, &BotResource, &hookResource, &SubscriptionResource, &projectionResource, {cols: view.TenantColumns}} {
		seen := make(map[string]bool)
		for _, c := range append(slices.Clone(r.cols), r.more...) {
			require.False(t, seen[c.Head], "%s: %s", r.one, c.Head)
			seen[c.Head] = true
		}
	}
}

// What people have set of a bot is shown, whatever it is.
func TestShowHasEveryField(t *testing.T) {
	t.Parallel()
	var out strings.Builder
	text := json.RawMessage(`{"name":"b","url":"https://x/","reports":true,"max_running":3,"headers":{"X-Key":"k"},"disabled":false,"new_field":"n","status":{"revision":1}}`)
	i, err := output.DecodeItem(text)
	require.NoError(t, err)
	require.NoError(t, call.OutputFlag{Output: "table"}.Show(&out, text, append(view.BotColumns, view.OtherFields(i, view.BotColumns)...)...))
	require.Equal(t, `bot          b
url          https://x/
headers      {"X-Key":"k"}
max running  3
new field    n
reports      true
`, out.String())
}
