package serve

import (
	"context"
	"fmt"
	"slices"

	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/pkg/server"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// tokensSearched bounds the search for an admin's token. An installation with more tokens is not new.
const tokensSearched = 100

// explainFirstToken says how to create an admin's token on MongoDB, if there is no valid one. It
// prints no token, because a replica's output usually goes to a shared log.
func (c *ServeCmd) explainFirstToken(ctx context.Context, store trigger.Store, std output.Streams) {
	tokens, err := store.Tokens().Page(ctx, "", "", tokensSearched)
	if err != nil || len(tokens) == tokensSearched {
		return // a hint is no reason to stop a replica
	}
	hasAdmin := slices.ContainsFunc(tokens, func(t trigger.Token) bool {
		forAPI := !t.Session && !t.Invitation
		return forAPI && t.Role == trigger.RoleAdmin && t.Active(store.Now())
	})
	if hasAdmin {
		return
	}
	command := "triggerd tokens create me --role admin"
	if c.Database != "" {
		command += " --database " + output.ShellWord(c.Database)
	}
	_ = std.Say("to use the API, create an admin token: run `%s` with this server's TRIGGERD_MONGO_URI (--mongo-uri)", command)
}

// printSignInLink prints a link to the web UI. On MongoDB, every replica accepts it.
func (c *ServeCmd) printSignInLink(ctx context.Context, replica *server.Server, std output.Streams) error {
	const text = "open this link to sign in; it works once, within ten minutes: %s"
	if c.MongoURI == "" {
		return std.Say(text, replica.SignInLink())
	}
	link, err := replica.SharedSignInLink(ctx)
	if err != nil {
		return fmt.Errorf("create the link for --sign-in-link: %w", err)
	}
	return std.Say(text, link)
}
