package triggers

import (
	"context"
	"encoding/json"
	"fmt"
	"net/url"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/cli/internal/resource"
	"github.com/triggerd/triggerd/internal/rule/wording"
)

type subsVersionsCmd struct {
	resource.NamedFlags
	Revision int64 `env:"-" help:"Print this version, as a file for triggers replace." placeholder:"N"`
	call.ListFlags
	call.APIFlags
}

var versionColumns = []output.Column{
	{Head: "REVISION", Path: "revision"},
	{Head: "SAVED", Show: func(i output.Item) string { return wording.Ago(i.Time("changed_at")) }},
	{Head: "BY", Path: "changed_by"},
}

// Run lists a trigger's earlier versions, or prints one.
func (c *subsVersionsCmd) Run(ctx context.Context, std output.Streams) error {
	if err := c.Check(); err != nil {
		return err
	}
	return resource.WithResource[resource.SubscriptionKind](ctx, std, &c.APIFlags, c.TenantFlag, c.Name, func(a *call.APIClient, path string) error {
		if c.Revision == 0 {
			return c.List(ctx, a, path+"/versions", nil, versionColumns)
		}
		page, err := a.Pages(ctx, path+"/versions", url.Values{"after": {c.After}}, c.Limit)
		if err != nil {
			return err
		}
		for _, item := range page.Items {
			var version api.SubscriptionVersion
			if err := json.Unmarshal(item, &version); err != nil {
				return err
			}
			if version.Revision == c.Revision {
				return c.Print(a.Out, version.Spec)
			}
		}
		return fmt.Errorf("--revision: %d is not among the listed versions of %s: omit the flag to list them, or raise --limit", c.Revision, c.Name)
	})
}
