package githubconnect

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/manage/config"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/connection"
	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// webhook checks the webhook of an organization or a repository, and makes or mends it.
func (k *check) webhook(ctx context.Context, place string) {
	owner, _, repository := strings.Cut(place, "/")
	link := k.Hook.ServerURL() + "/" + place + "/settings/hooks"
	if !repository {
		link = k.Hook.ServerURL() + "/organizations/" + place + "/settings/hooks"
	}
	events := eventsFor(&k.Hook.HookSpec, !repository)
	c, err := k.client(ctx, owner)
	var have []githubapi.Webhook
	if err == nil {
		have, err = c.Webhooks(ctx, place)
	}
	if refusal, ok := errors.AsType[*trigger.LaunchError](err); ok && (refusal.Status == http.StatusNotFound || refusal.Status == http.StatusForbidden) {
		// Somebody may have added it by hand.
		scope := "admin:repo_hook"
		if !repository {
			scope = "admin:org_hook, and " + place + " must be an organization"
		}
		if k.Accepted(ctx) {
			k.Add("webhook", provider.OK, fmt.Sprintf("Webhooks arrive. The token may not see how those of %s are set up: that needs the scope %s", place, scope), "", link)
			return
		}
		k.Add("webhook", provider.Waits, fmt.Sprintf("The token may not see the webhooks of %s: that needs the scope %s", place, scope),
			"If there is none, add it: "+k.byHand(events), link)
		return
	}
	if err != nil {
		k.refused("webhook", err, "GitHub does not show the webhooks of "+place, "", link)
		return
	}
	at := slices.IndexFunc(have, func(w githubapi.Webhook) bool { return k.isOurs(w.URL) })
	want := githubapi.Webhook{URL: k.URL, Active: true, Events: events}
	wrong, last := "", githubapi.Delivery{}
	if at < 0 {
		wrong = place + " has no webhook for this connection"
	} else {
		is := have[at]
		k.Requests++
		if last, err = c.LatestDelivery(ctx, place, is.ID); err != nil {
			k.refused("webhook", err, "GitHub does not show the deliveries of the webhooks of "+place, "", link)
			return
		}
		want.ID, want.Events = is.ID, slices.Clone(is.Events)
		if k.isHere(is.URL) {
			want.URL = is.URL
		}
		var missing []string
		for _, e := range events {
			if !slices.Contains(is.Events, e) && !slices.Contains(is.Events, "*") {
				missing = append(missing, e)
			}
		}
		want.Events = append(want.Events, missing...)
		required := slices.ContainsFunc(missing, func(e string) bool { return !isPolled(e) })
		if !required && (!k.Fix || k.PublicURL == "") {
			k.late("The webhook of "+place, missing, "select them there, or run "+k.again())
			events = slices.DeleteFunc(events, func(e string) bool { return slices.Contains(missing, e) })
			missing = nil
		}
		switch {
		case is.URL != want.URL:
			wrong = fmt.Sprintf("The webhook of %s sends to %s, and not to %s", place, k.shown(is.URL), want.URL)
		case !is.Active:
			wrong = "The webhook of " + place + " is turned off"
		case len(missing) > 0:
			wrong = fmt.Sprintf("The webhook of %s does not send the events %s", place, named(missing))
		case last.Code == http.StatusUnauthorized || k.Fix && k.Hook.NextSecret != "":
			wrong = "The webhook of " + place + " has a different secret than the connection"
		case k.Fix && k.PublicURL != "" && (last.Failed() || last.Status != "" && !k.Accepted(ctx)):
			// It is tried again, with the secret: an earlier hook of the same name had another one.
			wrong = "Nothing arrives from the webhook of " + place
		}
	}
	switch {
	case wrong == "":
		k.sends(place, want.URL, events, last, link)
	case k.unreachable(want.URL) != "":
		k.sends(place, want.URL, events, githubapi.Delivery{}, link) // which says why it can't
	case k.PublicURL == "":
		state := provider.Failed
		if at < 0 {
			state = provider.Waits
		}
		k.Add("webhook", state, wrong, "It needs "+k.byHand(events)+". triggerd does that itself if it is started with --public-url", link)
	case !k.Fix:
		k.Add("webhook", provider.Failed, wrong, "Run "+k.again(), link)
	default:
		if err := k.setWebhook(ctx, c, place, want); err != nil {
			k.refused("webhook", err, wrong+", and GitHub does not let this token fix that", "Do it manually", link)
			return
		}
		k.sends(place, want.URL, events, githubapi.Delivery{}, link)
		if at >= 0 {
			return
		}
		for _, w := range have {
			if k.isOfHook(w.URL) {
				k.Add("webhook", provider.OK, fmt.Sprintf("%s also sends webhooks to %s, perhaps to another triggerd", place, k.shown(w.URL)), "If this server has moved away from there, delete that webhook", link)
			}
		}
	}
}

// setWebhook changes a webhook, or makes it if it has no id. GitHub then sends a ping.
func (k *check) setWebhook(ctx context.Context, c *githubapi.Client, place string, want githubapi.Webhook) error {
	if k.Hook.SyncsBlockers() && !slices.Contains(want.Events, dependenciesEvent) && !slices.Contains(want.Events, "*") {
		all := want
		all.Events = append(slices.Clone(want.Events), dependenciesEvent)
		err := k.setWebhook(ctx, c, place, all)
		if refusal, ok := errors.AsType[*trigger.LaunchError](err); !ok || refusal.Status != http.StatusUnprocessableEntity {
			return err // otherwise the server does not know the event
		}
	}
	if want.ID != 0 || k.Accepted(ctx) { // an earlier webhook says nothing about this address
		k.pingedAt = k.Store.Now()
	}
	return k.signed(func(secret string) error {
		if want.ID == 0 {
			_, err := c.CreateWebhook(ctx, place, want, secret)
			return err
		}
		err := c.UpdateWebhook(ctx, place, want, secret)
		if err == nil {
			_ = c.PingWebhook(ctx, place, want.ID) // if that fails, the next webhook shows the same
		}
		return err
	})
}

// signed calls f with the hook's secret: the new one, while that is rotated.
func (k *check) signed(f func(secret string) error) error {
	secret, err := k.Secret()
	if err != nil {
		return fmt.Errorf("open the connection's secret: %w", err)
	}
	return f(string(secret))
}

// isOfHook reports whether an address is the hook's, on whatever server.
func (k *check) isOfHook(address string) bool {
	u, err := url.Parse(address)
	return err == nil && u.Path == connection.Path(k.Hook)
}

// isOurs reports whether the hook of this server gets what is sent to an address, as far as that is known.
// Another triggerd can have a hook of the same name, whose address differs only in the host.
func (k *check) isOurs(address string) bool {
	_, at, _ := strings.Cut(address, "://") // http may have become https
	_, here, _ := strings.Cut(k.URL, "://")
	return strings.EqualFold(at, here) || k.PublicURL == "" && k.isOfHook(address)
}

// isHere is isOurs for an address that need not change.
func (k *check) isHere(address string) bool {
	return address == k.URL || k.PublicURL == "" && k.isOfHook(address)
}

// shown returns the address of a webhook for people. Others put tokens into theirs.
func (k *check) shown(address string) string {
	u, err := url.Parse(address)
	if err != nil {
		return "another URL"
	}
	at := u.Scheme + "://" + u.Host
	if k.isOfHook(address) {
		return at + u.Path
	}
	return config.ShowURL(at + u.Path)
}

// moveApp has an App send its webhooks here. It has one address: that of another hook stays.
func (k *check) moveApp(ctx context.Context, app *githubapi.App, from string) {
	wrong := fmt.Sprintf("The App sends its webhooks to %s, and not to %s", k.shown(from), k.URL)
	switch {
	case k.PublicURL == "" || !k.isOurs(from):
		k.Add("webhook", provider.Failed, wrong, "Change the webhook URL in the App’s settings. If another connection or another triggerd uses that App, create one for this connection: an App has only one webhook URL", "")
	case !k.Fix:
		k.Add("webhook", provider.Failed, wrong, "Run "+k.again(), "")
	default:
		if err := k.signed(func(secret string) error { return app.SetWebhook(ctx, k.URL, secret) }); err != nil {
			k.refused("webhook", err, "GitHub rejects the URL "+k.URL, "", "")
			return
		}
		k.sends("the App", k.URL, eventsFor(&k.Hook.HookSpec, true), githubapi.Delivery{}, "")
	}
}

// pingTimeout is how long a ping may take that shows whether the webhook is right now.
const pingTimeout = 5 * time.Second

// awaitPing waits until a webhook has arrived after it was mended, so that no earlier one counts.
func (k *check) awaitPing(ctx context.Context) {
	if k.pingedAt.IsZero() {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, pingTimeout)
	defer cancel()
	for ctx.Err() == nil {
		if state, err := k.Deliveries(ctx); err != nil || k.pinged(state) {
			return
		}
		_ = retry.Sleep(ctx, 100*time.Millisecond)
	}
}

// pinged reports whether GitHub has sent a webhook since it was asked to.
func (k *check) pinged(state *trigger.HookState) bool {
	return slices.ContainsFunc(state.Deliveries, func(d trigger.HookDelivery) bool { return d.Webhook != 0 && d.At.After(k.pingedAt) })
}

// sends adds that GitHub sends webhooks to an address, unless it can't reach that. last is how the latest
// one went.
func (k *check) sends(place, address string, events []string, last githubapi.Delivery, link string) {
	why := k.unreachable(address)
	address = k.shown(address)
	switch {
	case why != "":
		k.Add("webhook", provider.Failed, "GitHub can’t reach "+address+": "+why, "Give this server an address that is reachable from the internet, and start it with --public-url", link)
	case last.Failed():
		k.Add("webhook", provider.Failed, fmt.Sprintf("GitHub could not deliver the latest webhook of %s to %s: “%s”", place, address, last.Status),
			"Is this address reachable from the internet, with a valid certificate? The webhook’s page on GitHub has more, under Recent deliveries. To retry, run "+k.again(), link)
	default:
		k.Add("webhook", provider.OK, fmt.Sprintf("%s sends %s to %s", place, named(events), address), "", "")
	}
}

// byHand says what a webhook needs that a person adds.
func (k *check) byHand(events []string) string {
	return fmt.Sprintf("the payload URL %s, the content type application/json, the connection’s secret, and the events %s", k.URL, named(events))
}

// again returns the command that mends the hook's webhooks.
func (k *check) again() string {
	follow := k.Hook.Project
	if follow == "" && len(k.Hook.Repositories) > 0 {
		follow = k.Hook.ServerURL() + "/" + strings.TrimSuffix(k.Hook.Repositories[0], "/*")
	}
	return strings.Join(strings.Fields("triggerd github connect "+follow+" --board "+tracker.NameOf(k.Hook.BoardID)), " ")
}

func (k *check) unreachable(address string) string {
	if k.Hook.Server != "" { // an Enterprise Server may be in the same network
		return ""
	}
	return connection.Unreachable(address)
}
