package main

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"log"
	"net/http"
	"strings"
	"sync"
	"time"
)

// resultPrefix begins the comment of the rule that fires. The change's actor follows it.
const resultPrefix = "Finished by "

// application receives the feeds of all tenants of a site.
type application struct {
	// db stores each result before it counts as arrived. It is nil unless the application is on PostgreSQL.
	db *appDatabase

	mu       sync.Mutex
	requests int
	results  map[string]time.Time // the first arrival, by the actor of the change
	versions map[cardName]int     // the highest that a launch had
	comments map[string]bool      // the ids of the member's comments
}

type cardName struct{ tenant, key string }

func newApplication() *application {
	return &application{results: map[string]time.Time{}, versions: map[cardName]int{}, comments: map[string]bool{}}
}

func (a *application) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var launch struct {
		Tenant string `json:"tenant_id"`
		State  struct {
			Key     string
			Version int
		}
		Comment struct{ ID, Text string }
	}
	body, err := io.ReadAll(r.Body)
	if err := errors.Join(err, json.Unmarshal(body, &launch)); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	if a.db != nil {
		if launch.Comment.Text, err = a.db.receive(r.Context(), launch.Tenant, body); err != nil {
			log.Printf("the feed's handler has failed: %v", err)
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.requests++
	name := cardName{launch.Tenant, launch.State.Key}
	a.versions[name] = max(a.versions[name], launch.State.Version)
	if launch.Comment.Text == memberComment {
		a.comments[launch.Comment.ID] = true
	}
	if actor, ok := strings.CutPrefix(launch.Comment.Text, resultPrefix); ok && a.results[actor].IsZero() {
		a.results[actor] = time.Now()
	}
}

func (a *application) requestCount() int {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.requests
}

func (a *application) commentCount() int {
	a.mu.Lock()
	defer a.mu.Unlock()
	return len(a.comments)
}

func (a *application) forgetComments() {
	a.mu.Lock()
	defer a.mu.Unlock()
	clear(a.comments)
}

// owedResult is the result of a change that fires the rule.
type owedResult struct {
	actor string
	due   time.Time // of the change
}

// delays waits for the results, and returns the seconds that each took. Those that miss the deadline get a lower bound.
func (a *application) delays(ctx context.Context, owed []owedResult, deadline time.Time) []amount {
	all := make([]amount, len(owed))
	for i, result := range owed {
		var at time.Time
		arrived := within(ctx, time.Until(deadline), func() bool {
			a.mu.Lock()
			defer a.mu.Unlock()
			at = a.results[result.actor]
			return !at.IsZero()
		})
		if !arrived {
			at = time.Now()
		}
		all[i] = amount{at.Sub(result.due).Seconds(), !arrived}
	}
	return all
}

// hasVersions reports whether the feed has returned the latest version of each card.
func (a *application) hasVersions(cards []*keyedCard) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, c := range cards {
		if a.versions[c.cardName] < c.version {
			return false
		}
	}
	return true
}
