package apply

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"
	"unicode"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/validation"
	"go.yaml.in/yaml/v3"

	"github.com/triggerd/triggerd/internal/manage/config"
	"github.com/triggerd/triggerd/internal/rule/botcheck"
	"github.com/triggerd/triggerd/internal/text/fieldpath"
	"github.com/triggerd/triggerd/internal/text/yamlinput"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

const twoPlaces = "must be {env: NAME} or {file: path}"

// defs is where the schema of the format has its types.
const defs = "#/$defs/"

// fileSchema returns the types of the format, and the schema of a file. It builds them on first use.
var fileSchema = sync.OnceValues(func() (huma.Registry, *huma.Schema) {
	schemas := config.NewSchemas(defs)
	return schemas, schemas.Schema(reflect.TypeFor[content](), false, "")
})

// parser reads the nodes of one document. Only those know the line of everything.
type parser struct {
	file   *File
	errs   Errors
	failed map[string]bool // the paths of errs
}

func (p *parser) add(e Error) {
	p.errs = append(p.errs, e)
	p.failed[e.Path] = true
}

func (p *parser) errorf(line int, path, format string, args ...any) {
	p.add(Error{File: p.file.name, Line: line, Path: path, Message: fmt.Sprintf(format, args...)})
}

// read reads a file's content. First each node must have the type that the schema wants; then
// the values are checked by the schema, as those of the API's calls are.
func (p *parser) read(root *yaml.Node) {
	p.file.lines[""] = root.Line
	schemas, format := fileSchema()
	value, ok := p.value(root, format, "")
	if !ok {
		return
	}
	fields, _ := value.(map[string]any)
	_, hasTenants := fields["tenants"]
	_, hasPolicy := fields["policy"]
	p.file.policy, _ = fields["policy"].(string)
	if onlyPolicy := hasPolicy && len(root.Content) == 2; onlyPolicy || len(root.Content) == 0 {
		p.errorf(root.Line, "", emptyFile)
	}
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		if hasTenants && name != "tenants" && name != "policy" {
			p.add(p.file.errorf(name, "can't be combined with tenants: move it into a tenant, or into a file of its own"))
		}
	}
	var found huma.ValidateResult
	huma.Validate(schemas, format, huma.NewPathBuffer(nil, 0), huma.ModeWriteToServer, value, &found)
	for _, err := range found.Errors {
		if d, ok := errors.AsType[*huma.ErrorDetail](err); ok && !p.failed[d.Location] {
			e := config.FieldError(d)
			if !p.failed[e.Field] {
				p.add(p.file.errorf(e.Field, "%s", e.Want))
			}
		}
	}
	if len(p.errs) > 0 {
		return
	}
	var err error
	if hasTenants {
		err = convert(fields["tenants"], &p.file.tenants)
	} else {
		err = convert(fields, &p.file.topLevel)
	}
	if err != nil {
		p.errorf(root.Line, "", "can't be read") // the error would repeat the value
	}
	p.names()
}

// convert stores a value in another type with the same JSON.
func convert(from, to any) error {
	text, err := json.Marshal(from)
	if err != nil {
		return err
	}
	return json.Unmarshal(text, to)
}

// tags are the tags of YAML for the types of the schema, and what an error calls these.
var tags = map[string][2]string{
	huma.TypeObject: {"!!map", "a mapping"}, huma.TypeArray: {"!!seq", "a list"}, huma.TypeString: {"!!str", "a string"},
	huma.TypeBoolean: {"!!bool", "true or false"}, huma.TypeInteger: {"!!int", "a whole number"}, huma.TypeNumber: {"!!float", "a number"},
}

// isPlainInteger reports whether YAML reads a number as people do. To YAML, 10.000 is 10, and 010000 is 4,096.
func isPlainInteger(text string) bool {
	text = strings.ReplaceAll(text, "_", "")
	number, err := strconv.Atoi(text)
	return err == nil && strconv.Itoa(number) == text
}

// ownSchema returns a schema for a node that may be any JSON value: the one of its own type.
func ownSchema(n *yaml.Node) *huma.Schema {
	for name, tag := range tags {
		if n.ShortTag() == tag[0] {
			return &huma.Schema{Type: name, Format: "multiline", Items: &huma.Schema{}, AdditionalProperties: &huma.Schema{}}
		}
	}
	return &huma.Schema{Type: huma.TypeString}
}

// value returns the value of a node, as encoding/json has it. It returns false if the node
// has another type than the schema wants.
func (p *parser) value(n *yaml.Node, s *huma.Schema, path string) (any, bool) {
	isSecret := s.Ref == defs+"Secret"
	for s.Ref != "" {
		schemas, _ := fileSchema()
		s = schemas.SchemaFromRef(s.Ref)
	}
	if s.Type == "" {
		if n.ShortTag() == "!!null" && n.Value != "" {
			return nil, true
		}
		isNumber := n.ShortTag() == "!!int" || n.ShortTag() == "!!float"
		if isLimit := s.AnyOf != nil; isLimit && isNumber && !isPlainInteger(n.Value) {
			p.file.oddLimits[path] = n.Value
		}
		s = ownSchema(n)
	}
	tag, want := tags[s.Type][0], tags[s.Type][1]
	switch {
	case path != "" && p.failed[path]: // yamlinput has reported it
	case n.Kind == yaml.AliasNode:
		p.errorf(n.Line, path, yamlinput.AliasMessage)
	case n.ShortTag() == "!!null":
		p.errorf(n.Line, path, "has no value: must be %s", want)
	case isSecret && n.Kind == yaml.ScalarNode:
		p.errorf(n.Line, path, "a secret's value must not be written in this file: "+twoPlaces)
	case n.ShortTag() != tag && tag == "!!str" && n.Kind == yaml.ScalarNode:
		p.errorf(n.Line, path, "must be %s: quote it", want)
	case n.ShortTag() != tag:
		p.errorf(n.Line, path, "must be %s", want)
	case n.Kind == yaml.MappingNode:
		return p.mapping(n, s, path, isSecret), true
	case n.Kind == yaml.SequenceNode && s.MaxItems != nil && len(n.Content) > *s.MaxItems:
		p.add(p.file.errorf(path, validation.MsgExpectedMaxItems, *s.MaxItems)) // and nothing about the entries
	case n.Kind == yaml.SequenceNode:
		list := []any{}
		for i, item := range n.Content {
			at := fieldpath.Index(path, i)
			p.file.lines[at] = item.Line
			v, _ := p.value(item, s.Items, at)
			list = append(list, v)
		}
		return list, true
	default:
		var v any
		if err := n.Decode(&v); err != nil { // a tag may lie
			p.errorf(n.Line, path, "must be %s", want)
			return nil, false
		}
		if number, ok := v.(float64); ok && (math.IsNaN(number) || math.IsInf(number, 0)) { // JSON has neither
			p.errorf(n.Line, path, "must be a finite number")
			return nil, false
		}
		if text, ok := v.(string); ok && s.Format != "multiline" && strings.ContainsFunc(text, unicode.IsControl) {
			p.errorf(n.Line, path, "must not have control characters or line breaks")
		}
		return v, true
	}
	return nil, false
}

// mapping returns the values of a mapping. It does not repeat unknown fields of a secret,
// because they may be the secret.
func (p *parser) mapping(n *yaml.Node, s *huma.Schema, path string, isSecret bool) map[string]any {
	out, first := make(map[string]any), make(map[string]int)
	for i := 0; i+1 < len(n.Content); i += 2 {
		key, value := n.Content[i], n.Content[i+1]
		at, field := fieldpath.Key(path, key.Value), s.Properties[key.Value]
		if rest, ok := s.AdditionalProperties.(*huma.Schema); ok {
			field = rest
			if rest.Type == huma.TypeString {
				field = &huma.Schema{Type: huma.TypeString, Format: "multiline"} // as in the API
			}
		}
		if isSecret && field == nil {
			at = path
		}
		line, twice := first[key.Value]
		first[key.Value] = key.Line
		switch {
		case key.Kind != yaml.ScalarNode || key.ShortTag() != "!!str" && key.ShortTag() != "!!merge":
			p.errorf(key.Line, path, "a field name must be a string: quote it")
		case twice:
			p.errorf(key.Line, at, "given twice, first on line %d", line)
		case field == nil:
			p.errorf(key.Line, at, "unknown field (allowed: %s)", config.FieldNames(s))
		default:
			p.file.lines[at] = key.Line
			out[key.Value], _ = p.value(value, field, at)
		}
	}
	return out
}

// names refuses a name that was given before in the same list, and what else is wrong with a
// resource by itself.
func (p *parser) names() {
	unique := func(taken map[string]int, path, key, name string) {
		if line, ok := taken[key]; ok {
			p.add(p.file.errorf(path, "%s is already used on line %d", name, line))
			return
		}
		taken[key] = p.file.lineOf(path)
	}
	tenants := make(map[string]int)
	for path, t := range p.file.sections() {
		unique(tenants, path+".id", t.ID, t.ID)
		taken := make(map[string]int)
		for _, it := range t.items(path) {
			unique(taken, it.path+".name", it.kind+" "+it.name, it.name)
			for _, fe := range config.Normalize(it.spec) {
				p.add(p.file.errorf(it.path+"."+fe.Field, "%s", fe.Want))
			}
			var found []error
			switch spec := it.spec.(type) {
			case *tracker.BoardSpec:
				found = append(found, (&tracker.Board{ID: it.name, BoardSpec: *spec}).Validate())
			case *trigger.BotSpec:
				found = slices.DeleteFunc(botcheck.Check(spec), func(err error) bool { return botcheck.IsMissingURL(spec, err) }) // the plan decides
			case *trigger.SubscriptionSpec:
				if fault := match.MissingBot(spec); fault != nil {
					found = append(found, fault)
				}
			}
			for _, err := range found {
				if fe, ok := errors.AsType[*tracker.FieldError](err); ok {
					p.add(p.file.errorf(it.path+"."+fe.Field, "%s", fe.Want))
				}
			}
			for field, s := range it.secrets() {
				if (s.Env == "") == (s.File == "") {
					p.add(p.file.errorf(it.path+"."+field, twoPlaces+", one of the two"))
				}
			}
		}
	}
}
