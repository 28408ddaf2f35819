package apply

import (
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// rulesFile returns a file with a timer for each name. policy may be empty.
func rulesFile(policy string, names ...string) string {
	var rules []string
	for _, name := range names {
		rules = append(rules, "{name: "+name+", on: {board: issues}, idle: 3d, do: {move: done}}")
	}
	text := "tenants: [{id: acme, boards: [{name: issues, columns: [{id: open}, {id: done}]}], triggers: [" + strings.Join(rules, ", ") + "]}]\n"
	if policy != "" {
		text += "policy: " + policy + "\n"
	}
	return text
}

func TestTheSummaryCountsAdoptedTriggers(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.mustApply(t, rulesFile("", "a", "b"))
	joined := b.mustApply(t, rulesFile("tidy", "a", "b"))
	require.Contains(t, joined.String(), "0 created, 0 updated, 2 adopted, 2 unchanged\n")
	require.False(t, joined.Changed(), "--check ignores an adoption")

	moved := rulesFile("second", "a")
	b.params.Adopt = true
	b.params.DryRun = true
	require.Contains(t, b.mustApply(t, moved).String(), "nothing was written: 0 to create, 0 to update, 1 to adopt, 2 unchanged\n")
	b.params.DryRun = false
	require.Contains(t, b.mustApply(t, moved).String(), "0 created, 0 updated, 1 adopted, 2 unchanged\n")
	require.Contains(t, b.mustApply(t, moved).String(), "nothing to change: 3 as the file says\n")

	edited := strings.ReplaceAll(rulesFile("third", "a"), "3d", "4d")
	require.Contains(t, b.mustApply(t, edited).String(), "0 created, 1 updated, 2 unchanged\n", "a trigger counts once")
}

func TestA6_AFileOwnsOnlyItsTriggers(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.mustApply(t, rulesFile("", "a", "b", "plain"))
	want := b.subscription(t, "a")
	want.Policy = "tidy"
	want.Revision++
	require.Equal(t, []string{"note: a, b: joins the policy tidy"}, b.mustApply(t, rulesFile("tidy", "a", "b")).Notices())
	require.Equal(t, want, b.subscription(t, "a"), "adoption keeps the timer, and requires no feature")

	exported, err := Export(t.Context(), "acme", b.Store)
	require.NoError(t, err)
	require.NotContains(t, exported.File, "tidy")
	b.mustApply(t, strings.ReplaceAll(exported.File, "3d", "4d"))
	require.Equal(t, "tidy", b.subscription(t, "a").Policy)

	_, err = b.apply(t, rulesFile("second", "b"))
	require.ErrorContains(t, err, "triggers[0].name: the trigger b belongs to the policy tidy")
	b.mustApply(t, rulesFile("tidy", "a"))
	b.mustApply(t, rulesFile("second", "b"))
	b.mustApply(t, "{policy: tidy, tenants: [{id: elsewhere}]}")
	b.params.Prune = true
	require.False(t, b.mustApply(t, rulesFile("tidy", "a")).Changed())
	for _, name := range []string{"a", "b", "plain"} {
		require.False(t, b.subscription(t, name).Disabled, name)
	}
}

func TestDroppedTriggers(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.mustApply(t, rulesFile("tidy", "a", "b"))
	for _, c := range []struct {
		dryRun, prune bool
		want          string
	}{
		{true, false, "dry run, nothing was written: 0 to create, 0 to update, 1 to disable, 3 unchanged"},
		{true, true, "dry run, nothing was written: 0 to create, 0 to update, 1 to delete, 3 unchanged"},
		{false, false, "0 created, 0 updated, 1 disabled, 3 unchanged"},
		{false, false, "nothing to change: 3 as the file says"},
		{false, true, "0 created, 0 updated, 1 deleted, 3 unchanged"},
		{false, true, "nothing to change: 3 as the file says"},
	} {
		b.params.DryRun = c.dryRun
		b.params.Prune = c.prune
		require.Equal(t, c.want, lastLine(b.mustApply(t, rulesFile("tidy", "a"))))
	}
	b.mustApply(t, strings.Replace(rulesFile("tidy"), ", {id: done}", "", 1)) // a column leaves with its last trigger
}

func TestA6_ASecondFileOfAPolicyIsRejected(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.mustApply(t, rulesFile("tidy", "only"))
	b.mustApply(t, rulesFile("tidy", "a", "b"))
	for text, want := range map[string]string{
		rulesFile("tidy", "c"):    "triggers.yaml:2: policy: the file keeps none of the 2 enabled triggers",
		rulesFile("tidy", "only"): "keeps none",
		rulesFile("Tidy up", "a"): "triggers.yaml:2: policy: ",
		rulesFile(`""`, "a"):      "triggers.yaml:2: policy: ",
		"policy: tidy":            "the file is empty",
	} {
		_, err := b.apply(t, text)
		require.ErrorContains(t, err, want, text)
	}
	b.params.Prune = true
	_, err := b.apply(t, rulesFile("", "c"))
	require.ErrorContains(t, err, "policy: is required with --prune")
	require.Contains(t, lastLine(b.mustApply(t, rulesFile("tidy", "c"))), "3 deleted")
}

func TestReplicasRenameTogether(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.mustApply(t, rulesFile("tidy", "kept", "a", "b", "c"))
	var replicas sync.WaitGroup
	for range 4 {
		replicas.Go(func() {
			_, err := b.apply(t, rulesFile("tidy", "kept", "new"))
			assert.NoError(t, err)
		})
	}
	replicas.Wait()
	require.False(t, b.subscription(t, "new").Paused)
	require.False(t, b.mustApply(t, rulesFile("tidy", "kept", "new")).Changed())
}

func TestLeftoversAreNoChange(t *testing.T) {
	t.Parallel()
	b := setup(t)
	otherRulesFile := func(policy, name string) string {
		return strings.Replace(rulesFile(policy, name), "name: "+name, "name: "+name+`, when: 'card.title == "`+name+`"'`, 1)
	}
	b.mustApply(t, rulesFile("", "kept", "left"))
	b.mustApply(t, strings.Replace(rulesFile("", "off"), "name: off", `name: "off", disabled: true`, 1))
	require.Empty(t, b.mustApply(t, otherRulesFile("tidy", "owned")).Leftovers)
	b.params.Getenv = func(string) (string, bool) { return hookSecret, true }
	b.mustApply(t, `tenants: [{id: acme, bots: [{name: app, url: "http://app/", secret: {env: SECRET}}], triggers: [{name: sync, feed: true, bot: app}]}]`)
	b.params.Unmanaged = true
	b.mustApply(t, otherRulesFile("", "by-hand"))
	b.params.Unmanaged = false
	result := b.mustApply(t, rulesFile("", "kept"))
	require.False(t, result.Changed())
	require.Equal(t, []Leftover{{Tenant: "acme", Name: "left"}}, result.Leftovers)
	require.Contains(t, result.Notices(), "note: left: still enabled, but not in this file")
}

func TestPreviewNeedsNoSecrets(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.mustApply(t, rulesFile("tidy", "kept", "old"))
	text := strings.Replace(rulesFile("tidy", "kept", "new"), "boards:", `bots: [{name: bot, url: "http://bot/", secret: {env: UNSET}}], boards:`, 1)
	file, err := Parse("file", []byte(text))
	require.NoError(t, err)
	result, err := Preview(t.Context(), file, Params{Store: b.Store, Clock: b.Store})
	require.NoError(t, err)
	require.Regexp(t, `^note: new: is a new timer.*separate applies$`, strings.Join(result.Notices(), "\n"))
	saved, err := b.Subscriptions().List(t.Context(), "acme")
	require.NoError(t, err)
	require.Len(t, saved, 2)
	disabled := make(map[string]bool)
	for _, s := range result.Triggers("acme", saved) {
		disabled[s.Name()] = s.Disabled
	}
	require.Equal(t, map[string]bool{"kept": false, "new": false, "old": true}, disabled)
}

func TestALongTextShowsOnlyItsChange(t *testing.T) {
	t.Parallel()
	b := setup(t)
	filler := strings.Repeat("слово ", 100)
	change := func(comment string) string {
		return line(t, b.mustApply(t, strings.Replace(timerFile, "Anyone?", comment, 1)), "subscription", "nudge").Details[0]
	}
	change(filler + "very old " + filler + "end")
	require.Equal(t, "do.comment: …о слово слово слово very old слово слово слов… → …о слово слово слово old слово слово слов…", change(filler+"old "+filler+"end"))
	require.Less(t, len([]rune(change(strings.Repeat("x", 900)))), 300)
}
