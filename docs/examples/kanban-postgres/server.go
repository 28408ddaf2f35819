package main

import (
	_ "embed"
	"encoding/json"
	"errors"
	"log"
	"net/http"
	"path/filepath"
	"strings"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

const maxBody = 4 << 20

//go:embed page.sql
var pageQuery string

func (a *app) routes() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /{$}", func(w http.ResponseWriter, r *http.Request) { http.ServeFile(w, r, a.page) })
	mux.Handle("GET /page/", http.StripPrefix("/page/", http.FileServer(http.Dir(filepath.Join(filepath.Dir(a.page), "page")))))
	mux.Handle("GET /teams", handler(a.listTeams))
	mux.Handle("GET /teams/{team}", handler(a.showTeam))
	mux.Handle("PUT /teams/{team}/boards/{board}", a.asUser(putBoard))
	mux.Handle("DELETE /teams/{team}/boards/{board}", a.asUser(deleteBoard))
	mux.Handle("POST /teams/{team}/boards/{board}/lists/{list}/move", a.asUser(moveAllCards))
	mux.Handle("PUT /teams/{team}/boards/{board}/cards/{card}", a.asUser(putCard))
	mux.Handle("DELETE /teams/{team}/cards/{card}", a.asUser(deleteCard))
	mux.Handle("POST /teams/{team}/cards/{card}/comments", a.asUser(postComment))

	mux.Handle("GET /teams/{team}/automations", handler(a.openAutomations))
	mux.Handle("POST /triggerd", handler(a.receive))
	return http.MaxBytesHandler(mux, maxBody)
}

// user is a member of a team.
type user struct {
	team, id string
	isAdmin  bool
}

// userOf returns the request's user, who must be a member of the team in the path.
func (a *app) userOf(r *http.Request) (user, error) {
	u := user{team: r.PathValue("team"), id: r.Header.Get("X-User")}
	if u.id == "" {
		u.id = r.URL.Query().Get("user")
	}
	err := a.db.QueryRow(r.Context(), "select is_admin from member where team_id = $1 and id = $2", u.team, u.id).Scan(&u.isAdmin)
	return u, ifNoRows(err, http.StatusForbidden, "you are not a member of this team")
}

// asUser runs a user's write in one transaction, whose actor is the user.
func (a *app) asUser(write func(r *http.Request, tx pgx.Tx, u user) error) handler {
	return func(_ http.ResponseWriter, r *http.Request) error {
		u, err := a.userOf(r)
		if err != nil {
			return err
		}
		return pgx.BeginFunc(r.Context(), a.db, func(tx pgx.Tx) error {
			if _, err := tx.Exec(r.Context(), "select set_config('triggerd.actor', $1, true)", u.id); err != nil {
				return err
			}
			return write(r, tx, u)
		})
	}
}

func (a *app) listTeams(w http.ResponseWriter, r *http.Request) error {
	return a.respondWithQuery(w, r, `
		select to_json(array(
			select json_build_object('_id', team.id, 'name', team.name, 'timeZone', team.time_zone,
				'members', array(select json_build_object('_id', id) from member where team_id = team.id order by id))
			from team order by team.name))`)
}

func (a *app) showTeam(w http.ResponseWriter, r *http.Request) error {
	u, err := a.userOf(r)
	if err != nil {
		return err
	}
	return a.respondWithQuery(w, r, pageQuery, u.team)
}

// respondWithQuery responds with the JSON that a query returns.
func (a *app) respondWithQuery(w http.ResponseWriter, r *http.Request, query string, args ...any) error {
	var body json.RawMessage
	if err := a.db.QueryRow(r.Context(), query, args...).Scan(&body); err != nil {
		return err
	}
	w.Header().Set("Content-Type", "application/json")
	return json.NewEncoder(w).Encode(body)
}

// readJSON decodes the request's body. Fields that the body lacks keep their values.
func readJSON[T any](r *http.Request, into *T) error {
	if err := json.NewDecoder(r.Body).Decode(into); err != nil {
		return inputError{http.StatusBadRequest, "read the request: " + err.Error()}
	}
	return nil
}

// inputError rejects a user's input, with a message that the user may read.
type inputError struct {
	status  int
	message string
}

func (e inputError) Error() string { return e.message }

// ifNoRows turns the error of a query that has found nothing into an inputError.
func ifNoRows(err error, status int, message string) error {
	if errors.Is(err, pgx.ErrNoRows) {
		return inputError{status, message}
	}
	return err
}

// handler responds with its error, if it has one.
type handler func(w http.ResponseWriter, r *http.Request) error

func (h handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	err := h(w, r)
	if err == nil {
		return
	}
	status := http.StatusInternalServerError
	var input inputError
	switch {
	case errors.As(err, &input):
		status = input.status
	case isInvalidValue(err):
		status = http.StatusUnprocessableEntity
	case r.Context().Err() == nil: // a client that has left is no failure
		log.Println(err)
	}
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	json.NewEncoder(w).Encode(map[string]string{"error": err.Error()})
}

// isInvalidValue reports whether a value doesn't fit its column's type (SQLSTATE class 22) or a constraint (class 23).
func isInvalidValue(err error) bool {
	var failure *pgconn.PgError
	if !errors.As(err, &failure) {
		return false
	}
	return strings.HasPrefix(failure.Code, "22") || strings.HasPrefix(failure.Code, "23")
}
