package connect

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/providers"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// askTracker is ask for another tracker than GitHub.
func (k *check) askTracker(ctx context.Context) {
	t, ok := providers.Of(&k.hook.HookSpec).(provider.Tracker)
	switch {
	case !ok:
		k.add("token", OK, "triggerd only receives webhooks. It imports nothing, and writes nothing back", "", "")
		k.warnOfWebhooks()
		k.needsAddress(ctx)
		return
	case !k.hook.HasToken():
		k.add("token", OK, "There is no token: triggerd only receives webhooks. It imports nothing, and writes nothing to "+k.hook.Title(), provider.GuideOf(t).WithoutToken, "")
		k.needsAddress(ctx)
		return
	case len(k.hook.Repositories) == 0:
		k.add("repositories", Failed, "The hook names nothing to follow, so nothing is imported", "Add something: "+k.again()+" "+provider.GuideOf(t).Example, "")
		return
	}
	hook := *k.hook
	if !k.mend && len(hook.Repositories) > lookedAt {
		hook.Repositories = hook.Repositories[:lookedAt]
		defer k.add("repositories", OK, "The other repositories were not checked", "", "")
	}
	k.requests++
	steps, err := k.trackerSteps(ctx, t, &hook)
	if err != nil {
		k.refused("token", err, "The token can’t be used", "Connect again with a token", "")
		return
	}
	for _, s := range steps {
		k.add(s.Name, State(s.State), s.Text, s.Do, s.Link)
	}
	if k.noAddress() {
		k.pollsWithoutAddress()
	}
}

// warnOfWebhooks adds a step if a hook's webhooks may not tell outsiders from members.
func (k *check) warnOfWebhooks() {
	if w, ok := providers.Of(&k.hook.HookSpec).(provider.Warner); ok {
		if text, do := w.Warning(k.hook); text != "" {
			k.add("permissions", Waits, "Warning: "+text, do, "")
		}
	}
}

func (k *check) trackerSteps(ctx context.Context, t provider.Tracker, hook *trigger.Hook) ([]provider.Step, error) {
	client, err := provider.Open(t, hook, k.Store, k.Sealer, k.Transport)
	if err != nil {
		return nil, err
	}
	var setup provider.Setup
	if !k.noAddress() {
		setup.Address = k.address
	}
	if k.mend {
		if setup.Secret, err = k.Sealer.Open(hook.Owner(), cmp.Or(hook.NextSecret, hook.Secret)); err != nil {
			return nil, err
		}
	}
	steps := client.Connect(ctx, setup)
	creator, ok := client.(provider.StatusCreator)
	if !ok || slices.ContainsFunc(steps, func(s provider.Step) bool { return s.State == provider.Failed && s.Name != "webhook" }) {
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
	return append(steps, creator.ConnectStatuses(ctx, columns, k.mend)...), nil
}

// trackerReaches reports whether another tracker than GitHub may be able to send webhooks to the public URL.
func (k *check) trackerReaches() bool {
	server := k.hook.ServerURL()
	if p := providers.Of(&k.hook.HookSpec); p != nil && server == p.Info().Server {
		server = "" // a hosted service
	}
	return k.PublicURL != "" && Reaches(server, k.PublicURL, true)
}

// connectAgain returns the command that fixes the connection of another tracker than GitHub.
func connectAgain(hook *trigger.Hook) string {
	return strings.Join([]string{"triggerd connect", hook.Provider, "--board", tracker.NameOf(hook.BoardID)}, " ")
}
