package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/base/smallfile"
	"github.com/triggerd/triggerd/internal/service/client"
	"github.com/triggerd/triggerd/internal/service/legacy"
	"github.com/triggerd/triggerd/internal/wording"
	"github.com/triggerd/triggerd/pkg/server/api"
	"github.com/triggerd/triggerd/pkg/server/apply"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

type applyCmd struct {
	File     string `arg:"" optional:"" twin:"triggers.yaml" help:"The file, by default triggers.yaml, or - for standard input; paths in it are relative to its directory, or else to the current one."`
	FileFlag string `name:"file" short:"f" help:"The file, instead of the argument." placeholder:"FILE"`
	DryRun   bool   `help:"Show what would change, without changing anything."`
	Check    bool   `env:"-" help:"Like --dry-run, but exit with 2 if anything would change."`
	Tenant   string `help:"The tenant for a file with top-level lists; by default that of the login or the token, or the only one. If there is no tenant yet, it is created." placeholder:"ID"`
	outputFlag
	apiFlags
}

// Run applies a file. What is wrong with the file alone is said without a
// server or a database.
func (c *applyCmd) Run(ctx context.Context, std streams) error {
	file, err := readTriggers(c.File)
	if err != nil {
		return err
	}
	secrets, err := file.file.Secrets(os.LookupEnv, file.readFile)
	if err != nil {
		return err
	}
	if err := c.resolveTenant(ctx, file.file); err != nil {
		return err
	}
	body := api.ApplyBody{File: file.text, DryRun: c.DryRun || c.Check}
	for ref, text := range secrets {
		body.Secrets = append(body.Secrets, api.ApplySecret{Env: ref.Env, File: ref.File, Text: text})
	}
	a, err := c.open(ctx, std, !body.DryRun)
	if err != nil {
		return err
	}
	defer a.Close()
	result, err := file.post(ctx, a, c.Tenant, body)
	if err != nil {
		return file.place(err)
	}
	if !c.forPeople() {
		err = c.print(a.out, result)
	} else {
		_, err = io.WriteString(a.out, result.String())
	}
	if err == nil && c.Check && result.Changed() {
		return errDiffers
	}
	return err
}

// resolveTenant finds the tenant for top-level lists. A file that names its tenants takes precedence
// over the defaults, but must not contradict the flag.
func (c *applyCmd) resolveTenant(ctx context.Context, file *apply.File) (err error) {
	if !file.IsTopLevel() {
		if c.Tenant != "" && c.Tenant != os.Getenv("TRIGGERD_TENANT") && !slices.Equal(file.Tenants(), []string{c.Tenant}) {
			return tracker.Fieldf("--tenant", "differs from the tenants that the file names: omit the flag, or move the file's lists to its top level")
		}
		return nil
	}
	if c.Tenant == "" {
		c.Tenant, err = c.defaultTenant(ctx)
		if errors.Is(err, errNoTenantYet) {
			c.Tenant = firstTenant
			return nil
		}
		return err
	}
	return checkTenant(c.Tenant)
}

// post has the API apply the file. Top-level lists go to the given tenant. Other files are applied
// as an admin, or else as an editor of the one tenant that they describe.
func (f *triggersFile) post(ctx context.Context, a *apiClient, tenant string, body api.ApplyBody) (result apply.Result, err error) {
	if f.file.IsTopLevel() && a.hasNoTenant(ctx) {
		request := client.Request{Method: http.MethodPost, Path: client.Path("apply"), Query: url.Values{"first_tenant": {tenant}}, Body: body}
		_, err = a.Do(ctx, request, &result)
		return result, err
	}
	if f.file.IsTopLevel() {
		err = a.Post(ctx, tenantPath(tenant, "apply"), body, &result)
		return result, noTenant(tenant, err)
	}
	err = a.Post(ctx, client.Path("apply"), body, &result)
	if !isStatus(err, http.StatusNotFound) && !isStatus(err, http.StatusForbidden) {
		return result, err
	}
	tenants := f.file.Tenants()
	if len(tenants) != 1 {
		return result, errors.New("an admin's token is required to apply a file with several tenants")
	}
	return result, noTenant(tenants[0], a.Post(ctx, tenantPath(tenants[0], "apply"), body, &result))
}

// place names the file for the lines of it that the API refuses.
func (f *triggersFile) place(err error) error {
	var refused *client.Error
	if !errors.As(err, &refused) {
		return err
	}
	var errs apply.Errors
	for _, field := range refused.Fields {
		if field.Line == 0 {
			return err
		}
		errs = append(errs, apply.Error{File: f.path, Line: field.Line, Path: f.asWritten.Replace(field.Field), Message: field.Message})
	}
	if len(errs) == 0 {
		return err
	}
	return errs
}

// triggersFile is a triggers.yaml that is well formed.
type triggersFile struct {
	path string
	file *apply.File
	// text is what a server of any version reads, and asWritten translates its paths.
	text      string
	asWritten *strings.Replacer
}

func readTriggers(path string) (*triggersFile, error) {
	data, err := smallfile.ReadOrStdin(path, workflowMaxBytes)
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
	text, asWritten := legacy.ReleasedFile(data)
	return &triggersFile{path, file, text, asWritten}, nil
}

// apply applies the file to a store and shows what that changes.
func (f *triggersFile) apply(ctx context.Context, store trigger.Store, sealer trigger.Sealer, dryRun bool, std streams) error {
	result, err := apply.Apply(ctx, f.file, apply.Params{
		Store: store, Sealer: sealer, Clock: store, Getenv: os.LookupEnv, ReadFile: f.readFile,
		DryRun: dryRun,
	})
	if err != nil && !result.Changed() {
		return err
	}
	if _, werr := result.WriteTo(std.out); err == nil {
		err = werr
	}
	return err
}

func (f *triggersFile) readFile(path string) ([]byte, error) {
	if !filepath.IsAbs(path) {
		path = filepath.Join(filepath.Dir(f.path), path)
	}
	return smallfile.Read(path, smallfile.CredentialMaxBytes)
}

type exportCmd struct {
	Tenant string `help:"Only this tenant. By default that of the login or the token, or else all tenants." placeholder:"ID"`
	apiFlags
}

// Run writes a triggers.yaml.
func (c *exportCmd) Run(ctx context.Context, std streams) error {
	if c.Tenant != "" {
		if err := checkTenant(c.Tenant); err != nil {
			return err
		}
	}
	return c.with(ctx, std, func(a *apiClient) error {
		tenants := []string{c.Tenant}
		if c.Tenant == "" {
			var err error
			if tenants, err = allTenants(ctx, a); err != nil {
				return err
			}
		}
		// All are read before any is written: half an export looks like one.
		var file strings.Builder
		for i, id := range tenants {
			var x apply.Exported
			if _, err := a.Get(ctx, tenantPath(id, "export"), nil, &x); err != nil {
				return noTenant(id, err)
			}
			for _, l := range x.LeftOut {
				a.note("omitted: %s %s of %s: %s", wording.Kind(l.Kind), l.Name, id, l.Why)
			}
			head, things, ok := strings.Cut(x.File, "tenants:\n")
			if !ok {
				return fmt.Errorf("tenant %s: the server did not return a triggers.yaml", id)
			}
			if i == 0 {
				file.WriteString(head + "tenants:\n" + things)
			} else {
				_, comments, _ := strings.Cut(head, "\n") // the schema is named once
				file.WriteString(comments + things)
			}
		}
		if len(tenants) == 0 {
			file.WriteString("tenants: []\n")
		}
		_, err := io.WriteString(a.out, file.String())
		return err
	})
}

// allTenants lists the tenants' ids, as many as a file may describe.
func allTenants(ctx context.Context, a *apiClient) (ids []string, err error) {
	items, next, err := a.List(ctx, client.Path("tenants"), nil, apply.TenantsMax)
	if err != nil {
		return nil, missing(err, "an admin's token is required to export all tenants: pass --tenant for one")
	}
	if next != "" {
		return nil, fmt.Errorf("there are more than %d tenants, the limit for one file: export them one by one, with --tenant", apply.TenantsMax)
	}
	for _, text := range items {
		var tenant ops.TenantStatus
		if err := json.Unmarshal(text, &tenant); err != nil {
			return nil, err
		}
		if tenant.Status != "active" {
			a.note("omitted: tenant %s: it is being deleted, or only its event log remains", tenant.TenantID)
			continue
		}
		ids = append(ids, tenant.TenantID)
	}
	return ids, nil
}
