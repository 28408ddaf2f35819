package legacy

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/danielgtaylor/huma/v2"
	"go.yaml.in/yaml/v3"

	"github.com/triggerd/triggerd/internal/text/yamlinput"
)

// TranslateFile rewrites the deprecated forms in a triggers.yaml: enabled, and {bot: NAME} as an
// actor. It returns errs, which are those of yamlinput.Read, updated accordingly.
func TranslateFile(root *yaml.Node, errs []yamlinput.Error) []yamlinput.Error {
	for i, tenant := range entries(root, "tenants") {
		errs = translateLists(tenant, fmt.Sprintf("tenants[%d].", i), errs)
	}
	return translateLists(root, "", errs)
}

// translateLists is TranslateFile for the lists in one mapping, whose paths begin with prefix.
func translateLists(parent *yaml.Node, prefix string, errs []yamlinput.Error) []yamlinput.Error {
	for _, kind := range []string{"triggers", subscriptions, projections} {
		for j, item := range entries(parent, kind) {
			path := fmt.Sprintf("%s%s[%d]", prefix, kind, j)
			if line, problem := translateEnabled(item); problem != "" {
				errs = append(errs, yamlinput.Error{Line: line, Path: path + ".enabled", Message: problem})
			}
			for k, actor := range entries(valueOf(item, "on"), "actors") {
				if bot := valueOf(actor, "bot"); bot != nil && len(actor.Content) == 2 && bot.Kind == yaml.ScalarNode {
					*actor = yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: "bot:" + bot.Value, Line: actor.Line}
					at := fmt.Sprintf("%s.on.actors[%d]", path, k)
					errs = slices.DeleteFunc(errs, func(e yamlinput.Error) bool { return e.Path == at })
				}
			}
		}
	}
	return errs
}

// translateEnabled replaces the key enabled by disabled, or returns why it can't.
func translateEnabled(item *yaml.Node) (line int, problem string) {
	at := keyIndex(item, "enabled")
	if at < 0 {
		return 0, ""
	}
	key := item.Content[at]
	value := item.Content[at+1]
	item.Content = slices.Delete(item.Content, at, at+2)
	var enabled bool
	switch {
	case value.ShortTag() == "!!null" || value.Kind != yaml.ScalarNode || value.Decode(&enabled) != nil:
		return key.Line, "must be true or false"
	case valueOf(item, "disabled") != nil:
		return key.Line, "can't be combined with disabled: omit the deprecated enabled"
	}
	key.Value = "disabled"
	item.Content = append(item.Content, key, &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!bool", Value: strconv.FormatBool(!enabled), Line: key.Line})
	return 0, ""
}

// releasedKeys has the keys of lists that servers up to 0.3.0 know by another name.
var releasedKeys = map[string]string{"triggers": subscriptions, "connections": hooks}

// ReleasedFile returns a triggers.yaml with the keys that every server knows, on the same lines. A
// mapping that has both keys of a list stays as it is. asWritten turns the paths in a server's errors
// into those of the given file.
func ReleasedFile(data []byte) (text string, asWritten *strings.Replacer) {
	var paths []string
	text = yamlinput.RenameKeys(data, func(root *yaml.Node) map[*yaml.Node]string {
		parents := map[string]*yaml.Node{"": root}
		for i, tenant := range entries(root, "tenants") {
			parents[fmt.Sprintf("tenants[%d].", i)] = tenant
		}
		names := make(map[*yaml.Node]string)
		for prefix, parent := range parents {
			for key, released := range releasedKeys {
				if at := keyIndex(parent, key); at >= 0 && keyIndex(parent, released) < 0 {
					names[parent.Content[at]] = released
					paths = append(paths, prefix+released+"[", prefix+key+"[")
				}
			}
		}
		return names
	})
	return text, strings.NewReplacer(paths...)
}

// keyIndex returns the index of a key in the content of a mapping, or -1.
func keyIndex(n *yaml.Node, key string) int {
	for i := 0; n != nil && n.Kind == yaml.MappingNode && i+1 < len(n.Content); i += 2 {
		if n.Content[i].Kind == yaml.ScalarNode && n.Content[i].Value == key {
			return i
		}
	}
	return -1
}

func valueOf(n *yaml.Node, key string) *yaml.Node {
	if at := keyIndex(n, key); at >= 0 {
		return n.Content[at+1]
	}
	return nil
}

func entries(n *yaml.Node, key string) []*yaml.Node {
	if list := valueOf(n, key); list != nil && list.Kind == yaml.SequenceNode {
		return list.Content
	}
	return nil
}

// DescribeFile adds the deprecated forms to the schemas of triggers.yaml, for editors.
func DescribeFile(schemas huma.Registry) {
	for _, name := range []string{"Subscription", "Projection"} {
		addProperties(schemas, schemas.Map()[name], []field{enabledField})
	}
	actors := schemas.Map()["EventFilter"].Properties["actors"]
	actors.Items = &huma.Schema{AnyOf: []*huma.Schema{actors.Items, {
		Type: huma.TypeObject, Deprecated: true, Description: "deprecated: use bot:NAME", AdditionalProperties: false,
		Properties: map[string]*huma.Schema{"bot": {Type: huma.TypeString}}, Required: []string{"bot"},
	}}}
}
