package schema_test

import (
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/model/changejson"
	"github.com/triggerd/triggerd/internal/testing/testpg"
	"github.com/triggerd/triggerd/internal/testing/wait"
)

// card is a card as triggerd has it, and as the fields "create", "import" and "state" describe it.
type card struct {
	Board     string    `json:"board"`
	Column    string    `json:"column"`
	Title     string    `json:"title"`
	Labels    []string  `json:"labels"`
	Assignees []string  `json:"assignees"`
	Due       string    `json:"due"`
	Locked    bool      `json:"locked"`
	ActiveAt  time.Time `json:"active_at"`
}

// content is what a change says, without its bookkeeping.
type content struct {
	Actor        string   `json:"actor"`
	Cause        string   `json:"cause"`
	Refusal      bool     `json:"refusal"`
	Returns      bool     `json:"returns"`
	Create       *card    `json:"create"`
	Import       *card    `json:"import"`
	Delete       bool     `json:"delete"`
	Move         string   `json:"move"`
	Title        string   `json:"title"`
	Comment      string   `json:"comment"`
	AddLabels    []string `json:"add_labels"`
	RemoveLabels []string `json:"remove_labels"`
	Assign       []string `json:"assign"`
	Unassign     []string `json:"unassign"`
	Due          *string  `json:"due"`
	Locked       *bool    `json:"locked"`
}

type change struct {
	content

	Board string    `json:"board"`
	At    time.Time `json:"at"`
	Bulk  string    `json:"bulk"`
}

// row is a row of triggerd.read.
type row struct {
	ID      int64
	Tenant  string
	Kind    string
	Key     string
	Version int64
	At      time.Time
	Change  json.RawMessage
}

func (r row) decode(tb testing.TB) (c change) {
	tb.Helper()
	require.NoError(tb, json.Unmarshal(r.Change, &c))
	return c
}

// The actors of what no person did.
const (
	bot       = "bot:application"
	migration = "bot:migration"
)

type place struct{ tenant, key string }

// rig has a database with one imported team, and plays triggerd's reader.
type rig struct {
	t                  *testing.T
	db                 *testpg.Database
	app, owner, reader *testpg.Conn
	team               testpg.Team
	card               string

	// These are triggerd's copies.
	cards    map[place]card
	versions map[place]int64
	boards   map[place]json.RawMessage
}

func newRig(t *testing.T, cards int) *rig {
	t.Helper()
	r := connectRig(t, testpg.Kanban(t))
	r.team = r.importTeam(cards)
	r.card = r.team.Cards[0]
	return r
}

func connectRig(t *testing.T, db *testpg.Database) *rig {
	t.Helper()
	return &rig{
		t: t, db: db, app: db.Connect(t, testpg.App), owner: db.Connect(t, testpg.Owner), reader: db.Connect(t, testpg.Reader),
		cards: map[place]card{}, versions: map[place]int64{}, boards: map[place]json.RawMessage{},
	}
}

func (r *rig) importTeam(cards int) testpg.Team {
	r.t.Helper()
	team := testpg.NewTeam(r.app, cards)
	r.app.Do("select triggerd.import($1)", team.ID)
	r.drain()
	return team
}

func (r *rig) move(key, column, actor string) {
	r.t.Helper()
	r.app.As(actor, func() { r.app.Do("update task set list_id = $1 where id = $2", column, key) })
}

func rows[T any](c *testpg.Conn, t *testing.T, sql string, args ...any) []T {
	t.Helper()
	result, err := c.Query(t.Context(), sql, args...)
	require.NoError(t, err)
	values, err := pgx.CollectRows(result, pgx.RowToStructByPos[T])
	require.NoError(t, err)
	return values
}

func (r *rig) collect(skip ...string) int {
	r.t.Helper()
	return testpg.Value[int](r.reader, "select handled from triggerd.collect($1)", skip)
}

func (r *rig) read(skip ...string) []row {
	r.t.Helper()
	return rows[row](r.reader, r.t, "select * from triggerd.read(1000, 8000000, $1)", skip)
}

// round collects once, and applies the outbox.
func (r *rig) round(skip ...string) (applied []row, isIdle bool) {
	r.t.Helper()
	handled := r.collect(skip...)
	applied = r.read(skip...)
	var ids []int64
	for _, next := range applied {
		r.apply(next)
		ids = append(ids, next.ID)
	}
	r.reader.Do("select triggerd.done($1)", ids)
	return applied, handled == 0 && len(applied) == 0
}

func (r *rig) drain(skip ...string) (all []row) {
	r.t.Helper()
	for {
		applied, isIdle := r.round(skip...)
		if isIdle {
			return all
		}
		all = append(all, applied...)
	}
}

// changes drains the schema, and returns the card changes.
func (r *rig) changes() []content {
	r.t.Helper()
	return contents(r.t, r.drain())
}

func contents(t *testing.T, applied []row) (all []content) {
	t.Helper()
	for _, next := range applied {
		if next.Kind == "card" {
			all = append(all, next.decode(t).content)
		}
	}
	return all
}

// kinds says of each change whether it is a create, a return, an import, a delete or an edit.
func kinds(changes []content) (all []string) {
	for _, c := range changes {
		switch {
		case c.Create != nil:
			all = append(all, "create")
		case c.Returns:
			all = append(all, "return")
		case c.Import != nil:
			all = append(all, "import")
		case c.Delete:
			all = append(all, "delete")
		default:
			all = append(all, "edit")
		}
	}
	return all
}

// apply changes triggerd's copies, and fails the test if triggerd would not accept the change.
func (r *rig) apply(next row) {
	r.t.Helper()
	c := next.decode(r.t)
	at := place{next.Tenant, next.Key}
	requireValid(r.t, next)
	if next.Kind == "board" {
		r.boards[at] = next.Change
		if c.Delete {
			delete(r.boards, at)
		}
		return
	}
	if c.Delete || c.Import != nil || c.Create != nil {
		require.Greater(r.t, next.Version, r.versions[at], "%s", next.Change)
	} else {
		require.Equal(r.t, r.versions[at]+1, next.Version, "%s", next.Change)
	}
	r.versions[at] = next.Version
	before, exists := r.cards[at]
	switch {
	case c.Delete:
		delete(r.cards, at)
	case c.Create != nil:
		require.False(r.t, exists, "%s", next.Change)
		r.cards[at] = *c.Create
	case c.Import != nil:
		r.cards[at] = *c.Import
	default:
		require.True(r.t, exists, "%s", next.Change)
		r.cards[at] = edited(before, c)
	}
}

// requireValid reads a change as triggerd does.
func requireValid(t *testing.T, next row) {
	t.Helper()
	var fields changejson.Object
	require.NoError(t, json.Unmarshal(next.Change, &fields))
	if next.Kind == "board" {
		board, err := changejson.ReadBoard(fields)
		require.NoError(t, err)
		require.NoError(t, board.Validate(), "%s", next.Change)
		return
	}
	delete(fields, "returns")
	delete(fields, "base")
	card, err := changejson.Read(fields)
	require.NoError(t, err)
	require.NoError(t, card.Validate(), "%s", next.Change)
}

func edited(c card, edit change) card {
	if edit.Board != "" {
		c.Board = edit.Board
	}
	if edit.Move != "" {
		c.Column = edit.Move
	}
	if edit.Title != "" {
		c.Title = edit.Title
	}
	if edit.Due != nil {
		c.Due = *edit.Due
	}
	if edit.Locked != nil {
		c.Locked = *edit.Locked
	}
	c.Labels = withMembers(c.Labels, edit.AddLabels, edit.RemoveLabels)
	c.Assignees = withMembers(c.Assignees, edit.Assign, edit.Unassign)
	return c
}

// withMembers returns a sorted set, which is nil if it is empty.
func withMembers(set, add, remove []string) []string {
	members := map[string]bool{}
	for _, member := range slices.Concat(set, add) {
		members[member] = !slices.Contains(remove, member)
	}
	maps.DeleteFunc(members, func(_ string, isIn bool) bool { return !isIn })
	return slices.Sorted(maps.Keys(members))
}

// requireAgreement compares triggerd's copies with the application's tables. It doesn't use the defined query.
func (r *rig) requireAgreement(tenants ...string) {
	r.t.Helper()
	type task struct {
		Tenant, Key, Board, Column, Title string
		Labels, Assignees                 []string
		Due                               string
	}
	want := map[place]card{}
	for _, t := range rows[task](r.app, r.t, `
		select team.id::text, t.id::text, b.id::text, list_id::text, t.title, array(select label_id::text from task_label where task_id = t.id),
		  array_remove(array[assignee_id::text], null), case when due_at > '1900-01-01' then (due_at at time zone zone)::date::text else '' end
		from task t join list l on l.id = list_id join board b on b.id = board_id join team on team.id = team_id
		where team.id::text = any($1) and not t.archived and not b.archived`, tenants) {
		want[place{t.Tenant, t.Key}] = edited(card{Board: t.Board, Column: t.Column, Title: t.Title, Labels: t.Labels, Assignees: t.Assignees, Due: t.Due}, change{})
	}
	got := map[place]card{}
	for at, c := range r.cards {
		c.ActiveAt = time.Time{}
		got[at] = edited(c, change{})
	}
	require.Equal(r.t, want, got)
}

// version is a row of triggerd.versions.
type version struct {
	Key          string
	Version, Rev int64
	IsDeleted    bool
	PendingFrom  *int64
	Mark         int64
	Error        *string
	IsImported   bool
}

func (v version) waitsFor(mark int64) bool { return v.PendingFrom != nil && *v.PendingFrom <= mark }

func (r *rig) version(key string) version {
	r.t.Helper()
	return rows[version](r.reader, r.t, "select * from triggerd.versions($1, $2)", r.team.ID, []string{key})[0]
}

func (r *rig) stuckErrors() []string {
	r.t.Helper()
	return testpg.Values[string](r.reader, "select error from triggerd.stuck_keys()")
}

// retryNow makes the retries of stuck keys due.
func (r *rig) retryNow() {
	r.t.Helper()
	r.owner.Do("update triggerd.stuck set retry_at = now() where retry_at is not null")
}

// finding is a row of triggerd.problems or triggerd.advice.
type finding struct{ Code, Subject, Message string }

func (r *rig) findings(function string) []finding {
	r.t.Helper()
	return rows[finding](r.reader, r.t, "select * from triggerd."+function+"()")
}

// awaitBlocked waits until a connection waits for a lock.
func (r *rig) awaitBlocked(pid uint32) {
	r.t.Helper()
	wait.Until(r.t, "a wait for a lock", func() bool {
		return testpg.Value[bool](r.reader, "select exists (select from pg_locks where pid = $1 and not granted)", pid)
	})
}

// inBackground starts a statement that is expected to wait.
func inBackground(t *testing.T, c *testpg.Conn, sql string) <-chan error {
	t.Helper()
	ended := make(chan error, 1)
	go func() {
		_, err := c.Exec(t.Context(), sql)
		ended <- err
	}()
	return ended
}

func sqlState(err error) string {
	if refused, ok := errors.AsType[*pgconn.PgError](err); ok {
		return refused.Code
	}
	return ""
}

// PostgreSQL's own SQLSTATEs.
const (
	serializationFailure  = "40001"
	deadlockDetected      = "40P01"
	insufficientPrivilege = "42501"
	lockNotAvailable      = "55P03"
)
