package githubapi

import (
	"context"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// Limits of what replaces a missing log. Together they fit in tracker.CheckLogMaxBytes.
const (
	reportMaxBytes     = 2 << 10
	annotationsMax     = 10
	annotationMaxBytes = 580
)

// WithJobs replaces each failed or cancelled workflow run by its jobs, if one of them explains that. So a token that can't read
// check runs gets the same failures as any other.
func (c *Client) WithJobs(ctx context.Context, repo string, checks []CommitCheck) (all []CommitCheck, _ error) {
	for _, check := range checks {
		var jobs []*result
		if check.Run != 0 && (check.State == tracker.CheckFailed || check.Cancelled()) {
			var err error
			jobs, err = listOf[result](ctx, c.conditional(), fmt.Sprintf("repos/%s/actions/runs/%d/jobs", repo, check.Run), url.Values{})
			if err != nil && !Denied(err) {
				return nil, err
			}
		}
		if !slices.ContainsFunc(jobs, func(r *result) bool { return r.Status == "completed" && r.explains(check.State) }) {
			all = append(all, check)
			continue
		}
		for _, r := range jobs {
			job := CommitCheck{Check: r.check(), Job: r.ID, WorkflowID: check.WorkflowID}
			job.Workflow = check.Workflow
			all = append(all, job)
		}
	}
	return all, nil
}

type annotation struct {
	Path, Title, Message string
	Level                string `json:"annotation_level"`
	StartLine            int    `json:"start_line"`
	EndLine              int    `json:"end_line"`
}

func (a *annotation) String() string {
	place := fmt.Sprintf("%s:%d", a.Path, a.StartLine)
	if a.EndLine > a.StartLine {
		place += fmt.Sprintf("-%d", a.EndLine)
	}
	return place + ": " + a.Level + ": " + strings.TrimPrefix(a.Title+": "+a.Message, ": ")
}

// Report returns the beginning of a check run's summary, and its most severe annotations. It returns "" after a
// temporary error, so that the next reading asks again.
func (c *Client) Report(ctx context.Context, repo string, check *CommitCheck) string {
	run := check.checkRun
	if run == nil {
		return ""
	}
	token, _ := c.token(ctx)
	clip := func(text string, n int) string {
		return tracker.ClipWithin(redact.Secrets(strings.TrimSpace(text), token), n)
	}
	lines := []string{clip(run.Output.Summary+"\n"+run.Output.Text, reportMaxBytes)}
	if run.Output.Annotations == 0 {
		return lines[0]
	}
	page, err := get[[100]*annotation](ctx, c, fmt.Sprintf("repos/%s/check-runs/%d/annotations?per_page=100", repo, run.ID))
	if err != nil && !Denied(err) {
		return ""
	}
	all := slices.DeleteFunc(page[:], func(a *annotation) bool { return a == nil })
	levels := []string{"notice", "warning", "failure"}
	slices.SortStableFunc(all, func(a, b *annotation) int { return slices.Index(levels, b.Level) - slices.Index(levels, a.Level) })
	shown := all[:min(len(all), annotationsMax)]
	for _, a := range shown {
		lines = append(lines, clip(a.String(), annotationMaxBytes))
	}
	if rest := run.Output.Annotations - len(shown); rest > 0 {
		lines = append(lines, fmt.Sprintf("Annotations that are left out: %d", rest))
	}
	return strings.Join(lines, "\n")
}
