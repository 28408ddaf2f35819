package connection

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// generic is the Inspector of each provider that has none of its own.
type generic struct {
	*Check
	provider provider.Provider // nil if this version does not know it
}

// Ask implements Inspector.
func (k *generic) Ask(ctx context.Context) {
	t, ok := k.provider.(provider.Tracker)
	switch {
	case !ok:
		k.Add("token", provider.OK, "triggerd only receives webhooks. It imports nothing, and writes nothing back", "", "")
		if w, ok := k.provider.(provider.Warner); ok {
			if text, do := w.Warning(k.Hook); text != "" {
				k.Add("permissions", provider.Waits, "Warning: "+text, do, "")
			}
		}
		k.checkAddress(ctx)
	case !k.Hook.HasToken():
		k.Add("token", provider.OK, "There is no token: triggerd only receives webhooks. It imports nothing, and writes nothing to "+k.Hook.Title(), provider.GuideOf(t).WithoutToken, "")
		k.checkAddress(ctx)
	case len(k.Hook.Repositories) == 0:
		k.Add("repositories", provider.Failed, "The connection names nothing to follow, so nothing is imported", "Add something: "+k.command()+" "+provider.GuideOf(t).Example, "")
	default:
		k.askTracker(ctx, t)
	}
}

func (k *generic) askTracker(ctx context.Context, t provider.Tracker) {
	hook := *k.Hook
	if !k.Fix && len(hook.Repositories) > CheckedMax {
		hook.Repositories = hook.Repositories[:CheckedMax]
		defer k.Add("repositories", provider.OK, "The other repositories were not checked", "", "")
	}
	k.Requests++
	steps, err := k.clientSteps(ctx, t, &hook)
	if err != nil {
		k.AddRejected("token", err, "The token can’t be used", "Connect again with a token", "")
		return
	}
	for _, s := range steps {
		k.Add(s.Name, s.State, s.Text, s.Do, s.Link)
	}
	if k.noAddress() {
		k.AddPollingWithoutAddress()
	}
}

// clientSteps returns the steps that the tracker's client reports.
func (k *generic) clientSteps(ctx context.Context, t provider.Tracker, hook *trigger.Hook) ([]provider.Step, error) {
	client, err := provider.Open(t, hook, k.Store, k.Sealer, k.Transport)
	if err != nil {
		return nil, err
	}
	var setup provider.Setup
	if !k.noAddress() {
		setup.Address = k.URL
	}
	if k.Fix {
		if setup.Secret, err = k.Secret(); err != nil {
			return nil, err
		}
	}
	steps := client.Connect(ctx, setup)
	if slices.ContainsFunc(steps, func(s provider.Step) bool { return s.State == provider.Failed && s.Name != "webhook" }) {
		return steps, nil
	}
	readOnly := k.ProbeWrites(ctx, k)
	creator, ok := client.(provider.StatusCreator)
	if !ok || readOnly {
		return steps, nil
	}
	board, err := k.Store.Boards().Get(ctx, hook.TenantID, hook.BoardID)
	if err != nil {
		return nil, err
	}
	var columns []string
	for _, c := range board.Columns {
		if c.ID != hook.Columns.Open && c.ID != hook.Columns.Closed { // the state stands for those
			columns = append(columns, c.Title())
		}
	}
	// A board without stages leaves the repository as it is. The first move to that column creates its label.
	if len(columns) == 1 && board.Column(hook.Columns.NotPlanned) != nil {
		columns = nil
	}
	return append(steps, creator.ConnectStatuses(ctx, columns, k.Fix)...), nil
}

// Probed implements Prober.
func (k *generic) Probed(context.Context) ([]string, error) { return k.Hook.Repositories, nil }

// DeniedWrites implements Prober.
func (k *generic) DeniedWrites(ctx context.Context, repo string) (trigger.HookDenial, error) {
	t, ok := k.provider.(provider.Tracker)
	if !ok {
		return trigger.HookDenial{}, nil
	}
	client, err := provider.Open(t, k.Hook, k.Store, k.Sealer, k.Transport)
	if prober, ok := client.(provider.WriteProber); ok {
		return prober.DeniedWrites(ctx, repo)
	}
	return trigger.HookDenial{}, err
}

// Activity implements Inspector.
func (k *generic) Activity(ctx context.Context) error {
	deliveries, err := k.Deliveries(ctx)
	if err != nil {
		return err
	}
	if len(deliveries.Deliveries) > 0 {
		k.AddDeliveries(deliveries, k.command())
	} else if !k.noAddress() || !provider.NoWebhooks(k.Hook, deliveries, time.Time{}) {
		text := "No webhook has arrived yet"
		if k.Hook.Provider != trigger.ProviderWebhook {
			text += ". The first one comes with the next change"
		}
		k.Add("deliveries", provider.Waits, text, "", "")
	}
	return k.AddSync(ctx, deliveries.Accepted() != nil)
}

// ownServer returns the URL of the hook's tracker; "" if that is the provider's hosted service.
func (k *generic) ownServer() string {
	if server := k.Hook.ServerURL(); k.provider == nil || server != k.provider.Info().Server {
		return server
	}
	return ""
}

// noAddress reports whether the tracker can't send webhooks to the public URL.
func (k *generic) noAddress() bool {
	return k.PublicURL == "" || !Reaches(k.ownServer(), k.PublicURL, true)
}

// checkAddress adds a step if a hook that can't poll has an address that its tracker can't reach.
func (k *generic) checkAddress(ctx context.Context) {
	server, address := k.ownServer(), cmp.Or(k.PublicURL, k.Base)
	needed := "an address that it can reach"
	if server == "" || strings.HasSuffix(trigger.HostOf(server), ".atlassian.net") {
		server = ""
		needed = "a public https address"
	}
	sameMachine := server != "" && !Reaches(server, server, false)
	if address == "" || Reaches(server, address, k.PublicURL != "" || sameMachine) || k.Accepted(ctx) {
		return
	}
	k.Add("webhook", provider.Waits, k.Hook.Title()+" needs "+needed+" for its webhooks, and can’t use "+address+": "+Unreachable(address),
		"Restart the server with --public-url set to such an address, for example that of a tunnel. The webhook’s URL is that address followed by "+Path(k.Hook), "")
}

// command returns the command that fixes the connection.
func (k *generic) command() string {
	return "triggerd connect " + k.Hook.Provider + " --board " + tracker.NameOf(k.Hook.BoardID)
}
