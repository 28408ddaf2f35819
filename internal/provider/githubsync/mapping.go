package githubsync

import (
	"github.com/triggerd/triggerd/internal/provider/github"
	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Provider is GitHub's name on cards and hooks.
const Provider = github.Name

// The headers of a delivery.
const (
	HeaderEvent     = github.HeaderEvent
	HeaderDelivery  = github.HeaderDelivery
	HeaderWebhook   = github.HeaderWebhook
	HeaderSignature = github.HeaderSignature
)

// NewMapping returns the mapping of a hook. follow is what is known of its project, or nil.
func NewMapping(hook *trigger.Hook, follow *trigger.HookFollow) Mapping {
	return Mapping(mirror.NewMapping(hook, github.Provider{}.Info(), follow))
}

// Change returns the delivery as mirror.Merge applies it.
func (d *IssueDelivery) Change(deliveryID string) *mirror.Change {
	r := d.Report("", deliveryID)
	snapshot, _ := mirror.SnapshotOf(r) // ParseIssue has checked the issue
	return mirror.Single(deliveryID, snapshot, r.Actions)
}
