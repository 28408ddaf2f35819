package input

import (
	"reflect"
	"strings"

	"github.com/alecthomas/kong"

	"github.com/triggerd/triggerd/internal/text/duration"
)

// Names are the values of a flag that takes several: --label bug,docs or --label bug --label
// docs. A comma within a name is written \\,. An empty text is no name: --label "" removes the
// labels in an edit.
type Names []string

// Decode implements kong.MapperValue.
func (n *Names) Decode(ctx *kong.DecodeContext) error {
	var text string
	if err := ctx.Scan.PopValueInto("name", &text); err != nil {
		return err
	}
	if *n == nil {
		*n = Names{}
	}
	for _, name := range kong.SplitEscaped(text, ',') {
		if name = strings.TrimSpace(name); name != "" {
			*n = append(*n, name)
		}
	}
	return nil
}

// DecodeDuration reads every flag and variable that is a time.Duration.
func DecodeDuration(ctx *kong.DecodeContext, target reflect.Value) error {
	var text string
	if err := ctx.Scan.PopValueInto("duration", &text); err != nil {
		return err
	}
	d, err := duration.Parse(text)
	target.SetInt(int64(d))
	return err
}
