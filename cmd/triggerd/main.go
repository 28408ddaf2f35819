// Command triggerd runs durable board triggers: one replica of the server, and
// the tools around it. The commands are in internal/cli.
package main

import (
	"os"
	"runtime/debug"
	"strings"

	"github.com/triggerd/triggerd/docs"
	"github.com/triggerd/triggerd/internal/cli"
)

// version is set by the build. If `go install` built it, it is the module's.
var version = "dev"

func main() {
	if info, ok := debug.ReadBuildInfo(); ok && version == "dev" && strings.HasPrefix(info.Main.Version, "v") {
		version = info.Main.Version
	}
	os.Exit(cli.Main(version, docs.Files))
}
