package main

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
)

// card has the fields that a user can edit.
type card struct {
	Title       string     `json:"title"`
	Description string     `json:"description"`
	List        string     `json:"list"`
	Labels      []string   `json:"labels"`
	Assignees   []string   `json:"assignees"`
	Priority    *string    `json:"priority"`
	Completed   bool       `json:"completed"`
	Locked      bool       `json:"locked"`
	Archived    bool       `json:"archived"`
	DueAt       *time.Time `json:"dueAt"`

	id, team, board, timeZone string
	removedDueAt              *time.Time
}

var errNoSuchCard = inputError{http.StatusNotFound, "there is no such card"}

// lockCard returns a team's card, which no other transaction can then change until this one ends.
func lockCard(ctx context.Context, tx pgx.Tx, team, id string) (card, error) {
	c := card{id: id, team: team}
	// The lock has its own statement, so that the query sees all that the lock's former holder has written.
	if _, err := tx.Exec(ctx, "select from card where id = $1 for update", id); err != nil {
		return c, err
	}
	err := tx.QueryRow(ctx, `
		select b.id, team.time_zone, c.list_id, c.title, c.description, c.priority, c.completed, c.locked, c.archived, c.due_at, c.removed_due_at,
			array(select label_id::text from card_label where card_id = c.id),
			array(select member_id::text from card_assignee where card_id = c.id)
		from card c join list l on l.id = c.list_id join board b on b.id = l.board_id join team on team.id = b.team_id
		where team.id = $1 and c.id = $2`, team, id).
		Scan(&c.board, &c.timeZone, &c.List, &c.Title, &c.Description, &c.Priority, &c.Completed, &c.Locked, &c.Archived, &c.DueAt,
			&c.removedDueAt, &c.Labels, &c.Assignees)
	return c, ifNoRows(err, errNoSuchCard.status, errNoSuchCard.message)
}

func (c *card) check(ctx context.Context, tx pgx.Tx) error {
	if strings.TrimSpace(c.Title) == "" {
		return inputError{http.StatusUnprocessableEntity, "the card needs a title"}
	}
	return checkList(ctx, tx, c.team, c.board, c.List)
}

// create inserts the card with the team's next number. The author is "" for a rule's card.
func (c *card) create(ctx context.Context, tx pgx.Tx, author string) error {
	if err := c.check(ctx, tx); err != nil {
		return err
	}
	_, err := tx.Exec(ctx, `
		with counted as (update team set card_count = card_count + 1 where id = $1 returning card_count)
		insert into card (id, list_id, title, number, created_by)
		values ($2, $3, $4, (select card_count from counted), nullif($5, ''))`, c.team, c.id, c.List, c.Title, author)
	if err != nil {
		return err
	}
	return c.save(ctx, tx)
}

// save writes the card's fields. It leaves out each label that the board lacks, and each assignee that the team lacks.
func (c *card) save(ctx context.Context, tx pgx.Tx) error {
	var writes pgx.Batch
	writes.Queue(`
		update card set list_id = $2, title = $3, description = $4, priority = $5, completed = $6, locked = $7, archived = $8,
			due_at = $9, removed_due_at = case when $9::timestamptz is null then coalesce(due_at, removed_due_at) end, updated_at = now()
		where id = $1`, c.id, c.List, c.Title, c.Description, c.Priority, c.Completed, c.Locked, c.Archived, c.DueAt)
	writes.Queue(`
		with wanted as (select id from label where board_id = $2 and id = any($3)),
			removed as (delete from card_label where card_id = $1::text and label_id not in (table wanted))
		insert into card_label select $1, id from wanted on conflict do nothing`, c.id, c.board, c.Labels)
	writes.Queue(`
		with wanted as (select id from member where team_id = $2 and id = any($3)),
			removed as (delete from card_assignee where card_id = $1::text and member_id not in (table wanted))
		insert into card_assignee select $1, id from wanted on conflict do nothing`, c.id, c.team, c.Assignees)
	return tx.SendBatch(ctx, &writes).Close()
}

// putCard creates a card, or changes the fields that the request has.
func putCard(r *http.Request, tx pgx.Tx, u user) error {
	ctx := r.Context()
	c, err := lockCard(ctx, tx, u.team, r.PathValue("card"))
	isNew := errors.Is(err, errNoSuchCard)
	if err != nil && !isNew {
		return err
	}
	c.board = r.PathValue("board")
	if err := readJSON(r, &c); err != nil {
		return err
	}
	if isNew {
		return c.create(ctx, tx, u.id)
	}
	if err := c.check(ctx, tx); err != nil {
		return err
	}
	return c.save(ctx, tx)
}

func deleteCard(r *http.Request, tx pgx.Tx, u user) error {
	c, err := lockCard(r.Context(), tx, u.team, r.PathValue("card"))
	if err != nil {
		return err
	}
	_, err = tx.Exec(r.Context(), "delete from card where id = $1", c.id)
	return err
}

func postComment(r *http.Request, tx pgx.Tx, u user) error {
	var comment struct {
		Text string `json:"text"`
	}
	if err := readJSON(r, &comment); err != nil {
		return err
	}
	c, err := lockCard(r.Context(), tx, u.team, r.PathValue("card"))
	switch {
	case err != nil:
		return err
	case c.Locked:
		return inputError{http.StatusConflict, "the card is locked"}
	case strings.TrimSpace(comment.Text) == "":
		return inputError{http.StatusUnprocessableEntity, "the comment needs a text"}
	}
	_, err = tx.Exec(r.Context(), "insert into comment (card_id, author_id, body) values ($1, $2, $3)", c.id, u.id, comment.Text)
	return err
}
