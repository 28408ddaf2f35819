package procedures

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/mongo"

	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/manual"
	"github.com/triggerd/triggerd/internal/testing/npm"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/seal"
)

func TestMain(m *testing.M) {
	remove := chaos.Build()
	code := m.Run()
	remove()
	os.Exit(code)
}

const (
	tenant      = "home"
	backupPage  = "docs/ops/backup.md"
	upgradePage = "docs/ops/upgrade.md"
	// config takes the URL of the feed.
	config = `
tenants:
  - id: home
    boards: [{name: work, columns: [{id: todo}, {id: doing}, {id: review}]}]
    bots: [{name: app, url: %q, secret: {env: SECRET}}]
    triggers:
      - {name: sync, feed: true, bot: app}
      - {name: pong, on: {board: work, command: /ping}, do: {comment: Pong.}, max_per_minute: 0}
      - {name: remind, on: {board: work, to: review}, for: 1s, do: {comment: Please review.}}
`
)

// site is an installation, its operator's terminal, and an application.
type site struct {
	t            *testing.T
	dir, sealKey string
	// database is nil while the embedded store is in use.
	database *mongo.Database
	// binary is the installed version.
	binary   string
	replicas []*chaos.Replica
	started  int
	token    string
	// url is that of the newest replica.
	url atomic.Value
	app *app
}

// newSite starts an installation. On MongoDB, it has two replicas, and the application uses the outbox.
func newSite(t *testing.T, binary string, database *mongo.Database) *site {
	t.Helper()
	s := &site{t: t, dir: t.TempDir(), sealKey: seal.NewKey(), database: database}
	s.app = &app{cards: make(map[string]card), comments: make(map[string]comment), send: s.post}
	if database != nil {
		s.app.send = func(ctx context.Context, c change) bool {
			_, err := database.Collection("card_outbox").InsertOne(ctx, c)
			return err == nil || mongo.IsDuplicateKeyError(err)
		}
	}
	feed := httptest.NewServer(s.app.feed(t))
	t.Cleanup(feed.Close)
	s.install(binary)
	s.startAll()
	if database == nil {
		s.token = s.replicas[0].Printed(t, `(trg_\S+)`)
	} else {
		s.token = regexp.MustCompile(`trg_\S+`).FindString(s.sh("triggerd tokens create mona --role admin"))
	}
	require.NoError(t, os.WriteFile(filepath.Join(s.dir, "triggers.yaml"), fmt.Appendf(nil, config, feed.URL), 0o600))
	s.sh("SECRET=application-secret-0123456789abcdef triggerd apply -f triggers.yaml")
	s.app.run(t)
	s.app.awaitWork(t)
	return s
}

func onBothStores(t *testing.T, test func(t *testing.T, s *site)) {
	t.Helper()
	t.Run("embedded", func(t *testing.T) {
		t.Parallel()
		test(t, newSite(t, chaos.Binary, nil))
	})
	t.Run("MongoDB", func(t *testing.T) {
		t.Parallel()
		test(t, newSite(t, chaos.Binary, testdb.Store(t).Database()))
	})
}

func (s *site) install(binary string) {
	s.t.Helper()
	s.binary = binary
	link := filepath.Join(s.dir, "triggerd")
	require.NoError(s.t, os.RemoveAll(link))
	require.NoError(s.t, os.Symlink(binary, link))
}

func (s *site) dataFile() string { return filepath.Join(s.dir, "triggerd.db") }

func (s *site) env() []string {
	env := []string{"TRIGGERD_SEAL_KEY=" + s.sealKey}
	if s.database != nil {
		env = append(env, "TRIGGERD_MONGO_URI="+testdb.URI(s.t), "TRIGGERD_DATABASE="+s.database.Name())
	}
	return env
}

func (s *site) start() {
	s.t.Helper()
	var flags []string
	if s.database == nil {
		flags = []string{"--data", s.dataFile()}
	}
	s.started++
	replica := chaos.ServeBinary(s.t, s.binary, s.env(), fmt.Sprint("replica-", s.started), flags...)
	s.replicas = append(s.replicas, replica)
	s.url.Store("http://" + replica.Addr)
}

func (s *site) startAll() {
	s.t.Helper()
	s.start()
	if s.database != nil {
		s.start()
	}
}

// stopOldest stops a replica, and lets the users work.
func (s *site) stopOldest() {
	s.t.Helper()
	s.replicas[0].Stop(s.t)
	s.replicas = s.replicas[1:]
	s.app.awaitWork(s.t)
}

func (s *site) stopAll() {
	s.t.Helper()
	for len(s.replicas) > 0 {
		s.stopOldest()
	}
}

func (s *site) command(env []string, name string, args ...string) string {
	s.t.Helper()
	cmd := exec.CommandContext(s.t.Context(), name, args...)
	cmd.Dir = s.dir
	cmd.Env = append([]string{"PATH=" + s.dir + ":" + os.Getenv("PATH"), "HOME=" + s.dir}, env...)
	out, err := cmd.CombinedOutput()
	require.NoError(s.t, err, "%v: %s", args, out)
	return string(out)
}

// sh runs commands in the operator's shell, and returns their output.
func (s *site) sh(script string) string {
	s.t.Helper()
	env := s.env()
	if s.database == nil && len(s.replicas) > 0 {
		env = append(env, "TRIGGERD_SERVER=http://"+s.replicas[0].Addr, "TRIGGERD_TOKEN="+s.token)
	}
	return s.command(env, "sh", "-ec", script)
}

// shell stands in for mongosh. It takes statements, each on one line, and prints their results.
const shell = `(async () => {
  const client = new (require("mongodb").MongoClient)(process.env.TRIGGERD_MONGO_URI);
  const database = client.db(process.env.TRIGGERD_DATABASE);
  const names = (await database.listCollections().toArray()).map(({name}) => name);
  const drops = [];
  const collection = (name) => Object.assign(database.collection(name), {drop: () => drops.push(database.dropCollection(name))});
  const db = new Proxy({getCollectionNames: () => names}, {get: (own, name) => own[name] ?? collection(name)});
  for (const statement of process.argv[1].split("\n")) console.log(JSON.stringify(await eval(statement)));
  await Promise.all(drops);
  await client.close();
})()`

// mongosh runs the page's block that contains a text.
func (s *site) mongosh(page, containing string) string {
	s.t.Helper()
	env := append(s.env(), "NODE_PATH="+npm.Modules(s.t))
	return strings.TrimSpace(s.command(env, npm.Node(s.t), "-e", shell, manual.Example(s.t, page, containing)))
}

// request returns the body of a successful response.
func (s *site) request(ctx context.Context, method, path string, body []byte) (_ []byte, ok bool) {
	request, err := http.NewRequestWithContext(ctx, method, fmt.Sprint(s.url.Load(), "/v1/tenants/", tenant, "/", path), bytes.NewReader(body))
	if err != nil {
		return nil, false
	}
	request.Header.Set("Authorization", "Bearer "+s.token)
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, false
	}
	defer func() { _ = response.Body.Close() }()
	read, err := io.ReadAll(response.Body)
	return read, err == nil && response.StatusCode == http.StatusOK
}

func (s *site) post(ctx context.Context, c change) bool {
	body, err := json.Marshal(c)
	if err != nil {
		return false
	}
	_, accepted := s.request(ctx, http.MethodPost, "card-changes", body)
	return accepted
}

// copyOf returns triggerd's copy of a card; the zero value if there is none yet.
func (s *site) copyOf(key string) (copied card) {
	s.t.Helper()
	if body, found := s.request(s.t.Context(), http.MethodGet, "cards/key:"+key, nil); found {
		require.NoError(s.t, json.Unmarshal(body, &copied))
	}
	return copied
}

type timerRow struct{ State string }

// timerRows returns the timer's rows that match a query.
func (s *site) timerRows(query string) []timerRow {
	s.t.Helper()
	var page struct{ Items []timerRow }
	body, ok := s.request(s.t.Context(), http.MethodGet, "effects?subscription=remind&"+query, nil)
	require.True(s.t, ok, string(body))
	require.NoError(s.t, json.Unmarshal(body, &page))
	return page.Items
}

// awaitRows waits until a number of the timer's rows match a query.
func (s *site) awaitRows(query string, n int) {
	s.t.Helper()
	wait.Until(s.t, query, func() bool { return len(s.timerRows(query)) == n })
}

func (s *site) awaitTimersEnd() {
	s.t.Helper()
	wait.Until(s.t, "the timers have ended", func() bool {
		return !slices.ContainsFunc(s.timerRows(""), func(row timerRow) bool { return row.State != "done" })
	})
}

// requireAgreement lets the users finish, and requires that the copies then agree.
func (s *site) requireAgreement() {
	s.t.Helper()
	s.app.awaitWork(s.t)
	s.app.edit(func() { s.app.resting = true })
	for key, own := range s.app.allCards() {
		wait.Until(s.t, "the copies of "+key+" agree", func() bool {
			return s.copyOf(key) == card{Column: own.Column, Version: own.Version}
		})
	}
}

// requireNoLoss is requireAgreement, and requires that each change has fired its rule once.
func (s *site) requireNoLoss() {
	s.t.Helper()
	s.requireAgreement()
	changes := locked(s.app, func() int { return s.app.changes })
	wait.Until(s.t, "each change has fired its rule", func() bool { return len(s.app.commented("Pong.")) >= changes })
	require.Len(s.t, s.app.commented("Pong."), changes)
}
