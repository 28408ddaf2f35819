package yamlinput

import (
	"errors"

	"go.yaml.in/yaml/v3"

	"github.com/triggerd/triggerd/internal/text/nesting"
)

// Documents returns the first two documents of another program's file, which has no schema here and may use aliases.
func Documents(data []byte) ([]yaml.Node, *Error) {
	data, fault := sourceOf(data)
	if fault != nil {
		return nil, fault
	}
	return parse(data, "not YAML: an alias (*name) has no anchor; quote a string that begins with an asterisk")
}

// parse is decode with an error that has the line of the fault. unknownAlias is the message for an alias without an anchor.
func parse(data []byte, unknownAlias string) ([]yaml.Node, *Error) {
	docs, err := decode(data)
	if deep, ok := errors.AsType[*nesting.LineError](err); ok {
		return nil, &Error{Line: deep.Line, Message: deep.Error()}
	}
	if err != nil {
		return nil, new(syntaxError(data, err, unknownAlias))
	}
	return docs, nil
}
