package call

import (
	"context"
	"slices"

	"github.com/alecthomas/kong"

	"github.com/triggerd/triggerd/internal/cli/internal/output"
)

// ChooseTarget decides between a server, a database and a file if several are set, as they are in a
// shell that has started a replica. A flag takes precedence over a variable, and the server's variable
// over the others. Any other conflict remains, and APIFlags.open rejects it.
func ChooseTarget(ctx context.Context, parsed *kong.Context, std output.Streams) {
	command := parsed.Selected().Target.Addr().Interface()
	connects, ok := command.(interface{ connection() *APIFlags })
	if !ok {
		return
	}
	c := connects.connection()
	typed := func(name string) bool {
		return slices.ContainsFunc(parsed.Path, func(p *kong.Path) bool { return p.Flag != nil && p.Flag.Name == name })
	}
	server := c.Server != "" && typed("server")
	database := c.MongoURI != "" && (typed("mongo-uri") || typed("database"))
	file := c.Data != "" && typed("data")

	if !server && !database && !file {
		hasStore := c.MongoURI != "" || c.Data != ""
		if c.Server == "" || !hasStore {
			return
		}
		if _, createsToken := command.(interface{ CreatesToken() }); createsToken && c.lacksToken(ctx) {
			std.Note("(directly in the database, because there is no token for TRIGGERD_SERVER)")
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
func (c *APIFlags) lacksToken(ctx context.Context) bool {
	if c.OwnToken() || InRun() {
		return false
	}
	found, err := findLogin(ConfigDir(ctx), c.Server)
	return err == nil && found.Token == ""
}
