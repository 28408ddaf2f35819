package triggers

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/triggerd/triggerd/internal/base/smallfile"
	"github.com/triggerd/triggerd/internal/cli/internal/input"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/cli/internal/resource"
	"github.com/triggerd/triggerd/internal/cli/internal/triggersfile"
	"github.com/triggerd/triggerd/pkg/server/apply"
)

// readDrafts reads triggers from a file. That has one trigger's fields, entries that were copied from a triggers.yaml,
// or a whole triggers.yaml. name, if set, chooses one.
func readDrafts(path, tenant, name string) ([]output.Item, error) {
	text, err := smallfile.ReadOrStdin(path, triggersfile.MaxBytes)
	if err != nil {
		return nil, fmt.Errorf("--file: read the file: %w", err)
	}
	var file *apply.File
	switch root := rootOf(text); {
	case root.Kind == yaml.SequenceNode:
		file, err = parseEntries(path, text)
	case listsTriggers(root):
		file, err = apply.Parse(path, text)
	case name != "":
		return nil, errNameOrDraft
	case len(text) > input.BodyMaxBytes:
		return nil, fmt.Errorf("%s: a trigger has at most %d bytes", path, input.BodyMaxBytes)
	default:
		draft, err := resource.SubscriptionResource.ParseBody(path, text)
		return []output.Item{draft}, err
	}
	if err != nil {
		return nil, err
	}
	return chooseDrafts(path, file.Triggers(tenant), name)
}

var errNameOrDraft = errors.New("pass either a trigger's name, or a draft with --file")

// rootOf returns the top node of a text; an empty one if it is no YAML, which its parser then reports.
func rootOf(text []byte) *yaml.Node {
	var document yaml.Node
	if yaml.Unmarshal(text, &document) != nil || len(document.Content) == 0 {
		return &yaml.Node{}
	}
	return document.Content[0]
}

func listsTriggers(root *yaml.Node) bool {
	for pair := range slices.Chunk(root.Content, 2) {
		if slices.Contains([]string{"tenants", "triggers", "subscriptions"}, pair[0].Value) {
			return true
		}
	}
	return false
}

// parseEntries parses a list of triggers. Its errors have the lines of the text.
func parseEntries(path string, text []byte) (*apply.File, error) {
	entries := "\n" + strings.TrimPrefix(string(text), "---")
	indented := strings.NewReplacer("\r\n", "\n ", "\r", "\n ", "\n", "\n ").Replace(entries)
	file, err := apply.Parse(path, []byte("triggers:"+indented))
	errs, _ := errors.AsType[apply.Errors](err)
	for i := range errs {
		errs[i].Line = max(errs[i].Line-1, 1)
	}
	return file, err
}

func chooseDrafts(path string, listed []apply.Subscription, name string) (drafts []output.Item, _ error) {
	var names []string
	for i := range listed {
		names = append(names, listed[i].Name)
		if name != "" && name != listed[i].Name {
			continue
		}
		text, err := json.Marshal(&listed[i])
		if err != nil {
			return nil, err
		}
		draft, err := output.DecodeItem(text)
		if err != nil {
			return nil, err
		}
		drafts = append(drafts, draft)
	}
	switch {
	case len(names) == 0:
		return nil, fmt.Errorf("%s has no trigger for this tenant", path)
	case len(drafts) == 0:
		return nil, fmt.Errorf("%s has no such trigger: name one of %s", path, strings.Join(names, ", "))
	}
	return drafts, nil
}
