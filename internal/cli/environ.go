package cli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/alecthomas/kong"

	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/serve"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/store/seal"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/internal/text/spelling"
)

// foreign matches variables that are for tests, TRIGGERD_URL of the npm package, and those that
// Kubernetes sets for a Service whose name begins with triggerd.
var foreign = lazyregexp.MustCompile(`^TRIGGERD_(TEST_|URL$|(.+_)?SERVICE_(HOST|PORT)|(.+_)?PORT(_\d+_|$))`)

// checkEnvironment refuses variables TRIGGERD_… that triggerd does not know. With a
// misspelt TRIGGERD_MONGO_URI, for example, a server would begin a new, empty store.
func checkEnvironment(app *kong.Application, environ []string) error {
	name := unknown(variables(app), environ)
	if name == "" {
		return nil
	}
	all, err := newParser(new(cli), nil) // app may have one command alone
	if err != nil {
		return err
	}
	known := variables(all.Model)
	if name = unknown(known, environ); name == "" {
		return nil
	}
	closest := slices.MinFunc(known, func(a, b string) int { return spelling.Distance(name, a) - spelling.Distance(name, b) })
	return fmt.Errorf("the environment variable %s is unknown: did you mean %s? Rename or unset it", name, closest)
}

// variables returns the names of those that the commands read.
func variables(app *kong.Application) []string {
	names := []string{call.TokenEnv, seal.KeyEnv, serve.OpenIDSecretEnv, provider.TokenEnv}
	for _, leaf := range app.Leaves(false) {
		for _, f := range leaf.Flags {
			names = append(names, f.Envs...)
		}
	}
	return names
}

// unknown returns the name of the first variable that should be known and is not, or "".
func unknown(known, environ []string) string {
	for _, kv := range environ {
		name, _, _ := strings.Cut(kv, "=")
		if strings.HasPrefix(name, "TRIGGERD_") && !slices.Contains(known, name) && !foreign.MatchString(name) {
			return name
		}
	}
	return ""
}
