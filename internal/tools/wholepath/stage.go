package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"
)

const (
	// distance is the time that the proxy adds to each command of a distant scene.
	distance = 20 * time.Millisecond
	// sceneInFlight is how many requests are open while a scene creates many events or cards.
	sceneInFlight = 8
	// sceneTimeout ends a scene that hangs despite its own time limits.
	sceneTimeout = 6 * time.Minute
)

// stage is a running system with a new database, on which scenes play.
type stage struct {
	*system
	plainBot  *bot           // of the tenants that triggers returns
	bots      *http.ServeMux // of the scenes' own tenants
	requests  atomic.Int64
	overloads atomic.Int64
}

// playStage starts an entry of -systems on the nth database, plays the scenes side by side, and returns the readings of each.
func playStage(ctx context.Context, systemText string, n int, scenes []scene, plainBot *bot) ([][]reading, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	st := &stage{plainBot: plainBot, bots: http.NewServeMux()}
	bots := httptest.NewServer(st.bots)
	defer bots.Close()
	config := []byte("tenants:\n")
	hasOwnTenants := scenes[0].tenants != ""
	if !hasOwnTenants {
		config = triggers()
	}
	for _, sc := range scenes {
		config = append(config, strings.ReplaceAll(sc.tenants, "BOTS", bots.URL)...)
	}
	var err error
	if st.system, err = newSystem(ctx, systemText, n, config); err != nil {
		return nil, err
	}
	defer func() {
		st.stop()
		st.remove()
		_ = st.mongo.Disconnect(ctx)
	}()
	if hasOwnTenants {
		st.tenants = 0
	}
	if scenes[0].distant && st.wire == nil {
		if st.wire, err = startWireCounter(ctx, *mongoURI); err != nil {
			return nil, err
		}
	}
	if err := st.start(ctx, 0); err != nil {
		return nil, fmt.Errorf("%w\n%s", err, st.logTail())
	}
	for range st.replicas { // a server looks up an unknown token slowly
		if _, err := st.request(ctx, "GET", "/v1/me", ""); err != nil {
			return nil, err
		}
	}
	return st.play(ctx, scenes)
}

func (st *stage) play(ctx context.Context, scenes []scene) ([][]reading, error) {
	ctx, cancel := context.WithTimeout(ctx, sceneTimeout)
	defer cancel()
	readings := make([][]reading, len(scenes))
	failures := make([]error, len(scenes))
	var playing sync.WaitGroup
	for i, sc := range scenes {
		playing.Go(func() {
			var err error
			if readings[i], err = sc.play(ctx, st); err != nil {
				failures[i] = fmt.Errorf("%s: %w", sc.name, err)
			}
		})
	}
	playing.Wait()
	if n := st.overloads.Load(); n > 0 {
		log.Printf("%s was overloaded, so %d requests were repeated", st.name, n)
	}
	if ctx.Err() != nil {
		return nil, errors.Join(ctx.Err(), errors.Join(failures...))
	}
	if err := errors.Join(failures...); err != nil {
		return readings, fmt.Errorf("%w\n%s", err, st.logTail())
	}
	return readings, nil
}

// eventTenant returns a tenant whose triggers each launch its one bot for every event of sendEvent.
func eventTenant(id, botPath, botFields string, triggers int) string {
	out := fmt.Appendf(nil, `  - id: %s
    bots: [{name: bot, url: "BOTS/%s", secret: {env: SECRET}, %s}]
    subscriptions:
`, id, botPath, botFields)
	for i := range triggers {
		out = fmt.Appendf(out, "      - {name: rule%d, bot: bot, on: {kinds: [bench.sent]}, max_per_minute: 0}\n", i)
	}
	return string(out)
}

// nextServer returns each server's number in turns.
func (st *stage) nextServer() int { return 1 + int(st.requests.Add(1))%st.replicas }

// request calls the next server as an admin. It repeats a request after a 503, as the API asks.
func (st *stage) request(ctx context.Context, method, path, body string, headers ...string) ([]byte, error) {
	headers = append(headers, "Authorization", "Bearer "+st.admin)
	for {
		out, err := call(ctx, method, st.nextServer(), path, []byte(body), headers...)
		if statusOf(out) != http.StatusServiceUnavailable {
			return out, err
		}
		st.overloads.Add(1)
		sleep(ctx, time.Second)
	}
}

// sendEvent sends a custom event, whose launches have the name.
func (st *stage) sendEvent(ctx context.Context, tenant, name string) error {
	_, err := st.request(ctx, "POST", "/v1/tenants/"+tenant+"/events", fmt.Sprintf(`{"id":%q,"kind":"bench.sent","data":{"name":%[1]q}}`, name))
	return err
}

// timeEvent sends a custom event, and returns the seconds until the bot accepted its launch.
func (st *stage) timeEvent(ctx context.Context, tenant, name string, b *sceneBot, deadline time.Time) (amount, error) {
	sent := time.Now()
	if err := st.sendEvent(ctx, tenant, name); err != nil {
		return amount{}, err
	}
	return b.delay(ctx, name, sent, deadline), nil
}

// createCard creates a card, whose launches have the name.
func (st *stage) createCard(ctx context.Context, tenant, name string) ([]byte, error) {
	return st.request(ctx, "POST", "/v1/tenants/"+tenant+"/cards", fmt.Sprintf(`{"board":"work","column":"c0","title":%q}`, name), "Idempotency-Key", name)
}

// whilePaused pauses the bot of an eventTenant, calls do, and resumes the bot.
func (st *stage) whilePaused(ctx context.Context, tenant string, do func() error) error {
	path := "/v1/tenants/" + tenant + "/bots/bot/pause"
	if _, err := st.request(ctx, "PUT", path, "{}"); err != nil {
		return err
	}
	if err := do(); err != nil {
		return err
	}
	_, err := st.request(ctx, "DELETE", path, "")
	return err
}

// inBurst calls do n times, as fast as the system responds.
func inBurst(n int, do func(i int) error) error {
	var calls errgroup.Group
	calls.SetLimit(sceneInFlight)
	for i := range n {
		calls.Go(func() error { return do(i) })
	}
	return calls.Wait()
}

// atIntervals calls do n times, whether or not earlier calls have returned.
func atIntervals(ctx context.Context, n int, interval time.Duration, do func(i int) error) error {
	var calls errgroup.Group
	began := time.Now()
	for i := range n {
		sleep(ctx, time.Until(began.Add(time.Duration(i)*interval)))
		calls.Go(func() error { return do(i) })
	}
	return calls.Wait()
}

func sleep(ctx context.Context, d time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
}

// within reports whether a condition comes true in time.
func within(ctx context.Context, patience time.Duration, condition func() bool) bool {
	for began := time.Now(); !condition(); sleep(ctx, 200*time.Millisecond) {
		if ctx.Err() != nil || time.Since(began) > patience {
			return false
		}
	}
	return true
}
