package call

import (
	"os"

	"github.com/alecthomas/kong"

	"github.com/triggerd/triggerd/internal/cli/internal/input"
)

// This file has the flags and variables of version 0.1.0 (docs/reference/deprecated.md).

// URLEnv is the deprecated name of TRIGGERD_SERVER.
const URLEnv = "TRIGGERD_URL"

// ApplyDeprecated moves the values of deprecated flags and variables to the current flags.
func ApplyDeprecated(command *kong.Node) {
	target := command.Target.Addr().Interface()
	connects, ok := target.(interface{ connection() *APIFlags })
	if !ok {
		return
	}
	c := connects.connection()
	if c.Server == "" {
		c.Server = os.Getenv(URLEnv)
	}
	// Beside --bot-url, --url is the server.
	if botURL := input.FlagNamed(command, "bot-url"); botURL != nil && botURL.Target.String() != "" {
		url := input.FlagNamed(command, "url").Target
		if url.String() != "" {
			c.Server = url.String()
		}
		url.Set(botURL.Target)
	}
	needs, ok := target.(interface{ NeedsDeprecatedFields() bool })
	c.deprecatedFields = ok && needs.NeedsDeprecatedFields()
}

// NeedsDeprecatedFields reports whether a script may read the API's response.
func (f OutputFlag) NeedsDeprecatedFields() bool { return f.Output == "json" }
