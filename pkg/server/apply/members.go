package apply

import (
	"cmp"
	"fmt"
	"time"

	"github.com/triggerd/triggerd/internal/manage/config"
	"github.com/triggerd/triggerd/internal/store/member"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// takenOver is the detail of a resource that a file takes over, by its kind.
var takenOver = map[string]string{
	config.Bots.Name:          "taken over from the members, without its secrets",
	config.Subscriptions.Name: "taken over from the members",
}

// takeOver takes a stored resource from the members if the file changes it, and reports whether it did (T13, members).
func takeOver[T any](t *tenantPlan, k *config.Kind[T], v *T, it item) bool {
	if !member.Owns(v) || !changes(t, k, v, it) {
		return false
	}
	switch v := any(v).(type) {
	case *trigger.Subscription:
		v.ByMember = false
		v.ByMemberAt = time.Time{}
	case *trigger.Bot: // its URL may have a secret too
		*v = trigger.Bot{TenantID: v.TenantID, ID: v.ID, Revision: v.Revision}
	}
	return true
}

// changes reports whether the file has another spec or secret for a stored resource, or adds it to a policy.
func changes[T any](t *tenantPlan, k *config.Kind[T], stored *T, it item) bool {
	next := *stored
	faults, _ := config.SetFromFile(t.refs, k, &next, it.spec)
	if len(faults) > 0 || len(diff(k, stored, &next)) > 0 {
		return true
	}
	if k.Secret == nil {
		return t.file.policy != ""
	}
	secret := k.Secret(&next)
	if it.secret == nil || t.file.skipsSecrets || (it.secret.Initial && *secret.Is != "") {
		return false
	}
	text, _ := t.read(it.secret.SecretRef) // planSecret reports the errors
	changed, err := secret.Set(t.Sealer, text)
	return changed || err != nil
}

// planMemberLimits gives a tenant the file's member_limits, if the file has any, and says what changes.
func (t *tenantPlan) planMemberLimits(tenant *trigger.Tenant) (details []string) {
	if t.spec.MemberLimits == nil {
		return nil
	}
	wanted := member.LimitFields(t.spec.MemberLimits)
	for i, stored := range member.LimitFields(&tenant.MemberLimits) {
		if was, next := *stored.Limit, *wanted[i].Limit; was != next {
			details = append(details, fmt.Sprintf("member_limits.%s: %s → %s", stored.Name, cmp.Or(was, "default"), cmp.Or(next, "default")))
		}
	}
	if len(details) > 0 && t.Tenant != "" {
		t.errorf(t.path+".member_limits", "only an admin who applies a file for all tenants can change it: leave it out, or use the tenant's current values")
	}
	tenant.MemberLimits = *t.spec.MemberLimits
	return details
}

// oddLimitWarnings says how each of the tenant's member_limits that is no plain integer was read.
func (t *tenantPlan) oddLimitWarnings() (warnings []match.Warning) {
	if t.spec.MemberLimits == nil {
		return nil
	}
	for _, f := range member.LimitFields(t.spec.MemberLimits) {
		field := "member_limits." + f.Name
		if text, isOdd := t.file.oddLimits[t.path+"."+field]; isOdd {
			warnings = append(warnings, match.Warning{Field: field, Message: fmt.Sprintf("YAML reads %s as %s: write a plain integer, such as 10000", text, *f.Limit)})
		}
	}
	return warnings
}
