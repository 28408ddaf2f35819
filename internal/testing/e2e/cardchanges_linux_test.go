package e2e_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"
	"golang.org/x/sync/errgroup"

	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/wait"
)

const (
	changeTenants = 20
	changeCards   = 25 * changeTenants
	changeSenders = 2 * changeTenants
	// changeRounds is how often the measurement of a rate moves each card.
	changeRounds = 16

	changeTenant = `  - id: t%d
    boards: [{name: work, columns: [{id: c0}, {id: c1}]}]
    bots: [{name: app, url: %q, secret: {env: SECRET}}]
    triggers: [%s]
`
	launchOnMove = "{name: move, bot: app, max_per_minute: 0, max_per_card: 0, on: {kinds: [card.created, card.moved]}}"
	onlyFeed     = "{name: sync, feed: true, bot: app}"
	// echoRule returns a change's actor through the feed.
	echoRule = `{name: echo, on: {kinds: [card.moved]}, do: {comment: "${actor.login}"}, max_per_minute: 0}`
)

// BenchmarkCardChanges compares changes through card_outbox, with only the feed, and API moves with one launch each.
// Run it with -benchtime 1x. TRIGGERD_TEST_RELEASED names the build whose idle commands are compared.
func BenchmarkCardChanges(b *testing.B) {
	b.Run("load", func(b *testing.B) {
		byAPI := rateOfAPIMoves(b)
		byOutbox := rateOfOutboxMoves(b)
		fmt.Fprintf(os.Stdout, "API: %.0f moves a second; outbox: %.0f; ratio %.2f\n", byAPI, byOutbox, byOutbox/byAPI)
		measureResults(b, byAPI/4)
	})
	b.Run("idle", measureIdleFeeds)
}

// startAlikeTenants starts a server whose tenants have the same triggers. An empty appURL is that of a bot that counts.
func startAlikeTenants(b *testing.B, binary, triggers, appURL string) *profiledServer {
	b.Helper()
	return startProfiledWith(b, binary, func(counterURL string) [][]byte {
		file := []byte("tenants:\n")
		for i := range changeTenants {
			file = fmt.Appendf(file, changeTenant, i, cmp.Or(appURL, counterURL), triggers)
		}
		return [][]byte{file}
	})
}

// changeAll sends some versions of each card, and returns the rate up to the last launch.
func (s *profiledServer) changeAll(firstVersion, versions int, send func(card, version int) error) float64 {
	began := time.Now()
	s.owed.Add(int64(versions * changeCards))
	var senders errgroup.Group
	for sender := range changeSenders {
		senders.Go(func() error {
			for version := firstVersion; version < firstVersion+versions; version++ {
				for card := sender; card < changeCards; card += changeSenders {
					if err := send(card, version); err != nil {
						return err
					}
				}
			}
			return nil
		})
	}
	require.NoError(s.b, senders.Wait())
	s.awaitLaunches()
	return float64(versions*changeCards) / time.Since(began).Seconds()
}

func rateOfAPIMoves(b *testing.B) float64 {
	b.Helper()
	// By default, only two of the senders would keep their connections.
	http.DefaultClient.Transport = &http.Transport{MaxIdleConnsPerHost: changeSenders}
	defer func() { http.DefaultClient.Transport = nil }()
	s := startAlikeTenants(b, chaos.Binary, launchOnMove, "")
	defer s.stop()
	created := make([]struct{ ID string }, changeCards)
	path := func(card int) string { return fmt.Sprintf("/v1/tenants/t%d/cards", card%changeTenants) }
	s.changeAll(1, 1, func(card, _ int) error {
		response, err := s.send(path(card), `{"board":"work","column":"c1","title":"A card"}`)
		return cmp.Or(err, json.Unmarshal(response, &created[card]))
	})
	return s.changeAll(2, changeRounds, func(card, version int) error {
		_, err := s.send(path(card)+"/"+created[card].ID+"/move", fmt.Sprintf(`{"column":"c%d"}`, version%2))
		return err
	})
}

func rateOfOutboxMoves(b *testing.B) float64 {
	b.Helper()
	s := startAlikeTenants(b, chaos.Binary, onlyFeed, "")
	defer s.stop()
	s.changeAll(1, 1, s.insertChange)
	return s.changeAll(2, changeRounds, s.insertChange)
}

// insertChange creates or moves a card. The change's actor is the current time.
func (s *profiledServer) insertChange(card, version int) error {
	change := bson.M{"tenant_id": fmt.Sprint("t", card%changeTenants), "key": card, "version": version, "actor": strconv.FormatInt(time.Now().UnixMicro(), 10)}
	if version == 1 {
		change["create"] = bson.M{"board": "work", "column": "c1", "title": "A card"}
	} else {
		change["move"] = fmt.Sprint("c", version%2)
	}
	_, err := s.store.Database().Collection("card_outbox").InsertOne(s.b.Context(), change)
	return err
}

// measureResults sends changes at a fixed rate. Each fires a rule, whose result returns through the feed.
func measureResults(b *testing.B, perSecond float64) {
	b.Helper()
	const seconds = 15
	changes := int(perSecond * seconds)
	results := make(chan time.Duration, 2*changes) // a launch may repeat
	var s *profiledServer
	application := httptest.NewUnstartedServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var launch struct {
			Comment *struct {
				SentAt int64 `json:"text,string"`
			}
		}
		if json.NewDecoder(r.Body).Decode(&launch) == nil && launch.Comment != nil {
			results <- time.Since(time.UnixMicro(launch.Comment.SentAt))
		}
		s.launched.Add(1)
	}))
	b.Cleanup(application.Close)
	s = startAlikeTenants(b, chaos.Binary, onlyFeed+", "+echoRule, "http://"+application.Listener.Addr().String())
	application.Start()
	s.changeAll(1, 1, s.insertChange)

	var senders errgroup.Group
	began := time.Now()
	for i := range changes {
		time.Sleep(time.Until(began.Add(time.Duration(i) * seconds * time.Second / time.Duration(changes))))
		senders.Go(func() error { return s.insertChange(i%changeCards, 2+i/changeCards) })
	}
	require.NoError(b, senders.Wait())
	took := make([]time.Duration, changes)
	for i := range took {
		took[i] = wait.Receive(b, "a rule's result", results)
	}
	slices.Sort(took)
	fmt.Fprintf(os.Stdout, "at %.0f changes a second, a rule's result is back after %.2f s (median) and %.2f s (p95)\n",
		perSecond, took[changes/2].Seconds(), took[changes*95/100].Seconds())
}

func measureIdleFeeds(b *testing.B) {
	without := startAlikeTenants(b, cmp.Or(os.Getenv("TRIGGERD_TEST_RELEASED"), chaos.Binary), launchOnMove, "")
	with := startAlikeTenants(b, chaos.Binary, onlyFeed, "")
	time.Sleep(10 * time.Second) // the first round of each loop
	without.beginProfile()
	with.beginProfile()
	time.Sleep(time.Minute)
	hourly := func(cost profiledCost) float64 { return float64(cost.commands) / cost.took.Hours() }
	before := hourly(without.endProfile())
	after := hourly(with.endProfile())
	fmt.Fprintf(os.Stdout, "idle: %.0f commands an hour with feeds; %.0f for %s without; ratio %.2f\n", after, before, without.name, after/before)
}
