package api

import (
	"context"
	"slices"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// The kinds of a SavedResource.
const (
	SavedBot     = "bot"
	savedTrigger = "trigger"
)

// SavedResource is a members' bot or trigger that a person last saved.
type SavedResource struct {
	Tenant string `json:"tenant"`
	Kind   string `json:"kind" enum:"bot,trigger"`
	Name   string `json:"name"`
	Title  string `json:"title,omitempty"`
	Pause  string `json:"pause" doc:"the method and the path of the request that pauses it"`
}

// tenantsOfTokens returns the tenants that some tokens name, sorted and each once.
func tenantsOfTokens(tokens []trigger.Token) (ids []string) {
	for i := range tokens {
		if tokens[i].TenantID != "" {
			ids = append(ids, tokens[i].TenantID)
		}
		for _, grant := range tokens[i].OtherTenants.All() {
			ids = append(ids, grant.Tenant)
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// savedBy returns the members' bots and triggers that a person last saved in some tenants. A bot from version
// 0.10.0 doesn't say who that was, so it counts if one of the person's triggers launches it.
func (a *API) savedBy(ctx context.Context, name string, tenants []string) (saved []SavedResource, _ error) {
	isPerson := func(by string) bool { return tracker.Fold(by) == tracker.Fold(name) }
	for _, id := range tenants {
		bots, err := a.Store.Bots().List(ctx, id)
		if err != nil {
			return nil, err
		}
		subs, err := a.Store.Subscriptions().List(ctx, id)
		if err != nil {
			return nil, err
		}
		subs = slices.DeleteFunc(subs, func(s trigger.Subscription) bool { return !s.ByMember || !isPerson(s.ChangedBy) })
		path := "/v1/tenants/" + id
		for i := range bots {
			b := &bots[i]
			presumed := b.ChangedBy == "" && slices.ContainsFunc(subs, func(s trigger.Subscription) bool { return s.BotID == b.ID })
			if b.OfMembers() && (presumed || isPerson(b.ChangedBy)) {
				saved = append(saved, SavedResource{Tenant: id, Kind: SavedBot, Name: b.Name(), Title: b.Title, Pause: "PUT " + path + "/bots/" + b.Name() + "/pause"})
			}
		}
		for i := range subs {
			s := &subs[i]
			saved = append(saved, SavedResource{Tenant: id, Kind: savedTrigger, Name: s.Name(), Title: s.Title, Pause: "POST " + path + "/subscriptions/" + s.Name() + "/pause"})
		}
	}
	return saved, nil
}
