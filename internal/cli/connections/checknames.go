package connections

import (
	"github.com/alecthomas/kong"

	"github.com/triggerd/triggerd/internal/provider/checktext"
)

// checkNames is like names, but a comma in parentheses belongs to its name.
type checkNames []string

// Decode implements kong.MapperValue.
func (n *checkNames) Decode(ctx *kong.DecodeContext) error {
	var text string
	if err := ctx.Scan.PopValueInto("pattern", &text); err != nil {
		return err
	}
	if *n == nil { // an empty value clears the list
		*n = checkNames{}
	}
	*n = append(*n, checktext.Split(text)...)
	return nil
}
