package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/cli/runs"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/runner/change"
	"github.com/triggerd/triggerd/pkg/botkit"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// askPatience is less than the 10 minutes after which some clients drop a call without cancelling it.
	// The answer would be lost.
	askPatience = 9 * time.Minute
	// rightsTimeout is how long the list of tools waits for the run's rights.
	rightsTimeout = 5 * time.Second
)

var errNoAnswerYet = errors.New("no answer yet. The question stays open: ask it again, or end your turn, and the answer starts a new run")

// The arguments of the tools that only a run has.
type (
	askArgs struct {
		Question string `json:"question" jsonschema:"Markdown, up to 16 KiB"`
	}
	reportArgs struct {
		Text  string    `json:"text,omitempty" jsonschema:"one line of progress, or why the run is deferred"`
		URL   string    `json:"url,omitempty" jsonschema:"the URL of the result, such as a pull request"`
		Usage usageArgs `json:"usage,omitzero" jsonschema:"what the run has used of its model so far. Give only measured numbers"`
		State string    `json:"state,omitempty" jsonschema:"deferred ends this run now, without a result, and starts it again later. Use it only to wait out a usage limit"`
		Until time.Time `json:"until,omitzero" jsonschema:"with deferred: when to start again, in RFC 3339"`
	}
	usageArgs struct {
		InputTokens  *int64   `json:"input_tokens,omitempty"`
		OutputTokens *int64   `json:"output_tokens,omitempty"`
		Cost         *float64 `json:"cost,omitempty"`
		Currency     string   `json:"currency,omitempty" jsonschema:"such as USD"`
	}
)

func addRunTools(server *mcp.Server) error {
	run, err := runs.AttachRun()
	if err != nil {
		return err
	}
	run.KeepQuestions()
	const ask = "Ask a person, in up to 16 KiB of Markdown, and wait for the answer. " +
		"If the call times out, the question stays open: ask it again, or end your turn, and the answer starts a new run."
	addTool(server, "ask", ask, toolWrites, func(ctx context.Context, in askArgs, std output.Streams) error {
		ctx, cancel := context.WithTimeoutCause(ctx, askPatience, errNoAnswerYet)
		defer cancel()
		answer, err := run.AskAndWait(ctx, in.Question)
		fmt.Fprint(std.Out, answer.Text)
		return err
	})
	addTool(server, "report", "Show progress, usage or the URL of the result on the run's card.", toolWrites, func(ctx context.Context, in reportArgs, std output.Streams) error {
		return cmp.Or(in.send(ctx, run), std.Say("reported"))
	})
	if file := os.Getenv(change.FileEnv); file != "" {
		const describe = "Name your change by the repository's rules. triggerd uses this when it commits your work and opens or updates the pull request. " +
			"All arguments are optional, and a later call replaces those that it gives."
		addTool(server, "describe_change", describe, toolWrites, func(_ context.Context, in change.Change, std output.Streams) error {
			return cmp.Or(change.Add(file, in), std.Say("recorded"))
		})
	}
	return nil
}

// send checks the report and sends it.
func (in *reportArgs) send(ctx context.Context, run *botkit.Run) error {
	usage := trigger.RunUsage{InputTokens: in.Usage.InputTokens, OutputTokens: in.Usage.OutputTokens, Cost: in.Usage.Cost, Currency: in.Usage.Currency}
	hasUsage := in.Usage != usageArgs{}
	defers := in.State == string(trigger.RunDeferred)
	switch {
	case !defers && in.State != "" && in.State != string(trigger.RunGoing):
		return tracker.Fieldf("state", "must be running or deferred: a run succeeds or fails when your turn ends")
	case !defers && !in.Until.IsZero():
		return tracker.Fieldf("until", "requires the state deferred")
	case !defers && !hasUsage && strings.TrimSpace(in.Text+in.URL) == "":
		return errors.New("nothing to report: pass text, url or usage")
	case (trigger.Report{URL: in.URL}).Clean().URL != in.URL:
		return tracker.Fieldf("url", "must be an http or https URL")
	case usage.Check() != nil:
		return usage.Check()
	}
	if in.URL != "" {
		run.Link(in.URL)
	}
	if hasUsage {
		run.SetUsage(usage)
	}
	if defers {
		return run.Defer(ctx, in.Until, in.Text)
	}
	if in.Text != "" {
		run.Say(in.Text)
	}
	return run.Flush(ctx)
}

// cardToolCalls has the API call below the card that each tool needs; "" for reading it.
var cardToolCalls = map[string]string{"get_card": "", "move_card": "move", "label_card": "labels", "comment_card": "comments"}

// hideDeniedTools leaves the tools that the run may not use out of the list. Only the list waits for the
// look-up, and a hidden tool that is called anyway returns the server's reason.
func (c *mcpCmd) hideDeniedTools(ctx context.Context, server *mcp.Server) {
	denied := make(map[string]func() bool)
	for tool, call := range cardToolCalls {
		denied[tool] = sync.OnceValue(func() bool { return c.denies(ctx, call) })
		go denied[tool]()
	}
	server.AddReceivingMiddleware(func(next mcp.MethodHandler) mcp.MethodHandler {
		return func(ctx context.Context, method string, request mcp.Request) (mcp.Result, error) {
			result, err := next(ctx, method, request)
			if list, ok := result.(*mcp.ListToolsResult); ok && list != nil {
				list.Tools = slices.DeleteFunc(list.Tools, func(tool *mcp.Tool) bool { return denied[tool.Name] != nil && denied[tool.Name]() })
			}
			return result, err
		}
	})
}

// denies reports whether the run certainly may not make a call for its card. A write is tried with an
// unknown field: each server checks the right first, and rejects the body before it records or changes anything.
func (c *mcpCmd) denies(ctx context.Context, route string) bool {
	card := os.Getenv(call.CardEnv)
	if card == "" {
		return true
	}
	request := client.Request{Method: http.MethodGet, Path: call.TenantPath(c.Tenant, "cards", card)}
	if route != "" {
		request = client.Request{Method: http.MethodPost, Path: request.Path + "/" + route, Body: output.Item{"check_right": true}}
	}
	ctx, cancel := context.WithTimeout(ctx, rightsTimeout)
	defer cancel()
	a, err := c.OpenRemote(output.Streams{Out: io.Discard, Err: io.Discard})
	if err != nil {
		return false
	}
	defer a.Close()
	_, err = a.Do(ctx, request, nil)
	refused, ok := errors.AsType[*client.Error](err)
	return ok && refused.Problem && refused.Status == http.StatusForbidden
}
