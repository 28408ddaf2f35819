package tenants

import (
	"context"
	"encoding/json"
	"strings"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/rule/wording"
)

var usageColumns = []output.Column{{Head: "MONTH", Path: "month"}, {Head: "MEMBER RUNS", Path: "member_runs"}}

type tenantsUsageCmd struct {
	oneTenant
	call.OutputFlag
}

// Run shows a tenant's usage by month.
func (c *tenantsUsageCmd) Run(ctx context.Context, std output.Streams) error {
	return c.with(ctx, std, func(a *call.APIClient) error {
		var usage struct {
			Items        []json.RawMessage `json:"items"`
			RunsPerMonth *int              `json:"runs_per_month,omitempty"`
		}
		if _, err := a.Get(ctx, call.TenantPath(c.ID, "usage"), nil, &usage); err != nil {
			return err
		}
		if !c.ForPeople() {
			return c.Print(a.Out, usage)
		}
		if usage.RunsPerMonth != nil {
			a.Note("The limit is %s a month.", wording.Many(*usage.RunsPerMonth, "run"))
		}
		return c.PrintItems(a, usageColumns, &client.Page{Items: usage.Items})
	})
}

// sayLastUsage prints this month and each earlier one with runs, for a deleted tenant. An earlier release sends no usage.
func sayLastUsage(a *call.APIClient, usage *api.TenantUsage) error {
	if usage == nil {
		return nil
	}
	var months []string
	for i, month := range usage.Items {
		if i == 0 || month.MemberRuns > 0 {
			months = append(months, wording.Many(month.MemberRuns, "run")+" in "+month.Month)
		}
	}
	return a.Say("its members' usage, which is deleted too: %s", strings.Join(months, ", "))
}
