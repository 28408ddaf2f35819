package resource

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/input"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/cli/internal/view"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Resource is one such kind.
type Resource struct {
	// one is what one is called, path where the API lists them, and command
	// the command that does.
	one, path, command string
	// cols are the columns of its list. What shows one has more, too.
	cols, more []output.Column
	// hasSecret reports whether a secret was made for a new one, if none was given. Nil means never.
	hasSecret func(answer []byte) bool
}

// Kind is a type for each resource, so that its commands are types of their
// own.
type Kind interface{ resource() *Resource }

// Missing explains a "not found" and says how to list what exists.
func (r *Resource) Missing(err error, tenant, id string) error {
	if r.mayBeTitle(err, id) {
		what := fmt.Sprintf("%q is not a trigger's name: `triggerd triggers ls --tenant %s` lists names and titles", id, tenant)
		err = &call.MissingError{What: what, Malformed: true}
	}
	err = call.Missing(err, "there is no %s %s of tenant %s: `triggerd %s ls --tenant %s` lists them", r.one, id, tenant, r.command, tenant)
	if gone, ok := errors.AsType[*call.MissingError](err); ok {
		gone.Name, gone.List = id, call.TenantPath(tenant, r.path)
	}
	return err
}

// mayBeTitle reports whether the API has rejected the form of what was given as a trigger's name.
func (r *Resource) mayBeTitle(err error, given string) bool {
	if r != &SubscriptionResource || tracker.ValidName(tracker.NameOf(given)) {
		return false
	}
	return call.RejectsField(err, "path.name", "query.subscription", "body.filter.subscription")
}

// UnknownName says of a refused filter which of its names does not exist. Other errors stay.
func UnknownName(ctx context.Context, a *call.APIClient, err error, tenant string, names map[*Resource]string) error {
	if !call.IsStatus(err, http.StatusUnprocessableEntity) {
		return err
	}
	for r, name := range names {
		if name == "" {
			continue
		}
		if r.mayBeTitle(err, name) {
			return r.Missing(err, tenant, name)
		}
		if _, gone := a.Get(ctx, call.TenantPath(tenant, r.path, name), nil, nil); call.IsStatus(gone, http.StatusNotFound) {
			return r.Missing(gone, tenant, name)
		}
	}
	return err
}

// WithResource opens the API and calls do with the path of the named resource. It explains a "not found".
func WithResource[K Kind](ctx context.Context, std output.Streams, f *call.APIFlags, t call.TenantFlag, name string, do func(a *call.APIClient, path string) error) error {
	var k K
	r := k.resource()
	return t.Of(ctx, f, std, func(a *call.APIClient) error {
		return r.Missing(do(a, t.Path(r.path, name)), t.Tenant, name)
	})
}

// LsCmd lists the resources of a kind.
type LsCmd[K Kind] struct {
	call.TenantFlag
	call.ListFlags
	call.APIFlags
}

// Run lists.
func (c *LsCmd[K]) Run(ctx context.Context, std output.Streams) error {
	if err := c.Check(); err != nil {
		return err
	}
	var k K
	r := k.resource()
	return c.Of(ctx, &c.APIFlags, std, func(a *call.APIClient) error {
		return call.NoTenant(c.Tenant, c.List(ctx, a, c.Path(r.path), nil, r.cols))
	})
}

// NamedFlags name one thing.
type NamedFlags struct {
	Name string `arg:"" help:"Its name."`
	call.TenantFlag
}

// ShowCmd shows one resource.
type ShowCmd[K Kind] struct {
	NamedFlags
	call.OutputFlag
	call.APIFlags
}

// Run shows one.
func (c *ShowCmd[K]) Run(ctx context.Context, std output.Streams) error {
	return WithResource[K](ctx, std, &c.APIFlags, c.TenantFlag, c.Name, func(a *call.APIClient, path string) error {
		return c.Print(ctx, a, path)
	})
}

// Print shows the resource at a path.
func (c *ShowCmd[K]) Print(ctx context.Context, a *call.APIClient, path string) error {
	var text json.RawMessage
	if _, err := a.Get(ctx, path, nil, &text); err != nil {
		return err
	}
	text = c.NameColumns(ctx, a, path)(text)
	i, err := output.DecodeItem(text)
	if err != nil {
		return err
	}
	var k K
	cols := slices.Concat(k.resource().cols, k.resource().more)
	call.Warn(a, i)
	return c.Show(a.Out, text, append(cols, view.OtherFields(i, cols)...)...)
}

// DeleteCmd deletes a resource.
type DeleteCmd[K Kind] struct {
	NamedFlags
	call.APIFlags
}

// Run deletes one.
func (c *DeleteCmd[K]) Run(ctx context.Context, std output.Streams) error {
	var k K
	return WithResource[K](ctx, std, &c.APIFlags, c.TenantFlag, c.Name, func(a *call.APIClient, path string) error {
		var left struct {
			Dangling []struct {
				Kind string `json:"kind"`
				Name string `json:"name"`
			} `json:"dangling"`
			Notes []string `json:"notes"`
		}
		if _, err := a.Do(ctx, client.Request{Method: http.MethodDelete, Path: path}, &left); err != nil {
			return err
		}
		call.NoteAll(a, left.Notes)
		for _, d := range left.Dangling {
			a.Note("the %s %s still refers to it", wording.Kind(d.Kind), d.Name)
		}
		return a.Say("%s %s deleted", k.resource().one, c.Name)
	})
}

// Setter sets the fields of a body that flags were given for.
type Setter[F any] interface {
	*F
	Set(body output.Item) error
}

// CreateCmd creates a resource from a file and the flags F.
type CreateCmd[K Kind, F any, P Setter[F]] struct {
	Name string `arg:"" optional:"" help:"Its name, unless --file has it."`
	call.TenantFlag
	Flags F      `embed:""`
	File  string `short:"f" env:"-" help:"Its fields, as YAML or JSON; - is standard input. Flags take precedence." placeholder:"FILE"`
	call.OutputFlag
	call.APIFlags
}

// CreatesTenant lets the command create the first tenant.
func (*CreateCmd[K, F, P]) CreatesTenant() {}

// Run makes one.
func (c *CreateCmd[K, F, P]) Run(ctx context.Context, std output.Streams) error {
	var k K
	r := k.resource()
	body, err := r.BodyOf(c.File)
	if err != nil {
		return err
	}
	if c.Name != "" {
		body["name"] = c.Name
	}
	if err := P(&c.Flags).Set(body); err != nil {
		return err
	}
	if body["name"] == nil {
		return errors.New("pass a name, or a --file with one")
	}
	addColumnIDs(body, nil)
	return c.Of(ctx, &c.APIFlags, std, func(a *call.APIClient) error {
		expected := r.forecast(ctx, a, c.Path(r.path), body)
		var text json.RawMessage
		err := a.Create(ctx, c.Path(r.path), body, &text)
		if name, _ := body["name"].(string); call.IsStatus(err, http.StatusConflict) {
			if _, gone := a.Get(ctx, c.Path(r.path, name), nil, nil); gone == nil {
				return fmt.Errorf("%w: `triggerd %s edit %s` changes it", err, r.command, name)
			}
		}
		if err != nil {
			return call.NoTenant(c.Tenant, err)
		}
		if i, err := output.DecodeItem(text); err == nil && body["secret"] == nil && i["secret"] == nil && r.hasSecret != nil && r.hasSecret(text) {
			a.Note("The response with its secret was lost: `triggerd %s rotate %s --tenant %s` generates a new one.", r.command, i.Str("name"), c.Tenant)
		}
		defer expected.note(a)
		return c.Made(a, text, r.one+" "+fmt.Sprint(body["name"])+" created")
	})
}

// EditCmd changes the fields that a file and the flags F name.
type EditCmd[K Kind, F any, P Setter[F]] struct {
	NamedFlags
	Flags F      `embed:""`
	File  string `short:"f" env:"-" help:"The fields to change, as YAML or JSON; - is standard input. Flags take precedence." placeholder:"FILE"`
	call.OutputFlag
	call.APIFlags
}

// editTries limits how often an edit is tried while there are concurrent edits.
const editTries = 5

// Run edits one: what no flag and no file names stays as it is.
func (c *EditCmd[K, F, P]) Run(ctx context.Context, std output.Streams) error {
	var k K
	change, err := k.resource().BodyOf(c.File)
	if err != nil {
		return err
	}
	if err := P(&c.Flags).Set(change); err != nil {
		return err
	}
	if len(change) == 0 {
		return errors.New("nothing to change: pass a flag or --file")
	}
	return WithResource[K](ctx, std, &c.APIFlags, c.TenantFlag, c.Name, func(a *call.APIClient, path string) error {
		var before output.Item
		var expected forecast
		text, err := Replace(ctx, a, path, func(was output.Item) output.Item {
			before = specOf(was)
			delete(was, "status")
			addColumnIDs(change, was)
			was.Merge(change)
			expected = k.resource().forecast(ctx, a, c.Path(k.resource().path), was)
			return was
		})
		if err != nil {
			return err
		}
		after, err := output.DecodeItem(text)
		if err != nil {
			return err
		}
		if k.resource() == &BoardResource && needsReplace(before, after, change) {
			a.Note("An edit does not reorder or remove columns. To do that, save `triggerd boards show %[1]s --tenant %[2]s -o yaml` to a file, "+
				"change its columns, and run `triggerd boards replace %[1]s --tenant %[2]s -f FILE`.", c.Name, c.Tenant)
		}
		defer expected.note(a)
		return c.Made(a, text, k.resource().one+" "+c.Name+" "+specResult(before, specOf(after), change))
	})
}

// Replace replaces the thing at the path by what change makes of it.
func Replace(ctx context.Context, a *call.APIClient, path string, change func(was output.Item) output.Item) (out json.RawMessage, err error) {
	for range editTries {
		var text json.RawMessage
		etag, err := a.Get(ctx, path, nil, &text)
		if err != nil {
			return nil, err
		}
		was, err := output.DecodeItem(text)
		if err != nil {
			return nil, err
		}
		_, err = a.Do(ctx, client.Request{Method: http.MethodPut, Path: path, Body: change(was), IfMatch: etag}, &out)
		if !call.IsStatus(err, http.StatusPreconditionFailed) {
			return out, err
		}
	}
	return nil, errors.New("too many concurrent edits; retry")
}

// ReplaceCmd replaces a resource with the contents of a file.
type ReplaceCmd[K Kind] struct {
	Name string `arg:"" optional:"" help:"Its name, if the file does not have it."`
	call.TenantFlag
	File string `short:"f" required:"" env:"-" help:"All its fields, as YAML or JSON; - is standard input." placeholder:"FILE"`
	call.OutputFlag
	call.APIFlags
}

// Run replaces one. Fields that the file lacks get their defaults, and a secret stays.
func (c *ReplaceCmd[K]) Run(ctx context.Context, std output.Streams) error {
	var k K
	body, err := k.resource().BodyOf(c.File)
	if err != nil {
		return err
	}
	if c.Name != "" {
		body["name"] = c.Name
	}
	name, _ := body["name"].(string)
	if name == "" {
		return errors.New("pass a name, or a --file with one")
	}
	return WithResource[K](ctx, std, &c.APIFlags, c.TenantFlag, name, func(a *call.APIClient, path string) error {
		expected := k.resource().forecast(ctx, a, c.Path(k.resource().path), body)
		text, err := Replace(ctx, a, path, func(was output.Item) output.Item {
			addColumnIDs(body, was)
			return body
		})
		if err != nil {
			return err
		}
		defer expected.note(a)
		return c.Made(a, text, k.resource().one+" "+name+" replaced")
	})
}

type (
	// EnableCmd enables a trigger or a projection.
	EnableCmd[K Kind] struct {
		NamedFlags
		call.APIFlags
	}
	// DisableCmd disables a trigger or a projection.
	DisableCmd[K Kind] struct {
		NamedFlags
		call.APIFlags
	}
)

// Run enables one.
func (c *EnableCmd[K]) Run(ctx context.Context, std output.Streams) error {
	return turn[K](ctx, std, &c.NamedFlags, &c.APIFlags, "enable")
}

// Run disables one.
func (c *DisableCmd[K]) Run(ctx context.Context, std output.Streams) error {
	return turn[K](ctx, std, &c.NamedFlags, &c.APIFlags, "disable")
}

func turn[K Kind](ctx context.Context, std output.Streams, n *NamedFlags, f *call.APIFlags, verb string) error {
	var k K
	return WithResource[K](ctx, std, f, n.TenantFlag, n.Name, func(a *call.APIClient, path string) error {
		var expected forecast
		if verb == "enable" {
			expected = k.resource().forecast(ctx, a, path, nil)
		}
		var turned output.Item
		if err := a.Post(ctx, path+"/"+verb, nil, &turned); err != nil {
			return err
		}
		call.NoteManaged(a, turned)
		call.NoteLaunches(a, turned)
		if err := a.Say("%s %s is %sd", k.resource().one, n.Name, verb); err != nil || verb != "enable" || k.resource() != &SubscriptionResource {
			return err
		}
		call.Warn(a, turned)
		expected.note(a)
		if output.ItemAs[trigger.SubscriptionSpec](turned).Timed() {
			a.Note("Enabling a trigger starts all its timers again. To keep them, pause and resume it instead.")
		}
		held, _, err := a.List(ctx, n.Path("effects"), url.Values{"state": {"held"}, "reason": {"disabled"}, "subscription": {n.Name}}, 1)
		if len(held) > 0 {
			a.Note("Launches that were held when it was disabled stay held: `triggerd launches release --all --state held --trigger %s%s` releases them.",
				n.Name, a.TenantHint(ctx, n.Tenant))
		}
		return err
	})
}

// SecretFlag has a secret.
type SecretFlag struct {
	SecretFile string `env:"-" help:"File with its secret; by default one is generated and shown." placeholder:"FILE"`
}

// Set adds the secret to a request's body, if a file is given.
func (f *SecretFlag) Set(body output.Item) error { return SecretFrom(f.SecretFile, body, "secret") }

// SecretFrom sets a field to the text of a file, if one is given.
func SecretFrom(path string, body output.Item, field string) error {
	if path == "" {
		return nil
	}
	text, err := input.ReadFile(path)
	if err != nil {
		return err
	}
	secret := strings.TrimSpace(string(text))
	if secret == "" {
		return fmt.Errorf("%s is empty: it must contain the %s", path, field)
	}
	body[field] = secret
	return nil
}

// RotateCmd rotates the secret of a bot or a connection.
type RotateCmd[K Kind] struct {
	NamedFlags
	SecretFlag
	Finish bool `env:"-" help:"Finish the rotation: only the new secret is valid."`
	Cancel bool `env:"-" help:"Cancel the rotation: only the old secret is valid."`
	call.OutputFlag
	call.APIFlags
}

// Run begins a rotation, or ends one.
func (c *RotateCmd[K]) Run(ctx context.Context, std output.Streams) error {
	if (c.Finish && c.Cancel) || ((c.Finish || c.Cancel) && c.SecretFile != "") {
		return errors.New("pass only one of --finish, --cancel and --secret-file: a rotation is started, then finished or cancelled")
	}
	body := output.Item{}
	if err := c.Set(body); err != nil {
		return err
	}
	var k K
	return WithResource[K](ctx, std, &c.APIFlags, c.TenantFlag, c.Name, func(a *call.APIClient, path string) error {
		switch {
		case c.Finish:
			return c.end(ctx, a, path+"/secret/previous", k.resource().one+" "+c.Name+": only the new secret is valid")
		case c.Cancel:
			return c.end(ctx, a, path+"/secret/next", k.resource().one+" "+c.Name+": only the old secret is valid")
		}
		var text json.RawMessage
		if err := a.Post(ctx, path+"/secret", body, &text); err != nil {
			return err
		}
		if i, err := output.DecodeItem(text); err == nil && i.Str("status.rotating_since") != "" {
			a.Note("Both secrets work now. --finish revokes the old one.")
			if k.resource() == &hookResource {
				a.Note("Before that, run `triggerd github connect` or `triggerd connect` again: it sets the new secret on the tracker. Or set it there yourself.")
			}
		}
		return c.Made(a, text, k.resource().one+" "+c.Name+" has a new secret")
	})
}

func (c *RotateCmd[K]) end(ctx context.Context, a *call.APIClient, path, says string) error {
	if _, err := a.Do(ctx, client.Request{Method: http.MethodDelete, Path: path}, nil); err != nil {
		return err
	}
	return a.Say("%s", says)
}
