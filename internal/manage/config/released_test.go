package config

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// releasedRules has a policy on each line, from the manual, the templates or the table of rules. Its results are those
// of 0.6.0. Change a result only for a correction that the changelog names.
const releasedRules = "testdata/rules.jsonl"

type namedRule struct {
	Name string `json:"name"`
	trigger.SubscriptionSpec
}

type policy struct {
	Triggers []namedRule `json:"triggers"`
	Results  []savedRule `json:"results"`
}

// savedRule is the result of saving a trigger. Stored is a digest of its spec.
type savedRule struct {
	Errors   []string `json:"errors,omitempty"`
	Stored   string   `json:"stored,omitempty"`
	Timer    string   `json:"timer,omitempty"`
	Sweep    string   `json:"sweep,omitempty"`
	Warnings []string `json:"warnings,omitempty"`
}

func TestCompat_RulesAreSavedAsReleased(t *testing.T) {
	t.Parallel()
	lines, err := os.ReadFile(releasedRules)
	require.NoError(t, err)
	require.NotEmpty(t, lines)
	for line := range bytes.Lines(lines) {
		var p policy
		require.NoError(t, json.Unmarshal(line, &p))
		assert.Equal(t, p.Results, p.save(t), "%s", line)
	}
}

func (p *policy) save(t *testing.T) (results []savedRule) {
	t.Helper()
	refs, err := ReadReferences(t.Context(), boardmem.New(), "acme")
	require.NoError(t, err)
	for _, rule := range p.Triggers {
		addReferences(refs, &trigger.Subscription{SubscriptionSpec: rule.SubscriptionSpec})
	}
	for _, rule := range p.Triggers {
		results = append(results, saveRule(t, refs, &rule))
	}
	return results
}

// addReferences adds the bot, boards and columns that a trigger names, and a connection for each board.
func addReferences(refs *References, s *trigger.Subscription) {
	refs.Bots[s.BotID] = &trigger.Bot{ID: s.BotID, BotSpec: trigger.BotSpec{Reports: true}}
	named := append(ColumnRefs(s), ColumnRef{BoardID: s.On.BoardID})
	for _, action := range s.Actions() {
		if action.Create != nil {
			named = append(named, ColumnRef{BoardID: action.Create.BoardID})
		}
	}
	for _, ref := range slices.DeleteFunc(named, func(ref ColumnRef) bool { return ref.BoardID == "" }) {
		board := refs.Boards[ref.BoardID]
		if board == nil {
			board = &tracker.Board{ID: ref.BoardID, BoardSpec: tracker.BoardSpec{Columns: []tracker.Column{{ID: "todo"}, {ID: "done", Terminal: true}}}}
			refs.Boards[board.ID] = board
			hook := trigger.Hook{ID: board.ID, HookSpec: trigger.HookSpec{
				BoardID: board.ID, Columns: trigger.HookColumns{Open: "todo", Closed: "done"}, Repositories: []string{"octo/hello"},
				Comments: new(true), LinkPullRequests: true, Blockers: new(true),
			}}
			*hook.TokenField() = "sealed"
			refs.PlannedHooks = append(refs.PlannedHooks, hook)
		}
		if _, err := board.FindColumn("", ref.Column); err != nil && ref.Column != "" {
			board.Columns = append(board.Columns, tracker.ColumnsFor([]string{ref.Column})...)
		}
	}
}

func saveRule(t *testing.T, refs *References, rule *namedRule) (result savedRule) {
	t.Helper()
	s := &trigger.Subscription{TenantID: "acme", ID: rule.Name}
	for _, fault := range append(Set(refs, &Subscriptions, s, &rule.SubscriptionSpec), match.Faults(s)...) {
		result.Errors = append(result.Errors, fault.Field+": "+fault.Want)
	}
	if result.Errors != nil {
		return result
	}
	now := time.Date(2026, time.December, 1, 0, 0, 0, 0, time.UTC)
	s.Edited(now)
	stored, err := json.Marshal(s.SubscriptionSpec)
	require.NoError(t, err)
	result = savedRule{Stored: fmt.Sprintf("%.8x", sha256.Sum256(stored)), Timer: s.Timer.Digest, Sweep: s.ScheduledSweep(now).Conditions}
	for _, warning := range refs.Warnings(s) {
		result.Warnings = append(result.Warnings, warning.String())
	}
	refs.Planned = append(refs.Planned, *s)
	return result
}
