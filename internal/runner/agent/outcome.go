package agent

import (
	"cmp"
	"encoding/json"
	"strings"

	"github.com/coder/acp-go-sdk"

	"github.com/triggerd/triggerd/internal/runner/job"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

// outcome is what an agent has said about the result of a call. Each agent has its own fields for that.
type outcome struct {
	// output is the end of what the call has printed or returned.
	output job.Tail
	exit   *int
	denied bool
}

// rawOutput has the fields of a call's raw output, if that is an object.
type rawOutput struct {
	Output, Stdout, Stderr string
	Formatted              string `json:"formatted_output"`
	ExitCode               *int   `json:"exit_code"`
	Error                  json.RawMessage
	// Metadata is opencode's, which reports a failed command as completed.
	Metadata struct{ Exit *int }
	// Result is that of an MCP tool, from Codex.
	Result struct{ Content []struct{ Text string } }
}

func (r rawOutput) text() string {
	texts := []string{cmp.Or(r.Output, r.Formatted, r.Stdout), r.Stderr}
	for _, content := range r.Result.Content {
		texts = append(texts, content.Text)
	}
	var failure struct{ Message string }
	_ = json.Unmarshal(r.Error, &failure)
	_ = json.Unmarshal(r.Error, &failure.Message)
	return paragraphs(append(texts, failure.Message)...)
}

// fenced matches output as Claude Code wraps it.
var fenced = lazyregexp.MustCompile("(?s)^```+\\w*\n(.*)\n```+$")

// add takes what an update says about the result.
func (o *outcome) add(update acp.ToolCallUpdate) {
	var terminal struct { // Codex streams a command's output
		Data     string
		ExitCode *int `json:"exit_code"`
	}
	for _, key := range []string{"terminal_output", "terminal_output_delta", "terminal_exit"} {
		_ = json.Unmarshal(value(update.Meta)[key], &terminal)
	}
	_, _ = o.output.Write([]byte(terminal.Data))

	var raw rawOutput
	_ = json.Unmarshal(value(update.RawOutput), &raw)
	_ = json.Unmarshal(value(update.RawOutput), &raw.Output)
	o.exit = cmp.Or(terminal.ExitCode, raw.ExitCode, raw.Metadata.Exit, o.exit)

	if whole := cmp.Or(textOf(value(update.Content)), raw.text()); whole != "" {
		o.output = job.Tail{}
		_, _ = o.output.Write([]byte(whole))
	}
}

func textOf(contents []acp.ToolCallContent) string {
	var texts []string
	for _, content := range contents {
		if content.Content != nil && content.Content.Content.Text != nil {
			texts = append(texts, fenced.ReplaceAllString(content.Content.Content.Text.Text, "$1"))
		}
	}
	return strings.Join(texts, "\n")
}
