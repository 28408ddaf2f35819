// Package shellword writes texts into the command lines of a POSIX shell.
package shellword

import "strings"

// Quote returns a text as one word for a shell.
func Quote(text string) string { return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'" }
