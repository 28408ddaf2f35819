package main

import (
	"context"
	"slices"

	"github.com/alecthomas/kong"
)

// chooseTarget decides between a server, a database and a file if several are set, as they are in a
// shell that has started a replica. A flag takes precedence over a variable, and the server's variable
// over the others. Any other conflict remains, and apiFlags.open rejects it.
func chooseTarget(ctx context.Context, parsed *kong.Context, std streams) {
	command := parsed.Selected().Target.Addr().Interface()
	connects, ok := command.(interface{ connection() *apiFlags })
	if !ok {
		return
	}
	c := connects.connection()
	typed := func(name string) bool {
		return slices.ContainsFunc(parsed.Path, func(p *kong.Path) bool { return p.Flag != nil && p.Flag.Name == name })
	}
	typedURL := typed("bot-url") && typed("url") // see applyDeprecated
	server := c.Server != "" && (typed("server") || typedURL)
	database := c.MongoURI != "" && (typed("mongo-uri") || typed("database"))
	file := c.Data != "" && typed("data")

	if !server && !database && !file {
		hasStore := c.MongoURI != "" || c.Data != ""
		if c.Server == "" || !hasStore {
			return
		}
		if _, createsToken := command.(*tokenCreateCmd); createsToken && c.lacksToken(ctx) {
			std.note("(directly in the database, because there is no token for TRIGGERD_SERVER)")
			c.Server = ""
			return
		}
		server = true
	}
	if !server {
		c.Server = ""
	}
	if !database {
		c.MongoURI = ""
	}
	if !file {
		c.Data = ""
	}
	// The variables that belong to another target don't apply either.
	if server && !typed("by") {
		c.By = ""
	}
	if !server && !typed("token-file") {
		c.TokenFile = ""
	}
}

// lacksToken reports whether the caller has no credential of any kind for the server.
func (c *apiFlags) lacksToken(ctx context.Context) bool {
	if c.ownToken() || inRun() {
		return false
	}
	found, err := findLogin(configDir(ctx), c.Server)
	return err == nil && found.Token == ""
}
