package ops

import (
	"context"
	"slices"

	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/store/failures"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// MemberProblems counts the problems of members in all tenants.
type MemberProblems struct {
	Problems int  `json:"problems" doc:"a tenant that was not checked counts as one"`
	Tenants  int  `json:"tenants"`
	AtLeast  bool `json:"at_least,omitempty" doc:"there may be more"`
}

// String gives the totals, such as "Members have 3 problems in 2 tenants".
func (m *MemberProblems) String() string {
	least := ""
	if m.AtLeast {
		least = "at least "
	}
	return "Members have " + least + wording.Plural(m.Problems, "problem") + " in " + wording.Plural(m.Tenants, "tenant")
}

// operatorSurvey returns the failed rows, unconfirmed rows and triggers of a survey without those of members.
func (h *health) operatorSurvey(ctx context.Context, all *trigger.Survey) (*trigger.Survey, error) {
	if len(all.Failed)+len(all.Unconfirmed)+len(all.Triggers) == 0 {
		return all, nil
	}
	operator, err := h.OperatorSurvey(ctx)
	return &operator, err
}

// membersIn returns the tenants that one of a survey's lists has only because of their members.
func membersIn(all, operator *trigger.Survey) []string {
	return otherTenants(interleave(
		otherTenants(all.Unconfirmed, operator.Unconfirmed),
		otherTenants(mostFailed(all), mostFailed(operator)),
		otherTenants(all.Triggers, operator.Triggers),
	))
}

// withoutMemberLanes removes the lanes of members' bots, and returns their tenants.
func (h *health) withoutMemberLanes(ctx context.Context, lanes []trigger.Lane) (others []trigger.Lane, tenants []string, _ error) {
	var ofBots []failures.Lane
	for i := range lanes {
		if _, isBot := trigger.BotOf(lanes[i].Lane); isBot {
			ofBots = append(ofBots, failures.Lane{TenantID: lanes[i].TenantID, Name: lanes[i].Lane})
		}
	}
	theirs, err := h.memberBots(ctx, "", ofBots)
	for _, lane := range lanes {
		if botID, isBot := trigger.BotOf(lane.Lane); isBot && theirs[botName{lane.TenantID, tracker.NameOf(botID)}] {
			tenants = append(tenants, lane.TenantID)
		} else {
			others = append(others, lane)
		}
	}
	return others, tenants, err
}

// addMembers puts the members' troubles last in a fleet's report, and counts them. It follows addOutages.
func (h *health) addMembers() {
	slices.SortStableFunc(h.out.Troubles, func(a, b Trouble) int { return membersLast(a.ByMember, b.ByMember) })
	var found []string // the tenant of each trouble
	for i := range h.out.Troubles {
		if t := &h.out.Troubles[i]; t.ByMember {
			found = append(found, t.Tenant)
		}
	}
	unchecked := otherTenants(slices.Concat(h.troubledMembers, h.outages.memberTenants()), h.checked, found)
	if problems := len(found) + len(unchecked); problems > 0 {
		h.out.Members = &MemberProblems{Problems: problems, Tenants: len(otherTenants(found)) + len(unchecked), AtLeast: h.out.MoreTenants}
	}
}

// memberTenants returns the tenants in which launches wait for an outage of the members that has become a problem.
func (t *outageTally) memberTenants() (ids []string) {
	for _, c := range t.causes {
		if c.ByMember && t.isProblem(c, healthPatience) {
			for id := range c.byTenant {
				ids = append(ids, id)
			}
		}
	}
	return ids
}

// membersLast compares two values of ByMember.
func membersLast(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return 1
	}
	return -1
}
