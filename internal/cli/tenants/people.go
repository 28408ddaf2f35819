package tenants

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/service/client"
	"github.com/triggerd/triggerd/internal/wording"
	"github.com/triggerd/triggerd/pkg/server/api"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// PeopleCmd is `triggerd people`.
type PeopleCmd struct {
	Ls     peopleLsCmd     `cmd:"" help:"List who has access, with one line for each name. An editor sees their tenant's members."`
	Revoke peopleRevokeCmd `cmd:"" help:"Revoke all tokens, sessions and invitations of a name, in all tenants. An editor revokes their tenant's members."`
}

type peopleLsCmd struct {
	call.ListFlags
	call.APIFlags
}

// Run lists people.
func (c *peopleLsCmd) Run(ctx context.Context, std output.Streams) error {
	if err := c.Check(); err != nil {
		return err
	}
	return c.With(ctx, std, func(a *call.APIClient) error {
		return call.Missing(c.List(ctx, a, client.Path("people"), peopleQuery(editorsTenant(ctx, a)), []output.Column{
			{Head: "NAME", Path: "name"},
			{Head: "ACCESS", Show: accessOf},
			{Head: "TOKENS", Show: func(person output.Item) string { return strconv.Itoa(len(itemsAt(person, "tokens"))) }},
		}), adminOnly)
	})
}

// accessOf lists a person's roles: "editor in acme, viewer in ops".
func accessOf(person output.Item) string {
	var roles []string
	for _, token := range itemsAt(person, "tokens") {
		for _, grant := range append(itemsAt(token, "other_tenants"), token) {
			role := grant.Str("role")
			if tenant := grant.Str("tenant"); tenant != "" {
				role += " in " + tenant
			}
			if token["invitation"] == true {
				role += " (invited)"
			}
			roles = append(roles, role)
		}
	}
	slices.Sort(roles)
	return strings.Join(slices.Compact(roles), ", ")
}

func itemsAt(i output.Item, field string) (items []output.Item) {
	list, _ := i[field].([]any)
	for _, v := range list {
		items = append(items, output.Mapping(v))
	}
	return items
}

type peopleRevokeCmd struct {
	Person string `arg:"" help:"The name, from people ls."`
	call.APIFlags
}

// Run revokes a person's access.
func (c *peopleRevokeCmd) Run(ctx context.Context, std output.Streams) error {
	return c.With(ctx, std, func(a *call.APIClient) error { return revokePerson(ctx, a, c.Person) })
}

func revokePerson(ctx context.Context, a *call.APIClient, name string) error {
	if strings.HasPrefix(name, api.TokenPrefix) {
		return errTokenItself
	}
	var person api.Person
	tenant := editorsTenant(ctx, a)
	err := a.Post(ctx, client.Path("people", "revoke"), api.PersonBody{Name: name, Tenant: tenant}, &person)
	if call.IsStatus(err, http.StatusNotFound) {
		if _, err := a.Get(ctx, client.Path("people"), peopleQuery(tenant), nil); err != nil {
			return call.Missing(err, adminOnly)
		}
		if tenant != "" {
			return &call.MissingError{What: fmt.Sprintf("no member is named %s. For other roles, %s", name, adminOnly), Name: name}
		}
		return &call.MissingError{What: fmt.Sprintf("nobody is named %s: `triggerd people ls` lists who has access", name), Name: name, List: client.Path("people")}
	}
	if err != nil {
		return err
	}
	if slices.ContainsFunc(person.Tokens, func(t api.Token) bool { return t.Session && t.Role != trigger.RoleMember }) {
		a.Note("With single sign-on, %s can sign in again while your identity provider allows it.", name)
	}
	return a.Say("access of %s revoked: %s", name, wording.Plural(len(person.Tokens), "token"))
}
