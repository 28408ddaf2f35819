package postgresapp

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/app/postgres/appdb"
	"github.com/triggerd/triggerd/internal/base/listener"
	"github.com/triggerd/triggerd/internal/model/pgoutbox"
	"github.com/triggerd/triggerd/internal/testing/pipenet"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/testpg"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/seal"
	"github.com/triggerd/triggerd/pkg/server"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// settles is the virtual time within which a change has arrived, fired its rules, and got their results.
const settles = 5 * time.Second

// tenantFile takes the tenant's id and its further triggers. The bot app is the feed's, and agent only records launches.
const tenantFile = `
tenants:
  - id: %q
    bots:
      - {name: app, url: "https://app.example/feed", secret: {env: SECRET}}
      - {name: agent, url: "https://app.example/agent", secret: {env: SECRET}}
    triggers:
      - {name: sync, feed: true, compact: true, bot: app}
%s`

// world is an application with its database, and triggerd's store.
type world struct {
	t *testing.T
	// app is the connection of the application's users.
	app    *testpg.Conn
	store  trigger.Store
	sealer trigger.Sealer
	admin  string
	// replica is the one that was started last, and that gets the requests.
	*replica
	logs lockedText
	// handler, if set before a replica starts, is the application's route for tickets.
	handler *appHandler

	mu       sync.Mutex
	db       *testpg.Database
	launched []launch
}

// launch is one of the agent.
type launch struct {
	trigger, key, actor string
	at                  time.Time
}

// replica is a running server.
type replica struct {
	*server.Server
	client *http.Client
	// postgres is nil if the replica lacks the setting.
	postgres *spy
}

// virtual runs a test on the embedded store in virtual time, which begins at the database's. No replica runs yet.
func virtual(t *testing.T, test func(t *testing.T, w *world)) {
	t.Helper()
	t.Parallel()
	virtualOn(t, testpg.Kanban(t), test)
}

// virtualOnOwnServer is virtual for a test that copies or stops PostgreSQL's server.
func virtualOnOwnServer(t *testing.T, test func(t *testing.T, w *world)) {
	t.Helper()
	t.Parallel()
	virtualOn(t, testpg.StartServer(t).Kanban(t), test)
}

func virtualOn(t *testing.T, db *testpg.Database, test func(t *testing.T, w *world)) {
	t.Helper()
	now := time.Now()
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(now))
		test(t, newWorld(t, db, boardmem.New()))
	})
}

// onBothStores also runs a test on MongoDB, in real time.
func onBothStores(t *testing.T, test func(t *testing.T, w *world)) {
	t.Helper()
	t.Parallel()
	t.Run("embedded", func(t *testing.T) { virtual(t, test) })
	t.Run("MongoDB", func(t *testing.T) {
		t.Parallel()
		test(t, newWorld(t, testpg.Kanban(t), testdb.Store(t)))
	})
}

func newWorld(t *testing.T, db *testpg.Database, store trigger.Store) *world {
	t.Helper()
	w := &world{t: t, db: db, app: db.Connect(t, testpg.Owner)}
	var err error
	w.sealer, err = seal.New(seal.NewKey())
	require.NoError(t, err)
	w.useStore(store)
	t.Cleanup(func() { require.NotContains(t, w.logs.String(), testpg.Password) })
	return w
}

func (w *world) useStore(store trigger.Store) {
	w.t.Helper()
	w.store = store
	var err error
	_, w.admin, err = api.TokenCreate(w.t.Context(), store, api.TokenParams{Name: "mona", Role: trigger.RoleAdmin})
	require.NoError(w.t, err)
}

// start starts a replica that reads the application's database.
func (w *world) start(name string) *replica {
	w.t.Helper()
	return w.startWith(name, w.db.URL(testpg.Reader))
}

// startWith starts a replica with a URL of PostgreSQL, which may be empty.
func (w *world) startWith(name, url string) *replica {
	w.t.Helper()
	socket, transport := pipenet.Listen(w.t)
	r := &replica{client: &http.Client{Transport: transport}}
	params := server.Params{
		Store: w.store, Sealer: w.sealer, Launcher: w, Logger: zerolog.New(io.MultiWriter(w.t.Output(), &w.logs)).Level(zerolog.WarnLevel),
		Listen: "127.0.0.1:0", Name: name, Timing: server.TimingDefault(),
	}
	params.Timing.RetryBase = time.Second
	if url != "" {
		db, err := appdb.Open(w.t.Context(), url)
		require.NoError(w.t, err)
		w.t.Cleanup(db.Close)
		r.postgres = &spy{Database: db}
		params.Postgres = r.postgres
		params.PublicURL = publicURL
	}
	if url != "" && w.handler != nil {
		params.Handler = w.handler.clientOf(r.postgres)
		params.Store = &mortalStore{Store: w.store, spy: r.postgres}
	}
	var err error
	r.Server, err = server.New(params)
	require.NoError(w.t, err)
	require.NoError(w.t, r.Start(listener.With(w.t.Context(), socket)))
	w.t.Cleanup(r.Stop)
	w.replica = r
	return r
}

// Launch implements trigger.Launcher. It is the application's handler of the feed, and the agent.
func (w *world) Launch(ctx context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
	if r.Feed && w.handler != nil {
		return trigger.Launched{}, w.handler.signed(ctx, &r)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if strings.HasPrefix(r.BotID, "agent") {
		var body struct {
			Card  struct{ Key string }
			Event struct{ Actor tracker.Actor }
		}
		err := json.Unmarshal([]byte(r.Body), &body)
		w.launched = append(w.launched, launch{trigger: tracker.NameOf(r.SubscriptionID), key: body.Card.Key, actor: body.Event.Actor.ID, at: time.Now()})
		return trigger.Launched{}, err
	}
	conn, err := pgx.Connect(ctx, w.db.URL(testpg.App))
	if err != nil {
		return trigger.Launched{}, fmt.Errorf("connect the handler: %w", err)
	}
	defer func() { _ = conn.Close(context.WithoutCancel(ctx)) }()
	_, err = testpg.Receive(ctx, conn, r.TenantID, []byte(r.Body))
	return trigger.Launched{}, err
}

// agentKeys returns the keys of the agent's launches so far.
func (w *world) agentKeys() (keys []string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, l := range w.launched {
		keys = append(keys, l.key)
	}
	return keys
}

// takeLaunches returns the agent's launches since the previous call, without their times.
func (w *world) takeLaunches() []launch {
	w.mu.Lock()
	defer w.mu.Unlock()
	taken := w.launched
	w.launched = nil
	for i := range taken {
		taken[i].at = time.Time{}
	}
	return taken
}

func (w *world) request(line, body string) (status int, text string) {
	w.t.Helper()
	method, path, _ := strings.Cut(line, " ")
	request, err := http.NewRequestWithContext(w.t.Context(), method, "http://triggerd.example"+path, strings.NewReader(body))
	require.NoError(w.t, err)
	request.Header.Set("Authorization", "Bearer "+w.admin)
	response, err := w.client.Do(request)
	require.NoError(w.t, err)
	defer func() { _ = response.Body.Close() }()
	read, err := io.ReadAll(response.Body)
	require.NoError(w.t, err)
	require.NotContains(w.t, string(read), testpg.Password)
	return response.StatusCode, string(read)
}

// call sends a request that must succeed, such as "GET /v1/status".
func (w *world) call(line, body string) string {
	w.t.Helper()
	status, text := w.request(line, body)
	require.Less(w.t, status, 300, "%s %s: %s", line, body, text)
	return text
}

// apply saves a team's tenant with the feed and further triggers.
func (w *world) apply(team testpg.Team, triggers ...string) string {
	w.t.Helper()
	var lines []byte
	for _, spec := range triggers {
		lines = fmt.Appendf(lines, "      - %s\n", spec)
	}
	body, err := json.Marshal(api.ApplyBody{
		File: fmt.Sprintf(tenantFile, team.ID, lines), Secrets: []api.ApplySecret{{Env: "SECRET", Text: "application-secret-0123456789abcdef"}},
	})
	require.NoError(w.t, err)
	return w.call("POST /v1/apply", string(body))
}

// provision creates a team and its tenant, imports it, and waits until its cards have arrived.
func (w *world) provision(cards int) testpg.Team {
	w.t.Helper()
	team := testpg.NewTeam(w.app, cards)
	w.apply(team)
	w.app.Do("select triggerd.import($1)", team.ID)
	w.awaitReader(team)
	return team
}

// awaitReader waits until PostgreSQL has nothing pending for a team.
func (w *world) awaitReader(team testpg.Team) {
	w.t.Helper()
	wait.Until(w.t, "the reader", func() bool { return !testpg.Value[bool](w.app, "select is_pending from triggerd.pending($1)", team.ID) })
}

// move lets a person move a card.
func (w *world) move(team testpg.Team, key, list string) {
	w.t.Helper()
	w.app.As(team.People[0], func() { w.app.Do("update task set list_id = $2, updated_at = $3 where id = $1", key, list, time.Now()) })
}

// write runs statements in a transaction of an actor, who may be empty.
func (w *world) write(actor, sql string, args ...any) {
	w.t.Helper()
	w.app.As(actor, func() { w.app.Do(sql, args...) })
}

// comment lets a person comment on a card.
func (w *world) comment(team testpg.Team, key string) {
	w.t.Helper()
	w.app.Do("insert into comment (task_id, author_id, body) values ($1, $2, 'Still on it.')", key, team.People[0])
}

// card returns triggerd's copy of a card, or an empty card.
func (w *world) card(team testpg.Team, key string) *tracker.Card {
	w.t.Helper()
	cards, err := w.store.CardsGet(w.t.Context(), team.ID, []string{tracker.KeyedCardID(key)})
	require.NoError(w.t, err)
	if len(cards) == 0 || cards[0].Deleted {
		return &tracker.Card{}
	}
	return cards[0]
}

func (w *world) awaitColumn(team testpg.Team, key, list string) {
	w.t.Helper()
	wait.Until(w.t, "the column of triggerd's card "+key, func() bool { return w.card(team, key).ColumnID == list })
}

// problems returns those with PostgreSQL that a status lists. path is that of the tenant, or "/v1".
func (w *world) problems(path string) (found []ops.Trouble) {
	w.t.Helper()
	return slices.DeleteFunc(w.status(path).Troubles, func(t ops.Trouble) bool { return !strings.HasPrefix(string(t.Kind), "postgres_") })
}

func (w *world) status(path string) (report ops.HealthReport) {
	w.t.Helper()
	require.NoError(w.t, json.Unmarshal([]byte(w.call("GET "+path+"/status", "")), &report))
	return report
}

// awaitProblem waits until the fleet's status has a problem of a kind, and returns it.
func (w *world) awaitProblem(kind ops.TroubleKind) (found ops.Trouble) {
	w.t.Helper()
	wait.Until(w.t, "the problem "+string(kind), func() bool {
		problems := w.problems("/v1")
		i := slices.IndexFunc(problems, func(t ops.Trouble) bool { return t.Kind == kind })
		if i >= 0 {
			found = problems[i]
		}
		return i >= 0
	})
	return found
}

func (w *world) awaitNoProblem() {
	w.t.Helper()
	wait.Until(w.t, "the end of all problems", func() bool { return len(w.problems("/v1")) == 0 })
}

// cutReader ends and refuses the connections of triggerd's role. The application keeps its own.
func (w *world) cutReader() (restore func()) {
	w.t.Helper()
	w.app.Do("revoke connect on database " + w.db.Name + " from public; grant connect on database " + w.db.Name + " to " + testpg.App)
	w.db.Connect(w.t, testpg.Admin).Do("select pg_terminate_backend(pid, 60000) from pg_stat_activity where datname = $1 and usename = $2", w.db.Name, testpg.Reader)
	return func() { w.app.Do("grant connect on database " + w.db.Name + " to public") }
}

// leaseTo gives the reader's lease to a replica that reads nothing.
func (w *world) leaseTo(name string, lasts time.Duration) {
	w.t.Helper()
	receipt, err := w.store.Receipts().Get(w.t.Context(), "", pgoutbox.LeaseID)
	require.NoError(w.t, err)
	receipt.Revision++
	receipt.PostgresLease = &pgoutbox.Lease{By: name, Until: time.Now().Add(lasts)}
	require.NoError(w.t, w.store.Receipts().Save(w.t.Context(), receipt))
}

// restorePostgres replaces the application's database with a dump. No replica may be running.
func (w *world) restorePostgres(dump string) {
	w.t.Helper()
	db := w.db.Server.New(w.t)
	db.Load(w.t, dump)
	w.app = db.Connect(w.t, testpg.Owner)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.db = db
}

// failOver replaces PostgreSQL's server with a copy, at the same address. Replicas may be running.
func (w *world) failOver(to testpg.Copy) {
	w.t.Helper()
	w.db.Server.FailOver(w.t, to)
	w.app = w.db.Connect(w.t, testpg.Owner)
}

// spy counts the calls of a replica, and can hold back or fail some.
type spy struct {
	pgoutbox.Database
	// queries counts the statements of an idle reader, and imports the cards that timers have asked for.
	collects, queries, imports atomic.Int64
	// holds leaves all notes alone. losesDone fails that many deletions of applied changes.
	holds     atomic.Bool
	losesDone atomic.Int64
	// holdsComparison puts off the comparison of the copies that follows a restart of PostgreSQL.
	holdsComparison atomic.Bool
	// beforeDone, if set, runs before each deletion.
	beforeDone atomic.Pointer[func()]
	// isDead ends the replica's tickets and results, as a kill does.
	isDead atomic.Bool
	// setupLasts is the virtual time of each round of provisioning.
	setupLasts atomic.Int64
	// largestRead is in bytes.
	largestRead atomic.Int64
}

func (s *spy) Collect(ctx context.Context, skip []string) (pgoutbox.Collected, error) {
	s.collects.Add(1)
	s.queries.Add(1)
	if s.holds.Load() {
		return pgoutbox.Collected{}, nil
	}
	return s.Database.Collect(ctx, skip)
}

func (s *spy) Read(ctx context.Context, maxRows, maxBytes int, skip []string) ([]pgoutbox.Row, error) {
	s.queries.Add(1)
	rows, err := s.Database.Read(ctx, maxRows, maxBytes, skip)
	var size int64
	for _, row := range rows {
		size += int64(len(row.Change))
	}
	s.largestRead.Store(max(size, s.largestRead.Load()))
	return rows, err
}

func (s *spy) Done(ctx context.Context, ids []int64) error {
	if before := s.beforeDone.Load(); before != nil {
		(*before)()
	}
	if s.losesDone.Load() > 0 {
		s.losesDone.Add(-1)
		return &pgoutbox.Error{Cause: "the connection was lost", Next: "Wait."}
	}
	return s.Database.Done(ctx, ids)
}

func (s *spy) Survey(ctx context.Context, stuckPerTenant int) (pgoutbox.Survey, error) {
	s.queries.Add(3) // with ImportedTenants
	return s.Database.Survey(ctx, stuckPerTenant)
}

func (s *spy) Setup(ctx context.Context, publicURL string, maxRequests int) (pgoutbox.Setup, error) {
	s.queries.Add(1)
	time.Sleep(time.Duration(s.setupLasts.Load()))
	return s.Database.Setup(ctx, publicURL, maxRequests)
}

func (s *spy) Unverified(ctx context.Context, maxRows int) ([]pgoutbox.Unverified, error) {
	if s.holdsComparison.Load() {
		return nil, nil
	}
	return s.Database.Unverified(ctx, maxRows)
}

func (s *spy) ImportCards(ctx context.Context, tenantID string, keys []string) error {
	s.imports.Add(int64(len(keys)))
	return s.Database.ImportCards(ctx, tenantID, keys)
}

// lockedText collects the replicas' logs.
type lockedText struct {
	mu   sync.Mutex
	text strings.Builder
}

func (l *lockedText) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(p)
}

func (l *lockedText) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}
