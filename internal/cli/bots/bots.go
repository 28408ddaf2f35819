package bots

import (
	"errors"
	"fmt"
	"strings"

	"github.com/triggerd/triggerd/internal/cli/internal/input"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/cli/internal/resource"
	"github.com/triggerd/triggerd/internal/model/botanswer"
)

// BotsCmd is `triggerd bots`.
type BotsCmd struct {
	Run     botRunCmd                                                       `cmd:"" help:"Act as a bot: run a script, or call a local server, for each launch. No public URL is needed."`
	Shell   botShellCmd                                                     `cmd:"" help:"Open a shell in a bot's sandbox, to log in or to try a command."`
	Service botServiceCmd                                                   `cmd:"" help:"Write a systemd user unit for this clone's runner, with the variables that it uses."`
	Who     botWhoCmd                                                       `cmd:"" help:"List the runners that fetch a bot's launches, and the launches that each holds."`
	Test    botTestCmd                                                      `cmd:"" help:"Send the bot a test launch with a sample card."`
	Ls      resource.LsCmd[resource.BotKind]                                `cmd:"" help:"List a tenant's bots."`
	Show    resource.ShowCmd[resource.BotKind]                              `cmd:"" help:"Show one bot."`
	Create  resource.CreateCmd[resource.BotKind, newBotFlags, *newBotFlags] `cmd:"" help:"Create a bot."`
	Edit    resource.EditCmd[resource.BotKind, botEditFlags, *botEditFlags] `cmd:"" help:"Edit a bot; its secret is kept, unless it would be sent to another URL."`
	Replace resource.ReplaceCmd[resource.BotKind]                           `cmd:"" help:"Replace a bot with the contents of a file."`
	Delete  resource.DeleteCmd[resource.BotKind]                            `cmd:"" help:"Delete a bot."`
	Rotate  resource.RotateCmd[resource.BotKind]                            `cmd:"" help:"Rotate the secret: begin, finish or cancel."`
}

type botFlags struct {
	Kind     string  `field:"kind" env:"-" help:"How it is launched: http (the default) sends a request, github starts a workflow, slack posts to a channel, pull fetches its launches, amqp publishes to a broker, echo is for practice." placeholder:"KIND"`
	URL      string  `field:"url" name:"url" env:"-" help:"The URL that launches are sent to. With --kind http, its path and query may have expressions, such as $${card.number}." placeholder:"URL"`
	Method   string  `field:"method" env:"-" help:"With --kind http: POST (the default), PUT, PATCH, DELETE or GET." placeholder:"METHOD"`
	Replay   string  `field:"replay" env:"-" help:"safe: it deduplicates by the idempotency key. unsafe: a second request could start it twice." placeholder:"CLASS"`
	RetryFor string  `field:"retry_for" env:"-" help:"How long a failing launch is retried, with at least five attempts; 24h by default." placeholder:"TIME"`
	Rate     *string `field:"rate" env:"-" help:"The most requests per s, m or h, such as 300/m. Further launches wait. Empty for no limit." placeholder:"N/UNIT"`
	Record   *bool   `field:"record" negatable:"" env:"-" help:"Launches keep the beginning of each request and response, without secrets; on by default."`
	Names    *bool   `field:"names" negatable:"" env:"-" help:"With --kind http and the default body: also send the card's link, and the names of the card, its board, columns, labels and people."`
	// Kong reads $${ as ${.
	Header []string `sep:"none" env:"-" help:"A custom request header. $${secret} in it is replaced with the secret." placeholder:"NAME: VALUE"`
	Body   string   `field:"body" env:"-" help:"A custom request body: JSON or a string. $${card.title} in it is replaced with the card's title." placeholder:"JSON"`

	ForMembers *bool `field:"for_members" negatable:"" env:"-" help:"Members' triggers may launch the bot, with their own args."`

	Title *string  `field:"title" env:"-" help:"What the rule editor calls the bot among the actions, such as 'Create a card'. Empty for none." placeholder:"TEXT"`
	Input []string `sep:"none" env:"-" help:"An arg that the rule editor asks for, such as 'owner:person?=Assign to'. TYPE is text, board, column, person or label, and ? makes it optional. Repeat the flag for each input; an empty one removes all." placeholder:"NAME[:TYPE][?][=TITLE]"`

	NeedsCard *bool `field:"needs_card" negatable:"" env:"-" help:"The action applies to the trigger's card, so a schedule without cards can't launch it. On by default for an offered action without inputs."`

	AnswerStatuses *string `env:"-" help:"With --kind http: further HTTP statuses that count like 2xx, such as 302,409. Empty for none." placeholder:"LIST"`

	Exchange   *string `field:"amqp.exchange" env:"-" help:"With --kind amqp: the exchange to publish to." placeholder:"NAME"`
	RoutingKey *string `field:"amqp.routing_key" env:"-" help:"With --kind amqp: the routing key, or without an exchange the queue." placeholder:"KEY"`

	Reports     *bool       `field:"reports" negatable:"" env:"-" help:"The bot reports the progress and result of its runs."`
	SilentAfter string      `field:"silent_after" env:"-" help:"With --reports: how long a run may be silent before it counts as lost; 30m by default." placeholder:"TIME"`
	MaxRunning  int         `field:"max_running" env:"-" help:"With --reports: the maximum number of concurrent runs; 10 by default." placeholder:"N"`
	MaxDuration *string     `field:"max_duration" env:"-" help:"With --reports: how long a run may take, such as 2h; a longer one is stopped and fails. Empty for no limit." placeholder:"TIME"`
	RetryRuns   *int        `field:"retry_runs" env:"-" help:"With --reports: how often a failed run is started again; 0 by default." placeholder:"N"`
	May         input.Names `field:"may" env:"-" help:"What a run may do to its own card: read, move, comment, label, or none. By default the first three for a pull bot, and otherwise none." placeholder:"RIGHT"`
	Route       string      `field:"route" env:"-" help:"With --kind pull: actor makes a launch wait for the runner of the person who caused it. any, the default, lets others take it while there is none." placeholder:"ROUTE"`
	StopURL     string      `field:"stop_url" name:"stop-url" env:"-" help:"With --reports: a URL that receives a request when a person stops a run." placeholder:"URL"`
	budgetFlags
}

func (f *botFlags) Set(body output.Item) error {
	headers := output.Item{}
	for _, h := range f.Header {
		name, value, ok := strings.Cut(h, ":")
		if !ok {
			return errors.New("--header: pass a name, a colon and a value, as in 'X-Team: blue'")
		}
		headers[strings.TrimSpace(name)] = strings.TrimSpace(value)
	}
	output.Given(body, "headers", headers, len(headers) > 0)
	resource.SetFields(body, f)
	setInputs(body, f.Input)
	if f.AnswerStatuses != nil {
		statuses, err := botanswer.Parse(*f.AnswerStatuses)
		if err != nil {
			return fmt.Errorf("--answer-statuses: %w", err)
		}
		body.Merge(output.Item{"answer": output.Item{"statuses": statuses}})
	}
	return f.setBudget(body)
}

type newBotFlags struct {
	botFlags
	resource.SecretFlag
}

func (f *newBotFlags) Set(body output.Item) error {
	if err := f.botFlags.Set(body); err != nil {
		return err
	}
	return f.SecretFlag.Set(body)
}

type botEditFlags struct {
	botFlags
	SecretFile string `env:"-" help:"File with its secret. It is required again if the edit sends the secret to another URL." placeholder:"FILE"`
}

func (f *botEditFlags) Set(body output.Item) error {
	return (&newBotFlags{f.botFlags, resource.SecretFlag{SecretFile: f.SecretFile}}).Set(body)
}
