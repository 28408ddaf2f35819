package main

import (
	"context"
	"net/http"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"
)

// entry is a list or a label. A new one has no id.
type entry struct {
	ID     string `json:"_id"`
	Name   string `json:"name"`
	IsDone *bool  `json:"isDone"` // of a list; nil keeps it
}

func checkBoard(ctx context.Context, tx pgx.Tx, team, board string) error {
	err := tx.QueryRow(ctx, "select from board where team_id = $1 and id = $2", team, board).Scan()
	return ifNoRows(err, http.StatusNotFound, "there is no such board")
}

// checkList accepts only a board of the team, and a list of that board.
func checkList(ctx context.Context, tx pgx.Tx, team, board, list string) error {
	if err := checkBoard(ctx, tx, team, board); err != nil {
		return err
	}
	err := tx.QueryRow(ctx, "select from list where board_id = $1 and id = $2", board, list).Scan()
	return ifNoRows(err, http.StatusUnprocessableEntity, "the board has no such list")
}

// putBoard creates or edits a board. A removed list takes its cards with it, and a removed label leaves its cards.
func putBoard(r *http.Request, tx pgx.Tx, u user) error {
	ctx := r.Context()
	board := r.PathValue("board")
	var edit struct {
		Title  string  `json:"title"`
		Lists  []entry `json:"lists"`
		Labels []entry `json:"labels"`
	}
	if err := readJSON(r, &edit); err != nil {
		return err
	}
	if edit.Title != "" {
		_, err := tx.Exec(ctx, `
			insert into board (id, team_id, title) values ($1, $2, $3)
			on conflict (id) do update set title = $3 where board.team_id = excluded.team_id`, board, u.team, edit.Title)
		if err != nil {
			return err
		}
	}
	if err := checkBoard(ctx, tx, u.team, board); err != nil {
		return err
	}
	var writes pgx.Batch
	if edit.Lists != nil {
		writes.Queue("delete from list where board_id = $1 and id <> all($2)", board, assignIDs(edit.Lists))
	}
	for position, list := range edit.Lists {
		writes.Queue(`
			insert into list (id, board_id, name, position, is_done) values ($1, $2, $3, $4, coalesce($5, false))
			on conflict (id) do update set name = $3, position = $4, is_done = coalesce($5, list.is_done)
			where list.board_id = excluded.board_id`, list.ID, board, list.Name, position, list.IsDone)
	}
	if edit.Labels != nil {
		writes.Queue("delete from label where board_id = $1 and id <> all($2)", board, assignIDs(edit.Labels))
	}
	for _, label := range edit.Labels {
		writes.Queue(`
			insert into label (id, board_id, name) values ($1, $2, $3)
			on conflict (id) do update set name = $3 where label.board_id = excluded.board_id`, label.ID, board, label.Name)
	}
	return tx.SendBatch(ctx, &writes).Close()
}

// assignIDs gives each new entry an id, and returns all ids.
func assignIDs(entries []entry) []string {
	ids := make([]string, len(entries))
	for i := range entries {
		if entries[i].ID == "" {
			entries[i].ID = uuid.NewString()
		}
		ids[i] = entries[i].ID
	}
	return ids
}

func deleteBoard(r *http.Request, tx pgx.Tx, u user) error {
	_, err := tx.Exec(r.Context(), "delete from board where team_id = $1 and id = $2", u.team, r.PathValue("board"))
	return err
}

// moveAllCards moves the cards of a list to another list of the board.
func moveAllCards(r *http.Request, tx pgx.Tx, u user) error {
	var move struct {
		To string `json:"to"`
	}
	if err := readJSON(r, &move); err != nil {
		return err
	}
	from := r.PathValue("list")
	for _, list := range []string{from, move.To} {
		if err := checkList(r.Context(), tx, u.team, r.PathValue("board"), list); err != nil {
			return err
		}
	}
	_, err := tx.Exec(r.Context(), "update card set list_id = $2, updated_at = now() where list_id = $1 and not archived", from, move.To)
	return err
}
