package githubsync

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/npm"
)

// realPayloads returns Octokit's examples with the names of the demo's payloads.
func realPayloads(t testing.TB) []Payload {
	t.Helper()
	payloads, err := Payloads()
	require.NoError(t, err)
	for i := range payloads {
		payloads[i].Body = npm.Payload(t, payloads[i].Name)
	}
	return payloads
}

// fieldTypes returns the type of each field of a JSON document, by its path. Items of a list share a path.
func fieldTypes(t *testing.T, body []byte) map[string]string {
	t.Helper()
	var root any
	require.NoError(t, json.Unmarshal(body, &root))
	types := make(map[string]string)
	var walk func(path string, value any)
	walk = func(path string, value any) {
		types[path] = fmt.Sprintf("%T", value)
		switch value := value.(type) {
		case map[string]any:
			for key, item := range value {
				walk(path+"."+key, item)
			}
		case []any:
			for _, item := range value {
				walk(path+"[]", item)
			}
		}
	}
	walk("", root)
	return types
}

func TestDemoPayloadsHaveTheFieldsOfRealOnes(t *testing.T) {
	t.Parallel()
	payloads, err := Payloads()
	require.NoError(t, err)
	require.Len(t, payloads, 7)
	for _, p := range payloads {
		want := fieldTypes(t, npm.Payload(t, p.Name))
		for path, got := range fieldTypes(t, p.Body) {
			require.Equal(t, want[path], got, "%s: %s", p.Name, path)
		}
		var head struct{ Action string }
		require.NoError(t, json.Unmarshal(p.Body, &head))
		require.Equal(t, p.Name, strings.TrimSuffix(p.Event+"."+head.Action, "."))
	}
}

func TestDemoPayloadsHaveOnlyFieldsThatAreRead(t *testing.T) {
	t.Parallel()
	payloads, err := Payloads()
	require.NoError(t, err)
	for _, p := range payloads {
		var parsed any = &IssueDelivery{}
		if p.Event == "ping" {
			from, events := ParsePing(p.Body)
			parsed = &map[string]any{"repository": Repository{FullName: from, HTMLURL: "the handler reads it"}, "hook": map[string]any{"events": events}}
		} else {
			require.NoError(t, json.Unmarshal(p.Body, parsed))
		}
		encoded, err := json.Marshal(parsed)
		require.NoError(t, err)
		read := fieldTypes(t, encoded)
		for path := range fieldTypes(t, p.Body) {
			require.Contains(t, read, path, p.Name)
		}
	}
}

// The demo's payloads cause the same events as the real ones.
func TestDemoPayloadsTellTheStoryOfRealOnes(t *testing.T) {
	t.Parallel()
	payloads, err := Payloads()
	require.NoError(t, err)
	story := func(order []delivery) (steps []string) {
		_, events := apply(t, nil, order...)
		for _, e := range events {
			steps = append(steps, fmt.Sprint(e.Kind, e.Actor.Kind, e.Added, e.Removed))
		}
		return steps
	}
	want := permutations(issueDeliveries(t, realPayloads(t)))
	for i, order := range permutations(issueDeliveries(t, payloads)) {
		require.Equal(t, story(want[i]), story(order), "order %d", i)
	}
}
