// Package seal encrypts the secrets that are kept in a store.
package seal

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/base/smallfile"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// keyBytes is the length of a key.
	keyBytes = 32
	// KeyEnv is the environment variable that holds the key. It is named in errors.
	KeyEnv = "TRIGGERD_SEAL_KEY"
	// keyFileFlag is the flag with the path of the key file. It is named in errors.
	keyFileFlag = "--seal-key-file"

	version         = "v1"
	keyFileMaxBytes = 4 << 10
)

// ErrNoKey is returned by Missing: the process has no key.
var ErrNoKey = errors.New("no seal key is set, so secrets can't be stored or used: give every replica the same key, by " +
	KeyEnv + " or " + keyFileFlag + ". If secrets are stored, use the key that sealed them. If there is none, or it is lost, create one with `export " +
	KeyEnv + "=$(openssl rand -base64 32)`, and keep it")

// ErrOtherKey says that a secret was sealed with a key that the process does not have.
var ErrOtherKey = errors.New("the secret was sealed with another key")

// ErrKeyLost says that a secret was sealed with a key that the operator has declared lost.
var ErrKeyLost = errors.New("its seal key is lost")

// lostPrefix and a key's id, in a list of keys, declare that key lost.
const lostPrefix = "lost:"

var lostForm = lazyregexp.MustCompile(`^` + lostPrefix + `[0-9a-f]{8}$`)

var errKeyForm = fmt.Errorf("a seal key must be the base64 of %d bytes, or %d hex digits: create one with `openssl rand -base64 %d`",
	keyBytes, 2*keyBytes, keyBytes)

// Sealer encrypts secrets with AES-256-GCM. It seals with its first key and opens with
// any of its keys, so that a key can be replaced without an outage. A sealed secret has
// the form
//
//	v1:<key id>:<base64 of nonce and ciphertext>
//
// Version, key id and owner are authenticated, so a sealed secret that is copied to
// another owner can't be opened. Nonces are random, which is safe for 2^32 seals with
// one key. A Sealer is safe for concurrent use.
type Sealer struct {
	keys []sealKey
	lost []string // ids
}

type sealKey struct {
	id   string
	aead cipher.AEAD
	mac  []byte // the key for MACs, derived from the key
}

var (
	_ trigger.Sealer = (*Sealer)(nil)
	_ trigger.Signer = (*Sealer)(nil)
	_ trigger.Sealer = Missing{}
)

// New returns a Sealer with these keys, each of 32 bytes. At least one key is
// required.
func New(keys ...[]byte) (*Sealer, error) {
	s := &Sealer{}
	for _, key := range keys {
		if len(key) != keyBytes {
			return nil, errKeyForm
		}
		block, err := aes.NewCipher(key)
		if err != nil {
			return nil, fmt.Errorf("seal key: %w", err)
		}
		aead, err := cipher.NewGCMWithRandomNonce(block)
		if err != nil {
			return nil, fmt.Errorf("seal key: %w", err)
		}
		sum := sha256.Sum256(key)
		s.keys = append(s.keys, sealKey{hex.EncodeToString(sum[:4]), aead, mac(key, "reports")})
	}
	if len(keys) == 0 {
		return nil, errKeyForm
	}
	return s, nil
}

// KeyID identifies the key that seals. It is the first 8 hex digits of the key's
// SHA-256, and no secret.
func (s *Sealer) KeyID() string { return s.keys[0].id }

// HasLostKeys reports whether a key is declared lost.
func (s *Sealer) HasLostKeys() bool { return len(s.lost) > 0 }

// Format implements fmt.Formatter, so that no format verb prints a key.
func (s *Sealer) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, "[sealer "+s.KeyID()+"]") }

// Seal encrypts a secret for its owner. The result differs each time.
func (s *Sealer) Seal(owner string, secret []byte) (trigger.Sealed, error) {
	key := &s.keys[0]
	ciphertext := key.aead.Seal(nil, nil, secret, key.additionalData(owner)) //nolint:gosec // the AEAD draws a random nonce itself
	return trigger.Sealed(version + ":" + key.id + ":" + base64.StdEncoding.EncodeToString(ciphertext)), nil
}

// macBytes is the length of a MAC, before it is encoded.
const macBytes = 16

func mac(key []byte, text string) []byte {
	h := hmac.New(sha256.New, key)
	_, _ = io.WriteString(h, text) // never fails
	return h.Sum(nil)
}

// MACs implements trigger.Signer.
func (s *Sealer) MACs(text string) []string {
	out := make([]string, len(s.keys))
	for i := range s.keys {
		out[i] = base64.RawURLEncoding.EncodeToString(mac(s.keys[i].mac, text)[:macBytes])
	}
	return out
}

// Open decrypts a secret that was sealed for this owner.
func (s *Sealer) Open(owner string, sealed trigger.Sealed) ([]byte, error) {
	if sealed == "" {
		return nil, errors.New("no secret is stored")
	}
	form, rest, _ := strings.Cut(string(sealed), ":")
	keyID, text, ok := strings.Cut(rest, ":")
	if id, err := hex.DecodeString(keyID); !ok || form != version || err != nil || len(id) != 4 {
		return nil, fmt.Errorf("the sealed secret does not have the form %s:<key id>:<base64>: it is damaged, or was sealed by a newer triggerd", version)
	}
	i := slices.IndexFunc(s.keys, func(k sealKey) bool { return k.id == keyID })
	if i < 0 && slices.Contains(s.lost, keyID) {
		return nil, fmt.Errorf("the secret of %s must be replaced with `apply`, `edit` or `rotate`: %w (%s)", owner, ErrKeyLost, keyID)
	}
	if i < 0 {
		return nil, fmt.Errorf("%w: it needs key %s, and this process has key %s. Add that key to %s (%s). "+
			"For the embedded store, copy triggerd.db.key from beside the original file. If the key is lost, add %s to the keys instead, after a space",
			ErrOtherKey, keyID, s.KeyID(), KeyEnv, keyFileFlag, lostPrefix+keyID)
	}
	ciphertext, err := base64.StdEncoding.DecodeString(text)
	// The decoder ignores line breaks and unused bits. The comparison accepts only
	// the form that Seal returns.
	if err != nil || base64.StdEncoding.EncodeToString(ciphertext) != text {
		return nil, errors.New("the sealed secret is damaged: it is not base64")
	}
	secret, err := s.keys[i].aead.Open(nil, nil, ciphertext, s.keys[i].additionalData(owner))
	if err != nil {
		return nil, fmt.Errorf("the sealed secret is damaged, or was sealed for an owner other than %s", owner)
	}
	return secret, nil
}

var sealedForm = lazyregexp.MustCompile(`^v[0-9]+:[0-9a-f]{8}:[A-Za-z0-9+/]{38,}={0,2}$`) // at least a nonce and a tag

// IsSealed reports whether a secret has the form in which a Sealer returns it, of this version or another.
func IsSealed(s trigger.Sealed) bool { return sealedForm.MatchString(string(s)) }

// additionalData returns what a sealed secret is authenticated with. It is unambiguous:
// version and key id contain no NUL, and the owner comes last.
func (k *sealKey) additionalData(owner string) []byte {
	return []byte(version + "\x00" + k.id + "\x00" + owner)
}

// ParseKey decodes a key from 64 hex digits or the base64 of 32 bytes. Surrounding
// whitespace is ignored. The error does not contain the text.
func ParseKey(text string) ([]byte, error) {
	text = strings.TrimSpace(text)
	if key, err := hex.DecodeString(text); err == nil && len(key) == keyBytes {
		return key, nil
	}
	key, err := base64.StdEncoding.DecodeString(text)
	if err != nil || len(key) != keyBytes || strings.ContainsAny(text, "\r\n") {
		return nil, errKeyForm
	}
	return key, nil
}

// NewKey returns a random key as base64, for ParseKey.
func NewKey() string {
	key := make([]byte, keyBytes)
	_, _ = rand.Read(key) // never returns an error
	return base64.StdEncoding.EncodeToString(key)
}

// Load returns the sealer of a process. Its keys come from envValue, the value of
// TRIGGERD_SEAL_KEY, or from the file at filePath, separated by whitespace; the first
// key seals. Without either, Load returns Missing. Setting both is refused, and so is a
// file that all users can read or write.
func Load(envValue, filePath string) (trigger.Sealer, error) {
	from, text := KeyEnv, envValue
	switch {
	case text == "" && filePath == "":
		return Missing{}, nil
	case text != "" && filePath != "":
		return nil, fmt.Errorf("both %s and %s are set: set only one", KeyEnv, keyFileFlag)
	case text == "":
		var err error
		if text, err = readKeyFile(filePath); err != nil {
			return nil, fmt.Errorf("seal key file: %w", err)
		}
		from = filePath
	}
	sealer, err := Parse(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", from, err)
	}
	return sealer, nil
}

// Parse returns a Sealer with the keys in a text, which whitespace separates. "lost:ID" among them
// declares a key lost, so that its secrets may be replaced.
func Parse(text string) (trigger.Sealer, error) {
	var keys [][]byte
	var lost []string
	for field := range strings.FieldsSeq(text) {
		if lostForm.MatchString(field) {
			lost = append(lost, strings.TrimPrefix(field, lostPrefix))
			continue
		}
		if strings.HasPrefix(field, lostPrefix) {
			return nil, errors.New(lostPrefix + " must be followed by a key's id of 8 hex digits, without a space")
		}
		key, err := ParseKey(field)
		if err != nil {
			return nil, err
		}
		keys = append(keys, key)
	}
	sealer, err := New(keys...)
	if err != nil {
		return nil, err
	}
	sealer.lost = lost
	return sealer, nil
}

func readKeyFile(path string) (string, error) {
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer func() { _ = f.Close() }()
	info, err := f.Stat() // of the open file: the path may lead to another one by now
	if err != nil {
		return "", err
	}
	// Windows has no such modes; Go invents one.
	if info.Mode().Perm()&0o007 != 0 && runtime.GOOS != "windows" {
		return "", fmt.Errorf("%s has mode %04o, which gives all users access: run chmod 600 %s", path, info.Mode().Perm(), path)
	}
	text, err := smallfile.ReadOpen(f, keyFileMaxBytes)
	return string(text), err
}

// Missing is the sealer of a process without a key. Its methods return ErrNoKey.
type Missing struct{}

// Seal returns ErrNoKey.
func (Missing) Seal(string, []byte) (trigger.Sealed, error) { return "", ErrNoKey }

// Open returns ErrNoKey.
func (Missing) Open(string, trigger.Sealed) ([]byte, error) { return nil, ErrNoKey }
