package deliver

import (
	"maps"
	"os"
	"slices"
	"strings"
	"sync"

	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// secrets are the values that the runner knows to be secret. It is safe for concurrent use.
type secrets struct {
	mu sync.Mutex
	// names says what each value is.
	names map[string]string
}

func newSecrets() *secrets {
	s := &secrets{names: make(map[string]string)}
	for _, variable := range os.Environ() {
		s.addVariable(variable)
	}
	return s
}

func (s *secrets) add(name, value string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if value != "" && !strings.HasPrefix(value, "-----") { // every key has the same first and last line
		s.names[value] = name
	}
}

// addVariable adds the value of NAME=VALUE, if that is a secret's name.
func (s *secrets) addVariable(variable string) {
	name, _, _ := strings.Cut(variable, "=")
	for _, value := range redact.EnvironSecrets([]string{variable}) {
		s.add(name, value)
	}
}

// addEnvFile adds the variables of an environment file.
func (s *secrets) addEnvFile(text string) {
	for _, variable := range redact.EnvFileVariables(text) {
		s.addVariable(variable)
	}
}

// secrets returns the names of the runner's and the run's secrets, by their values.
func (r *Round) secrets() map[string]string {
	known := r.d.secrets
	known.mu.Lock()
	defer known.mu.Unlock()
	names := maps.Clone(known.names)
	if _, credential, ok := strings.Cut(r.job.Run.ReportURL, trigger.ReportPath); ok { // a sandbox has it behind another address
		names[credential] = "the run's credential"
	}
	if r.d.forge != nil {
		names[r.d.forge.Token().Value()] = "the forge's token"
	}
	return names
}

// mask masks secrets, also those that the run does not know because they are not from a variable.
func (r *Round) mask(text string) string {
	return redact.Secrets(redact.Controls(text), slices.Collect(maps.Keys(r.secrets()))...)
}
