package clitest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/store/seal"
)

// GoodTriggers is a valid triggers.yaml, whose secrets WriteTriggers provides.
const GoodTriggers = `tenants:
  - id: acme
    boards:
      - name: issues
        columns: [{id: open}, {id: done}]
    bots:
      - name: implementer
        url: http://127.0.0.1:9/launch
        secret: {file: secrets/bot}
    hooks:
      - name: github
        provider: github
        board: issues
        columns: {open: open, closed: done}
        secret: {file: ./secrets/../secrets/hook}
    subscriptions:
      - name: greet
        on: {kinds: [card.created], board: issues}
        bot: implementer
`

// The texts of the secrets beside the file.
const (
	FileBotSecret  = "s3cret-of-the-bot-0123456789"
	FileHookSecret = "s3cret-of-the-hook-0123456789"
)

// WriteTriggers writes a triggers.yaml, with its secrets beside it, and
// returns its path.
func WriteTriggers(t *testing.T, text string) string {
	t.Helper()
	dir := t.TempDir()
	require.NoError(t, os.Mkdir(filepath.Join(dir, "secrets"), 0o700))
	for name, text := range map[string]string{
		"triggers.yaml": text, "secrets/bot": FileBotSecret + "\n", "secrets/hook": FileHookSecret + "\n",
	} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	return filepath.Join(dir, "triggers.yaml")
}

// Edit replaces the only occurrence of from in a text.
func Edit(t *testing.T, text, from, to string) string {
	t.Helper()
	require.Equal(t, 1, strings.Count(text, from), "%q must stand in the file once", from)
	return strings.Replace(text, from, to, 1)
}

// NewSealer returns a sealer with a new key.
func NewSealer(t *testing.T) *seal.Sealer {
	t.Helper()
	key, err := seal.ParseKey(seal.NewKey())
	require.NoError(t, err)
	sealer, err := seal.New(key)
	require.NoError(t, err)
	return sealer
}
