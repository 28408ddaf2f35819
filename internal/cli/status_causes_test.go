package cli

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// The command below a group of failures takes that group alone, and its preview names the cards.
func TestStatusCommandsTakeTheirOwnGroup(t *testing.T) {
	t.Parallel()
	o := newOps(t)
	var rows []trigger.Effect
	for i, status := range []int{401, 401, 401, 422, 422} {
		rows = append(rows, trigger.Effect{
			ID: trigger.EffectID(trigger.EventID("acme", int64(i+1)), greetID), TenantID: "acme", SubscriptionID: greetID, BotID: fixerID, EventSeq: int64(i + 1),
			Lane: trigger.LaneBot(fixerID), State: trigger.StateFailed, Reason: trigger.ReasonPermanent, UpdatedAt: o.store.Now(),
			Errors: []trigger.AttemptError{{Message: fmt.Sprint("status ", status), Status: status}},
		})
		rows[i].Event.Card = fmt.Sprint("work-", i+1)
		rows[i].Event.After = &tracker.Snapshot{Title: fmt.Sprint("Fails with ", status)}
	}
	_, err := o.store.EffectMaterialize(t.Context(), "acme", rows)
	require.NoError(t, err)
	commands := regexp.MustCompile(`triggerd (launches retry .*)`).FindAllStringSubmatch(o.run(t, "status").out, -1)
	require.Len(t, commands, 2)
	preview := o.ok(t, append(strings.Fields(commands[1][1]), "--per-minute", "1")...)
	require.Contains(t, preview, "4/greet  work-4  Fails with 422")
	require.NotContains(t, preview, "with 401")
	o.ok(t, again(t, preview)...)
	for i := range rows {
		require.Equal(t, i >= 3, o.row(t, rows[i].ID).State == trigger.StatePending, i)
	}
	require.True(t, o.row(t, rows[4].ID).NotBefore.After(o.store.Now()), "one a minute")
	require.Contains(t, o.refused(t, "launches", "retry", "1/greet", "--matching", "--tenant", "acme"), "require --all")
}

// Projections and the launches that a bulk retry skips show the names of columns, not their ids.
func TestColumnNamesInProjectionsAndBulkPreviews(t *testing.T) {
	t.Parallel()
	o := newOps(t)
	do := func(args ...string) string { return o.ok(t, append(args, "--tenant", "acme")...) }
	do("boards", "create", "work", "--column", "wip:In Progress", "--column", "fin:All Done")
	do("boards", "create", "plan", "--column", "now:This Week")
	do("projections", "create", "up", "--from", "work", "--to", "plan", "--map", "wip=now")
	require.Regexp(t, `In Progress.*This Week`, do("projections", "show", "up"))

	do("triggers", "create", "ship", "--bot", "fixer", "--board", "work", "--column", "wip", "--wait-for-blockers") // so it sends no message
	card := parsed[output.Item](t, do("cards", "create", "Fix it", "--board", "work", "--column", "fin", "-o", "json"))
	sub, err := o.store.Subscriptions().Get(t.Context(), "acme", "ship")
	require.NoError(t, err)
	_, err = o.store.EffectMaterialize(t.Context(), "acme", []trigger.Effect{{
		ID: trigger.EffectID(trigger.EventID("acme", 9), sub.ID), TenantID: "acme", SubscriptionID: sub.ID, BotID: fixerID, EventSeq: 9, CardID: card.Str("id"),
		State: trigger.StateFailed, Reason: trigger.ReasonPermanent, UpdatedAt: o.store.Now(),
	}})
	require.NoError(t, err)
	require.Contains(t, do("launches", "retry", "--all", "--state", "failed", "--matching"), "it is in All Done")
}
