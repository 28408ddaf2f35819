package webhook

import (
	"bytes"
	"cmp"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/base/signature"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// authHeader returns the header that has the hook's signature or token.
func authHeader(s *trigger.HookSpec) string {
	switch s.Auth {
	case trigger.AuthHMAC:
		return cmp.Or(s.AuthHeader, "X-Hub-Signature-256")
	case trigger.AuthBearer:
		return cmp.Or(s.AuthHeader, "Authorization")
	case trigger.AuthSlack:
		return "X-Slack-Signature"
	}
	return signature.HeaderWebhookSignature
}

// verifier checks a request once it has the whole body.
type verifier struct {
	bytes.Buffer
	spec   *trigger.HookSpec
	secret []byte
	header http.Header
	now    time.Time
}

// Verifier implements provider.Provider.
func (Provider) Verifier(hook *trigger.Hook, secret []byte, header http.Header, now time.Time) provider.Verifier {
	return &verifier{spec: &hook.HookSpec, secret: secret, header: header, now: now}
}

// Verify implements provider.Verifier.
func (v *verifier) Verify() error {
	name := authHeader(v.spec)
	got := v.header.Get(name)
	var matches bool
	switch v.spec.Auth {
	case trigger.AuthHMAC:
		got = strings.TrimPrefix(got, "sha256=")
		sum := v.sum("")
		matches = equal(strings.ToLower(got), hex.EncodeToString(sum)) || equal(got, base64.StdEncoding.EncodeToString(sum))
	case trigger.AuthBearer:
		if scheme, token, _ := strings.Cut(got, " "); strings.EqualFold(scheme, "Bearer") {
			got = strings.TrimSpace(token)
		}
		matches = equal(got, string(v.secret))
	case trigger.AuthSlack:
		timestamp := v.header.Get("X-Slack-Request-Timestamp")
		seconds, err := strconv.ParseUint(timestamp, 10, 40)
		if err != nil || v.now.Sub(time.Unix(int64(seconds), 0)).Abs() > signature.VerifyToleranceDefault {
			return errors.New("X-Slack-Request-Timestamp is missing, or more than 5 minutes from now")
		}
		matches = equal(got, "v0="+hex.EncodeToString(v.sum("v0:"+timestamp+":")))
	default:
		key, err := signature.ParseSecret(string(v.secret))
		if err != nil {
			return fmt.Errorf("the hook's %w", err)
		}
		return signature.Verify(key, v.header, v.Bytes(), v.now, signature.VerifyToleranceDefault)
	}
	switch {
	case got == "":
		return errors.New("the header " + name + " is required")
	case !matches:
		return errors.New(name + " does not match: the sender and the hook need the same secret")
	}
	return nil
}

// sum returns the HMAC-SHA256 of a prefix and the body.
func (v *verifier) sum(prefix string) []byte {
	mac := hmac.New(sha256.New, v.secret)
	mac.Write([]byte(prefix))
	mac.Write(v.Bytes())
	return mac.Sum(nil)
}

func equal(got, want string) bool { return hmac.Equal([]byte(got), []byte(want)) }
