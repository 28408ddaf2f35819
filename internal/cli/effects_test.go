package cli

import (
	"encoding/json"
	"os"
	"os/user"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/cli/internal/exit"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Ids of the bot and the subscription that newOps makes.
const (
	fixerID = "fixer~k3f9x2"
	greetID = "greet~m2x7ab"
)

// operator is a database with rows, and what runs commands on it.
type operator struct {
	store *boardmongo.Store
	flags []string
}

func newOps(t *testing.T) *operator {
	t.Helper()
	store := testdb.Store(t)
	ctx := t.Context()
	require.NoError(t, store.Tenants().Save(ctx, &trigger.Tenant{ID: "acme", Name: "acme", Revision: 1}))
	require.NoError(t, store.Bots().Save(ctx, &trigger.Bot{TenantID: "acme", ID: fixerID, BotSpec: trigger.BotSpec{URL: "http://bot.invalid"}, Revision: 1}))
	require.NoError(t, store.Subscriptions().Save(ctx, &trigger.Subscription{TenantID: "acme", ID: greetID, Revision: 1, SubscriptionSpec: trigger.SubscriptionSpec{BotID: fixerID}}))
	return &operator{store, []string{"--mongo-uri", testdb.URI(t), "--database", store.Database().Name()}}
}

func (o *operator) run(t *testing.T, args ...string) result {
	t.Helper()
	return command(t, append(args, o.flags...)...)
}

// ok runs a command that works, and returns what it printed.
func (o *operator) ok(t *testing.T, args ...string) string {
	t.Helper()
	r := o.run(t, args...)
	require.Zero(t, r.code, "%v: %s%s", args, r.out, r.err)
	return r.out
}

// refused runs a command that fails, and returns why.
func (o *operator) refused(t *testing.T, args ...string) string {
	t.Helper()
	r := o.run(t, args...)
	require.Equal(t, 1, r.code, "%v: %s%s", args, r.out, r.err)
	require.Empty(t, r.out, args)
	return r.err
}

// missing runs a command that names what is not there, and returns what it says.
func (o *operator) missing(t *testing.T, args ...string) string {
	t.Helper()
	r := o.run(t, args...)
	require.Equal(t, exit.Missing, r.code, "%v: %s%s", args, r.out, r.err)
	require.Empty(t, r.out, args)
	return r.err
}

// cursorIn is where a list that was cut short goes on.
func cursorIn(t *testing.T, said string) string {
	t.Helper()
	_, cursor, ok := strings.Cut(said, "--after '")
	require.True(t, ok, said)
	cursor, _, _ = strings.Cut(cursor, "'")
	return cursor
}

// rows makes n rows in a state, with seqs from one.
func (o *operator) rows(t *testing.T, from, n int, state trigger.State) (ids []string) {
	t.Helper()
	at := o.store.Now().Add(-time.Hour)
	rows := make([]trigger.Effect, n)
	for i := range rows {
		seq := int64(from + i)
		row := trigger.Effect{
			ID: trigger.EffectID(trigger.EventID("acme", seq), greetID), TenantID: "acme", Kind: trigger.KindLaunch, Lane: trigger.LaneBot(fixerID),
			State: state, NotBefore: at, SubscriptionID: greetID, BotID: fixerID, EventSeq: seq, CreatedAt: at, UpdatedAt: at,
			Event: trigger.Event{TenantID: "acme", Seq: seq},
		}
		switch state {
		case trigger.StateFailed:
			row.Reason = trigger.ReasonExhausted
		case trigger.StateHeld:
			row.Reason = trigger.ReasonPaused
		case trigger.StateReconcile:
			row.ClaimID, row.DeliveryStartedAt = "claim", at
		}
		rows[i], ids = row, append(ids, row.ID)
	}
	_, err := o.store.EffectMaterialize(t.Context(), "acme", rows)
	require.NoError(t, err)
	_, err = o.store.HeadLift(t.Context(), "acme")
	require.NoError(t, err)
	return ids
}

func (o *operator) row(t *testing.T, id string) *trigger.Effect {
	t.Helper()
	row, err := o.store.EffectGet(t.Context(), "acme", id)
	require.NoError(t, err)
	return row
}

func osUser(t *testing.T) string {
	t.Helper()
	u, err := user.Current()
	require.NoError(t, err)
	return "cli:" + u.Username
}

func TestEffectsByID(t *testing.T) {
	t.Parallel()
	o := newOps(t)
	for i, c := range []struct {
		what  string
		state trigger.State
		to    trigger.State
	}{
		{"retry", trigger.StateFailed, trigger.StatePending},
		{"rerun", trigger.StateDone, trigger.StatePending},
		{"discard", trigger.StateReconcile, trigger.StateDiscarded},
		{"release", trigger.StateHeld, trigger.StatePending},
	} {
		ids := o.rows(t, 100*i+1, 2, c.state)
		out := o.ok(t, "launches", c.what, ids[0], trigger.ShortID(ids[1]), "--note", "as agreed", "--tenant", "acme")
		require.Equal(t, trigger.ShortID(ids[0])+" is "+string(c.to)+"\n"+trigger.ShortID(ids[1])+" is "+string(c.to)+"\n", out)
		for _, id := range ids {
			row := o.row(t, id)
			require.Equal(t, c.to, row.State)
			require.Equal(t, osUser(t), row.History[0].By)
			require.Equal(t, "as agreed", row.History[0].Note)
			require.Contains(t, o.ok(t, "launches", "show", id), " "+row.IdempotencyKey()+"\n")
		}
		// Not again; the others of the list are done all the same.
		more := o.rows(t, 100*i+10, 1, c.state)
		r := o.run(t, "launches", c.what, ids[0], more[0], "--by", "oncall")
		require.Equal(t, 1, r.code)
		require.Contains(t, r.err, ids[0]+": the launch is "+string(c.to)+", it must be ")
		require.Contains(t, r.err, "triggerd launches show")
		require.Equal(t, trigger.ShortID(more[0])+" is "+string(c.to)+"\n", r.out)
		require.Equal(t, "oncall", o.row(t, more[0]).History[0].By)
	}
	require.Contains(t, o.missing(t, "launches", "retry", "acme/000000009999|"+greetID), "launches ls")
	require.Contains(t, o.refused(t, "launches", "retry", "acme/000000000001|"+greetID, "--note", "a\nb"), "--note")
	lanes, err := o.store.LanesDue(t.Context(), o.store.Now(), 10)
	require.NoError(t, err)
	require.Len(t, lanes, 1, "a worker finds it")

	var shown api.EffectDetail
	require.NoError(t, json.Unmarshal([]byte(o.ok(t, "launches", "show", "acme/000000000001|"+greetID, "-o", "json")), &shown))
	require.Equal(t, trigger.ActionReplay, shown.History[0].Action)
	require.EqualValues(t, 1, shown.Event.Seq)
}

func TestEffectsResolve(t *testing.T) {
	t.Parallel()
	o := newOps(t)
	ids := o.rows(t, 1, 3, trigger.StateReconcile)
	started := o.row(t, ids[0]).DeliveryStartedAt
	for says, args := range map[string][]string{
		"--confirmed":          {},
		"--send-again":         {"--confirmed", "--send-again"},
		"--yes":                {"--send-again", "--delivery-started-at", started.Format(time.RFC3339Nano)},
		"launches show":        {"--send-again", "--yes"},
		"2026-11-30T":          {"--send-again", "--yes", "--delivery-started-at", "noon"},
		"require --send-again": {"--confirmed", "--yes"},
		"requires --confirmed": {"--send-again", "--yes", "--run-id", "x"},
		"out of date":          {"--send-again", "--yes", "--delivery-started-at", started.Add(-time.Minute).Format(time.RFC3339)},
	} {
		require.Contains(t, o.refused(t, append([]string{"launches", "resolve", ids[0]}, args...)...), says)
	}
	require.Empty(t, o.row(t, ids[0]).History)
	var shown api.Effect
	require.NoError(t, json.Unmarshal([]byte(o.ok(t, "launches", "show", ids[0], "-o", "json")), &shown))
	at := shown.StartedAt.Format(time.RFC3339Nano)
	require.Equal(t, "1/greet is pending\n", o.ok(t, "launches", "resolve", ids[0], "--send-again", "--yes", "--delivery-started-at", at))
	require.Contains(t, o.refused(t, "launches", "resolve", ids[0], "--send-again", "--yes", "--delivery-started-at", at), "the launch is pending")
	require.Equal(t, "2/greet is done\n", o.ok(t, "launches", "resolve", ids[1], "--confirmed", "--run-id", "run-7"))
	require.Equal(t, "run-7", o.row(t, ids[1]).RunID)
}

func TestEffectsLsFilters(t *testing.T) {
	t.Parallel()
	o := newOps(t)
	o.rows(t, 1, 2, trigger.StateFailed)
	o.rows(t, 11, 1, trigger.StateHeld)
	o.rows(t, 21, 1, trigger.StateReconcile)
	for _, c := range []struct {
		args []string
		want int
	}{
		{nil, 4},
		{[]string{"--state", "failed"}, 2},
		{[]string{"--state", "held"}, 1},
		{[]string{"--state", "reconcile"}, 1},
		{[]string{"--reason", "exhausted"}, 2},
		{[]string{"--reason", "poison"}, 0},
		{[]string{"--bot", "fixer", "--trigger", "greet", "--older-than", "30m", "--newer-than", "90m"}, 4},
		{[]string{"--bot", "fixer~aaaaaa"}, 0},
		{[]string{"--trigger", "greet~aaaaaa"}, 0},
		{[]string{"--older-than", "2h"}, 0},
		{[]string{"--newer-than", "30m"}, 0},
	} {
		out := o.ok(t, append([]string{"launches", "ls", "--tenant", "acme", "-o", "json"}, c.args...)...)
		require.Len(t, listed[api.Effect](t, out), c.want, c.args)
	}
}

// A list that was cut short says so, and how to go on.
func TestEffectsLsCutShort(t *testing.T) {
	t.Parallel()
	o := newOps(t)
	o.rows(t, 1, 3, trigger.StateFailed)
	for _, form := range []string{"table", "wide"} {
		r := o.run(t, "launches", "ls", "--tenant", "acme", "-o", form, "--limit", "2")
		require.Zero(t, r.code)
		require.NotContains(t, r.out, "\n1/greet")
		require.Contains(t, r.err, "There are more")
		r = o.run(t, "launches", "ls", "--tenant", "acme", "-o", form, "--limit", "2", "--after", cursorIn(t, r.err))
		require.Contains(t, r.out, "\n1/greet")
		require.Empty(t, r.err)
		require.Empty(t, o.run(t, "launches", "ls", "--tenant", "acme", "-o", form, "--limit", "3").err)
	}
}

// A misspelt tenant must not look like one where all is well.
func TestATenantThatIsNot(t *testing.T) {
	t.Parallel()
	o := newOps(t)
	for _, args := range [][]string{
		{"launches", "ls"}, {"triggers", "ls"}, {"launches", "retry", "--all", "--state", "failed"},
	} {
		require.Contains(t, o.missing(t, append(args, "--tenant", "nobody")...), "there is no tenant nobody", args)
		o.ok(t, append(args, "--tenant", "acme")...)
	}
}

var digestLine = regexp.MustCompile(`(?m)^  digest ([0-9a-f]{64})$`)

// again is the command that a preview, or an interrupted one, ends with.
func again(t *testing.T, out string) []string {
	t.Helper()
	_, cmd, ok := strings.Cut(out, "triggerd launches ")
	require.True(t, ok, out)
	cmd, _, _ = strings.Cut(cmd, "\n")
	return append([]string{"launches"}, strings.Fields(cmd)...)
}

func TestEffectsBulk(t *testing.T) {
	t.Parallel()
	o := newOps(t)
	ids := o.rows(t, 1, 5, trigger.StateFailed)
	filter := []string{"launches", "retry", "--tenant", "acme", "--all", "--state", "failed", "--reason", "exhausted", "--note", "the bot is back"}
	out := o.ok(t, filter...)
	require.Contains(t, out, "5 launches of acme to retry. Nothing was changed yet.")
	require.Contains(t, out, trigger.ShortID(ids[0]))
	digest := digestLine.FindStringSubmatch(out)
	require.NotNil(t, digest, out)
	require.Equal(t, trigger.StateFailed, o.row(t, ids[0]).State)
	// A row changes: it is no longer what was shown.
	o.ok(t, "launches", "discard", ids[2])
	says := o.refused(t, append(filter, "--digest", digest[1])...)
	require.Contains(t, says, "now there are 4")
	require.Equal(t, trigger.StateFailed, o.row(t, ids[0]).State)
	// By the same flags and the new digest.
	now := digestLine.FindStringSubmatch(o.ok(t, filter...))
	r := o.run(t, append(filter, "--digest", now[1])...)
	require.Zero(t, r.code, r.err)
	require.Equal(t, "retry: 4 applied, 0 rejected\n", r.out)
	require.Contains(t, r.err, "4 of 4: 4 applied, 0 rejected")
	for i, id := range ids {
		row := o.row(t, id)
		if i == 2 {
			require.Equal(t, trigger.StateDiscarded, row.State)
			continue
		}
		require.Equal(t, trigger.StatePending, row.State)
		require.Equal(t, "the bot is back", row.History[0].Note)
		require.Equal(t, osUser(t), row.History[0].By)
	}
	require.Contains(t, o.ok(t, filter...), "No launch of acme to retry")
	// By the command that was printed: just those rows, whatever came since.
	held := o.rows(t, 50, 3, trigger.StateHeld)
	cmd := again(t, o.ok(t, "launches", "release", "--tenant", "acme", "--all", "--state", "held"))
	late := o.rows(t, 60, 1, trigger.StateHeld)
	o.ok(t, "launches", "discard", held[1])
	r = o.run(t, cmd...)
	require.Zero(t, r.code, r.err)
	require.Equal(t, "release: 2 applied, 1 rejected\n", r.out)
	require.Contains(t, r.err, "skipped")
	require.Equal(t, trigger.StateHeld, o.row(t, late[0]).State)

	o.ok(t, "tenants", "create", "other") // so that there is no default
	for says, args := range map[string][]string{
		"--state: must be failed to replay":        {"retry", "--all", "--tenant", "acme", "--state", "held"},
		"--state: is required with --all":          {"retry", "--all", "--tenant", "acme"},
		"must be done or failed to rerun":          {"rerun", "--all", "--tenant", "acme", "--state", "held"},
		"--tenant":                                 {"retry", "--all", "--state", "failed"},
		"launches ls":                              {"retry"},
		"either ids, or":                           {"retry", "--all", "--tenant", "acme", "--state", "failed", ids[0]},
		"--digest requires":                        {"retry", ids[0], "--digest", "x"},
		"--digest: is required":                    {"retry", "--bulk", "x", "--tenant", "acme"},
		"--state requires --all":                   {"discard", ids[0], "--state", "held"},
		"--older-than requires --all":              {"discard", ids[0], "--older-than", "1h"},
		"--bot requires --all":                     {"discard", "--bulk", "x", "--tenant", "acme", "--digest", "x", "--bot", "fixer"},
		"--note requires --all":                    {"discard", "--bulk", "x", "--tenant", "acme", "--digest", "x", "--note", "why"},
		"--older-than":                             {"retry", "--all", "--tenant", "acme", "--state", "failed", "--older-than=-1h"},
		"--bulk: this bulk decision is to release": append([]string{"discard"}, cmd[2:]...),
		"--digest: the matching launches have changed since the preview": append(append([]string{}, cmd[1:len(cmd)-1]...), "x"),
		"--note: must not have control":                                  {"retry", "--all", "--tenant", "acme", "--state", "failed", "--note", "\t"},
		"nonsense: is not a launch id":                                   {"retry", "nonsense"},
		"pass only one of them":                                          {"retry", "--all", "--bulk", "x", "--tenant", "acme"},
	} {
		require.Contains(t, o.refused(t, append([]string{"launches"}, args...)...), says)
	}
	require.Contains(t, o.missing(t, "launches", "retry", "--bulk", "x", "--tenant", "acme", "--digest", "x"), "start again with --all")
	require.Contains(t, o.missing(t, "launches", "retry", "other/000000000001|"+greetID), "there is no launch other/")
}

// Interrupted, it says how to go on; what was decided stays, and goes on.
func TestEffectsBulkInterrupted(t *testing.T) {
	t.Parallel()
	o := newOps(t)
	const n = 250
	ids := o.rows(t, 1, n, trigger.StateFailed)
	cmd := again(t, o.ok(t, "launches", "discard", "--tenant", "acme", "--all", "--state", "failed"))
	p := begin(t, append(cmd, o.flags...)...)
	p.err.await(t, "of 250")
	p.interrupt()
	p.end(t)
	r := p.result(t)
	require.Equal(t, 1, r.code)
	require.Contains(t, r.err, "interrupted after")
	require.Empty(t, r.out)
	discarded := 0
	for _, id := range ids {
		if o.row(t, id).State == trigger.StateDiscarded {
			discarded++
		}
	}
	require.Positive(t, discarded)
	require.Less(t, discarded, n)
	_, said, _ := strings.Cut(r.err, "interrupted after")
	require.Equal(t, "discard: 250 applied, 0 rejected\n", o.ok(t, again(t, said)...))
	for _, id := range ids {
		require.Len(t, o.row(t, id).History, 1)
	}
}

func TestPauseCommands(t *testing.T) {
	t.Parallel()
	o := newOps(t)
	require.Contains(t, o.ok(t, "pause", "--tenant", "acme", "--bot", "fixer", "--note", "it floods"), "bot fixer of tenant acme is paused, since ")
	require.Contains(t, o.ok(t, "pause", "--tenant", "acme", "--by", "oncall"), "tenant acme is paused, since ")
	require.Contains(t, o.ok(t, "pause", "--fleet"), "the fleet is paused, since ")
	require.Contains(t, o.ok(t, "pause", "--fleet", "--by", "another"), "by "+osUser(t), "the first one stays")
	require.Len(t, listed[api.Pause](t, o.ok(t, "pauses", "-o", "json")), 3)
	table := o.ok(t, "pauses")
	for _, says := range []string{"everything", "bot fixer", "it floods", "oncall", osUser(t)} {
		require.Contains(t, table, says)
	}
	require.Contains(t, o.ok(t, "resume", "--fleet"), "the fleet is resumed")
	require.Contains(t, o.ok(t, "resume", "--fleet"), "the fleet is resumed", "again")
	require.Contains(t, o.ok(t, "resume", "--tenant", "acme"), "tenant acme is resumed")
	require.Contains(t, o.ok(t, "resume", "--tenant", "acme", "--bot", "fixer"), "is resumed")
	all, err := o.store.Pauses().List(t.Context(), "")
	require.NoError(t, err)
	require.Empty(t, all)
	o.ok(t, "tenants", "create", "other") // so that there is no default
	for _, what := range []string{"pause", "resume"} {
		for says, args := range map[string][]string{
			"--fleet":               {},
			"--tenant: is required": {"--bot", "fixer"},
			"either --fleet":        {"--fleet", "--tenant", "acme"},
			"--tenant: must match":  {"--tenant", "A B"},
		} {
			require.Contains(t, o.refused(t, append([]string{what}, args...)...), says)
		}
		require.Contains(t, o.missing(t, what, "--tenant", "nobody"), "there is no tenant nobody")
		require.Contains(t, o.missing(t, what, "--tenant", "acme", "--bot", "nobody"), "`triggerd bots ls --tenant acme` lists")
	}
	require.Contains(t, o.refused(t, "pause", "--fleet", "--note", "a\nb"), "--note")
	all, err = o.store.Pauses().List(t.Context(), "")
	require.NoError(t, err)
	require.Empty(t, all)
}

func TestSubsCommands(t *testing.T) {
	t.Parallel()
	o := newOps(t)
	held := o.rows(t, 1, 2, trigger.StateHeld)
	require.Contains(t, o.ok(t, "triggers", "pause", "greet", "--tenant", "acme", "--note", "it floods"), "trigger greet is paused by "+osUser(t))
	table := o.ok(t, "triggers", "ls", "--tenant", "acme")
	for _, says := range []string{"greet", "fixer", "it floods"} {
		require.Contains(t, table, says)
	}
	require.Regexp(t, `(?m)^greet +paused +fixer`, table)
	require.NotContains(t, o.ok(t, "pauses"), "it floods")
	require.Regexp(t, `trigger greet .*it floods`, o.ok(t, "pauses", "--tenant", "acme"))
	require.NoError(t, o.store.Subscriptions().Save(t.Context(), &trigger.Subscription{
		TenantID: "acme", ID: "ratio~p4q8st", Revision: 1, SubscriptionSpec: trigger.SubscriptionSpec{BotID: fixerID, If: trigger.Conditions{LabelsAll: []string{"x"}}},
		Failing: "when: division by \x1bzero", FailingSince: time.Date(2026, 11, 30, 12, 0, 0, 0, time.UTC),
	}))
	require.Regexp(t, `(?m)^ratio +failing +.*since .*: when: division`, o.ok(t, "triggers", "ls", "--tenant", "acme"))
	require.Contains(t, o.ok(t, "triggers", "resume", "greet", "--tenant", "acme", "--by", "oncall"), "2 held launches were released")
	for _, id := range held {
		require.Equal(t, trigger.StatePending, o.row(t, id).State)
	}
	for _, what := range []string{"pause", "resume"} {
		require.Contains(t, o.missing(t, "triggers", what, "nobody", "--tenant", "acme"), "`triggerd triggers ls --tenant acme`")
		require.Contains(t, o.refused(t, "triggers", what, "greet", "--tenant", "A B"), "--tenant")
	}
}

func TestSubsResumeDiscards(t *testing.T) {
	t.Parallel()
	o := newOps(t)
	held := o.rows(t, 1, 3, trigger.StateHeld)
	require.Contains(t, o.ok(t, "triggers", "resume", "greet", "--tenant", "acme", "--discard"), "3 held launches were discarded")
	for _, id := range held {
		require.Equal(t, trigger.StateDiscarded, o.row(t, id).State)
	}
}

func TestAnEditorsToken(t *testing.T) {
	t.Parallel()
	o := newOps(t)
	o.ok(t, "tenants", "create", "other") // so that there is no default
	require.Contains(t, o.refused(t, "token", "create", "x", "--role", "editor"), "tenant")
	token := strings.TrimSpace(o.ok(t, "token", "create", "x", "--role", "editor", "--tenant", "acme"))
	require.True(t, strings.HasPrefix(token, api.TokenPrefix))
	require.Contains(t, o.ok(t, "token", "ls"), "editor")
}

// A flag that says what to do to what is none that an environment may set.
func TestNoActionFromTheEnvironment(t *testing.T) {
	for _, name := range []string{"TRIGGERD_ALL", "TRIGGERD_YES", "TRIGGERD_FLEET", "TRIGGERD_SEND_AGAIN", "TRIGGERD_CONFIRMED", "TRIGGERD_DISCARD"} {
		t.Setenv(name, "true")
		r := command(t, "pause", "--mongo-uri", nobody)
		require.Equal(t, exit.Usage, r.code)
		require.Contains(t, r.err, name+" is unknown")
		require.NoError(t, os.Unsetenv(name))
	}
}
