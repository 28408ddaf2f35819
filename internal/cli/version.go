package cli

import (
	"fmt"
	"runtime/debug"
	"strings"

	"github.com/triggerd/triggerd/internal/cli/internal/build"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
)

// newestVersion is the version of the changelog's first section.
const newestVersion = "0.13.0"

type versionCmd struct{}

func (versionCmd) Run(std output.Streams) error {
	rev := ""
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, s := range info.Settings {
			if s.Key == "vcs.revision" {
				rev = " " + s.Value
			}
		}
		rev += " " + info.GoVersion
	}
	_, err := fmt.Fprintf(std.Out, "triggerd %s%s\n", numberedVersion(build.Version), rev)
	return err
}

// numberedVersion puts the version's number before the name of a build that has none.
// In a clone without tags, make names a build by its commit, and go install by a pseudo-version.
func numberedVersion(built string) string {
	const unreleased = "v" + newestVersion + "-dev"
	name := strings.TrimPrefix(built, "v0.0.0-")
	switch {
	case strings.Contains(name, "."):
		return built
	case name == "dev":
		return unreleased
	}
	return unreleased + "+" + strings.ReplaceAll(name, "+", "-")
}
