package lint_test

import (
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/google/uuid"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"

	"github.com/triggerd/triggerd/internal/manage/config"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// A set-up is a provider, and what its connection lacks.
var setUps = strings.Fields(`local
	github github-token github-webhooks github-writes github-comments github-links github-blockers
	gitea gitea-token gitea-webhooks gitea-writes gitea-comments gitea-links gitea-blockers
	linear linear-token linear-webhooks linear-writes linear-comments linear-links linear-blockers
	jira jira-comments`)

func setUp(t *testing.T, name string) *config.References {
	t.Helper()
	store, ctx := boardmem.New(), t.Context()
	columns := []tracker.Column{{ID: "todo"}, {ID: "doing"}, {ID: "done", Terminal: true}, {ID: "dropped", Terminal: true}}
	require.NoError(t, store.Boards().Save(ctx, &tracker.Board{TenantID: "acme", ID: "work", Revision: 1, BoardSpec: tracker.BoardSpec{Columns: columns}}))
	require.NoError(t, store.Bots().Save(ctx, &trigger.Bot{TenantID: "acme", ID: tracker.NewID("agent", uuid.NewString()), Revision: 1, BotSpec: trigger.BotSpec{Reports: true}}))
	refs, err := config.ReadReferences(ctx, store, "acme")
	require.NoError(t, err)
	provider, lacks, _ := strings.Cut(name, "-")
	if provider == "local" {
		return refs
	}
	h := trigger.Hook{TenantID: "acme", ID: provider, HookSpec: trigger.HookSpec{
		Provider: provider, BoardID: "work", Columns: trigger.HookColumns{Open: "todo", Closed: "done"}, Repositories: []string{"octo/hello"},
		Comments: new(lacks != "comments"), LinkPullRequests: lacks != "links", Blockers: new(lacks != "blockers"),
	}}
	if provider == "gitea" {
		h.StatusLabels = "status"
	}
	if lacks != "token" && provider != "jira" {
		*h.TokenField() = "sealed"
	}
	if lacks == "writes" {
		h.Writes = trigger.HookWrites{Moves: trigger.Off, Labels: trigger.Off, Comments: trigger.Off, Assignees: trigger.Off}
	}
	if lacks != "webhooks" {
		require.NoError(t, store.HookStates().Save(ctx, &trigger.HookState{
			TenantID: "acme", ID: trigger.HookDeliveriesID(h.ID), Revision: 1, Deliveries: []trigger.HookDelivery{{Status: trigger.DeliveryAccepted}},
		}))
	}
	follow := &trigger.HookFollow{Statuses: []trigger.HookStatus{{ID: "1", Column: "todo"}, {ID: "2", Column: "doing"}, {ID: "3", Column: "done"}}}
	require.NoError(t, store.HookStates().Save(ctx, &trigger.HookState{TenantID: "acme", ID: trigger.HookFollowID(h.ID), Revision: 1, Follow: follow}))
	refs.PlannedHooks = []trigger.Hook{h}
	return refs
}

// supportCase is a trigger, and the set-ups in which saving it gives an error or a warning about a field.
// "gitea" stands for all of Gitea's set-ups, and "-token" for all without a token. Elsewhere, saving is silent.
type supportCase struct{ spec, field, where string }

const (
	anyTracker = "github gitea linear jira"
	everywhere = "local " + anyTracker
	unwritten  = "jira -token -writes"
	noFeedback = "local linear jira -links"

	whenCreated = "on: {board: work, kinds: [card.created]}, "
	whenDaily   = `on: {board: work, schedule: "0 9 * * *"}, `
)

func supportOfFields() []supportCase {
	cases := []supportCase{
		{spec: "on: {board: work, from: todo, to: doing, sources: [board], actors: [mona]}, bot: agent, disabled: true"},
		{spec: "on: {board: work}, if: {columns: [todo], labels_all: [a], labels_any: [b], labels_none: [c], assignees: [mona]}, for: 1d, bot: agent"},
		{spec: whenCreated + "bot: agent, rank: 1, max_per_minute: 5, max_per_card: 1, approve: true, rounds: 2, order: card, on_leave: stop, vars: {a: b}"},
		{spec: `on: {schedule: "0 9 * * mon#1", zone: Europe/Berlin}, missed: skip, overlap: queue, bot: agent`},
		{spec: whenDaily + "digest: true, bot: agent"},
		{"feed: true, bot: agent", "bot", everywhere}, // that bot reports its runs
		{whenCreated + "compact: true, bot: agent", "compact", everywhere},
		{`on: {schedule: "0 9 1-7 * mon"}, bot: agent`, "on.schedule", everywhere},
		{"on: {board: work, to: doing, zone: Europe/Berlin}, bot: agent", "on.zone", everywhere},
		{"on: {board: work, to: doing, zone: Europe/Berlin}, do: {due: 3d}", "do.due", "gitea linear jira"},
		{"on: {board: work, to: doing, zone: Berlin}, do: {due: 3d}", "on.zone", everywhere},
		{whenCreated + "do: {lock: true, lock_reason: Off topic}", "do.lock:", "gitea linear jira -token"},
		{whenCreated + "do: {lock: true, lock_reason: old}", "do.lock_reason", everywhere},
		{whenCreated + "do: {lock: false, lock_reason: spam}", "do.lock_reason", everywhere},
		{`on: {schedule: "@daily"}, do: {lock: false}`, "do.lock: needs a card", everywhere},
		{whenCreated + "do: {due: soon}", "do.due", everywhere},
		{"on: {board: work, command: fix}, bot: agent", "on.command", "-comments"},
		{"on: {board: work}, if: {columns: [todo]}, idle: 9d, bot: agent", "idle", "-comments"},
		{"on: {board: work}, if: {labels_all: [Status/Doing]}, bot: agent", "if", "gitea"},
		{`on: {board: work}, when: '"status/doing" in card.labels', bot: agent`, "when", "gitea"},
		{"on: {board: work}, if: {assignees: [Ana Lopez]}, bot: agent", "if.assignees", "local github gitea linear"},
		{"on: {board: work, to: doing, actors: [Ana Lopez]}, bot: agent", "on.actors", "local github gitea linear"},
		{"on: {board: work}, if: {labels_all: [go]}, consume: [go], bot: agent", "consume", "jira -writes"},
		{whenCreated + "bot: agent, mode: promote, to_column: doing", "to_column", unwritten},
		{whenCreated + "bot: agent, wait_for_blockers: true", "wait_for_blockers", "jira gitea-token linear-token -blockers"},
		{whenCreated + "do: {move: dropped}", "do.move", anyTracker},
		{whenCreated + "do: {assign: [ana, bo]}", "do.assign", "linear " + unwritten},
		{whenCreated + "do: {assign: [ana@example.com]}", "do.assign", anyTracker},
		{`on: {schedule: "@daily"}, do: {create: {board: work, column: todo, title: a, body: b, labels: [c], assignees: [d], due: 7d, links: ["https://example.com/e"]}}`, "do.create", anyTracker},
		{`on: {schedule: "@daily"}, do: {create: {board: work, title: a, issue: true, repository: octo/hello}}`, "do.create", "local jira -token"},
		{whenDaily + `when: 'card.due < "2027"', bot: agent`, "when", "gitea-token"},
		{whenDaily + `when: 'has(card.due) && card.due < "2027"', bot: agent`, "when", "gitea-token"},
		{spec: whenCreated + `when: 'has(card.external) && card.external.number > 5 && card.title != "actor.name"', bot: agent`},
		{whenCreated + `do: {comment: "${run.url}"}`, "do.comment", everywhere},
		{`on: {schedule: "@daily"}, bot: agent, args: {a: "${card.title}"}`, "args", everywhere},
		{"on: {board: work, kinds: [bot.paused]}, bot: agent", "on.", everywhere},
	}
	for _, action := range []string{"move: doing", "move: done", "add_labels: [a]", "remove_labels: [a]", "assign: [ana]", "unassign: [ana]", "comment: Hello"} {
		field, _, _ := strings.Cut(action, ":")
		cases = append(cases, supportCase{whenCreated + "do: {" + action + "}", "do." + field, unwritten})
	}
	for _, moment := range trigger.Moments() {
		spec := fmt.Sprintf(`bot: agent, then: {%s: {comment: "${run.id} ${run.state} ${run.text} ${run.detail} ${run.url}"}}`, moment)
		cases = append(cases, supportCase{whenCreated + spec, "then." + string(moment), unwritten})
	}
	return cases
}

func supportOfKinds() (cases []supportCase) {
	for _, row := range []struct{ kinds, where string }{
		{"card.created card.moved card.labeled card.unlabeled card.assigned card.unassigned card.edited ci.failed", ""},
		{"effect.failed effect.reconcile effect.held run.succeeded run.failed run.lost run.needs_input", ""},
		{"bot.paused triggerd.problem_opened triggerd.problem_cleared", ""},
		{"card.commented", "-comments"},
		{"card.activity", "-comments"},
		{"card.reordered", anyTracker},
		{"card.deleted", "github-webhooks gitea-webhooks"},
		{"github.review github.check_run github.workflow_run", "gitea -webhooks " + noFeedback},
		{"pull_request.merged", "jira -links"}, // templates have it before their board has a connection
		{"pull_request.linked pull_request.approved pull_request.changes_requested pull_request.reviewed pull_request.closed", noFeedback},
		{"pull_request.checks_failed pull_request.conflicted", "-token " + noFeedback},
	} {
		for kind := range strings.FieldsSeq(row.kinds) {
			cases = append(cases, supportCase{"on: {kinds: [" + kind + "]}, bot: agent", "on.kinds", row.where})
		}
	}
	// No set-up gives pull requests cards.
	cases = append(cases, supportCase{"on: {cards: pull_requests, kinds: [pull_request.pushed]}, bot: agent", "on.cards", everywhere})
	return append(cases, supportCase{spec: `on: {kinds: [card.promoted], actors: ["bot:agent"]}, bot: agent`})
}

func supportOfVariables() (cases []supportCase) {
	for _, row := range []struct{ kind, variables, where string }{
		{"card.created", "card.title card.body card.name card.url card.number card.author card.column card.board size(card.labels) size(card.assignees)", ""},
		{"card.moved", "event.kind event.source event.card string(event.at) event.from event.to event.before.column actor.kind actor.id actor.login", ""},
		{"card.labeled", "size(event.added) size(event.removed) !card.external.pull_request", ""},
		{"run.failed", "event.effect.bot card.title", ""},
		{"triggerd.problem_opened", "event.problem.summary", ""},
		{"ci.failed", "event.data.run.id event.data.jobs[0].event.from", ""},
		{"card.commented", "event.comment.text event.command.line", "-comments"},
		{"card.commented", "event.comment.url", "local -comments"},
		{"pull_request.approved", "event.notice.url", noFeedback},
		{"card.created", "card.due", "gitea-token"},
		{"card.created", "card.external.repo card.external.number card.external.url", "local"},
		{"card.created", "card.open_pull_requests", "local jira -links"},
		{"card.created", "actor.name", anyTracker},
		{"card.created", "card.external.pull_request event.data.action event.from event.before.title size(event.added) size(event.removed)", everywhere},
		{"card.edited", "event.to event.comment.text event.command.name event.notice.url event.effect.bot event.problem.id", everywhere},
		{"bot.paused", "card.title event.card actor.login", everywhere},
	} {
		on := "kinds: [" + row.kind + "]"
		if trigger.HasCard(tracker.Kind(row.kind)) {
			on += ", board: work"
		}
		for variable := range strings.FieldsSeq(row.variables) {
			cases = append(cases, supportCase{spec: fmt.Sprintf(`on: {%s}, bot: agent, args: {a: "${%s}"}`, on, variable), where: row.where})
		}
	}
	return cases
}

func specOfYAML(t *testing.T, fields string) *trigger.SubscriptionSpec {
	t.Helper()
	var tree map[string]any
	require.NoError(t, yaml.Unmarshal([]byte("{outsiders: allow, "+fields+"}"), &tree), fields)
	text, err := json.Marshal(tree)
	require.NoError(t, err)
	var spec trigger.SubscriptionSpec
	require.NoError(t, json.Unmarshal(text, &spec))
	return &spec
}

// objections returns the errors of saving a trigger, or else its warnings.
func objections(refs *config.References, spec *trigger.SubscriptionSpec) (all []string) {
	s := &trigger.Subscription{TenantID: "acme", ID: "rule"}
	for _, fault := range append(config.Set(refs, &config.Subscriptions, s, spec), match.Faults(s)...) {
		all = append(all, fault.Field+": "+fault.Want)
	}
	if len(all) > 0 {
		return all
	}
	for _, w := range refs.Warnings(s) {
		all = append(all, w.String())
	}
	return all
}

func TestSavingObjectsToWhatASetUpCannotDo(t *testing.T) {
	t.Parallel()
	refs := make(map[string]*config.References)
	for _, name := range setUps {
		refs[name] = setUp(t, name)
	}
	for _, c := range slices.Concat(supportOfFields(), supportOfKinds(), supportOfVariables()) {
		var wrong []string
		for _, name := range setUps {
			found := objections(refs[name], specOfYAML(t, c.spec))
			wanted := slices.ContainsFunc(strings.Fields(c.where), func(part string) bool { return strings.Contains(name, part) })
			if wanted {
				found = slices.DeleteFunc(found, func(text string) bool { return !strings.HasPrefix(text, c.field) })
			}
			if wanted != (len(found) > 0) {
				wrong = append(wrong, fmt.Sprint(name, found))
			}
		}
		assert.Empty(t, wrong, c.spec)
	}
}

func TestEachFieldAndKindHasASupportCase(t *testing.T) {
	t.Parallel()
	var specs strings.Builder
	specs.WriteString("outsiders: ")
	for _, c := range slices.Concat(supportOfFields(), supportOfKinds()) {
		specs.WriteString(c.spec + "\n")
	}
	for _, part := range []any{trigger.SubscriptionSpec{}, trigger.EventFilter{}, trigger.Conditions{}, trigger.CardAction{}, trigger.NewCard{}} {
		for _, f := range reflect.VisibleFields(reflect.TypeOf(part)) {
			name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
			assert.Regexp(t, `\b`+name+": ", specs.String())
		}
	}
	for _, kind := range match.EventKinds() {
		assert.Contains(t, specs.String(), "["+string(kind)+"]")
	}
}

func TestOneWarningNamesAllThatDoesNotReachTheIssue(t *testing.T) {
	t.Parallel()
	spec := specOfYAML(t, whenCreated+"do: {move: done, add_labels: [a], comment: Hello}")
	require.Equal(t, []string{
		"do.move: changes only the card, and never reaches the issue on Jira: triggerd only receives the webhooks of Jira. The same applies to do.add_labels, do.comment",
	}, objections(setUp(t, "jira"), spec))

	refs := setUp(t, "gitea")
	refs.PlannedHooks[0].Writes.Comments = trigger.Off
	require.Equal(t, []string{
		"do.comment: changes only the card, and never reaches the issue on Gitea: the connection gitea has writes.comments: off",
	}, objections(refs, spec))
	refs.PlannedHooks[0].BoardID = "another"
	require.Empty(t, objections(refs, spec))
}

func TestAWarningNamesEachKindOfChangeOnce(t *testing.T) {
	t.Parallel()
	spec := specOfYAML(t, whenCreated+`bot: agent, then: {started: {comment: a}, succeeded: {comment: b, add_labels: [c]}, failed: {add_labels: [d]}}`)
	require.Regexp(t, `(?m)^then.started.comment: .* The same applies to then.succeeded.add_labels$`, strings.Join(objections(setUp(t, "jira"), spec), "\n"))
}
