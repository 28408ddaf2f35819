package secrets

import (
	"slices"
	"strings"

	"github.com/joho/godotenv"

	"github.com/triggerd/triggerd/internal/base/smallfile"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

// commentAsValue matches an assignment without a value, and the beginning of its comment. In "KEY=#abc", the # begins a value.
var commentAsValue = lazyregexp.MustCompile(`(?m)^([\w.# \t-]+[=:])([ \t]+#|#[ \t])`)

// AddEnvFile adds the secrets of a file such as .env.
//
// Programs disagree on what $, # and \ mean in such a file, so a value counts both as parsed and as written. Each
// assignment is also parsed by itself, so a malformed line hides no other.
func (s *Set) AddEnvFile(text string) {
	decoded, _ := smallfile.Text([]byte(text))                        // an invalid byte must hide no secret
	text = commentAsValue.ReplaceAllString(string(decoded), "$1\n$2") // godotenv would take the comment for the value
	lines := strings.FieldsFunc(text, isLineBreak)
	isValid := s.addParsed(strings.Join(lines, "\n"))
	for i, line := range lines {
		if !isValid && !s.addParsed(line) {
			s.addParsed(quotedAssignment(lines[i:]))
		}
		s.addAsWritten(line)
	}
	s.Add("a private key of .env", privateKeys(text)...) // it may have been pasted without quotes
}

// addParsed adds the variables of a text if all of the text is valid, and reports whether it is.
func (s *Set) addParsed(text string) bool {
	variables, err := godotenv.Unmarshal(text)
	if err != nil {
		return false
	}
	for name, value := range variables {
		s.AddVariable(name, value)
	}
	return true
}

// addAsWritten adds the assignment in a line, even if it is malformed or commented out.
func (s *Set) addAsWritten(line string) {
	before, value, _ := strings.Cut(line, "=")
	value, _, _ = strings.Cut(value, " #")
	if words := strings.Fields(before); len(words) > 0 {
		s.AddVariable(words[len(words)-1], strings.Trim(value, " \t'\"`"))
	}
}

// quotedAssignment returns the lines up to the end of the quoted value that the first line begins; "" if it begins none.
func quotedAssignment(lines []string) string {
	at := strings.IndexAny(lines[0], `"'`)
	if at < 0 || !strings.HasSuffix(strings.TrimSpace(lines[0][:at]), "=") {
		return ""
	}
	quote := lines[0][at : at+1]
	last := 1 + slices.IndexFunc(lines[1:], func(line string) bool {
		return strings.Count(line, quote) > strings.Count(line, `\`+quote)
	})
	return strings.Join(lines[:last+1], "\n")
}
