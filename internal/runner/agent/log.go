package agent

import (
	"cmp"
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/coder/acp-go-sdk"

	"github.com/triggerd/triggerd/internal/model/runlog"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// How much of the end of a command's output the log keeps.
const (
	passedBytes  = 240
	unknownBytes = 1 << 10
	failedBytes  = 2 << 10
)

// endMessage logs the agent's message, because something else follows it. The caller holds c.mu, as for the
// conversation's other methods in this file.
func (c *conversation) endMessage() {
	if m := &c.turn.message; !m.complete {
		m.complete = true
		c.job.Log.Text(runlog.Message, m.String())
	}
}

// logPlan logs a plan. If only the states of its steps are new, it logs the steps that have changed.
func (c *conversation) logPlan(plan []acp.PlanEntry) {
	sameSteps := slices.EqualFunc(plan, c.plan, func(a, b acp.PlanEntry) bool { return a.Content == b.Content })
	var lines []string
	done := 0
	for i, step := range plan {
		mark := "[ ] "
		switch step.Status {
		case acp.PlanEntryStatusCompleted:
			mark = "[x] "
			done++
		case acp.PlanEntryStatusInProgress:
			mark = "[>] "
		}
		if !sameSteps || step.Status != c.plan[i].Status {
			lines = append(lines, mark+step.Content)
		}
	}
	c.plan = plan
	if len(lines) > 0 {
		c.job.Log.Text(runlog.Plan, fmt.Sprintf("%d of %d done\n%s", done, len(plan), strings.Join(lines, "\n")))
	}
}

// announce shows a call as progress, unless it has been shown.
func (c *conversation) announce(call *trackedCall) {
	if tool, text := call.ownText("question"); tool == "ask" {
		if call.shown == "" && text != "" {
			c.job.Log.Text(runlog.Question, text)
			call.shown = tool
		}
		return
	}
	label := trigger.Summary(c.job.Log.Mask(call.label(c.dir)))
	if label != call.shown {
		call.shown = label
		c.job.Run.Say(label)
		fmt.Fprintf(c.job.Terminal, "  %.200s\n", label)
	}
}

// logCall logs a call with its outcome. Without a status, its turn has ended before it.
func (c *conversation) logCall(call *trackedCall, status acp.ToolCallStatus) {
	log := c.job.Log
	label := call.label(c.dir)
	output := call.outcome.output.Lines()
	if output == call.preface || output == call.text("description") {
		output = ""
	}
	exit := *cmp.Or(call.outcome.exit, new(0))
	if exit != 0 {
		label += fmt.Sprintf(" (exit status %d)", exit)
	}
	isCommand := call.kind == acp.ToolKindExecute && call.server == ""
	tool, said := call.ownText("text")
	var todos []acp.PlanEntry // opencode sends its plan only so
	_ = json.Unmarshal(call.input["todos"], &todos)
	switch {
	case call.outcome.denied:
	case status == "":
		log.Outcome(runlog.Ended, label+" (not finished)", output, unknownBytes)
	case status == acp.ToolCallStatusFailed || exit != 0:
		log.Outcome(runlog.Failed, label, output, failedBytes)
		fmt.Fprintf(c.job.Terminal, "  failed: %.200s\n", trigger.Summary(log.Mask(label)))
	case isCommand && c.program.hidesExit && call.outcome.exit == nil:
		log.Outcome(runlog.Ended, label+" (exit status unknown)", output, unknownBytes)
	case isCommand:
		log.Outcome(runlog.Passed, label, output, passedBytes)
	case tool == "ask":
		log.Text(runlog.Reply, output)
	case said != "":
		log.Text(runlog.Message, said)
	case len(todos) > 0 && call.kind == acp.ToolKindOther && call.server == "":
		c.logPlan(todos)
	default:
		log.Outcome(runlog.Passed, label, "", 0)
	}
}

// geminiCall matches the title in which Gemini has a call of triggerd's tools, with its arguments.
var geminiCall = lazyregexp.MustCompile(`(?s)^(` + ownTools + `)\((.*)\)$`)

// ownText returns which of triggerd's tools the call seems to use, if any, and one of its arguments. It grants nothing.
func (c toolCall) ownText(key string) (tool, text string) {
	if m := geminiCall.FindStringSubmatch(c.title); m != nil && c.kind == acp.ToolKindOther {
		_, text, _ = strings.Cut(m[2], key+": ")
		return m[1], text
	}
	if !c.isOwn() {
		return "", ""
	}
	if m := ownTool.FindStringSubmatch(cmp.Or(c.name, c.title)); m != nil {
		return m[2], c.text(key)
	}
	var wrapped toolCall // by Codex
	_ = json.Unmarshal(c.input["arguments"], &wrapped.input)
	return c.text("tool"), wrapped.text(key)
}

var ownLabels = map[string]string{
	"ask": "Ask a person", "report": "Report progress", "describe_change": "Describe the change", "get_card": "Read the card",
	"move_card": "Move the card", "label_card": "Label the card", "comment_card": "Comment on the card",
}

// verbs says what the kinds of calls do with their paths.
var verbs = map[acp.ToolKind]string{
	acp.ToolKindRead: "Read", acp.ToolKindSearch: "Search", acp.ToolKindEdit: "Edit", acp.ToolKindDelete: "Delete", acp.ToolKindMove: "Move",
}

// label names the call for people, with paths that are relative to the worktree dir.
func (c toolCall) label(dir string) string {
	if line, _ := c.line(); line != "" {
		return line
	}
	if tool, _ := c.ownText(""); tool != "" {
		return cmp.Or(ownLabels[tool], tool)
	}
	title := strings.ReplaceAll(cmp.Or(c.title, c.name, "A call"), dir+"/", "")
	paths := c.shownPaths(dir)
	if len(paths) == 0 || verbs[c.kind] == "" || c.kind == acp.ToolKindSearch {
		return title
	}
	if hasVerbAndPath := !strings.HasPrefix(title, paths[0]) && namesFile(title, paths[0]); hasVerbAndPath {
		return title
	}
	return verbs[c.kind] + " " + strings.Join(paths, ", ")
}

// isPlaceholder reports whether an update announces a call before the model has written its arguments.
func (c toolCall) isPlaceholder(update acp.ToolCallUpdate) bool {
	raw := value(update.RawInput)
	if value(update.Status) != acp.ToolCallStatusPending || len(raw) == 0 {
		return false
	}
	return len(c.input) == len(c.arguments(dirKey))
}

// namesFile reports whether a word of a title ends in the name of a file.
func namesFile(title, path string) bool {
	return slices.ContainsFunc(strings.Fields(title), func(word string) bool { return filepath.Base(word) == filepath.Base(path) })
}
