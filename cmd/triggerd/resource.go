package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/base/smallfile"
	"github.com/triggerd/triggerd/internal/service/client"
	"github.com/triggerd/triggerd/internal/text/yamlinput"
	"github.com/triggerd/triggerd/internal/wording"
)

// These commands are the same for boards, bots, hooks, subscriptions and projections.

// resource is one such kind.
type resource struct {
	// one is what one is called, path where the API lists them, and command
	// the command that does.
	one, path, command string
	// cols are the columns of its list. What shows one has more, too.
	cols, more []column
	// hasSecret reports whether a secret was made for a new one, if none was given. Nil means never.
	hasSecret func(answer []byte) bool
}

// kind is a type for each resource, so that its commands are types of their
// own.
type kind interface{ resource() *resource }

// missing explains a "not found" and says how to list what exists.
func (r *resource) missing(err error, tenant, id string) error {
	err = missing(err, "there is no %s %s of tenant %s: `triggerd %s ls --tenant %s` lists them", r.one, id, tenant, r.command, tenant)
	if gone, ok := errors.AsType[*missingError](err); ok {
		gone.name, gone.list = id, tenantPath(tenant, r.path)
	}
	return err
}

// unknown says of a refused filter which of its names does not exist. Other errors stay.
func (a *apiClient) unknown(ctx context.Context, err error, tenant string, names map[*resource]string) error {
	if !isStatus(err, http.StatusUnprocessableEntity) {
		return err
	}
	for r, name := range names {
		if name == "" {
			continue
		}
		if _, gone := a.Get(ctx, tenantPath(tenant, r.path, name), nil, nil); isStatus(gone, http.StatusNotFound) {
			return r.missing(gone, tenant, name)
		}
	}
	return err
}

// withResource opens the API and calls do with the path of the named resource. It explains a "not found".
func withResource[K kind](ctx context.Context, std streams, f *apiFlags, t tenantFlag, name string, do func(a *apiClient, path string) error) error {
	var k K
	r := k.resource()
	return t.of(ctx, f, std, func(a *apiClient) error {
		return r.missing(do(a, t.path(r.path, name)), t.Tenant, name)
	})
}

type lsCmd[K kind] struct {
	tenantFlag
	listFlags
	apiFlags
}

// Run lists.
func (c *lsCmd[K]) Run(ctx context.Context, std streams) error {
	if err := c.check(); err != nil {
		return err
	}
	var k K
	r := k.resource()
	return c.of(ctx, &c.apiFlags, std, func(a *apiClient) error {
		return noTenant(c.Tenant, c.list(ctx, a, c.path(r.path), nil, r.cols))
	})
}

// namedFlags name one thing.
type namedFlags struct {
	Name string `arg:"" help:"Its name."`
	tenantFlag
}

type showCmd[K kind] struct {
	namedFlags
	outputFlag
	apiFlags
}

// Run shows one.
func (c *showCmd[K]) Run(ctx context.Context, std streams) error {
	return withResource[K](ctx, std, &c.apiFlags, c.tenantFlag, c.Name, func(a *apiClient, path string) error {
		var text json.RawMessage
		if _, err := a.Get(ctx, path, nil, &text); err != nil {
			return err
		}
		text = c.nameColumns(ctx, a, path)(text)
		i, err := decodeItem(text)
		if err != nil {
			return err
		}
		var k K
		cols := slices.Concat(k.resource().cols, k.resource().more)
		warn(a, i)
		return c.show(a.out, text, append(cols, otherFields(i, cols)...)...)
	})
}

type deleteCmd[K kind] struct {
	namedFlags
	apiFlags
}

// Run deletes one.
func (c *deleteCmd[K]) Run(ctx context.Context, std streams) error {
	var k K
	return withResource[K](ctx, std, &c.apiFlags, c.tenantFlag, c.Name, func(a *apiClient, path string) error {
		var left struct {
			Dangling []struct {
				Kind string `json:"kind"`
				Name string `json:"name"`
			} `json:"dangling"`
		}
		if _, err := a.Do(ctx, client.Request{Method: http.MethodDelete, Path: path}, &left); err != nil {
			return err
		}
		for _, d := range left.Dangling {
			a.note("the %s %s still refers to it", wording.Kind(d.Kind), d.Name)
		}
		return a.say("%s %s deleted", k.resource().one, c.Name)
	})
}

// setter sets the fields of a body that flags were given for.
type setter[F any] interface {
	*F
	set(body item) error
}

type createCmd[K kind, F any, P setter[F]] struct {
	Name string `arg:"" optional:"" help:"Its name, unless --file has it."`
	tenantFlag
	Flags F      `embed:""`
	File  string `short:"f" env:"-" help:"Its fields, as YAML or JSON; - is standard input. Flags take precedence." placeholder:"FILE"`
	outputFlag
	apiFlags
}

// Run makes one.
func (c *createCmd[K, F, P]) Run(ctx context.Context, std streams) error {
	var k K
	r := k.resource()
	body, err := r.bodyOf(c.File)
	if err != nil {
		return err
	}
	if c.Name != "" {
		body["name"] = c.Name
	}
	if body["name"] == nil {
		return errors.New("pass a name, or a --file with one")
	}
	if err := P(&c.Flags).set(body); err != nil {
		return err
	}
	addColumnIDs(body, nil)
	return c.of(ctx, &c.apiFlags, std, func(a *apiClient) error {
		var text json.RawMessage
		err := a.Create(ctx, c.path(r.path), body, &text)
		if name, _ := body["name"].(string); isStatus(err, http.StatusConflict) {
			if _, gone := a.Get(ctx, c.path(r.path, name), nil, nil); gone == nil {
				return fmt.Errorf("%w: `triggerd %s edit %s` changes it", err, r.command, name)
			}
		}
		if err != nil {
			return noTenant(c.Tenant, err)
		}
		if i, err := decodeItem(text); err == nil && body["secret"] == nil && i["secret"] == nil && r.hasSecret != nil && r.hasSecret(text) {
			a.note("The response with its secret was lost: `triggerd %s rotate %s --tenant %s` generates a new one.", r.command, i.str("name"), c.Tenant)
		}
		return c.made(a, text, r.one+" "+fmt.Sprint(body["name"])+" created")
	})
}

type editCmd[K kind, F any, P setter[F]] struct {
	namedFlags
	Flags F      `embed:""`
	File  string `short:"f" env:"-" help:"The fields to change, as YAML or JSON; - is standard input. Flags take precedence." placeholder:"FILE"`
	outputFlag
	apiFlags
}

// editTries limits how often an edit is tried while there are concurrent edits.
const editTries = 5

// Run edits one: what no flag and no file names stays as it is.
func (c *editCmd[K, F, P]) Run(ctx context.Context, std streams) error {
	var k K
	change, err := k.resource().bodyOf(c.File)
	if err != nil {
		return err
	}
	if err := P(&c.Flags).set(change); err != nil {
		return err
	}
	if len(change) == 0 {
		return errors.New("nothing to change: pass a flag or --file")
	}
	return withResource[K](ctx, std, &c.apiFlags, c.tenantFlag, c.Name, func(a *apiClient, path string) error {
		text, err := replace(ctx, a, path, func(was item) item {
			delete(was, "status")
			addColumnIDs(change, was)
			was.merge(change)
			return was
		})
		if err != nil {
			return err
		}
		return c.made(a, text, k.resource().one+" "+c.Name+" updated")
	})
}

// replace replaces the thing at the path by what change makes of it.
func replace(ctx context.Context, a *apiClient, path string, change func(was item) item) (out json.RawMessage, err error) {
	for range editTries {
		var text json.RawMessage
		etag, err := a.Get(ctx, path, nil, &text)
		if err != nil {
			return nil, err
		}
		was, err := decodeItem(text)
		if err != nil {
			return nil, err
		}
		_, err = a.Do(ctx, client.Request{Method: http.MethodPut, Path: path, Body: change(was), IfMatch: etag}, &out)
		if !isStatus(err, http.StatusPreconditionFailed) {
			return out, err
		}
	}
	return nil, errors.New("too many concurrent edits; retry")
}

type replaceCmd[K kind] struct {
	Name string `arg:"" optional:"" help:"Its name, if the file does not have it."`
	tenantFlag
	File string `short:"f" required:"" env:"-" help:"All its fields, as YAML or JSON; - is standard input." placeholder:"FILE"`
	outputFlag
	apiFlags
}

// Run replaces one. Fields that the file lacks get their defaults, and a secret stays.
func (c *replaceCmd[K]) Run(ctx context.Context, std streams) error {
	var k K
	body, err := k.resource().bodyOf(c.File)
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
	return withResource[K](ctx, std, &c.apiFlags, c.tenantFlag, name, func(a *apiClient, path string) error {
		text, err := replace(ctx, a, path, func(was item) item {
			addColumnIDs(body, was)
			return body
		})
		if err != nil {
			return err
		}
		return c.made(a, text, k.resource().one+" "+name+" replaced")
	})
}

// merge sets the fields of change. It sets those of mappings one by one, and the entries of
// a list by their ids if they have some. So an edit changes only what it names.
func (i item) merge(change item) {
	for name, v := range change {
		was, now := mapping(i[name]), mapping(v)
		if was == nil || now == nil {
			i[name] = byID(i[name], v)
			continue
		}
		was.merge(now)
		i[name] = was
	}
}

// byID returns the list was with the entries of the list now merged into it, if those have ids.
// Otherwise it returns now.
func byID(was, now any) any {
	old, _ := was.([]any)
	entries, _ := now.([]any)
	if len(entries) == 0 {
		return now
	}
	merged := slices.Clone(old)
	for _, entry := range entries {
		id := mapping(entry)["id"]
		if id == nil {
			return now
		}
		at := slices.IndexFunc(merged, func(e any) bool { return mapping(e)["id"] == id })
		if at < 0 {
			at = len(merged) // a column for unfinished cards goes before the terminal ones at the end
			for at > 0 && mapping(merged[at-1])["terminal"] == true && mapping(entry)["terminal"] != true {
				at--
			}
			merged = slices.Insert(merged, at, entry)
			continue
		}
		e := mapping(merged[at])
		e.merge(mapping(entry))
		merged[at] = e
	}
	return merged
}

// mapping returns v if it is one, else nil.
func mapping(v any) item {
	switch v := v.(type) {
	case item:
		return v
	case map[string]any:
		return v
	}
	return nil
}

// bodyMaxBytes is the largest file with fields that is read.
const bodyMaxBytes = 256 << 10

// readFile reads a small file, or standard input if the path is -.
func readFile(path string) ([]byte, error) {
	text, err := smallfile.ReadOrStdin(path, bodyMaxBytes)
	if err != nil {
		return nil, fmt.Errorf("read the file: %w", err)
	}
	return text, nil
}

type (
	enableCmd[K kind] struct {
		namedFlags
		apiFlags
	}
	disableCmd[K kind] struct {
		namedFlags
		apiFlags
	}
)

// Run enables one.
func (c *enableCmd[K]) Run(ctx context.Context, std streams) error {
	return turn[K](ctx, std, &c.namedFlags, &c.apiFlags, "enable")
}

// Run disables one.
func (c *disableCmd[K]) Run(ctx context.Context, std streams) error {
	return turn[K](ctx, std, &c.namedFlags, &c.apiFlags, "disable")
}

func turn[K kind](ctx context.Context, std streams, n *namedFlags, f *apiFlags, verb string) error {
	var k K
	return withResource[K](ctx, std, f, n.tenantFlag, n.Name, func(a *apiClient, path string) error {
		if err := a.Post(ctx, path+"/"+verb, nil, nil); err != nil {
			return err
		}
		if err := a.say("%s %s is %sd", k.resource().one, n.Name, verb); err != nil || verb != "enable" || k.resource() != &subscriptionResource {
			return err
		}
		held, _, err := a.List(ctx, n.path("effects"), url.Values{"state": {"held"}, "reason": {"disabled"}, "subscription": {n.Name}}, 1)
		if len(held) > 0 {
			a.note("Launches that had already consumed their label when it was disabled stay held: `triggerd launches release --all --state held --trigger %s` releases them.", n.Name)
		}
		return err
	})
}

// secretFlag has a secret.
type secretFlag struct {
	SecretFile string `env:"-" help:"File with its secret; by default one is generated and shown." placeholder:"FILE"`
}

func (f *secretFlag) set(body item) error { return secretFrom(f.SecretFile, body, "secret") }

// secretFrom sets a field to the text of a file, if one is given.
func secretFrom(path string, body item, field string) error {
	if path == "" {
		return nil
	}
	text, err := readFile(path)
	if err != nil {
		return err
	}
	secret := strings.TrimRight(string(text), "\r\n")
	if field == "token" { // unlike a signing secret, it is text without spaces around it
		secret = strings.TrimSpace(string(yamlinput.UTF8(text)))
	}
	if secret == "" {
		return fmt.Errorf("%s is empty: it must contain the %s", path, field)
	}
	body[field] = secret
	return nil
}

type rotateCmd[K kind] struct {
	namedFlags
	secretFlag
	Finish bool `env:"-" help:"Finish the rotation: only the new secret is valid."`
	Cancel bool `env:"-" help:"Cancel the rotation: only the old secret is valid."`
	outputFlag
	apiFlags
}

// Run begins a rotation, or ends one.
func (c *rotateCmd[K]) Run(ctx context.Context, std streams) error {
	if (c.Finish && c.Cancel) || ((c.Finish || c.Cancel) && c.SecretFile != "") {
		return errors.New("pass only one of --finish, --cancel and --secret-file: a rotation is started, then finished or cancelled")
	}
	body := item{}
	if err := c.set(body); err != nil {
		return err
	}
	var k K
	return withResource[K](ctx, std, &c.apiFlags, c.tenantFlag, c.Name, func(a *apiClient, path string) error {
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
		if i, err := decodeItem(text); err == nil && i.str("status.rotating_since") != "" {
			a.note("Both secrets work now. --finish revokes the old one.")
			if k.resource() == &hookResource {
				a.note("Before that, run `triggerd github connect` or `triggerd connect` again: it sets the new secret on the tracker. Or set it there yourself.")
			}
		}
		return c.made(a, text, k.resource().one+" "+c.Name+" has a new secret")
	})
}

func (c *rotateCmd[K]) end(ctx context.Context, a *apiClient, path, says string) error {
	if _, err := a.Do(ctx, client.Request{Method: http.MethodDelete, Path: path}, nil); err != nil {
		return err
	}
	return a.say("%s", says)
}
