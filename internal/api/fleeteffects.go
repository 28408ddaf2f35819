package api

import (
	"context"
	"strings"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// FleetEffect is an effect in the list of all tenants.
type FleetEffect struct {
	Tenant string `json:"tenant"`
	Effect
}

// fleetEffectsInput has those fields of FilterInput that name nothing of a tenant.
type fleetEffectsInput struct {
	State     string `query:"state" enum:"failed,reconcile,held" default:"failed" doc:"the state of the effects"`
	Reason    string `query:"reason" enum:"not_due,blocked,order,unconnected,unwarned,answered,issue_open,card_changes,restore_paused,exhausted,permanent,lease_exhausted,poison,run_failed,run_lost,paused,storm,disabled,deleted,changed,bot_deleted,no_body,approval,card_limit,rounds,outsider,outsider_edit,not_planned" doc:"only effects that failed, are held or are waiting for this reason"`
	OlderThan string `query:"older_than" maxLength:"20" doc:"only effects that have not changed for this long, such as 90m or 24h"`
	NewerThan string `query:"newer_than" maxLength:"20" doc:"only effects that changed within this time, such as 90m or 24h"`
	After     string `query:"after" maxLength:"500" doc:"the field next of the previous page"`
	Limit     int    `query:"limit" minimum:"1" maximum:"100" default:"50"`
}

func (a *API) fleetEffects(ctx context.Context, in *fleetEffectsInput) (*one[Page[FleetEffect]], error) {
	const list = "fleet-effects"
	filter, err := a.effectFilter(ctx, "", &FilterInput{State: in.State, Reason: in.Reason, OlderThan: in.OlderThan, NewerThan: in.NewerThan}, "query")
	if err != nil {
		return nil, a.fail(err)
	}
	afterID, err := readCursor(list, in.After)
	if err != nil {
		return nil, a.fail(err)
	}
	if afterID != "" && !effectIDForm.MatchString(afterID) {
		return nil, a.fail(errCursor())
	}
	rows, err := a.fleetRows(ctx, filter, afterID, in.Limit+1)
	if err != nil {
		return nil, a.fail(err)
	}
	page := Page[FleetEffect]{Items: []FleetEffect{}}
	if len(rows) > in.Limit {
		rows = rows[:in.Limit]
		page.Next = newCursor(list, rows[in.Limit-1].ID)
	}
	for i := range rows {
		page.Items = append(page.Items, FleetEffect{rows[i].TenantID, newEffect(&rows[i])})
	}
	return &one[Page[FleetEffect]]{page}, nil
}

// fleetRows returns the rows that follow a row: the rest of its tenant's, and then those of later tenants.
func (a *API) fleetRows(ctx context.Context, filter trigger.EffectFilter, afterID string, limit int) (rows []trigger.Effect, _ error) {
	tenantID, _, _ := strings.Cut(afterID, "/")
	if tenantID != "" {
		own, err := a.Store.EffectList(ctx, trigger.EffectQuery{TenantID: tenantID, EffectFilter: filter, AfterID: afterID, Limit: limit})
		if err != nil || len(own) == limit {
			return own, err
		}
		rows = own
	}
	later, err := a.Store.EffectsOfFleet(ctx, filter, tenantID, limit-len(rows))
	return append(rows, later...), err
}
