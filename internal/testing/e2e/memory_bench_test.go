package e2e_test

import (
	"cmp"
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

const (
	memoryLimitMiB = 256
	// memorySoftLimit is 90% of that, as docs/ops/scaling.md advises.
	memorySoftLimit = "GOMEMLIMIT=230MiB"
	quietDelayMax   = 5 * time.Second
	quietEvery      = 500 * time.Millisecond
	sceneTimeout    = 20 * time.Minute

	memoryConfig = `tenants:
  - id: quiet
    boards: [{name: work, columns: [{id: todo}]}]
    bots: [{name: bot, url: %q, secret: {env: SECRET}}]
    triggers: [{name: new, bot: bot, max_per_minute: 0, on: {board: work, kinds: [card.created]}}]
  - id: acme
    boards: [{name: work, columns: [{id: todo}, {id: ready}]}]
    triggers: [%s]
`
)

// BenchmarkMemory plays inputs that could exhaust a replica's memory (docs/dev/benchmarks.md#memory). Run it with
// -benchtime 1x. MOVES is the number of waiting moves.
func BenchmarkMemory(b *testing.B) {
	moves, err := strconv.Atoi(cmp.Or(os.Getenv("MOVES"), "500"))
	require.NoError(b, err, "MOVES")
	scene := func(name string, triggers []string, play func(*memoryScene)) {
		b.Run(name, func(b *testing.B) {
			s := newMemoryScene(b, triggers)
			defer s.report(name)
			play(s)
		})
	}
	scene("rows", commentRules(1000, 100), func(s *memoryScene) {
		first := s.seedMoves(moves)
		s.begin()
		s.watch(s.cursorReaches(first + moves - 1))
	})
	scene("restart", commentRules(1000, 100), func(s *memoryScene) {
		first := s.seedMoves(moves)
		s.begin()
		s.watch(s.cursorReaches(first + moves/5))
		s.kill()
		s.start()
		s.watch(s.cursorReaches(first + moves - 1))
	})
	const timer = "{name: timer, on: {board: work, to: ready}, for: 3d, do: {add_labels: [late]}}"
	scene("review", append(commentRules(300, 1), timer), func(s *memoryScene) {
		last := s.seedMoves(moves) + moves - 1
		s.begin()
		s.watch(s.cursorPasses(last))
		s.stop()
		last = s.seedChanges(moves, moveTo("todo"))
		s.start()
		s.watch(s.cursorPasses(last))
	})
	scene("outbox-one", nil, func(s *memoryScene) { s.playOutbox(1, 25, 5e6) })
	scene("outbox-many", nil, func(s *memoryScene) { s.playOutbox(14, 24, 1e6) })
	scene("api-wrong", nil, func(s *memoryScene) {
		s.playRequests(2, "["+strings.Repeat(`{"a":1},`, 1e6)+"1]", `"body.create.body"`)
	})
	scene("api-valid", nil, func(s *memoryScene) { s.playRequests(6, strconv.Quote(strings.Repeat("x", 8e6)), "") })
}

// memoryScene is a replica whose tenant acme has the load, and whose tenant quiet only launches.
type memoryScene struct {
	*profiledServer
	peakMiB    float64
	worstDelay time.Duration
}

// commentRules returns triggers that comment on a move.
func commentRules(triggers, perMinute int) []string {
	rules := make([]string, triggers)
	for i := range rules {
		rules[i] = fmt.Sprintf("{name: rule-%d, on: {board: work, to: ready}, max_per_minute: %d, do: {comment: Please review}}", i, perMinute)
	}
	return rules
}

// newMemoryScene returns a scene whose replica is stopped, and whose tenant acme has the rules.
func newMemoryScene(b *testing.B, rules []string) *memoryScene {
	b.Helper()
	s := startProfiledWith(b, chaos.Binary, func(botURL string) [][]byte {
		return [][]byte{fmt.Appendf(nil, memoryConfig, botURL, strings.Join(rules, ", "))}
	})
	s.stop()
	s.env = append(s.env, memorySoftLimit)
	return &memoryScene{profiledServer: s}
}

func (s *memoryScene) begin() {
	s.began = time.Now()
	s.start()
}

func (s *memoryScene) kill() {
	_ = s.cmd.Process.Kill()
	_ = s.cmd.Wait()
}

type cardEdit = func(*tracker.Card) (*tracker.Card, *tracker.BoardEvent, error)

func moveTo(column string) cardEdit {
	return func(card *tracker.Card) (*tracker.Card, *tracker.BoardEvent, error) {
		event, err := tracker.Edit{Column: column}.Apply(card)
		return card, event, err
	}
}

// seedMoves logs some moves of different cards, and returns the seq of the first.
func (s *memoryScene) seedMoves(moves int) (first int) {
	work, err := s.store.Boards().Get(s.b.Context(), "acme", "work")
	require.NoError(s.b, err)
	s.seedChanges(moves, func(*tracker.Card) (*tracker.Card, *tracker.BoardEvent, error) {
		return &tracker.Card{BoardID: work.ID, ColumnID: "todo", Title: "A card"}, &tracker.BoardEvent{Kind: tracker.KindCreated, ToColumn: "todo"}, nil
	})
	return s.seedChanges(moves, moveTo("ready")) - moves + 1
}

// seedChanges logs a change of each of the first cards, and returns the seq of the last.
func (s *memoryScene) seedChanges(cards int, change cardEdit) (last int) {
	ctx := s.b.Context()
	board := engine.New(engine.Params{Store: s.store, Logger: zerolog.Nop()}).Board
	ids := make([]string, cards)
	for i := range ids {
		ids[i] = fmt.Sprint("c", i)
		_, err := board.Change(ctx, "acme", ids[i], func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
			next, event, err := change(card)
			if err == nil {
				event.Actor = tracker.Actor{Kind: tracker.ActorHuman, ID: "u1"}
			}
			return next, event, err
		})
		require.NoError(s.b, err)
	}
	_, err := board.Relay.CardMany(ctx, "acme", ids)
	require.NoError(s.b, err)
	head, err := s.store.HeadGet(ctx, "acme")
	require.NoError(s.b, err)
	return int(head.Seq)
}

// cursorPasses returns the test that the tail has passed an event.
func (s *memoryScene) cursorPasses(seq int) func() bool {
	return func() bool {
		head, err := s.store.HeadGet(s.b.Context(), "acme")
		require.NoError(s.b, err)
		return head.Cursor >= int64(seq)
	}
}

// cursorReaches returns the test that the tail has passed an event, and has written its rows.
func (s *memoryScene) cursorReaches(seq int) func() bool {
	return func() bool {
		if !s.cursorPasses(seq)() {
			return false
		}
		rows, err := s.store.Database().Collection("trigger_effects").CountDocuments(s.b.Context(),
			bson.M{"_id": bson.M{"$regex": fmt.Sprintf("^acme/%012d", seq)}})
		require.NoError(s.b, err)
		require.GreaterOrEqual(s.b, rows, int64(1000), "the rows of event %d", seq)
		return true
	}
}

// playOutbox lets some edits of each card wait in card_outbox, and watches until all are applied.
func (s *memoryScene) playOutbox(cards, edits, bodyBytes int) {
	ctx := s.b.Context()
	outbox := s.store.Database().Collection("card_outbox")
	picture := strings.Repeat("x", bodyBytes)
	for card := range cards {
		for version := 1; version <= 1+edits; version++ {
			change := bson.M{"tenant_id": "acme", "key": card, "version": version}
			if version == 1 {
				change["create"] = bson.M{"board": "work", "column": "todo"}
			} else {
				change["body"] = strconv.Itoa(version) + picture
			}
			_, err := outbox.InsertOne(ctx, change)
			require.NoError(s.b, err)
		}
	}
	s.begin()
	s.watch(func() bool {
		applied, err := s.store.Database().Collection("cards").CountDocuments(ctx, bson.M{"tenant_id": "acme", "version": 1 + edits})
		require.NoError(s.b, err)
		return applied == int64(cards)
	})
}

// playRequests creates cards with a body, all at once. rejected is the field that each response must name, or empty.
func (s *memoryScene) playRequests(requests int, body, rejected string) {
	s.begin()
	var left atomic.Int64
	left.Store(int64(requests))
	errs := make(chan error, requests)
	for i := range requests {
		go func() {
			_, err := s.send("/v1/tenants/acme/card-changes", fmt.Sprintf(`{"key":%d,"version":1,"create":{"board":"work","column":"todo","body":%s}}`, i, body))
			errs <- err
			left.Add(-1)
		}()
	}
	s.watch(func() bool { return left.Load() == 0 })
	for range requests {
		switch err := <-errs; {
		case rejected != "":
			require.ErrorContains(s.b, err, rejected)
		case err != nil:
			require.ErrorContains(s.b, err, `"overloaded"`)
		}
	}
}

// watch measures the quiet tenant's launches until the load is done.
func (s *memoryScene) watch(done func() bool) {
	for {
		sent := time.Now()
		before := s.launched.Load()
		response := make(chan error, 1)
		go func() {
			_, err := s.send("/v1/tenants/quiet/cards", `{"board":"work","column":"todo","title":"A card"}`)
			response <- err
		}()
		s.await(func() bool {
			s.worstDelay = max(s.worstDelay, time.Since(sent))
			return s.launched.Load() > before || time.Since(sent) > time.Minute
		})
		s.await(func() bool { return len(response) > 0 && time.Since(sent) >= quietEvery })
		require.NoError(s.b, <-response)
		if done() {
			s.await(func() bool { return true })
			return
		}
	}
}

// await fails the scene as soon as the replica exceeds the limit, where a container would kill the replica.
func (s *memoryScene) await(done func() bool) {
	for {
		s.peakMiB = max(s.peakMiB, s.memory("VmHWM"))
		require.LessOrEqual(s.b, s.peakMiB, float64(memoryLimitMiB), "the replica's memory in MiB")
		require.Less(s.b, time.Since(s.began), sceneTimeout, "the scene's duration")
		if done() {
			return
		}
		time.Sleep(20 * time.Millisecond)
	}
}

func (s *memoryScene) report(name string) {
	s.kill()
	result := "complete"
	if s.b.Failed() {
		result = "stopped"
	}
	fmt.Fprintf(os.Stdout, "%-12s %-8s after %6.1f s; peak %4.0f MiB; another tenant's worst delay %5.2f s\n",
		name, result, time.Since(s.began).Seconds(), s.peakMiB, s.worstDelay.Seconds())
	assert.LessOrEqual(s.b, s.worstDelay, quietDelayMax, "another tenant's worst delay")
}
