package cli

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/cli/internal/exit"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/store/seal"
	"github.com/triggerd/triggerd/internal/testing/clitest"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

func TestStatus(t *testing.T) {
	t.Parallel()
	o := newOps(t)
	r := o.run(t, "status")
	require.Equal(t, exit.Troubles, r.code, r.err)
	require.Equal(t, "✗ no server is running, so nothing is launched\n    triggerd serve\n", r.out)
	require.NoError(t, o.store.Replicas().Save(t.Context(), &trigger.Replica{Name: "one", Revision: 1, At: o.store.Now().Add(time.Hour)}))
	require.Equal(t, "No problems in tenant acme.\n", o.ok(t, "status", "--tenant", "acme"))
	require.Equal(t, "No problems in all tenants.\n", o.ok(t, "status"))
	o.rows(t, 1, 3, trigger.StateFailed)
	o.ok(t, "pause", "--tenant", "acme", "--bot", "fixer", "--note", "it floods")
	r = o.run(t, "status", "--tenant", "acme")
	require.Equal(t, exit.Troubles, r.code, r.err)
	require.Empty(t, r.err)
	require.Regexp(t, `^✗ 3 launches of fixer failed \(first 1 h ago\)
    triggerd launches show 3/greet
    triggerd launches retry --all --state failed --cause [0-9a-f]{12}
! launches of fixer are paused \([^)]+\) by \S+: it floods
    triggerd resume --tenant acme --bot fixer
A retry by cause skips finished cards, and failures that a later run has made good.
$`, r.out)
	all := o.run(t, "status").out
	require.Contains(t, all, "✗ acme: 3 launches")
	require.Contains(t, all, "show 3/greet --tenant acme\n")
	require.Contains(t, all, "    triggerd resume --tenant acme --bot fixer\n")
	require.Len(t, parsed[ops.HealthReport](t, o.run(t, "status", "-o", "json").out).Troubles, 2)
	require.Contains(t, o.missing(t, "status", "--tenant", "nobody"), "there is no tenant nobody")
	viewer := atServer(t, trigger.RoleViewer)
	require.Contains(t, viewer.ok(t, "status"), "tenant acme")
	require.Contains(t, viewer.refused(t, "status", "--fleet"), "--tenant: is required, because the token is not an admin token")
}

func TestStatusOfAnEventThatAwaitsItsCard(t *testing.T) {
	t.Parallel()
	o := newOps(t)
	ctx, at := t.Context(), o.store.Now().Add(-time.Hour)
	require.NoError(t, o.store.Replicas().Save(ctx, &trigger.Replica{Name: "one", Revision: 1, At: o.store.Now().Add(time.Hour)}))
	ordered := trigger.SubscriptionSpec{BotID: fixerID, Order: trigger.OrderTrigger}
	require.NoError(t, o.store.Subscriptions().Save(ctx, &trigger.Subscription{TenantID: "acme", ID: greetID, Revision: 2, SubscriptionSpec: ordered}))
	_, err := o.store.EffectMaterialize(ctx, "acme", []trigger.Effect{{
		ID: trigger.PoisonID(trigger.EventID("acme", 1)), TenantID: "acme", Kind: trigger.KindEvent, State: trigger.StateWaiting, Reason: trigger.ReasonOrder,
		OrderKey: "link", EventSeq: 1, NotBefore: at, CreatedAt: at, UpdatedAt: at, Event: trigger.Event{TenantID: "acme", Seq: 1},
	}})
	require.NoError(t, err)
	require.Contains(t, o.run(t, "status", "--tenant", "acme").out, "1 event waiting (1 h ago): an earlier action has yet to create their card\n")
}

func TestStatusShowsProgress(t *testing.T) {
	t.Parallel()
	o := newOps(t)
	require.NoError(t, o.store.Replicas().Save(t.Context(), &trigger.Replica{Name: "one", Revision: 1, At: o.store.Now().Add(time.Hour)}))
	at := o.store.Now().Add(-time.Hour)
	sweep := make([]trigger.Effect, 1020)
	for n := range sweep {
		sweep[n] = trigger.Effect{
			ID: trigger.EffectID(trigger.EventID("acme", int64(n)), greetID), TenantID: "acme", SubscriptionID: greetID, BotID: fixerID,
			Lane: trigger.LaneBot(fixerID), State: trigger.StatePending, NotBefore: at, Bulk: true,
		}
		if n < 20 {
			sweep[n].State = trigger.StateDone
			sweep[n].Outcome = trigger.OutcomeLaunched
			sweep[n].DoneAt = at.Add(time.Duration(n) * time.Minute)
		}
	}
	_, err := o.store.EffectMaterialize(t.Context(), "acme", sweep)
	require.NoError(t, err)
	require.Equal(t, "greet: 20 of 1,020 cards, about 17 hours left\nNo problems in tenant acme.\n", o.ok(t, "status", "--tenant", "acme"))
	require.Contains(t, o.ok(t, "pause", "--fleet"), "writes to trackers continue")
	require.Contains(t, o.run(t, "status").out, "acme: greet: 20 of 1,020 cards\n")

	greet, err := o.store.Subscriptions().Get(t.Context(), "acme", greetID)
	require.NoError(t, err)
	greet.ByMember = true
	greet.Revision++
	require.NoError(t, o.store.Subscriptions().Save(t.Context(), greet))
	ofFleet := o.run(t, "status", "--fleet").out
	require.Contains(t, ofFleet, "Members have bulk work of 1 trigger in 1 tenant")
	require.NotContains(t, ofFleet, "greet")
	require.Contains(t, o.run(t, "status", "--tenant", "acme").out, "greet: 20 of 1,020 cards")
}

func TestStatusSaysWhenAPauseEnds(t *testing.T) {
	t.Parallel()
	o := newOps(t)
	until := o.store.Now().Add(150 * time.Minute)
	pause := &trigger.Pause{TenantID: "acme", BotID: "fixer", By: trigger.PausedByTriggerd, Note: "it is busy", At: o.store.Now(), Until: until, Revision: 1}
	require.NoError(t, o.store.Pauses().Save(t.Context(), pause))
	require.Regexp(t, `launches of fixer are paused \([^)]+, ends in 2 h\)`, o.run(t, "status", "--tenant", "acme").out)
	troubles := parsed[ops.HealthReport](t, o.run(t, "status", "-o", "json").out).Troubles
	require.WithinDuration(t, until, *troubles[len(troubles)-1].Until, time.Second)
}

// Without its tenant, a pasted command would be rejected, or would retry another tenant's launches.
func TestStatusNamesATenantThatIsNotTheDefault(t *testing.T) {
	o := newOps(t)
	o.rows(t, 1, 3, trigger.StateFailed)
	o.ok(t, "tenants", "create", "other")
	for ofShell, flag := range map[string]string{"": " --tenant acme", "other": " --tenant acme", "acme": ""} {
		t.Setenv("TRIGGERD_TENANT", ofShell)
		out := o.run(t, "status", "--tenant", "acme").out
		require.Contains(t, out, "triggerd launches show 3/greet"+flag+"\n", ofShell)
		require.Regexp(t, "--cause [0-9a-f]{12}"+flag+"\n", out, ofShell)
	}
}

// What was deleted is named, with the edit that puts it right.
func TestStatusOfReferences(t *testing.T) {
	t.Parallel()
	o := newOps(t)
	require.NoError(t, o.store.Replicas().Save(t.Context(), &trigger.Replica{Name: "one", Revision: 1, At: o.store.Now().Add(time.Hour)}))
	o.ok(t, "boards", "create", "work", "--column", "todo", "--column", "ready", "--tenant", "acme")
	o.ok(t, "triggers", "create", "ship", "--bot", "fixer", "--board", "work", "--to", "ready", "--tenant", "acme")
	board, err := o.store.Boards().Get(t.Context(), "acme", "work")
	require.NoError(t, err)
	board.Columns, board.Revision = board.Columns[:1], board.Revision+1
	require.NoError(t, o.store.Boards().Save(t.Context(), board))
	want := "✗ trigger ship refers to something deleted: on.to\n    triggerd triggers edit ship --to NAME\n"
	require.Equal(t, want, o.run(t, "status", "--tenant", "acme").out)
	require.Contains(t, o.run(t, "status").out, "triggerd triggers edit ship --to NAME --tenant acme\n")
	o.ok(t, "triggers", "disable", "ship", "--tenant", "acme")
	require.Equal(t, "No problems in all tenants.\n", o.ok(t, "status"))
}

// A copy of the file without its key.
func TestOtherSealKey(t *testing.T) {
	t.Parallel()
	data := filepath.Join(t.TempDir(), "triggerd.db")
	key := filepath.Join(t.TempDir(), "key")
	require.NoError(t, os.WriteFile(key, []byte(seal.NewKey()), 0o600))
	p := begin(t, "serve", "--data", data, "--listen", "127.0.0.1:0", "--apply", clitest.WriteTriggers(t, clitest.GoodTriggers))
	p.err.await(t, `"message":"ready"`)
	p.interrupt()
	p.end(t)

	r := command(t, "serve", "--data", data, "--listen", "127.0.0.1:0", "--seal-key-file", key)
	require.Equal(t, exit.Failed, r.code)
	require.Contains(t, r.err, "the secret was sealed with another key")
	require.Contains(t, r.err, "copy triggerd.db.key from beside the original file")
	r = command(t, "status", "--data", data, "--seal-key-file", key)
	require.Equal(t, exit.Troubles, r.code)
	require.Regexp(t, `✗ acme: \d secrets of bots and connections can't be decrypted: the secret was sealed with another\s+key`, r.out)
	require.NotContains(t, command(t, "status", "--data", data).out, "secrets")
}

// The reason is the same in all lists.
func TestWhy(t *testing.T) {
	t.Parallel()
	o := newOps(t)
	o.ok(t, "boards", "create", "work", "--column", "todo", "--tenant", "acme")
	card := parsed[output.Item](t, o.ok(t, "cards", "create", "Fix it", "--board", "work", "--column", "todo", "--tenant", "acme", "-o", "json"))
	_, err := o.store.EffectMaterialize(t.Context(), "acme", []trigger.Effect{{
		ID: trigger.EffectID(trigger.EventID("acme", 7), greetID), TenantID: "acme", SubscriptionID: greetID, BotID: fixerID, EventSeq: 7, CardID: card.Str("id"),
		State: trigger.StateFailed, Reason: trigger.ReasonPermanent, Errors: []trigger.AttemptError{{Message: "bot at 127.0.0.1:9000 answered 401 Unauthorized", Status: 401}}, UpdatedAt: o.store.Now(),
	}})
	require.NoError(t, err)
	require.Contains(t, o.run(t, "status", "--tenant", "acme").out, `secret, then retry
    triggerd launches show 7/greet
    triggerd bots rotate fixer --secret-file FILE
    triggerd launches retry --all --state failed --cause `)
	lists := [][]string{{"launches", "ls"}, {"cards", "show", "work-1"}, {"cards", "launches", "work-1"}, {"triggers", "log", "greet"}}
	for _, list := range lists {
		require.Contains(t, o.ok(t, append(list, "--tenant", "acme")...), "answered 401", list)
	}
	o.ok(t, "launches", "discard", "7/greet", "--note", "fixed", "--tenant", "acme")
	for _, list := range lists {
		require.Regexp(t, `cli:\S+\s+discarded\s+it:\s+fixed`, o.ok(t, append(list, "--tenant", "acme")...), list)
	}
}
