package deliver

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/runner/untrusted"
	"github.com/triggerd/triggerd/internal/text/redact"
)

// envFileMaxBytes is the size of the largest environment file whose secrets the runner reads.
const envFileMaxBytes = 1 << 20

// secrets returns the values that the runner knows to be secret: its variables, its tokens, and the variables in
// the environment files of the setup.
func (r *Round) secrets() []string {
	variables := os.Environ()
	for path := range r.tree.State.Leftovers {
		if r.tree.IsSetupEnv(path) {
			text, _ := untrusted.Read(filepath.Join(r.tree.Dir, path), envFileMaxBytes)
			variables = append(variables, parseEnvFile(string(text))...)
		}
	}
	secrets := append(redact.EnvironSecrets(variables), r.d.Token, r.job.Run.ReportURL)
	if r.d.forge != nil {
		secrets = append(secrets, r.d.forge.Token)
	}
	return slices.DeleteFunc(secrets, func(secret string) bool {
		return secret == "" || strings.HasPrefix(secret, "-----") // every key has the same first and last line
	})
}

// parseEnvFile returns the lines of an environment file as NAME=VALUE.
func parseEnvFile(text string) (variables []string) {
	for line := range strings.Lines(text) {
		name, value, _ := strings.Cut(strings.TrimPrefix(line, "export "), "=")
		variables = append(variables, strings.TrimSpace(name)+"="+strings.Trim(value, " \t\r\n'\""))
	}
	return variables
}

// mask masks secrets, also those that the run does not know because they are not from a variable.
func (r *Round) mask(text string) string {
	return redact.Secrets(redact.Controls(text), r.secrets()...)
}
