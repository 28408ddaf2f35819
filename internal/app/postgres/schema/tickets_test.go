package schema_test

import (
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/app/postgres/schema"
	"github.com/triggerd/triggerd/internal/testing/testpg"
	"github.com/triggerd/triggerd/internal/testing/wait"
)

const noteLaunch = `{"action": "note", "key": null, "args": {"text": "hello"}}`

// ticket is one attempt of a launch.
type ticket struct {
	rig       *rig
	key, body string
	hash      []byte
	// outcome is that of open_ticket.
	outcome string
}

func newOfferingRig(t *testing.T) *rig {
	t.Helper()
	r := newRig(t, 1)
	r.owner.Do("select triggerd.offer('note', 'Take a note')")
	return r
}

func (r *rig) openTicket(key, tenant, lasts string, retry int) ticket {
	r.t.Helper()
	code := rand.Text()
	hash := sha256.Sum256([]byte(code))
	outcome := testpg.Value[string](r.reader, "select outcome from triggerd.open_ticket($1, $2, $3, $4, $5::text::interval, $6)", key, hash[:], tenant, noteLaunch, lasts, retry)
	return ticket{rig: r, key: key, body: fmt.Sprintf(`{"ticket":%q}`, code), hash: hash[:], outcome: outcome}
}

func (r *rig) freshTicket(key string) ticket {
	r.t.Helper()
	opened := r.openTicket(key, r.team.ID, "10 minutes", 0)
	require.Equal(r.t, "open", opened.outcome)
	return opened
}

func (k ticket) end() string {
	k.rig.t.Helper()
	return testpg.Value[string](k.rig.reader, "select outcome from triggerd.close_ticket($1, $2)", k.key, k.hash)
}

func receiveBody(c *testpg.Conn, body string) string {
	return testpg.Value[string](c, "select coalesce(triggerd.receive($1)::text, '')", body)
}

func TestW40_AForgedUsedOrClosedTicketChangesNothing(t *testing.T) {
	t.Parallel()
	r := newOfferingRig(t)
	used := r.freshTicket("used")
	require.JSONEq(t, fmt.Sprintf(`{"action": "note", "tenant": %q, "key": null, "args": {"text": "hello"}}`, r.team.ID), receiveBody(r.app, used.body))
	closed := r.freshTicket("closed")
	require.Equal(t, "unused", closed.end())
	replaced := r.freshTicket("open")
	open := r.freshTicket("open")
	expired := r.openTicket("expired", r.team.ID, "-1 second", 0)

	for _, body := range []string{
		used.body, closed.body, replaced.body, expired.body, `{"ticket":"` + rand.Text() + `"}`, `{"ticket":null}`, noteLaunch,
		"", "null", "<html>", `{"ticket":`, "x" + open.body, strings.Repeat("[", 1<<20),
	} {
		require.Empty(t, receiveBody(r.app, body), "%.100s", body)
	}
	require.True(t, testpg.Value[bool](r.app, "select triggerd.receive(null) is null"))
	require.Equal(t, "unused", replaced.end())
	require.NotEmpty(t, receiveBody(r.app, " "+strings.Replace(open.body, ":", ": ", 1)+"\n"), "a framework may encode the body again")
	require.Equal(t, "stored", used.end())
	require.Equal(t, "stored", r.openTicket("used", r.team.ID, "1 minute", 1).outcome)
}

func TestW40_OnlyTheHandlersCommitLeavesAMark(t *testing.T) {
	t.Parallel()
	r := newOfferingRig(t)
	for end, want := range map[string]string{"commit": "stored", "rollback": "rolled_back"} {
		k := r.freshTicket(end)
		r.app.Do("begin")
		require.NotEmpty(t, receiveBody(r.app, k.body))
		require.Equal(t, end, testpg.Value[string](r.app, "select current_setting('triggerd.cause')"))
		require.Equal(t, "locked", k.end())
		require.Equal(t, "locked", r.openTicket(end, r.team.ID, "1 minute", 0).outcome)
		r.app.Do(end)
		require.Equal(t, want, k.end())
	}
	require.Equal(t, []string{"commit"}, testpg.Values[string](r.owner, "select concat(id, launch, ticket) from triggerd.tickets"))

	r.owner.Do("update triggerd.tickets set until = now() + interval '1 minute'")
	r.freshTicket("abandoned")
	r.owner.Do("alter table triggerd.tickets disable trigger check_ticket; update triggerd.tickets set until = until - interval '29 days'")
	r.collect()
	require.Equal(t, []string{"commit"}, testpg.Values[string](r.owner, "select id from triggerd.tickets"))
	r.owner.Do("update triggerd.tickets set until = until - interval '2 days'")
	r.collect()
	require.Empty(t, testpg.Values[string](r.owner, "select id from triggerd.tickets"))
}

func TestW40_AHandlerCannotCommitAfterItsAttempt(t *testing.T) {
	t.Parallel()
	r := newOfferingRig(t)
	// begin returns a handler's transaction with a short ticket. On a busy machine, a ticket may expire before it is received.
	begin := func(c *testpg.Conn, sql string) (k ticket) {
		wait.Until(t, "a ticket in time", func() bool {
			k = r.openTicket(rand.Text(), r.team.ID, "1 second", 0)
			c.Do("rollback; begin")
			return testpg.Value[bool](c, "select triggerd.receive($1) is not null"+sql, k.body)
		})
		return k
	}
	busy := begin(r.app, " and pg_sleep(1) is not null and set_config('idle_in_transaction_session_timeout', '0', true) = '0'")
	_, err := r.app.Exec(t.Context(), "commit")
	require.ErrorContains(t, err, "its ticket has expired")
	require.Equal(t, "rolled_back", busy.end())

	idle := begin(r.app, "")
	wait.Until(t, "the end of the idle handler's transaction", func() bool { return idle.end() != "locked" })
	require.NotEmpty(t, receiveBody(r.owner, r.freshTicket("next").body))
}

func TestW40_AHandlerLocksOnlyItsTenant(t *testing.T) {
	t.Parallel()
	r := newOfferingRig(t)
	other := r.importTeam(1)
	first, second := r.freshTicket("first"), r.freshTicket("second")
	r.app.Do("begin")
	require.NotEmpty(t, receiveBody(r.app, first.body))
	_, err := r.owner.Exec(t.Context(), "set lock_timeout = '50ms'; select triggerd.receive('"+second.body+"')")
	require.ErrorContains(t, err, "lock timeout")
	require.NotEmpty(t, receiveBody(r.owner, r.openTicket("other", other.ID, "10 minutes", 0).body))
	r.owner.Do("update task set title = 'Renamed'")
	require.Len(t, r.drain(), 2, "the reader has waited for the handler")

	_, err = r.app.Exec(t.Context(), "select triggerd.receive($1)", second.body)
	require.ErrorContains(t, err, "a transaction of its own")
}

func TestW40_AHandlerThatWaitsInAStatementReleasesItsTenant(t *testing.T) {
	t.Parallel()
	r := newOfferingRig(t)
	r.owner.Do("begin; select from task for update")
	r.app.Do("begin")
	require.NotEmpty(t, receiveBody(r.app, r.freshTicket("locked card").body))
	require.True(t, testpg.Value[bool](r.app, "select current_setting('statement_timeout')::interval between '1 ms' and '10 minutes'"))
	_, err := r.app.Exec(t.Context(), "update task set title = 'Claimed'")
	require.ErrorContains(t, err, "lock timeout")
	require.NotEmpty(t, receiveBody(r.owner, r.freshTicket("other card").body))

	r.app.Do("rollback")
	require.Equal(t, "00", testpg.Value[string](r.app, "select current_setting('lock_timeout') || current_setting('statement_timeout')"))
}

func TestDecline_StaysUntilAPersonRetries(t *testing.T) {
	t.Parallel()
	r := newOfferingRig(t)
	_, err := r.app.Exec(t.Context(), "select triggerd.decline('no')")
	require.Equal(t, schema.CodeSetup, sqlState(err))
	k := r.freshTicket("key")
	r.app.Do("select triggerd.receive($1), triggerd.decline('no such list')", k.body)
	require.Equal(t, "declined", k.end())
	require.Equal(t, "declined", r.openTicket("key", r.team.ID, "1 minute", 0).outcome)
	require.Equal(t, "open", r.openTicket("key", r.team.ID, "1 minute", 1).outcome)

	require.Equal(t, "not_copied", r.openTicket("stray", "unknown", "1 minute", 0).outcome)
	require.True(t, testpg.Value[bool](r.owner, "select triggerd.withdraw('note')"))
	require.Equal(t, "not_offered", r.openTicket("late", r.team.ID, "1 minute", 0).outcome)
}
