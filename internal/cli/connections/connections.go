package connections

import (
	"github.com/triggerd/triggerd/internal/cli/internal/connecting"
	"github.com/triggerd/triggerd/internal/cli/internal/input"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/cli/internal/resource"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// ConnectionsCmd is `triggerd connections`.
type ConnectionsCmd struct {
	Ls      resource.LsCmd[resource.HookKind]                                  `cmd:"" help:"List a tenant's connections and hooks."`
	Show    resource.ShowCmd[resource.HookKind]                                `cmd:"" help:"Show one connection."`
	Create  resource.CreateCmd[resource.HookKind, newHookFlags, *newHookFlags] `cmd:"" help:"Create a hook for custom events, or a connection by hand."`
	Edit    resource.EditCmd[resource.HookKind, hookFlags, *hookFlags]         `cmd:"" help:"Edit a connection; its secret and its path are kept."`
	Replace resource.ReplaceCmd[resource.HookKind]                             `cmd:"" help:"Replace a connection with the contents of a file."`
	Delete  resource.DeleteCmd[resource.HookKind]                              `cmd:"" help:"Delete a connection; its cards are kept."`
	Check   connecting.CheckCmd                                                `cmd:"" help:"Check a connection step by step, and suggest fixes."`
	Rotate  resource.RotateCmd[resource.HookKind]                              `cmd:"" help:"Rotate the secret: begin, finish or cancel."`

	Deliveries hooksDeliveriesCmd `cmd:"" help:"List the latest webhooks that it received, with their results."`
}

type hookFlags struct {
	Board  string `field:"board" env:"-" help:"The board that the cards go to." placeholder:"BOARD"`
	Open   string `field:"columns.open" env:"-" help:"Its column for open issues." placeholder:"COLUMN"`
	Closed string `field:"columns.closed" env:"-" help:"Its column for closed issues." placeholder:"COLUMN"`

	NotPlanned *string `field:"columns.not_planned" env:"-" help:"Its terminal column for issues that are closed as not planned." placeholder:"COLUMN"`

	Repository   input.Names `field:"repositories" env:"-" help:"A repository whose issues become cards, such as octo/hello, or octo/* for all of an owner's; by default every repository that sends webhooks." placeholder:"REPOSITORY"`
	PullRequests *bool       `field:"pull_requests" negatable:"" env:"-" help:"Pull requests become cards, too."`
	ImportClosed *bool       `field:"import_closed" negatable:"" env:"-" help:"Closed items that are not locked become cards, too. Only sweeps that lock see them."`
	Comments     *bool       `field:"comments" negatable:"" env:"-" help:"The issues' comments appear on the cards, fire triggers and answer questions."`
	Commands     *bool       `field:"commands" negatable:"" env:"-" help:"Trusted people can comment /triggerd why, stop, approve or retry."`
	Blockers     *bool       `field:"blockers" negatable:"" env:"-" help:"The issues that block an issue become its card's blockers."`
	Payload      *bool       `field:"payload" negatable:"" env:"-" help:"Events that a webhook caused have its JSON as event.data."`
	Project      string      `field:"project" env:"-" help:"A GitHub project that the board follows; it needs a token." placeholder:"URL"`
	AppID        int64       `field:"app_id" name:"app-id" env:"-" help:"The id of a GitHub App, whose private key is in --github-token-file." placeholder:"ID"`
	GitHubServer string      `field:"server" name:"github-server" aliases:"tracker-server,slack-server" env:"-" help:"The URL of a GitHub Enterprise Server, of another tracker (also --tracker-server), or of Slack (also --slack-server)." placeholder:"URL"`
	GitHubToken  string      `name:"github-token-file" aliases:"tracker-token-file,slack-token-file" env:"-" help:"File with a token for the tracker (also --tracker-token-file), or with an app-level token for Slack's Socket Mode (also --slack-token-file). It is required again if the edit sends it to another server, or adds a repository or a project." placeholder:"FILE"`

	LinkPullRequests *bool `field:"link_pull_requests" negatable:"" env:"-" help:"Link pull requests to the cards of the issues that they close, and of the runs that report them."`

	ClosePullRequests *bool `negatable:"" env:"-" help:"Moving a pull request's card closes or reopens the pull request."`
	Attribution       *bool `field:"attribution" negatable:"" env:"-" help:"An action's comment begins with a line that names its trigger, as it does by default."`

	ReviewBot   input.Names `field:"review_bots" env:"-" help:"A login whose reviews reach the prompt, and start nothing." placeholder:"LOGIN"`
	IgnoreCheck checkNames  `field:"ignore_checks" env:"-" help:"A check or workflow that doesn't count; * matches any text." placeholder:"PATTERN"`

	IncludeRestricted *bool `field:"include_restricted" negatable:"" env:"-" help:"Jira: take issues with a security level, and internal notes. Slack: store every event."`

	webhookFlags

	StatusLabels string      `field:"status_labels" env:"-" help:"Gitea and Forgejo: the scope of the exclusive labels that stand for the columns, such as status." placeholder:"SCOPE"`
	BotAccount   input.Names `field:"bot_accounts" env:"-" help:"A login whose changes and comments count as a bot's. Not for GitHub." placeholder:"LOGIN"`
}

func (f *hookFlags) Set(body output.Item) error {
	resource.SetFields(body, f)
	resource.SetFields(body, &f.webhookFlags)
	if f.ClosePullRequests != nil {
		value := trigger.Off
		if *f.ClosePullRequests {
			value = trigger.On
		}
		body.Merge(output.Item{"writes": output.Item{"close_pull_requests": value}})
	}
	return resource.SecretFrom(f.GitHubToken, body, "token")
}

type newHookFlags struct {
	Provider string `env:"-" help:"Where the webhooks come from, such as gitea; github by default." placeholder:"PROVIDER"`
	hookFlags
	resource.SecretFlag
}

func (f *newHookFlags) Set(body output.Item) error {
	if f.Provider != "" {
		body["provider"] = f.Provider
	} else if body["provider"] == nil {
		body["provider"] = "github"
	}
	if err := f.hookFlags.Set(body); err != nil {
		return err
	}
	return f.SecretFlag.Set(body)
}
