package schema_test

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/app/postgres/schema"
	"github.com/triggerd/triggerd/internal/testing/testpg"
	"github.com/triggerd/triggerd/internal/testing/wait"
)

type launchState struct {
	Key       string   `json:"key"`
	Version   int64    `json:"version"`
	Rev       int64    `json:"rev"`
	Column    string   `json:"column"`
	Labels    []string `json:"labels"`
	Assignees []string `json:"assignees"`
	Due       string   `json:"due"`
	Locked    bool     `json:"locked"`
}

type launchComment struct {
	ID   string `json:"id"`
	Text string `json:"text"`
}

type launch struct {
	State   launchState    `json:"state"`
	Comment *launchComment `json:"comment,omitempty"`
}

// launch plays a rule that changes triggerd's copy of a card, and returns the feed's launch.
func (r *rig) launch(key string, rule func(*launch)) []byte {
	r.t.Helper()
	at := place{r.team.ID, key}
	c, exists := r.cards[at]
	l := launch{State: launchState{
		Key: key, Version: r.versions[at], Rev: r.version(key).Rev + 1, Column: c.Column, Labels: c.Labels, Assignees: c.Assignees, Due: c.Due,
	}}
	if rule != nil {
		rule(&l)
	}
	if exists {
		r.cards[at] = card{Board: c.Board, Title: c.Title, Column: l.State.Column, Labels: l.State.Labels, Assignees: l.State.Assignees, Due: l.State.Due, Locked: l.State.Locked}
	}
	body, err := json.Marshal(l)
	require.NoError(r.t, err)
	return body
}

func (r *rig) receive(tenant string, body []byte) (stored bool) {
	r.t.Helper()
	stored, err := testpg.Receive(r.t.Context(), r.app.Conn, tenant, body)
	require.NoError(r.t, err)
	return stored
}

// beginReceiving calls receive in a transaction that stays open.
func (r *rig) beginReceiving(body []byte) (handler *testpg.Conn, result string) {
	r.t.Helper()
	handler = r.db.Connect(r.t, testpg.App)
	handler.Do("begin")
	return handler, testpg.Value[string](handler, "select triggerd.receive($1, $2)::text", r.team.ID, string(body))
}

func withComment(id string) func(*launch) {
	return func(l *launch) { l.Comment = &launchComment{ID: id, Text: "Comment " + id} }
}

func TestReceive_StoresAResultOnceAndSendsNothingBack(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	other := r.importTeam(1)
	body := r.launch(r.card, func(l *launch) {
		l.State.Column = r.team.Done
		l.State.Labels = r.team.Labels[:2]
		l.State.Assignees = r.team.People[:1]
		l.State.Due = "2031-01-02"
		withComment("c1")(l)
	})
	r.app.Do("select set_config('triggerd.actor', 'left over', false)")
	require.False(t, r.receive(other.ID, body), "another tenant's launch")
	require.True(t, r.receive(r.team.ID, body))
	require.False(t, r.receive(r.team.ID, body), "a repeat")
	require.False(t, r.receive(r.team.ID, []byte(`{"type": "test"}`)))
	require.Empty(t, r.changes())
	r.requireAgreement(r.team.ID, other.ID)
	require.Equal(t, []string{"Comment c1"}, testpg.Values[string](r.app, "select body from comment"))
	require.EqualValues(t, 1, r.version(r.card).Rev)

	_, err := testpg.Receive(t.Context(), r.app.Conn, r.team.ID, []byte(`"{}"`))
	require.Equal(t, schema.CodeSetup, sqlState(err), "a body that was encoded twice")
}

func TestReceive_MarksOnlyTheRefusedFields(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	handler, result := r.beginReceiving(r.launch(r.card, func(l *launch) {
		l.State.Column = r.team.Full
		l.State.Labels = r.team.Labels[:1]
		l.State.Locked = true
	}))
	require.NoError(t, testpg.Store(t.Context(), handler.Conn, result))
	handler.Do("update task set title = 'A side effect'; commit")
	require.Equal(t, []content{{Refusal: true, Move: r.team.Todo, Locked: new(false)}, {Actor: bot, Title: "A side effect"}}, r.changes())
	r.requireAgreement(r.team.ID)
}

func TestReceive_OutsideATransactionRefusesTheResult(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	r.app.Do("select triggerd.receive($1, $2)", r.team.ID, string(r.launch(r.card, func(l *launch) { l.State.Column = r.team.Done })))
	r.app.Do("update task set list_id = $1", r.team.Done)
	require.Equal(t, []content{{Refusal: true, Move: r.team.Todo}, {Actor: bot, Move: r.team.Done}}, r.changes())
}

func TestReceive_KeepsOnlyTheCommentOfAResultThatAnEditHasCrossed(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	body := r.launch(r.card, func(l *launch) {
		l.State.Column = r.team.Done
		withComment("c1")(l)
	})
	r.move(r.card, r.team.Doing, "bo")
	require.True(t, r.receive(r.team.ID, body))
	require.Equal(t, []content{{Actor: "bo", Move: r.team.Doing}}, r.changes())
	r.requireAgreement(r.team.ID)

	r.app.Do("update task set archived = true")
	r.drain()
	require.True(t, r.receive(r.team.ID, r.launch(r.card, withComment("c2"))), "an archived card still gets its comment")
	require.Empty(t, r.changes())
	require.Len(t, testpg.Values[string](r.app, "select body from comment"), 2)
}

func TestReceive_NeverRevertsAWriteThatNoWatchSaw(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	body := r.launch(r.card, func(l *launch) { l.State.Column = r.team.Done })
	r.db.Connect(t, testpg.Admin).Do("set session_replication_role = replica; update task set list_id = " + r.team.Doing)
	require.False(t, r.receive(r.team.ID, body))
	require.Equal(t, []content{{Actor: bot, Move: r.team.Doing}}, r.changes())
}

func TestReceive_IsAbortedIfAPersonCommitsFirst(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	handler, result := r.beginReceiving(r.launch(r.card, func(l *launch) { l.State.Column = r.team.Done }))
	r.move(r.card, r.team.Doing, "cy")
	require.Empty(t, r.changes(), "collect doesn't wait for the handler")
	require.NoError(t, testpg.Store(t.Context(), handler.Conn, result))
	_, err := handler.Exec(t.Context(), "commit")
	require.Equal(t, serializationFailure, sqlState(err))
	require.Equal(t, []content{{Actor: "cy", Move: r.team.Doing}}, r.changes())
	r.requireAgreement(r.team.ID)
}

func TestReceive_LosesADeadlockWithAPerson(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	// The person's check for deadlocks comes long after the handler's timeout, also on a busy machine.
	admin := r.db.Connect(t, testpg.Admin)
	admin.Do("alter database " + r.db.Name + " set deadlock_timeout = '1min'")
	person := r.db.Connect(t, testpg.App)
	handler, _ := r.beginReceiving(r.launch(r.card, func(l *launch) { l.State.Column = r.team.Done }))
	handler.Do("update task set list_id = $1", r.team.Done)
	person.Do("begin; update board set title = 'Renamed'")
	pid := person.PgConn().PID()
	personEnded := inBackground(t, person, "update task set title = 'Edited'; commit")
	r.awaitBlocked(pid)
	_, err := handler.Exec(t.Context(), "update board set title = title")
	require.Equal(t, lockNotAvailable, sqlState(err))
	require.NoError(t, wait.Receive(t, "the person's commit", personEnded))
}

func TestReceive_RepairsACardAfterARestore(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	require.False(t, r.receive(r.team.ID, r.launch(r.card, func(l *launch) { l.State.Version++ })))
	require.Equal(t, []string{"import"}, kinds(r.changes()), "triggerd is ahead")
	require.False(t, r.receive(r.team.ID, r.launch("777", withComment("c1"))))
	require.Equal(t, []string{"delete"}, kinds(r.changes()), "only triggerd has the card")
}

func TestReceive_DoesNotHoldUpOtherCardsOfItsBoard(t *testing.T) {
	t.Parallel()
	r := newRig(t, 2)
	body := r.launch(r.card, withComment("c1"))
	r.app.Do("update board set title = 'Renamed'")
	r.move(r.card, r.team.Doing, "ann")
	handler, _ := r.beginReceiving(body) // sends the board, and keeps its lock
	r.move(r.team.Cards[1], r.team.Done, "bo")
	require.Equal(t, []content{{Actor: "bo", Move: r.team.Done}}, r.changes())
	handler.Do("commit")
	require.Equal(t, []content{{Actor: "ann", Move: r.team.Doing}}, r.changes())
}
