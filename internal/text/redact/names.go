package redact

import "regexp"

// These match the names under which secrets are usually passed. They differ because conventions do:
// the parameter "key" is a credential, and the header X-Partition-Key is not.
var (
	secretVariable  = regexp.MustCompile(`(?i)SECRET|PASSW(OR)?D|PASSPHRASE|CREDENTIAL|(TOKEN|APIKEY|ACCESSKEY)($|_)|(^|_)(KEYS?|PASS|SSHPASS|PW|PAT|AUTH|AUTH_CONFIG|HEADERS|COOKIE|DSN|WEBHOOK|WEBHOOK_URL)(_?\d*|_B(ASE)?64)$|_KEY_|_PWD$`)
	secretParameter = regexp.MustCompile(`(?i)(token|secret|password|signature|api_?key)$|^(key|sig|code|auth)$`)
	secretHeader    = regexp.MustCompile(`(?i)(authorization|cookie|token|secret|password|(api|auth|access)[_-]?key)$`)
)

// IsSecretHeader reports whether the value of an HTTP header with this name is a credential.
func IsSecretHeader(name string) bool { return secretHeader.MatchString(name) }
