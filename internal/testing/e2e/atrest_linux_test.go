package e2e_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/triggerd/triggerd/internal/store/seal"
	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const atRestConfig = `tenants:
  - id: acme
    boards: [{name: work, columns: [{id: todo}, {id: ready}, {id: queued}]}]
    bots: [{name: bot, url: %q, secret: {env: SECRET}}, {name: runner, kind: pull}]
    subscriptions:
      - {name: move, bot: bot, max_per_minute: 0, max_per_card: 0, on: {board: work, kinds: [card.moved]}}
      - {name: queue, bot: runner, on: {board: work, kinds: [card.created]}, if: {columns: [queued]}}
`

// BenchmarkAtRest measures on MongoDB what idleness costs, and what merely exists. Run it with -benchtime 1x.
// TRIGGERD_TEST_RELEASED names another build, which is measured in turns with this one.
func BenchmarkAtRest(b *testing.B) {
	binaries := []string{chaos.Binary}
	if released := os.Getenv("TRIGGERD_TEST_RELEASED"); released != "" {
		binaries = append(binaries, released)
	}
	b.Run("idle", func(b *testing.B) { measureIdle(b, binaries) })
	b.Run("view", func(b *testing.B) { measureView(b, binaries) })
	b.Run("triggers", func(b *testing.B) { measureTriggers(b, binaries) })
}

func measureIdle(b *testing.B, binaries []string) {
	b.Helper()
	const minutes = 2
	var servers []*profiledServer
	for _, binary := range binaries {
		for _, waiting := range []int{0, 50, 5000} {
			s := startProfiled(b, binary, 0)
			s.name += fmt.Sprintf(", %d launches waiting", waiting)
			s.queue("acme", waiting)
			servers = append(servers, s)
		}
	}
	time.Sleep(30 * time.Second) // the first round of each loop
	for _, s := range servers {
		s.beginProfile()
	}
	time.Sleep(minutes * time.Minute)
	for _, s := range servers {
		cost := s.endProfile()
		fmt.Fprintf(os.Stdout, "%s: %.0f commands an hour, %.0f rows fetched a minute\n",
			s.name, float64(cost.commands)/cost.took.Hours(), float64(cost.rows)/cost.took.Minutes())
	}
}

func measureView(b *testing.B, binaries []string) {
	b.Helper()
	for _, binary := range binaries {
		s := startProfiled(b, binary, 0)
		card, err := tracker.CardGet(b.Context(), s.store, "acme", strings.TrimPrefix(s.create("todo"), "cards/"))
		require.NoError(b, err)
		others := make([]bson.M, 20_000)
		for i := range others {
			id := strconv.Itoa(i)
			others[i] = bson.M{"_id": "acme/" + id, "tenant_id": "acme", "id": id, "rev": 1, "board_id": card.BoardID, "column_id": "todo"}
		}
		_, err = s.store.Database().Collection("cards").InsertMany(b.Context(), others)
		require.NoError(b, err)
		s.beginProfile()
		s.call("boards/work/view?cards="+card.ID, "")
		fmt.Fprintf(os.Stdout, "%s: %d documents fetched for one card's view\n", s.name, s.endProfile().documents)
	}
}

func measureTriggers(b *testing.B, binaries []string) {
	b.Helper()
	const moves = 200
	var servers []*profiledServer
	for _, binary := range binaries {
		servers = append(servers, startProfiled(b, binary, 0), startProfiled(b, binary, 998)) // a tenant may have 1,000
	}
	costs := make([][]float64, len(servers))
	for _, s := range servers {
		s.cards = []string{s.create("todo")}
		s.owed.Store(0)
	}
	for move := range moves {
		for i, s := range servers {
			before := s.cpu()
			s.owed.Add(1)
			s.call(s.cards[0]+"/move", fmt.Sprintf(`{"column":%q}`, []string{"ready", "todo"}[move%2]))
			s.awaitLaunches()
			time.Sleep(30 * time.Millisecond) // for the settle
			costs[i] = append(costs[i], s.cpu()-before)
		}
	}
	median := func(i int) float64 { return slices.Sorted(slices.Values(costs[i]))[moves/2] }
	for i := 0; i < len(servers); i += 2 {
		few, many := median(i), median(i+1)
		fmt.Fprintf(os.Stdout, "%s: a lone move takes %.2f ms, and %.2f ms among 1,000 triggers: %.2f\n", servers[i].name, few, many, many/few)
	}
}

// profiledServer is a server on a database of its own, whose profiler counts the server's commands.
type profiledServer struct {
	grownServer
	name  string
	store *boardmongo.Store
	began time.Time
}

func startProfiled(b *testing.B, binary string, otherTriggers int) *profiledServer {
	b.Helper()
	return startProfiledWith(b, binary, func(botURL string) [][]byte {
		config := fmt.Appendf(nil, atRestConfig, botURL)
		for i := range otherTriggers {
			config = fmt.Appendf(config, "      - {name: other-%d, bot: bot, on: {board: work, kinds: [card.moved]}, if: {labels_all: [label-%[1]d]}}\n", i)
		}
		return [][]byte{config}
	})
}

// startProfiledWith applies some files, and then starts the server.
func startProfiledWith(b *testing.B, binary string, files func(botURL string) [][]byte) *profiledServer {
	b.Helper()
	s := &profiledServer{grownServer: grownServer{b: b, dir: b.TempDir(), binary: binary}, name: filepath.Base(binary), store: testdb.Store(b)}
	s.env = []string{"TRIGGERD_MONGO_URI=" + testdb.URI(b), "TRIGGERD_DATABASE=" + s.store.Database().Name(), "TRIGGERD_SEAL_KEY=" + seal.NewKey()}
	create := exec.CommandContext(b.Context(), binary, "tokens", "create", "bench", "--role", "admin")
	create.Env = s.env
	token, err := create.Output()
	require.NoError(b, err)
	s.token = strings.TrimSpace(string(token))
	bot := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { s.launched.Add(1) }))
	b.Cleanup(bot.Close)
	for _, file := range files(bot.URL) {
		path := filepath.Join(s.dir, "triggers.yaml")
		require.NoError(b, os.WriteFile(path, file, 0o600))
		apply := exec.CommandContext(b.Context(), binary, "apply", path)
		apply.Env = slices.Concat(s.env, []string{"SECRET=" + strings.Repeat("s", 32)})
		out, err := apply.CombinedOutput()
		require.NoError(b, err, string(out))
	}
	b.Cleanup(s.stop)
	s.start()
	return s
}

// queue lets launches wait for the pull bot. They are copies of a real one.
func (s *profiledServer) queue(tenant string, launches int) {
	if launches == 0 {
		return
	}
	ctx := s.b.Context()
	_, err := s.send("/v1/tenants/"+tenant+"/cards", `{"board":"work","column":"queued","title":"A card"}`)
	require.NoError(s.b, err)
	var pending []trigger.Effect
	wait.Until(s.b, "the first launch", func() bool {
		pending, err = s.store.EffectList(ctx, trigger.EffectQuery{TenantID: tenant, EffectFilter: trigger.EffectFilter{State: trigger.StatePending}, Limit: 1})
		require.NoError(s.b, err)
		return len(pending) > 0
	})
	copies := slices.Repeat(pending, launches-1)
	for i := range copies {
		copies[i].ID += strconv.Itoa(i)
	}
	for some := range slices.Chunk(copies, 500) {
		_, err := s.store.EffectMaterialize(ctx, tenant, some)
		require.NoError(s.b, err)
	}
}

func (s *profiledServer) beginProfile() {
	db := s.store.Database()
	require.NoError(s.b, db.CreateCollection(s.b.Context(), "system.profile", options.CreateCollection().SetCapped(true).SetSizeInBytes(64<<20)))
	require.NoError(s.b, db.RunCommand(s.b.Context(), bson.D{{Key: "profile", Value: 2}}).Err())
	s.began = time.Now()
}

// profiledCost counts commands, the documents that they have fetched, and the rows among those documents.
type profiledCost struct {
	commands, documents, rows int
	took                      time.Duration
}

func (s *profiledServer) endProfile() profiledCost {
	ctx, db := s.b.Context(), s.store.Database()
	require.NoError(s.b, db.RunCommand(ctx, bson.D{{Key: "profile", Value: 0}}).Err())
	cost := profiledCost{took: time.Since(s.began)}
	var entries []struct {
		Namespace string `bson:"ns"`
		Documents int    `bson:"docsExamined"`
	}
	cursor, err := db.Collection("system.profile").Find(ctx, bson.D{})
	require.NoError(s.b, err)
	require.NoError(s.b, cursor.All(ctx, &entries))
	require.NoError(s.b, db.Collection("system.profile").Drop(ctx))
	for _, entry := range entries {
		cost.commands++
		cost.documents += entry.Documents
		if strings.HasSuffix(entry.Namespace, ".trigger_effects") {
			cost.rows += entry.Documents
		}
	}
	return cost
}
