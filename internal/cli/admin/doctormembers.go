package admin

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/store/member"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	tenantsPerPage = 500
	// tenantsNamed is how many tenants a warning lists.
	tenantsNamed = 5
)

// checkMemberLimits warns of the tenants whose members have no runs_per_month. `unlimited` is a decision, and gets no
// warning. Without defaults, those of the replica with the latest heartbeat apply.
func checkMemberLimits(ctx context.Context, store trigger.Tables, defaults trigger.MemberLimits) ([]boardmongo.Problem, error) {
	replicas, err := store.Replicas().List(ctx, "")
	if err != nil {
		return nil, fmt.Errorf("list the replicas: %w", err)
	}
	if defaults == (trigger.MemberLimits{}) && len(replicas) > 0 {
		defaults = slices.MaxFunc(replicas, func(a, b trigger.Replica) int { return a.At.Compare(b.At) }).MemberLimits
	}
	if defaults.RunsPerMonth != "" {
		return nil, nil
	}
	ids, err := tenantsWithoutLimits(ctx, store)
	if len(ids) == 0 || err != nil {
		return nil, err
	}
	if len(ids) > tenantsNamed {
		ids = append(ids[:tenantsNamed], "and others")
	}
	return []boardmongo.Problem{{
		What: "These tenants have members without limits: " + strings.Join(ids, ", ") + ". One member's trigger can slow down all tenants.",
		Do:   "Set runs_per_month in each tenant's member_limits, or start all replicas with --member-limits triggers=50,bots=10,runs_per_month=10000.",
	}}, nil
}

// tenantsWithoutLimits returns one more than tenantsNamed of the tenants that have members, but don't set runs_per_month.
func tenantsWithoutLimits(ctx context.Context, store trigger.Tables) (ids []string, _ error) {
	tokens, err := store.Tokens().List(ctx, "")
	if err != nil {
		return nil, fmt.Errorf("list the tokens: %w", err)
	}
	invited := make(map[string]bool)
	for i := range tokens {
		if tokens[i].Role == trigger.RoleMember {
			invited[tokens[i].TenantID] = true
		}
	}
	for after := ""; ; {
		tenants, err := store.Tenants().Page(ctx, "", after, tenantsPerPage)
		if err != nil {
			return nil, fmt.Errorf("list the tenants: %w", err)
		}
		for i := range tenants {
			t := &tenants[i]
			after = t.ID
			if t.MemberLimits.RunsPerMonth != "" || !t.DeletingAt.IsZero() {
				continue
			}
			hasMembers := invited[t.ID]
			if !hasMembers { // their triggers outlive their sessions
				if hasMembers, err = hasMembersTriggers(ctx, store, t.ID); err != nil {
					return nil, err
				}
			}
			if hasMembers {
				ids = append(ids, t.ID)
			}
			if len(ids) > tenantsNamed {
				return ids, nil
			}
		}
		if len(tenants) < tenantsPerPage {
			return ids, nil
		}
	}
}

func hasMembersTriggers(ctx context.Context, store trigger.Tables, tenantID string) (bool, error) {
	subs, err := store.Subscriptions().List(ctx, tenantID)
	if err != nil {
		return false, fmt.Errorf("list the triggers of %s: %w", tenantID, err)
	}
	return slices.ContainsFunc(subs, func(s trigger.Subscription) bool { return member.Owns(&s) }), nil
}
