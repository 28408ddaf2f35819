package web

import (
	"cmp"
	"errors"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/manage/config"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// botForm is what the form of a bot shows.
type botForm struct {
	botRow
	Kinds []botKind
	New   bool
	// Tested is what came of a test launch.
	Tested string
	// HeaderText is what was typed.
	HeaderText string
	// BodyText is the request template as it was typed.
	BodyText string
	// Recipe is the service that the form was filled in for, if any.
	Recipe *serviceRecipe
	// Server is this server's address, for the command that starts a worker.
	Server string
}

// Most returns the limit of runs as a form has it.
func (f *botForm) Most() string {
	if f.RunningMax == 0 {
		return ""
	}
	return strconv.Itoa(f.RunningMax)
}

func (p *Pages) botFormPage(c *call, data *botForm) *page {
	title := c.inWords("New bot", "New webhook")
	if !data.New {
		title = "Edit " + c.called().Bot(data.Name)
	}
	if data.Kind == "" {
		data.Kind = trigger.BotHTTP
	}
	data.Kinds = botKinds
	data.Recipe = c.recipe()
	data.Server = p.server(c)
	return &page{Template: "bot-edit", Title: title, Tab: "bots", Main: "page narrow", Scripts: []string{"bots.js"}, Data: data}
}

func (p *Pages) botNew(c *call) (*page, error) {
	data := &botForm{New: true}
	data.Kind = trigger.BotPull
	data.Replay = trigger.ReplayUnsafe // only its owner knows whether the receiver detects a repeat
	if c.isMember() {
		data.Kind = trigger.BotHTTP
	}
	if kind := trigger.BotKind(c.URL.Query().Get("kind")); botInputs[kind] != nil {
		data.Kind = kind
	}
	if recipe := c.recipe(); recipe != nil {
		data.Name = recipe.Name
		data.BotSpec = recipe.Bot
	}
	p.typed(c, data)
	return p.botFormPage(c, data), nil
}

func (p *Pages) botEdit(c *call) (*page, error) {
	data := &botForm{}
	etag, err := c.api.Get(c.Context(), c.botPath(), nil, &data.Bot)
	if err != nil {
		return nil, err
	}
	begin(c, etag, comparableBot(data.BotSpec))
	c.setSubject(data.ByMember)
	p.typed(c, data)
	return p.botFormPage(c, data), nil
}

// typed fills in the form's texts: the bot's, or what the visitor typed into a rejected form.
func (p *Pages) typed(c *call, data *botForm) {
	if c.form.Values == nil {
		data.HeaderText = data.HeaderLines()
		data.BodyText = bodyText(data.Body)
		return
	}
	// What is wrong stands at its field already.
	_ = readBot(c.form.Values, &data.Bot)
	data.HeaderText = c.form.Values.Get("headers")
	data.BodyText = c.form.Values.Get("body")
}

// takesSecret reports whether the form shows the input of the secret for a kind of bot.
func takesSecret(kind trigger.BotKind) bool {
	return kind != trigger.BotPull && kind != trigger.BotEcho
}

// readBot sets what the form has of a bot. Other fields stay, unless the kind changes.
func readBot(form url.Values, b *api.Bot) error {
	if b.Handler { // the application's SQL decides the other fields
		b.RetryFor = strings.TrimSpace(form.Get("retry_for"))
		b.Rate = strings.TrimSpace(form.Get("rate"))
		return nil
	}
	kind := trigger.BotKind(form.Get("kind"))
	if kind != b.KindOf() {
		b.BotSpec = trigger.BotSpec{Title: b.Title, Inputs: b.Inputs}
	}
	b.Kind = kind
	b.Secret = form.Get("secret")
	if !takesSecret(kind) { // the page hides what was typed for another kind
		b.Secret = ""
	}
	b.ForMembers = form.Has("for_members")
	if form.Has("title") {
		b.Title = form.Get("title")
	}
	readRights(form, &b.BotSpec)
	readRecord(form, &b.BotSpec)
	readNames(form, &b.BotSpec)
	var errs []error
	number := func(name string) int {
		text := strings.TrimSpace(form.Get(name))
		n, err := strconv.Atoi(text)
		if text != "" && err != nil {
			errs = append(errs, wrong(name, "must be a number"))
		}
		return n
	}
	text := func(name string) string { return strings.TrimSpace(form.Get(name)) }
	switch kind {
	case trigger.BotHTTP:
		b.URL, b.RetryFor, b.Reports, b.Replay = text("url"), text("retry_for"), form.Has("reports"), trigger.ReplayUnsafe
		if form.Has("safe") {
			b.Replay = trigger.ReplaySafe
		}
		if form.Has("rate") {
			b.Rate = text("rate")
		}
		b.Headers = nil
		for line := range strings.Lines(form.Get("headers")) {
			if line = strings.TrimSpace(line); line == "" {
				continue
			}
			name, value, ok := strings.Cut(line, ":")
			if !ok {
				errs = append(errs, wrong("headers", "must have one header per line, such as X-Team: blue"))
				break
			}
			if b.Headers == nil {
				b.Headers = make(map[string]string)
			}
			b.Headers[strings.TrimSpace(name)] = strings.TrimSpace(value)
		}
		errs = append(errs, readRequest(form, &b.BotSpec))
		if !b.Reports {
			b.StopURL = ""
		}
	case trigger.BotSlack:
		errs = append(errs, readSlackWebhook(text("url"), b))
	case trigger.BotPull:
		b.Route = trigger.Route(form.Get("route"))
	case trigger.BotAMQP:
		b.URL = text("url")
		b.Reports = form.Has("reports")
		b.AMQP = trigger.AMQPSpec{Exchange: text("amqp.exchange"), RoutingKey: text("amqp.routing_key")}
	case trigger.BotGitHub:
		g := &b.GitHub
		g.Repository, g.Workflow, g.Ref, g.IDInput = text("github.repository"), text("github.workflow"), text("github.ref"), text("github.id_input")
		if g.Workflow != "" {
			g.Event = ""
		}
	}
	switch {
	case !b.KnowsRuns() && kind != trigger.BotGitHub:
		b.RunningMax, b.SilentAfter = 0, ""
		b.MaxDuration = ""
		b.RetryRuns = 0
		b.DailyBudget = trigger.Budget{}
	case showsRuns(&b.BotSpec):
		b.RunningMax, b.SilentAfter = number("max_running"), text("silent_after")
		b.MaxDuration = text("max_duration")
		b.RetryRuns = number("retry_runs")
		errs = append(errs, readBudget(form, &b.DailyBudget))
	}
	return errors.Join(errs...)
}

// botSave creates or changes a bot, or tries it as the form has it.
func (p *Pages) botSave(c *call) (string, error) {
	name := c.PathValue("name")
	isNew := name == ""
	b := api.Bot{}
	if !isNew {
		if _, err := c.api.Get(c.Context(), c.botPath(), nil, &b); err != nil {
			return "", err
		}
	}
	before, err := beganWith[trigger.BotSpec](c)
	if err != nil {
		return "", err
	}
	if before != nil { // the form's fields apply to the version that it has shown
		b.BotSpec = *before
		begin(c, "", before)
	}
	if err := c.readBotName(&b); err != nil {
		return "", err
	}
	name = b.Name
	if takesSecret(trigger.BotKind(c.PostForm.Get("kind"))) {
		if err := c.checkRetyped("secret"); err != nil {
			return "", err
		}
	}
	if err := readBot(c.PostForm, &b); err != nil {
		first, _ := errors.AsType[*client.Error](err)
		return "", first
	}
	if c.isMember() {
		chooseNames(&b.BotSpec, isNew)
	}
	if c.PostForm.Get("do") == "test" {
		var out api.BotTest
		if err := c.api.Post(c.Context(), c.path("bots", cmp.Or(name, "new-bot"), "test"), draftOf(&b), &out); err != nil {
			return "", err
		}
		c.said = said{Text: testTranscript(&out), Bad: !out.Accepted}
		c.form = form{Values: c.PostForm}
		data := &botForm{botRow: botRow{Bot: b}, New: isNew, Tested: c.said.Text, HeaderText: c.PostForm.Get("headers")}
		data.BodyText = c.PostForm.Get("body")
		c.answer = p.botFormPage(c, data)
		c.answer.Status = http.StatusOK
		return "", nil
	}
	if !isNew {
		kept, err := c.botUpdate(b)
		c.known.addBots(b) // it may have another name
		c.say(c.botAtStart(name) + " was saved." + kept)
		return cmp.Or(c.cameFrom(), c.botPage()), err
	}
	var made api.Bot
	if err := c.api.Create(c.Context(), c.path("bots"), b, &made); err != nil {
		return "", err
	}
	c.known.addBots(made)
	if made.Secret == "" {
		c.say(c.botAtStart(name) + " was created.")
		return c.to("bots", name), nil
	}
	c.answer, err = p.botShown(c, name, made.Secret)
	return "", err
}

// comparableBot returns a spec in one spelling, because the form sends the defaults that the API omits.
func comparableBot(spec trigger.BotSpec) trigger.BotSpec {
	spec = config.WithoutDefaults(spec)
	spec.Kind = spec.KindOf()
	return spec
}

// botUpdate saves the form's version of a stored bot. kept is that of edit.save.
func (c *call) botUpdate(b api.Bot) (kept string, err error) {
	kind := b.KindOf()
	change := edit[trigger.BotSpec]{
		mine:   comparableBot(b.BotSpec),
		labels: map[string]string{"title": c.inWords("Title", "Name")},
		part: func(field string, stored trigger.BotSpec) string {
			if stored.KindOf() != kind { // the fields of two kinds don't go together
				return "bot"
			}
			return field
		},
		read: func() (trigger.BotSpec, string, error) {
			var stored api.Bot
			etag, err := c.api.Get(c.Context(), c.botPath(), nil, &stored)
			return comparableBot(stored.BotSpec), etag, err
		},
		write: func(spec trigger.BotSpec, etag string) error {
			b.BotSpec = spec
			_, err := c.api.Do(c.Context(), client.Request{Method: http.MethodPut, Path: c.botPath(), Body: b, IfMatch: etag}, nil)
			return err
		},
	}
	return change.save(c)
}

// draftOf returns the bot for a test, which needs no name yet.
func draftOf(b *api.Bot) *api.Bot {
	draft := *b
	draft.Name = cmp.Or(b.Name, "new-bot")
	return &draft
}
