package monitor

import (
	"context"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/api/listing"
	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// Limits of the inboxes in `status`: how many tenants are read, and how many items of each kind are printed.
const (
	inboxTenants = 50
	inboxShown   = 50
)

// listedKinds are printed one by one. The others are among the troubles, once for each cause.
var listedKinds = []ops.InboxKind{ops.InboxQuestion, ops.InboxHold, ops.InboxReview}

// tenants returns those whose inboxes the command prints. In a large fleet, the tenants with troubles come first.
func (c *StatusCmd) tenants(ctx context.Context, a *call.APIClient, troubles []ops.Trouble) (ids []string, err error) {
	if c.Tenant != "" && !c.Fleet {
		return []string{c.Tenant}, nil
	}
	var page api.Page[ops.TenantStatus]
	_, err = a.Get(ctx, client.Path("tenants"), url.Values{"limit": {strconv.Itoa(inboxTenants)}}, &page)
	add := func(id string) {
		if id != "" && len(ids) < inboxTenants && !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	if page.Next != "" {
		for i := range troubles {
			add(troubles[i].Tenant)
		}
	}
	for i := range page.Items {
		if t := &page.Items[i]; t.Status != "deleting" && t.Seq > 0 { // each item of an inbox follows from an event
			add(t.TenantID)
		}
	}
	return ids, err
}

// sayInboxes prints the questions, holds and pull requests that the web UI lists, and returns the troubles that
// say something else. An inbox that can't be read must not hide those.
func (c *StatusCmd) sayInboxes(ctx context.Context, a *call.APIClient, troubles []ops.Trouble) ([]ops.Trouble, error) {
	tenants, err := c.tenants(ctx, a, troubles)
	if err != nil {
		a.Note("The inboxes can't be read: %v", err)
	}
	for _, tenant := range tenants {
		inbox, err := readInboxItems(ctx, a, tenant)
		if err != nil {
			a.Note("The inbox of %s can't be read: %v", tenant, err)
		}
		troubles = slices.DeleteFunc(slices.Clone(troubles), func(t ops.Trouble) bool {
			itemized := t.Kind == ops.TroubleNeedsInput || (t.Kind == ops.TroubleHeld && t.Count == 1)
			return itemized && slices.ContainsFunc(inbox.Items, func(i ops.InboxItem) bool { return i.Launch == t.Effect && slices.Contains(listedKinds, i.Kind) })
		})
		for _, kind := range listedKinds {
			if err := c.sayItems(a, tenant, kind, inbox.Items); err != nil {
				return nil, err
			}
		}
	}
	return troubles, nil
}

// readInboxItems reads an inbox without its problems, which would repeat the health check.
func readInboxItems(ctx context.Context, a *call.APIClient, tenant string) (inbox ops.Inbox, err error) {
	_, err = a.Get(ctx, call.TenantPath(tenant, "inbox"), url.Values{"texts": {"true"}, "items_only": {"true"}}, &inbox)
	return inbox, err
}

func (c *StatusCmd) sayItems(a *call.APIClient, tenant string, kind ops.InboxKind, items []ops.InboxItem) error {
	count := 0
	for i := range items {
		item := &listing.Item{InboxItem: items[i]}
		othersOwn := c.Person != "" && !item.IsFor(c.Person)
		if item.Kind != kind || othersOwn {
			continue
		}
		if count++; count > inboxShown {
			continue
		}
		what := item.Name()
		if what != item.Card {
			what = strings.TrimSpace(item.Card + " " + what)
		}
		if !item.At.IsZero() {
			what += " (" + wording.Ago(item.At) + ")"
		}
		flag := c.tenantFlag(tenant)
		if tenant != c.Tenant {
			what = tenant + ": " + what
		}
		if err := output.PrintTrouble(a.Out, false, what, append([]string{output.Plain(item.Says())}, nextSteps(item, flag)...)...); err != nil {
			return err
		}
	}
	if count > inboxShown {
		return a.Say("And %s.", wording.Plural(count-inboxShown, "more "+string(kind)))
	}
	return nil
}

// nextSteps returns the commands or the address for an item. The first command shows all that the others decide about.
func nextSteps(item *listing.Item, flag string) []string {
	id := trigger.ShortID(item.Launch)
	commands := []string{"runs show " + id}
	switch {
	case item.Pull != nil:
		return []string{output.Plain(item.Pull.URL)}
	case item.AnswerAtURL:
		return []string{output.Plain(item.URL)}
	case item.Kind == ops.InboxHold && item.Card != "":
		commands = []string{"cards show " + output.ShellWord(item.Card), "launches release " + id}
	case item.Kind == ops.InboxHold:
		commands = append(commands, "launches release "+id)
	case item.Permission:
		commands = append(commands, "runs approve "+id)
	default:
		commands = append(commands, "runs answer "+id+" 'TEXT'")
	}
	for i := range commands {
		commands[i] = "triggerd " + commands[i] + flag
	}
	if item.Unchanged {
		commands = append(commands, "To accept that nothing has changed, finish the card.")
	}
	return commands
}
