package config

import (
	"cmp"
	"crypto/rand"
	"crypto/subtle"
	"encoding/base64"
	"errors"
	"net/url"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/base/signature"
	"github.com/triggerd/triggerd/internal/rule/botcheck"
	"github.com/triggerd/triggerd/internal/store/seal"
	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// SecretMaxBytes is the maximum length of a secret's text.
	SecretMaxBytes     = 4096
	hookSecretMinBytes = 16
	// secretBytes is how many random bytes a generated secret has.
	secretBytes = 32
)

// SecretMoved says why an edit needs a secret or a token.
const SecretMoved = "is required, because this edit changes where or how it is sent"

// Secret is the secret of a bot or a hook, or a hook's token. It points to the stored fields.
type Secret struct {
	Field    string // "secret" or "token"
	Owner    string // for the sealer
	Is, Next *trigger.Sealed
	// RotatingSince is when Next was set.
	RotatingSince *time.Time
	// Check returns what is wrong with a text.
	Check func(text string) error
	// New generates a text. It is nil if the other side makes the secret.
	New func() string
	// Optional means that there need not be one.
	Optional bool
	// Needed says why an edit needs one, if not because it moves the secret.
	Needed string

	signs bool // it is a bot's signing secret
	// url is that of the bot, which may have a place for the secret.
	url string
}

// Missing returns why an edit is refused that has no secret.
func (s *Secret) Missing() error {
	return &tracker.FieldError{Field: s.Field, Want: cmp.Or(s.Needed, SecretMoved)}
}

// Set stores a secret, unless it is the stored one already. While the secret is rotated, both
// are. An empty text leaves the stored one. Its errors are *tracker.FieldErrors and
// *trigger.RefusedErrors, which have no secret.
func (s *Secret) Set(sealer trigger.Sealer, text string) (changed bool, err error) {
	if text == "" && (*s.Is != "" || s.Optional) {
		return false, nil
	}
	text = s.withoutURL(text)
	if err := s.check(text); err != nil {
		return false, err
	}
	changed = s.dropLost(sealer)
	for _, stored := range []trigger.Sealed{*s.Is, *s.Next} {
		if same, err := s.same(sealer, stored, text); same || err != nil {
			return changed && same, err
		}
	}
	if *s.Next != "" {
		return false, tracker.Fieldf(s.Field, "is being rotated, and this is neither of the two secrets: finish or cancel the rotation first")
	}
	*s.Is, err = s.seal(sealer, text)
	return err == nil, err
}

// withoutURL returns the secret in a text. Services such as Slack hand out the whole URL: if the text is the bot's
// URL with something in place of ${secret}, that part is the secret.
func (s *Secret) withoutURL(text string) string {
	before, after, hasPlace := strings.Cut(s.url, redact.Placeholder)
	rest, isURL := strings.CutPrefix(strings.TrimSpace(text), before)
	if !hasPlace || !isURL || before == "" {
		return text
	}
	return strings.TrimSuffix(rest, after)
}

// Lost reports whether the stored secret was sealed with a key that is declared lost.
func (s *Secret) Lost(sealer trigger.Sealer) bool { return s.lost(sealer, *s.Is) }

func (s *Secret) lost(sealer trigger.Sealer, stored trigger.Sealed) bool {
	_, err := sealer.Open(s.Owner, stored)
	return errors.Is(err, seal.ErrKeyLost)
}

// dropLost removes the secrets of lost keys, and reports whether there were any. That ends a rotation.
func (s *Secret) dropLost(sealer trigger.Sealer) (dropped bool) {
	if *s.Next != "" && s.lost(sealer, *s.Next) {
		dropped = s.EndRotation(false) == nil
	}
	if !s.Lost(sealer) {
		return dropped
	}
	if s.EndRotation(true) != nil { // there is no next secret to take its place
		*s.Is = ""
	}
	return true
}

// check returns what is wrong with a text.
func (s *Secret) check(text string) error {
	if text == "" {
		return tracker.Fieldf(s.Field, "%s", cmp.Or(s.Needed, "is required"))
	}
	return s.Check(text)
}

// Rotate begins a rotation to a secret (ADR 13), unless it has begun already. If the other
// side made the secret, it knows the new one: then that replaces the old one immediately.
func (s *Secret) Rotate(sealer trigger.Sealer, text string, now time.Time) (changed bool, err error) {
	if s.New == nil || *s.Is == "" || s.Lost(sealer) {
		if text == "" {
			return false, s.check("")
		}
		return s.Set(sealer, text)
	}
	if err := s.check(text); err != nil {
		return false, err
	}
	s.dropLost(sealer)
	if *s.Next != "" {
		same, err := s.same(sealer, *s.Next, text)
		if !same && err == nil {
			err = &trigger.RefusedError{Why: "the secret is already being rotated: finish or cancel that rotation first"}
		}
		return false, err
	}
	same, err := s.same(sealer, *s.Is, text)
	if same {
		err = tracker.Fieldf(s.Field, "must differ from the current secret")
	}
	if err != nil {
		return false, err
	}
	*s.Next, err = s.seal(sealer, text)
	*s.RotatingSince = now
	return err == nil, err
}

// EndRotation finishes a rotation, or cancels it.
func (s *Secret) EndRotation(finish bool) error {
	if *s.Next == "" {
		return &trigger.RefusedError{Why: "the secret is not being rotated"}
	}
	if finish {
		*s.Is = *s.Next
	}
	*s.Next, *s.RotatingSince = "", time.Time{}
	return nil
}

// same reports whether a text is the stored one. It fails if that can't be decrypted: this
// process then has another seal key than the replicas, and they could not use a new secret.
func (s *Secret) same(sealer trigger.Sealer, stored trigger.Sealed, text string) (bool, error) {
	if stored == "" {
		return false, nil
	}
	is, err := sealer.Open(s.Owner, stored)
	if err != nil {
		return false, &trigger.RefusedError{Why: "the stored secret can't be decrypted with this seal key: set the seal key that it was stored with, or declare that key lost. `triggerd status` says how"}
	}
	// Format 1 stored the key of a signing secret instead of its text.
	if key, err := signature.ParseSecret(text); s.signs && err == nil && subtle.ConstantTimeCompare(is, key) == 1 {
		return true, nil
	}
	return subtle.ConstantTimeCompare(is, []byte(text)) == 1, nil
}

func (s *Secret) seal(sealer trigger.Sealer, text string) (trigger.Sealed, error) {
	sealed, err := sealer.Seal(s.Owner, []byte(text))
	if refused, ok := errors.AsType[*trigger.RefusedError](err); ok {
		return "", refused
	}
	if errors.Is(err, seal.ErrNoKey) {
		return "", &trigger.RefusedError{Why: "the secret can't be stored: " + err.Error()}
	}
	if err != nil {
		return "", &trigger.RefusedError{Why: "the secret can't be encrypted"}
	}
	return sealed, nil
}

// botSecret returns the secret of a bot.
func botSecret(b *trigger.Bot) *Secret {
	use := botcheck.SecretOf(&b.BotSpec)
	s := &Secret{
		Field: "secret", Owner: trigger.BotOwner(b.TenantID, b.ID), Is: &b.Secret, Next: &b.NextSecret, RotatingSince: &b.RotatingSince,
		Check: func(text string) error {
			return cmp.Or(checkNotWebhookURL(&b.BotSpec, text), botcheck.CheckSecret(&b.BotSpec, text))
		},
		Optional: use == botcheck.SecretOptional || use == botcheck.SecretUnused || botcheck.IsGoBot(&b.BotSpec),
		url:      b.URL,
	}
	if use == botcheck.SecretSigns || use == botcheck.SecretOptional {
		s.New = newBotSecret
		s.signs = true
	}
	return s
}

// checkNotWebhookURL rejects a webhook's whole URL that withoutURL could not cut, because it begins differently from
// the bot's. Every launch would have the one URL inside the path of the other.
func checkNotWebhookURL(b *trigger.BotSpec, text string) error {
	before, _, hasPlace := strings.Cut(b.URL, redact.Placeholder)
	if !hasPlace || strings.Contains(before, "?") {
		return nil
	}
	host := hostOf(text)
	isWebhookURL := host != "" && (b.KindOf() == trigger.BotSlack || strings.EqualFold(host, hostOf(before)))
	if !isWebhookURL {
		return nil
	}
	return tracker.Fieldf("secret", "is a URL that begins differently from the bot's: give only the part in place of %s, or change the bot's URL", redact.Placeholder)
}

// hostOf returns the host of an absolute URL, without its port; "" for any other text.
func hostOf(text string) string {
	u, err := url.Parse(strings.TrimSpace(text))
	if err != nil || !u.IsAbs() {
		return ""
	}
	return u.Hostname()
}

func checkHookSecret(text string) error {
	if len(text) < hookSecretMinBytes {
		return tracker.Fieldf("secret", "must have at least %d bytes", hookSecretMinBytes)
	}
	return nil
}

// newBotSecret returns a secret in the form of Standard Webhooks.
func newBotSecret() string { return "whsec_" + base64.StdEncoding.EncodeToString(random()) }

func newHookSecret() string { return base64.RawURLEncoding.EncodeToString(random()) }

func random() []byte {
	b := make([]byte, secretBytes)
	_, _ = rand.Read(b) // never fails (crypto/rand)
	return b
}
