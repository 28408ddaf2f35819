package main

import (
	"encoding/json"
	"errors"
	"reflect"
	"strings"

	"github.com/triggerd/triggerd/pkg/launch"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// The kinds.
type (
	boardKind        struct{}
	botKind          struct{}
	hookKind         struct{}
	subscriptionKind struct{}
	projectionKind   struct{}
)

func (boardKind) resource() *resource        { return &boardResource }
func (botKind) resource() *resource          { return &botResource }
func (hookKind) resource() *resource         { return &hookResource }
func (subscriptionKind) resource() *resource { return &subscriptionResource }
func (projectionKind) resource() *resource   { return &projectionResource }

var (
	boardResource = resource{
		"board", "boards", "boards",
		boardColumns, nil,
		nil,
	}
	botResource = resource{
		"bot", "bots", "bots",
		botColumns, nil,
		func(answer []byte) bool {
			var bot trigger.BotSpec
			return json.Unmarshal(answer, &bot) == nil && launch.SecretOf(&bot) == launch.SecretSigns
		},
	}
	hookResource = resource{
		"connection", "hooks", "connections",
		hookColumns, append(columns("OPEN ISSUES:columns.open", "CLOSED ISSUES:columns.closed"), column{head: "IMPORT", show: importOf}, column{head: "PROBLEM", path: "status.github.problem"}, column{head: "CHANGED", path: "status.updated_at"}),
		func([]byte) bool { return true },
	}
	subscriptionResource = resource{
		"trigger", "subscriptions", "triggers",
		subColumns, append([]column{{head: "NEXT", show: nextTimes}, {head: "SKIPPED", show: skippedTimes}, {head: "THEN", show: thenOf}}, columns("MISSED:missed", "OVERLAP:overlap", "MODE:mode", "TO COLUMN:to_column", "CONSUME:consume", "RANK:rank", "MAX PER MINUTE:max_per_minute", "ARGS:args", "CHANGED:status.updated_at", "LAST EDITOR:status.changed_by")...),
		nil,
	}
	projectionResource = resource{
		"projection", "projections", "projections",
		projectionColumns, columns("COLUMNS:columns", "CHANGED:status.updated_at"),
		nil,
	}
)

func columnIDs(i item) string {
	var ids []string
	for _, c := range columnsOf(i) {
		ids = append(ids, c.ID)
	}
	return strings.Join(ids, ", ")
}

// given sets a field that a flag was given for.
func given[T any](body item, field string, v T, is bool) {
	if is {
		body[field] = v
	}
}

// setFields sets the fields of a resource that flags were given for. The tag `field` of a flag names
// its field, such as on.kinds. flags is a pointer to a struct.
func setFields(body item, flags any) {
	v := reflect.ValueOf(flags).Elem()
	for i := range v.NumField() {
		path := v.Type().Field(i).Tag.Get("field")
		if path == "" || v.Field(i).IsZero() {
			continue
		}
		value := v.Field(i).Interface()
		if m, ok := value.(map[string]string); ok { // an edit sets its entries one by one
			fields := make(item, len(m))
			for name, text := range m {
				fields[name] = text
			}
			value = fields
		}
		if group, name, nested := strings.Cut(path, "."); nested { // those of a file stay beside it
			body.merge(item{group: item{name: value}})
		} else {
			body[path] = value
		}
	}
}

type boardsCmd struct {
	Ls      lsCmd[boardKind]                              `cmd:"" help:"List a tenant's boards."`
	Show    showCmd[boardKind]                            `cmd:"" help:"Show one board."`
	Create  createCmd[boardKind, boardFlags, *boardFlags] `cmd:"" help:"Create a board."`
	Edit    editCmd[boardKind, boardFlags, *boardFlags]   `cmd:"" help:"Change a board's columns."`
	Replace replaceCmd[boardKind]                         `cmd:"" help:"Replace a board with the contents of a file."`
	Delete  deleteCmd[boardKind]                          `cmd:"" help:"Delete a board that has no cards."`
}

type boardFlags struct {
	Column names `env:"-" help:"A column, left to right: Name, ID or ID:Name, then :terminal if its cards are finished. An edit adds it or renames it; replace removes columns." placeholder:"NAME"`
}

func (f *boardFlags) set(body item) error { //nolint:unparam // as the other kinds' flags
	var cols []any
	for _, text := range f.Column {
		text, terminal := strings.CutSuffix(text, ":terminal")
		id, name, hasID := strings.Cut(text, ":")
		if !tracker.ValidName(id) && (!hasID || strings.HasPrefix(name, " ")) { // "In Progress", "Step 1: Plan"
			id = "" // addColumnIDs sets it
			name = text
		}
		name = strings.TrimSpace(name)
		col := item{}
		given(col, "id", id, id != "")
		given(col, "name", name, name != "")
		given(col, "terminal", true, terminal)
		cols = append(cols, col)
	}
	given(body, "columns", cols, len(cols) > 0)
	return nil
}

type botsCmd struct {
	Run     botRunCmd                                     `cmd:"" help:"Act as a bot: run a script, or call a local server, for each launch. No public URL is needed."`
	Shell   botShellCmd                                   `cmd:"" help:"Open a shell in a bot's sandbox, to log in or to try a command."`
	Service botServiceCmd                                 `cmd:"" help:"Write a systemd user unit for this clone's runner, with the variables that it uses."`
	Who     botWhoCmd                                     `cmd:"" help:"List the runners that fetch a bot's launches, and the launches that each holds."`
	Test    botTestCmd                                    `cmd:"" help:"Send the bot a test launch with a sample card."`
	Ls      lsCmd[botKind]                                `cmd:"" help:"List a tenant's bots."`
	Show    showCmd[botKind]                              `cmd:"" help:"Show one bot."`
	Create  createCmd[botKind, newBotFlags, *newBotFlags] `cmd:"" help:"Create a bot."`
	Edit    editCmd[botKind, botEditFlags, *botEditFlags] `cmd:"" help:"Edit a bot; its secret is kept, unless it would be sent to another URL."`
	Replace replaceCmd[botKind]                           `cmd:"" help:"Replace a bot with the contents of a file."`
	Delete  deleteCmd[botKind]                            `cmd:"" help:"Delete a bot."`
	Rotate  rotateCmd[botKind]                            `cmd:"" help:"Rotate the secret: begin, finish or cancel."`
}

type botFlags struct {
	Kind     string `field:"kind" env:"-" help:"How it is launched: http (the default) sends a request, github starts a workflow, slack posts to a channel, pull fetches its launches, amqp publishes to a broker, echo is for practice." placeholder:"KIND"`
	URL      string `field:"url" name:"url" env:"-" help:"The URL that launches are sent to. With --kind http, its path and query may have expressions, such as $${card.number}." placeholder:"URL"`
	Method   string `field:"method" env:"-" help:"With --kind http: POST (the default), PUT, PATCH, DELETE or GET." placeholder:"METHOD"`
	BotURL   string `name:"bot-url" env:"-" hidden:"" help:"Deprecated: use --url."`
	Replay   string `field:"replay" env:"-" help:"safe: it deduplicates by the idempotency key. unsafe: a second request could start it twice." placeholder:"CLASS"`
	RetryFor string `field:"retry_for" env:"-" help:"How long a failing launch is retried, with at least five attempts; 24h by default." placeholder:"TIME"`
	// Kong reads $${ as ${.
	Header []string `sep:"none" env:"-" help:"A custom request header. $${secret} in it is replaced with the secret." placeholder:"NAME: VALUE"`
	Body   string   `field:"body" env:"-" help:"A custom request body: JSON or a string. $${card.title} in it is replaced with the card's title." placeholder:"JSON"`

	Exchange   *string `field:"amqp.exchange" env:"-" help:"With --kind amqp: the exchange to publish to." placeholder:"NAME"`
	RoutingKey *string `field:"amqp.routing_key" env:"-" help:"With --kind amqp: the routing key, or without an exchange the queue." placeholder:"KEY"`

	Reports     *bool   `field:"reports" negatable:"" env:"-" help:"The bot reports the progress and result of its runs."`
	SilentAfter string  `field:"silent_after" env:"-" help:"With --reports: how long a run may be silent before it counts as lost; 30m by default." placeholder:"TIME"`
	MaxRunning  int     `field:"max_running" env:"-" help:"With --reports: the maximum number of concurrent runs; 10 by default." placeholder:"N"`
	MaxDuration *string `field:"max_duration" env:"-" help:"With --reports: how long a run may take, such as 2h; a longer one is stopped and fails. Empty for no limit." placeholder:"TIME"`
	RetryRuns   *int    `field:"retry_runs" env:"-" help:"With --reports: how often a failed run is started again; 0 by default." placeholder:"N"`
	May         names   `field:"may" env:"-" help:"What a run may do to its own card: read, move, comment, label, or none. By default the first three for a pull bot, and otherwise none." placeholder:"RIGHT"`
	Route       string  `field:"route" env:"-" help:"With --kind pull: actor makes a launch wait for the runner of the person who caused it. any, the default, lets others take it while there is none." placeholder:"ROUTE"`
	StopURL     string  `field:"stop_url" name:"stop-url" env:"-" help:"With --reports: a URL that receives a request when a person stops a run." placeholder:"URL"`
	budgetFlags
}

func (f *botFlags) set(body item) error {
	headers := item{}
	for _, h := range f.Header {
		name, value, ok := strings.Cut(h, ":")
		if !ok {
			return errors.New("--header: pass a name, a colon and a value, as in 'X-Team: blue'")
		}
		headers[strings.TrimSpace(name)] = strings.TrimSpace(value)
	}
	given(body, "headers", headers, len(headers) > 0)
	setFields(body, f)
	return f.setBudget(body)
}

type newBotFlags struct {
	botFlags
	secretFlag
}

func (f *newBotFlags) set(body item) error {
	if err := f.botFlags.set(body); err != nil {
		return err
	}
	return f.secretFlag.set(body)
}

type botEditFlags struct {
	botFlags
	SecretFile string `env:"-" help:"File with its secret. It is required again if the edit sends the secret to another URL." placeholder:"FILE"`
}

func (f *botEditFlags) set(body item) error {
	return (&newBotFlags{f.botFlags, secretFlag{f.SecretFile}}).set(body)
}

type hooksCmd struct {
	Ls      lsCmd[hookKind]                                  `cmd:"" help:"List a tenant's connections and hooks."`
	Show    showCmd[hookKind]                                `cmd:"" help:"Show one connection."`
	Create  createCmd[hookKind, newHookFlags, *newHookFlags] `cmd:"" help:"Create a hook for custom events, or a connection by hand."`
	Edit    editCmd[hookKind, hookFlags, *hookFlags]         `cmd:"" help:"Edit a connection; its secret and its path are kept."`
	Replace replaceCmd[hookKind]                             `cmd:"" help:"Replace a connection with the contents of a file."`
	Delete  deleteCmd[hookKind]                              `cmd:"" help:"Delete a connection; its cards are kept."`
	Check   githubCheckCmd                                   `cmd:"" help:"Check a connection step by step, and suggest fixes."`
	Rotate  rotateCmd[hookKind]                              `cmd:"" help:"Rotate the secret: begin, finish or cancel."`

	Deliveries hooksDeliveriesCmd `cmd:"" help:"List the latest webhooks that it received, with their results."`
}

type hookFlags struct {
	Board  string `field:"board" env:"-" help:"The board that the cards go to." placeholder:"BOARD"`
	Open   string `field:"columns.open" env:"-" help:"Its column for open issues." placeholder:"COLUMN"`
	Closed string `field:"columns.closed" env:"-" help:"Its column for closed issues." placeholder:"COLUMN"`

	Repository   names  `field:"repositories" env:"-" help:"A repository whose issues become cards, such as octo/hello, or octo/* for all of an owner's; by default every repository that sends webhooks." placeholder:"REPOSITORY"`
	PullRequests *bool  `field:"pull_requests" negatable:"" env:"-" help:"Pull requests become cards, too."`
	Comments     *bool  `field:"comments" negatable:"" env:"-" help:"The issues' comments appear on the cards, fire triggers and answer questions."`
	Commands     *bool  `field:"commands" negatable:"" env:"-" help:"Trusted people can comment /triggerd why, stop, approve or retry."`
	Blockers     *bool  `field:"blockers" negatable:"" env:"-" help:"The issues that block an issue become its card's blockers."`
	Payload      *bool  `field:"payload" negatable:"" env:"-" help:"Events that a webhook caused have its JSON as event.data."`
	Project      string `field:"project" env:"-" help:"A GitHub project that the board follows; it needs a token." placeholder:"URL"`
	AppID        int64  `field:"app_id" name:"app-id" env:"-" help:"The id of a GitHub App, whose private key is in --github-token-file." placeholder:"ID"`
	GitHubServer string `field:"server" name:"github-server" aliases:"tracker-server,slack-server" env:"-" help:"The URL of a GitHub Enterprise Server, of another tracker (also --tracker-server), or of Slack (also --slack-server)." placeholder:"URL"`
	GitHubToken  string `name:"github-token-file" aliases:"tracker-token-file,slack-token-file" env:"-" help:"File with a token for the tracker (also --tracker-token-file), or with an app-level token for Slack's Socket Mode (also --slack-token-file). It is required again if the edit sends it to another server." placeholder:"FILE"`

	LinkPullRequests *bool `field:"link_pull_requests" negatable:"" env:"-" help:"Link pull requests to the cards of the issues that they close, and of the runs that report them."`

	ReviewBot   names      `field:"review_bots" env:"-" help:"A login whose reviews reach the prompt, and start nothing." placeholder:"LOGIN"`
	IgnoreCheck checkNames `field:"ignore_checks" env:"-" help:"A check or workflow that doesn't count; * matches any text." placeholder:"PATTERN"`

	webhookFlags

	StatusLabels string `field:"status_labels" env:"-" help:"Gitea and Forgejo: the scope of the exclusive labels that stand for the columns, such as status." placeholder:"SCOPE"`
	BotAccount   names  `field:"bot_accounts" env:"-" help:"A login whose changes and comments count as a bot's. Not for GitHub." placeholder:"LOGIN"`
}

func (f *hookFlags) set(body item) error {
	setFields(body, f)
	setFields(body, &f.webhookFlags)
	return secretFrom(f.GitHubToken, body, "token")
}

type newHookFlags struct {
	Provider string `env:"-" help:"Where the webhooks come from, such as gitea; github by default." placeholder:"PROVIDER"`
	hookFlags
	secretFlag
}

func (f *newHookFlags) set(body item) error {
	if f.Provider != "" {
		body["provider"] = f.Provider
	} else if body["provider"] == nil {
		body["provider"] = "github"
	}
	if err := f.hookFlags.set(body); err != nil {
		return err
	}
	return f.secretFlag.set(body)
}

type projectionsCmd struct {
	Ls      lsCmd[projectionKind]                                              `cmd:"" help:"List a tenant's projections."`
	Show    showCmd[projectionKind]                                            `cmd:"" help:"Show one projection."`
	Create  createCmd[projectionKind, newProjectionFlags, *newProjectionFlags] `cmd:"" help:"Mirror the columns of one board onto another."`
	Edit    editCmd[projectionKind, projectionFlags, *projectionFlags]         `cmd:"" help:"Edit a projection."`
	Replace replaceCmd[projectionKind]                                         `cmd:"" help:"Replace a projection with the contents of a file."`
	Delete  deleteCmd[projectionKind]                                          `cmd:"" help:"Delete a projection; mirrored cards are kept."`
	Enable  enableCmd[projectionKind]                                          `cmd:"" help:"Enable a projection for events from now on."`
	Disable disableCmd[projectionKind]                                         `cmd:"" help:"Disable a projection."`
}

type projectionFlags struct {
	From string            `field:"from" env:"-" help:"The source board." placeholder:"BOARD"`
	To   string            `field:"to" env:"-" help:"The target board." placeholder:"BOARD"`
	Map  map[string]string `field:"columns" env:"-" mapsep:"none" help:"A column of --from and the column of --to that it maps to." placeholder:"FROM=TO"`
}

func (f *projectionFlags) set(body item) error {
	setFields(body, f)
	return nil
}

type newProjectionFlags struct {
	projectionFlags
	disabledFlag
}

func (f *newProjectionFlags) set(body item) error {
	f.disabledFlag.set(body)
	return f.projectionFlags.set(body)
}

// disabledFlag is for what is made but not enabled.
type disabledFlag struct {
	Disabled bool `env:"-" help:"Create it disabled."`
}

func (f *disabledFlag) set(body item) {
	given(body, "disabled", true, f.Disabled)
}

// subscriptionFlags are the fields of a subscription.
type subscriptionFlags struct {
	Bot       *string           `field:"bot" env:"-" help:"The bot. Empty to replace it with --do." placeholder:"BOT"`
	Kind      names             `field:"on.kinds" env:"-" help:"It fires on events of this kind: card.created, card.moved, …" placeholder:"KIND"`
	Board     string            `field:"on.board" env:"-" help:"Only on this board. The columns of the other flags are its columns, by name or id." placeholder:"BOARD"`
	From      string            `field:"on.from" env:"-" help:"It fires when a card leaves this column." placeholder:"COLUMN"`
	To        string            `field:"on.to" env:"-" help:"It fires when a card enters this column." placeholder:"COLUMN"`
	Command   string            `field:"on.command" env:"-" help:"It fires when a new comment has this command, such as /fix." placeholder:"NAME"`
	Schedule  string            `field:"on.schedule" env:"-" help:"It fires on a cron schedule: minute, hour, day of the month, month and weekday. With --board, it fires for each matching card." placeholder:"'0 9 * * 1-5'"`
	Zone      string            `field:"on.zone" env:"-" help:"The time zone of the schedule and of an action's due; UTC by default." placeholder:"ZONE"`
	Missed    string            `field:"missed" env:"-" help:"What to do about missed scheduled times. once: launch the latest one late; skip: launch none." placeholder:"POLICY"`
	Overlap   string            `field:"overlap" env:"-" help:"What to do if an earlier launch is still in progress. skip: launch nothing; queue: the launch waits." placeholder:"POLICY"`
	Actor     names             `field:"on.actors" env:"-" help:"Only if this login caused it, or this bot: bot:NAME." placeholder:"ID"`
	Column    names             `field:"if.columns" env:"-" help:"The card is in one of these columns." placeholder:"COLUMN"`
	Label     names             `field:"if.labels_all" env:"-" help:"The card has all of these labels." placeholder:"LABEL"`
	AnyLabel  names             `field:"if.labels_any" env:"-" help:"The card has one of these labels." placeholder:"LABEL"`
	NoLabel   names             `field:"if.labels_none" env:"-" help:"The card has none of these labels." placeholder:"LABEL"`
	Assignee  names             `field:"if.assignees" env:"-" help:"One of these people is assigned." placeholder:"ID"`
	When      *string           `field:"when" env:"-" help:"A condition in CEL." placeholder:"CEL"`
	Mode      string            `field:"mode" env:"-" help:"direct launches the bot, promote records it on the card." placeholder:"MODE"`
	ToColumn  string            `field:"to_column" env:"-" help:"With promote: the column that the card moves to." placeholder:"COLUMN"`
	Do        []string          `env:"-" sep:"none" help:"An action instead of a bot: move=Review, add_labels=a,b, remove_labels, assign, unassign, comment, create.title and so on. An empty value removes the field, and --do = the action." placeholder:"FIELD=VALUE"`
	Then      []string          `env:"-" sep:"none" help:"An action for when the run has started, needs_input, succeeded, failed or stopped: succeeded.move=Review. The fields are those of --do; succeeded= removes that action." placeholder:"WHEN.FIELD=VALUE"`
	Consume   names             `field:"consume" env:"-" help:"One-shot labels: a launch removes them from the card." placeholder:"LABEL"`
	Rank      *int              `field:"rank" env:"-" help:"If several triggers consume the same one-shot label, the lowest rank gets it."`
	PerMinute *int              `field:"max_per_minute" env:"-" name:"max-per-minute" help:"Pause the trigger if it matches more often within a minute; 0 for no limit."`
	PerCard   *int              `field:"max_per_card" env:"-" name:"max-per-card" help:"Hold launches for approval beyond this many for one card within 24 hours; 0 for no limit."`
	Rounds    *int              `field:"rounds" env:"-" help:"React to checks, conflicts and other triggers' runs that it has caused. After this many launches for a card without a person's comment, review or release, hold the next; 0 for none." placeholder:"N"`
	Approve   *bool             `field:"approve" env:"-" negatable:"" help:"Require approval before each launch."`
	For       *string           `field:"for" env:"-" help:"Fire once when the conditions have held this long without a break: 90m, 3d." placeholder:"DURATION"`
	Idle      *string           `field:"idle" env:"-" help:"Like --for, but a change or comment by a person or a run postpones it. With --schedule: only cards without activity for this long." placeholder:"DURATION"`
	Digest    *bool             `field:"digest" env:"-" negatable:"" help:"With --schedule and --board: send one launch that lists the matching cards."`
	Blockers  *bool             `field:"wait_for_blockers" env:"-" name:"wait-for-blockers" negatable:"" help:"Wait until the card's blockers are finished."`
	Order     *string           `field:"order" env:"-" help:"Send launches in the order of their events: card for those of each card, trigger for all. Empty for no order." placeholder:"SCOPE"`
	OnLeave   string            `field:"on_leave" env:"-" help:"What happens if the card is taken back: keep, cancel an unsent launch, or also stop a run. By default stop with --then, and otherwise keep." placeholder:"POLICY"`
	Outsiders string            `field:"outsiders" env:"-" help:"What to do with an event from someone without triage access on the tracker: hold, allow or ignore. By default the launch is held if the trigger requires a label, an assignee, or a column that outsiders can choose." placeholder:"POLICY"`
	Arg       map[string]string `field:"args" env:"-" mapsep:"none" help:"Arguments that are sent to the bot." placeholder:"NAME=TEXT"`
	Var       map[string]string `field:"vars" env:"-" mapsep:"none" hidden:"" help:"Deprecated: use --arg."`
}

func (f *subscriptionFlags) set(body item) error {
	setFields(body, f)
	if f.Order != nil && *f.Order == "" {
		body["order"] = nil
	}
	return errors.Join(setActions(body, "do", f.Do), setActions(body, "then", f.Then))
}

type newSubscriptionFlags struct {
	subscriptionFlags
	disabledFlag
}

func (f *newSubscriptionFlags) set(body item) error {
	f.disabledFlag.set(body)
	return f.subscriptionFlags.set(body)
}
