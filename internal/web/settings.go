package web

import (
	"net/http"
	"strings"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/base/httpcall"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func (p *Pages) settingsRoutes() {
	p.form("/w/{tenant}/settings", p.settings, p.tokenCreate)
	p.form("/w/{tenant}/settings/limits", p.memberLimits, p.memberLimitsSave)
	p.form("/w/{tenant}/settings/revoke", p.tokenRevokeAsk, p.tokenRevoke)
	p.form("/w/{tenant}/settings/revoke-person", p.personRevokeAsk, p.personRevoke)
	p.form("/w/{tenant}/boards/{board}/delete", p.boardDeleteAsk, p.boardDelete)
}

// settingsData is what an admin sees of a tenant's tokens and changes.
type settingsData struct {
	People []personRow
	Bots   []api.Bot
	Audit  auditLog
	Advice nameAdvice
	// New is a token or an invitation that was just created. It is shown once.
	New *api.MadeToken
}

func (p *Pages) settings(c *call) (*page, error) { return p.settingsShown(c, nil) }

func (p *Pages) settingsShown(c *call, made *api.MadeToken) (*page, error) {
	if c.Me.Role != trigger.RoleAdmin {
		return errorPage(http.StatusNotFound, httpcall.NotFound), nil
	}
	data := &settingsData{New: made, Advice: c.nameAdvice()}
	var err error
	if data.People, err = c.people(); err != nil {
		return nil, err
	}
	if data.Bots, err = c.bots(); err != nil {
		return nil, err
	}
	data.Audit, err = c.auditLog()
	return &page{Template: "settings", Title: "People and tokens", Tab: "overview", Main: "page settings", Data: data}, err
}

func (p *Pages) tokenCreate(c *call) (string, error) {
	body := api.NewTokenBody{Name: c.PostForm.Get("name"), Role: c.PostForm.Get("role"), Tenant: c.Tenant}
	if bot, ok := strings.CutPrefix(body.Role, "bot:"); ok {
		body.Role, body.Bot = string(trigger.RoleBot), bot
	}
	var made api.MadeToken
	if err := c.api.Create(c.Context(), client.Path("tokens"), body, &made); err != nil {
		return "", err
	}
	var err error
	c.answer, err = p.settingsShown(c, &made)
	return "", err
}
