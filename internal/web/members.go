package web

import (
	"slices"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func (p *Pages) memberRoutes() {
	p.form("/w/{tenant}/members", func(c *call) (*page, error) { return p.members(c, nil) }, p.inviteMember)
}

// members is where an editor invites and revokes members. made is an invitation that was just created, or nil.
func (p *Pages) members(c *call, made *api.MadeToken) (*page, error) {
	if !c.canEdit() {
		return readOnly(), nil
	}
	people, err := c.people()
	people = slices.DeleteFunc(people, func(person personRow) bool {
		return !slices.ContainsFunc(person.Tokens, func(t tokenRow) bool { return t.Role == trigger.RoleMember })
	})
	return &page{Template: "members", Title: "Members", Main: "page settings", Data: &settingsData{New: made, People: people}}, err
}

func (p *Pages) inviteMember(c *call) (string, error) {
	made, err := p.createInvitation(c, trigger.RoleMember)
	if err == nil {
		c.answer, err = p.members(c, made)
	}
	return "", err
}

// peoplePage returns the address of the page on which the visitor manages access.
func (c *call) peoplePage() string {
	if c.Me.Role == trigger.RoleAdmin {
		return c.to("settings")
	}
	return c.to("members")
}
