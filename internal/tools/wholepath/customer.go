package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"

	"go.mongodb.org/mongo-driver/v2/bson"
)

const (
	customerCards = 500
	// busyCards is how many of them the application moves.
	busyCards = 5
	// cardLabels is the most that a card can have.
	cardLabels = 100

	customerTenant = `tenants:
  - id: %s
    launches_per_day: 3
    boards: [{name: notes, columns: [{id: c0}]}]
    bots:
      - {name: operator, url: "%[2]s/operator", secret: {env: SECRET}}
      - {name: offered, url: "%[2]s/accepting", for_members: true, secret: {env: SECRET}}
    triggers: [{name: operator, bot: operator, on: {kinds: [bench.sent]}}]
`
)

// customer is the tenant of the member, beside the ordinary tenants of its site. Each turn begins with the same documents.
type customer struct {
	*site
	id          string
	token       string // the member's
	botServer   *httptest.Server
	operatorBot *sceneBot
	snapshot    map[string][]bson.Raw // by collection
	logged      map[string]bool       // the rejections that were printed

	// These last for one turn.
	own      []*keyedCard // the last one is as large as a card's labels can make it
	triggers []string     // the names of the member's triggers
	turnEnds context.Context
}

func newCustomer(ctx context.Context) (*customer, error) {
	limits := fmt.Sprintf("triggers=50,bots=10,runs_per_month=%d", *runLimit)
	s, err := newSite(ctx, siteSpec{"customers", "triggerd", *tenants + 1, true}, 0, nil)
	if err != nil {
		return nil, err
	}
	s.serveFlags = []string{"--member-limits", limits, "--member-networks", "127.0.0.1/32"}
	s.bots = http.NewServeMux()
	c := &customer{site: s, id: tenantID(*tenants), botServer: httptest.NewServer(s.bots), logged: map[string]bool{}}
	s.keyed = slices.DeleteFunc(s.keyed, func(card *keyedCard) bool { return card.tenant == c.id })
	c.operatorBot = s.addBot("operator", acceptAll)
	s.bots.HandleFunc("/accepting", func(http.ResponseWriter, *http.Request) {})
	s.bots.HandleFunc("/hanging", func(_ http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		select {
		case <-r.Context().Done():
		case <-c.turnEnds.Done():
		}
	})
	if err := c.furnish(ctx); err != nil {
		defer c.close()
		return nil, fmt.Errorf("%w\n%s", err, s.logTail())
	}
	return c, nil
}

func (c *customer) close() {
	c.site.close()
	c.botServer.Close()
}

// labelIDs returns the ids of n labels of the customer's board.
func labelIDs(first, n int) []string {
	ids := make([]string, n)
	for i := range ids {
		ids[i] = fmt.Sprint("label-", first+i)
	}
	return ids
}

func (c *customer) newCards() (cards []*keyedCard, imports []cardChange) {
	for i := range customerCards {
		cards = append(cards, newKeyedCard(*tenants, fmt.Sprint("own-", i)))
		imports = append(imports, c.importOf(cards[i], "own"))
	}
	large := imports[customerCards-1].Import
	large.Labels = labelIDs(0, cardLabels)
	large.Body = strings.Repeat("x", 62<<10)
	return cards, imports
}

// furnish gives the tenant its further bots, labels and cards, and its member.
func (c *customer) furnish(ctx context.Context) error {
	defer c.stop()
	if err := c.open(ctx); err != nil {
		return err
	}
	if err := c.apply(ctx, fmt.Sprintf(customerTenant, c.id, c.botServer.URL)); err != nil {
		return err
	}
	labels := `"labels": [{"id": "` + strings.Join(labelIDs(0, cardLabels), `"}, {"id": "`) + `"}, `
	board := strings.NewReplacer(`"version": 1`, `"version": 2`, `"labels": [`, labels).Replace(declaredBoard)
	if _, err := c.request(ctx, "POST", "/v1/tenants/"+c.id+"/board-changes", board); err != nil {
		return err
	}
	response, err := c.request(ctx, "POST", "/v1/tokens", fmt.Sprintf(`{"name": "ada", "role": "member", "tenant": %q}`, c.id))
	if err != nil {
		return err
	}
	c.token = string(token.Find(response))
	_, imports := c.newCards()
	if err := c.insert(ctx, imports); err != nil {
		return err
	}
	if _, err := c.awaitAll(ctx); err != nil {
		return err
	}
	c.stop()
	c.snapshot = map[string][]bson.Raw{}
	return c.eachCollection(ctx, func(name string) error {
		found, err := c.db().Collection(name).Find(ctx, m{"tenant_id": c.id})
		if err != nil {
			return err
		}
		var docs []bson.Raw
		err = found.All(ctx, &docs)
		c.snapshot[name] = docs
		return err
	})
}

func (c *customer) eachCollection(ctx context.Context, do func(name string) error) error {
	names, err := c.db().ListCollectionNames(ctx, m{})
	for i := 0; i < len(names) && err == nil; i++ {
		err = do(names[i])
	}
	return err
}

// turn restores the tenant, and plays on new servers.
func (c *customer) turn(ctx context.Context, play func(context.Context) ([]reading, error)) ([]reading, error) {
	err := c.eachCollection(ctx, func(name string) error {
		_, err := c.db().Collection(name).DeleteMany(ctx, m{"tenant_id": c.id})
		if err == nil && len(c.snapshot[name]) > 0 {
			_, err = c.db().Collection(name).InsertMany(ctx, c.snapshot[name])
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	c.own, _ = c.newCards()
	c.triggers = nil
	c.app.forgetComments()
	defer c.stop()
	var endTurn context.CancelFunc
	c.turnEnds, endTurn = context.WithCancel(ctx)
	defer endTurn()
	if err := c.open(ctx); err != nil {
		return nil, fmt.Errorf("%w\n%s", err, c.logTail())
	}
	return play(ctx)
}

// consumption is what the member has caused in this turn.
type consumption struct {
	rows, comments, metered int
	unfinished              int // rows of the tenant, including those of its feed
}

func (u consumption) readings() []reading {
	return []reading{
		{"the member's rows", exactly(u.rows)},
		{"the member's comments in the application", exactly(u.comments)},
		{"member_runs in usage", exactly(u.metered)},
	}
}

func (c *customer) consumption(ctx context.Context) (consumption, error) {
	effects := c.db().Collection(rowsCollection)
	rows, err := effects.CountDocuments(ctx, m{"tenant_id": c.id, "_id": m{"$regex": `\|` + memberPrefix}})
	if err != nil {
		return consumption{}, err
	}
	unfinished, err := effects.CountDocuments(ctx, m{"tenant_id": c.id, "state": m{"$in": []string{"pending", "claimed"}}})
	if err != nil {
		return consumption{}, err
	}
	used := consumption{rows: int(rows), comments: c.app.commentCount(), unfinished: int(unfinished)}
	response, err := c.request(ctx, "GET", "/v1/tenants/"+c.id+"/usage", "")
	if err != nil {
		return used, err
	}
	var months struct {
		Items []struct {
			Runs int `json:"member_runs"`
		}
	}
	err = json.Unmarshal(response, &months)
	for _, month := range months.Items {
		used.metered += month.Runs
	}
	return used, err
}
