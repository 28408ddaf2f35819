package apply

import (
	"context"
	"slices"

	"github.com/triggerd/triggerd/internal/manage/config"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Preview is a dry run that neither reads nor compares secrets. Of p, only Store and Clock are required.
func Preview(ctx context.Context, f *File, p Params) (Result, error) {
	withoutSecrets := *f
	withoutSecrets.skipsSecrets = true
	p.DryRun = true
	return Apply(ctx, &withoutSecrets, p)
}

// Triggers returns a tenant's saved triggers as the changes leave them.
func (r Result) Triggers(tenant string, saved []trigger.Subscription) []trigger.Subscription {
	out := slices.Clone(saved)
	for _, c := range r.Changes {
		if c.Tenant != tenant || c.Kind != config.Subscriptions.Name || c.Action == Unchanged {
			continue
		}
		out = slices.DeleteFunc(out, func(s trigger.Subscription) bool { return s.Name() == c.Name })
		if after, ok := c.After.(*trigger.Subscription); ok {
			out = append(out, *after)
		}
	}
	return out
}
