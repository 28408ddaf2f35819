package postgresapp

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/manage/postgres/handler"
	"github.com/triggerd/triggerd/internal/model/pgoutbox"
	"github.com/triggerd/triggerd/internal/testing/pipenet"
	"github.com/triggerd/triggerd/internal/testing/testpg"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// This file has the application's handler, and what can go wrong with it.

const (
	publicURL      = "http://triggerd.example"
	handlerTimeout = 30 * time.Second
)

// mishap is what goes wrong with one request.
type mishap string

const (
	noMishap         mishap = ""
	errorPage        mishap = "200 without a call of receive"
	rollsBack        mishap = "200 after a rollback"
	failsAfterCommit mishap = "500 after a commit"
	commitsLate      mishap = "200 before a commit"
	hangsFirst       mishap = "hangs before receive"
	hangsInside      mishap = "hangs in its transaction"
	dies             mishap = "dies in its transaction"
	diesAfterCommit  mishap = "dies after a commit"
)

var errKilled = errors.New("the replica was killed")

// received is what triggerd.receive returns, apart from a result's fields.
type received struct {
	Action, Tenant, Key string
	Args                map[string]string
}

// appHandler stores results, and performs the action note, which adds a row to the table performed.
type appHandler struct {
	w         *world
	transport http.RoundTripper
	late      sync.WaitGroup

	mu sync.Mutex
	// before chooses the mishap of a request, and after may choose another once receive has returned something.
	before func() mishap
	after  func(received) mishap
	// declines has the texts of the notes that the handler declines.
	declines map[string]bool
	requests int
}

// useHandler gives the application a handler, and the action note. Call it before a replica starts.
func (w *world) useHandler() *appHandler {
	w.app.Do("create table performed (tenant text, key text, note text); grant all on performed to " + testpg.App)
	w.app.Do(`select triggerd.offer('note', 'Take a note', inputs => '[{"name": "text", "title": "Text"}]')`)
	h := &appHandler{w: w, declines: make(map[string]bool)}
	h.transport = pipenet.Serve(w.t, &http.Server{Handler: h, ReadHeaderTimeout: time.Minute})
	w.t.Cleanup(h.late.Wait)
	w.handler = h
	return h
}

func (h *appHandler) clientOf(db pgoutbox.Tickets) *handler.Client {
	return &handler.Client{Tickets: db, URL: "http://app.example/triggerd", Transport: h.transport, Timeout: handlerTimeout}
}

func (h *appHandler) change(change func()) {
	h.mu.Lock()
	defer h.mu.Unlock()
	change()
}

func (h *appHandler) always(m mishap) {
	h.change(func() { h.before = func() mishap { return m } })
}

func (h *appHandler) requestCount() (count int) {
	h.change(func() { count = h.requests })
	return count
}

// ServeHTTP takes a ticket.
func (h *appHandler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body) // receive returns null for a part of a body
	status := h.handle(r.Context(), "select triggerd.receive($1)::text", string(body))
	if status == 0 {
		panic(http.ErrAbortHandler)
	}
	w.WriteHeader(status)
}

// signed takes a signed feed's launch, as the HTTP launcher would send it.
func (h *appHandler) signed(ctx context.Context, r *trigger.LaunchRequest) error {
	ctx, cancel := context.WithTimeout(ctx, handlerTimeout)
	defer cancel()
	status := h.handle(ctx, "select triggerd.receive($1, $2)::text", r.TenantID, r.Body)
	if status == http.StatusOK {
		return nil
	}
	return &trigger.LaunchError{Message: fmt.Sprint("the handler returned ", status), Status: status}
}

// handle returns the status of the response, or 0 for none. Its work continues after the request has ended.
func (h *appHandler) handle(ctx context.Context, sql string, args ...any) int {
	m := noMishap
	h.change(func() {
		h.requests++
		if h.before != nil {
			m = h.before()
		}
	})
	statuses := make(chan int, 2)
	h.late.Go(func() { statuses <- h.transact(m, statuses, sql, args) })
	select {
	case status := <-statuses:
		return status
	case <-ctx.Done():
		return 0
	}
}

func (h *appHandler) transact(m mishap, early chan<- int, sql string, args []any) int {
	ctx := h.w.t.Context()
	if m == errorPage {
		return http.StatusOK
	}
	if m == hangsFirst {
		_ = retry.Sleep(ctx, 2*handlerTimeout)
	}
	conn, err := pgx.Connect(ctx, h.w.db.URL(testpg.App))
	if err != nil {
		return http.StatusInternalServerError
	}
	defer func() { _ = conn.Close(context.WithoutCancel(ctx)) }()
	// Virtual time stands still while a statement waits for a lock, so a hanging handler would never release its own.
	if _, err := conn.Exec(ctx, "begin; set local lock_timeout = '100ms'"); err != nil {
		return http.StatusInternalServerError
	}
	if m, err = h.write(ctx, conn, m, sql, args); err != nil {
		return http.StatusInternalServerError
	}
	return finish(ctx, conn, m, early)
}

// write calls receive, and stores what that returns.
func (h *appHandler) write(ctx context.Context, conn *pgx.Conn, m mishap, sql string, args []any) (mishap, error) {
	var text *string
	if err := conn.QueryRow(ctx, sql, args...).Scan(&text); err != nil || text == nil {
		return m, err
	}
	var got received
	if err := json.Unmarshal([]byte(*text), &got); err != nil {
		return m, err
	}
	declines := false
	h.change(func() {
		declines = h.declines[got.Args["text"]]
		if h.after != nil {
			m = h.after(got)
		}
	})
	var err error
	switch {
	case got.Action == "":
		err = testpg.Store(ctx, conn, *text)
	case declines:
		_, err = conn.Exec(ctx, "select triggerd.decline('the notebook is full')")
	default:
		_, err = conn.Exec(ctx, "insert into performed values ($1, $2, $3)", got.Tenant, got.Key, got.Args["text"])
	}
	return m, err
}

// finish ends the transaction as a mishap says. Closing the connection rolls it back.
func finish(ctx context.Context, conn *pgx.Conn, m mishap, early chan<- int) int {
	end, status := "commit", http.StatusOK
	switch m {
	case rollsBack:
		end = "rollback"
	case dies:
		end, status = "rollback", 0
	case failsAfterCommit:
		status = http.StatusInternalServerError
	case diesAfterCommit:
		status = 0
	case commitsLate:
		early <- http.StatusOK
		_ = retry.Sleep(ctx, time.Second)
	case hangsInside:
		_ = retry.Sleep(ctx, 2*handlerTimeout)
	case noMishap, errorPage, hangsFirst:
	}
	if _, err := conn.Exec(ctx, end); err != nil {
		return http.StatusInternalServerError
	}
	return status
}

// notes returns the texts of the notes that the application has stored for a team, in order.
func (w *world) notes(team testpg.Team) []string {
	w.t.Helper()
	return testpg.Values[string](w.app, "select note from performed where tenant = $1 order by 1", team.ID)
}

// comments returns the texts of a team's comments, in order.
func (w *world) comments(team testpg.Team) []string {
	w.t.Helper()
	return testpg.Values[string](w.app, "select body from comment where task_id::text = any ($1) order by 1", team.Cards)
}

// addTrigger saves a trigger that fires when a card enters a list. rest has its further fields, as JSON.
func (w *world) addTrigger(team testpg.Team, name, list, rest string) {
	w.t.Helper()
	w.call("POST /v1/tenants/"+team.ID+"/subscriptions", fmt.Sprintf(`{"name": %q, "on": {"board": %q, "to": %q}, %s}`, name, team.Board, list, rest))
}

// imported creates a team, and lets triggerd provision its tenant.
func (w *world) imported(cards int) testpg.Team {
	w.t.Helper()
	team := testpg.NewTeam(w.app, cards)
	w.app.Do("select triggerd.import($1)", team.ID)
	w.awaitReader(team)
	return team
}

// withHandler runs a test in virtual time, with a running replica and an application that has a handler.
func withHandler(t *testing.T, test func(t *testing.T, w *world, h *appHandler)) {
	t.Helper()
	virtual(t, func(t *testing.T, w *world) {
		h := w.useHandler()
		w.start("one")
		test(t, w, h)
	})
}

// CloseTicket leaves the ticket of a killed replica open.
func (s *spy) CloseTicket(ctx context.Context, t *pgoutbox.Ticket) (pgoutbox.TicketState, error) {
	if s.isDead.Load() {
		return pgoutbox.TicketState{}, errKilled
	}
	return s.Database.CloseTicket(ctx, t)
}

// mortalStore leaves the rows of a killed replica claimed.
type mortalStore struct {
	trigger.Store
	spy *spy
}

func (s *mortalStore) EffectSettleMany(ctx context.Context, settles []trigger.Settle) ([]bool, error) {
	if s.spy.isDead.Load() {
		return nil, errKilled
	}
	return s.Store.EffectSettleMany(ctx, settles)
}

// launchesOf returns the launches of a trigger.
func (w *world) launchesOf(team testpg.Team, name string) []trigger.Effect {
	w.t.Helper()
	sub, err := w.store.Subscriptions().Get(w.t.Context(), team.ID, name)
	require.NoError(w.t, err)
	query := trigger.EffectQuery{TenantID: team.ID, EffectFilter: trigger.EffectFilter{SubscriptionID: sub.ID}, Limit: 1000}
	rows, err := w.store.EffectList(w.t.Context(), query)
	require.NoError(w.t, err)
	return rows
}
