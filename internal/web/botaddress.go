package web

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"strings"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/web/internal/editor"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// This file creates the bot for an address that was typed into a trigger's sentence, or into a template.

// botNameMax leaves room for the members' prefix and a number.
const botNameMax = 50

// botAt returns a bot for an address, with a name that is free. That is made of the form's, if the visitor gave one.
func (c *call) botAt(use *editor.BotUse, address string, others []api.Bot) (*api.Bot, error) {
	u, err := url.Parse(address)
	if err != nil || u.Hostname() == "" {
		return nil, addressFault("The address must be a whole URL that begins with https://.")
	}
	bot := &api.Bot{}
	name := "slack"
	if use.IsChannel() {
		bot.Kind = trigger.BotSlack
		bot.Secret = address
		if err := readSlackWebhook("", bot); err != nil {
			return nil, asAddressFault(err)
		}
	} else {
		name = siteName(u.Hostname())
		bot.URL = address
		bot.Names = true
		bot.Replay = trigger.ReplayUnsafe // nothing says that the receiver detects a repeat
	}
	typed := oneLine(c.PostForm.Get(editor.AddressNameField))
	switch {
	case len([]rune(typed)) > titleMax:
		return nil, addressFault("The name " + titleTooLong + ".")
	case c.isMember():
		bot.Title = typed
	case typed != "" && tracker.NameFor(typed) == "": // an operator's bot with a title would be an action
		return nil, addressFault("The name must have a letter from a to z, or a digit.")
	}
	bot.Name = c.freeBotName(typed, name, others)
	return bot, nil
}

// siteName returns a name for the service at a host: zapier for hooks.zapier.com.
func siteName(host string) string {
	labels := strings.Split(host, ".")
	name := tracker.NameFor(labels[max(0, len(labels)-2)])
	isUsable := len(name) > 2 && len(name) < botNameMax && strings.ContainsAny(name, "abcdefghijklmnopqrstuvwxyz")
	if !isUsable {
		return "webhook"
	}
	return name
}

func addressFault(sentence string) error {
	return &client.Error{Status: http.StatusUnprocessableEntity, Problem: true, Fields: []client.Field{{Field: editor.AddressField, Message: sentence}}}
}

// asAddressFault moves an error about a bot's URL or secret to the field for its address.
func asAddressFault(err error) error {
	refused, ok := errors.AsType[*client.Error](err)
	if !ok || len(refused.Fields) == 0 {
		return err
	}
	if field := strings.TrimPrefix(refused.Fields[0].Field, "body."); field != "url" && field != "secret" {
		return err
	}
	return addressFault(wording.Sentence("the address " + refused.Fields[0].Message))
}

// withNewBot creates the bot for an address, adds it to the vocabulary, and calls save. If that fails, it deletes the bot.
func (c *call) withNewBot(words *editor.Vocabulary, use *editor.BotUse, address string, save func(bot string) (string, error)) (string, error) {
	bot, err := c.botAt(use, address, words.Bots)
	if err != nil {
		return "", err
	}
	var made api.Bot
	if err := c.api.Create(c.Context(), c.path("bots"), bot, &made); err != nil {
		return "", asAddressFault(err)
	}
	words.Bots = append(words.Bots, made)
	c.known.addBots(made)
	var next string
	if err = c.checkReachable(&made); err == nil {
		next, err = save(made.Name)
	}
	if err != nil {
		// The API keeps the bot if a trigger was saved after all.
		_, _ = c.api.Do(context.WithoutCancel(c.Context()), client.Request{Method: http.MethodDelete, Path: c.path("bots", made.Name)}, nil)
	}
	return next, err
}

// checkReachable rejects a member's address of which the API has warned. Unlike an operator, a member can't allow it later.
func (c *call) checkReachable(bot *api.Bot) error {
	for _, warning := range bot.Warnings {
		if warning.Field == "url" && c.isMember() {
			return addressFault(wording.Sentence(warning.Message))
		}
	}
	return nil
}

// testAddress sends a test launch to the form's address if the visitor has asked for that, and says what came of it.
func (c *call) testAddress(words *editor.Vocabulary, use *editor.BotUse) (result said, _ error) {
	if c.PostForm.Get("press") != editor.PressTest || !use.TakesAddress() || !c.canEdit() {
		return said{}, nil
	}
	var test api.BotTest
	bot, err := c.botAt(use, strings.TrimSpace(c.PostForm.Get(editor.AddressField)), words.Bots)
	if err == nil {
		err = asAddressFault(c.api.Post(c.Context(), c.path("bots", bot.Name, "test"), bot, &test))
	}
	refused, ok := errors.AsType[*client.Error](err)
	switch {
	case ok && len(refused.Fields) > 0 && refused.Fields[0].Field == editor.AddressField:
		return said{Text: refused.Fields[0].Message, Bad: true}, nil
	case ok && refused.Status != http.StatusUnauthorized:
		return said{Text: refusal(refused), Bad: true}, nil
	case err != nil:
		return said{}, err
	case test.Accepted:
		return said{Text: "The test was delivered."}, nil
	}
	return said{Text: testSummary(&test), Bad: true}, nil
}
