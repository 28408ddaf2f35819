package nesting

import (
	"encoding/xml"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"
)

func nest(opening, closing string, levels int) string {
	return strings.Repeat(opening, levels) + "1" + strings.Repeat(closing, levels)
}

func checkYAML(text []byte) error {
	_, err := DecodeYAML(yaml.NewDecoder(strings.NewReader(string(text))))
	return err
}

func checkXML(text []byte) error { return CheckXML(xml.NewDecoder(strings.NewReader(string(text)))) }

func indented(levels int) string {
	var text strings.Builder
	for i := range levels {
		fmt.Fprintf(&text, "%*sa:\n", i, "")
	}
	return text.String()
}

// aliased doubles the size at each level, so a check that expands aliases never ends.
func aliased(levels int) string {
	var text strings.Builder
	text.WriteString("- &a1 1\n")
	for i := 1; i < levels; i++ {
		fmt.Fprintf(&text, "- &a%d [*a%d, *a%d]\n", i+1, i, i)
	}
	return text.String()
}

func TestTheLimitIs200Levels(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		check func([]byte) error
		text  func(levels int) string
	}{
		"YAML flow mappings":  {checkYAML, func(n int) string { return nest("{a: ", "}", n) }},
		"YAML flow lists":     {checkYAML, func(n int) string { return nest("[", ", '[']", n) }},
		"YAML block mappings": {checkYAML, indented},
		"YAML block lists":    {checkYAML, func(n int) string { return nest("- ", "", n) }},
		"YAML keys":           {checkYAML, func(n int) string { return nest("? ", "", n) }},
		"YAML aliases":        {checkYAML, aliased},
		"JSON objects":        {CheckJSON, func(n int) string { return nest(`{"\"}//\\":`, "}", n) }},
		"JSON siblings":       {CheckJSON, func(n int) string { return nest(`[{},"[",`, "]", n-1) }},
		"JSON comments":       {CheckJSON, func(n int) string { return nest("[ /*/ ] */ // ]\"\n", "]", n) }},
		"TOML arrays":         {CheckTOML, func(n int) string { return "a = " + nest("[", "]", n-1) }},
		"TOML inline tables":  {CheckTOML, func(n int) string { return "[b.c]\n[d]\na = " + nest("{a = ", "}", n-2) }},
		"TOML keys":           {CheckTOML, func(n int) string { return nest("a.", "", n-1) + " = 1.5" }},
		"TOML headers":        {CheckTOML, func(n int) string { return "[[" + nest("a.", "", n-2) + "]]" }},
		"XML":                 {checkXML, func(n int) string { return nest("<a><b/>", "</a>", n-1) }},
	} {
		require.NoError(t, c.check([]byte(c.text(200))), name)
		require.ErrorIs(t, c.check([]byte(c.text(201))), ErrTooDeep, name)
	}
}

func TestYAMLBeyondTheParsersOwnLimit(t *testing.T) {
	t.Parallel()
	require.ErrorIs(t, checkYAML([]byte(nest("[", "]", 10_001))), ErrTooDeep)
	require.ErrorIs(t, checkYAML([]byte(nest("- ", "", 10_001))), ErrTooDeep)
}
