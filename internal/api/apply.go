package api

import (
	"context"
	"errors"
	"net/http"
	"sync"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/triggerd/triggerd/internal/text/projecturl"
	"github.com/triggerd/triggerd/pkg/server/apply"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// applyBodyMaxBytes allows a file of 1 MiB, escaped as JSON, and its secrets.
const applyBodyMaxBytes = 8 << 20

const (
	// applyWait is how long a call waits for earlier ones. It leaves time for the work before the CLI times out.
	applyWait = 45 * time.Second
	// appliesWaitingMax is how many calls wait. Their bodies are not read yet, but each holds a place at the gate,
	// where one caller gets at most half of admit.Running.
	appliesWaitingMax = 100
)

// ApplyBody is a triggers.yaml and the secrets that it refers to. The caller sends
// these, because the server must not read its own environment or files for them.
type ApplyBody struct {
	File    string        `json:"file" maxLength:"1048576" format:"multiline" doc:"the contents of a triggers.yaml"`
	Secrets []ApplySecret `json:"secrets,omitempty" maxItems:"20000" doc:"the secrets that the file refers to"`
	DryRun  bool          `json:"dry_run,omitempty" doc:"check the file and list what would change, but change nothing"`
	// Unmanaged is set by the practice board and by the web UI's workflow.
	Unmanaged bool `json:"unmanaged,omitempty" doc:"nobody keeps the text as a file, so don't record that a file manages its triggers"`
	Prune     bool `json:"prune,omitempty" doc:"delete the triggers that the file has dropped, instead of disabling them. The file must have a policy"`
	Adopt     bool `json:"adopt,omitempty" doc:"take the triggers that the file lists from other policies. The file must have a policy"`
}

// ApplySecret is one secret of an ApplyBody.
type ApplySecret struct {
	Env  string `json:"env,omitempty" maxLength:"4096" doc:"the environment variable that the file names"`
	File string `json:"file,omitempty" maxLength:"4096" doc:"or the path that the file names, written the same way"`
	Text string `json:"text" maxLength:"4096" format:"multiline" doc:"the secret, without trailing line breaks; no response contains it"`
}

func (a *API) registerApply(api *routeTable) {
	single := newCallLimit(1, true)
	single.wait = applyWait
	single.waiting = appliesWaitingMax
	bounded := func(o *huma.Operation) { o.MaxBodyBytes = applyBodyMaxBytes; single.apply(o) }
	onPost(api, "/v1/apply", func(ctx context.Context, in *struct {
		FirstTenant string `query:"first_tenant" maxLength:"64" doc:"the tenant that top-level lists create if there is none yet; home by default"`
		Body        ApplyBody
	},
	) (*one[apply.Result], error) {
		return a.applyTo(ctx, apply.Params{FirstTenant: in.FirstTenant}, &in.Body)
	}, named("apply-fleet", "Apply a triggers.yaml to all tenants that it describes, or its top-level lists to the only tenant. For admins."), bounded, forAdmins)
	onPost(api, "/v1/tenants/{tenant}/apply", func(ctx context.Context, in *struct {
		TenantInput
		Body ApplyBody
	},
	) (*one[apply.Result], error) {
		return a.apply(ctx, in.Tenant, &in.Body)
	}, named("apply-tenant", "Apply a triggers.yaml that has top-level lists, or describes only this tenant."), bounded)
	onGet(api, "/v1/tenants/{tenant}/export", func(ctx context.Context, in *struct{ TenantInput }) (*one[apply.Exported], error) {
		out, err := apply.ExportWithSchema(ctx, in.Tenant, a.Store, projecturl.SchemaURL(a.Version, a.PagesURL()))
		if err != nil {
			return nil, a.fail(err)
		}
		return &one[apply.Exported]{*out}, nil
	}, named("export-tenant", "Export the tenant as a triggers.yaml, without secrets. Applying it again changes nothing."), newCallLimit(2, false).apply)
}

// serveSchema serves the schema of triggers.yaml. It needs no token, because editors have none.
func (a *API) serveSchema() {
	schema := sync.OnceValue(apply.JSONSchema)
	a.mux.HandleFunc("GET "+projecturl.SchemaPath, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		w.Header().Set("X-Content-Type-Options", "nosniff")
		_, _ = w.Write(schema())
	})
}

func (a *API) apply(ctx context.Context, tenant string, body *ApplyBody) (*one[apply.Result], error) {
	return a.applyTo(ctx, apply.Params{Tenant: tenant}, body)
}

// applyTo applies a file to the tenants that the Tenant and FirstTenant of scope choose.
func (a *API) applyTo(ctx context.Context, scope apply.Params, body *ApplyBody) (*one[apply.Result], error) {
	file, err := apply.Parse("file", []byte(body.File))
	if err != nil {
		return nil, a.refusedFile(err)
	}
	p := apply.Params{
		Store: a.Store, Sealer: a.Sealer, Clock: a.Store, Tenant: scope.Tenant, FirstTenant: scope.FirstTenant, DryRun: body.DryRun, By: caller(ctx).Name,
		Secrets: make(map[apply.SecretRef]string, len(body.Secrets)), Unmanaged: body.Unmanaged, Prune: body.Prune, Adopt: body.Adopt,
		Outboxes: a.outboxes(),
	}
	for _, s := range body.Secrets {
		p.Secrets[apply.SecretRef{Env: s.Env, File: s.File}] = s.Text
	}
	differences := a.differencesOfFile(ctx, file, p)
	result, err := apply.Apply(ctx, file, p)
	if !body.DryRun { // after an error too: what was written before it stays
		for _, c := range result.Changes {
			if c.Action != apply.Unchanged {
				noteChange(ctx, c.Kind, c.ID, applied(c.Before), applied(c.After))
			}
		}
	}
	if err != nil {
		return nil, a.refusedFile(err)
	}
	a.warnOfAddresses(ctx, result.Changes)
	result.Differences = differences
	a.addForecasts(ctx, file.Policy(), &result)
	if result.Changes == nil {
		result.Changes = []apply.Change{}
	}
	return &one[apply.Result]{result}, nil
}

// refusedFile returns a problem that lists the errors in a file, with their lines.
func (a *API) refusedFile(err error) error {
	var errs apply.Errors
	if !errors.As(err, &errs) {
		return a.fail(err)
	}
	p := newProblem(http.StatusUnprocessableEntity, "the file has errors")
	for i, e := range errs {
		if i == apply.ErrorsShown {
			p.Detail = "the file has errors; these are the first"
			break
		}
		p.Errors = append(p.Errors, ProblemField{Field: e.Path, Message: e.Message, Line: e.Line})
	}
	return p
}

// applied returns a resource as the API shows it, for the audit log.
func applied(resource any) any {
	switch v := resource.(type) {
	case *tracker.Board:
		return newBoard(v)
	case *trigger.Bot:
		return newBot(nil, v)
	case *trigger.Hook:
		return newHook(nil, v)
	case *trigger.Subscription:
		return newSubscription(nil, v)
	case *trigger.Projection:
		return newProjection(nil, v)
	}
	return resource // a tenant
}
