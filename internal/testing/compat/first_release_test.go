package compat_test

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/server/api"
	"github.com/triggerd/triggerd/pkg/server/apply"
)

// requireKnown fails for breaks that a file of known conflicts does not list.
func requireKnown(t *testing.T, file string, breaks []string) {
	t.Helper()
	text, err := os.ReadFile(release010.baseline(file))
	require.NoError(t, err)
	known := strings.Split(string(text), "\n")
	unknown := slices.DeleteFunc(breaks, func(b string) bool { return slices.Contains(known, b) })
	slices.Sort(unknown)
	require.Empty(t, strings.Join(slices.Compact(unknown), "\n"), "programs written for 0.1.0 would break")
}

func TestCompat_FirstReleaseGoAPI(t *testing.T) {
	t.Parallel()
	var names []string
	for _, line := range goBreaks(t, release010) {
		if change, ok := strings.CutPrefix(line, "- "); ok { // the other lines are apidiff's own warnings
			name, _, _ := strings.Cut(change, ": ")
			names = append(names, name)
		}
	}
	require.NotEmpty(t, names, "the report was not understood")
	requireKnown(t, "go-conflicts.txt", names)
}

// lostField matches the reports of routes, parameters and fields that are gone. Limits, statuses and
// guarantees are those of the next release.
var lostField = regexp.MustCompile(`: (removed|the parameter .* is gone|.* is required now)$`)

func TestCompat_FirstReleaseHTTPAPI(t *testing.T) {
	t.Parallel()
	current, err := currentAPI()
	require.NoError(t, err)
	d := newDiff(t, release010.gunzip(t, "openapi.yaml.gz"), current)
	require.Greater(t, len(d.old.Paths), 50, "the baseline was not understood")
	d.routes()
	requireKnown(t, "http-conflicts.txt", slices.DeleteFunc(d.breaks, func(b string) bool { return !lostField.MatchString(b) }))
}

func TestCompat_FirstReleaseTriggersYAML(t *testing.T) {
	t.Parallel()
	d := newDiff(t, release010.gunzip(t, "triggers.schema.json.gz"), parseDocument(t, apply.JSONSchema()))
	require.Contains(t, d.old.Root.Properties, "tenants", "the baseline was not understood")
	d.schema("triggers.yaml", request, &d.old.Root, &d.new.Root)
	require.Empty(t, slices.DeleteFunc(d.breaks, func(b string) bool { return !lostField.MatchString(b) }))
}

// applyFile applies a triggers.yaml with the secrets that the examples name.
func (s *site) applyFile(t *testing.T, text string) object {
	t.Helper()
	const hookSecret = "the secret of the hook"
	return s.ok(t, "POST", "/v1/apply", api.ApplyBody{File: text, Secrets: []api.ApplySecret{
		{Env: "IMPLEMENTER_SECRET", Text: botSecret},
		{Env: "GITHUB_WEBHOOK_SECRET", Text: hookSecret},
		{File: "github.secret", Text: hookSecret},
	}})
}

func TestDeprecated_ExampleFilesApply(t *testing.T) {
	t.Parallel()
	var s *site
	var text []byte
	for _, name := range []string{"example.yaml", "every-field.yaml"} {
		var err error
		text, err = os.ReadFile(release010.baseline(name))
		require.NoError(t, err)
		s = newSite(t)
		s.applyFile(t, string(text))
	}
	got := s.ok(t, "GET", "subscriptions/implement", "")
	has(t, got, `{"disabled":false,"vars":{"team":"core"}}`)
	require.Contains(t, got["on"].(object)["actors"], "bot:implementer")

	s.applyFile(t, s.ok(t, "GET", "export", "")["file"].(string))
	has(t, s.ok(t, "GET", "subscriptions/implement", ""), `{"revision":1,"vars":{"team":"core"}}`)

	s.applyFile(t, strings.ReplaceAll(string(text), "enabled: true", "enabled: false"))
	has(t, s.ok(t, "GET", "subscriptions/implement", ""), `{"disabled":true}`)
	has(t, s.ok(t, "GET", "projections/plan", ""), `{"disabled":true}`)
}

func TestDeprecated_FileErrors(t *testing.T) {
	t.Parallel()
	for fields, want := range map[string]string{
		"enabled: maybe":                  "enabled: must be true or false",
		"enabled: ":                       "enabled: must be true or false",
		"enabled: true, disabled: true":   "enabled: can't be combined with disabled",
		"enabled: true, enabled: true":    "enabled: unknown field",
		"on: {actors: [{bot: a, b: c}]}":  "on.actors[0]: must be a string",
		"on: {actors: [{bot: [nested]}]}": "on.actors[0]: must be a string",
	} {
		_, err := apply.Parse("old.yaml", []byte("tenants:\n- id: acme\n  subscriptions:\n  - {name: s, bot: b, "+fields+"}"))
		require.ErrorContains(t, err, "old.yaml:4: tenants[0].subscriptions[0]."+want, fields)
	}
}
