package botcheck

import (
	"maps"
	"strings"

	"github.com/triggerd/triggerd/internal/base/signature"
	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// secretMark stands for the bot's secret in its URL and headers. It is replaced when a request
// is sent.
const secretMark = redact.Placeholder

// SecretUse says what a bot's secret is for.
type SecretUse int

const (
	// SecretSigns means that launches are signed with the secret.
	SecretSigns SecretUse = iota
	// SecretOptional means that launches are signed if there is a secret.
	SecretOptional
	// SecretSent means that launches carry the secret. It is a token that the bot's side made.
	SecretSent
	// SecretUnused means that such a bot has none.
	SecretUnused
)

// SecretOf returns what the bot's secret is for.
func SecretOf(s *trigger.BotSpec) SecretUse {
	switch {
	case SendsSecret(s), s.KindOf() == trigger.BotGitHub, hasAMQPUser(s):
		return SecretSent
	case s.KindOf() != trigger.BotHTTP, s.Handler:
		return SecretUnused
	case s.Body != "", s.HasOwnRequestLine():
		return SecretOptional
	}
	return SecretSigns
}

// SendsSecret reports whether the bot's URL or one of its headers has the secret.
func SendsSecret(s *trigger.BotSpec) bool { return HasSecret(s.URL) || len(secretHeaders(s)) > 0 }

// HasSecret reports whether a URL or a header has a place for the secret.
func HasSecret(text string) bool { return strings.Contains(text, secretMark) }

// secretHeaders returns the bot's headers that have the secret.
func secretHeaders(s *trigger.BotSpec) map[string]string {
	headers := maps.Clone(s.Headers)
	maps.DeleteFunc(headers, func(_, value string) bool { return !HasSecret(value) })
	return headers
}

// KeepsSecret reports whether a bot's secret can stay when its spec is edited: it only signs, before
// and after, or the same URLs get it in the same places. Otherwise whoever can edit a bot could have
// a token sent to a server of their own. Another path counts too, since the customers of a service
// may share a host, and so does another method, with which the token could read or delete.
func KeepsSecret(was, is *trigger.BotSpec) bool {
	signs := func(s *trigger.BotSpec) bool { use := SecretOf(s); return use == SecretSigns || use == SecretOptional }
	if signs(was) || signs(is) {
		return signs(was) && signs(is)
	}
	if was.MethodOf() != is.MethodOf() {
		return false
	}
	return was.KindOf() == is.KindOf() && was.URL == is.URL && was.StopURL == is.StopURL && maps.Equal(secretHeaders(was), secretHeaders(is))
}

// WithSecret returns the text with the secret in it.
func WithSecret(text string, secret []byte) string {
	return strings.ReplaceAll(text, secretMark, string(secret))
}

// CheckSecret returns an error if the text can't be the bot's secret. The error is a
// *tracker.FieldError for "secret", and does not contain the text.
func CheckSecret(s *trigger.BotSpec, text string) error {
	switch SecretOf(s) {
	case SecretSigns, SecretOptional:
		_, err := signature.ParseSecret(text)
		return err
	case SecretUnused:
		if s.Handler {
			return tracker.Fieldf("secret", "is not allowed with handler, whose tickets need no signature")
		}
		switch s.KindOf() {
		case trigger.BotPull:
			return tracker.Fieldf("secret", "is not allowed with the kind pull, which authenticates with an API token")
		case trigger.BotEcho:
			return tracker.Fieldf("secret", "is not allowed with the kind echo, to which nothing is sent")
		case trigger.BotAMQP:
			return tracker.Fieldf("secret", "is the password of a user: name the user in the url, as in amqp://USER@HOST")
		}
		return tracker.Fieldf("secret", "is never sent: write %s in its place in the url", secretMark)
	case SecretSent:
	}
	if s.Kind == trigger.BotAMQP { // it is sent as it is, and not in the URL
		return nil
	}
	if !headerValue.MatchString(text) {
		return tracker.Fieldf("secret", "must be one line of printable ASCII, because launches carry it")
	}
	if CheckURLTemplate(s.URL, []byte(text)) != nil && s.URL != "" {
		return tracker.Fieldf("secret", "can't be used in the bot's URL: percent-encode it")
	}
	return nil
}
