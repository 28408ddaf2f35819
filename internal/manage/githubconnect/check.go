package githubconnect

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/connection"
	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/tracker"
)

func (k *check) storeToken(what string) string {
	return fmt.Sprintf("Create %s, and store it: triggerd connections edit %s --github-token-file FILE", what, k.Hook.Name())
}

// permissions returns what the hook and its triggers need.
func (k *check) permissions(ctx context.Context) map[string]string {
	need := permissionsFor(&k.Hook.HookSpec)
	subs, err := k.Store.Subscriptions().List(ctx, k.Hook.TenantID)
	if err != nil {
		k.Add("permissions", provider.Waits, "The triggers could not be read, so the permissions for their locks were not checked", "Check again", "")
	}
	addLocks(need, &k.Hook.HookSpec, subs)
	return need
}

// signIn checks the token or the App, and what it may do. It returns false if there is no use in asking
// for more.
func (k *check) signIn(ctx context.Context) bool {
	switch {
	case k.Hook.Token == "":
		k.Add("token", provider.OK, "There is no token: triggerd only receives webhooks. It imports nothing, and writes nothing to GitHub", "", "")
		return false
	case k.Hook.AppID != 0:
		return k.app(ctx)
	}
	server := k.Hook.ServerURL()
	c, err := k.client(ctx, "")
	var who githubapi.Viewer
	if err == nil {
		who, err = c.Viewer(ctx)
	}
	if err != nil {
		k.refused("token", err, "GitHub does not accept the token: it has expired, or was revoked", k.storeToken("a new one"), server+"/settings/tokens")
		return false
	}
	k.Add("token", provider.OK, "The token belongs to "+who.Login, "", "")
	if who.Scopes == nil { // a fine-grained one
		need := k.permissions(ctx)
		delete(need, "checks") // only Apps can have it
		if !k.Hook.LinkPullRequests {
			delete(need, "actions") // a token needs it only for the checks of linked pull requests
		}
		k.fineGrained = true
		k.Add("permissions", provider.Waits, "GitHub does not report the permissions of a fine-grained token. This one needs "+strings.Join(lacking(need, nil), ", ")+
			". "+purposes(&k.Hook.HookSpec)+
			". If a runner shares it, it also needs Contents: write and Pull requests: write. Without the latter, rounds are reported on the issue", "", "")
		return true
	}
	var missing []string
	if githubapi.LacksRepoScope(who.Scopes) {
		missing = append(missing, "repo")
	}
	if k.Hook.Project != "" && !slices.Contains(who.Scopes, "project") {
		missing = append(missing, "project")
	}
	if len(missing) > 0 {
		k.Add("permissions", k.lackState(slices.Equal(missing, []string{"repo"})), "The token lacks the scope "+strings.Join(missing, " and "),
			"Add it to the token. For one from gh, run `gh auth refresh -s "+strings.Join(missing, ",")+"`, and connect again", server+"/settings/tokens")
	} else {
		k.Add("permissions", provider.OK, "The token has the scopes that it needs", "", "")
	}
	return true
}

// app checks a GitHub App, where it is installed, and where it sends webhooks.
func (k *check) app(ctx context.Context) bool {
	k.Requests++
	app, err := k.access.App(k.Hook)
	var info *githubapi.AppInfo
	var installed []githubapi.Installation
	if err == nil {
		info, err = app.Info(ctx)
	}
	if err == nil {
		installed, err = app.Installations(ctx)
	}
	if err != nil {
		k.refused("app", err, "GitHub does not accept the key of the App", k.storeToken("a new private key in the App’s settings"), "")
		return false
	}
	need, events := k.permissions(ctx), eventsFor(&k.Hook.HookSpec, true)
	delete(need, "statuses") // optional
	if info.Webhook == "" {
		events = nil // only an App with a webhook can have them
	}
	ready := true
	for i, owner := range k.Hook.Owners() {
		if i == connection.CheckedMax {
			k.Add("app", provider.OK, fmt.Sprintf("Only the first %d owners were checked", connection.CheckedMax), "", "")
			break
		}
		at := slices.IndexFunc(installed, func(i githubapi.Installation) bool { return strings.EqualFold(i.Account.Login, owner) })
		switch {
		case at < 0:
			k.Add("app", provider.Failed, fmt.Sprintf("%s is not installed for %s", info.Name, owner), "Install it", info.URL+"/installations/new")
			ready = false
			continue
		case installed[at].Suspended:
			k.Add("app", provider.Failed, fmt.Sprintf("%s is suspended for %s", info.Name, owner), "Unsuspend it in the settings of "+owner+" under GitHub Apps", "")
			ready = false
			continue
		}
		k.Add("app", provider.OK, fmt.Sprintf("%s is installed for %s", info.Name, owner), "", "")
		missing := lacking(need, installed[at].Permissions)
		mayRead := len(lacking(readOnly(need), installed[at].Permissions)) == 0
		var late []string
		for _, e := range events {
			switch {
			case slices.Contains(installed[at].Events, e):
			case isPolled(e):
				late = append(late, e)
			default:
				missing = append(missing, "the event "+eventNames[e])
				mayRead = false
			}
		}
		add := "in the App’s settings under Permissions & events, and accept them for " + owner
		if k.Hook.LinkPullRequests && installed[at].Permissions["statuses"] == "" {
			k.denied("statuses", "Add permissions "+add)
		}
		k.late("The App", late, "add them "+add)
		events = slices.DeleteFunc(events, func(e string) bool { return slices.Contains(late, e) })
		forCards := map[string]string{"issues": need["issues"], "pull_requests": need["pull_requests"]}
		if len(lacking(forCards, installed[at].Permissions)) > 0 {
			add += ". " + purposes(&k.Hook.HookSpec)
		}
		if len(missing) > 0 {
			k.Add("permissions", k.lackState(mayRead), "The App lacks "+strings.Join(missing, ", "), "Add them "+add, "")
		} else {
			k.Add("permissions", provider.OK, "The App has the permissions and events that it needs", "", "")
		}
	}
	if info.Webhook == "" {
		do := ""
		if !k.noAddress() {
			do = "For webhooks, activate the webhook in the App’s settings, with " + k.byHand(eventsFor(&k.Hook.HookSpec, true))
		}
		k.AddPolling("the App has no webhook", do)
		return ready
	}
	last, err := app.LatestDelivery(ctx)
	if err != nil { // then the import tells of what is lacking
		last = githubapi.Delivery{}
	}
	if !k.isHere(info.Webhook) || k.Fix && k.PublicURL != "" && (k.Hook.NextSecret != "" || last.Code == http.StatusUnauthorized) {
		k.moveApp(ctx, app, info.Webhook)
		return ready
	}
	k.sends("the App", info.Webhook, events, last, "")
	return ready
}

// lostWithout says what linked pull requests lack without a permission.
var lostWithout = map[string]string{
	"pull_requests": "Reviews, conflicts and merges", "statuses": "Failed statuses", "actions": "Failed workflows and their logs",
}

func (k *check) denied(permission, do string) {
	k.Add("permissions", provider.Waits, lostWithout[permission]+" of linked pull requests don’t arrive without the permission "+permissionNames[permission]+": read", do, "")
}

// late adds the optional events that a webhook lacks.
func (k *check) late(sender string, events []string, do string) {
	if len(events) > 0 {
		k.Add("webhook", provider.OK, sender+" does not send "+named(events)+", so polling finds those a few minutes later", "Optional: "+do, "")
	}
}

// probe tries what a fine-grained token may read of pull requests, once. Only a private repository tells.
func (k *check) probe(ctx context.Context, c *githubapi.Client, repos []githubapi.Repository) {
	i := slices.IndexFunc(repos, func(r githubapi.Repository) bool { return r.Private })
	readsPulls := k.Hook.LinkPullRequests || k.Hook.PullRequests
	if i < 0 || !k.fineGrained || !readsPulls || k.probed {
		return
	}
	const add = "Add it to the token"
	k.probed = true
	k.Requests += 3
	if k.Hook.LinkPullRequests {
		for _, permission := range c.DeniedChecks(ctx, repos[i].FullName) {
			k.denied(permission, add)
		}
	}
	switch changed, _ := c.Changed(ctx, repos[i:i+1], true, time.Time{}); {
	case len(changed) == 0 || !changed[0].PullsDenied:
	case k.Hook.PullRequests:
		k.Add("permissions", provider.Waits, "Pull requests get no cards without the permission Pull requests: read", add, "")
	default:
		k.denied("pull_requests", add)
	}
}

func (k *check) repositories(ctx context.Context) {
	if len(k.Hook.Repositories) == 0 && k.Hook.Project == "" {
		k.Add("repositories", provider.Failed, "The connection names no repositories and no project, so nothing is imported", "Add some: triggerd github connect "+k.Hook.ServerURL()+"/octo/hello --board "+tracker.NameOf(k.Hook.BoardID), "")
		return
	}
	count := 0
	for i, name := range k.Hook.Repositories {
		if i == connection.CheckedMax {
			count += len(k.Hook.Repositories) - i
			break
		}
		owner, rest, _ := strings.Cut(name, "/")
		c, err := k.client(ctx, owner)
		switch {
		case err == nil && rest == "*":
			var all []githubapi.Repository
			all, err = c.Repositories(ctx, owner)
			if err == nil && len(all) == 0 {
				k.Add("repositories", provider.Failed, "GitHub shows no repository of "+owner, "Give the token or the App access to them", "")
				return
			}
			count += len(all)
			k.probe(ctx, c, all)
			k.Requests += len(all) / 100
		case err == nil:
			var r githubapi.Repository
			r, err = c.Repository(ctx, name)
			if err == nil && !r.HasIssues && !k.Hook.PullRequests {
				k.Add("repositories", provider.Failed, name+" has no issues: they are turned off", "Turn them on in its settings", k.Hook.ServerURL()+"/"+name+"/settings")
				return
			}
			if r.Archived {
				s := provider.Archived(k.Hook, name)
				k.Add(s.Name, s.State, s.Text, s.Do, s.Link)
			}
			count++
			k.probe(ctx, c, []githubapi.Repository{r})
		}
		if err != nil {
			k.refused("repositories", err, "GitHub does not show "+name, "Give the token or the App access to it, or fix its name", "")
			return
		}
	}
	if count > 0 {
		k.Add("repositories", provider.OK, "The issues of "+wording.Plural(count, "repository")+" become cards", "", "")
	}
}

func (k *check) project(ctx context.Context) {
	if k.Hook.Project == "" {
		return
	}
	c, err := k.client(ctx, k.Hook.ProjectOwner())
	var p *githubapi.Project
	if err == nil {
		p, err = c.Project(ctx, k.Hook.Project)
	}
	if err != nil {
		do := "The token needs the permission Projects, or the scope project"
		if !ofOrganization(&k.Hook.HookSpec) {
			do = "A personal project needs a classic token with the scope project"
		}
		k.refused("project", err, "GitHub does not show the project", do, k.Hook.Project)
		return
	}
	if p.StatusFieldID == "" {
		k.Add("project", provider.Failed, p.Title+" has no field Status, whose options could be the columns", "Add a field of the kind “Single select” with this name", k.Hook.Project)
		return
	}
	var names []string
	for _, s := range p.Statuses {
		names = append(names, s.Name)
	}
	k.Add("project", provider.OK, fmt.Sprintf("%s, with the statuses %s", p.Title, strings.Join(names, ", ")), "", "")
}
