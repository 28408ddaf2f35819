package config

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestRulesAboutTimeAreCheckedOnSaving(t *testing.T) {
	t.Parallel()
	refs, err := ReadReferences(t.Context(), boardmem.New(), "acme")
	require.NoError(t, err)
	for _, id := range []string{"work", "issues"} {
		refs.Boards[id] = &tracker.Board{ID: id, BoardSpec: tracker.BoardSpec{Columns: []tracker.Column{{ID: "todo"}}}}
	}
	refs.Bots["web"] = &trigger.Bot{ID: "web"}
	refs.Bots["agent"] = &trigger.Bot{ID: "agent", BotSpec: trigger.BotSpec{Kind: trigger.BotPull}}
	refs.PlannedHooks = []trigger.Hook{{ID: "forge", HookSpec: trigger.HookSpec{Provider: "gitea", BoardID: "issues"}}}
	refs.Planned = []trigger.Subscription{{ID: "mark", SubscriptionSpec: trigger.SubscriptionSpec{Do: &trigger.CardAction{AddLabels: []string{"Stale"}}}}}
	const (
		board = `"bot":"web","on":{"board":"work"},`
		sweep = `"on":{"board":"work","schedule":"@daily"},`
	)
	for _, c := range []struct{ fields, want string }{
		{board + `"idle":"2 weeks"`, `^valid$`},
		{board + `"idle":"soon"`, `^idle: `},
		{board + `"idle":"1d","for":"1d"`, `^idle: can't be combined with for`},
		{board + `"idle":"1d","order":"trigger"`, `^order: .* with idle`},
		{board + `"idle":"1d","order":"card"`, `^valid$`},
		{board + `"idle":"1d","digest":true`, `^digest: requires on.schedule`},
		{`"bot":"web","on":{"board":"work","command":"fix"},"idle":"1d"`, `^idle: can be combined only`},
		{`"bot":"web","on":{"schedule":"@daily"},"idle":"1d"`, `^idle: .* without on.board`},
		{`"bot":"web","on":{"board":"issues"},"idle":"1d"`, `^idle: the connection forge .* comments: true`},
		{`"bot":"web","if":{"labels_all":["bug"]},"idle":"1d"`, `^idle: the connection forge`},
		{sweep + `"do":{"move":"todo"}`, `^valid$`},
		{sweep + `"do":{"move":"nowhere"}`, `^do.move: `},
		{sweep + `"bot":"web","for":"1d"`, `^for: `},
		{sweep + `"bot":"web","idle":"7d","if":{"labels_all":["stale"]}`, `^warning .*the trigger mark adds`},
		{sweep + `"bot":"web","idle":"7d","when":"'stale' in card.labels"`, `^warning .*the trigger mark adds`},
		{sweep + `"digest":true,"bot":"web"`, `^valid$`},
		{sweep + `"digest":true,"bot":"agent"`, `^digest: needs a Slack or HTTP bot`},
		{sweep + `"digest":true,"bot":"web","args":{"text":"${card.title}"}`, `^args.text: reads card`},
		{sweep + `"digest":true,"bot":"web","then":{"started":{"comment":"Sent"}}`, `^then.started.comment: needs a card`},
	} {
		var spec trigger.SubscriptionSpec
		require.NoError(t, json.Unmarshal([]byte("{"+c.fields+"}"), &spec))
		s := Subscriptions.New("acme", "mine")
		found := Set(refs, &Subscriptions, s, &spec)
		found = append(found, Subscriptions.Compile(s)...)
		s.Edited(time.Now())
		got := "valid"
		if len(found) > 0 {
			got = found[0].Field + ": " + found[0].Want
		} else if warnings := refs.Warnings(s); len(warnings) > 0 {
			got = fmt.Sprint("warning ", warnings)
		}
		require.Regexp(t, c.want, got, c.fields)
	}
}
