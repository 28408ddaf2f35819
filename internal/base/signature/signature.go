// Package signature signs and verifies requests to bots. It has what the sender (pkg/launch) and
// the receiver (pkg/botkit) share, so that a bot does not depend on the sender's clients.
package signature

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// Headers of Standard Webhooks (https://www.standardwebhooks.com).
const (
	HeaderWebhookID        = "webhook-id"
	HeaderWebhookTimestamp = "webhook-timestamp"
	HeaderWebhookSignature = "webhook-signature"
)

// HeaderIdempotencyKey repeats the value of HeaderWebhookID.
const HeaderIdempotencyKey = "Idempotency-Key"

// Types of the signed requests that are not launches. The id of a stop request is the launch's key
// with StopKeySuffix.
const (
	TypeTest      = "test"
	TypeStop      = "stop"
	StopKeySuffix = "/stop"
)

// VerifyToleranceDefault is a good tolerance for Verify.
const VerifyToleranceDefault = 5 * time.Minute

const (
	secretPrefix      = "whsec_"
	secretMinBytes    = 24 // Standard Webhooks' limits for a whsec_ secret
	secretMaxBytes    = 64
	secretRawMinBytes = 16

	signatureVersion = "v1,"
)

// ParseSecret returns the signing key for a bot's secret. See launch.ParseSecret.
func ParseSecret(s string) ([]byte, error) {
	encoded, ok := strings.CutPrefix(s, secretPrefix)
	if !ok {
		if len(s) < secretRawMinBytes {
			return nil, tracker.Fieldf("secret", "must be %s<base64 of %d to %d bytes>, or any other string of at least %d bytes",
				secretPrefix, secretMinBytes, secretMaxBytes, secretRawMinBytes)
		}
		return []byte(s), nil
	}
	key, err := base64.StdEncoding.DecodeString(encoded)
	// Go's decoder ignores line breaks, but other languages' decoders may not.
	if err != nil || strings.ContainsAny(encoded, "\r\n") || len(key) < secretMinBytes || len(key) > secretMaxBytes {
		return nil, tracker.Fieldf("secret", "after %s it must have the base64 (with padding) of %d to %d bytes",
			secretPrefix, secretMinBytes, secretMaxBytes)
	}
	return key, nil
}

// Sign returns a signature for the webhook-signature header.
func Sign(secret []byte, id, timestamp string, body []byte) string {
	return signatureVersion + base64.StdEncoding.EncodeToString(mac(secret, id, timestamp, body))
}

func mac(secret []byte, id, timestamp string, body []byte) []byte {
	m := hmac.New(sha256.New, secret)
	m.Write([]byte(id + "." + timestamp + "."))
	m.Write(body)
	return m.Sum(nil)
}

// Verify checks the signature of a request. See launch.Verify.
func Verify(secret []byte, header http.Header, body []byte, now time.Time, tolerance time.Duration) error {
	if len(secret) == 0 {
		return errors.New("verify: no secret")
	}
	id, timestamp := header.Get(HeaderWebhookID), header.Get(HeaderWebhookTimestamp)
	signatures := strings.Fields(header.Get(HeaderWebhookSignature))
	if id == "" || timestamp == "" || len(signatures) == 0 {
		return fmt.Errorf("verify: the headers %s, %s and %s are required",
			HeaderWebhookID, HeaderWebhookTimestamp, HeaderWebhookSignature)
	}
	// Dots join what is signed. So part of a body could otherwise be taken for the time.
	if strings.Contains(id, ".") {
		return fmt.Errorf("verify: %s must not contain a dot", HeaderWebhookID)
	}
	if key := header.Get(HeaderIdempotencyKey); key != "" && key != id {
		return fmt.Errorf("verify: %s differs from %s, which is signed", HeaderIdempotencyKey, HeaderWebhookID)
	}
	seconds, err := strconv.ParseUint(timestamp, 10, 40)
	if err != nil {
		return fmt.Errorf("verify: %s must be Unix seconds", HeaderWebhookTimestamp)
	}
	if age := now.Sub(time.Unix(int64(seconds), 0)); age.Abs() > tolerance {
		return fmt.Errorf("verify: %s is more than %s from now", HeaderWebhookTimestamp, tolerance)
	}
	want := mac(secret, id, timestamp, body)
	for _, s := range signatures {
		encoded, ok := strings.CutPrefix(s, signatureVersion)
		if !ok {
			continue
		}
		if got, err := base64.StdEncoding.DecodeString(encoded); err == nil && hmac.Equal(got, want) {
			return nil
		}
	}
	return fmt.Errorf("verify: no signature in %s matches", HeaderWebhookSignature)
}
