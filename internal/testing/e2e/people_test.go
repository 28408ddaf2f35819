package e2e_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	api "github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/provider/githubsync"
	"github.com/triggerd/triggerd/internal/testing/exceptions"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// action is something that people do. It follows from the seed alone.
type action struct {
	// Name is the person and a number.
	Name string
	What string
	// Place is where the card is that they do it to.
	Place int
	// With is the title, label or column that the card gets, or what is paused or resumed.
	With string
}

// places is how many cards there are at a time.
const places = 12

func newAction(random *rand.Rand, name string) action {
	a := action{Name: name, Place: random.IntN(places)}
	which := random.IntN(1000)
	of := func(what string, with ...string) { a.What, a.With = what, with[which%len(with)] }
	switch n := random.IntN(100); {
	case n < 25:
		of("title", name)
	case n < 55:
		of("label", "bug", "ship", "docs", "wip")
	case n < 65:
		of("unlabel", "docs", "wip")
	case n < 91:
		of("move", "open", "doing", "done")
	case n < 94: // with more deletions, most cards would be gone before their launches
		of("replace", "api", "github")
	case n < 96:
		of("pause", pausable...)
	default:
		of("resume", pausable...)
	}
	return a
}

// pausable are paths below that of the tenant.
var pausable = []string{"", "bots/safe", "bots/unsafe", "bots/puller", "subscriptions/fix", "subscriptions/greet", "subscriptions/ship", "subscriptions/work"}

// people do things at random, at any replica.
type people struct {
	*chaosTest
	journal *journal
	issue   []byte // a delivery

	mu    sync.Mutex
	cards [places]string
}

func newPeople(t *testing.T, c *chaosTest, j *journal) *people {
	t.Helper()
	return &people{chaosTest: c, journal: j, issue: payloads(t)["issues.opened"].Body}
}

// work does one thing after the other until ctx ends.
func (p *people) work(ctx context.Context, person uint64, random *rand.Rand) {
	for n := 1; ctx.Err() == nil; n++ {
		p.do(newAction(random, fmt.Sprintf("person %d, %d", person, n)))
		time.Sleep(rand.N(100 * time.Millisecond))
	}
}

// fill puts a card into each place.
func (p *people) fill() {
	for place := range places {
		p.open(action{Name: fmt.Sprint("card ", place), What: "replace", Place: place, With: "api"})
	}
}

// resume ends all pauses.
func (p *people) resume() {
	for _, what := range pausable {
		for p.pause(action{Name: "at the end", What: "resume", With: what}) == 0 {
		}
	}
}

func (p *people) do(a action) {
	p.mu.Lock()
	card := p.cards[a.Place]
	p.mu.Unlock()
	change := call{method: http.MethodPost, path: []string{"cards", card}}
	switch a.What {
	case "replace":
		p.remove(a, card)
		p.open(a)
		return
	case "pause", "resume":
		p.pause(a)
		return
	case "title":
		change.method, change.body = http.MethodPatch, map[string]any{"title": a.With}
	case "label":
		change.path, change.body = append(change.path, "labels"), map[string]any{"add": []string{a.With}}
	case "unlabel":
		change.path, change.body = append(change.path, "labels"), map[string]any{"remove": []string{a.With}}
	case "move":
		change.path, change.body = append(change.path, "move"), map[string]any{"column": a.With}
	}
	var is struct{ Rev int64 }
	e := p.journal.begin(a, card)
	change.trace = e.trace
	status := p.call(change, &is)
	p.journal.end(e, status, is.Rev)
}

// remove deletes a card, again and again until it is gone.
func (p *people) remove(a action, card string) {
	a.What = "delete"
	e := p.journal.begin(a, card)
	for {
		switch status := p.call(call{method: http.MethodDelete, path: []string{"cards", card}, trace: e.trace}, nil); status {
		case http.StatusNoContent, http.StatusNotFound:
			p.journal.end(e, http.StatusNoContent, 0)
			return
		}
	}
}

// open makes a card, by the API or by a delivery of GitHub, again and again until that is answered.
func (p *people) open(a action) {
	a.What = "open by " + a.With
	c := call{key: uuid.NewString(), method: http.MethodPost, path: []string{"cards"}, body: map[string]any{"board": "work", "column": "open", "title": a.Name}}
	if a.With == "github" {
		var issue map[string]any
		if err := json.Unmarshal(p.issue, &issue); err != nil {
			panic(err)
		}
		fields := issue["issue"].(map[string]any)
		fields["number"], fields["title"] = 1+rand.IntN(1<<40), a.Name
		c.body, c.hook = issue, p.hook
	}
	e := p.journal.begin(a, "")
	c.trace = e.trace
	for {
		var is struct {
			ID     string
			CardID string `json:"card_id"`
		}
		if status := p.call(c, &is); status == http.StatusCreated || status == http.StatusAccepted {
			e.card = is.ID + is.CardID
			p.journal.end(e, status, 1)
			p.mu.Lock()
			p.cards[a.Place] = e.card
			p.mu.Unlock()
			return
		}
	}
}

// pause pauses or resumes launches.
func (p *people) pause(a action) (status int) {
	c := call{method: http.MethodPut, path: strings.Split(a.With+"/pause", "/")}
	switch {
	case strings.HasPrefix(a.With, "subscriptions/"):
		c.method, c.path[2] = http.MethodPost, a.What
	case a.What == "resume":
		c.method = http.MethodDelete
	}
	e := p.journal.begin(a, "")
	status = p.call(c, nil)
	p.journal.end(e, status, 0)
	return status
}

// call is one request.
type call struct {
	method string
	path   []string // below that of the tenant
	body   any
	trace  string // that the change's event gets, too
	key    string // Idempotency-Key
	hook   string // the path of a hook: the body is a delivery with the id key
}

// call makes a call once. It returns 0 if it is unknown whether it was done, after a pause.
func (c *chaosTest) call(r call, out any) (status int) {
	defer func() {
		if status == 0 {
			time.Sleep(50 * time.Millisecond)
		}
	}()
	ctx, cancel := context.WithTimeout(context.Background(), 3*time.Second)
	defer cancel()
	var body []byte
	if r.body != nil {
		var err error
		if body, err = json.Marshal(r.body); err != nil {
			panic(err)
		}
	}
	var req *http.Request
	var err error
	if r.hook != "" {
		req, err = newRequest(ctx, strings.TrimPrefix(c.url, "http://"), r.hook, githubsync.Payload{Event: "issues", Body: body}, r.key, bytes.NewReader(body))
	} else {
		req, err = http.NewRequestWithContext(ctx, r.method, c.url+api.Path(append([]string{"tenants", "acme"}, r.path...)...), bytes.NewReader(body))
	}
	if err != nil {
		panic(err)
	}
	req.Header.Set("Content-Type", "application/json")
	if r.hook == "" {
		req.Header.Set("Authorization", "Bearer "+c.token)
		if r.key != "" {
			req.Header.Set("Idempotency-Key", r.key)
		}
	}
	if r.trace != "" {
		req.Header.Set("Traceparent", r.trace)
	}
	resp, err := client.Do(req)
	if err != nil {
		return 0
	}
	defer func() { _ = resp.Body.Close() }()
	text, err := io.ReadAll(resp.Body)
	if err != nil || resp.StatusCode >= http.StatusInternalServerError {
		return 0
	}
	if out != nil && resp.StatusCode < http.StatusMultipleChoices {
		if err := json.Unmarshal(text, out); err != nil {
			panic(fmt.Sprintf("%s: %v", text, err))
		}
	}
	return resp.StatusCode
}

// journal has all that was done.
type journal struct {
	began time.Time
	// answered gets something for each answer while somebody waits for it.
	answered chan struct{}

	mu      sync.Mutex
	entries []*entry
}

// entry is an action and its answer.
type entry struct {
	action
	card, trace string
	at, took    time.Duration
	// status is 0 if it is unknown whether it was done.
	status int
	// rev is the card's revision in the answer.
	rev int64
}

func (e *entry) String() string {
	return fmt.Sprintf("%8.3f %-14s %-14s %-19s place %2d card %s: %d, rev %d, after %.3f", e.at.Seconds(), e.Name, e.What, e.With, e.Place, e.card, e.status, e.rev, e.took.Seconds())
}

// newJournal returns a journal that is printed if the test fails.
func newJournal(t *testing.T) *journal {
	t.Helper()
	j := &journal{began: time.Now(), answered: make(chan struct{})}
	t.Cleanup(func() {
		if t.Failed() {
			var all strings.Builder
			for _, e := range j.entries {
				fmt.Fprintln(&all, e)
			}
			t.Logf("what was done:\n%s", &all)
		}
	})
	return j
}

func (j *journal) begin(a action, card string) *entry {
	e := &entry{action: a, card: card, at: time.Since(j.began), trace: fmt.Sprintf("00-%s-00000000000000ff-01", strings.ReplaceAll(uuid.NewString(), "-", ""))}
	j.mu.Lock()
	defer j.mu.Unlock()
	j.entries = append(j.entries, e)
	return e
}

func (j *journal) end(e *entry, status int, rev int64) {
	j.mu.Lock()
	defer j.mu.Unlock()
	e.status, e.rev, e.took = status, rev, time.Since(j.began)-e.at
	if status != 0 {
		select {
		case j.answered <- struct{}{}:
		default:
		}
	}
}

// check compares the actions with the log: what was answered is there once, what was refused is not,
// and whatever else was done is there once at most.
func (j *journal) check(t *testing.T, events []trigger.Event, tally *exceptions.Tally) {
	t.Helper()
	type rev struct {
		card string
		rev  int64
	}
	at, made, deleted := make(map[rev]*trigger.Event), make(map[string][]*trigger.Event), make(map[string]int)
	for i := range events {
		e := &events[i]
		if e.Source != trigger.SourceBoard {
			continue
		}
		at[rev{e.CardID, e.CardRev}] = e
		if e.Actor.Kind == tracker.ActorHuman {
			made[e.TraceParent] = append(made[e.TraceParent], e)
		}
		if e.Kind == tracker.KindDeleted {
			deleted[e.CardID]++
		}
	}
	for _, e := range j.entries {
		own := made[e.trace]
		require.LessOrEqual(t, len(own), 1, "twice in the log: %s", e)
		switch {
		case tally.Excepts("unansweredRequest", e.status == 0):
		case e.card == "": // no change of a card
		case e.What == "delete":
			require.Equal(t, 1, deleted[e.card], "deletions in the log: %s", e)
		case e.status >= http.StatusBadRequest:
			require.Empty(t, own, "was refused, and is in the log: %s", e)
		default:
			is := at[rev{e.card, e.rev}]
			// A call that changes nothing returns the card's revision. That has no event if the end of a launch
			// has only touched the card, which is then as in the event before.
			for n := e.rev - 1; is == nil && len(own) == 0 && n > 0; n-- {
				is = at[rev{e.card, n}]
			}
			require.NotNil(t, is, "was answered, and is not in the log: %s", e)
			require.True(t, e.holds(is.After), "was answered, and is otherwise in the log: %s: %+v", e, is.After)
			require.True(t, len(own) == 0 || own[0] == is, "is in the log as another change: %s", e)
			require.True(t, len(own) == 1 || !strings.HasPrefix(e.What, "open"), "is not in the log: %s", e)
		}
	}
}

// holds reports whether a card is as the action makes it.
func (a *action) holds(card *tracker.Snapshot) bool {
	switch a.What {
	case "title":
		return card.Title == a.With
	case "label":
		return card.HasLabel(a.With)
	case "unlabel":
		return !card.HasLabel(a.With)
	case "move":
		return card.ColumnID == a.With
	}
	return card.Title == a.Name
}
