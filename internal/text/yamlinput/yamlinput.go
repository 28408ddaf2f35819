// Package yamlinput reads the YAML or JSON that people write: triggers.yaml, and the files of
// commands. It reads a value as the type that the schema expects where that is unambiguous, and
// reports text that YAML would silently change. Errors never repeat a value.
package yamlinput

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"io"
	"sort"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/danielgtaylor/huma/v2"
	"go.yaml.in/yaml/v3"

	"github.com/triggerd/triggerd/internal/base/smallfile"
	"github.com/triggerd/triggerd/internal/text/fieldpath"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/internal/text/nesting"
)

// AliasMessage is the error for an alias where none is allowed or defined.
const AliasMessage = "an alias (*name): aliases are not part of this format; quote a string that begins with an asterisk"

// Error is a fault in a file. Path is empty if the fault is not in one field.
type Error struct {
	Line          int
	Path, Message string
}

// Read returns the top node of a file, adapted to the schema. It is nil if the file is empty, nests
// too deep or has a syntax error. The caller still has to validate the values.
func Read(data []byte, schemas huma.Registry, schema *huma.Schema) (*yaml.Node, []Error) {
	data, fault := sourceOf(data)
	if fault != nil {
		return nil, []Error{*fault}
	}
	docs, fault := parse(data, AliasMessage)
	if fault != nil {
		return nil, []Error{*fault}
	}
	if len(docs) == 0 {
		return nil, nil
	}
	r := &reader{schemas: schemas, aliased: make(map[string]bool)}
	for _, m := range alias.FindAllSubmatch(data, -1) {
		r.aliased[string(m[1])] = true
	}
	for _, line := range lineBreak.Split(string(data), -1) {
		r.lines = append(r.lines, []rune(line))
	}
	if len(docs) > 1 {
		r.errs = []Error{{docs[1].Line, "", "a second document: a file must contain only one"}}
	}
	r.adapt(docs[0].Content[0], schema, "")
	return docs[0].Content[0], r.errs
}

// sourceOf returns a file's content as UTF-8 that YAML reads as JSON would.
func sourceOf(data []byte) ([]byte, *Error) {
	data, err := smallfile.Text(data)
	if invalid, ok := errors.AsType[*smallfile.EncodingError](err); ok {
		return nil, &Error{Line: invalid.Line, Message: "not UTF-8: save the file as UTF-8"}
	}
	return fromJSON(data), nil
}

var (
	jsonString = lazyregexp.MustCompile(`"(?:[^"\\]|\\.)*"`)
	alias      = lazyregexp.MustCompile(`\*([\w-]+)`)
	lineBreak  = lazyregexp.MustCompile("\r\n|[\r\n\u0085\u2028\u2029]") // as YAML counts lines
)

// fromJSON rewrites the parts of JSON that YAML reads differently, such as surrogate pairs, and
// keeps the lines. It returns other data as it is.
func fromJSON(data []byte) []byte {
	if !json.Valid(data) {
		return data
	}
	return jsonString.ReplaceAllFunc(bytes.ReplaceAll(data, []byte("\t"), []byte(" ")), func(quoted []byte) []byte {
		var text string
		if json.Unmarshal(quoted, &text) != nil || strings.ContainsRune(text, utf8.RuneError) {
			return quoted // it may be invalid Unicode, which YAML rejects
		}
		return []byte(strconv.QuoteToASCII(text))
	})
}

// decode returns the documents, two at the most.
func decode(data []byte) (docs []yaml.Node, err error) {
	dec := yaml.NewDecoder(bytes.NewReader(data))
	for len(docs) < 2 {
		switch doc, err := nesting.DecodeYAML(dec); {
		case errors.Is(err, io.EOF):
			return docs, nil
		case err != nil:
			return nil, err
		default:
			docs = append(docs, doc)
		}
	}
	return docs, nil
}

var (
	syntaxLine   = lazyregexp.MustCompile(`^yaml: (line \d+: )?`)
	tabIndent    = lazyregexp.MustCompile(`^[ -]*\t`)
	slashComment = lazyregexp.MustCompile(`(?m)^\s*//`)
	// needsQuotes matches a value that begins with an indicator, continues after its closing
	// quote, has a second colon, or has an expression inside of {…} or […].
	needsQuotes = lazyregexp.MustCompile("(^\\s*-|[:,\\[])\\s*[*!&@%`]|: +\"[^\"]*\" *[^\\s,#}\\]]|: [^{\\[]*: |[{\\[][^\"']*\\$\\{")
)

// syntaxError reports what the YAML parser says, but not where it says so: it
// names the line before the beginning of the block, often far from the fault,
// or none. The fault is on the first line that makes the error what it is: all
// shorter beginnings of the file are read otherwise.
func syntaxError(data []byte, err error, unknownAlias string) Error {
	lines := bytes.SplitAfter(data, []byte("\n"))
	at := sort.Search(len(lines)-1, func(i int) bool {
		_, shorter := decode(bytes.Join(lines[:i+1], nil))
		return shorter != nil && shorter.Error() == err.Error()
	})
	upTo := bytes.Join(lines[:at+1], nil)
	msg := syntaxLine.ReplaceAllString(err.Error(), "not YAML: ")
	switch {
	case strings.Contains(msg, "unknown anchor"):
		// The one message that repeats a value, which could be a secret that
		// begins with an asterisk.
		msg = unknownAlias
	case tabIndent.Match(lines[at]):
		msg = "not YAML: the line is indented with a tab: use spaces"
	case bytes.HasPrefix(bytes.TrimSpace(lines[at]), []byte("```")):
		msg = "not YAML: remove the lines with ```, which are Markdown"
	case bytes.Contains(upTo, []byte(":\u00a0")) || bytes.Contains(upTo, []byte("\n\u00a0")):
		msg += "; this line or an earlier one has a no-break space (U+00A0), which is common in text copied from a web page: use ordinary spaces"
	case slashComment.Match(upTo):
		msg += "; a comment begins with #, not with //"
	case needsQuotes.Match(lines[at]):
		msg += `; if a string begins with one of * ! & @ % " or contains ": " or ${…}, quote it: '…'`
	}
	return Error{Line: at + 1, Message: msg}
}

type reader struct {
	schemas huma.Registry
	lines   [][]rune
	// aliased has the anchors that an alias may refer to.
	aliased map[string]bool
	errs    []Error
}

// booleans are the words of YAML 1.1, which many people and programs still write.
var booleans = map[string]string{"yes": "true", "on": "true", "no": "false", "off": "false"}

var (
	decimal  = lazyregexp.MustCompile(`^(0|-?[1-9][0-9]{0,17})$`)
	fraction = lazyregexp.MustCompile(`^-?(0|[1-9][0-9]{0,17})(\.[0-9]+)?$`)
	// issueNumber matches a comment that is the rest of a text such as "Fix #12".
	issueNumber = lazyregexp.MustCompile(`^#[0-9$]`)
)

// adapt changes a node and its children to the types of the schema. A schema without a type
// allows any JSON value. Unknown fields are left to the caller.
func (r *reader) adapt(n *yaml.Node, s *huma.Schema, path string) {
	for s.Ref != "" {
		s = r.schemas.SchemaFromRef(s.Ref)
	}
	scalar := n.Kind == yaml.ScalarNode && n.ShortTag() != "!!null"
	plain := scalar && n.Style == 0
	switch isText := s.Type == huma.TypeString; {
	case (isText || s.Type == "") && n.Kind == yaml.ScalarNode && r.losesPrefix(n):
		r.errs = append(r.errs, Error{n.Line, path, "must be a string: quote it, because YAML drops a ! or & at its beginning"})
	case isText && n.Kind == yaml.MappingNode:
		r.errs = append(r.errs, Error{n.Line, path, `must be a string: quote it if it contains ": " or begins with {`})
	case plain && (isText || s.Type == "" && n.ShortTag() == "!!timestamp"):
		n.Tag = "!!str" // as it was written: 1.10 and 007 keep their zeros
	case s.Type == huma.TypeBoolean && plain && booleans[strings.ToLower(n.Value)] != "":
		n.Tag = "!!bool"
		n.Value = booleans[strings.ToLower(n.Value)]
	case s.Type == huma.TypeInteger && scalar && n.Style&yaml.TaggedStyle == 0 && decimal.MatchString(n.Value):
		n.Tag = "!!int"
	case s.Type == huma.TypeNumber && scalar && n.Style&yaml.TaggedStyle == 0 && fraction.MatchString(n.Value):
		n.Tag = "!!float"
	case s.Type == huma.TypeArray && scalar && s.Items.Type == huma.TypeString && n.Value != "":
		if strings.Contains(n.Value, ",") { // one entry or several?
			r.errs = append(r.errs, Error{n.Line, path, "must be a list, such as [a, b]"})
			return
		}
		entry := *n
		*n = yaml.Node{Kind: yaml.SequenceNode, Line: n.Line, Content: []*yaml.Node{&entry}}
		r.adapt(&entry, s.Items, path)
	case n.Kind == yaml.SequenceNode && (s.Type == "" || s.Items != nil):
		for i, entry := range n.Content {
			r.adapt(entry, cmp.Or(s.Items, s), fieldpath.Index(path, i))
		}
	case n.Kind == yaml.MappingNode:
		for i := 0; i+1 < len(n.Content); i += 2 {
			key := n.Content[i].Value
			if k := n.Content[i]; k.Kind == yaml.ScalarNode && k.Style == 0 && k.ShortTag() != "!!merge" {
				k.Tag = "!!str"
			}
			rest, _ := s.AdditionalProperties.(*huma.Schema)
			if s.Type == "" {
				rest = s
			}
			value := n.Content[i+1]
			if rest != nil && value.Style == 0 && issueNumber.MatchString(value.LineComment) {
				r.errs = append(r.errs, Error{value.Line, fieldpath.Key(path, key), "must be a string: quote it, because # begins a comment"})
			} else if field := cmp.Or(s.Properties[key], rest); field != nil {
				r.adapt(value, field, fieldpath.Key(path, key))
			}
		}
	}
}

var standardTag = lazyregexp.MustCompile(`^!!(str|int|float|bool|null|binary|timestamp)$`)

// losesPrefix reports whether YAML has taken the beginning of a text for a tag or an anchor. The
// node has no trace of a lone "!", so this looks at the source.
func (r *reader) losesPrefix(n *yaml.Node) bool {
	if n.Line > len(r.lines) || n.Column > len(r.lines[n.Line-1]) {
		return false
	}
	first := r.lines[n.Line-1][n.Column-1]
	return first == '!' && (n.Style&yaml.TaggedStyle == 0 || !standardTag.MatchString(n.Tag)) || n.Anchor != "" && !r.aliased[n.Anchor]
}
