package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"
)

// action is one of the actions that automation.sql offers.
type action struct {
	Action string `json:"action"`
	// Members choose the Args, so create checks them as it checks a user's input.
	Args struct{ Title, Board, List string } `json:"args"`
}

// perform carries out the action. It returns an inputError only before its first write, because a declined action commits too.
func (w *work) perform(ctx context.Context, tx pgx.Tx) error {
	switch w.Action {
	case "create-card":
		c := card{id: uuid.NewString(), team: w.Tenant, board: w.Args.Board, List: w.Args.List, Title: w.Args.Title}
		return c.create(ctx, tx, "")
	case "archive-card":
		if w.Key == "" {
			return inputError{http.StatusUnprocessableEntity, "there is no card to archive"}
		}
		c, err := lockCard(ctx, tx, w.Tenant, w.Key)
		if errors.Is(err, errNoSuchCard) {
			return nil // a person has deleted the card meanwhile
		}
		if err != nil {
			return err
		}
		c.Archived = true
		return c.save(ctx, tx)
	default:
		// This is no inputError, because no member can cause or fix it.
		return fmt.Errorf("there is no action %q", w.Action)
	}
}
