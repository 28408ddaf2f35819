package apply

import (
	"fmt"
	"iter"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/triggerd/triggerd/internal/manage/config"
	"github.com/triggerd/triggerd/internal/text/yamlinput"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// fileMaxBytes is the maximum size of a file.
const fileMaxBytes = 1 << 20

const emptyFile = "the file is empty: tenants is required, or a list such as boards, bots or triggers"

// TenantsMax is the maximum number of tenants in a file.
const TenantsMax = 100

// File is a triggers.yaml that was read and is well formed. Whether what it
// refers to exists is for Apply to see. It is never changed once made, so
// that any number of goroutines may use it.
type File struct {
	name string
	// policy is empty if the file owns no triggers.
	policy string
	// tenants has the entries of the list tenants.
	tenants []Tenant
	// firstSection is the index of tenants[0] in the text. Only sets it.
	firstSection int
	// topLevel has the lists of a file without tenants, and is otherwise nil.
	topLevel *Tenant
	// lines has the line of each field that was read, by path.
	lines map[string]int
	// oddLimits has the text of each limit that is no plain integer, by path.
	oddLimits map[string]string
	// hasGoBots is set by ParseWithGoBots.
	hasGoBots bool
	// skipsSecrets is set by Preview.
	skipsSecrets bool
}

// These are the format of a file: what people set of each resource, and where the texts of
// secrets are. The schema of these types checks a file, and helps editors (JSONSchema).
type (
	content struct {
		Policy  string   `json:"policy,omitempty" pattern:"^[a-z0-9][a-z0-9-]{0,62}$" doc:"a name for the file's triggers together. With it, apply disables the triggers that the file no longer lists"`
		Tenants []Tenant `json:"tenants,omitempty" maxItems:"100" doc:"tenants with their settings and resources; without it, the other lists apply to the current tenant"`

		Boards        []Board        `json:"boards,omitempty" maxItems:"100"`
		Bots          []Bot          `json:"bots,omitempty" maxItems:"200"`
		Connections   []Hook         `json:"connections,omitempty" maxItems:"100" doc:"connections to trackers"`
		Hooks         []Hook         `json:"hooks,omitempty" maxItems:"100" doc:"hooks for custom events"`
		Triggers      []Subscription `json:"triggers,omitempty" maxItems:"2000"`
		Subscriptions []Subscription `json:"subscriptions,omitempty" maxItems:"2000" deprecated:"true" doc:"another name for triggers, which earlier exports have"`
		Projections   []Projection   `json:"projections,omitempty" maxItems:"100"`
	}
	// Tenant is a tenant with its resources.
	Tenant struct {
		ID            string                `json:"id" pattern:"^[A-Za-z0-9_-]{1,64}$"`
		Name          string                `json:"name,omitempty" doc:"the display name, which is cut at 200 characters. If omitted, the stored one is kept, and a new tenant has its id"`
		PerDay        *int                  `json:"launches_per_day,omitempty" minimum:"0" maximum:"1000000" doc:"the maximum number of launches per day (UTC); further ones wait for the next day. 0 means no limit. If omitted, the stored one is kept"`
		MemberLimits  *trigger.MemberLimits `json:"member_limits,omitempty" doc:"replaces the limits of the tenant's members; {} restores the server's defaults. If omitted, the stored ones are kept"`
		Boards        []Board               `json:"boards,omitempty" maxItems:"100"`
		Bots          []Bot                 `json:"bots,omitempty" maxItems:"200"`
		Connections   []Hook                `json:"connections,omitempty" maxItems:"100" doc:"connections to trackers"`
		Hooks         []Hook                `json:"hooks,omitempty" maxItems:"100" doc:"hooks for custom events"`
		Triggers      []Subscription        `json:"triggers,omitempty" maxItems:"2000"`
		Subscriptions []Subscription        `json:"subscriptions,omitempty" maxItems:"2000" deprecated:"true" doc:"another name for triggers, which earlier exports have"`
		Projections   []Projection          `json:"projections,omitempty" maxItems:"100"`
	}
	// Board is a board of a tenant.
	Board struct {
		config.Named
		tracker.BoardSpec
	}
	// Bot is a bot of a tenant.
	Bot struct {
		config.Named
		trigger.BotSpec
		Secret *Secret `json:"secret,omitempty" doc:"where to read its secret from; if omitted, the stored secret is kept"`
	}
	// Hook is a hook of a tenant.
	Hook struct {
		config.Named
		trigger.HookSpec
		Secret *Secret `json:"secret,omitempty" doc:"where to read its secret from; if omitted, the stored secret is kept"`
		Token  *Secret `json:"token,omitempty" doc:"where to read a GitHub token from, or the private key of the App app_id; if omitted, the stored one is kept"`
	}
	// Subscription is a subscription of a tenant.
	Subscription struct {
		config.Named
		trigger.SubscriptionSpec
	}
	// Projection is a projection of a tenant.
	Projection struct {
		config.Named
		trigger.ProjectionSpec
	}
	// Secret says where the text of a secret is: in one of the two.
	Secret struct {
		SecretRef
		Initial bool `json:"initial,omitempty" doc:"use it only if the bot or hook has no stored secret yet"`
	}
)

// IsTopLevel reports whether the file has its lists at the top level. Such a file names no tenant:
// see Params.Tenant.
func (f *File) IsTopLevel() bool { return f.topLevel != nil }

// sections returns each tenant's part of the file, by its path. That of top-level lists is empty.
func (f *File) sections() iter.Seq2[string, *Tenant] {
	return func(yield func(string, *Tenant) bool) {
		if f.IsTopLevel() {
			yield("", f.topLevel)
			return
		}
		for i := range f.tenants {
			if !yield(fmt.Sprintf("tenants[%d]", f.firstSection+i), &f.tenants[i]) {
				return
			}
		}
	}
}

// item is a resource in a file.
type item struct {
	kind, path string
	name       string
	spec       any // a pointer, such as *trigger.BotSpec
	secret     *Secret
	token      *Secret // of a hook
}

// secrets returns the references to secrets, by the names of their fields.
func (it *item) secrets() iter.Seq2[string, *Secret] {
	return func(yield func(string, *Secret) bool) {
		_ = (it.secret == nil || yield("secret", it.secret)) && (it.token == nil || yield("token", it.token))
	}
}

// items returns the tenant's resources.
func (t *Tenant) items(path string) []item {
	hook := func(h *Hook) item { return item{name: h.Name, spec: &h.HookSpec, secret: h.Secret, token: h.Token} }
	rule := func(s *Subscription) item { return item{name: s.Name, spec: &s.SubscriptionSpec} }
	return slices.Concat(
		each(path, "boards", &config.Boards, t.Boards, func(b *Board) item { return item{name: b.Name, spec: &b.BoardSpec} }),
		each(path, "bots", &config.Bots, t.Bots, func(b *Bot) item { return item{name: b.Name, spec: &b.BotSpec, secret: b.Secret} }),
		each(path, "connections", &config.Hooks, t.Connections, hook),
		each(path, "hooks", &config.Hooks, t.Hooks, hook),
		each(path, "triggers", &config.Subscriptions, t.Triggers, rule),
		each(path, "subscriptions", &config.Subscriptions, t.Subscriptions, rule),
		each(path, "projections", &config.Projections, t.Projections, func(p *Projection) item { return item{name: p.Name, spec: &p.ProjectionSpec} }),
	)
}

func each[T, S any](path, key string, k *config.Kind[S], list []T, f func(*T) item) []item {
	out := make([]item, len(list))
	for i := range list {
		out[i] = f(&list[i])
		out[i].kind, out[i].path = k.Name, fmt.Sprintf("%s[%d]", match.FieldPath(path, key), i)
	}
	return out
}

// lineOf returns the line of the path, or of the nearest thing around it that
// has one.
func (f *File) lineOf(path string) int {
	for path != "" {
		if line, ok := f.lines[path]; ok {
			return line
		}
		path = path[:max(0, strings.LastIndexAny(path, ".["))]
	}
	return max(1, f.lines[""])
}

func (f *File) errorf(path, format string, args ...any) Error {
	return Error{File: f.name, Line: f.lineOf(path), Path: path, Message: fmt.Sprintf(format, args...)}
}

// Parse reads a file; name is what errors call it. The error is an Errors
// with everything that was found: text that is not YAML, more than one
// document, aliases, fields that are unknown, missing, given twice or of a
// wrong type, names that are malformed or taken, and what is past a limit.
func Parse(name string, data []byte) (*File, error) {
	return parseInto(&File{name: name}, data)
}

func parseInto(file *File, data []byte) (*File, error) {
	file.lines = make(map[string]int)
	file.oddLimits = make(map[string]string)
	p := &parser{file: file, failed: make(map[string]bool)}
	if root := p.document(data); root != nil {
		p.read(root)
	}
	if err := p.errs.orNil(); err != nil {
		return nil, err
	}
	return p.file, nil
}

// document returns the one document's top node, or nil after an error.
func (p *parser) document(data []byte) *yaml.Node {
	if len(data) > fileMaxBytes {
		p.errorf(1, "", "the file has %d bytes, at most %d are allowed", len(data), fileMaxBytes)
		return nil
	}
	schemas, format := fileSchema()
	root, errs := yamlinput.Read(data, schemas, format)
	for _, e := range errs {
		p.errorf(e.Line, e.Path, "%s", e.Message)
	}
	if root == nil && len(errs) == 0 {
		p.errorf(1, "", emptyFile)
	}
	return root
}
