package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"go.mongodb.org/mongo-driver/v2/mongo"
)

const (
	// resultPatience is how long a site may take for what it owes, after its load has ended.
	resultPatience = 2 * time.Minute

	boardOfTenant = `tenants:
  - id: %s
    boards: [{name: work, columns: [{id: c0}, {id: c1}, {id: review}, {id: done, terminal: true}]}]
`
	declaredBoard = `{"board": "work", "version": 1, "title": "Work", "people": [{"id": "u1", "name": "Mona"}],
"columns": [{"id": "c0"}, {"id": "c1"}, {"id": "review"}, {"id": "done", "terminal": true}],
"labels": [{"id": "bug", "name": "Bug"}, {"id": "late", "name": "Late"}, {"id": "new", "name": "New"}]}`
	oneLaunch = `    bots: [{name: bot, url: "http://%s/", secret: {env: SECRET}}]
    triggers:
      - {name: rule, bot: bot, max_per_minute: 10000, max_per_card: 0, on: {board: work, kinds: [card.moved]}}
`
	// waitingTimer continues a list of triggers. No card starts it, but the tail reviews each batch of its tenant.
	waitingTimer = "      - {name: waiting, on: {board: work, to: review}, for: 3d, do: {add_labels: [late]}}\n"
	// feedAndRules has five rules. Only the first one fires.
	feedAndRules = `tenants:
  - id: %s
    bots: [{name: app, %s}]
    triggers:
      - {name: sync, feed: true, bot: app, %s}
      - {name: finished, on: {board: work, kinds: [card.moved], to: done}, do: {comment: "` + resultPrefix + `${actor.login}"}}
      - {name: triage, on: {board: work}, if: {labels_any: [bug]}, do: {assign: [u1]}}
      - {name: urgent, on: {board: work, kinds: [card.moved]}, when: 'card.title.contains("urgent")', do: {due: 1d}}
      - {name: assigned, on: {board: work, kinds: [card.assigned]}, do: {remove_labels: [new]}}
` + waitingTimer
)

// siteSpec says which system a site runs, and how changes reach it.
type siteSpec struct {
	label     string
	system    string // as in -systems
	size      int    // how many tenants it has
	viaOutbox bool   // card_outbox, or that of PostgreSQL; or else by requests that move cards
}

// isOnPostgres reports whether the application is on PostgreSQL. It gets tickets, or with the previous binary a signed feed.
func (spec siteSpec) isOnPostgres() bool {
	return spec.label == postgresReader || spec.label == oldPostgres
}

// withBoard gives the first tenant's board its id in a text that calls the board work.
func (spec siteSpec) withBoard(text string) string {
	if !spec.isOnPostgres() {
		return text
	}
	return strings.ReplaceAll(text, "work", appBoard(tenantID(0)))
}

// site is a system with many alike tenants. Its data lasts for all turns, and its servers for one.
type site struct {
	siteSpec
	*stage
	app  *application
	feed *httptest.Server
	// appDB is nil unless the changes come through PostgreSQL.
	appDB *appDatabase
	// knowsState says that the version has declared boards, compact feeds, and the fields state and bulk.
	knowsState bool

	keyed    []*keyedCard
	sequence int // counts the changes that were composed
	unfired  int // counts the changes for which the rule has yet to fire
	owed     []owedResult
	moved    []*change
	moving   sync.WaitGroup
	spares   int // how many tenants the scenes have taken

	// These count the load and the tool's own commands.
	offered, inserts, inserted, reads atomic.Int64
}

// newSite creates the nth database. Its servers are stopped afterwards.
func newSite(ctx context.Context, spec siteSpec, n int, plainBot *bot) (*site, error) {
	if spec.size < 10 || spec.size > tenantsMax {
		return nil, fmt.Errorf("-tenants: must give from 10 to %d tenants", tenantsMax)
	}
	config := fmt.Appendf(nil, spec.withBoard(boardOfTenant), tenantID(0))
	if !spec.viaOutbox {
		config = fmt.Appendf(config, oneLaunch, address(0))
		if *halfTimers {
			config = append(config, waitingTimer...)
		}
	}
	sys, err := newShardedSystem(ctx, spec.system, n, config, shardsOf[spec.label])
	if err != nil {
		return nil, err
	}
	s := &site{siteSpec: spec, stage: &stage{system: sys, plainBot: plainBot}, app: newApplication()}
	if spec.isOnPostgres() {
		if s.appDB, err = newAppDatabase(ctx, sys); err != nil {
			sys.remove()
			return nil, err
		}
		s.app.db = s.appDB
		s.serveFlags = []string{"--application-postgres", s.appDB.url}
	}
	s.feed = httptest.NewServer(s.app)
	if spec.label == postgresReader {
		s.serveFlags = append(s.serveFlags, "--application-handler", s.feed.URL)
	}
	if err := s.provision(ctx); err != nil {
		defer s.close()
		return nil, fmt.Errorf("%w\n%s", err, s.logTail())
	}
	return s, nil
}

func (s *site) close() {
	s.stop()
	s.remove()
	s.feed.Close()
	if s.appDB != nil {
		s.appDB.remove()
	}
}

func (s *site) db() *mongo.Database { return s.mongo.Database(s.database) }

func (s *site) outbox() *mongo.Collection { return s.db().Collection("card_outbox") }

// cardsEach returns how many cards a tenant has, so that a backlog changes no card twice.
func (s *site) cardsEach() int { return (max(*moves, 1) + *tenants - 1) / *tenants }

func (s *site) provision(ctx context.Context) error {
	defer s.stop()
	if s.binary == "" {
		return s.start(ctx, s.cardsEach()*s.size)
	}
	if s.cluster != nil {
		if err := s.shardSchema(ctx); err != nil {
			return err
		}
	}
	s.tenants = 0 // the admin's token serves all
	if err := s.start(ctx, 0); err != nil {
		return err
	}
	fill := s.addPlainCards
	if s.appDB != nil {
		fill = s.addRules
	} else if s.viaOutbox {
		fill = s.addRulesAndKeyedCards
	}
	if err := fill(ctx); err != nil {
		return err
	}
	// Otherwise each copy would have to start the timer for its existing cards, during the first turn.
	if err := s.awaitNone(ctx, "trigger_subscriptions", m{"_id": tenantID(0) + "/waiting", "schedule.due_at": m{"$exists": true}}); err != nil {
		return err
	}
	s.stop()
	if err := s.cloneTenant(ctx); err != nil || s.appDB == nil {
		return err
	}
	return s.importTenants(ctx)
}

// addPlainCards creates the first tenant's cards, and lists them with their future copies.
func (s *site) addPlainCards(ctx context.Context) error {
	s.tokens = make([]string, firstTenant+s.size)
	for i := range s.tokens {
		s.tokens[i] = s.admin
	}
	for i := range s.cardsEach() {
		titleIn := func(tenant int) string { return fmt.Sprintf("card %d of %s in %s", i, tenantID(tenant), s.database) }
		first := &card{tenant: firstTenant, title: titleIn(0)}
		if err := s.create(ctx, first); err != nil {
			return err
		}
		for n := range s.size {
			s.cards = append(s.cards, &card{tenant: firstTenant + n, id: first.id, title: titleIn(n)})
		}
	}
	return s.awaitMatching(ctx)
}

// addRules gives the first tenant a declared board, a feed and rules, as docs/examples/kanban does.
func (s *site) addRules(ctx context.Context) error {
	response, err := s.request(ctx, "POST", "/v1/tenants/"+tenantID(0)+"/board-changes", s.withBoard(declaredBoard))
	s.knowsState = err == nil
	if !s.knowsState && statusOf(response) != http.StatusNotFound {
		return err
	}
	feedFields := ""
	if s.knowsState {
		feedFields = "compact: true"
	}
	botFields := fmt.Sprintf("url: %q, secret: {env: SECRET}", s.feed.URL)
	if s.label == postgresReader {
		botFields = "handler: true"
	}
	return s.apply(ctx, fmt.Sprintf(s.withBoard(feedAndRules), tenantID(0), botFields, feedFields))
}

// addRulesAndKeyedCards sets up the first tenant, and lists its cards with their future copies.
func (s *site) addRulesAndKeyedCards(ctx context.Context) error {
	if err := s.addRules(ctx); err != nil {
		return err
	}
	var imports []cardChange
	for i := range s.cardsEach() {
		c := newKeyedCard(0, fmt.Sprint("card-", i))
		s.keyed = append(s.keyed, c)
		imports = append(imports, s.importOf(c, ""))
	}
	if err := s.insert(ctx, imports); err != nil {
		return err
	}
	if _, err := s.awaitAll(ctx); err != nil {
		return err
	}
	originals := s.keyed
	s.keyed = nil
	for _, original := range originals {
		for n := range s.size {
			c := *original
			c.tenant = tenantID(n)
			c.owesEcho = false
			s.keyed = append(s.keyed, &c)
		}
	}
	return nil
}

// statusOf returns the status in the body of an error's response.
func statusOf(response []byte) int {
	var problem struct{ Status int }
	_ = json.Unmarshal(response, &problem)
	return problem.Status
}

func (s *site) apply(ctx context.Context, file string) error {
	body := fmt.Sprintf(`{"file": %s, "secrets": [{"env": "SECRET", "text": "whsec_%s"}]}`, must(json.Marshal(file)), secret)
	_, err := s.request(ctx, "POST", "/v1/apply", body)
	return err
}

// spareTenant returns the number of a tenant that no scene has singled out before.
func (s *site) spareTenant() int {
	s.spares++
	return s.size - 1 - (s.spares-1)%s.size
}

// open starts the servers, and warms them up with a change for each tenant.
func (s *site) open(ctx context.Context) error {
	if err := s.start(ctx, 0); err != nil {
		return err
	}
	for range s.replicas { // a server looks up an unknown token slowly
		if s.binary == "" {
			break
		}
		if _, err := s.request(ctx, "GET", "/v1/me", ""); err != nil {
			return err
		}
	}
	release, err := s.stageBacklog(ctx, s.size)
	if err != nil {
		return err
	}
	if err := release(); err != nil {
		return err
	}
	_, err = s.awaitAll(ctx)
	sleep(ctx, cleanUp)
	return err
}

// awaitAll waits until the site has handled all changes, and returns the seconds that each result or launch took.
func (s *site) awaitAll(ctx context.Context) ([]amount, error) {
	if !s.viaOutbox {
		return s.awaitLaunches(ctx)
	}
	delays := s.app.delays(ctx, s.owed, time.Now().Add(resultPatience))
	s.owed = nil
	if missing := countBounds(delays); missing > 0 {
		return nil, fmt.Errorf("%d of %d results did not arrive", missing, len(delays))
	}
	if err := s.awaitEchoes(ctx, s.keyed); err != nil {
		return nil, err
	}
	if err := s.awaitOutbox(ctx); err != nil {
		return nil, err
	}
	return delays, s.awaitMatching(ctx)
}

func (s *site) awaitOutbox(ctx context.Context) error {
	if s.appDB != nil {
		return s.appDB.awaitReader(ctx)
	}
	return s.awaitNone(ctx, "card_outbox", m{})
}

func (s *site) awaitEchoes(ctx context.Context, cards []*keyedCard) error {
	var owing []*keyedCard
	for _, c := range cards {
		if c.owesEcho {
			owing = append(owing, c)
		}
	}
	if !within(ctx, resultPatience, func() bool { return s.app.hasVersions(owing) }) {
		return errors.New("the feed did not return each change")
	}
	return nil
}

// awaitMatching waits until each tenant's cursor has passed its events.
func (s *site) awaitMatching(ctx context.Context) error {
	return s.awaitNone(ctx, "tenant_heads", m{"$expr": m{"$lt": []string{"$cursor", "$seq"}}})
}

// awaitNone waits until no document matches.
func (s *site) awaitNone(ctx context.Context, collection string, filter m) error {
	var found *mongo.SingleResult
	gone := within(ctx, resultPatience, func() bool {
		s.reads.Add(1)
		found = s.db().Collection(collection).FindOne(ctx, filter)
		return errors.Is(found.Err(), mongo.ErrNoDocuments)
	})
	if gone {
		return nil
	}
	doc, err := found.Raw()
	return errors.Join(fmt.Errorf("%s still has unfinished work: %s", collection, doc), err)
}

func (s *site) awaitLaunches(ctx context.Context) ([]amount, error) {
	s.moving.Wait()
	b, changes := s.plainBot, s.moved
	s.moved = nil
	r := b.summarize(ctx, result{}, changes)
	b.mu.Lock()
	defer b.mu.Unlock()
	r.Doubled, b.doubled = b.doubled, 0
	delays := make([]amount, len(changes))
	for i, c := range changes {
		delays[i] = exactly(c.launched.Sub(c.due).Seconds())
	}
	return delays, r.faults()
}
