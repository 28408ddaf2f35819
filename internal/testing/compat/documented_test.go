package compat_test

import (
	"archive/zip"
	"encoding/json"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"

	"github.com/triggerd/triggerd/internal/testing/inputs"
	"github.com/triggerd/triggerd/internal/testing/manual"
	"github.com/triggerd/triggerd/internal/testing/tier"
)

// removedNames are the documented names of the previous release that this version lacks on purpose.
// The changelog's first section must give the upgrade step of each.
var removedNames = []string{"TRIGGERD_ROW_RETENTION", "triggerd_effects_born_claimed_total"}

// documentedFiles returns the previous release's reference and examples, under their paths in the repository.
func documentedFiles(t *testing.T) fs.FS {
	t.Helper()
	archive, err := zip.OpenReader(release0120.baseline("documented.zip"))
	require.NoError(t, err)
	t.Cleanup(func() { assert.NoError(t, archive.Close()) })
	return archive
}

// Other tests keep the current reference equal to the code. This one compares names, and not their meanings.
func TestCompat_DocumentedNames(t *testing.T) {
	t.Parallel()
	was := documentedNames(t, documentedFiles(t))
	for _, sample := range []string{
		"triggerd cards move", "triggerd serve --listen", "TRIGGERD_TOKEN", "triggerd_effects_claimed_total",
		"GET /v1/tenants/{tenant}/cards limit", "POST /v1/tokens request ttl", "triggers.yaml tenants triggers if labels_any",
	} {
		require.True(t, was[sample], "the baseline was not understood: it lacks %s", sample)
	}
	is := documentedNames(t, os.DirFS(inputs.Root))
	maps.DeleteFunc(was, func(name string, _ bool) bool { return is[name] })
	assert.ElementsMatch(t, removedNames, slices.Sorted(maps.Keys(was)), "programs that follow the previous release's docs would break")

	notes := strings.Split(manual.Read(t, "CHANGELOG.md").Text, "\n## ")[1]
	for _, name := range removedNames {
		lastWord := name[strings.LastIndex(name, " ")+1:]
		assert.Contains(t, notes, lastWord+"`", "the changelog has no upgrade step for %s", name)
	}
}

// The programs compile against this version, and the examples print what they did in the previous release.
func TestCompat_DocumentedGoExamples(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	inputs.GoSources(t)
	files := documentedFiles(t)
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, files))

	// An overlay adds the files to this module, so that they share its build cache.
	const root = "internal/testing/compat/released"
	replace := make(map[string]string)
	require.NoError(t, fs.WalkDir(files, ".", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			replace[filepath.Join(inputs.Root, root, name)] = filepath.Join(dir, name)
		}
		return err
	}))
	text, err := json.Marshal(map[string]map[string]string{"Replace": replace})
	require.NoError(t, err)
	overlay := filepath.Join(dir, "overlay.json")
	require.NoError(t, os.WriteFile(overlay, text, 0o600))

	run := func(program string, args ...string) {
		cmd := exec.CommandContext(t.Context(), program, args...)
		cmd.Dir = inputs.Root
		out, err := cmd.CombinedOutput()
		require.NoError(t, err, "%s: %s", cmd, out)
	}
	run("go", "build", "-overlay", overlay, "./"+root+"/docs/examples/...")
	for _, pkg := range []string{"pkg/botkit", "pkg/trigger/engine"} {
		binary := filepath.Join(dir, path.Base(pkg)+".test")
		run("go", "test", "-c", "-vet=off", "-overlay", overlay, "-o", binary, "./"+root+"/"+pkg)
		run(binary)
	}
}

var (
	commandName = regexp.MustCompile("(?m)^- `(triggerd(?: [a-z][a-z-]*)+)")
	flagName    = regexp.MustCompile("`(--[a-z][a-z-]*)`")
	globalName  = regexp.MustCompile("`(TRIGGERD_[A-Z_]+|triggerd_[a-z_]+)`")
)

// nameSet has commands, flags, variables and metrics, and the paths of routes, parameters and fields.
type nameSet map[string]bool

// documentedNames returns the names in a release's reference, except those that it marks as deprecated.
func documentedNames(t *testing.T, files fs.FS) nameSet {
	t.Helper()
	read := func(name string) []byte {
		text, err := fs.ReadFile(files, name)
		require.NoError(t, err)
		return text
	}
	names := make(nameSet)
	commands := string(read("docs/reference/configuration.md"))
	names.addMatches("", commandName, commands)
	names.addMatches("", globalName, commands+string(read("docs/reference/metrics.md")))
	for section := range strings.SplitSeq(commands, "\n## ") {
		heading, _, _ := strings.Cut(section, "\n")
		names.addMatches(heading+" ", flagName, section)
	}

	var api, file document
	require.NoError(t, yaml.Unmarshal(read("docs/openapi.yaml"), &api))
	require.NoError(t, yaml.Unmarshal(read("docs/triggers.schema.json"), &file))
	fieldWalker{names, file.Defs}.add("triggers.yaml", &file.Root, nil)
	for route, methods := range api.Paths {
		for method, op := range methods {
			fieldWalker{names, api.Components.Schemas}.addOperation(strings.ToUpper(method)+" "+route, op)
		}
	}
	for webhook, methods := range api.Webhooks {
		for _, op := range methods {
			fieldWalker{names, api.Components.Schemas}.addOperation(webhook, op)
		}
	}
	return names
}

func (s nameSet) addMatches(prefix string, pattern *regexp.Regexp, text string) {
	for _, match := range pattern.FindAllStringSubmatch(text, -1) {
		s[prefix+match[1]] = true
	}
}

// document is an OpenAPI document or a JSON Schema.
type document struct {
	Paths, Webhooks map[string]map[string]*operation
	Components      struct{ Schemas map[string]*schema }
	Defs            map[string]*schema `yaml:"$defs"`
	Root            schema             `yaml:",inline"`
}

type operation struct {
	Parameters []struct{ Name string }
	Request    content `yaml:"requestBody"`
	Responses  map[string]content
}

type content struct {
	Content map[string]struct{ Schema *schema }
}

type schema struct {
	Ref        string `yaml:"$ref"`
	Deprecated bool
	Properties map[string]*schema
	Items      *schema
	Values     valueSchema `yaml:"additionalProperties"`
	OneOf      []*schema   `yaml:"oneOf"`
	AnyOf      []*schema   `yaml:"anyOf"`
}

// fieldWalker adds the fields of one document's schemas to a set.
type fieldWalker struct {
	names   nameSet
	schemas map[string]*schema
}

func (w fieldWalker) addOperation(at string, op *operation) {
	w.names[at] = true
	for _, parameter := range op.Parameters {
		w.names[at+" "+parameter.Name] = true
	}
	for _, body := range op.Request.Content {
		w.add(at+" request", body.Schema, nil)
	}
	for status, response := range op.Responses {
		for _, body := range response.Content {
			w.add(at+" "+status, body.Schema, nil)
		}
	}
}

// add adds the path of each field of a schema. outer has the references that lead to the schema.
func (w fieldWalker) add(at string, s *schema, outer []string) {
	if s == nil || s.Deprecated || slices.Contains(outer, s.Ref) {
		return
	}
	w.names[at] = true
	if s.Ref != "" {
		w.add(at, w.schemas[path.Base(s.Ref)], append(outer, s.Ref))
	}
	for name, field := range s.Properties {
		w.add(at+" "+name, field, outer)
	}
	for _, inner := range slices.Concat([]*schema{s.Items, s.Values.schema}, s.OneOf, s.AnyOf) {
		w.add(at, inner, outer)
	}
}

// valueSchema is the schema of a map's values. Its schema is nil if the document has a boolean in its place.
type valueSchema struct{ schema *schema }

func (v *valueSchema) UnmarshalYAML(node *yaml.Node) error {
	if node.Kind != yaml.MappingNode {
		return nil
	}
	return node.Decode(&v.schema)
}
