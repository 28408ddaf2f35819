package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/service/seal"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/boardmem"
)

// sealSite is a store with a bot whose secret is being rotated, a hook with a token, and a bot without a secret.
type sealSite struct {
	t     *testing.T
	dir   string
	store []string
}

func (s *sealSite) file(name, text string) string {
	path := filepath.Join(s.dir, name)
	require.NoError(s.t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

func (s *sealSite) run(keys string, args ...string) result {
	s.t.Helper()
	return command(s.t, append(append(args, "--seal-key-file", s.file("keys", keys)), s.store...)...)
}

func (s *sealSite) ok(keys string, args ...string) string {
	s.t.Helper()
	got := s.run(keys, args...)
	require.Zero(s.t, got.code, got.out+got.err)
	return got.out
}

func onSealSites(t *testing.T, test func(t *testing.T, s *sealSite, key string)) {
	t.Helper()
	for _, kind := range []string{"file", "mongo"} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			s := &sealSite{t: t, dir: t.TempDir()}
			if kind == "file" {
				s.store = []string{"--data", filepath.Join(s.dir, "triggerd.db")}
				store, err := boardmem.Open(s.store[1])
				require.NoError(t, err)
				require.NoError(t, store.Close())
			} else {
				s.store = []string{"--mongo-uri", testdb.URI(t), "--database", testdb.Store(t).Database().Name()}
			}
			secret := s.file("secret", "whsec_"+seal.NewKey())
			s.file("triggers.yaml", strings.ReplaceAll(`tenants:
  - id: acme
    boards: [{name: work, columns: [{id: todo, name: Todo}, {id: done, name: Done, terminal: true}]}]
    bots:
      - {name: coder, url: "https://bot.example/", secret: {file: SECRET, initial: true}}
      - {name: local, kind: pull}
    hooks:
      - {name: issues, provider: github, board: work, columns: {open: todo, closed: done}, secret: {file: SECRET}, token: {file: SECRET}}
`, "SECRET", secret))
			key := seal.NewKey()
			s.ok(key, "apply", "-f", filepath.Join(s.dir, "triggers.yaml"))
			s.ok(key, "bots", "rotate", "coder", "--tenant", "acme")
			test(t, s, key)
		})
	}
}

func TestReseal(t *testing.T) {
	t.Parallel()
	onSealSites(t, func(t *testing.T, s *sealSite, old string) {
		t.Helper()
		key := seal.NewKey()
		require.Contains(t, s.run(key, "fsck").out, "acme: a secret of the connection issues can't be opened.")
		require.Equal(t, exitFailed, s.run(key, "reseal").code)
		require.Contains(t, s.ok(key+" "+old, "reseal"), ": 2\n")
		require.Contains(t, s.ok(key+" "+old, "reseal"), ": 0\n")
		s.ok(key, "fsck")
		require.NotContains(t, s.ok(key, "apply", "-f", filepath.Join(s.dir, "triggers.yaml")), "changed", "the secrets are the same")
		require.Equal(t, exitFailed, s.run(old, "fsck").code)
	})
}

func TestSecretsOfALostKeyAreReplaced(t *testing.T) {
	t.Parallel()
	onSealSites(t, func(t *testing.T, s *sealSite, _ string) {
		t.Helper()
		key := seal.NewKey()
		triggers := filepath.Join(s.dir, "triggers.yaml")
		require.Equal(t, exitFailed, s.run(key, "apply", "-f", triggers).code, "it may be mistyped")
		refused := s.run(key, "serve", "--listen", "127.0.0.1:0", "--apply", triggers)
		require.Equal(t, exitFailed, refused.code)
		keys := key + " " + regexp.MustCompile(`lost:\w{8}`).FindString(refused.err)
		require.Contains(t, s.run(keys, "fsck").out, "problems: 2")
		s.ok(keys, "hooks", "rotate", "issues", "--tenant", "acme", "--secret-file", s.file("other", "another secret of the hook"))
		s.ok(keys, "apply", "-f", triggers)
		s.ok(key, "fsck")
	})
}
