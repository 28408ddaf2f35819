package redact

import (
	"strings"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

// placeholderValue matches the placeholders of a development set-up, such as "password".
var placeholderValue = lazyregexp.MustCompile(`^[A-Za-z_-]{0,12}$`)

// EnvFileVariables returns the variables of a file such as .env, for EnvironSecrets. It leaves out placeholders.
func EnvFileVariables(text string) (variables []string) {
	for line := range strings.Lines(text) {
		name, value, _ := strings.Cut(strings.TrimPrefix(line, "export "), "=")
		value, _, _ = strings.Cut(value, " #")
		if value = strings.Trim(value, " \t\r\n'\""); !placeholderValue.MatchString(value) {
			variables = append(variables, strings.TrimSpace(name)+"="+value)
		}
	}
	return variables
}
