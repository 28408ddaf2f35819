package api

import (
	"bytes"
	"encoding/json"
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/validation"

	"github.com/triggerd/triggerd/internal/manage/config"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/pkg/tracker"
)

const (
	// jsonDepthMax is the maximum depth of nested objects and lists.
	jsonDepthMax = 32
	// jsonErrorsMax is the maximum number of errors in one response.
	jsonErrorsMax = 20
	// valuesAfterError is how many further values are searched for errors.
	valuesAfterError = 1000
	// cheapBodyBytes is the largest body whose types are left to huma. That reports all wrong ones, in an audited call.
	cheapBodyBytes = 16 << 10
)

// multiline is the schema format of texts that may have line breaks and tabs.
const multiline = "multiline"

// verbatim is the schema format of a value that is passed on as it is. Its operation checks it.
const verbatim = "verbatim"

// replacesInvalid is the schema extension of a text whose operation replaces control characters and invalid Unicode.
const replacesInvalid = "x-replaces-invalid-characters"

// errJSON means that a body is not valid JSON at all. Other errors are about its content.
var errJSON = errors.New("not JSON")

// errRejected ends the check of a body that has errors, so that a large one costs little.
var errRejected = errors.New("the body is rejected")

// fieldForm matches the names of the API's fields and parameters. An error repeats a name
// from a request only if it matches, since the caller may have put a secret there.
var fieldForm = lazyregexp.MustCompile(`^[a-z_]{1,40}$`)

// checkJSON returns the errors in a body that encoding/json would accept silently:
// repeated keys, data after the value, invalid Unicode and control characters. Two parsers
// could read such a body differently. The schema, if there is one, says which fields exist
// and which texts may have line breaks. The errors are *tracker.FieldErrors, and errJSON
// if the body is not valid JSON.
//
// The check ends at a list or map that is too long, and at the first wrong type of a large body. huma would decode all
// of that first, which takes fifty times its size. values is about how many values a body without errors has.
func checkJSON(data []byte, schemas huma.Registry, schema *huma.Schema) (values int, errs []error) {
	c := jsonCheck{dec: json.NewDecoder(bytes.NewReader(data)), data: data, schemas: schemas, path: []string{"body"}}
	c.dec.UseNumber()
	c.anyType = len(data) <= cheapBodyBytes
	err := c.value(schema, 0)
	if errors.Is(err, errRejected) {
		if json.Valid(data) {
			return c.values, c.errs
		}
		err = c.broken("must be JSON")
	}
	if err == nil {
		if _, more := c.dec.Token(); !errors.Is(more, io.EOF) {
			err = c.broken("must be one JSON value, with nothing after it")
		}
	}
	if err != nil {
		return c.values, append(c.errs, errJSON)
	}
	return c.values, c.errs
}

type jsonCheck struct {
	dec     *json.Decoder
	data    []byte
	schemas huma.Registry
	path    []string
	errs    []error
	values  int
	// firstErrorAt is the number of values before the first error.
	firstErrorAt int
	// anyType is set for a cheap body.
	anyType bool
}

// broken adds an error after which the check can't continue.
func (c *jsonCheck) broken(want string) error {
	c.errs = append(c.errs, tracker.Fieldf("body", "%s", want))
	return errJSON
}

func (c *jsonCheck) at() string { return strings.Join(c.path, "") }

func (c *jsonCheck) refuse(field, want string) {
	if len(c.errs) == 0 {
		c.firstErrorAt = c.values
	}
	if len(c.errs) < jsonErrorsMax {
		c.errs = append(c.errs, tracker.Fieldf(field, "%s", want))
	}
}

// token returns the next token. raw is its JSON text.
func (c *jsonCheck) token() (tok json.Token, raw []byte, err error) {
	from := c.dec.InputOffset()
	tok, err = c.dec.Token()
	if err != nil {
		return nil, nil, c.broken("must be JSON")
	}
	return tok, c.data[from:c.dec.InputOffset()], nil
}

func (c *jsonCheck) value(schema *huma.Schema, depth int) error {
	c.values++
	if len(c.errs) > 0 && c.values > c.firstErrorAt+valuesAfterError {
		return errRejected
	}
	if schema != nil && schema.Format == verbatim {
		var raw json.RawMessage
		if c.dec.Decode(&raw) != nil {
			return c.broken("must be JSON")
		}
		for _, beforeValue := range []string{"[", ",", ":"} {
			c.values += bytes.Count(raw, []byte(beforeValue))
		}
		return nil
	}
	tok, raw, err := c.token()
	if err != nil {
		return err
	}
	schema = resolve(c.schemas, schema)
	if fault := typeFault(c.schemas, schema, tok); fault != "" && !c.anyType {
		c.refuse(c.at(), fault)
		return errRejected
	}
	switch tok := tok.(type) {
	case json.Delim:
		if depth == jsonDepthMax {
			return c.broken("must not have more than " + strconv.Itoa(jsonDepthMax) + " nested levels")
		}
		if tok == '{' {
			return c.object(schema, depth+1)
		}
		return c.array(schema, depth+1)
	case string:
		if schema != nil && schema.Extensions[replacesInvalid] != nil {
			break
		}
		// Without a schema any JSON is allowed, so line breaks are, too.
		lines := schema == nil || schema.Type == "" || schema.Format == multiline
		if fault := textFault(tok, raw, lines); fault != "" {
			c.refuse(c.at(), fault)
		}
	case json.Number:
		if fault := numberFault(tok, schema != nil && schema.Type == huma.TypeInteger); fault != "" {
			c.refuse(c.at(), fault)
		}
	}
	return nil
}

// typeFault returns huma's message if a value that begins with the token can't have the schema's type, or "".
// It leaves null to huma, which accepts that for optional fields.
func typeFault(schemas huma.Registry, schema *huma.Schema, tok json.Token) string {
	if schema == nil || tok == nil {
		return ""
	}
	fits := func(choice *huma.Schema) bool { return typeFault(schemas, resolve(schemas, choice), tok) == "" }
	if schema.OneOf != nil && !slices.ContainsFunc(schema.OneOf, fits) {
		return validation.MsgExpectedMatchExactlyOneSchema
	}
	_, isBool := tok.(bool)
	_, isNumber := tok.(json.Number)
	_, isString := tok.(string)
	switch {
	case schema.Type == huma.TypeBoolean && !isBool:
		return validation.MsgExpectedBoolean
	case schema.Type == huma.TypeInteger && !isNumber:
		return validation.MsgExpectedInteger
	case schema.Type == huma.TypeNumber && !isNumber:
		return validation.MsgExpectedNumber
	case schema.Type == huma.TypeString && !isString:
		return validation.MsgExpectedString
	case schema.Type == huma.TypeArray && tok != json.Delim('['):
		return validation.MsgExpectedArray
	case schema.Type == huma.TypeObject && tok != json.Delim('{'):
		return validation.MsgExpectedObject
	}
	return ""
}

// numberFault returns what is wrong with a number, or "". The message of encoding/json
// would repeat the number and not name the field.
func numberFault(n json.Number, integer bool) string {
	if integer {
		if _, err := n.Int64(); err != nil {
			return "must be a 64-bit integer without a fraction or an exponent"
		}
	}
	if _, err := n.Float64(); err != nil {
		return "must be a number within the range of a 64-bit float"
	}
	return ""
}

func (c *jsonCheck) array(schema *huma.Schema, depth int) error {
	var items *huma.Schema
	if schema != nil {
		items = schema.Items
	}
	for i := 0; c.dec.More(); i++ {
		if schema != nil && schema.MaxItems != nil && i == *schema.MaxItems {
			c.refuse(c.at(), fmt.Sprintf(validation.MsgExpectedMaxItems, i))
			return errRejected
		}
		c.path = append(c.path, "["+strconv.Itoa(i)+"]")
		if err := c.value(items, depth); err != nil {
			return err
		}
		c.path = c.path[:len(c.path)-1]
	}
	_, _, err := c.token()
	return err
}

func (c *jsonCheck) object(schema *huma.Schema, depth int) error {
	seen := make(map[string]bool)
	for c.dec.More() {
		if schema != nil && schema.MaxProperties != nil && len(seen) == *schema.MaxProperties {
			c.refuse(c.at(), fmt.Sprintf(validation.MsgExpectedMaxProperties, len(seen)))
			return errRejected
		}
		tok, raw, err := c.token()
		if err != nil {
			return err
		}
		key, _ := tok.(string)
		if textFault(key, raw, false) != "" {
			c.refuse(c.at(), "must not have control characters in its keys")
			key = "" // the error must not repeat it
		}
		prop, known := property(schema, key)
		name := c.at()
		if known || fieldForm.MatchString(key) {
			name += "." + key
		}
		if seen[key] {
			c.refuse(name, "is given twice")
		}
		seen[key] = true
		if !known && schema != nil && schema.AdditionalProperties == false {
			c.refuse(name, "unknown field (allowed: "+config.FieldNames(schema)+")")
		}
		c.path = append(c.path, strings.TrimPrefix(name, c.at()))
		if err := c.value(prop, depth); err != nil {
			return err
		}
		c.path = c.path[:len(c.path)-1]
	}
	_, _, err := c.token()
	return err
}

// property returns the schema of a key's value, and whether the key is a field of the
// schema.
func property(schema *huma.Schema, key string) (*huma.Schema, bool) {
	if schema == nil {
		return nil, false
	}
	if prop, ok := schema.Properties[key]; ok {
		return prop, true
	}
	rest, _ := schema.AdditionalProperties.(*huma.Schema)
	return rest, false
}

// resolve follows the schema's references. It returns nil if there is no schema.
func resolve(schemas huma.Registry, schema *huma.Schema) *huma.Schema {
	for schema != nil && schema.Ref != "" {
		schema = schemas.SchemaFromRef(schema.Ref)
	}
	return schema
}

// textFault returns what is wrong with a text, or "". raw is its JSON text; nil if it came
// from a parameter. lines allows line breaks and tabs.
func textFault(text string, raw []byte, lines bool) string {
	if !utf8.ValidString(text) || (raw != nil && !isValidString(raw)) {
		return "must be valid Unicode"
	}
	for _, r := range text {
		if unicode.IsControl(r) && (!lines || !strings.ContainsRune("\n\r\t", r)) {
			if lines {
				return "must not have control characters except line breaks and tabs"
			}
			return "must not have control characters or line breaks"
		}
	}
	return ""
}

// isValidString reports whether a string token, which may follow a separator, has neither invalid UTF-8 nor half of a
// surrogate pair, such as \ud800. encoding/json would silently replace those by U+FFFD.
func isValidString(raw []byte) bool {
	return jsontext.Value(bytes.TrimLeft(raw, ",: \t\r\n")).IsValid()
}
