//go:build soak

package linear

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// Linear's npm package has no schema file, but TypeScript declarations that were generated from the schema. This file
// translates them back. Interfaces become object types, and unions scalars.

var (
	sdkObject = regexp.MustCompile(`(?ms)^type (\w+)(?:\$\d+)? = (?:[\w$]+ & )*\{\n(.*?)^\};`)
	sdkEnum   = regexp.MustCompile(`(?ms)^declare enum (\w+)(?:\$\d+)? \{\n(.*?)^\}`)
	sdkField  = regexp.MustCompile(`(?m)^(  /\*\*(?s:.*?)\*/\n)?  (\w+)(\??): (.+);$`)
	sdkValue  = regexp.MustCompile(`(?m)^  \w+ = "(\w+)"`)
	sdkName   = regexp.MustCompile(`^(?:Scalars\[")?(\w+)`)
)

type sdkSchema struct {
	// objects and enums have the bodies of the declarations, by their names in lower case.
	objects, enums map[string]string
	defined        map[string]bool
	definitions    []string
}

// schemaOfSDK returns the schema of all types that a query or a mutation can reach.
func schemaOfSDK(declarations string) string {
	bodies := func(form *regexp.Regexp) map[string]string {
		byName := make(map[string]string)
		for _, found := range slices.Backward(form.FindAllStringSubmatch(declarations, -1)) { // the schema's own come first
			byName[strings.ToLower(found[1])] = found[2]
		}
		return byName
	}
	s := &sdkSchema{
		objects: bodies(sdkObject), enums: bodies(sdkEnum),
		defined: map[string]bool{"ID": true, "String": true, "Boolean": true, "Int": true, "Float": true},
	}
	s.define("type", "Query")
	s.define("type", "Mutation")
	return strings.Join(s.definitions, "\n")
}

// define adds a named type. keyword says whether an object is a type or an input.
func (s *sdkSchema) define(keyword, name string) {
	if s.defined[name] {
		return
	}
	s.defined[name] = true
	members := s.fields(keyword, name)
	for _, value := range sdkValue.FindAllStringSubmatch(s.enums[strings.ToLower(name)], -1) {
		keyword = "enum"
		members = append(members, value[1])
	}
	definition := "scalar " + name
	if len(members) > 0 {
		definition = fmt.Sprintf("%s %s {\n%s\n}", keyword, name, strings.Join(members, "\n"))
	}
	s.definitions = append(s.definitions, definition)
}

func (s *sdkSchema) fields(keyword, owner string) (fields []string) {
	for _, found := range sdkField.FindAllStringSubmatch(s.objects[strings.ToLower(owner)], -1) {
		comment, field, optional := found[1], found[2], found[3] != ""
		if field == "__typename" {
			continue
		}
		if args := s.fields("input", owner+field+"Args"); len(args) > 0 {
			field += "(" + strings.Join(args, ", ") + ")"
		}
		field += ": " + s.reference(keyword, found[4])
		if optional {
			field = strings.TrimSuffix(field, "!")
		}
		if strings.Contains(strings.ToLower(comment), "[internal]") {
			field = `"[internal]" ` + field
		}
		if strings.Contains(comment, "@deprecated") {
			field += " @deprecated"
		}
		fields = append(fields, field)
	}
	return fields
}

// reference translates the type of a field.
func (s *sdkSchema) reference(keyword, text string) string {
	switch generic, inner, _ := strings.Cut(strings.TrimSuffix(text, ">"), "<"); generic {
	case "Maybe", "InputMaybe":
		return strings.TrimSuffix(s.reference(keyword, inner), "!")
	case "Array":
		return "[" + s.reference(keyword, inner) + "]!"
	}
	name := sdkName.FindStringSubmatch(text)[1]
	s.define(keyword, name)
	return name + "!"
}
