package resource

import (
	"context"
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// forecastTime is the longest that a forecast delays a command.
const forecastTime = 15 * time.Second

// forecast says what a trigger will do. A command reads it before it saves the trigger, which may act at once.
type forecast []string

// forecast makes the dry run below a path: of a draft, or for nil of the stored trigger. It returns nil for a disabled
// draft, and for other resources. A failure does not fail the command.
func (r *Resource) forecast(ctx context.Context, a *call.APIClient, path string, draft output.Item) forecast {
	if r != &SubscriptionResource || draft["disabled"] == true {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, forecastTime)
	defer cancel()
	request := client.Request{Method: http.MethodPost, Path: path + "/dry-run", Reads: true, Query: url.Values{"since": {"7d"}, "last": {"1"}}}
	if draft != nil {
		request.Body = draft
		request.Query.Set("compare", "true")
	}
	var dry ops.DryRun
	if _, err := a.Do(ctx, request, &dry); err != nil {
		return forecast{"no forecast: see `triggerd triggers dry-run`"}
	}
	// The response to the save has this line among its notes.
	dry.Forecast = slices.DeleteFunc(dry.Forecast, func(line string) bool { return line == wording.Overdue(dry.Overdue) })
	if dry.Difference != "" {
		return append(dry.Forecast, dry.Difference)
	}
	return dry.Forecast
}

// note prints the forecast to standard error.
func (f forecast) note(a *call.APIClient) {
	for _, line := range f {
		a.Note("%s", redact.OneLine(line))
	}
}
