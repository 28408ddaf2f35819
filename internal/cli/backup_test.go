package cli

import (
	"crypto/sha256"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/cli/internal/storage"
	"github.com/triggerd/triggerd/internal/store/seal"
	"github.com/triggerd/triggerd/internal/testing/manual"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/boardmongo"
)

// installation is a server on a data file, with a paused bot and a launch that waits for it.
type installation struct {
	*process
	dir, data, url, token string
	// flags make a command call the server.
	flags []string
}

func serveFile(t *testing.T, data string) *installation {
	t.Helper()
	i := &installation{dir: filepath.Dir(data), data: data}
	i.process = begin(t, "serve", "--data", data, "--listen", "127.0.0.1:0", "--bot-networks", "127.0.0.0/8")
	i.err.await(t, `"message":"ready"`)
	i.url = "http://" + find(t, i.err.String(), `"listen":"([^"]+)"`)
	return i
}

func (i *installation) useToken(t *testing.T, token string) {
	t.Helper()
	i.token = token
	file := filepath.Join(t.TempDir(), "token")
	require.NoError(t, os.WriteFile(file, []byte(token), 0o600))
	i.flags = []string{"--server", i.url, "--token-file", file}
}

func (i *installation) ok(t *testing.T, args ...string) result {
	t.Helper()
	r := command(t, slices.Concat(args, i.flags)...)
	require.Zero(t, r.code, "%v: %s%s", args, r.out, r.err)
	return r
}

func (i *installation) stop(t *testing.T) {
	t.Helper()
	i.interrupt()
	i.end(t)
}

// newInstallation also returns what the bot receives.
func newInstallation(t *testing.T) (*installation, *capture) {
	t.Helper()
	launched := newOutput()
	bot := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { _, _ = io.Copy(launched, r.Body) }))
	t.Cleanup(bot.Close)
	i := serveFile(t, filepath.Join(t.TempDir(), "triggerd.db"))
	i.out.await(t, "trg_")
	i.useToken(t, find(t, i.out.String(), `(trg_\S+)`))
	for _, call := range []string{
		"tenants create acme", "boards create work --column ready", "bots create deployer --url " + bot.URL,
		"triggers create ship --bot deployer --board work --to ready", "pause --bot deployer",
	} {
		i.ok(t, strings.Fields(call)...)
	}
	i.stop(t) // a running worker notices a pause only at its next poll
	token := i.token
	i = serveFile(t, i.data)
	i.useToken(t, token)
	i.ok(t, "cards", "create", "First", "--board", "work", "--column", "ready")
	for deadline := time.Now().Add(wait); !strings.Contains(i.ok(t, "launches", "ls").out, "1/ship"); {
		require.True(t, time.Now().Before(deadline), "the card fires no trigger")
	}
	return i, launched
}

func TestBackupOfARunningServer(t *testing.T) {
	t.Parallel()
	old, launched := newInstallation(t)
	file := filepath.Join(old.dir, "backup.gz")
	old.ok(t, "backup", file)
	r := old.ok(t, "backup", file) // replaces the first
	documents := find(t, r.err, `backed up (\d+) documents`)
	archive, err := os.ReadFile(file)
	require.NoError(t, err)
	require.Contains(t, r.err, fmt.Sprintf("SHA-256 %x", sha256.Sum256(archive)))
	require.Contains(t, old.ok(t, "audit", "ls", "--fleet").out, "backup-fleet")

	t.Log("what is rejected changes nothing")
	viewer := *old
	viewer.useToken(t, find(t, old.ok(t, "tokens", "create", "v", "--role", "viewer").out, `(trg_\S+)`))
	cut := filepath.Join(t.TempDir(), "cut.gz")
	require.NoError(t, os.WriteFile(cut, archive[:len(archive)-1], 0o600))
	target := filepath.Join(t.TempDir(), "new.db")
	database := []string{"--mongo-uri", testdb.URI(t), "--database", testdb.Name(t)}
	for _, c := range []struct {
		want string
		args []string
	}{
		{"admin", append([]string{"backup", target}, viewer.flags...)},
		{"is not a backup", append([]string{"backup", old.data + ".key"}, old.flags...)},
		{"is a directory", append([]string{"backup", old.dir}, old.flags...)},
		{"connect to it", []string{"backup", target, "--data", old.data}},
		{"damaged or incomplete", []string{"restore", cut, "--data", target}},
		{"damaged or incomplete", append([]string{"restore", cut}, database...)},
		{"has no database", append([]string{"backup", target}, database...)},
		{"not an archive", []string{"restore", old.data, "--data", target}},
		{"is not empty", []string{"restore", file, "--data", old.data}},
	} {
		r := command(t, c.args...)
		require.NotZero(t, r.code, c.args)
		require.Contains(t, r.err, c.want, c.args)
		left, err := os.ReadDir(filepath.Dir(target))
		require.NoError(t, err)
		require.Empty(t, left, c.args)
	}
	old.stop(t)

	t.Log("the restored server has the token, the pause, the secret and the launch")
	r = command(t, "restore", file, "--data", target)
	require.Zero(t, r.code, r.err)
	require.Contains(t, r.out, "restored "+documents+" documents")
	require.Regexp(t, `acme +1/ship +deployer +pending +safe +acme/`, r.out)
	require.Contains(t, r.err, "such as bot deployer")
	require.NoError(t, os.Rename(old.data+".key", target+".key"))
	restored := serveFile(t, target)
	defer restored.stop(t)
	restored.useToken(t, old.token)
	require.Regexp(t, `(?s)restored from the backup.*deployer`, restored.ok(t, "pauses", "-o", "json").out)
	restored.ok(t, "resume", "--bot", "deployer")
	restored.ok(t, "resume", "--fleet")
	launched.await(t, "First")
}

func TestRestoreMarksTheLaunchesOfUnsafeBots(t *testing.T) {
	t.Parallel()
	old, _ := newInstallation(t)
	old.ok(t, "bots", "edit", "deployer", "--replay", "unsafe")
	file := filepath.Join(old.dir, "backup.gz")
	old.ok(t, "backup", file)
	old.stop(t)
	r := command(t, "restore", file, "--data", filepath.Join(old.dir, "new.db"))
	require.Zero(t, r.code, r.err)
	require.Regexp(t, `acme +1/ship +deployer +pending +unsafe +acme/`, r.out)
}

func TestBackupAndUpgradePages(t *testing.T) {
	t.Parallel()
	store := testdb.Store(t)
	followBackupAndUpgradePages(t, boardmongo.Params{URI: testdb.URI(t), Database: store.Database().Name()})
}

// followBackupAndUpgradePages runs all commands of both pages in a shell, on a database that is empty at first.
func followBackupAndUpgradePages(t *testing.T, p boardmongo.Params) {
	old, _ := newInstallation(t)
	old.stop(t)
	self, err := os.Executable()
	require.NoError(t, err)
	require.NoError(t, os.Symlink(self, filepath.Join(old.dir, program)))
	key, err := os.ReadFile(old.data + ".key")
	require.NoError(t, err)
	sh := &readerShell{dir: old.dir, env: []string{
		"GORACE=atexit_sleep_ms=0", "PATH=" + old.dir + ":" + os.Getenv("PATH"), "HOME=" + old.dir,
		"TRIGGERD_MONGO_URI=" + p.URI, "TRIGGERD_DATABASE=" + p.Database, seal.KeyEnv + "=" + strings.TrimSpace(string(key)),
	}}
	run := func(script string) string {
		out, finish := sh.start(t, script)
		finish()
		require.NotContains(t, out.String(), "Warning")
		return out.String()
	}
	blocks := slices.DeleteFunc(manual.Read(t, "docs/ops/backup.md").Blocks, func(b manual.Block) bool { return b.Language != "sh" })
	require.Len(t, blocks, 5)
	backUp, tryOut, restore, review, move := blocks[0].Text, blocks[1].Text, blocks[2].Text, blocks[3].Text, blocks[4].Text

	run(move)
	require.NotContains(t, run("triggerd pauses --fleet"), "restored from")
	run(backUp + "gzip -t triggerd.backup.gz.part-aa\n" + tryOut)

	store, err := boardmongo.Connect(t.Context(), p)
	require.NoError(t, err)
	defer storage.CloseStore(store)
	names, err := store.Database().ListCollectionNames(t.Context(), map[string]any{})
	require.NoError(t, err)
	for _, name := range names {
		require.NoError(t, store.Database().Collection(name).Drop(t.Context()))
	}
	require.Regexp(t, `(?s)1/ship +deployer.*Launches are paused.*no problems found`, run(restore))
	run(review)
	require.Contains(t, run("triggerd launches ls --tenant acme --state discarded"), "1/ship")

	migration := manual.Read(t, "docs/ops/migrate.md").Section(t, "Migrate the database")
	for _, steps := range []string{manual.Read(t, "docs/ops/upgrade.md").Text, migration} {
		commands := regexp.MustCompile("(?m)(?:^ *|`)(triggerd [a-z][^`\n]*)").FindAllStringSubmatch(steps, -1)
		require.NotEmpty(t, commands)
		for _, c := range commands {
			if c[1] != "triggerd backup" && c[1] != "triggerd bots run" { // these are names of commands, and no steps
				run(c[1])
			}
		}
	}
}
