package api

import (
	"context"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/manage/alerts/current"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// MemberProblem is a problem of a tenant's members, as its alert reports it.
type MemberProblem struct {
	trigger.ProblemReport
	Subscription string `json:"subscription,omitempty" doc:"the trigger that is broken"`
	Bot          string `json:"bot,omitempty" doc:"the bot that is broken"`
	Effect       string `json:"effect,omitempty" doc:"the latest of its effects, if it has any"`
}

// SubscriptionImpact says what stopping a trigger does to its unfinished launches and timers.
type SubscriptionImpact struct {
	IfDisabled []string `json:"if_disabled,omitempty" doc:"what disabling the trigger does, in one clause for each kind"`
	IfDeleted  []string `json:"if_deleted,omitempty" doc:"what deleting the trigger does"`
}

// memberProblemsWait is how long a call waits for its turn. After a change, all open pages of a customer call at once.
const memberProblemsWait = 5 * time.Second

func (a *API) registerMemberProblems(api *routeTable) {
	checks := newCallLimit(2, false)
	checks.wait = memberProblemsWait
	onGet(api, "/v1/tenants/{tenant}/member-problems", a.memberProblems,
		named("list-member-problems", "List the problems of the members' triggers and bots, with the ids and summaries of their alerts."), checks.apply)
	onGet(api, "/v1/tenants/{tenant}/subscriptions/{name}/impact", a.subscriptionImpact,
		named("get-subscription-impact", "Say how many timers and unfinished launches end if the trigger is disabled or deleted."), newCallLimit(2, false).apply)
}

func (a *API) memberProblems(ctx context.Context, in *struct{ TenantInput }) (*one[Page[MemberProblem]], error) {
	incidents, err := current.Incidents(ctx, a.Health(), in.Tenant)
	if err != nil {
		return nil, a.fail(err)
	}
	page := Page[MemberProblem]{Items: []MemberProblem{}}
	for i := range incidents {
		incident := &incidents[i]
		if !incident.ByMember {
			continue
		}
		problem := MemberProblem{ProblemReport: incident.ProblemReport, Effect: incident.Effect}
		switch kind, name, _ := strings.Cut(incident.Owner, " "); kind {
		case "trigger":
			problem.Subscription = name
		case "bot":
			problem.Bot = name
		}
		page.Items = append(page.Items, problem)
	}
	return &one[Page[MemberProblem]]{page}, nil
}

func (a *API) subscriptionImpact(ctx context.Context, in *ResourceInput) (*one[SubscriptionImpact], error) {
	sub, err := a.Store.Subscriptions().Get(ctx, in.Tenant, in.Name)
	if err != nil {
		return nil, a.fail(err)
	}
	disabled := *sub
	disabled.Disabled = true
	return &one[SubscriptionImpact]{SubscriptionImpact{IfDisabled: a.foreseeEdit(ctx, sub, &disabled), IfDeleted: a.foreseeEdit(ctx, sub, nil)}}, nil
}
