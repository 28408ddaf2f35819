package redact

import (
	"regexp"
	"strings"
)

// connectionString matches a value that contains a password, whatever its variable is called.
var connectionString = regexp.MustCompile(`(?i)(^|[; ])(password|accountkey|sharedaccesskey)=`)

// environMinBytes is the length of the shortest value that is masked. Shorter ones, such as "false",
// are settings.
const environMinBytes = 6

// EnvironSecrets returns the values of secret-looking variables, for Secrets. environ is as from
// os.Environ. Each line of a value is a secret of its own.
func EnvironSecrets(environ []string) (secrets []string) {
	for _, variable := range environ {
		name, value, _ := strings.Cut(variable, "=")
		if !secretVariable.MatchString(name) && !connectionString.MatchString(value) {
			continue
		}
		for line := range strings.Lines(value) {
			if line = strings.TrimSpace(line); len(line) >= environMinBytes {
				secrets = append(secrets, line)
			}
		}
	}
	return secrets
}
