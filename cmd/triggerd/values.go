package main

import (
	"strings"
	"time"

	"github.com/alecthomas/kong"

	"github.com/triggerd/triggerd/internal/duration"
)

// names are the values of a flag that takes several: --label bug,docs or --label bug --label
// docs. A comma within a name is written \\,. An empty text is no name: --label "" removes the
// labels in an edit.
type names []string

// Decode implements kong.MapperValue.
func (n *names) Decode(ctx *kong.DecodeContext) error {
	var text string
	if err := ctx.Scan.PopValueInto("name", &text); err != nil {
		return err
	}
	if *n == nil {
		*n = names{}
	}
	for _, name := range kong.SplitEscaped(text, ',') {
		if name = strings.TrimSpace(name); name != "" {
			*n = append(*n, name)
		}
	}
	return nil
}

// age is a duration of a flag that is sent to the API.
type age time.Duration

// UnmarshalText implements encoding.TextUnmarshaler.
func (a *age) UnmarshalText(text []byte) error {
	d, err := duration.Parse(string(text))
	*a = age(d)
	return err
}
