package serve

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"strings"

	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/view"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// DemoLaunchCommands are the commands for failed launches that the demo shows.
type DemoLaunchCommands interface {
	Causes(ctx context.Context, a *call.APIClient, tenant string) error
	Retry(ctx context.Context, a *call.APIClient, tenant, cause string) error
}

const (
	shopSuffix = "-shop"
	shopOrders = 3
	// shopFile takes the tenant's id and the bot's URL.
	shopFile = `tenants:
  - id: %s
    boards: [{name: orders, columns: [{id: paid}]}]
    bots: [{name: shipper, url: %q, secret: {env: DEMO_SECRET}}]
    triggers: [{name: ship, on: {board: orders, to: paid}, bot: shipper}]
`
)

// showRepair shows launches that fail because of a wrong URL, their cause, and their retry after the correction.
func (d *demo) showRepair(ctx context.Context, a *call.APIClient) error {
	tenant := d.tenant + shopSuffix
	if err := d.failLaunches(ctx, a, tenant); err != nil {
		return err
	}
	d.say("\n$ triggerd launches causes")
	if err := d.launches.Causes(ctx, a, tenant); err != nil {
		return err
	}
	d.say("\nSomebody corrects the URL to %s, and retries the cause.", d.bot.url)
	if err := d.applyFile(ctx, fmt.Sprintf(shopFile, tenant, d.bot.url)); err != nil {
		return err
	}
	if err := d.retryCauses(ctx, a, tenant); err != nil {
		return err
	}
	d.say("\n$ triggerd launches ls")
	list := call.ListFlags{Limit: shopOrders, OutputFlag: call.OutputFlag{Output: "table"}}
	return list.List(ctx, a, call.TenantPath(tenant, "effects"), nil, view.EffectColumns)
}

func (d *demo) failLaunches(ctx context.Context, a *call.APIClient, tenant string) error {
	wrongURL := strings.Replace(d.bot.url, "/launch", "/lunch", 1)
	d.say("\nIn a second tenant, %d cards launch a bot whose URL has a typo: %s", shopOrders, wrongURL)
	if err := d.applyFile(ctx, fmt.Sprintf(shopFile, tenant, wrongURL)); err != nil {
		return err
	}
	for i := range shopOrders {
		card := map[string]string{"board": "orders", "column": "paid", "title": fmt.Sprint("Order ", i+1)}
		if err := a.Create(ctx, call.TenantPath(tenant, "cards"), card, nil); err != nil {
			return err
		}
	}
	return d.waitForOrders(ctx, tenant, trigger.StateFailed)
}

func (d *demo) retryCauses(ctx context.Context, a *call.APIClient, tenant string) error {
	var failures ops.Failures
	if _, err := a.Get(ctx, call.TenantPath(tenant, "effects", "failures"), nil, &failures); err != nil {
		return err
	}
	for _, cause := range failures.Causes {
		d.say("\n$ triggerd launches retry --all --state failed --cause %s --yes", cause.ID)
		if err := d.launches.Retry(ctx, a, tenant, cause.ID); err != nil {
			return err
		}
	}
	return d.waitForOrders(ctx, tenant, trigger.StateDone)
}

// waitForOrders waits until the launch of each order has a state.
func (d *demo) waitForOrders(ctx context.Context, tenant string, state trigger.State) error {
	ctx, cancel := context.WithTimeout(ctx, demoWait)
	defer cancel()
	query := trigger.EffectQuery{TenantID: tenant, EffectFilter: trigger.EffectFilter{State: state}, Limit: shopOrders}
	return until(ctx, "launches in the state "+string(state), func() (bool, error) {
		rows, err := d.store.EffectList(ctx, query)
		return len(rows) == shopOrders, err
	})
}

// demoLog passes on a log's JSON entries, except for the failures that showRepair causes on purpose.
type demoLog struct{ out io.Writer }

func (l demoLog) Write(line []byte) (int, error) {
	var entry struct {
		Tenant string
		Reason trigger.Reason
	}
	isOfShop := json.Unmarshal(line, &entry) == nil && strings.HasSuffix(entry.Tenant, shopSuffix)
	if isOfShop && entry.Reason == trigger.ReasonPermanent {
		return len(line), nil
	}
	return l.out.Write(line)
}
