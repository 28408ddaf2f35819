package main

import (
	"cmp"
	"context"
	"encoding/json"
	"net/http"
	"slices"
	"sync"
	"time"
)

// arrival is a request that has reached a sceneBot.
type arrival struct {
	at        time.Time
	name      string // the card's title, or the name of the custom event
	reportURL string
	status    int // of the response
}

// sceneBot responds as its scene says, and records each request.
type sceneBot struct {
	respond func(arrival) (status int) // called under mu

	mu       sync.Mutex
	arrivals []arrival            // in order of time
	accepted map[string]time.Time // the first time, by name
}

// addBot serves a bot at BOTS/path.
func (st *stage) addBot(path string, respond func(arrival) int) *sceneBot {
	b := &sceneBot{respond: respond, accepted: map[string]time.Time{}}
	st.bots.Handle("/"+path, b)
	return b
}

func acceptAll(arrival) int { return http.StatusOK }

func (b *sceneBot) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var body struct {
		Card      struct{ Title string }
		Event     struct{ Data struct{ Name string } }
		ReportURL string `json:"report_url"`
	}
	if err := json.NewDecoder(r.Body).Decode(&body); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	a := arrival{at: time.Now(), name: cmp.Or(body.Card.Title, body.Event.Data.Name), reportURL: body.ReportURL}
	a.status = b.respond(a)
	b.arrivals = append(b.arrivals, a)
	if a.status == http.StatusOK && b.accepted[a.name].IsZero() {
		b.accepted[a.name] = a.at
	}
	if a.status == http.StatusTooManyRequests {
		w.Header().Set("Retry-After", "1")
	}
	w.WriteHeader(a.status)
}

func (b *sceneBot) requests() []arrival {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.Clone(b.arrivals)
}

// await returns when the bot accepted a launch. If it has accepted none by the deadline, await returns the current time.
func (b *sceneBot) await(ctx context.Context, name string, deadline time.Time) (at time.Time, arrived bool) {
	arrived = within(ctx, time.Until(deadline), func() bool {
		b.mu.Lock()
		defer b.mu.Unlock()
		at = b.accepted[name]
		return !at.IsZero()
	})
	if !arrived {
		return time.Now(), false
	}
	return at, true
}

// delay waits for a launch, and returns the seconds from when it was due until the bot accepted it.
func (b *sceneBot) delay(ctx context.Context, name string, due, deadline time.Time) amount {
	at, arrived := b.await(ctx, name, deadline)
	return amount{at.Sub(due).Seconds(), !arrived}
}

// firstOf returns the arrivals within some time of the first one.
func firstOf(all []arrival, d time.Duration) []arrival {
	n, _ := slices.BinarySearchFunc(all, all[0].at.Add(d), func(a arrival, end time.Time) int { return a.at.Compare(end) })
	return all[:n]
}

func countAccepted(all []arrival) (n int) {
	for _, a := range all {
		if a.status == http.StatusOK {
			n++
		}
	}
	return n
}
