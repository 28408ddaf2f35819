package botcheck_test

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/triggerd/triggerd/internal/rule/botcheck"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestNamesNeedTheDefaultBodyOfAnHTTPBot(t *testing.T) {
	t.Parallel()
	const url = "https://bot.example"
	assert.Empty(t, botcheck.Check(&trigger.BotSpec{Names: true, URL: url, Method: "PUT"}))
	for want, bot := range map[string]trigger.BotSpec{
		"names: is only for bots of the kind http":                     {Kind: trigger.BotPull},
		"names: is only for the default body: a custom body":           {URL: url, Body: `"Hello"`},
		"names: is only for the default body, which GET does not send": {URL: url, Method: "GET"},
	} {
		bot.Names = true
		assert.ErrorContains(t, errors.Join(botcheck.Check(&bot)...), want)
	}
}
