package runs

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/api/listing"
	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/cli/internal/view"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// tenantScope is the tenant of a command that can also cover all tenants.
type tenantScope struct {
	tenant string
	all    bool
}

func (s tenantScope) check() error {
	if !s.all {
		return call.CheckTenant(s.tenant)
	}
	if s.tenant != "" && s.tenant != os.Getenv("TRIGGERD_TENANT") {
		return tracker.Fieldf("--all-tenants", "can't be combined with --tenant")
	}
	return nil
}

func (s tenantScope) path(segments ...string) string {
	if s.all {
		return client.Path(segments...)
	}
	return call.TenantPath(s.tenant, segments...)
}

// flag returns what gives a printed command the same scope.
func (s tenantScope) flag() string {
	if s.all {
		return " --all-tenants"
	}
	return " --tenant " + s.tenant
}

func (s tenantScope) String() string {
	if s.all {
		return "all tenants"
	}
	return s.tenant
}

// explain says what a call with a filter did not find.
func (s tenantScope) explain(ctx context.Context, a *call.APIClient, f *filterFlags, err error) error {
	if !s.all {
		return f.unknown(ctx, a, s.tenant, err)
	}
	if call.IsStatus(err, http.StatusForbidden) || call.IsStatus(err, http.StatusNotFound) {
		return tracker.Fieldf("--all-tenants", "needs an admin token")
	}
	return err
}

// flags returns the filter as the flags of a printed command, without --state.
func (f *filterFlags) flags() string {
	var text strings.Builder
	b := f.body()
	for _, flag := range [][2]string{{"trigger", b.Subscription}, {"bot", b.Bot}, {"reason", b.Reason}, {"older-than", b.OlderThan}, {"newer-than", b.NewerThan}} {
		if flag[1] != "" {
			text.WriteString(" --" + flag[0] + " " + output.ShellWord(flag[1]))
		}
	}
	return text.String()
}

type causesCmd struct {
	call.TenantFlag
	AllTenants   bool          `env:"-" help:"Count the launches of all tenants instead. It needs an admin."`
	Subscription string        `name:"trigger" env:"-" help:"Only launches of this trigger." placeholder:"TRIGGER"`
	Bot          string        `env:"-" help:"Only launches of this bot." placeholder:"BOT"`
	Reason       string        `env:"-" help:"Only launches that failed for this reason: ${enum}." enum:"any,exhausted,permanent,lease_exhausted,poison,run_failed,run_lost" default:"any"`
	OlderThan    time.Duration `env:"-" help:"Only launches that have not changed for this long: 90m, 7d."`
	NewerThan    time.Duration `env:"-" help:"Only launches that changed within this time: 90m, 7d."`
	call.OutputFlag
	call.APIFlags
}

// RequiredTenant returns the flag that needs a default, or nil with --all-tenants.
func (c *causesCmd) RequiredTenant() *string {
	if c.AllTenants {
		return nil
	}
	return &c.Tenant
}

// Run counts failed and waiting launches by cause.
func (c *causesCmd) Run(ctx context.Context, std output.Streams) error {
	scope := tenantScope{c.Tenant, c.AllTenants}
	filter := filterFlags{Subscription: c.Subscription, Bot: c.Bot, Reason: c.Reason, OlderThan: c.OlderThan, NewerThan: c.NewerThan}
	if err := errors.Join(scope.check(), filter.check()); err != nil {
		return err
	}
	return c.With(ctx, std, func(a *call.APIClient) error { return c.list(ctx, a, scope, &filter) })
}

func (c *causesCmd) list(ctx context.Context, a *call.APIClient, scope tenantScope, filter *filterFlags) error {
	var text json.RawMessage
	if _, err := a.Get(ctx, scope.path("effects", "failures"), filter.query(), &text); err != nil {
		return scope.explain(ctx, a, filter, err)
	}
	if !c.ForPeople() {
		return c.Print(a.Out, text)
	}
	var found ops.Failures
	if err := json.Unmarshal(text, &found); err != nil {
		return err
	}
	causes := listing.Causes(&found)
	if len(causes) == 0 && !found.AtLeast {
		a.Note("No failed launches found.")
		return nil
	}
	if err := view.PrintCauses(a.Out, causes, &found, c.Output == "wide"); err != nil {
		return err
	}
	for _, line := range listing.Totals(&found) {
		a.Note("%s.", line)
	}
	if listing.MoreCauses(&found) > 0 {
		a.Note("Only the largest %d causes are listed: add a filter to see the others.", len(causes))
	}
	for _, line := range append(view.OutageAdvice(causes), view.FailureAdvice(causes, filter.flags()+scope.flag())...) {
		a.Note("%s", line)
	}
	return nil
}
