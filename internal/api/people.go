package api

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Person is a person or a program with access: all active tokens, sessions and invitations of one name, ignoring case.
type Person struct {
	Name   string  `json:"name"`
	Tokens []Token `json:"tokens"`

	Tenants []string        `json:"tenants,omitempty" doc:"after revoking: the tenants that the revoked tokens were for"`
	Saved   []SavedResource `json:"saved,omitempty" doc:"after revoking: the members' bots and triggers that the person last saved. They keep running"`
}

// PersonBody names whose access to revoke.
type PersonBody struct {
	Name   string `json:"name" minLength:"1" maxLength:"100"`
	Tenant string `json:"tenant,omitempty" maxLength:"64" pattern:"^[A-Za-z0-9_-]+$" doc:"only the tokens that give access to this tenant, including an admin's"`
}

type peopleInput struct {
	Tenant string `query:"tenant" maxLength:"64" pattern:"^[A-Za-z0-9_-]+$" doc:"only the tokens that give access to this tenant, including an admin's"`
	Role   string `query:"role" enum:"member" doc:"only members. An editor has to give this and the tenant"`
	After  string `query:"after" maxLength:"600" pattern:"^[A-Za-z0-9_-]*$" doc:"the field next of the previous page"`
	Limit  int    `query:"limit" minimum:"1" maximum:"100" default:"50"`
}

func (a *API) registerPeople(api *routeTable) {
	onGet(api, "/v1/people", a.peopleList,
		named("list-people", "List who has access, by name, each with their active tokens, sessions and invitations. For admins, and for editors with their tenant's members."), managesTokens)
	onPost(api, "/v1/people/revoke", a.personRevoke,
		named("revoke-person", "Revoke all tokens, sessions and invitations of a name, and return them with the members' bots and triggers that the person last saved. For admins, and for editors with their tenant's members."), smallBody, managesTokens)
}

// tokensOf returns the tokens that are for a tenant, or all for "".
func (a *API) tokensOf(ctx context.Context, tenantID string) ([]trigger.Token, error) {
	tokens, err := a.Store.Tokens().List(ctx, "")
	if tenantID == "" {
		return tokens, err
	}
	return slices.DeleteFunc(tokens, func(t trigger.Token) bool {
		return t.Role != trigger.RoleAdmin && t.TenantID != tenantID && t.OtherTenants.RoleIn(tenantID) == ""
	}), err
}

func (a *API) peopleList(ctx context.Context, in *peopleInput) (*one[Page[Person]], error) {
	if err := checkManages(ctx, trigger.Role(in.Role), in.Tenant); err != nil {
		return nil, a.fail(err)
	}
	after, err := readCursor("people", in.After)
	if err != nil {
		return nil, a.fail(err)
	}
	tokens, err := a.managedTokens(ctx, in.Tenant)
	if err != nil {
		return nil, a.fail(err)
	}
	slices.SortStableFunc(tokens, func(x, y trigger.Token) int { return cmp.Compare(tracker.Fold(x.Name), tracker.Fold(y.Name)) })
	now := a.Store.Now()
	people := []Person{}
	for i := range tokens {
		t := &tokens[i]
		name := tracker.Fold(t.Name)
		otherRole := in.Role != "" && string(t.Role) != in.Role
		if name <= after || otherRole || !t.Active(now) {
			continue
		}
		if len(people) == 0 || tracker.Fold(people[len(people)-1].Name) != name {
			people = append(people, Person{Name: t.Name})
		}
		person := &people[len(people)-1]
		person.Tokens = append(person.Tokens, newToken(t, now))
	}
	people, next := firstOf(people, in.Limit, func(p *Person) string { return tracker.Fold(p.Name) })
	page := Page[Person]{Items: people}
	if next != "" {
		page.Next = newCursor("people", next)
	}
	return &one[Page[Person]]{page}, nil
}

// personRevoke may be repeated, also after a failure: it revokes what is still active.
func (a *API) personRevoke(ctx context.Context, in *struct{ Body PersonBody }) (*one[Person], error) {
	tokens, err := a.managedTokens(ctx, in.Body.Tenant)
	if err != nil {
		return nil, a.fail(err)
	}
	tokens = slices.DeleteFunc(tokens, func(t trigger.Token) bool { return tracker.Fold(t.Name) != tracker.Fold(in.Body.Name) })
	// A member's sessions may have expired long ago, while their bots still get cards.
	tenants := []string{in.Body.Tenant}
	if in.Body.Tenant == "" {
		tenants = tenantsOfTokens(tokens)
	}
	saved, err := a.savedBy(ctx, in.Body.Name, tenants)
	if err != nil {
		return nil, a.fail(err)
	}
	if len(tokens)+len(saved) == 0 {
		return nil, a.fail(tracker.ErrNotFound)
	}
	tokens = slices.DeleteFunc(tokens, func(t trigger.Token) bool { return !t.Active(a.Store.Now()) })
	person := Person{Name: in.Body.Name, Tokens: []Token{}, Tenants: tenantsOfTokens(tokens), Saved: saved}
	for i := range tokens {
		revoked, err := a.tokenRevoke(ctx, tokens[i].ID)
		if err != nil {
			return nil, err
		}
		person.Tokens = append(person.Tokens, revoked.Body)
	}
	return &one[Person]{person}, nil
}

// tokenIn returns the token with the role that it has in a tenant, if that is one of its OtherTenants. Deleting
// such a tenant revokes no token, so each call checks that the tenant exists.
func (a *API) tokenIn(ctx context.Context, token *trigger.Token, tenantID string) (*trigger.Token, error) {
	role := token.OtherTenants.RoleIn(tenantID)
	if role == "" {
		return token, nil
	}
	if usable, err := tenantUsable(ctx, a.Store, tenantID); !usable {
		return token, err
	}
	scoped := *token
	scoped.TenantID = tenantID
	scoped.Role = role
	return &scoped, nil
}

func tenantUsable(ctx context.Context, store trigger.Tables, tenantID string) (bool, error) {
	tenant, err := store.Tenants().Get(ctx, "", tenantID)
	if errors.Is(err, tracker.ErrNotFound) {
		return false, nil
	}
	return err == nil && tenant.DeletingAt.IsZero(), err
}

// dropMissingTenants keeps the tenants that exist, so that an outdated rule locks nobody out of the others.
// It returns tracker.ErrNotFound if there are several, and none exists.
func (p *TokenParams) dropMissingTenants(ctx context.Context, store trigger.Tables) error {
	if p.OtherTenants == nil {
		return nil
	}
	var kept trigger.Grants
	for _, grant := range append(trigger.Grants{{Tenant: p.TenantID, Role: p.Role}}, *p.OtherTenants...) {
		if grant.Role != trigger.RoleEditor && grant.Role != trigger.RoleViewer {
			return tracker.Fieldf("role", "must be editor or viewer for a token with several tenants")
		}
		usable, err := tenantUsable(ctx, store, grant.Tenant)
		if err != nil {
			return err
		}
		if usable {
			kept = append(kept, grant)
		}
	}
	if len(kept) == 0 {
		return tracker.ErrNotFound
	}
	p.TenantID = kept[0].Tenant
	p.Role = kept[0].Role
	p.OtherTenants = nil
	if len(kept) > 1 {
		p.OtherTenants = new(kept[1:])
	}
	return nil
}
