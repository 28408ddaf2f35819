package cli

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/cli/internal/exit"
	"github.com/triggerd/triggerd/internal/store/seal"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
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
		require.Equal(t, exit.Failed, s.run(key, "reseal").code)
		require.Contains(t, s.ok(key+" "+old, "reseal"), ": 2\n")
		require.Contains(t, s.ok(key+" "+old, "reseal"), ": 0\n")
		s.ok(key, "fsck")
		require.NotContains(t, s.ok(key, "apply", "-f", filepath.Join(s.dir, "triggers.yaml")), "changed", "the secrets are the same")
		require.Equal(t, exit.Failed, s.run(old, "fsck").code)
	})
}

func TestSecretsOfALostKeyAreReplaced(t *testing.T) {
	t.Parallel()
	onSealSites(t, func(t *testing.T, s *sealSite, _ string) {
		t.Helper()
		key := seal.NewKey()
		triggers := filepath.Join(s.dir, "triggers.yaml")
		require.Equal(t, exit.Failed, s.run(key, "apply", "-f", triggers).code, "it may be mistyped")
		refused := s.run(key, "serve", "--listen", "127.0.0.1:0", "--apply", triggers)
		require.Equal(t, exit.Failed, refused.code)
		keys := key + " " + regexp.MustCompile(`lost:\w{8}`).FindString(refused.err)
		require.Contains(t, s.run(keys, "fsck").out, "problems: 2")
		s.ok(keys, "connections", "rotate", "issues", "--tenant", "acme", "--secret-file", s.file("other", "another secret of the hook"))
		s.ok(keys, "apply", "-f", triggers)
		s.ok(key, "fsck")
	})
}

func TestNoSecretIsStoredUnderAnotherKey(t *testing.T) {
	t.Parallel()
	onSealSites(t, func(t *testing.T, s *sealSite, key string) {
		t.Helper()
		other := seal.NewKey()
		file := s.file("new.yaml", `tenants: [{id: fresh, bots: [{name: fresh, url: "https://bot.example/", secret: {file: secret}}]}]`)
		create := []string{"bots", "create", "fresh", "--tenant", "acme", "--url", "https://bot.example/"}
		for _, args := range [][]string{create, {"apply", file}, {"apply", "--dry-run", file}} {
			got := s.run(other, args...)
			require.NotZero(t, got.code, args)
			require.Contains(t, got.err, "is not the installation's")
		}
		require.NotContains(t, s.ok(key, "tenants", "ls")+s.ok(key, "bots", "ls", "--tenant", "acme"), "fresh")
		s.ok(other, "bots", "create", "no-secret", "--tenant", "acme", "--kind", "pull")
		s.ok(other+" "+key, create...) // a rotation
	})
}

func TestTheFirstSecretNeedsTheKeyOfTheReplicas(t *testing.T) {
	t.Parallel()
	store := testdb.Store(t)
	s := &sealSite{t: t, dir: t.TempDir(), store: []string{"--mongo-uri", testdb.URI(t), "--database", store.Database().Name()}}
	key, other := seal.NewKey(), seal.NewKey()
	serve := begin(t, append([]string{"serve", "--listen", "127.0.0.1:0", "--name", "one", "--seal-key-file", s.file("own", key)}, s.store...)...)
	var heartbeat *trigger.Replica
	require.Eventually(t, func() bool {
		heartbeat, _ = store.Replicas().Get(t.Context(), "", "one")
		return heartbeat != nil
	}, wait, 20*time.Millisecond)
	serve.interrupt()
	serve.end(t)
	// A copy with a chosen time does not depend on the machine's load.
	heartbeat.Name = "two"
	heartbeat.Revision = 1
	heartbeat.At = store.Now().Add(time.Hour)
	require.NoError(t, store.Replicas().Save(t.Context(), heartbeat))

	create := []string{"bots", "create", "coder", "--url", "https://bot.example/"}
	require.Contains(t, s.run(other, create...).err, "is not the installation's: the replica")
	s.ok(key, create...)
	require.Contains(t, s.run(other+" "+key, "reseal").err, "first add the new key on every replica")
	s.ok(key, "fsck")
}
