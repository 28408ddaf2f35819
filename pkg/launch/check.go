package launch

import (
	"github.com/triggerd/triggerd/internal/rule/botcheck"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// CheckURL returns an error unless raw can be a bot's URL: absolute, http or https,
// with a host, without user name, password and fragment, and at most 2048 bytes long.
// ${secret} may stand in its path and query.
// The error is a *tracker.FieldError for "url", and does not contain the URL.
func CheckURL(raw string) error { return botcheck.CheckURL(raw) }

// Methods returns the methods that an HTTP bot may have. The first is the default.
func Methods() []string { return botcheck.Methods() }

// SecretUse says what a bot's secret is for.
type SecretUse int

const (
	// SecretSigns means that launches are signed with the secret.
	SecretSigns = SecretUse(botcheck.SecretSigns)
	// SecretOptional means that launches are signed if there is a secret.
	SecretOptional = SecretUse(botcheck.SecretOptional)
	// SecretSent means that launches carry the secret. It is a token that the bot's side made.
	SecretSent = SecretUse(botcheck.SecretSent)
	// SecretUnused means that such a bot has none.
	SecretUnused = SecretUse(botcheck.SecretUnused)
)

// SecretOf returns what the bot's secret is for.
func SecretOf(s *trigger.BotSpec) SecretUse { return SecretUse(botcheck.SecretOf(s)) }
