package main

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/triggerd/triggerd/internal/service/client"
	"github.com/triggerd/triggerd/internal/wording"
	"github.com/triggerd/triggerd/pkg/server/api"
)

type peopleCmd struct {
	Ls     peopleLsCmd     `cmd:"" help:"List who has access, with one line for each name."`
	Revoke peopleRevokeCmd `cmd:"" help:"Revoke all tokens, sessions and invitations of a name, in all tenants."`
}

type peopleLsCmd struct {
	listFlags
	apiFlags
}

// Run lists people.
func (c *peopleLsCmd) Run(ctx context.Context, std streams) error {
	if err := c.check(); err != nil {
		return err
	}
	return c.with(ctx, std, func(a *apiClient) error {
		return missing(c.list(ctx, a, client.Path("people"), nil, []column{
			{head: "NAME", path: "name"},
			{head: "ACCESS", show: accessOf},
			{head: "TOKENS", show: func(person item) string { return strconv.Itoa(len(itemsAt(person, "tokens"))) }},
		}), adminOnly)
	})
}

// accessOf lists a person's roles: "editor in acme, viewer in ops".
func accessOf(person item) string {
	var roles []string
	for _, token := range itemsAt(person, "tokens") {
		for _, grant := range append(itemsAt(token, "other_tenants"), token) {
			role := grant.str("role")
			if tenant := grant.str("tenant"); tenant != "" {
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

func itemsAt(i item, field string) (items []item) {
	list, _ := i[field].([]any)
	for _, v := range list {
		items = append(items, mapping(v))
	}
	return items
}

type peopleRevokeCmd struct {
	Person string `arg:"" help:"The name, from people ls."`
	apiFlags
}

// Run revokes a person's access.
func (c *peopleRevokeCmd) Run(ctx context.Context, std streams) error {
	return c.with(ctx, std, func(a *apiClient) error { return a.revokePerson(ctx, c.Person) })
}

func (a *apiClient) revokePerson(ctx context.Context, name string) error {
	if strings.HasPrefix(name, api.TokenPrefix) {
		return errTokenItself
	}
	var person api.Person
	err := a.Post(ctx, client.Path("people", "revoke"), api.PersonBody{Name: name}, &person)
	if isStatus(err, http.StatusNotFound) {
		if _, err := a.Get(ctx, client.Path("people"), nil, nil); err != nil {
			return missing(err, adminOnly)
		}
		return &missingError{what: fmt.Sprintf("nobody is named %s: `triggerd people ls` lists who has access", name), name: name, list: client.Path("people")}
	}
	if err != nil {
		return err
	}
	if slices.ContainsFunc(person.Tokens, func(t api.Token) bool { return t.Session }) {
		a.note("With single sign-on, %s can sign in again while your identity provider allows it.", name)
	}
	return a.say("access of %s revoked: %s", name, wording.Plural(len(person.Tokens), "token"))
}
