package web

import (
	"strings"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// slackNew asks for a connection that receives Slack's events in Socket Mode.
func (p *Pages) slackNew(c *call) (*page, error) {
	if !c.canEdit() {
		return readOnly(), nil
	}
	return &page{Template: "new-slack", Title: "Connect Slack", Main: "page narrow"}, nil
}

func (p *Pages) slackCreate(c *call) (string, error) {
	hook := api.Hook{Token: strings.TrimSpace(c.PostForm.Get("token")), HookSpec: trigger.HookSpec{
		Provider: trigger.ProviderWebhook, Auth: trigger.AuthSlack, Server: strings.TrimSpace(c.PostForm.Get("server")),
	}}
	if hook.Token == "" {
		return "", wrong("token", "is required")
	}
	hook.Name = typedName(c.PostForm.Get("name"))
	return c.to("connect", hook.Name), c.api.Create(c.Context(), c.path("hooks"), hook, nil)
}
