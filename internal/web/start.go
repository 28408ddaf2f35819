package web

import (
	"context"
	"net/http"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/client"
)

func (p *Pages) startRoutes() {
	p.form("/w/{tenant}/start", p.start, p.choose)
	p.form("/w/{tenant}/workflow", p.workflow, p.workflowApply)
	p.form("/start", p.start, p.startAnew)
}

// start offers a first board.
func (p *Pages) start(c *call) (*page, error) {
	if c.Tenant == "" && c.Me.Tenant != "" {
		return redirect(pageURL(c.Me.Tenant, "start")), nil
	}
	return &page{Template: "start", Title: "Start", Main: "page narrow start"}, nil
}

// firstWorkspace is the id of the workspace that a new server gets.
const firstWorkspace = "home"

// makeWorkspace makes the server's first workspace. It may be there from a first try.
func makeWorkspace(ctx context.Context, admin *client.Client) error {
	err := admin.Create(ctx, client.Path("tenants"), api.NewTenantBody{ID: firstWorkspace, Name: "Home"}, nil)
	if isStatus(err, http.StatusConflict) {
		return nil
	}
	return err
}

// makePractice makes the practice board of a workspace, and returns its page.
func makePractice(ctx context.Context, editor *client.Client, tenant string) (string, error) {
	var made api.Practice
	err := editor.Post(ctx, client.Path("tenants", tenant, "practice"), nil, &made)
	return pageURL(tenant, "boards", made.Board), err
}

// startAnew makes the server's first workspace, and goes on there.
func (p *Pages) startAnew(c *call) (string, error) {
	if err := makeWorkspace(c.Context(), c.api); err != nil {
		return "", err
	}
	c.Tenant = firstWorkspace
	return p.choose(c)
}

// choose makes the practice board, and goes there, or leads to the page that the visitor has chosen.
func (p *Pages) choose(c *call) (string, error) {
	switch c.PostForm.Get("do") {
	case "connect":
		return c.to("connect"), nil
	case "board":
		return c.to("new-board"), nil
	}
	return makePractice(c.Context(), c.api, c.Tenant)
}

// wrong returns the error of a field that the page itself has to read.
func wrong(field, message string) error {
	return &client.Error{Status: http.StatusUnprocessableEntity, Fields: []client.Field{{Field: field, Message: message}}}
}
