package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"maps"
	"math"
	"math/rand/v2"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"
)

// card has at most one change under way, so its title says which change a launch belongs to.
type card struct {
	number, tenant, changes int
	id, title               string
}

type change struct {
	due, answered, launched time.Time
	err                     error
}

// bot receives the launches. Its lock also guards the changes.
type bot struct {
	endStarving func() // of the latest trial, if it has starved the database

	mu      sync.Mutex
	latest  map[string]*change // by the card's title
	keys    map[string]bool
	doubled int
	late    int
}

func address(n int) string { return fmt.Sprintf("127.0.0.1:%d", *port+n) }

func startBot(ctx context.Context) (*bot, error) {
	b := &bot{latest: map[string]*change{}, keys: map[string]bool{}}
	l, err := new(net.ListenConfig).Listen(ctx, "tcp", address(0))
	if err != nil {
		return nil, err
	}
	server := &http.Server{Handler: b, ReadHeaderTimeout: time.Minute}
	go func() { log.Print(server.Serve(l)) }()
	return b, nil
}

func (b *bot) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	raw, _ := io.ReadAll(r.Body)
	now := time.Now()
	var body struct{ Card struct{ Title string } }
	_ = json.Unmarshal(raw, &body)
	key := body.Card.Title + " " + r.Header.Get("Webhook-Id")
	b.mu.Lock()
	if c := b.latest[body.Card.Title]; c == nil || !c.launched.IsZero() || b.keys[key] {
		b.doubled++
	} else if c.launched = now; now.Sub(c.due) > *limit {
		b.late++
	}
	b.keys[key] = true
	n := len(b.keys)
	b.mu.Unlock()
	w.Header().Set("Content-Type", "application/json")
	if r.URL.Path == endsPath {
		fmt.Fprintf(w, `{"run_id":"run-%d","state":"succeeded"}`, n)
		return
	}
	fmt.Fprintf(w, `{"run_id":"run-%d"}`, n)
}

// result is one trial. Times are in milliseconds; costs are for one change.
type result struct {
	System     string      `json:"system"`
	Rate       float64     `json:"rate"`
	Sent       int         `json:"sent"`
	P50        float64     `json:"p50_ms"`
	P95        float64     `json:"p95_ms"`
	P99        float64     `json:"p99_ms"`
	AnswerP95  float64     `json:"answer_p95_ms"`
	Refused    int         `json:"refused"`
	Lost       int         `json:"lost"`
	Doubled    int         `json:"doubled"`
	Cost       usage       `json:"per_change"`
	CutShort   bool        `json:"cut_short"`
	Passed     bool        `json:"passed"`
	Statements []statement `json:"statements,omitempty"`
	// Case is the entry of -fleet, and Gap the median time between two launches of its line.
	Case string  `json:"case,omitempty"`
	Gap  float64 `json:"gap_ms,omitempty"`
	// LaunchedAtEnd is the percentage of the accepted changes that had launched at the last response.
	LaunchedAtEnd float64 `json:"launched_at_end,omitempty"`
}

// faults returns an error unless each change was accepted, and launched once.
func (r result) faults() error {
	if r.Refused+r.Lost+r.Doubled == 0 {
		return nil
	}
	return fmt.Errorf("%d changes were rejected, %d launches lost and %d duplicated", r.Refused, r.Lost, r.Doubled)
}

const header = `                                         change to launch, ms answer                    --- for each change ---  --------- CPU ms ---------
system                      rate   sent    p50    p95    p99    p95 refused lost twice commands writes  syncs      db server   tool others`

func (r result) String() string {
	verdict, c := "too slow", r.Cost
	if r.Passed {
		verdict = "ok"
	} else if r.CutShort {
		verdict = "cut short"
	}
	text := fmt.Appendf(nil, "%-26s %5.0f %6d %6.1f %6.1f %6.1f %6.1f %7d %4d %5d %8.1f %6.1f %6.2f %7.2f %6.2f %6.2f %6.2f  %s",
		r.System, r.Rate, r.Sent, r.P50, r.P95, r.P99, r.AnswerP95, r.Refused, r.Lost, r.Doubled,
		c["commands"], c["writes"], c["syncs"], c["database_cpu_ms"], c["server_cpu_ms"], c["tool_cpu_ms"], c["other_cpu_ms"], verdict)
	if r.Case != "" {
		text = fmt.Appendf(text, "  %s", r.Case)
	}
	if *suspend > 0 && *moves > 0 {
		text = fmt.Appendf(text, "\n  %.0f%% of %d accepted changes had launched when the load ended", r.LaunchedAtEnd, r.Sent-r.Refused)
	}
	for _, name := range slices.Sorted(maps.Keys(c)) {
		if command, ok := strings.CutPrefix(name, sentPrefix); ok && *wire && c[name] >= 0.03 {
			text = fmt.Appendf(text, "\n  %5.2f x %s", c[name], command)
		}
	}
	for _, s := range r.Statements {
		text = fmt.Appendf(text, "\n  %5.2f x %4.0f µs (planning %4.0f)  %s", s.PerChange, s.CPU, s.Planning, s.Shape)
	}
	return string(text)
}

// lostAfter is how long no launch may arrive before the missing ones count as lost. On a starved
// database, a launch may wait for the end of a lease.
func lostAfter() time.Duration {
	if *suspend > 0 {
		return 3 * time.Minute
	}
	if *fleet != "" { // a release that serves one lane at a time may come to a tenant late
		return time.Minute
	}
	return 15 * time.Second
}

// starvedPatience is how long the database stays starved while no launch arrives. A launch is lost only if it
// doesn't arrive afterwards either.
const starvedPatience = time.Minute

// await waits for the launches of the accepted changes, and returns how many did not arrive.
func (b *bot) await(ctx context.Context, changes []*change) (lost int) {
	if b.endStarving != nil && b.awaitFor(ctx, changes, starvedPatience) > 0 {
		fmt.Println("launches are overdue, so the database is no longer suspended")
		b.endStarving()
	}
	return b.awaitFor(ctx, changes, lostAfter())
}

// awaitFor is await, until no launch has arrived for some time.
func (b *bot) awaitFor(ctx context.Context, changes []*change, patience time.Duration) (lost int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, c := range changes {
		for since := time.Now(); c.err == nil && c.launched.IsZero() && lost == 0 && ctx.Err() == nil && time.Since(since) < patience; {
			b.mu.Unlock()
			time.Sleep(10 * time.Millisecond)
			b.mu.Lock()
		}
		if c.err == nil && c.launched.IsZero() {
			lost++
		}
	}
	return lost
}

// load sends changes at random times (Poisson), whether or not earlier ones were answered. A
// change's time counts from when it was due. The load is cut short if it comes round to a card
// that still waits, and in a search as soon as the trial can't pass.
func (s *system) load(ctx context.Context, b *bot, rate float64, d time.Duration) result {
	r := result{System: s.name, Rate: rate}
	random := seeded()
	offsets := make([]time.Duration, max(1, int(rate*d.Seconds())))
	for i := range offsets {
		offsets[i] = time.Duration(random.Int64N(int64(d)))
	}
	slices.Sort(offsets)
	b.mu.Lock()
	b.late = 0
	b.mu.Unlock()
	var changes []*change
	var requests sync.WaitGroup
	began := time.Now()
	for i, offset := range offsets {
		c, card := &change{due: began.Add(offset)}, s.cards[s.next%len(s.cards)]
		time.Sleep(time.Until(c.due))
		b.mu.Lock()
		last := b.latest[card.title]
		waits := last != nil && (last.answered.IsZero() || last.err == nil && last.launched.IsZero())
		if r.CutShort = waits || ctx.Err() != nil || *rates == "" && b.late > len(offsets)/20; !r.CutShort {
			b.latest[card.title] = c
		}
		b.mu.Unlock()
		if r.CutShort {
			break
		}
		s.next++
		changes = append(changes, c)
		requests.Go(func() { s.send(ctx, b, s.serverOf(i, card), card, c) })
	}
	requests.Wait()
	return b.summarize(ctx, r, changes)
}

// send makes a change, and records the response.
func (s *system) send(ctx context.Context, b *bot, server int, card *card, c *change) {
	err := s.change(ctx, server, card)
	b.mu.Lock()
	defer b.mu.Unlock()
	c.answered, c.err = time.Now(), err
}

// summarize waits for the launches of the changes, and adds their counts and times to r.
func (b *bot) summarize(ctx context.Context, r result, changes []*change) result {
	r.Lost = b.await(ctx, changes)
	b.mu.Lock()
	defer b.mu.Unlock()
	var launches, answers []time.Duration
	for _, c := range changes {
		if c.err != nil {
			if r.Refused++; r.Refused == 1 {
				log.Print(c.err)
			}
		} else if !c.launched.IsZero() {
			launches, answers = append(launches, c.launched.Sub(c.due)), append(answers, c.answered.Sub(c.due))
		}
	}
	r.Sent, r.AnswerP95 = len(changes), percentile(answers, 95)
	r.P50, r.P95, r.P99 = percentile(launches, 50), percentile(launches, 95), percentile(launches, 99)
	return r
}

func percentile(all []time.Duration, p int) float64 {
	if len(all) == 0 {
		return 0
	}
	slices.Sort(all)
	return round(all[(len(all)*p+99)/100-1].Seconds() * 1000)
}

// seeded returns the same random numbers for each system and trial.
func seeded() *rand.Rand { return rand.New(rand.NewPCG(1, 2)) } //nolint:gosec // no secret

func round(x float64) float64 { return math.Round(x*100) / 100 }

// afterwards is how long a server gets to store the last results, whose cost counts too.
const afterwards = 300 * time.Millisecond

// prepare does what a trial needs and must not count, and returns the trial.
func (s *system) prepare(ctx context.Context, b *bot, rate float64, d time.Duration) (func() (result, error), error) {
	switch {
	case *backlog:
		changes, err := s.fillBacklog(ctx, b, *moves)
		return func() (result, error) { return s.drain(ctx, b, changes) }, err
	case *bulk > 0:
		return func() (result, error) { return s.moveInBulk(ctx, b, *moves) }, nil
	case *moves > 0:
		return func() (result, error) { return s.saturate(ctx, b, *moves), nil }, nil
	}
	return func() (result, error) { return s.load(ctx, b, rate, d), nil }, nil
}

// turn starts the servers, warms them up, makes one trial and stops them. The data stays.
func (s *system) turn(ctx context.Context, b *bot, rate float64, d time.Duration) (result, error) {
	defer s.stop()
	if err := s.start(ctx, max(*cardsMin, int(rate), *moves)); err != nil {
		return result{}, err
	}
	var warm result
	if *moves > 0 {
		warm = s.saturate(ctx, b, min(*moves, 10**tenants))
	} else {
		warm = s.load(ctx, b, rate, max(time.Second/2, time.Duration(float64(3**tenants)/rate*float64(time.Second))))
	}
	time.Sleep(afterwards)
	trial, err := s.prepare(ctx, b, rate, d)
	if err != nil {
		return result{}, err
	}
	return s.metered(ctx, b, func() (result, error) {
		r, err := trial()
		r.Lost += warm.Lost
		return r, err
	})
}

// metered makes a trial, and adds its cost and its verdict.
func (s *system) metered(ctx context.Context, b *bot, trial func() (result, error)) (result, error) {
	if err := s.beginProfile(ctx); err != nil {
		return result{}, err
	}
	before, err := s.usage(ctx)
	if err != nil {
		return result{}, err
	}
	endStarving, err := starve(ctx)
	if err != nil {
		return result{}, err
	}
	if *suspend > 0 {
		b.endStarving = endStarving
	}
	r, err := trial()
	endStarving()
	if err != nil {
		return r, err
	}
	time.Sleep(afterwards)
	if r.Cost, err = s.usage(ctx); err != nil {
		return r, err
	}
	for k := range r.Cost {
		r.Cost[k] = round((r.Cost[k] - before[k]) / float64(max(1, r.Sent)))
	}
	b.mu.Lock()
	r.Doubled, b.doubled = b.doubled, 0
	b.mu.Unlock()
	inTime := *moves > 0 || r.P95 < limit.Seconds()*1000
	r.Passed = !r.CutShort && r.Refused+r.Lost+r.Doubled == 0 && inTime
	r.Statements, err = s.endProfile(ctx, r.Sent)
	return r, err
}
