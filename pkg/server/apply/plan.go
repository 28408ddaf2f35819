package apply

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/app/outboxwait"
	"github.com/triggerd/triggerd/internal/manage/config"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// plan is what a file asks of the store as it was read. Making it writes
// nothing.
type plan struct {
	Params
	file    *File
	now     time.Time
	errs    Errors
	checked *checked
	changes []*Change
	// steps are the writes, what is referred to before what refers to it.
	steps []step
	// leftovers are those of a file without a policy.
	leftovers []Leftover
	// keepsEnabled is set if the file lists one of its policy's enabled triggers. dropsEnabled counts the others.
	keepsEnabled bool
	dropsEnabled int
}

type step struct {
	// change is nil for a write that the result does not report.
	change *Change
	write  func(ctx context.Context) error
}

// newPlan reads the store and checks everything. The error is an Errors, or
// the store's. A plan that comes with an Errors must not be run.
func newPlan(ctx context.Context, f *File, p Params, c *checked) (*plan, error) {
	pl := &plan{Params: p, file: f, now: p.Clock.Now(), checked: c}
	for path, spec := range f.sections() {
		if f.IsTopLevel() {
			id, err := pl.currentTenant(ctx)
			if err != nil {
				return nil, err
			}
			spec = new(*spec)
			spec.ID = id
		}
		t := &tenantPlan{plan: pl, spec: spec, path: path}
		if p.Tenant != "" && t.spec.ID != p.Tenant {
			// Nothing is read: the caller must not learn what another tenant has.
			t.errorf(t.path+".id", "must be the tenant that the file is applied to, and no other")
			continue
		}
		if err := t.planAll(ctx); err != nil {
			return nil, fmt.Errorf("apply %s: tenant %s: %w", f.name, t.spec.ID, err)
		}
	}
	pl.checkPolicy()
	return pl, pl.errs.orNil()
}

const (
	// defaultTenant is the default of Params.FirstTenant.
	defaultTenant = "home"
	// tenantsNamed is how many tenants an error lists.
	tenantsNamed = 10
)

// currentTenant returns the tenant to which top-level lists apply.
func (pl *plan) currentTenant(ctx context.Context) (string, error) {
	if pl.Tenant != "" {
		return pl.Tenant, nil
	}
	if pl.FirstTenant != "" && !tracker.ValidID(pl.FirstTenant) {
		return "", tracker.Fieldf("first_tenant", "must match %s", tracker.IDForm)
	}
	tenants, err := pl.Store.Tenants().Page(ctx, "", "", tenantsNamed+1)
	if err != nil {
		return "", fmt.Errorf("apply %s: list the tenants: %w", pl.file.name, err)
	}
	var ids []string
	for _, tenant := range tenants {
		ids = append(ids, tenant.ID)
	}
	if len(ids) > tenantsNamed {
		ids[tenantsNamed] = "…"
	}
	switch {
	case len(ids) == 0:
		return cmp.Or(pl.FirstTenant, defaultTenant), nil
	case len(ids) > 1:
		return "", Errors{pl.file.errorf("", "the file names no tenant, and there are several tenants (%s): apply it to one, or move the lists into an entry of tenants", strings.Join(ids, ", "))}
	case pl.FirstTenant != "" && pl.FirstTenant != ids[0]:
		return "", Errors{pl.file.errorf("", "the first tenant can't be created, because the tenant %s exists: create yours, and apply the file to it", ids[0])}
	}
	return ids[0], nil
}

func (pl *plan) errorf(path, format string, args ...any) {
	pl.errs = append(pl.errs, pl.file.errorf(path, format, args...))
}

// checked is what the checks of new and changed expressions found, by the path of their
// resource. It is kept when Apply starts anew, so that nothing is compiled twice.
type checked struct {
	faults map[string][]tracker.FieldError
	// expressions counts what there was to compile.
	expressions int
	// listings has the changes that were waiting in outboxes, by tenant.
	listings map[string]*outboxwait.Listing
}

// compiledMaxBytes bounds the work for one file. It allows all that one tenant's triggers and bots may have, because
// a policy can't be applied in parts.
const compiledMaxBytes = 2 * match.ExpressionsOfTenantMax

func newChecked() *checked {
	return &checked{faults: make(map[string][]tracker.FieldError), listings: make(map[string]*outboxwait.Listing)}
}

// compile returns what is wrong with the expressions of a resource. There is a limit for all of a
// file.
func compile[T any](c *checked, path string, k *config.Kind[T], v *T) []tracker.FieldError {
	if found, known := c.faults[path]; known || c.expressions > compiledMaxBytes {
		return found // or said already
	}
	c.expressions += k.Expressions(v)
	found := []tracker.FieldError{{Field: config.ExpressionFields, Want: fmt.Sprintf(
		"the new and changed expressions up to here total more than %d bytes: shorten some, or apply each tenant from its own file", compiledMaxBytes)}}
	if c.expressions <= compiledMaxBytes {
		found = k.Compile(v)
	}
	c.faults[path] = found
	return found
}
