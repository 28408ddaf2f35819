package e2e_test

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const growthConfig = `tenants:
  - id: acme
    boards: [{name: work, columns: [{id: todo}, {id: done, terminal: true}]}]
    bots: [{name: bot, url: %q, secret: {env: SECRET}}]
    subscriptions:
      - {name: new, bot: bot, max_per_minute: 0, on: {board: work, kinds: [card.created]}}
      - {name: once, bot: bot, max_per_minute: 0, on: {board: work, kinds: [card.labeled]}, if: {labels_all: [go]}, consume: [go]}
`

// grownServer is a server with its bot. It uses the embedded store, unless env names a database.
type grownServer struct {
	b               *testing.B
	dir, url, token string
	binary          string
	env             []string
	cmd             *exec.Cmd
	cards           []string
	used            int // cards that a call has picked
	launched, owed  atomic.Int64
}

// BenchmarkEmbeddedGrowth compares the server's CPU time for each call on files with 2,000 and 20,000
// cards, and reports its memory. Each card has 1 KB of text, two events and a launch, and all are in one
// column. Run it with -benchtime 1x. TRIGGERD_BINARY measures another build.
func BenchmarkEmbeddedGrowth(b *testing.B) {
	servers := []*grownServer{grow(b, 2000), grow(b, 20_000)}
	row := func(name, unit string, value func(i int) float64) {
		small, large := value(0), value(1)
		fmt.Fprintf(os.Stdout, "%-28s %9.2f %9.2f %-4s %5.2f\n", name, small, large, unit, large/small)
	}
	memory := func(when string) {
		row("memory "+when, "MiB", func(i int) float64 { return servers[i].memory("RssAnon") })
		row("  with the mapped files", "MiB", func(i int) float64 { return servers[i].memory("VmRSS") })
	}
	fmt.Fprintf(os.Stdout, "\n%-28s %9d %9d %10s\n", "cards", len(servers[0].cards), len(servers[1].cards), "ratio")
	row("start", "ms", func(i int) float64 { return servers[i].cpu() })
	memory("after the start")
	idle := []float64{servers[0].cpu(), servers[1].cpu()}
	time.Sleep(15 * time.Second) // a round of each loop but the janitor
	row("idle, per second", "ms", func(i int) float64 { return (servers[i].cpu() - idle[i]) / 15 })

	type call struct {
		name string
		do   func(*grownServer)
	}
	calls := []call{
		{"create and launch", func(s *grownServer) { s.create("todo") }},
		{"set a label", func(s *grownServer) { s.call(s.pick()+"/labels", `{"add":["bug"]}`) }},
		{"move to the long column", func(s *grownServer) {
			card := s.pick()
			s.call(card+"/move", `{"column":"todo"}`)
			s.call(card+"/move", `{"column":"done"}`)
		}},
		{"one-shot label", func(s *grownServer) {
			s.owed.Add(1)
			s.call(s.pick()+"/labels", `{"add":["go"]}`)
		}},
		{"a card's timeline", func(s *grownServer) { s.call(s.pick()+"/timeline", "") }},
	}
	for _, path := range []string{
		"cards", "launches", "effects?state=failed", "events", "audit", "boards/work/view", "status", "stats/subscriptions", "effects/causes/count", "overview", "bots/bot/health",
	} {
		calls = append(calls, call{"GET " + path, func(s *grownServer) { s.call(path, "") }})
	}
	const rounds, perRound = 5, 10
	for _, c := range calls {
		costs := make([][]float64, len(servers))
		for range rounds {
			for i, s := range servers {
				before := s.cpu()
				for range perRound {
					c.do(s)
					s.awaitLaunches()
				}
				costs[i] = append(costs[i], (s.cpu()-before)/perRound)
			}
		}
		row(c.name, "ms", func(i int) float64 { return slices.Sorted(slices.Values(costs[i]))[rounds/2] })
	}
	memory("after the calls")
	row("  at its peak", "MiB", func(i int) float64 { return servers[i].memory("VmHWM") })
}

// grow starts a server on a file with a number of cards.
func grow(b *testing.B, cards int) *grownServer {
	b.Helper()
	s := &grownServer{b: b, dir: b.TempDir(), cards: make([]string, cards)}
	bot := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { s.launched.Add(1) }))
	b.Cleanup(bot.Close)
	b.Cleanup(s.stop)
	require.NoError(b, os.WriteFile(filepath.Join(s.dir, "triggers.yaml"), fmt.Appendf(nil, growthConfig, bot.URL), 0o600))
	s.start("--apply", "triggers.yaml")
	s.cards[0] = s.create("done")
	s.call(s.cards[0]+"/labels", `{"add":["old"]}`)
	s.awaitLaunches()
	s.stop()
	s.copyCard()
	s.start()
	return s
}

// copyCard fills the file with copies of its first card, and of that card's events, launch and audit entries.
func (s *grownServer) copyCard() {
	ctx := s.b.Context()
	store, err := boardmem.Open(filepath.Join(s.dir, "triggerd.db"))
	require.NoError(s.b, err)
	card, err := tracker.CardGet(ctx, store, "acme", strings.TrimPrefix(s.cards[0], "cards/"))
	require.NoError(s.b, err)
	events, err := store.EventList(ctx, "acme", 0, 2)
	require.NoError(s.b, err)
	sub, err := store.Subscriptions().Get(ctx, "acme", "new")
	require.NoError(s.b, err)
	row, err := store.EffectGet(ctx, "acme", trigger.EffectID(events[0].ID(), sub.ID))
	require.NoError(s.b, err)
	require.Equal(s.b, trigger.StateDone, row.State)
	audit, err := store.Audit().Page(ctx, "acme", "", 2)
	require.NoError(s.b, err)
	positions, ok := tracker.PositionsBetween(card.Position, "", len(s.cards))
	require.True(s.b, ok)
	var g errgroup.Group
	g.SetLimit(500)
	for i := 1; i < len(s.cards); i++ {
		g.Go(func() error {
			card, events, row := *card, slices.Clone(events), *row
			card.ID = uuid.NewString()
			card.Number = int64(i + 1)
			card.Position = positions[i]
			s.cards[i] = "cards/" + card.ID
			errs := store.CardsWrite(ctx, tracker.CardWrite{Next: &card})
			for j := range events {
				events[j].Seq += int64(2 * i)
				events[j].EID = "board:" + uuid.NewString()
				events[j].CardID = card.ID
			}
			row.ID = trigger.EffectID(events[0].ID(), row.SubscriptionID)
			row.Event = events[0]
			row.EventSeq = events[0].Seq
			row.CardID = card.ID
			_, err := store.EffectMaterialize(ctx, "acme", []trigger.Effect{row})
			errs = append(errs, err, store.EventInsertMany(ctx, "acme", events))
			for _, entry := range audit {
				entry.ID = trigger.AuditID(store.Now())
				entry.Revision = 1
				errs = append(errs, store.Audit().Save(ctx, &entry))
			}
			return errors.Join(errs...)
		})
	}
	require.NoError(s.b, g.Wait())
	lifted, err := store.HeadLift(ctx, "acme")
	require.NoError(s.b, err)
	head, err := store.HeadGet(ctx, "acme")
	require.NoError(s.b, err)
	_, err = store.HeadUpdate(ctx, head, &trigger.Head{Cursor: lifted.To}, 0)
	require.NoError(s.b, errors.Join(err, store.Close()))
}

func (s *grownServer) start(args ...string) {
	log, err := os.Create(filepath.Join(s.dir, "log"))
	require.NoError(s.b, err)
	defer func() { _ = log.Close() }()
	free := httptest.NewServer(nil)
	free.Close()
	s.url = free.URL
	args = append([]string{"serve", "--listen", free.Listener.Addr().String(), "--bot-networks", "127.0.0.1/32"}, args...)
	s.cmd = exec.CommandContext(s.b.Context(), cmp.Or(s.binary, os.Getenv("TRIGGERD_BINARY"), chaos.Binary), args...)
	s.cmd.Dir = s.dir
	s.cmd.Env = append([]string{"HOME=" + s.dir, "SECRET=" + strings.Repeat("s", 32)}, s.env...)
	s.cmd.Stdout, s.cmd.Stderr = log, log
	require.NoError(s.b, s.cmd.Start())
	require.Eventually(s.b, func() bool {
		printed, _ := os.ReadFile(log.Name())
		s.token = cmp.Or(s.token, string(regexp.MustCompile(`trg_[\w-]{20,}`).Find(printed)))
		_, err := s.send("/readyz", "")
		return err == nil && s.token != ""
	}, time.Minute, 10*time.Millisecond)
}

func (s *grownServer) stop() {
	http.DefaultClient.CloseIdleConnections()
	_ = s.cmd.Process.Signal(syscall.SIGTERM)
	_ = s.cmd.Wait()
}

// send sends a POST request, or a GET request if there is no body.
func (s *grownServer) send(path, body string) ([]byte, error) {
	method := http.MethodPost
	if body == "" {
		method = http.MethodGet
	}
	req, err := http.NewRequestWithContext(s.b.Context(), method, s.url+path, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	req.Header.Set("Authorization", "Bearer "+s.token)
	req.Header.Set("Content-Type", "application/json")
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return nil, err
	}
	defer func() { _ = resp.Body.Close() }()
	out, err := io.ReadAll(resp.Body)
	if err == nil && resp.StatusCode >= http.StatusMultipleChoices {
		err = fmt.Errorf("%s: %s: %s", path, resp.Status, out)
	}
	return out, err
}

func (s *grownServer) call(path, body string) []byte {
	out, err := s.send("/v1/tenants/acme/"+path, body)
	require.NoError(s.b, err)
	return out
}

// create creates a card, and returns its path.
func (s *grownServer) create(column string) string {
	s.owed.Add(1)
	var card struct{ ID string }
	body := fmt.Sprintf(`{"board":"work","column":%q,"title":"A card","body":%q}`, column, strings.Repeat("Some text.", 100))
	require.NoError(s.b, json.Unmarshal(s.call("cards", body), &card))
	return "cards/" + card.ID
}

// pick returns the path of a card that no call has used yet. The picks are spread over the file.
func (s *grownServer) pick() string {
	s.used++
	return s.cards[s.used*7919%len(s.cards)]
}

func (s *grownServer) awaitLaunches() {
	require.Eventually(s.b, func() bool { return s.launched.Load() >= s.owed.Load() }, 2*time.Minute, time.Millisecond)
}

// cpu returns the server's CPU time in milliseconds.
func (s *grownServer) cpu() (ms float64) {
	threads, err := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/schedstat", s.cmd.Process.Pid))
	require.NoError(s.b, err)
	for _, thread := range threads {
		ms += s.number(thread, `^(\d+)`) / 1e6
	}
	return ms
}

// memory returns a field of the server's status in MiB.
func (s *grownServer) memory(field string) float64 {
	return s.number(fmt.Sprintf("/proc/%d/status", s.cmd.Process.Pid), field+`:\s+(\d+)`) / 1024
}

func (s *grownServer) number(file, pattern string) float64 {
	text, err := os.ReadFile(file)
	require.NoError(s.b, err)
	n, err := strconv.ParseFloat(string(regexp.MustCompile(pattern).FindSubmatch(text)[1]), 64)
	require.NoError(s.b, err)
	return n
}
