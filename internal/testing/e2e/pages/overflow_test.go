package pages_test

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/testing/sample/workspace"
	"github.com/triggerd/triggerd/pkg/botkit"
)

// Scripts print paths, hashes and rules of dashes that are wider than the page.
func TestALongWordInARunWraps(t *testing.T) {
	t.Parallel()
	s := start(t)
	create := func(path, body string) {
		require.NoError(t, s.api(t).Create(t.Context(), path, json.RawMessage(body), nil))
	}
	create(client.Path("tenants"), `{"id": "`+workspace.Tenant+`", "name": "Acme"}`)
	create(client.Path("tenants", workspace.Tenant, "boards"), `{"name": "work", "columns": [{"id": "ready"}]}`)
	create(client.Path("tenants", workspace.Tenant, "bots"), `{"name": "me", "kind": "pull"}`)
	create(client.Path("tenants", workspace.Tenant, "subscriptions"), `{"name": "ship", "bot": "me", "on": {"to": "ready", "board": "work"}}`)
	create(client.Path("tenants", workspace.Tenant, "cards"), `{"board": "work", "column": "ready", "title": "Fix"}`)

	word := strings.Repeat("=", 150)
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	bot := botkit.Puller{
		Server: s.URL, Token: s.token(t), Tenant: workspace.Tenant, Bot: "me", Instance: "laptop",
		Failed: func(*botkit.Run, error) { stop() },
	}
	require.NoError(t, bot.Run(ctx, func(_ context.Context, run *botkit.Run) error {
		run.Say(word)
		return errors.New(word)
	}))

	p := s.open(t, to("start"))
	for _, path := range []string{to("runs", "1/ship"), to("runs"), to("cards", "work-1"), to("attention")} {
		p.Go(s.URL + path)
		p.See("body", word[:10])
		p.CheckWidth()
	}
}
