package sandbox

import (
	"os"
	"slices"
	"strings"
)

// Inherits reports whether commands get one of the runner's variables, given the entries of Params.Env.
func Inherits(entries []string, name string) bool {
	isRunners := strings.HasPrefix(name, "TRIGGERD_") || slices.Contains(userDirectories, name)
	return !isRunners && passes(slices.Concat(plainVariables, pathVariables, entries), name)
}

// Unset returns the names and the prefixes in Params.Env for which the runner has no variable with a value.
func Unset(entries []string) (names, prefixes []string) {
	for _, entry := range entries {
		isSet := slices.ContainsFunc(os.Environ(), func(variable string) bool {
			name, value, _ := strings.Cut(variable, "=")
			return value != "" && passes([]string{entry}, name)
		})
		switch {
		case isSet, strings.Contains(entry, "="):
		case strings.HasSuffix(entry, "*"):
			prefixes = append(prefixes, entry)
		default:
			names = append(names, entry)
		}
	}
	return names, prefixes
}
