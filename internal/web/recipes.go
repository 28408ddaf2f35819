package web

import (
	"bytes"
	"encoding/json"
	"net/url"
	"strings"
	"sync"

	"github.com/triggerd/triggerd/internal/api/workflow"
	"github.com/triggerd/triggerd/internal/model/botanswer"
	"github.com/triggerd/triggerd/internal/text/nesting"
	"github.com/triggerd/triggerd/internal/text/placeholder"
	"github.com/triggerd/triggerd/internal/web/internal/editor"
	"github.com/triggerd/triggerd/pkg/launch"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// recipeBook has the recipes that New bot offers.
type recipeBook struct {
	Agents   []agentRecipe
	Services []serviceRecipe
}

// agentRecipe runs a coding agent on the visitor's machine. Name is the value of --agent, and Flags are further ones.
type agentRecipe struct{ Name, Title, Flags string }

// Command returns the command that runs the agent as a bot.
func (r agentRecipe) Command(bot string) string {
	return strings.TrimSpace(workflow.RunnerCommand(bot, r.Name) + " " + r.Flags)
}

// serviceRecipe is a bot that calls a service's API.
type serviceRecipe struct {
	Name, Title string
	// Chat is set for a chat service. Members are offered only those.
	Chat bool
	// Secret says what to enter as the secret, and what else to adapt.
	Secret string
	Bot    trigger.BotSpec
}

var recipes = sync.OnceValue(func() recipeBook { return preset[recipeBook]("bots.yaml") })

// recipe returns the recipe that the address names, or nil.
func (c *call) recipe() *serviceRecipe {
	for _, r := range recipes().Services {
		if r.Name == c.URL.Query().Get("recipe") && (r.Chat || !c.isMember()) {
			return &r
		}
	}
	return nil
}

// bodyText returns a request template as the form shows it.
func bodyText(body trigger.Template) string {
	if text, ok := body.Text(); ok {
		return text
	}
	var indented bytes.Buffer
	_ = json.Indent(&indented, []byte(body), "", "  ") // only an empty template is invalid
	return indented.String()
}

// Methods returns the choices for an HTTP bot's method.
func (*botForm) Methods() []string { return launch.Methods() }

// StatusesText returns the bot's answer.statuses as the form shows them.
func (f *botForm) StatusesText() string { return botanswer.Format(f.Answer.FurtherStatuses()) }

// Advice returns the bot's warnings as sentences.
func (b *botRow) Advice() []editor.Advice { return editor.WarningWords(b.Warnings) }

// readRequest sets the bot's `method`, `body` and `answer` from the fields that the form has.
func readRequest(form url.Values, b *trigger.BotSpec) error {
	if form.Has("http_method") { // an input named method would hide that property of the form from scripts
		b.Method = form.Get("http_method")
	}
	for name, field := range map[string]*string{"answer.accepted": &b.Answer.Accepted, "answer.run_id": &b.Answer.RunID, "answer.run_url": &b.Answer.RunURL} {
		// An input drops line breaks, so an unchanged expression is kept as it is stored.
		if form.Has(name) && form.Get(name) != strings.ReplaceAll(*field, "\n", "") {
			*field = strings.TrimSpace(form.Get(name))
		}
	}
	if form.Has("answer.statuses") {
		statuses, err := botanswer.Parse(form.Get("answer.statuses"))
		if err != nil {
			return wrong("answer.statuses", err.Error())
		}
		b.Answer.Statuses = &statuses
	}
	typed := strings.ReplaceAll(form.Get("body"), "\r\n", "\n")
	switch trimmed := strings.TrimSpace(typed); {
	case !form.Has("body"), typed == bodyText(b.Body):
	case trimmed == "":
		b.Body = ""
	case strings.HasPrefix(trimmed, "{") && placeholder.UnquotedInJSON(trimmed):
		return wrong("body", "is not valid JSON: "+placeholder.QuoteInJSON)
	case strings.HasPrefix(trimmed, "{"), json.Valid([]byte(trimmed)):
		return readJSONBody(trimmed, &b.Body)
	default:
		text, err := trigger.EncodeJSON(typed)
		b.Body = trigger.Template(text)
		return err
	}
	return nil
}

// readJSONBody reads a request template that was typed as JSON, with or without quotes around it.
func readJSONBody(typed string, body *trigger.Template) error {
	unquoted := typed
	if text, ok := trigger.Template(typed).Text(); ok && json.Valid([]byte(text)) {
		unquoted = text
	}
	if err := nesting.CheckJSON([]byte(unquoted)); err != nil {
		return wrong("body", err.Error())
	}
	if err := body.UnmarshalJSON([]byte(typed)); err != nil {
		return wrong("body", "is not valid JSON: "+err.Error())
	}
	return nil
}
