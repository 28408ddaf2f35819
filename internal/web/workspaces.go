package web

import (
	"cmp"
	"net/url"
	"strings"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

func (p *Pages) workspaceRoutes() {
	p.get("/{$}", p.home)
	p.get("/w/{tenant}", p.tenantHome)
	p.form("/workspaces", p.workspaces, p.workspacesAct)
}

// home leads to the visitor's workspace. An admin who has several chooses one.
func (p *Pages) home(c *call) (*page, error) {
	if c.isMember() {
		return redirect(pageURL(c.Me.Tenant, "triggers")), nil
	}
	if c.Me.Tenant != "" {
		return redirect(pageURL(c.Me.Tenant)), nil
	}
	list, err := c.workspaces()
	if err == nil && len(list.Items) == 0 {
		return redirect("/start"), nil
	}
	if err == nil && len(list.Items) == 1 {
		return redirect(pageURL(list.Items[0].TenantID)), nil
	}
	return redirect("/workspaces"), err
}

// tenantHome leads to the first page of a workspace.
func (p *Pages) tenantHome(c *call) (*page, error) {
	if c.isMember() {
		return redirect(c.to("triggers")), nil
	}
	return redirect(c.to("boards")), nil
}

func (c *call) workspaces() (list api.Page[ops.TenantStatus], err error) {
	_, err = c.api.Get(c.Context(), client.Path("tenants"), url.Values{"limit": {"100"}, "after": {c.URL.Query().Get("after")}}, &list)
	return list, err
}

// workspacesData has a page of the tenants, and the causes of the failures in all tenants.
type workspacesData struct {
	api.Page[ops.TenantStatus]
	Failed *fleetCauses
	Tasks  *taskList
	// Pause is that of all tenants, or nil.
	Pause *api.Pause
}

// workspaces shows an admin the workspaces and their failed launches, and makes a new one.
func (p *Pages) workspaces(c *call) (*page, error) {
	if c.Me.Role != trigger.RoleAdmin {
		return redirect("/"), nil
	}
	var data workspacesData
	var err error
	if data.Page, err = c.workspaces(); err != nil {
		return nil, err
	}
	if data.Pause, err = c.fleetPause(data.Items); err != nil {
		return nil, err
	}
	if data.Tasks, err = p.listTasks(c, "/workspaces"); err != nil {
		return nil, err
	}
	data.Failed = &fleetCauses{}
	if !data.Tasks.Watched { // otherwise each reload would count the fleet's rows again
		data.Failed, err = c.fleetCauses()
	}
	return &page{Template: "workspaces", Title: "Tenants", Main: "page narrow", Scripts: []string{"attention.js"}, Data: &data}, err
}

func (p *Pages) workspaceCreate(c *call) (string, error) {
	typed := oneLine(c.PostForm.Get("id"))
	if typed == "" {
		return "", wrong("id", "needs a name")
	}
	id, err := createTitled(typed, "tenant", func(id string) error {
		return c.api.Create(c.Context(), client.Path("tenants"), api.NewTenantBody{ID: id, Name: cmp.Or(c.PostForm.Get("name"), typed)}, nil)
	})
	return pageURL(id), err
}

// typedName returns the name for what was typed into a form: web-app for "Web App". If no name
// can be made of the text, the API rejects it.
func typedName(text string) string {
	if text = strings.TrimSpace(text); tracker.ValidName(text) {
		return text
	}
	return cmp.Or(tracker.NameFor(text), text)
}
