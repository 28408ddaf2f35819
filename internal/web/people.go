package web

import (
	"cmp"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// personRow is a name with its tokens for one tenant.
type personRow struct {
	Name   string
	Tokens []tokenRow
	// Access says what the tokens allow.
	Access []string
	// IsVisitor is set if the visitor is signed in with one of them.
	IsVisitor bool
}

// people returns who has access to the tenant. An editor sees only members.
func (c *call) people() (rows []personRow, err error) {
	query := url.Values{"limit": {"100"}, "tenant": {c.Tenant}}
	if c.Me.Role != trigger.RoleAdmin {
		query.Set("role", string(trigger.RoleMember))
	}
	people, err := allAt[api.Person](c, client.Path("people"), query)
	for _, person := range people {
		row := personRow{Name: person.Name}
		for i := range person.Tokens {
			t := &person.Tokens[i]
			row.Tokens = append(row.Tokens, tokenRowOf(t))
			row.Access = appendOnce(row.Access, accessIn(t, c.Tenant))
			row.IsVisitor = row.IsVisitor || t.ID == c.Me.TokenID
		}
		rows = append(rows, row)
	}
	return rows, err
}

func appendOnce(list []string, text string) []string {
	if slices.Contains(list, text) {
		return list
	}
	return append(list, text)
}

func accessIn(t *api.Token, tenant string) string {
	switch cmp.Or(t.OtherTenants.RoleIn(tenant), t.Role) {
	case trigger.RoleAdmin:
		return "do everything, in all tenants"
	case trigger.RoleEditor:
		return "read and change"
	case trigger.RoleMember:
		return "use cards, and members’ triggers and bots"
	case trigger.RoleViewer:
		return "read"
	default:
		return "fetch launches of " + t.Bot
	}
}

// personRevokeAsk says what revoking a person's tokens for the tenant cuts off.
func (p *Pages) personRevokeAsk(c *call) (*page, error) {
	people, err := c.people()
	if err != nil {
		return nil, err
	}
	i := slices.IndexFunc(people, func(row personRow) bool { return strings.EqualFold(row.Name, c.FormValue("person")) })
	if i < 0 {
		return errorPage(http.StatusNotFound, "nobody of this name has access"), nil
	}
	person := people[i]
	ask := &confirmation{
		Question: "Revoke the access of " + person.Name + "?", Button: "Revoke",
		Hidden: map[string]string{"person": person.Name}, Back: c.peoplePage(),
		Effects: []string{
			"This revokes " + wording.Plural(len(person.Tokens), "token") + ". Every browser, command, script and runner that uses one loses access at once. This can’t be undone.",
			"Tokens that are only for other tenants stay valid.",
		},
	}
	if slices.ContainsFunc(person.Tokens, func(t tokenRow) bool { return t.Session && t.Role != trigger.RoleMember }) && p.openID != nil {
		ask.Effects = append(ask.Effects, "The person can sign in again while your identity provider allows it.")
	}
	if person.IsVisitor {
		ask.Effects = append(ask.Effects, "You are signed in with one of them, so you will be signed out.")
	}
	return c.confirm(ask), nil
}

func (p *Pages) personRevoke(c *call) (string, error) {
	name := c.PostForm.Get("person")
	var person api.Person
	if err := c.api.Post(c.Context(), client.Path("people", "revoke"), api.PersonBody{Name: name, Tenant: c.Tenant}, &person); err != nil {
		return "", err
	}
	if len(person.Saved) == 0 {
		c.say("The access of " + name + " was revoked.")
		return c.peoplePage(), nil
	}
	c.answer = &page{Template: "revoked", Title: "The access of " + name + " was revoked", Main: "page narrow", Data: &revokedData{person, c.peoplePage()}}
	return "", nil
}

// revokedData has what a revoked person has left running.
type revokedData struct {
	api.Person
	Back string
}

// visitorIn returns the visitor with one of their other tenants as the current one. For any other tenant, it returns me.
func visitorIn(me api.Me, tenant string) api.Me {
	others := slices.Clone(trigger.Grants(me.OtherTenants.All()))
	for i, grant := range others {
		if grant.Tenant == tenant {
			others[i] = trigger.Grant{Tenant: me.Tenant, Role: me.Role}
			me.Tenant = grant.Tenant
			me.Role = grant.Role
			me.OtherTenants = &others
		}
	}
	return me
}
