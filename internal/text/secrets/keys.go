package secrets

import (
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

const (
	// openSSHStart begins the first line of an OpenSSH key. That line only names the format and the algorithm.
	openSSHStart = "b3BlbnNzaC1rZXktdjE"
	// openSSHLineBytes is the length of that line.
	openSSHLineBytes = 70
)

var (
	// block matches a key or a certificate, with its kind and body. Package pem would reject one that is indented,
	// or whose line breaks are escaped or have become spaces.
	block = lazyregexp.MustCompile(`(?s)-----BEGIN [A-Z0-9 ]*(PRIVATE|PUBLIC|CERTIFICATE)[A-Z ]*-----(.*?)-----END [A-Z0-9 ]+-----(?:\\+[rn])*`)
	// boundary matches the first or the last line of any block, which all blocks of its kind share.
	boundary = lazyregexp.MustCompile(`-----(BEGIN|END) [\w ]+-----`)
	// keyLine matches a line of a body, unless it is so short that it could occur by chance.
	keyLine = lazyregexp.MustCompile(`[A-Za-z0-9+/]{16,}`)

	unescaper = strings.NewReplacer(`\n`, "\n", `\r`, "\n", `\/`, "/", `\u002B`, "+")
)

// privateKeys returns the body of each private key in a text, both whole and line by line.
func privateKeys(text string) (found []string) {
	for _, match := range block.FindAllStringSubmatch(text, -1) {
		if kind, body := match[1], match[2]; kind == "PRIVATE" {
			lines := keyLines(body)
			found = append(found, strings.Join(lines, ""))
			found = append(found, lines...)
		}
	}
	return found
}

// keyLines returns the lines of base64 in a text, whose line breaks may be escaped.
func keyLines(text string) []string {
	return slices.DeleteFunc(keyLine.FindAllString(unescaper.Replace(text), -1), func(line string) bool {
		return strings.HasPrefix(line, openSSHStart) && len(line) <= openSSHLineBytes
	})
}

// withoutArmour removes keys and certificates from a value, and the boundaries of other blocks.
func withoutArmour(value string) string {
	return boundary.ReplaceAllString(block.ReplaceAllString(value, "\n"), "\n")
}
