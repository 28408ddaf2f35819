package web

import (
	"net/http"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// The scopes of an api.Pause.
const (
	scopeFleet  = "fleet"
	scopeTenant = "tenant"
)

// byAdministrator is what members learn of a pause that they can't end.
const byAdministrator = "an administrator has paused this service"

// pause pauses the launches of the tenant.
func (p *Pages) pause(c *call) (string, error) {
	body := api.TenantPauseBody{NoteBody: api.NoteBody{Note: c.PostForm.Get("note")}, AdminOnly: c.PostForm.Get("admin_only") != ""}
	return c.to("overview"), c.send(http.MethodPut, c.path("pause"), body, "The launches of "+c.readTenantName()+" are paused.")
}

// resume ends a pause: of the tenant, of a bot or of a trigger.
func (p *Pages) resume(c *call) (string, error) {
	bot, sub := c.PostForm.Get("bot"), c.PostForm.Get("trigger")
	var err error
	switch {
	case bot != "":
		err = c.send(http.MethodDelete, c.path("bots", bot, "pause"), nil, bot+" was resumed.")
	case sub != "":
		var done api.SubscriptionPause
		err = c.api.Post(c.Context(), c.path("subscriptions", sub, "resume"), nil, &done)
		c.say(strings.TrimSpace(c.titleOf(sub) + " was resumed, and its held launches were released. " + done.Warning))
	default:
		err = c.send(http.MethodDelete, c.path("pause"), nil, "The pause of "+c.readTenantName()+" has ended.")
	}
	c.sayStillPaused(bot)
	return c.to("overview"), err
}

// sayStillPaused completes the message of a resume, if another pause covers the tenant or the bot, which may be "".
func (c *call) sayStillPaused(bot string) {
	if why := c.pauseOver(bot); why != "" {
		c.said.Text += " " + c.inWords("Launches", "Requests") + " still wait, because " + why + "."
	}
}

// pauseOver says which pause keeps the tenant's work waiting, or that of a bot. It returns "" if there is none, or
// after an error.
func (c *call) pauseOver(bot string) string { return c.pauseAmong(c.readPauses(), bot) }

// readPauses returns the pauses that cover some of the tenant's work; none after an error.
func (c *call) readPauses() (pauses api.PausesPage) {
	_, _ = c.api.Get(c.Context(), c.path("pauses"), nil, &pauses)
	return pauses
}

// pauseAmong is pauseOver for pauses that the caller has read.
func (c *call) pauseAmong(pauses api.PausesPage, bot string) string {
	has := func(scope string) bool {
		return slices.ContainsFunc(pauses.Items, func(pause api.Pause) bool { return pause.Scope == scope })
	}
	switch {
	case has(scopeFleet):
		return c.inWords("all tenants are paused", byAdministrator)
	case has(scopeTenant):
		return c.inWords("the tenant is paused", byAdministrator)
	case bot != "" && slices.ContainsFunc(pauses.Items, func(pause api.Pause) bool { return pause.Bot == bot }):
		return c.inWords(bot, c.called().BotMention(bot)) + " is paused"
	}
	return ""
}

// whyRunWaits says which pause keeps a run by hand waiting; "" if none does. The trigger's own pause holds only a run
// for all cards, and so does the tenant's if the trigger changes cards.
func (c *call) whyRunWaits(s *api.Subscription, forAll bool) string {
	switch {
	case forAll && s.Paused:
		return "the trigger is paused"
	case forAll || s.BotID != "":
		return c.pauseOver(s.BotID)
	}
	return ""
}

// whyResultWaits says which pause keeps the result of an action from the application; "" if none does, or after an error.
func (c *call) whyResultWaits() string {
	triggers, _ := all[api.Subscription](c, "subscriptions")
	i := slices.IndexFunc(triggers, func(s api.Subscription) bool { return s.Feed && !s.Disabled })
	if i < 0 {
		return ""
	}
	if why := c.pauseOver(triggers[i].BotID); why != "" {
		return c.inWords(why, byAdministrator)
	}
	return ""
}

// whyQueued says which pause keeps a queued launch waiting; "" if none does.
func (c *call) whyQueued(e *api.Effect) string {
	if e.Bot == "" || e.State != trigger.StatePending {
		return ""
	}
	return c.pauseOver(e.Bot)
}

// bulkWaits returns a sentence, after a space, if a pause keeps what a bulk decision has queued waiting. It judges
// by the decision's sample.
func (c *call) bulkWaits(b *api.Bulk) string {
	if b.Action == trigger.ActionDiscard || b.Applied == b.Held {
		return ""
	}
	pauses := c.readPauses()
	if len(pauses.Items) == 0 {
		return ""
	}
	var reasons []string
	for _, id := range b.Sample {
		var e api.Effect
		if _, err := c.api.Get(c.Context(), c.path("effects", id), nil, &e); err != nil {
			return "" // the decision is made in any case
		}
		reason := ""
		isQueued := e.State == trigger.StatePending || b.Action == trigger.ActionRerun // a rerun's launch is another row
		if e.Bot != "" && isQueued {
			reason = c.pauseAmong(pauses, e.Bot)
		}
		reasons = append(reasons, reason)
	}
	slices.Sort(reasons)
	reasons = slices.Compact(reasons)
	switch {
	case len(reasons) > 1:
		return " Some wait, because " + reasons[len(reasons)-1] + "."
	case len(reasons) == 0 || reasons[0] == "":
		return ""
	case b.Applied-b.Held == 1:
		return " It waits, because " + reasons[0] + "."
	}
	return " They wait, because " + reasons[0] + "."
}

// fleetPause returns the pause of all tenants, or nil. Each tenant that is not being deleted lists it.
func (c *call) fleetPause(tenants []ops.TenantStatus) (*api.Pause, error) {
	i := slices.IndexFunc(tenants, func(t ops.TenantStatus) bool { return t.Status == "active" })
	if i < 0 {
		return nil, nil
	}
	var pauses api.PausesPage
	if _, err := c.api.Get(c.Context(), client.Path("tenants", tenants[i].TenantID, "pauses"), nil, &pauses); err != nil {
		return nil, err
	}
	if i := slices.IndexFunc(pauses.Items, func(pause api.Pause) bool { return pause.Scope == scopeFleet }); i >= 0 {
		return &pauses.Items[i], nil
	}
	return nil, nil
}

// pauseFleet pauses the launches of all tenants.
func (p *Pages) pauseFleet(c *call) (string, error) {
	return "/workspaces", c.send(http.MethodPut, client.Path("pause"), api.NoteBody{Note: c.PostForm.Get("note")}, "The launches of all tenants are paused.")
}

// resumeFleet ends the pause of all tenants.
func (p *Pages) resumeFleet(c *call) (string, error) {
	return "", c.send(http.MethodDelete, client.Path("pause"), nil, "The pause of all tenants has ended. The pauses of single tenants and bots remain.")
}
