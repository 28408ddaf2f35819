package testpg

import (
	"context"
	_ "embed"
	"fmt"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/app/postgres/schema"
	"github.com/triggerd/triggerd/internal/testing/wait"
)

// TablesSQL has the tables of a small application.
//
//go:embed tables.sql
var TablesSQL string

//go:embed kanban.sql
var integrationSQL string

// KanbanSQL has [TablesSQL], the application's queries and watches, and the grants of [App] and [Reader].
var KanbanSQL = TablesSQL + integrationSQL

const kanbanTemplate = "kanban"

// Kanban returns a database of the shared server with triggerd's schema and [KanbanSQL].
func Kanban(tb testing.TB) *Database {
	tb.Helper()
	return Shared(tb).Kanban(tb)
}

// Kanban returns a database with triggerd's schema and [KanbanSQL].
func (s *Server) Kanban(tb testing.TB) *Database {
	tb.Helper()
	require.NoError(tb, s.template())
	return s.create(tb, kanbanTemplate)
}

func (s *Server) createTemplate() error {
	ctx, cancel := context.WithTimeout(context.Background(), wait.Deadline)
	defer cancel()
	if err := s.run(ctx, Admin, "postgres", fmt.Sprintf("create database %s owner %s template template0", kanbanTemplate, Owner)); err != nil {
		return err
	}
	return s.run(ctx, Owner, kanbanTemplate, schema.SQL()+KanbanSQL)
}

// Team is a customer of the application, with one board. All fields are ids.
type Team struct {
	ID, Board string
	// The handler refuses to move a card to Full.
	Todo, Doing, Review, Done, Full string
	Labels, People, Cards           []string
}

// NewTeam creates a team in Tokyo with four labels, three people, and cards in Todo. It doesn't import the team.
func NewTeam(c *Conn, cards int) Team {
	c.tb.Helper()
	var team Team
	c.Do("begin")
	team.ID = Value[string](c, "insert into team (name, zone) values ('Team', 'Asia/Tokyo') returning id::text")
	team.Board = Value[string](c, "insert into board (team_id, title) values ($1, 'Work') returning id::text", team.ID)
	lists := Values[string](c, `insert into list (board_id, name, is_done)
		select $1, name, name = 'Done' from unnest('{Todo,Doing,Review,Done,Full}'::text[]) name returning id::text`, team.Board)
	team.Todo = lists[0]
	team.Doing = lists[1]
	team.Review = lists[2]
	team.Done = lists[3]
	team.Full = lists[4]
	team.Labels = Values[string](c, "insert into label (board_id, name) select $1, unnest('{a,b,c,d}'::text[]) returning id::text", team.Board)
	team.People = Values[string](c, "insert into person (name) select unnest('{Ann,Bo,Cy}'::text[]) returning id::text")
	c.Do("insert into member select $1, unnest($2::text[])::uuid", team.ID, team.People)
	team.Cards = Values[string](c, "insert into task (list_id, title) select $1, 'Card' from generate_series(1, $2) returning id::text", team.Todo, cards)
	c.Do("commit")
	return team
}

// Receive is the application's handler of the feed. It reports whether the launch had something to write.
func Receive(ctx context.Context, conn *pgx.Conn, tenant string, launch []byte) (stored bool, err error) {
	err = pgx.BeginTxFunc(ctx, conn, pgx.TxOptions{IsoLevel: pgx.ReadCommitted}, func(tx pgx.Tx) error {
		var result *string
		if err := tx.QueryRow(ctx, "select triggerd.receive($1, $2)::text", tenant, string(launch)).Scan(&result); err != nil || result == nil {
			return err
		}
		stored = true
		return Store(ctx, tx.Conn(), *result)
	})
	return stored && err == nil, err
}

// Store writes a result of triggerd.receive. The application has no locks, and so refuses them.
func Store(ctx context.Context, conn *pgx.Conn, result string) error {
	const with = "with result as (select r, (r ->> 'key')::bigint as card from cast($1::text as jsonb) r) "
	for _, write := range []string{
		`update task set list_id = l.id from result, list l, list own
		 where task.id = card and own.id = task.list_id and l.id = (r ->> 'move')::bigint and l.board_id = own.board_id and l.name <> 'Full'`,
		`update task set assignee_id = (select id from person where id = (r #>> '{assign,0}')::uuid) from result
		 where id = card and r ?| '{assign,unassign}'`,
		`update task set due_at = (nullif(r ->> 'due', '')::date + time '12:00') at time zone team.zone from result, list l, board b, team
		 where task.id = card and r ? 'due' and l.id = task.list_id and b.id = l.board_id and team.id = b.team_id`,
		`delete from task_label using result where task_id = card and r -> 'remove_labels' ? label_id::text`,
		`insert into task_label select card, label.id from result, jsonb_array_elements_text(r -> 'add_labels') added
		 join label on label.id = added::bigint on conflict do nothing`,
		`insert into comment (task_id, body) select id, r #>> '{comment,text}' from result, task where id = card and r ? 'comment'`,
	} {
		if _, err := conn.Exec(ctx, with+write, result); err != nil {
			return err
		}
	}
	return nil
}
