package web

import (
	"cmp"
	"encoding/json"
	"net/url"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/service/client"
	"github.com/triggerd/triggerd/pkg/server/api"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func (p *Pages) settingsRoutes() {
	p.form("/w/{tenant}/settings", p.settings, p.tokenCreate)
	p.form("/w/{tenant}/settings/revoke", p.tokenRevokeAsk, p.tokenRevoke)
	p.form("/w/{tenant}/boards/{board}/delete", p.boardDeleteAsk, p.boardDelete)
}

// settingsData is what an admin sees of a tenant's tokens and changes.
type settingsData struct {
	Tokens []tokenRow
	Bots   []api.Bot
	// Changes are the latest entries of the audit log, and Older is where the next page begins.
	Changes []changeRow
	Older   string
	// New is a token or an invitation that was just created. It is shown once.
	New *api.MadeToken
}

func (p *Pages) settings(c *call) (*page, error) { return p.settingsShown(c, nil) }

func (p *Pages) settingsShown(c *call, made *api.MadeToken) (*page, error) {
	data := &settingsData{New: made}
	tokens, err := allAt[api.Token](c, client.Path("tokens"), url.Values{"limit": {"100"}})
	if err != nil {
		return nil, err
	}
	for _, t := range tokens {
		if t.Status == "active" && (t.Tenant == c.Tenant || t.Role == trigger.RoleAdmin) {
			data.Tokens = append(data.Tokens, tokenRowOf(&t))
		}
	}
	if data.Bots, err = c.bots(); err != nil {
		return nil, err
	}
	var audit api.Page[api.AuditEntry]
	_, err = c.api.Get(c.Context(), c.path("audit"), url.Values{"limit": {"50"}, "after": {c.URL.Query().Get("after")}}, &audit)
	for i := range audit.Items {
		data.Changes = append(data.Changes, changeOf(&audit.Items[i]))
	}
	data.Older = audit.Next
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

// changeRow is an entry of the audit log in the words of the pages.
type changeRow struct {
	At             time.Time
	Who, What, End string
	// Of names what was changed, at most three.
	Of []string
}

var pageWords = strings.NewReplacer("-", " ", "subscription", "trigger", "effect", "launch", "hook", "connection")

func changeOf(e *api.AuditEntry) changeRow {
	row := changeRow{At: e.At, Who: e.TokenName, What: pageWords.Replace(e.Operation), End: string(e.Outcome)}
	for _, c := range e.Changes[:min(3, len(e.Changes))] {
		var named struct {
			Name string `json:"name"`
			Card string `json:"card"`
		}
		if json.Unmarshal(c.After, &named) != nil {
			_ = json.Unmarshal(c.Before, &named)
		}
		row.Of = append(row.Of, cmp.Or(named.Name, named.Card, tracker.NameOf(c.ID)))
	}
	return row
}
