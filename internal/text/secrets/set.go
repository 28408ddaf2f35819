// Package secrets collects the secret values that a process knows: its tokens, and those of its environment and of
// .env files. One Set serves both masking and the search of commits, so the two agree on what is secret.
package secrets

import (
	"encoding/json"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"

	"github.com/triggerd/triggerd/internal/base/smallfile"
	"github.com/triggerd/triggerd/internal/text/redact"
)

const (
	// googleLoginVariable names the file with the model's key on Vertex AI, which the sandbox shows to the agent.
	googleLoginVariable = "GOOGLE_APPLICATION_CREDENTIALS"
	loginMaxBytes       = 64 << 10
)

// Names maps the value of each secret to a name that may be shown, such as that of its variable.
type Names map[string]string

// Set is a growing set of secrets. The zero value is empty. It is safe for concurrent use.
type Set struct {
	mu      sync.Mutex
	names   Names
	sources []func() Names
}

// OfEnviron returns a new set with the secrets in the environment of this process.
func OfEnviron() *Set {
	s := new(Set)
	for _, variable := range os.Environ() {
		name, value, _ := strings.Cut(variable, "=")
		s.AddVariable(name, value)
	}
	s.Add(googleLoginVariable, inLoginFile(os.Getenv(googleLoginVariable))...)
	return s
}

// inLoginFile returns the secrets in a JSON file of credentials, which may be missing.
func inLoginFile(path string) []string {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() || info.Size() > loginMaxBytes { //nolint:gosec // the user names the file
		return nil
	}
	text, _ := os.ReadFile(path)   //nolint:gosec // the user names the file
	text, _ = smallfile.Text(text) // an invalid byte must hide no secret
	var document any
	_ = json.Unmarshal(text, &document) // no program can log in with a malformed file
	return inJSON("", document)
}

// Add adds values that are secret whatever they look like. A value keeps its first name.
func (s *Set) Add(name string, values ...string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.names == nil {
		s.names = make(Names)
	}
	for _, value := range values {
		if s.names[value] == "" {
			s.names[value] = name
		}
	}
}

// AddVariable adds the secrets in a variable, if it has any.
func (s *Set) AddVariable(name, value string) { s.Add(name, inVariable(name, value)...) }

// Include adds secrets that change, such as a token that is renewed. Each use of the set calls source.
func (s *Set) Include(source func() Names) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.sources = append(s.sources, source)
}

// Names returns the current secrets with their names.
func (s *Set) Names() Names {
	s.mu.Lock()
	defer s.mu.Unlock()
	names := make(Names)
	for _, source := range s.sources {
		maps.Copy(names, source())
	}
	maps.Copy(names, s.names)
	delete(names, "")
	return names
}

// Values returns the current secrets.
func (s *Set) Values() []string { return slices.Collect(maps.Keys(s.Names())) }

// Mask returns a text without the secrets of the set, and without those that redact.Secrets knows by their form.
func (s *Set) Mask(text string) string { return redact.Secrets(text, s.Values()...) }

// MaskError returns an error that wraps err, and whose text is masked. It returns nil for nil.
func (s *Set) MaskError(err error) error {
	if err == nil {
		return nil
	}
	return &maskedError{text: s.Mask(err.Error()), cause: err}
}

type maskedError struct {
	text  string
	cause error
}

func (e *maskedError) Error() string { return e.text }
func (e *maskedError) Unwrap() error { return e.cause }
