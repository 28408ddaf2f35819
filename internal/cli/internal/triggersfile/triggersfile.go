// Package triggersfile reads and applies a triggers.yaml, for apply and serve.
package triggersfile

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/base/smallfile"
	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/pkg/server/apply"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Post has the API apply the file. Top-level lists go to the given tenant. Other files are applied
// as an admin, or else as an editor of the one tenant that they describe.
func (f *File) Post(ctx context.Context, a *call.APIClient, tenant string, body api.ApplyBody) (result apply.Result, err error) {
	a.AllowLongCalls() // a dry run forecasts every trigger, and hanging up would stop an apply halfway
	if f.Parsed.IsTopLevel() && a.HasNoTenant(ctx) {
		request := client.Request{Method: http.MethodPost, Path: client.Path("apply"), Query: url.Values{"first_tenant": {tenant}}, Body: body}
		_, err = a.Do(ctx, request, &result)
		return result, err
	}
	if f.Parsed.IsTopLevel() {
		err = a.Post(ctx, call.TenantPath(tenant, "apply"), body, &result)
		return result, call.NoTenant(tenant, err)
	}
	err = a.Post(ctx, client.Path("apply"), body, &result)
	if !call.IsStatus(err, http.StatusNotFound) && !call.IsStatus(err, http.StatusForbidden) {
		return result, err
	}
	tenants := f.Parsed.Tenants()
	if len(tenants) != 1 {
		return result, errors.New("an admin's token is required to apply a file with several tenants")
	}
	return result, call.NoTenant(tenants[0], a.Post(ctx, call.TenantPath(tenants[0], "apply"), body, &result))
}

// Place names the file for the lines of it that the API refuses.
func (f *File) Place(err error) error {
	var refused *client.Error
	if !errors.As(err, &refused) {
		return err
	}
	var errs apply.Errors
	for _, field := range refused.Fields {
		if field.Line == 0 {
			return err
		}
		errs = append(errs, apply.Error{File: f.path, Line: field.Line, Path: field.Field, Message: field.Message})
	}
	if len(errs) == 0 {
		return err
	}
	return errs
}

// File is a triggers.yaml that is well formed.
type File struct {
	path   string
	Parsed *apply.File
	// Text is the content as UTF-8.
	Text string
}

// Read reads and parses a file, or standard input if the path is -.
func Read(path string) (*File, error) {
	data, err := smallfile.ReadOrStdin(path, MaxBytes)
	if err != nil {
		return nil, err
	}
	if path == "-" {
		path = "stdin" // its name in errors
	}
	file, err := apply.Parse(path, data)
	if err != nil {
		return nil, err
	}
	return &File{path, file, string(data)}, nil
}

// Apply applies the file to a store and shows what that changes.
func (f *File) Apply(ctx context.Context, store trigger.Store, sealer trigger.Sealer, dryRun bool, std output.Streams) error {
	result, err := apply.Apply(ctx, f.Parsed, apply.Params{
		Store: store, Sealer: sealer, Clock: store, Getenv: os.LookupEnv, ReadFile: f.ReadFile,
		DryRun: dryRun,
	})
	if err != nil && !result.Changed() {
		return err
	}
	if _, werr := result.WriteTo(std.Out); err == nil {
		err = werr
	}
	for _, line := range result.Notices() {
		fmt.Fprintln(std.Err, line)
	}
	return err
}

// ReadFile reads a secret's file. A relative path starts at the directory of the triggers.yaml.
func (f *File) ReadFile(path string) ([]byte, error) {
	if !filepath.IsAbs(path) {
		path = filepath.Join(filepath.Dir(f.path), path)
	}
	return smallfile.Read(path, smallfile.CredentialMaxBytes)
}

// MaxBytes is the size of the largest triggers.yaml.
const MaxBytes = 1 << 20
