package web

import (
	"html/template"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/rule/botcheck"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/store/member"
	"github.com/triggerd/triggerd/internal/web/internal/editor"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

func (p *Pages) botRoutes() {
	p.get("/w/{tenant}/bots", p.bots)
	p.form("/w/{tenant}/bots/new", p.botNewOrNamedNew, p.botSave)
	p.get("/w/{tenant}/bots/{name}", p.bot)
	p.form("/w/{tenant}/bots/{name}/edit", p.botEdit, p.botSave)
	p.act("/w/{tenant}/bots/{name}/test", p.botTest)
	p.act("/w/{tenant}/bots/{name}/pause", func(c *call) (string, error) {
		return c.botPage(), c.send(http.MethodPut, c.botPath("pause"), api.NoteBody{Note: c.PostForm.Get("note")}, c.botAtStart(c.PathValue("name"))+" is paused. Its "+c.inWords("launches", "requests")+" wait.")
	})
	p.act("/w/{tenant}/bots/{name}/resume", func(c *call) (string, error) {
		err := c.send(http.MethodDelete, c.botPath("pause"), nil, c.botAtStart(c.PathValue("name"))+" was resumed.")
		c.sayStillPaused("")
		return c.botPage(), err
	})
	p.act("/w/{tenant}/bots/{name}/delete", func(c *call) (string, error) {
		return c.to("bots"), c.deleteResource(c.botPath(), c.botAtStart(c.PathValue("name"))+" was deleted.")
	})
	p.form("/w/{tenant}/bots/{name}/secret", p.bot, p.botSecret)
}

// botNewOrNamedNew serves the address that the form for a new bot shares with the page of a bot named new. Links to the
// form have a query.
func (p *Pages) botNewOrNamedNew(c *call) (*page, error) {
	const name = "new"
	if c.Method != http.MethodGet || c.URL.RawQuery != "" || !c.exists("bots", name, &api.Bot{}) {
		return p.botNew(c)
	}
	c.SetPathValue("name", name)
	return p.bot(c)
}

// send sends a request whose response is not needed, and confirms it with a message.
func (c *call) send(method, path string, body any, message string) error {
	c.say(message)
	_, err := c.api.Do(c.Context(), client.Request{Method: method, Path: path, Body: body}, nil)
	return err
}

// botAtStart returns what the visitor calls a bot at the start of a sentence. Operators read its exact name.
func (c *call) botAtStart(name string) string {
	return c.inWords(name, wording.Capital(c.called().BotMention(name)))
}

func (c *call) botPath(more ...string) string {
	return c.path(append([]string{"bots", c.PathValue("name")}, more...)...)
}

func (c *call) botPage() string { return c.to("bots", c.PathValue("name")) }

// botKind is a kind of bot, in the words of the pages.
type botKind struct {
	Kind             trigger.BotKind
	Icon, Name, Says string
}

var botKinds = []botKind{
	{trigger.BotPull, "pull", "Local agent or script", "A coding agent’s CLI or any command, on your machine. No open port needed."},
	{trigger.BotHTTP, "webhook", "HTTP endpoint", "Your server, or a service’s API, gets a request."},
	{trigger.BotGitHub, "flow", "GitHub workflow", "It starts with the trigger’s args as its inputs."},
	{trigger.BotSlack, "note", "Slack message", "A line in a channel, with a link to the card."},
	{trigger.BotAMQP, "send", "Message broker", "A persistent message to RabbitMQ or another AMQP broker."},
	{trigger.BotEcho, "play", "Practice bot", "It runs inside triggerd for a few seconds and says hello."},
}

// botRow is a bot and how it is.
type botRow struct {
	api.Bot
	Health ops.BotHealth
	// PausedBy names who has paused the bot; "" if nobody has.
	PausedBy string
}

func (b *botRow) namePauser(c *call) {
	if b.Health.By != "" {
		b.PausedBy = c.who(b.Health.By)
	}
}

// Is returns the kind.
func (b *botRow) Is() botKind {
	i := slices.IndexFunc(botKinds, func(k botKind) bool { return k.Kind == b.KindOf() })
	if i < 0 {
		return botKind{Kind: b.Kind, Icon: "bot", Name: string(b.Kind)}
	}
	return botKinds[i]
}

// Status says in a word whether the bot takes launches.
func (b *botRow) Status() state {
	fetches := b.Kind == trigger.BotPull
	switch {
	case b.Health.State == ops.BotPaused:
		return state{"held", "Paused"}
	case b.Health.State == ops.BotFails && fetches:
		return state{"failed", "No runner"}
	case b.Health.State == ops.BotFails:
		return state{"failed", "Not responding"}
	case b.Health.State == ops.BotRefuses:
		return state{"failed", "Rejects launches"}
	case b.Health.Reconcile.N > 0 && b.Health.HeardAt == nil:
		return state{"unclear", "No response"}
	case b.Health.Reconcile.N > 0:
		return state{"unclear", "Responding"}
	case fetches && b.Health.HeardAt == nil:
		return state{"held", "No runner yet"}
	case b.Health.State == ops.BotUnknown:
		return state{"waits", "No recent launches"}
	case fetches:
		return state{"done", "Runner connected"}
	}
	return state{"done", "Responding"}
}

// Took says how long the bot takes to accept a launch.
func (b *botRow) Took() string {
	return wording.Span(time.Duration(b.Health.TookMS) * time.Millisecond)
}

// Days draws the launches of the last days.
func (b *botRow) Days() template.HTML {
	var all, failed []int
	for _, d := range b.Health.Days {
		all, failed = append(all, d.Launches), append(failed, d.Failed)
	}
	return days(all, failed)
}

// Started says how many of the latest launches the bot accepted.
func (b *botRow) Started() string {
	sum := total(b.Health.Days)
	if sum.Launches == 0 {
		return ""
	}
	return strconv.Itoa(100*(sum.Launches-sum.Failed)/sum.Launches) + " %"
}

// Wrong says why the bot takes no launches.
func (b *botRow) Wrong() string { return wording.Sentence(b.Health.Cause) }

// Signs reports whether the bot's secret signs its launches. Only such a secret stays valid while it is changed.
func (b *botRow) Signs() bool {
	use := botcheck.SecretOf(&b.BotSpec)
	return use == botcheck.SecretSigns || use == botcheck.SecretOptional
}

// HeaderLines are the bot's headers as a form has them.
func (b *botRow) HeaderLines() string {
	var lines strings.Builder
	for _, name := range slices.Sorted(maps.Keys(b.Headers)) {
		lines.WriteString(name + ": " + b.Headers[name] + "\n")
	}
	return strings.TrimSpace(lines.String())
}

// botRows reads the health of bots.
func (c *call) botRows(bots []api.Bot) (rows []*botRow, _ error) {
	var health api.BotsHealth
	if _, err := c.api.Get(c.Context(), c.path("bot-health"), nil, &health); err != nil {
		return nil, err
	}
	for _, b := range bots {
		row := &botRow{Bot: b}
		if i := slices.IndexFunc(health.Items, func(h ops.BotHealth) bool { return h.Bot == b.Name }); i >= 0 {
			row.Health = health.Items[i]
		}
		row.namePauser(c)
		rows = append(rows, row)
	}
	return rows, nil
}

func (p *Pages) bots(c *call) (*page, error) {
	if c.isMember() {
		return redirect(c.to("triggers")), nil
	}
	bots, err := c.bots()
	if err != nil {
		return nil, err
	}
	data := struct {
		Rows    []*botRow
		Failing int
	}{}
	if data.Rows, err = c.botRows(bots); err != nil {
		return nil, err
	}
	for _, row := range data.Rows {
		if row.Health.State == ops.BotFails {
			data.Failing++
		}
	}
	return &page{Template: "bots", Title: "Bots", Tab: "bots", Data: data}, nil
}

// botData is what the page of a bot shows.
type botData struct {
	botRow
	Latest   []api.Effect
	Triggers []namedTrigger
	Workers  []api.Instance
	// Server is this server's address, for the command that starts a worker.
	Server string
	// NewSecret is a secret that is shown once.
	NewSecret string
	// OwnPause is false if only a pause of the tenant or of the fleet holds the bot.
	OwnPause bool
	// EditorsPause is set if a member can't end that pause.
	EditorsPause bool
}

type namedTrigger struct {
	Name     string
	Disabled bool
	Sentence template.HTML
}

func (p *Pages) bot(c *call) (*page, error) { return p.botShown(c, c.PathValue("name"), "") }

func (p *Pages) botShown(c *call, name, secret string) (*page, error) {
	data := &botData{Server: p.server(c), NewSecret: secret}
	var latest api.Page[api.Effect]
	var pauses api.PausesPage
	for _, read := range []struct {
		path  string
		query url.Values
		to    any
	}{
		{c.path("bots", name), nil, &data.Bot},
		{c.path("bots", name, "health"), nil, &data.Health},
		{c.path("effects"), url.Values{"bot": {name}, "limit": {"8"}}, &latest},
		{c.path("pauses"), nil, &pauses},
	} {
		if _, err := c.api.Get(c.Context(), read.path, read.query, read.to); err != nil {
			return nil, err
		}
	}
	c.setSubject(data.ByMember)
	data.Latest = c.withoutFeeds(latest.Items)
	data.namePauser(c)
	data.EditorsPause = slices.ContainsFunc(pauses.Items, func(pause api.Pause) bool {
		return pause.Bot == name && !pause.ByMember && !member.MayEnd(pause.By)
	})
	data.OwnPause = slices.ContainsFunc(pauses.Items, func(pause api.Pause) bool { return pause.Bot == name })
	boards, err := c.boards()
	if err != nil {
		return nil, err
	}
	words := editor.Vocabulary{Boards: boards, Bots: []api.Bot{data.Bot}, Names: c.names(), ByMember: c.isMember(), Called: c.called()}
	subs, err := c.triggers()
	if err != nil {
		return nil, err
	}
	shown := c.titlesOf(subs)
	for i := range data.Latest {
		data.Latest[i].Subscription = shown.of(data.Latest[i].Subscription) // no row links to its trigger
	}
	for i := range subs {
		if s := &subs[i]; s.BotID == name {
			data.Triggers = append(data.Triggers, namedTrigger{s.Name, s.Disabled, styled(words.Rule(&s.SubscriptionSpec).Sentence()).html()})
		}
	}
	if data.Kind == trigger.BotPull && !c.isMember() {
		var workers api.Page[api.Instance]
		if _, err := c.api.Get(c.Context(), c.path("bots", name, "instances"), nil, &workers); err != nil {
			return nil, err
		}
		data.Workers = workers.Items
	}
	return &page{Template: "bot", Title: c.called().Bot(name), Tab: "bots", Data: data}, nil
}

// botTest sends a test launch to a bot, and says what it answered.
func (p *Pages) botTest(c *call) (string, error) {
	var out api.BotTest
	if err := c.api.Post(c.Context(), c.botPath("test"), nil, &out); err != nil {
		return "", err
	}
	c.said = said{Text: testSummary(&out), Bad: !out.Accepted}
	return c.botPage(), nil
}

// botSecret changes the secret. A generated one is shown in the answer.
func (p *Pages) botSecret(c *call) (string, error) {
	name := c.PathValue("name")
	switch c.PostForm.Get("do") {
	case "finish":
		return c.botPage(), c.send(http.MethodDelete, c.botPath("secret", "previous"), nil, "Only the new secret is valid now.")
	case "cancel":
		return c.botPage(), c.send(http.MethodDelete, c.botPath("secret", "next"), nil, "Only the old secret is valid now.")
	}
	var made api.Bot
	if err := c.api.Post(c.Context(), c.botPath("secret"), api.SecretBody{Secret: c.PostForm.Get("secret")}, &made); err != nil {
		return "", err
	}
	if made.Secret == "" {
		c.say("The secret was changed.")
		return c.botPage(), nil
	}
	var err error
	c.answer, err = p.botShown(c, name, made.Secret)
	return "", err
}
