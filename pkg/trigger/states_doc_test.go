package trigger_test

import (
	"flag"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/pkg/trigger"
)

//go:generate go test -run TestStatesDoc . -update-docs

var updateDocs = flag.Bool("update-docs", false, "write the transitions into the docs")

const (
	statesDoc      = "../../docs/reference/states.md"
	transitionsDoc = "../../docs/dev/transitions.md"
)

// transition is a row of a table in the docs. Its arrows in the diagram come from its steps.
type transition struct {
	name        string
	meaning     string
	constructor string
	steps       []trigger.Step
}

// newRow stands for the state of a row that does not exist yet.
const newRow trigger.State = "(a new row)"

// at is the time of all steps.
var at = time.Unix(1, 0)

// automatic returns the transitions of the engine, with a step for each state that they lead to.
func automatic(t *testing.T) []transition {
	t.Helper()
	var claim trigger.ClaimParams
	var bot trigger.BotSpec
	running := &trigger.Effect{State: trigger.StateRunning, Run: &trigger.Run{State: trigger.RunGoing, HeardAt: at}}
	lost := new(running.LoseStep(at)).Apply(*running)
	exited := &trigger.Effect{State: trigger.StateRunning, Run: &trigger.Run{State: trigger.RunNeedsInput, Exited: true}}
	report := func(row *trigger.Effect, state trigger.RunState) trigger.Step {
		step, _, err := row.ReportStep(&trigger.Report{State: state}, 0, &bot, at)
		require.NoError(t, err)
		return step
	}
	answer, err := exited.ReplyStep(trigger.Reply{Question: "Which one?"}, &bot, at)
	require.NoError(t, err)
	retry, _ := running.RetryStep(running.LoseStep(at), &trigger.BotSpec{RetryRuns: 1})

	deferral, _, err := running.ReportStep(&trigger.Report{State: trigger.RunDeferred, Until: at.Add(48 * time.Hour)}, 0, &bot, at)
	require.NoError(t, err)
	deferred := deferral.Apply(*running)

	var cancels, settles, lateSettles []trigger.Step
	for _, state := range trigger.States() {
		if row := (&trigger.Effect{State: state}); rows.Cancellable(row) || state == trigger.StateClaimed {
			cancels = append(cancels, row.CancelStep(trigger.Departure{}, at))
		}
		settle := trigger.Settle{Fence: trigger.Fence{TenantID: "t", EffectID: "e", ClaimID: "c"}, To: state}
		if trigger.CheckSettles([]trigger.Settle{settle}) == nil {
			settles = append(settles, onlyFrom(trigger.StateClaimed, settle.Step()))
			lateSettles = append(lateSettles, onlyFrom(trigger.StateReconcile, settle.Step()))
		}
	}

	return []transition{{
		name:    "materialize",
		meaning: "The tail inserts an event's rows. A row starts as `claimed` if a worker has room, `done` if it would continue a loop, and `failed` for a poison event. The trigger may also hold, discard or delay the row",
		steps: stepsTo(func(to trigger.State) trigger.Step { return trigger.SetField("state", to, newRow) },
			trigger.StatePending, trigger.StateClaimed, trigger.StateHeld, trigger.StateWaiting, trigger.StateDiscarded, trigger.StateDone, trigger.StateFailed),
	}, {
		name:        "claim",
		meaning:     "A worker takes a due row, with a lease, a new claim id and an incremented attempt count",
		constructor: "ClaimParams.Claim",
		steps:       []trigger.Step{claim.Claim()},
	}, {
		name:        "claim next",
		meaning:     "With `order`, the worker that has sent a launch claims the next one in its line",
		constructor: "ClaimParams.ClaimWaiting",
		steps:       []trigger.Step{claim.ClaimWaiting()},
	}, {
		name:        "reclaim",
		meaning:     "The lease expired. The row is attempted again, fails after five consecutive expiries, or becomes `reconcile` if an unsafe bot may have the request",
		constructor: "ClaimParams.Reclaim",
		steps: []trigger.Step{
			claim.Reclaim(&trigger.Effect{}), claim.Reclaim(&trigger.Effect{Lost: trigger.LostMax - 1}), claim.Reclaim(&trigger.Effect{DeliveryStartedAt: at}),
		},
	}, {
		name:        "settle",
		meaning:     "The attempt ended",
		constructor: "Settle.Step",
		steps:       settles,
	}, {
		name:        "late settle",
		meaning:     "A clear response arrived for a row in `reconcile`",
		constructor: "Settle.Step",
		steps:       lateSettles,
	}, {
		name:        "report",
		meaning:     "The bot reported on its run. A report is accepted in any state, even before the response to the launch, and revives a lost run",
		constructor: "Effect.ReportStep",
		steps:       []trigger.Step{report(running, trigger.RunSucceeded), report(running, trigger.RunFailed), report(&lost, trigger.RunGoing)},
	}, {
		name:        "silence",
		meaning:     "The run sent no report for `silent_after`",
		constructor: "Effect.LoseStep",
		steps:       []trigger.Step{running.LoseStep(at)},
	}, {
		name:        "runner restarted",
		meaning:     "The runner's earlier process had left the launch behind",
		constructor: "Effect.OrphanStep",
		steps: []trigger.Step{
			(&trigger.Effect{State: trigger.StateClaimed}).OrphanStep(trigger.EndedProcess{}, at),
			running.OrphanStep(trigger.EndedProcess{}, at),
			running.OrphanStep(trigger.EndedProcess{ShutDown: true}, at),
		},
	}, {
		name:        "run retried",
		meaning:     "The run failed or was lost, and [`retry_runs`](../bots.md#set-a-timeout-and-retry-failed-runs) starts the next. The run's step is `retried`",
		constructor: "Effect.RetryStep",
		steps:       []trigger.Step{retry},
	}, {
		name:        "answer",
		meaning:     "A person [answered a question](../bots.md#questions-and-answers) after the bot's process had exited, which starts a new run",
		constructor: "Effect.ReplyStep",
		steps:       []trigger.Step{answer},
	}, {
		name:        "timer broken",
		meaning:     "The card of a due timer left before its bot had accepted the launch",
		constructor: "EndDueTimerStep",
		steps:       []trigger.Step{trigger.EndDueTimerStep(at)},
	}, {
		name:        "deferral",
		meaning:     "The bot [deferred](../reference/bot-protocol.md#deferrals) its run. The next generation is due when the deferral ends",
		constructor: "Effect.ReportStep",
		steps:       []trigger.Step{deferral},
	}, {
		name:        "deferred too long",
		meaning:     "The bot's `retry_for` ran out during the deferral",
		constructor: "Effect.DeferralLimitStep",
		steps:       []trigger.Step{deferred.DeferralLimitStep(&bot, at.Add(bot.RetriesFor()))},
	}, {
		name:        "round skipped",
		meaning:     "A later event has made a [round](../reviews.md#let-an-agent-fix-its-own-pull-request) needless",
		constructor: "SkipRoundStep",
		steps:       []trigger.Step{trigger.SkipRoundStep(trigger.OutcomeOutdated, at)},
	}, {
		name:        "stop",
		meaning:     "The run was stopped after the bot's process had exited, or while it was deferred. Any other run ends with its bot's report",
		constructor: "Effect.StopStep",
		steps:       []trigger.Step{exited.StopStep("mona", at), deferred.StopStep("mona", at)},
	}, {
		name:        "expiry",
		meaning:     "The run failed or was lost 30 days ago",
		constructor: "ExpireStep",
		steps:       []trigger.Step{trigger.ExpireStep(1, at)},
	}, {
		name:        "launch changed",
		meaning:     "The row writes a launch's status to a tracker, and that status changed. Its attempt count restarts each time",
		constructor: "PostStep",
		steps:       []trigger.Step{trigger.PostStep(at, at)},
	}, {
		name:        "wait over",
		meaning:     "The row is due and unblocked, and continues like a new row. The row ends instead if the conditions stopped holding, or the card or trigger was deleted or changed",
		constructor: "WaitResult.Step",
		steps: stepsTo(func(to trigger.State) trigger.Step { return trigger.WaitResult{Fate: trigger.Fate{State: to}}.Step(at) },
			trigger.StatePending, trigger.StateHeld, trigger.StateDone, trigger.StateDiscarded),
	}, {
		name:        "withdraw",
		meaning:     "An edit, a pause or the deletion of the trigger ends or holds a queued row, without waiting for a worker",
		constructor: "WithdrawStep",
		steps: slices.Concat(
			stepsTo(func(to trigger.State) trigger.Step {
				return trigger.WithdrawStep(trigger.StatePending, trigger.Fate{State: to}, at)
			}, trigger.StateHeld, trigger.StateDone, trigger.StateDiscarded),
			stepsTo(func(from trigger.State) trigger.Step {
				return trigger.WithdrawStep(from, trigger.Fate{State: trigger.StateDone}, at)
			}, trigger.StateWaiting, trigger.StateHeld)),
	}, {
		name:        "card left",
		meaning:     "`on_leave` cancelled an unsent launch. If the launch continued an earlier run, the outcome is `stopped`",
		constructor: "Effect.CancelStep",
		steps:       cancels,
	}, {
		name:        "handover",
		meaning:     "A policy's file has dropped or renamed the trigger, and `apply` holds its unsent rows. A row that `dropped` has ended returns if a later rename restores its trigger",
		constructor: "HandoverHoldStep",
		steps: stepsTo(func(from trigger.State) trigger.Step { return trigger.HandoverHoldStep(from, trigger.ReasonPaused, at) },
			trigger.StatePending, trigger.StateClaimed, trigger.StateWaiting, trigger.StateDone),
	}, {
		name:        "edited",
		meaning:     "A person has asked for the launch, but [an edit](../triggers.md#repair-a-trigger) of its trigger or bot holds the launch",
		constructor: "Step.Held",
		steps:       []trigger.Step{trigger.SetField("updated_at", at, trigger.StateDone, trigger.StateFailed, trigger.StateReconcile, trigger.StateWaiting).Held(trigger.ReasonDeleted)},
	}, {
		name:        "dropped",
		meaning:     "`apply` has ended a held action of a dropped trigger, or has given its event to the renamed trigger",
		constructor: "HandoverEndStep",
		steps:       []trigger.Step{trigger.HandoverEndStep(at)},
	}, {
		name:        "resume",
		meaning:     "The trigger was resumed, with or without `--discard`. An ordered row then waits for the earlier ones",
		constructor: "ReleaseStep",
		steps: stepsTo(func(to trigger.State) trigger.Step { return trigger.ReleaseStep(to, false, at) },
			trigger.StatePending, trigger.StateWaiting, trigger.StateDiscarded),
	}}
}

// decisions returns the transitions of operators.
func decisions(t *testing.T) (list []transition) {
	t.Helper()
	meanings := map[trigger.Action]string{
		trigger.ActionReplay:  "Retries with the same idempotency key, or a new one after a failed or lost run. The CLI also calls it `retry`",
		trigger.ActionRerun:   "Launches again with a new key (`<id>#1`) and a new body. After a consumed label, only a correction replaces the body",
		trigger.ActionDiscard: "Abandons the launch, and tells a running bot to stop. A consumed label stays consumed",
		trigger.ActionConfirm: "Records that the bot received the launch",
		trigger.ActionForce:   "Sends the launch again",
		trigger.ActionRelease: "Sends the launch regardless of the trigger's state, and ends a wait",
	}
	for _, action := range trigger.Actions() {
		require.Contains(t, meanings, action)
		tr := transition{name: string(action), meaning: meanings[action], constructor: "Decision.Step"}
		for _, state := range trigger.States() {
			if step, err := (&trigger.Decision{Action: action}).Step(&trigger.Effect{State: state}); err == nil {
				tr.steps = append(tr.steps, onlyFrom(state, step))
			}
		}
		list = append(list, tr)
	}
	return list
}

// updates has the steps that keep a row's state, by constructor. statesDoc does not show them.
var updates = map[string]trigger.Step{
	"AddressStep":            trigger.AddressStep(trigger.URLValues{}, "{}"),
	"Effect.RedirectStep":    (&trigger.Effect{State: trigger.StatePending}).RedirectStep(&trigger.Subscription{}, at),
	"Effect.RepairStep":      (&trigger.Effect{}).RepairStep(trigger.DueStep(at), nil, nil),
	"Step.WithDigests":       trigger.DueStep(at).WithDigests(&trigger.Effect{TemplateDigest: "d"}),
	"Step.WithPostponement":  trigger.DueStep(at).WithPostponement(&trigger.Postponement{Cause: "label"}),
	"Step.WithRevision":      trigger.DueStep(at).WithRevision(2),
	"Step.WithUndeclared":    trigger.CardWriteStep(&trigger.LaunchPlan{}, nil).WithUndeclared(&trigger.Undeclared{}),
	"MemberUseStep":          trigger.MemberUseStep(trigger.MemberOwn),
	"MeteredStep":            trigger.MeteredStep(trigger.MeteredLimited),
	"AnnounceAtStep":         trigger.AnnounceAtStep(at),
	"AnnouncedStep":          trigger.AnnouncedStep(1, at),
	"KnownAnswerStep":        trigger.KnownAnswerStep(trigger.KnownAnswer{At: at}),
	"BotLaneStep":            trigger.BotLaneStep("bot"),
	"WithdrawCommentStep":    trigger.WithdrawCommentStep(&trigger.Effect{State: trigger.StatePending, Event: trigger.Event{Seq: 1}}),
	"CardWriteStep":          trigger.CardWriteStep(&trigger.LaunchPlan{}, nil),
	"ConsumeStep":            trigger.ConsumeStep(),
	"CountStep":              trigger.CountStep("2026-01-01"),
	"DueStep":                trigger.DueStep(at),
	"Effect.LeaveStep":       (&trigger.Effect{State: trigger.StateRunning}).LeaveStep(trigger.Departure{}, at),
	"Effect.AwaitBudgetStep": (&trigger.Effect{Run: &trigger.Run{Deferral: &trigger.Deferral{Count: 1}}}).AwaitBudgetStep(),
	"Effect.LateUsageStep":   lateUsage(),
	"Effect.RecheckStep":     (&trigger.Effect{}).RecheckStep(at, at),
	"EnableThenStep":         trigger.EnableThenStep(),
	"ExtendRunStep":          trigger.ExtendRunStep(at),
	"FreeSlotStep":           trigger.FreeSlotStep(at),
	"HookLaneStep":           trigger.HookLaneStep("hook"),
	"Step.InLane":            trigger.HookLaneStep("hook").InLane("other"),
	"Step.WithArgsDigest":    trigger.RenderStep("").WithArgsDigest("none"),
	"MadeGoodStep":           trigger.MadeGoodStep("later"),
	"PlanStep":               trigger.PlanStep(&trigger.LaunchPlan{}),
	"PostedStep":             trigger.PostedStep(trigger.Posted{Head: "abc"}),
	"ReceiveStep":            trigger.ReceiveStep([]string{"review"}, "{}"),
	"RecheckStep":            trigger.RecheckStep(at, "claim"),
	"IgnoreBlockersStep":     trigger.IgnoreBlockersStep([]string{"octo/hello#1"}),
	"PostponeTimerStep":      trigger.PostponeTimerStep(time.Unix(1, 0)),
	"RenderStep":             trigger.RenderStep("{}"),
	"RepositoryStep":         trigger.RepositoryStep("octo/hello"),
	"RescreenStep":           trigger.RescreenStep(),
	"StartStep":              trigger.StartStep(at, "{}"),
	"TouchStep":              trigger.TouchStep(at),
}

func stepsTo(step func(to trigger.State) trigger.Step, states ...trigger.State) (steps []trigger.Step) {
	for _, to := range states {
		steps = append(steps, step(to))
	}
	return steps
}

// onlyFrom removes all other states from the step's condition.
func onlyFrom(state trigger.State, step trigger.Step) trigger.Step {
	step.From = slices.DeleteFunc(slices.Clone(step.From), func(s trigger.State) bool { return s != state })
	return step
}

// diagram draws an arrow from each state to each state that can follow it, with the names of the steps.
func diagram(transitions []transition) string {
	type arrow struct{ from, to trigger.State }
	names := make(map[arrow][]string)
	for _, tr := range transitions {
		for _, step := range tr.steps {
			for _, from := range step.From {
				a := arrow{from, step.Apply(trigger.Effect{State: from}).State}
				names[a] = slices.Compact(append(names[a], tr.name))
			}
		}
	}
	var trees []string
	for _, from := range append([]trigger.State{newRow}, trigger.States()...) {
		var lines []string
		for _, to := range trigger.States() {
			if steps := names[arrow{from, to}]; len(steps) > 0 {
				lines = append(lines, fmt.Sprintf("─▶ %-11s%s\n", to, strings.Join(steps, ", ")))
			}
		}
		if len(lines) == 0 {
			continue
		}
		last := len(lines) - 1
		branches := append([]string{string(from) + "\n"}, lines[:last]...)
		trees = append(trees, strings.Join(branches, "  ├")+"  └"+lines[last])
	}
	return "```text\n" + strings.Join(trees, "\n") + "```\n"
}

func automaticTable(transitions []transition) string {
	var out strings.Builder
	out.WriteString("| Step | Meaning |\n|---|---|\n")
	for _, tr := range transitions {
		fmt.Fprintf(&out, "| `%s` | %s |\n", tr.name, tr.meaning)
	}
	return out.String()
}

func decisionTable(transitions []transition) string {
	var out strings.Builder
	out.WriteString("| Action | From | To | Meaning |\n|---|---|---|---|\n")
	for _, tr := range transitions {
		var from, to []string
		for _, step := range tr.steps {
			from = append(from, string(step.From[0]))
			to = append(to, string(step.To()))
		}
		fmt.Fprintf(&out, "| `%s` | `%s` | `%s` | %s |\n", tr.name, strings.Join(from, "`, `"), strings.Join(slices.Compact(to), "`, `"), tr.meaning)
	}
	return out.String()
}

func TestStatesDoc(t *testing.T) {
	t.Parallel()
	checkGenerated(t, transitionsDoc, map[string]string{
		"diagram":     diagram(slices.Concat(automatic(t), decisions(t))),
		"transitions": automaticTable(automatic(t)),
	})
	page := checkGenerated(t, statesDoc, map[string]string{"actions": decisionTable(decisions(t))})
	for _, state := range trigger.States() {
		require.Contains(t, page, "\n| `"+string(state)+"` |", "the table of states is incomplete")
	}
}

// checkGenerated compares the named parts of a page, or writes them with -update-docs. It returns the page.
func checkGenerated(t *testing.T, path string, parts map[string]string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	want := string(text)
	for name, part := range parts {
		begin := "<!-- " + name + ": written by make docs -->\n"
		end := "<!-- end of " + name + " -->\n"
		before, rest, ok := strings.Cut(want, begin)
		require.True(t, ok, begin)
		_, after, ok := strings.Cut(rest, end)
		require.True(t, ok, end)
		want = before + begin + "\n" + part + "\n" + end + after
	}
	if *updateDocs {
		require.NoError(t, os.WriteFile(path, []byte(want), 0o644))
		return want
	}
	require.Equal(t, want, string(text), "%s differs from the steps: run `make docs`", path)
	return want
}

func TestStatesDoc_HasEveryConstructor(t *testing.T) {
	t.Parallel()
	listed := slices.Collect(maps.Keys(updates))
	for _, tr := range slices.Concat(automatic(t), decisions(t)) {
		listed = append(listed, tr.constructor)
	}
	listed = slices.DeleteFunc(listed, func(name string) bool { return name == "" })
	slices.Sort(listed)
	require.Equal(t, constructors(t), slices.Compact(listed), "list each constructor in automatic, or in updates if it keeps the state")
}

// Apply panics if a step sets an unknown field, or a value of another type.
func TestUpdatesKeepTheState(t *testing.T) {
	t.Parallel()
	for name, step := range updates {
		before := trigger.Effect{State: step.From[0]}
		after := step.Apply(before)
		require.Equal(t, before.State, after.State, name)
		require.NotEqual(t, before, after, name)
	}
}

// constructors returns the sorted names of the exported functions that return a Step, except SetField.
func constructors(t *testing.T) (names []string) {
	t.Helper()
	paths, err := filepath.Glob("*.go")
	require.NoError(t, err)
	for _, path := range paths {
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		require.NoError(t, err)
		for _, decl := range file.Decls {
			f, ok := decl.(*ast.FuncDecl)
			if !ok || !f.Name.IsExported() || f.Name.Name == "SetField" || f.Type.Results == nil {
				continue
			}
			if !slices.ContainsFunc(f.Type.Results.List, func(result *ast.Field) bool { return typeName(result) == "Step" }) {
				continue
			}
			name := f.Name.Name
			if f.Recv != nil {
				name = typeName(f.Recv.List[0]) + "." + name
			}
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

func typeName(f *ast.Field) string { return strings.TrimPrefix(types.ExprString(f.Type), "*") }

func lateUsage() trigger.Step {
	failed := &trigger.Effect{State: trigger.StateFailed, Run: &trigger.Run{}}
	step, _ := failed.LateUsageStep(&trigger.Report{Usage: &trigger.RunUsage{Cost: new(1.0)}}, 0, &trigger.BotSpec{}, at)
	return step
}
