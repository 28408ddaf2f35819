package secrets

import (
	"encoding/base64"
	"encoding/json"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/internal/text/redact"
)

const (
	// valueMinBytes is the length of the shortest secret. Shorter values, such as 3600, are settings.
	valueMinBytes = 6
	// wordMaxBytes is the length of the longest plain word. Some generated passwords are 16 small letters.
	wordMaxBytes = 12
)

var (
	secretName = lazyregexp.MustCompile(`(?i)SECRET|PASSW(OR)?D|PASSPHRASE|CREDENTIAL|(TOKEN|APIKEY|ACCESSKEY)($|_)|(^|_)(KEYS?|PASS|SSHPASS|PW|PAT|AUTH|AUTH_CONFIG|HEADERS|COOKIE|DSN|WEBHOOK|WEBHOOK_URL)(_?\d*|_B(ASE)?64)$|_KEY_|_PWD$`)
	// tokenEndpoint matches the name of the public address at which OAuth issues tokens.
	tokenEndpoint = lazyregexp.MustCompile(`(?i)TOKEN_(UR[IL]|ENDPOINT)$`)
	// locationName and filePath match a variable that only says where a secret is.
	locationName = lazyregexp.MustCompile(`(?i)_(FILE|PATH|DIR)$|^` + googleLoginVariable + `$`)
	filePath     = lazyregexp.MustCompile(`^[\w~-]*[./][\w./-]+$`)
	// headerToken matches the credential in an HTTP header.
	headerToken = lazyregexp.MustCompile(`(?i)(?:\b(?:bearer|basic) |(?:key|token): *)([\w.~+/=-]{16,})`)
	// plainWord matches one word, or a placeholder such as CHANGE_ME or dev-secret, but no letters in random case.
	plainWord = lazyregexp.MustCompile(`^([A-Z]+|[A-Z]?[a-z]+|(?i:(change|your|my[_-]|dev[_-]|test|local)[a-z_-]+))$`)
	// reference matches a value that only names another variable.
	reference = lazyregexp.MustCompile(`^\$(\{\w+\}|[A-Z_]+)$`)
)

// IsDeclared reports whether a variable says that it holds a secret, as API_KEY does, and also holds one.
func IsDeclared(name, value string) bool {
	return declaresSecret(name, value) && len(inVariable(name, value)) > 0
}

func declaresSecret(name, value string) bool {
	switch {
	case strings.HasSuffix(strings.ToUpper(name), "DSN") && isPlainConnection(value), isLocation(name, value):
		return false
	case secretName.MatchString(name) && !tokenEndpoint.MatchString(name):
		return true
	}
	return connectionString.MatchString(value) && !isPlainConnection(value)
}

func isLocation(name, value string) bool {
	return locationName.MatchString(name) && filePath.MatchString(value) && !redact.MayHoldToken(value)
}

// inVariable returns the secrets in a variable. A private key and the password of a connection count under any name.
func inVariable(name, value string) []string {
	value = strings.TrimSpace(value)
	found := slices.Concat(privateKeys(value), passwords(value))
	if decoded, err := base64.StdEncoding.DecodeString(value); err == nil {
		found = append(found, privateKeys(string(decoded))...)
	}
	if declaresSecret(name, value) {
		found = append(found, parts(name, value)...)
	}
	return slices.DeleteFunc(found, isOrdinary)
}

// isOrdinary reports whether a value would also occur in code and prose that have nothing to do with its variable.
func isOrdinary(value string) bool {
	isWord := len(value) <= wordMaxBytes && plainWord.MatchString(value)
	return isWord || len(value) < valueMinBytes || reference.MatchString(value)
}

// parts splits a secret value into what stays intact when a program reformats it: its lines, or the fields of JSON.
func parts(name, value string) (found []string) {
	var document any
	if strings.ContainsAny(value, "{[") && json.Unmarshal([]byte(value), &document) == nil {
		if fields := inJSON(name, document); len(fields) > 0 {
			return append(fields, value)
		}
	}
	for line := range strings.FieldsFuncSeq(withoutArmour(value), isLineBreak) {
		found = append(found, strings.TrimSpace(line))
		found = append(found, groups(headerToken, line)...)
		if strings.Contains(line, `\n`) {
			found = append(found, keyLines(line)...)
		}
	}
	return found
}

func isLineBreak(r rune) bool { return r == '\n' || r == '\r' }

// inJSON returns the secrets in a document of credentials. Fields such as its type and its project are not secret.
func inJSON(name string, node any) (found []string) {
	switch node := node.(type) {
	case string:
		found = inVariable(name, node)
		if len(found) == 0 && redact.MayHoldToken(node) && !strings.ContainsAny(node, ": ") {
			found = []string{node}
		}
	case []any:
		for _, item := range node {
			found = append(found, inJSON(name, item)...)
		}
	case map[string]any:
		for field, value := range node {
			found = append(found, inJSON(field, value)...)
		}
	}
	return found
}
