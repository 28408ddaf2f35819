package jira

import (
	"strings"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// Warning implements provider.Warner. Jira Cloud can have a custom domain, so only its own proves what it is.
func (Provider) Warning(hook *trigger.Hook) (text, do string) {
	if strings.HasSuffix(trigger.HostOf(hook.ServerURL()), ".atlassian.net") {
		return "", ""
	}
	return "on Jira Data Center, everyone who is signed in can start bots, including a service portal's customers. Its webhooks don't say who is a customer",
		"Exclude service projects with the webhook's JQL filter, or name the people who may start bots in your triggers' on.actors"
}
