package cli

import (
	"github.com/alecthomas/kong"

	"github.com/triggerd/triggerd/internal/cli/internal/input"
)

// addDeprecatedFlags makes --url an alias of --server, where it has no other meaning.
func addDeprecatedFlags(k *kong.Kong) error {
	for _, command := range k.Model.Leaves(false) {
		if server := input.FlagNamed(command, "server"); server != nil && input.FlagNamed(command, "url") == nil {
			server.Aliases = append(server.Aliases, "url")
		}
	}
	return nil
}
