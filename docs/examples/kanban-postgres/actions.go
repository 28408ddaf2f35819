package main

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"
)

// errNoSuchAction is no inputError, because no member can cause or fix it.
var errNoSuchAction = errors.New("there is no such action")

// action is the launch of one of the actions that tenantFile offers.
type action struct {
	Type string
	Bot  struct{ Name string }
	Card struct{ Key string }
	// Members choose the Args, so create checks them as it checks a user's input.
	Args struct{ Title, Board, List string }
}

// perform handles the launch of an offered action.
func (a *app) perform(_ http.ResponseWriter, r *http.Request) error {
	ctx := r.Context()
	team := r.PathValue("team")
	key := r.Header.Get("Webhook-Id")
	body, err := a.verifiedBody(r)
	if err != nil {
		return err
	}
	var launch action
	if err := json.Unmarshal(body, &launch); err != nil || launch.Type == "test" {
		return err
	}
	if _, err := a.db.Exec(ctx, "delete from launch where team_id = $1 and created_at < now() - interval '7 days'", team); err != nil {
		return err
	}
	return pgx.BeginFunc(ctx, a.db, func(tx pgx.Tx) error {
		// A launch can arrive twice.
		inserted, err := tx.Exec(ctx, "insert into launch (team_id, key) values ($1, $2) on conflict do nothing", team, key)
		if err != nil || inserted.RowsAffected() == 0 {
			return err
		}
		// With a cause, other rules react to the change, and triggerd cuts loops.
		if _, err := tx.Exec(ctx, "select set_config('triggerd.cause', $1, true)", key); err != nil {
			return err
		}
		return launch.write(ctx, tx, team)
	})
}

func (launch *action) write(ctx context.Context, tx pgx.Tx, team string) error {
	switch launch.Bot.Name {
	case "create-card":
		c := card{id: uuid.NewString(), team: team, board: launch.Args.Board, List: launch.Args.List, Title: launch.Args.Title}
		return c.create(ctx, tx, "")
	case "archive-card":
		if launch.Card.Key == "" {
			return inputError{http.StatusUnprocessableEntity, "there is no card to archive"}
		}
		c, err := lockCard(ctx, tx, team, launch.Card.Key)
		if errors.Is(err, errNoSuchCard) {
			return nil // a person has deleted the card meanwhile
		}
		if err != nil {
			return err
		}
		c.Archived = true
		return c.save(ctx, tx)
	default:
		return errNoSuchAction
	}
}
