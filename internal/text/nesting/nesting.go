// Package nesting limits how deep configuration may nest, in each format that triggerd reads. A reader calls it first,
// because the work for a value can grow with the square of its depth. Syntax errors are left to the reader.
package nesting

import (
	"bytes"
	"encoding/xml"
	"fmt"
)

// Max is the number of mappings and lists that may enclose a value, including the outermost one.
const Max = 200

// ErrTooDeep is the error of all checks. The caller names the file or the field.
var ErrTooDeep = fmt.Errorf("must not have more than %d nested levels", Max)

// CheckJSON checks JSON that may have comments. It uses no parser, because the one for comments recurses without a limit.
func CheckJSON(text []byte) error {
	depth := 0
	for len(text) > 0 {
		rest := text[1:]
		switch first := text[0]; {
		case first == '{' || first == '[':
			depth++
		case first == '}' || first == ']':
			depth--
		case first == '"':
			rest = afterString(rest)
		case bytes.HasPrefix(text, []byte("//")):
			_, rest, _ = bytes.Cut(text, []byte("\n"))
		case bytes.HasPrefix(text, []byte("/*")):
			_, rest, _ = bytes.Cut(text[2:], []byte("*/"))
		}
		if depth > Max {
			return ErrTooDeep
		}
		text = rest
	}
	return nil
}

// afterString returns what follows the closing quote of a JSON string.
func afterString(text []byte) []byte {
	for i := 0; i < len(text); i++ {
		switch text[i] {
		case '\\':
			i++
		case '"':
			return text[i+1:]
		}
	}
	return nil
}

// CheckXML checks the elements of a document. It consumes the decoder.
func CheckXML(decoder *xml.Decoder) error {
	for depth := 0; depth <= Max; {
		token, _ := decoder.Token()
		switch token.(type) {
		case xml.StartElement:
			depth++
		case xml.EndElement:
			depth--
		case nil: // the end, or a syntax error
			return nil
		}
	}
	return ErrTooDeep
}
