package bots

import (
	"context"
	"errors"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/cli/internal/resource"
	"github.com/triggerd/triggerd/internal/cli/internal/view"
)

type botTestCmd struct {
	resource.NamedFlags
	call.OutputFlag
	call.APIFlags
}

// Run sends a test launch, and fails unless the bot accepts it.
func (c *botTestCmd) Run(ctx context.Context, std output.Streams) error {
	return resource.WithResource[resource.BotKind](ctx, std, &c.APIFlags, c.TenantFlag, c.Name, func(a *call.APIClient, path string) error {
		var test api.BotTest
		err := a.Post(ctx, path+"/test", nil, &test)
		switch {
		case err != nil:
			return err
		case !c.ForPeople():
			err = c.Print(a.Out, test)
		case test.Accepted:
			err = a.Say("%s", test.Text())
		}
		if err == nil && c.ForPeople() && test.Exchange != nil {
			err = view.ShowExchanges(std.Err, *test.Exchange)
		}
		if !test.Accepted {
			return errors.New(test.Text())
		}
		return err
	})
}
