package compat_test

import (
	"compress/gzip"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"

	"github.com/triggerd/triggerd/pkg/server/api"
)

// currentAPI returns this version's OpenAPI document.
var currentAPI = sync.OnceValues(func() (doc document, err error) {
	text, err := api.New(api.Params{}).OpenAPIYAML()
	if err == nil {
		err = yaml.Unmarshal(text, &doc)
	}
	return doc, err
})

func TestCompat_HTTPAPI(t *testing.T) {
	t.Parallel()
	current, err := currentAPI()
	require.NoError(t, err)
	// Requests and responses share a trigger's schema, and a trigger with `do` is saved without a bot.
	// Responses still have the field.
	sent, err := json.Marshal(api.Subscription{})
	require.NoError(t, err)
	require.Contains(t, string(sent), `"bot":""`)
	// The same holds for a hook with the provider webhook, which is saved without a board and columns.
	sent, err = json.Marshal(api.Hook{})
	require.NoError(t, err)
	require.Contains(t, string(sent), `"board":"","columns":{"open":"","closed":""}`)
	eachRelease(t, func(t *testing.T, r release) {
		d := newDiff(t, r.gunzip(t, "openapi.yaml.gz"), current)
		require.Greater(t, len(d.old.Paths), 50, "the baseline was not understood")
		d.routes()
		d.breaks = slices.DeleteFunc(d.breaks, optionalBot.MatchString)
		d.breaks = slices.DeleteFunc(d.breaks, optionalBoard.MatchString)
		d.breaks = slices.DeleteFunc(d.breaks, viewerOfVersions.MatchString)
		require.Empty(t, d.result(), "clients written for the release would break")
	})
}

var optionalBot = regexp.MustCompile(`(/view 200\.triggers|/subscriptions 200\.items)\[\]: the guarantee of the field bot is gone$`)

// viewerOfVersions matches a mistake of the released documents: viewers have always got 403.
var viewerOfVersions = regexp.MustCompile(`/subscriptions/\*/versions: role viewer is gone$`)

var optionalBoard = regexp.MustCompile(`/hooks 200\.items\[\]: the guarantee of the field (board|columns) is gone$`)

func TestCompat_TriggersYAML(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile("../../../docs/triggers.schema.json") // TestSchemaDoc keeps it current
	require.NoError(t, err)
	current := parseDocument(t, text)
	eachRelease(t, func(t *testing.T, r release) {
		d := newDiff(t, r.gunzip(t, "triggers.schema.json.gz"), current)
		require.Contains(t, d.old.Root.Properties, "tenants", "the baseline was not understood")
		d.schema("triggers.yaml", request, &d.old.Root, &d.new.Root)
		require.Empty(t, d.result(), "files written for the release would be rejected")
	})
}

func (r release) gunzip(t *testing.T, name string) []byte {
	t.Helper()
	file, err := os.Open(r.baseline(name))
	require.NoError(t, err)
	defer func() { _ = file.Close() }()
	reader, err := gzip.NewReader(file)
	require.NoError(t, err)
	data, err := io.ReadAll(reader)
	require.NoError(t, err)
	return data
}

// document is an OpenAPI document or a JSON Schema.
type document struct {
	Paths      map[string]map[string]*operation
	Components struct{ Schemas map[string]*schema }
	Defs       map[string]*schema `yaml:"$defs"`
	Root       schema             `yaml:",inline"`
}

type operation struct {
	Parameters []parameter
	Request    content `yaml:"requestBody"`
	Responses  map[string]*content
	Roles      []string `yaml:"x-roles"`
}

type parameter struct {
	Name, In string
	Required bool
	Schema   *schema
}

type content struct {
	Required bool
	Content  map[string]struct{ Schema *schema }
}

type schema struct {
	Ref        string `yaml:"$ref"`
	Type       typeList
	Properties map[string]*schema
	Items      *schema
	Values     yaml.Node `yaml:"additionalProperties"` // a schema or a boolean
	OneOf      []*schema `yaml:"oneOf"`
	AnyOf      []*schema `yaml:"anyOf"`
	Required   []string
	ReadOnly   bool `yaml:"readOnly"`
	Enum       []string
	Default    string
	Minimum    *float64
	Maximum    *float64
	MinLength  *float64 `yaml:"minLength"`
	MaxLength  *float64 `yaml:"maxLength"`
	MinItems   *float64 `yaml:"minItems"`
	MaxItems   *float64 `yaml:"maxItems"`
}

// typeList is one type or a list of them.
type typeList []string

func (l *typeList) UnmarshalYAML(node *yaml.Node) error {
	if node.Kind == yaml.ScalarNode {
		*l = typeList{node.Value}
		return nil
	}
	return node.Decode((*[]string)(l))
}

// direction says who writes a value. A request may accept more than before, and a response may
// have more fields.
type direction int

const (
	request direction = iota
	response
)

// diff collects what the new document breaks. It does not compare patterns.
type diff struct {
	t        *testing.T
	old, new document
	seen     map[comparison]bool
	breaks   []string
}

type comparison struct {
	dir      direction
	old, new *schema
}

func newDiff(t *testing.T, old []byte, current document) *diff {
	t.Helper()
	return &diff{t: t, old: parseDocument(t, old), new: current, seen: make(map[comparison]bool)}
}

func parseDocument(t *testing.T, text []byte) (doc document) {
	t.Helper()
	require.NoError(t, yaml.Unmarshal(text, &doc))
	return doc
}

func (d *diff) add(at, format string, args ...any) {
	d.breaks = append(d.breaks, at+": "+fmt.Sprintf(format, args...))
}

func (d *diff) result() string { return strings.Join(slices.Sorted(slices.Values(d.breaks)), "\n") }

// pathParameter matches what clients do not see of a route.
var pathParameter = regexp.MustCompile(`\{[^}]*\}`)

func (doc *document) operations() map[string]*operation {
	all := make(map[string]*operation)
	for route, methods := range doc.Paths {
		for method, op := range methods {
			all[strings.ToUpper(method)+" "+pathParameter.ReplaceAllString(route, "*")] = op
		}
	}
	return all
}

func (d *diff) routes() {
	old, current := d.old.operations(), d.new.operations()
	for _, route := range slices.Sorted(maps.Keys(old)) {
		was, is := old[route], current[route]
		if is == nil {
			d.add(route, "removed")
			continue
		}
		d.missing(route, "role", was.Roles, is.Roles)
		d.parameters(route, was.Parameters, is.Parameters)
		if is.Request.Required && !was.Request.Required {
			d.add(route, "a body is required now")
		}
		d.content(route+" request", request, &was.Request, &is.Request)
		for status, body := range was.Responses {
			if is.Responses[status] == nil {
				d.add(route, "the status %s is gone", status)
				continue
			}
			d.content(route+" "+status, response, body, is.Responses[status])
		}
	}
}

func (d *diff) parameters(at string, old, current []parameter) {
	find := func(list []parameter, p parameter) int {
		return slices.IndexFunc(list, func(q parameter) bool { return q.In == p.In && q.Name == p.Name })
	}
	for _, was := range old {
		if i := find(current, was); i >= 0 {
			d.schema(at+" parameter "+was.Name, request, was.Schema, current[i].Schema)
		} else if was.In != "path" {
			d.add(at, "the parameter %s is gone", was.Name)
		}
	}
	for _, is := range current {
		if i := find(old, is); is.In != "path" && is.Required && (i < 0 || !old[i].Required) {
			d.add(at, "the parameter %s is required now", is.Name)
		}
	}
}

func (d *diff) content(at string, dir direction, was, is *content) {
	for media, body := range was.Content {
		if _, ok := is.Content[media]; !ok {
			d.add(at, "%s is gone", media)
			continue
		}
		d.schema(at, dir, body.Schema, is.Content[media].Schema)
	}
}

// resolve follows references.
func (doc *document) resolve(s *schema) *schema {
	for s != nil && s.Ref != "" {
		name := path.Base(s.Ref)
		if s = doc.Components.Schemas[name]; s == nil {
			s = doc.Defs[name]
		}
	}
	return s
}

func (d *diff) schema(at string, dir direction, was, is *schema) {
	was, is = d.old.resolve(was), d.new.resolve(is)
	if was == nil || d.seen[comparison{dir, was, is}] {
		return
	}
	if is == nil {
		d.add(at, "removed")
		return
	}
	d.seen[comparison{dir, was, is}] = true
	if alternatives := slices.Concat(was.OneOf, was.AnyOf); alternatives != nil {
		for _, alternative := range alternatives {
			d.schema(at, dir, alternative, is)
		}
		return
	}
	if alternatives := slices.Concat(is.OneOf, is.AnyOf); alternatives != nil {
		if !slices.ContainsFunc(alternatives, func(s *schema) bool { return d.accepts(dir, was, s) }) {
			d.add(at, "no alternative is compatible")
		}
		return
	}
	if dir == request {
		d.narrowed(at, was, is)
	} else if len(was.Type) > 0 {
		d.missing(at, "a guarantee against the type", is.Type, was.Type)
		d.missing(at, "the guarantee of the field", was.Required, is.Required)
	}
	if len(is.Enum) > 0 {
		d.missing(at, "value", was.Enum, is.Enum)
	}
	for name, field := range was.Properties {
		d.schema(at+"."+name, dir, field, is.Properties[name])
	}
	d.schema(at+"[]", dir, was.Items, is.Items)
	d.schema(at+".*", dir, d.values(was), d.values(is))
}

func (d *diff) accepts(dir direction, was, is *schema) bool {
	trial := &diff{t: d.t, old: d.old, new: d.new, seen: make(map[comparison]bool)}
	trial.schema("", dir, was, is)
	return trial.breaks == nil
}

// values returns the schema of a map's values, or nil.
func (d *diff) values(s *schema) (values *schema) {
	if s.Values.Kind == yaml.MappingNode {
		require.NoError(d.t, s.Values.Decode(&values))
	}
	return values
}

// narrowed reports values that a request could have, and can no longer.
func (d *diff) narrowed(at string, was, is *schema) {
	if len(is.Type) > 0 {
		d.missing(at, "type", was.Type, is.Type)
	}
	if len(was.Enum) == 0 && len(is.Enum) > 0 {
		d.add(at, "only %v are accepted now", is.Enum)
	}
	if was.Default != "" && was.Default != is.Default {
		d.add(at, "the default was %q, and is %q", was.Default, is.Default)
	}
	for _, name := range is.Required {
		if field := is.Properties[name]; !slices.Contains(was.Required, name) && (field == nil || !field.ReadOnly) {
			d.add(at, "%s is required now", name)
		}
	}
	if len(was.Enum) > 0 { // its values were limits, too
		var lengths []float64
		for _, value := range was.Enum {
			lengths = append(lengths, float64(len(value)))
		}
		was = &schema{Minimum: was.Minimum, Maximum: was.Maximum, MinLength: new(slices.Min(lengths)), MaxLength: new(slices.Max(lengths))}
	}
	for name, limit := range map[string][2]*float64{"maximum": {was.Maximum, is.Maximum}, "maxLength": {was.MaxLength, is.MaxLength}, "maxItems": {was.MaxItems, is.MaxItems}} {
		if limit[1] != nil && (limit[0] == nil || *limit[1] < *limit[0]) {
			d.add(at, "%s is lower", name)
		}
	}
	for name, limit := range map[string][2]*float64{"minimum": {was.Minimum, is.Minimum}, "minLength": {was.MinLength, is.MinLength}, "minItems": {was.MinItems, is.MinItems}} {
		if limit[1] != nil && (limit[0] == nil || *limit[1] > *limit[0]) {
			d.add(at, "%s is higher", name)
		}
	}
}

// missing reports each wanted entry that is not in the list.
func (d *diff) missing(at, what string, wanted, list []string) {
	for _, entry := range wanted {
		if !slices.Contains(list, entry) {
			d.add(at, "%s %s is gone", what, entry)
		}
	}
}
