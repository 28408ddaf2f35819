package cli

import (
	"cmp"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2/casing"
)

// uncalledCommands returns patterns for kong.IgnoreFields that match the commands of a group which the arguments
// don't call, and likewise within the called command. It returns none if the arguments name no command of the group.
func uncalledCommands(group reflect.Type, args []string) []string {
	if len(args) == 0 {
		return nil
	}
	var called reflect.Type
	var others []string
	for field := range group.Fields() {
		if _, isCommand := field.Tag.Lookup("cmd"); !isCommand {
			continue
		}
		name := cmp.Or(field.Tag.Get("name"), casing.Kebab(field.Name))
		if args[0] == name || slices.Contains(commandAliases[name], args[0]) {
			called = field.Type
		} else {
			others = append(others, field.Name)
		}
	}
	if called == nil {
		return nil
	}
	pattern := `^` + regexp.QuoteMeta(group.Name()) + `\.(` + strings.Join(others, "|") + `)$`
	return append(uncalledCommands(called, args[1:]), pattern)
}
