// Package seal provides the trigger.Sealer that the triggerd command uses. With the same key, your
// program and the command open each other's secrets.
//
// This package is meant for import; see docs/embedding.md.
package seal

import (
	"github.com/triggerd/triggerd/internal/store/seal"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// NewKey returns a random key for New. Keep it: stored secrets can't be opened without it.
func NewKey() string { return seal.NewKey() }

// New parses keys in the format of TRIGGERD_SEAL_KEY and of key files: each is 32 bytes in base64
// or hex, and whitespace separates them. The sealer seals with the first key and opens with any.
// It is also a trigger.Signer.
func New(keys string) (trigger.Sealer, error) { return seal.Parse(keys) }
