package launch

import (
	"github.com/triggerd/triggerd/internal/service/botcheck"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Check returns what is wrong with a bot. Each error is a *tracker.FieldError.
func Check(s *trigger.BotSpec) (found []error) { return botcheck.Check(s) }

// CheckArgs returns a *tracker.FieldError if the bot can't be launched with a subscription's args.
func CheckArgs(s *trigger.BotSpec, args map[string]string) error { return botcheck.CheckArgs(s, args) }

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

// KeepsSecret reports whether a bot's secret can stay when its spec is edited: it only signs, before
// and after, or the same URLs get it in the same places, with the same method.
func KeepsSecret(was, is *trigger.BotSpec) bool { return botcheck.KeepsSecret(was, is) }

// CheckSecret returns an error if the text can't be the bot's secret. The error is a
// *tracker.FieldError for "secret", and does not contain the text.
func CheckSecret(s *trigger.BotSpec, text string) error { return botcheck.CheckSecret(s, text) }
