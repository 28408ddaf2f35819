package gitea

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/text/address"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// webhook is a webhook of a repository. The server does not show its secret.
type webhook struct {
	ID     int64    `json:"id,omitempty"`
	Type   string   `json:"type"`
	Active bool     `json:"active"`
	Events []string `json:"events"`
	Config struct {
		URL         string `json:"url"`
		ContentType string `json:"content_type"`
		Secret      string `json:"secret,omitempty"`
	} `json:"config"`
}

// Connect implements provider.Client.
func (c *client) Connect(ctx context.Context, setup provider.Setup) (steps []provider.Step) {
	for _, repo := range c.Hook.Repositories {
		access := c.checkAccess(ctx, repo)
		if steps = append(steps, access); access.State != provider.OK {
			return steps
		}
		steps = append(steps, c.checkWrites(ctx, repo)...)
		steps = append(steps, c.checkTeams(ctx, repo)...)
		steps = append(steps, c.checkPulls(ctx, repo)...)
		steps = append(steps, c.checkDuplicates(ctx, repo)...)
		if setup.Address != "" {
			steps = append(steps, c.checkWebhook(ctx, repo, setup))
		}
	}
	return steps
}

func (c *client) checkAccess(ctx context.Context, repo string) provider.Step {
	var r struct {
		URL       string `json:"html_url"`
		HasIssues bool   `json:"has_issues"`
	}
	err := c.get(ctx, "/repos/"+repo, &r)
	own, _ := address.ParseClone(r.URL)
	tokens := tokensPage(c.Hook.ServerURL())
	switch {
	case hasStatus(err, http.StatusUnauthorized, http.StatusForbidden):
		return provider.Rejected(c.Hook, "token", err, c.Hook.Title()+" does not accept the token", "Create "+Gitea.Guide().Token+", and connect again", tokens)
	case err != nil && !hasStatus(err, http.StatusNotFound, http.StatusMovedPermanently, http.StatusTemporaryRedirect):
		step := provider.Rejected(c.Hook, "repositories", err, "", "Check the server's URL", "")
		if step.Code == "" {
			step.Text = err.Error()
		}
		return step
	case err != nil:
		if name, _ := c.Renamed(ctx, repo); name != "" {
			return provider.Step{Name: "repositories", State: provider.Failed, Text: repo + " was renamed", Do: "Connect " + c.Hook.ServerURL() + "/" + name}
		}
		return provider.Rejected(c.Hook, "repositories", err, c.Hook.Title()+" does not show "+repo, "Give the token's account access to it, or fix its name or the server's URL", "")
	case address.Site(own.Server) != address.Site(c.Hook.ServerURL()):
		return provider.Step{Name: "repositories", State: provider.Failed, Text: "The server's own URL of " + repo + " is " + r.URL, Do: "Connect that URL: webhooks and links use it"}
	case !r.HasIssues:
		return provider.Step{Name: "repositories", State: provider.Failed, Text: repo + " has no issues: they are turned off", Do: "Turn them on in its settings", Link: r.URL + "/settings"}
	}
	return provider.Step{Name: "repositories", State: provider.OK, Text: "The issues of " + repo + " become cards"}
}

// checkWrites has no step for a token that can't write. Whether that is a problem depends on the triggers, so package
// connection reports it.
func (c *client) checkWrites(ctx context.Context, repo string) []provider.Step {
	if hasStatus(c.checkNotArchived(ctx, repo), http.StatusLocked) {
		return []provider.Step{provider.Archived(c.Hook, repo)}
	}
	switch refused, err := c.refusesWrites(ctx, repo); {
	case err != nil:
		return []provider.Step{provider.Rejected(c.Hook, "permissions", err, "The token's access to "+repo+" could not be checked", "", "")}
	case refused:
		return nil
	}
	step := provider.Step{Name: "permissions", State: provider.OK, Text: "The token may change the issues of " + repo}
	if mayLock, err := c.MayLock(ctx, repo); err == nil && !mayLock {
		step.Do = "Optional: for triggers that lock conversations, make the token's account an admin of the repository"
	}
	return []provider.Step{step}
}

// ConnectStatuses implements provider.StatusCreator.
func (c *client) ConnectStatuses(ctx context.Context, columns []string, create bool) (steps []provider.Step) {
	if c.Hook.StatusLabels == "" {
		return nil
	}
	for _, repo := range c.Hook.Repositories {
		steps = append(steps, c.checkStatuses(ctx, repo, columns, create))
	}
	return steps
}

func (c *client) checkStatuses(ctx context.Context, repo string, columns []string, create bool) provider.Step {
	link := c.Hook.ServerURL() + "/" + repo + "/labels"
	var labels []label
	s, err := c.statuses(ctx)
	if err == nil {
		labels, err = c.labels(ctx, repo)
	}
	if err != nil {
		return provider.Rejected(c.Hook, "project", err, c.Hook.Title()+" does not show the labels of "+repo, "", link)
	}
	var names []string
	for _, column := range columns {
		name := s.newLabel(labels, column)
		names = append(names, name)
		step := provider.Step{Name: "project", State: provider.Failed, Link: link}
		switch {
		case slices.ContainsFunc(labels, func(l label) bool { return s.standsFor(l, column) }):
			continue
		case strings.Contains(column, "/"):
			step.Text = "No label can stand for the column " + column
			step.Do = "Remove the slash from the column's name"
		case slices.ContainsFunc(labels, func(l label) bool { return tracker.Fold(l.Name) == tracker.Fold(name) }):
			step.Text = "The label " + name + " of " + repo + " is not exclusive"
			step.Do = "Edit it, and select Exclusive"
		case !create:
			step.Text = repo + " lacks the label " + name
			step.Do = "Connect again to create it"
		default:
			if _, err = c.createLabel(ctx, repo, name, true); err == nil {
				continue
			}
			step = provider.Rejected(c.Hook, "project", err, "The label "+name+" could not be created in "+repo, "Create it as an exclusive label", link)
		}
		return step
	}
	if scopes := s.spellings(labels); len(scopes) > 1 {
		return provider.Step{
			Name: "project", State: provider.Failed, Link: link, Do: "Rename the labels, so that all begin with " + scopes[0] + "/",
			Text: repo + " has the scopes " + strings.Join(scopes, "/ and ") + "/, so an issue can have two statuses",
		}
	}
	text := fmt.Sprintf("The labels %s of %s stand for columns", s.newLabel(labels, "…"), repo)
	if len(names) > 0 {
		text += ": " + strings.Join(names, ", ")
	}
	return provider.Step{Name: "project", State: provider.OK, Text: text}
}

// checkWebhook checks the repository's webhook, or replaces it. It is not edited, because the server
// ignores a new secret then.
func (c *client) checkWebhook(ctx context.Context, repo string, setup provider.Setup) provider.Step {
	path := "/repos/" + repo + "/hooks"
	link := c.Hook.ServerURL() + "/" + repo + "/settings/hooks"
	ours, err := list[webhook](ctx, c, path)
	ours = slices.DeleteFunc(ours, func(w webhook) bool { return w.Config.URL != setup.Address })
	needed := []string{eventIssues, "issue_label", "issue_assign", eventComment, eventPull, "pull_request_comment"}
	// Polls make up for the others, which an earlier webhook or the server may lack.
	want := webhook{Type: "gitea", Active: true, Events: slices.Concat(needed, []string{"pull_request_review", "pull_request_sync", eventStatus})}
	if err == nil && setup.Secret != nil {
		want.Config.URL = setup.Address
		want.Config.ContentType = "json"
		want.Config.Secret = string(setup.Secret)
		_, err = c.call(ctx, http.MethodPost, path, want, nil)
		for _, w := range ours {
			if err == nil {
				_, err = c.call(ctx, http.MethodDelete, path+"/"+decimal(w.ID), nil, nil)
			}
		}
		ours = []webhook{want}
	}
	works := func(w webhook) bool {
		return w.Active && w.Config.ContentType == "json" && !slices.ContainsFunc(needed, func(e string) bool { return !slices.Contains(w.Events, e) })
	}
	switch {
	case hasStatus(err, http.StatusForbidden):
		return provider.Step{
			Name: "webhook", State: provider.Waits, Link: link,
			Text: "The token may not manage the webhooks of " + repo + ": that needs the scope write:repository and an admin's account",
			Do:   "triggerd polls until a webhook arrives. To add one: the URL " + setup.Address + ", the connection's secret, " + Gitea.Guide().Webhook,
		}
	case err != nil:
		return provider.Rejected(c.Hook, "webhook", err, "The webhook of "+repo+" could not be set up", "", link)
	case !slices.ContainsFunc(ours, works):
		return provider.Step{Name: "webhook", State: provider.Failed, Text: repo + " has no active webhook that sends all needed events to " + setup.Address, Do: "Connect again to create it", Link: link}
	}
	text := repo + " sends webhooks to " + setup.Address
	if c.Hook.LinkPullRequests && !slices.ContainsFunc(ours, func(w webhook) bool { return slices.Contains(w.Events, eventStatus) }) {
		text += ". They lack the event Status, so failed checks wait for a poll: connect again to add it, if the server has it"
	}
	return provider.Step{
		Name: "webhook", State: provider.OK, Text: text,
		Do: "If that is a private address, the server's app.ini must allow it under [webhook] ALLOWED_HOST_LIST, or under [security] from Gitea 1.27",
	}
}
