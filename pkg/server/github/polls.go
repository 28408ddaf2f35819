package github

import (
	"time"

	"github.com/triggerd/triggerd/internal/text/githubaddr"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// EveryDefault is how often GitHub is asked what has changed.
const EveryDefault = 5 * time.Minute

// Polls reports whether polling is the only way to learn of a hook's changes: it follows a person's
// project, for which GitHub sends no webhooks, or it has accepted none since a time.
func Polls(hook *trigger.Hook, deliveries *trigger.HookState, since time.Time) bool {
	accepted := deliveries.Accepted()
	return hook.HasToken() && (githubaddr.IsUserProject(hook.Project) || accepted == nil || accepted.At.Before(since))
}
