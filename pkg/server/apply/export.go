package apply

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/triggerd/triggerd/internal/manage/config"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/store/member"
	"github.com/triggerd/triggerd/internal/text/projecturl"
	"github.com/triggerd/triggerd/internal/text/yamltext"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Exported is a tenant as a file describes it.
type Exported struct {
	// File is the text of a triggers.yaml. Applied to where it comes from, it
	// changes nothing; applied elsewhere, with the secrets, it makes the same.
	File string `json:"file" doc:"the contents of a triggers.yaml"`
	// Secrets are the environment variables that the file takes secrets from
	// where there are none yet.
	Secrets []string `json:"secrets" doc:"the environment variables from which the secrets of new bots and hooks are read"`
	// LeftOut has what can't be applied.
	LeftOut []LeftOut `json:"left_out" doc:"what can't be applied and is omitted"`

	// byMembers has the kinds and names of what members have created.
	byMembers []string
	// hasDeclared is set if the tenant has declared boards, which no file describes.
	hasDeclared bool
}

// LeftOut is a resource that can't be applied.
type LeftOut struct {
	Kind string `json:"kind"`
	Name string `json:"name"`
	Why  string `json:"why"`
}

// Export describes a tenant by a file, without its secrets. It returns tracker.ErrNotFound,
// a *trigger.RefusedError if the tenant is too large for a file, or the store's error.
func Export(ctx context.Context, tenantID string, store trigger.Store) (*Exported, error) {
	return ExportWithSchema(ctx, tenantID, store, schemaURL)
}

// ExportWithSchema is Export with the address of the schema that the file names for editors.
func ExportWithSchema(ctx context.Context, tenantID string, store trigger.Store, schema string) (*Exported, error) {
	tenant, err := store.Tenants().Get(ctx, "", tenantID)
	if err != nil {
		return nil, fmt.Errorf("export %s: %w", tenantID, err)
	}
	refs, err := config.ReadReferences(ctx, store, tenantID)
	if err != nil {
		return nil, fmt.Errorf("export %s: %w", tenantID, err)
	}
	out := &Exported{Secrets: []string{}, LeftOut: []LeftOut{}}
	secret := func(kind, name, field string) *Secret {
		env := strings.ToUpper(strings.ReplaceAll(strings.Join([]string{variablePrefix(tenantID), kind, name, field}, "_"), "-", "_"))
		out.Secrets = append(out.Secrets, env)
		return &Secret{SecretRef{Env: env}, true}
	}
	t := Tenant{ID: tenant.ID}
	if tenant.LaunchesPerDay != 0 {
		t.PerDay = &tenant.LaunchesPerDay
	}
	if tenant.Name != tenant.ID {
		t.Name = tenant.Name
	}
	if tenant.MemberLimits != (trigger.MemberLimits{}) {
		t.MemberLimits = &tenant.MemberLimits
	}
	hidden := false
	err = errors.Join(
		export(ctx, store, refs, out, &config.Boards, tenantID, func(n config.Named, b *tracker.Board) {
			if b.IsDeclared() {
				out.hasDeclared = true
			} else {
				t.Boards = append(t.Boards, Board{n, b.BoardSpec})
			}
		}),
		export(ctx, store, refs, out, &config.Bots, tenantID, func(n config.Named, b *trigger.Bot) {
			b.BotSpec = config.ShowBot(b.BotSpec)
			hidden = hidden || config.HidesURL(b.URL)
			bot := Bot{n, b.BotSpec, nil}
			if b.Secret != "" {
				bot.Secret = secret("bot", n.Name, "secret")
			}
			t.Bots = append(t.Bots, bot)
		}),
		export(ctx, store, refs, out, &config.Hooks, tenantID, func(n config.Named, h *trigger.Hook) {
			hook := Hook{Named: n, HookSpec: config.Shown(h.HookSpec)}
			if h.Secret != "" || !h.IsSocket() {
				hook.Secret = secret("hook", n.Name, "secret")
			}
			if h.HasToken() {
				hook.Token = secret("hook", n.Name, "token")
			}
			if h.Provider == trigger.ProviderWebhook {
				t.Hooks = append(t.Hooks, hook)
			} else {
				t.Connections = append(t.Connections, hook)
			}
		}),
		export(ctx, store, refs, out, &config.Subscriptions, tenantID, func(n config.Named, s *trigger.Subscription) {
			t.Triggers = append(t.Triggers, Subscription{n, config.Shown(s.SubscriptionSpec)})
		}),
		export(ctx, store, refs, out, &config.Projections, tenantID, func(n config.Named, p *trigger.Projection) {
			t.Projections = append(t.Projections, Projection{n, config.Shown(p.ProjectionSpec)})
		}),
		refs.Err(),
	)
	if err == nil {
		err = out.write(&t, hidden, schema)
	}
	if err != nil {
		return nil, fmt.Errorf("export %s: %w", tenantID, err)
	}
	return out, nil
}

// variablePrefix returns the beginning of a tenant's variables. Their names have only capitals and no hyphens, so an id
// such as Acme or a_b gets a hash. Otherwise its tenant would share secrets with acme or a-b.
func variablePrefix(tenantID string) string {
	if tracker.ValidName(tenantID) {
		return tenantID
	}
	sum := sha256.Sum256([]byte(tenantID))
	return fmt.Sprintf("%s_%x", tenantID, sum[:4])
}

// export calls add for each resource of a kind that can be applied.
func export[T any](ctx context.Context, store trigger.Store, refs *config.References, out *Exported, k *config.Kind[T], tenantID string, add func(config.Named, *T)) error {
	list, err := k.Table(store).List(ctx, tenantID)
	for i := range list {
		v := &list[i]
		named := config.Named{Name: tracker.NameOf(trigger.KeyOf(v).ID)}
		why := strings.Join(config.Dangling(refs, k, v), ", ")
		if why != "" {
			why = "refers to something deleted: " + why
		}
		if s, ok := any(v).(*trigger.Subscription); ok && trigger.CheckFeatures("", s.Requires) != nil {
			why = "requires a newer version: " + strings.Join(s.Requires, ", ")
		}
		if why != "" {
			out.LeftOut = append(out.LeftOut, LeftOut{k.Name, named.Name, why})
			continue
		}
		if member.Owns(v) {
			out.byMembers = append(out.byMembers, wording.Kind(k.Name)+" "+named.Name)
		}
		add(named, v)
	}
	return err
}

// write writes the file.
func (x *Exported) write(t *Tenant, hidden bool, schema string) error {
	var b bytes.Buffer
	b.WriteString(projecturl.SchemaLine(schema))
	fmt.Fprintf(&b, "# The tenant %s of triggerd.", t.ID)
	if len(x.Secrets) > 0 {
		b.WriteString(" When this file is applied, secrets are read only for bots and hooks that don't\n# exist yet; stored ones are kept.")
	}
	b.WriteString("\n")
	if hidden {
		b.WriteString("# /*** is the rest of a bot's URL, which may contain a token: write it in full if the bot does not exist yet.\n")
	}
	if x.hasDeclared {
		b.WriteString("# Declared boards are omitted: the application must send them before triggers can name them.\n")
	}
	for _, name := range x.byMembers {
		fmt.Fprintf(&b, "# by a member: %s. Review it: if this file creates or changes it, the limits of members no longer apply.\n", name)
	}
	for _, l := range x.LeftOut {
		fmt.Fprintf(&b, "# omitted: %s %s: %s\n", l.Kind, l.Name, l.Why)
	}
	if err := writeYAML(&b, content{Tenants: []Tenant{*t}}); err != nil {
		return err
	}
	if b.Len() > fileMaxBytes {
		return &trigger.RefusedError{Why: fmt.Sprintf("the tenant is too large for a file: it would have %d bytes, and at most %d are allowed", b.Len(), fileMaxBytes)}
	}
	x.File = b.String()
	return nil
}

// YAML returns the subscription as it stands in an exported file.
func (s Subscription) YAML() (string, error) {
	s.SubscriptionSpec = config.WithoutDefaults(s.SubscriptionSpec)
	var b strings.Builder
	err := writeYAML(&b, []Subscription{s})
	return b.String(), err
}

func writeYAML(w io.Writer, v any) error {
	return yamltext.Write(w, v, func(doc *yaml.Node) { shorten(doc, "") })
}

// inline are the fields that are written on one line.
var inline = []string{"on", "if", "secret", "token", "columns", "columns[]", "consume"}

// keepsFalse are the fields for which false differs from leaving them out.
var keepsFalse = []string{"record", "lock", "attribution"}

// shorten puts the inline fields on one line, and removes what is false, which is the default of
// all other fields. It leaves the body of a bot's requests alone. key is the node's field.
func shorten(n *yaml.Node, key string) {
	if key == "body" || n.Kind == yaml.ScalarNode {
		return
	}
	if slices.Contains(inline, key) {
		n.Style = yaml.FlowStyle
	}
	if n.Kind == yaml.SequenceNode {
		for _, item := range n.Content {
			shorten(item, key+"[]")
		}
		return
	}
	var kept []*yaml.Node
	for field := range slices.Chunk(n.Content, 2) {
		name := field[0]
		value := field[1]
		isDefault := value.Value == "false" && value.Tag != "!!str" && !slices.Contains(keepsFalse, name.Value)
		if !isDefault && !unset(key+"."+name.Value, value) {
			shorten(value, name.Value)
			kept = append(kept, field...)
		}
	}
	n.Content = kept
}

// unset reports whether a field is one that the API always returns, and is empty.
func unset(field string, value *yaml.Node) bool {
	switch field {
	case "triggers[].bot", "[].bot", "connections[].board", "hooks[].board":
		return value.Value == ""
	case "connections[].columns", "hooks[].columns":
		var columns trigger.HookColumns
		return value.Decode(&columns) == nil && columns == trigger.HookColumns{}
	}
	return false
}
