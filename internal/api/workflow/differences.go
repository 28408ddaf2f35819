package workflow

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/server/apply"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// valueMaxBytes limits a value of the user's file in a difference.
const valueMaxBytes = 200

// reasons explains the lines of the workflow without which it does harm.
var reasons = map[string]string{
	"when: event.notice.from_run": " (without the line `when: event.notice.from_run`, it also fires for people's own pull requests)",
}

// section is a triggers.yaml, or one of its tenants.
type section struct {
	ID                            string
	Tenants                       []section
	Bots, Triggers, Subscriptions []yaml.Node
}

// settings has the values of a bot or a trigger by path, such as on.kinds.
type settings map[string]string

// Differences lists the settings of today's workflow that a triggers.yaml lacks, or has with another value. It
// leaves out what only the file has, which may be secret. valid is false if the text is no such file.
func (p *Plan) Differences(text []byte) (lines []string, valid bool) {
	have, valid := p.resourcesOf(text)
	if !valid {
		return nil, false
	}
	today, _ := p.resourcesOf([]byte(p.complete))
	for _, resource := range slices.Sorted(maps.Keys(today)) {
		if have[resource] == nil {
			lines = append(lines, resource+" is not in the file")
			continue
		}
		for _, path := range slices.Sorted(maps.Keys(today[resource])) {
			was, is := have[resource][path], today[resource][path]
			if was != is {
				was = tracker.Clip(redact.Secrets(redact.OneLine(was)), valueMaxBytes)
				lines = append(lines, resource+": "+path+": "+cmp.Or(was, "not set")+" → "+is+reasons[path+": "+is])
			}
		}
	}
	return lines, true
}

// resourcesOf returns a file's bots and triggers for the plan's tenant, by names such as "trigger fix".
func (p *Plan) resourcesOf(text []byte) (_ map[string]settings, valid bool) {
	var top section
	_, err := apply.Parse("", text)
	if err != nil || yaml.Unmarshal(text, &top) != nil {
		return nil, false
	}
	if at := slices.IndexFunc(top.Tenants, func(s section) bool { return s.ID == p.tenant }); at >= 0 {
		top = top.Tenants[at]
	}
	resources := make(map[string]settings)
	for kind, nodes := range map[string][]yaml.Node{"bot": top.Bots, "trigger": slices.Concat(top.Triggers, top.Subscriptions)} {
		for i := range nodes {
			s := settings{}
			s.add("", &nodes[i])
			resources[kind+" "+s["name"]] = s
		}
	}
	return resources, true
}

func (s settings) add(path string, n *yaml.Node) {
	switch n.Kind {
	case yaml.MappingNode:
		for pair := range slices.Chunk(n.Content, 2) {
			s.add(strings.TrimPrefix(path+"."+pair[0].Value, "."), pair[1])
		}
	case yaml.SequenceNode:
		var values []string
		for _, item := range n.Content {
			values = append(values, item.Value)
		}
		slices.Sort(values) // the workflow's lists are sets
		s[path] = "[" + strings.Join(values, ", ") + "]"
	default:
		s[path] = n.Value
	}
}
