package launch

import (
	"net/http"
	"time"

	"github.com/triggerd/triggerd/internal/base/signature"
)

// HeaderWebhookSignature has the signatures of Standard Webhooks (https://www.standardwebhooks.com).
const HeaderWebhookSignature = signature.HeaderWebhookSignature

// VerifyToleranceDefault is a good tolerance for Verify.
const VerifyToleranceDefault = signature.VerifyToleranceDefault

// ParseSecret returns the signing key for a bot's secret. After "whsec_" that is the
// decoded base64, of 24 to 64 bytes. Any other secret is the key itself, and needs at
// least 16 bytes. The error is a *tracker.FieldError for "secret".
func ParseSecret(s string) ([]byte, error) { return signature.ParseSecret(s) }

// Verify checks the signature of a launch. It is for bots.
//
// The secret is the key from ParseSecret. The launch must have been signed with it, at
// most tolerance from now. If there are several signatures, one valid one is enough.
// The Idempotency-Key must equal the webhook-id, because only the latter is signed.
// Errors contain neither secret nor signature.
//
// A bot also has to remember the webhook-id: each attempt of a launch has the same one.
func Verify(secret []byte, header http.Header, body []byte, now time.Time, tolerance time.Duration) error {
	return signature.Verify(secret, header, body, now, tolerance)
}
