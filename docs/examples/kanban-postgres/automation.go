package main

import (
	"errors"
	"io"
	"net/http"

	"github.com/jackc/pgx/v5"
)

// openAutomations leads a team's administrator to the team's triggers. A team costs triggerd nothing before its first click.
func (a *app) openAutomations(w http.ResponseWriter, r *http.Request) error {
	u, err := a.userOf(r)
	if err != nil {
		return err
	}
	// A trigger can read and change every card of the team.
	if !u.isAdmin {
		return inputError{http.StatusForbidden, "only the team's administrators can open the automations"}
	}
	var link string
	err = a.db.QueryRow(r.Context(), "select triggerd.link(id, $2, name => name) from team where id = $1", u.team, u.id).Scan(&link)
	if err != nil {
		return err
	}
	http.Redirect(w, r, link, http.StatusFound)
	return nil
}

// work is what triggerd.receive returns: an offered action, or else a result.
type work struct {
	Tenant string `json:"tenant"`
	Key    string `json:"key"` // the card's id
	action
	result
}

// receive is triggerd's handler. The commit acknowledges the launch, and without a commit triggerd retries.
// The route needs no authentication, because triggerd.receive returns null unless the body has a valid ticket.
func (a *app) receive(_ http.ResponseWriter, r *http.Request) error {
	ctx := r.Context()
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return err
	}
	return pgx.BeginFunc(ctx, a.db, func(tx pgx.Tx) error {
		var w *work
		if err := tx.QueryRow(ctx, "select triggerd.receive($1)", string(body)).Scan(&w); err != nil || w == nil {
			return err
		}
		if w.Action == "" {
			return w.store(ctx, tx)
		}
		err := w.perform(ctx, tx)
		if input, ok := errors.AsType[inputError](err); ok {
			_, err = tx.Exec(ctx, "select triggerd.decline($1)", input.message)
		}
		return err
	})
}
