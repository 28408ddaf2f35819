package web

import (
	"cmp"
	"net/http"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/provider/checktext"
	"github.com/triggerd/triggerd/internal/provider/providers"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// hookOption is an input of a connection's form. One list of them both shows and saves the form, so
// other fields keep their values.
type hookOption struct {
	// Name is that of the API's field. Heading, if set, begins a group of options.
	Name, Label, Hint, Heading string
	// Kind is the input: tick, text, password, code, column or optional-column.
	Kind string
	// Value is the input's text, or "on" if it is checked.
	Value string
	Error string
	set   func(value string)
}

func tickOption(name, label string, field *bool) hookOption {
	o := hookOption{Kind: "tick", Name: name, Label: label, set: func(value string) { *field = value != "" }}
	if *field {
		o.Value = trigger.On
	}
	return o
}

// optionalTick is a tick for a field that keeps its stored value if a request omits it.
func optionalTick(name, label string, field **bool) hookOption {
	o := tickOption(name, label, cmp.Or(*field, new(false)))
	o.set = func(value string) { *field = new(value != "") }
	return o
}

// writeOption is a tick for a field of trigger.HookWrites, which has the value usual if it is empty.
func writeOption(name, label string, field *string, usual string) hookOption {
	o := tickOption("writes."+name, label, new(cmp.Or(*field, usual) == trigger.On))
	o.set = func(value string) { *field = cmp.Or(value, trigger.Off) }
	return o
}

func attributionOption(h *api.Hook) hookOption {
	o := tickOption("attribution", "The trigger’s name above an action’s comment", cmp.Or(h.Attribution, new(true)))
	o.set = func(value string) { h.Attribution = new(value != "") }
	return o
}

// tokenOption asks for a tracker's token. A private key has several lines.
func tokenOption(h *api.Hook) hookOption {
	const hint = "Needed again to add a repository, an owner or a team"
	if h.AppID != 0 {
		return textOption("code", "token", "Private key of the GitHub App", hint, &h.Token)
	}
	return textOption("password", "token", "Token", hint, &h.Token)
}

func textOption(kind, name, label, hint string, field *string) hookOption {
	return hookOption{Kind: kind, Name: name, Label: label, Hint: hint, Value: *field, set: func(value string) {
		if value = strings.ReplaceAll(value, "\r\n", "\n"); value != *field {
			*field = strings.TrimSpace(value)
		}
	}}
}

func listOption(name, label, hint string, field *[]string, split func(string) []string) hookOption {
	shown := strings.Join(*field, ", ")
	return hookOption{Kind: "text", Name: name, Label: label, Hint: hint, Value: shown, set: func(value string) {
		if value != shown {
			*field = split(value)
		}
	}}
}

// eventOptions returns the options of a connection for custom events.
func eventOptions(h *api.Hook) []hookOption {
	options := []hookOption{
		textOption("code", "event.kind", "Event", "Its name, such as ci.failed or alert.${data.status}", &h.Event.Kind),
		textOption("code", "event.card", "Card", "The name or a link of the event’s card, such as ${data.card}", &h.Event.Card),
		textOption("code", "event.when", "Condition", `Other requests are ignored. For example: data.status == "failed"`, &h.Event.When),
		textOption("code", "event.id", "Id", "Requests with the same id count once. For example: ${data.build.id}", &h.Event.ID),
	}
	if h.Auth == trigger.AuthSlack {
		return append(options,
			optionalTick("comments", "Replies in a thread become comments of its card", &h.Comments),
			tickOption("include_restricted", "Store every message, also of private channels, for all viewers of this workspace", &h.IncludeRestricted),
			textOption("password", "token", "New app-level token", "For Socket Mode. It begins with xapp-", &h.Token),
		)
	}
	options = append(options, textOption("code", "event.each", "List", "Each item of this list becomes an event. For example: data.alerts", &h.Event.Each))
	if h.Auth == trigger.AuthBearer || h.Auth == trigger.AuthHMAC {
		options = append(options, textOption("text", "auth_header", "Header", "The header with the secret or signature, unless it is the usual one", &h.AuthHeader))
	}
	return options
}

// hookOptions returns the options that apply to a connection. They change h.
func hookOptions(h *api.Hook) []hookOption {
	if h.Provider == trigger.ProviderWebhook {
		return eventOptions(h)
	}
	options := []hookOption{
		listOption("repositories", "What becomes cards", "Repositories, teams or projects, with commas between them. If empty, all that send webhooks", &h.Repositories, list),
		textOption("column", "columns.open", "Column for open issues", "", &h.Columns.Open),
		textOption("column", "columns.closed", "Column for closed issues", "", &h.Columns.Closed),
		textOption("optional-column", "columns.not_planned", "Column for issues that are not planned", "A second terminal column, for abandoned work and duplicates", &h.Columns.NotPlanned),
	}
	if p := providers.Of(&h.HookSpec); p != nil && p.Info().StatusIsLabel {
		options = append(options, textOption("text", "status_labels", "Status labels", "The scope of the labels that stand for the columns: status for status/Ready", &h.StatusLabels))
	}
	if p := providers.Of(&h.HookSpec); p != nil && p.Info().Pulls {
		options = append(options,
			tickOption("pull_requests", "Pull requests become cards, too", &h.PullRequests),
			tickOption("import_closed", "Closed items that are not locked become cards, too, for sweeps that lock them", &h.ImportClosed),
		)
	}
	if !h.IsGitHub() {
		options = append(options, listOption("bot_accounts", "Bot accounts", "Logins whose changes and comments count as a bot’s, with commas between them", &h.BotAccounts, columnNames))
	}
	options = append(options,
		optionalTick("comments", "Comments appear on cards, fire triggers and answer questions", &h.Comments),
		optionalTick("commands", "Trusted people can comment /triggerd why, stop, approve or retry", &h.Commands),
		optionalTick("blockers", "An issue’s dependencies block its card", &h.Blockers),
		tickOption("link_pull_requests", "Pull requests are linked to cards, and their reviews, checks and merges fire triggers", &h.LinkPullRequests),
		tickOption("payload", "Triggers and bots get each webhook’s JSON as event.data", &h.Payload),
	)
	if p := providers.Of(&h.HookSpec); p != nil && p.Info().Pulls {
		options = append(options,
			listOption("review_bots", "Review bots", "Logins whose reviews reach the agent and start nothing, with commas between them", &h.ReviewBots, columnNames),
			listOption("ignore_checks", "Ignored checks", "Names of checks or workflows, with commas between them. * matches any text", &h.IgnoreChecks, checktext.Split),
		)
	}
	if h.Provider == "jira" {
		options = append(options, tickOption("include_restricted", "Take issues with a security level and internal notes, for all viewers of this workspace", &h.IncludeRestricted))
	}
	if !h.HasToken {
		return options
	}
	options = slices.Insert(options, 1, tokenOption(h))
	writes := []hookOption{
		writeOption("moves", "Moves of cards", &h.Writes.Moves, trigger.On),
		writeOption("labels", "Labels", &h.Writes.Labels, trigger.On),
		writeOption("comments", "Comments, and the progress of runs", &h.Writes.Comments, trigger.On),
		attributionOption(h),
		writeOption("assignees", "Assignees", &h.Writes.Assignees, trigger.On),
	}
	if p := providers.Of(&h.HookSpec); p != nil && p.Info().Pulls {
		writes = append(writes, writeOption("close_pull_requests", "Moves that close or reopen a pull request", &h.Writes.ClosePullRequests, trigger.Off))
	}
	if h.AppID != 0 {
		writes = append(writes, writeOption("checks", "A check run for each launch", &h.Writes.Checks, trigger.Off))
	}
	writes[0].Heading = "What triggerd writes to " + h.Title()
	return slices.Concat(options, writes)
}

// optionsPage is the form of a connection's options.
type optionsPage struct {
	Name    string
	Options []hookOption
	Columns []tracker.Column
}

// optionValues returns the value of each of a connection's options, by its name.
func optionValues(h *api.Hook) map[string]string {
	values := make(map[string]string)
	for _, o := range hookOptions(h) {
		if o.Name != "token" {
			values[o.Name] = strings.ReplaceAll(o.Value, "\r\n", "\n")
		}
	}
	return values
}

func (p *Pages) connectOptions(c *call) (*page, error) {
	if !c.canEdit() {
		return readOnly(), nil
	}
	var hook api.Hook
	etag, err := c.api.Get(c.Context(), c.path("hooks", c.PathValue("hook")), nil, &hook)
	if err != nil {
		return nil, err
	}
	var board api.Board
	if hook.BoardID != "" {
		if _, err := c.api.Get(c.Context(), c.path("boards", hook.BoardID), nil, &board); err != nil {
			return nil, err
		}
	}
	data := &optionsPage{Name: hook.Name, Options: hookOptions(&hook), Columns: board.Columns}
	begin(c, etag, optionValues(&hook))
	if c.form.Values != nil { // the form was rejected, and keeps what was typed
		for i := range data.Options {
			data.Options[i].reject(c.form)
		}
	}
	return &page{Template: "connect-options", Title: "Options of " + hook.Name, Main: "page narrow", Data: data}, nil
}

// reject gives the option its value and its error in a rejected form.
func (o *hookOption) reject(form form) {
	if o.Name != "token" {
		o.Value = form.Values.Get(o.Name)
	}
	for field, message := range form.Errors {
		if name, _, _ := strings.Cut(field, "["); name == o.Name {
			o.Error = message
		}
	}
}

func (p *Pages) connectOptionsSave(c *call) (string, error) {
	if err := c.checkRetyped("token"); err != nil {
		return "", err
	}
	path := c.path("hooks", c.PathValue("hook"))
	var hook api.Hook
	change := edit[map[string]string]{
		mine:   make(map[string]string),
		labels: make(map[string]string),
		read: func() (map[string]string, string, error) {
			hook = api.Hook{}
			etag, err := c.api.Get(c.Context(), path, nil, &hook)
			return optionValues(&hook), etag, err
		},
		write: func(values map[string]string, etag string) error {
			for _, o := range hookOptions(&hook) {
				o.set(values[o.Name])
			}
			hook.Token = strings.TrimSpace(c.plain("token"))
			_, err := c.api.Do(c.Context(), client.Request{Method: http.MethodPut, Path: path, Body: hook, IfMatch: etag}, nil)
			return err
		},
	}
	stored, _, err := change.read() // a connection's kind decides which options it has
	if err != nil {
		return "", err
	}
	for name := range stored {
		change.mine[name] = c.plain(name)
	}
	for _, o := range hookOptions(&hook) {
		change.labels[o.Name] = o.Label
	}
	kept, err := change.save(c)
	c.say("Saved the options." + kept)
	return c.to("connect", c.PathValue("hook")), err
}

// disconnectAsk says what deleting a connection ends.
func (p *Pages) disconnectAsk(c *call) (*page, error) {
	var hook api.Hook
	if _, err := c.api.Get(c.Context(), c.path("hooks", c.PathValue("hook")), nil, &hook); err != nil {
		return nil, err
	}
	effects := []string{
		"Its address stops accepting requests, so its events no longer fire triggers. The triggers stay.",
		"Its secret is deleted. This can’t be undone: a new connection gets a new secret.",
	}
	if hook.Auth == trigger.AuthSlack && hook.HasToken {
		effects = []string{
			"triggerd disconnects from Slack, so its events no longer fire triggers. The triggers stay.",
			"Its stored token is deleted. The token stays valid until you revoke it on Slack.",
		}
	}
	if hook.BoardID != "" {
		effects = []string{
			"Changes on " + hook.Title() + " no longer reach the board " + hook.BoardID + ", and triggerd no longer writes there. The cards, the triggers and the issues stay.",
			"Its options and secret are deleted, and so is its stored token, if it has one. This can’t be undone.",
			"Webhooks and tokens on " + hook.Title() + " stay: remove them there.",
		}
	}
	return c.confirm(&confirmation{Question: "Disconnect " + hook.Name + "?", Effects: effects, Button: "Disconnect", Back: c.to("connect", hook.Name)}), nil
}

func (p *Pages) disconnect(c *call) (string, error) {
	c.say("The connection " + c.PathValue("hook") + " was deleted.")
	return c.to("connect"), c.remove(nil, "hooks", c.PathValue("hook"))
}
