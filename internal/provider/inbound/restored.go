package inbound

import (
	"context"
	"slices"

	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/internal/store/restored"
)

// markForgottenWrites marks the changes that may be parts of triggerd's own closing or lock. A restored card has no
// record of the writes since its backup, and the token's account can look like a person.
func (a *applier) markForgottenWrites(ctx context.Context, changes []*mirror.Change) error {
	endings := slices.DeleteFunc(slices.Clone(changes), func(d *mirror.Change) bool {
		return !slices.Contains([]provider.Kind{provider.Closed, provider.Moved, provider.Locked}, d.Action)
	})
	if a.news == nil || !a.report.Issue.Closed || len(endings) == 0 {
		return nil
	}
	backupAt, restoredAt, err := restored.Gap(ctx, a.Store, a.Hook.TenantID)
	if err != nil {
		return err
	}
	for _, d := range changes {
		forgotten := d.At.After(backupAt.Add(-window.Skew)) && d.At.Before(restoredAt)
		d.MayBeOwn = forgotten && slices.ContainsFunc(endings, func(end *mirror.Change) bool {
			return end.Sender.Login == d.Sender.Login && end.At.Sub(d.At).Abs() <= window.Late
		})
	}
	return nil
}
