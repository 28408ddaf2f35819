package githubapi

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/google/go-github/v88/github"

	"github.com/triggerd/triggerd/internal/provider/checktext"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Checks are read with the REST API, because GraphQL shows a commit only to a token that may read the code.

const (
	// checksMax is how many check runs, workflow runs and statuses of a commit are read, each.
	checksMax = 500
	// logMaxBytes is the size of the longest log that is read. Its host does not serve the end alone.
	logMaxBytes = 64 << 20
	// logEndBytes is how much of a log's end is searched for the last error.
	logEndBytes = 256 << 10
)

// CommitCheck is a check run, a workflow run or a status.
type CommitCheck struct {
	tracker.Check
	// Job is set for a job of GitHub Actions, and Run for a whole workflow run.
	Job, Run int64
	// WorkflowID is the same on each commit. Workflow is not, if the workflow sets run-name.
	WorkflowID int64
	// PushedBy is who has caused the first workflow run of the commit by a push, if this check belongs to a workflow.
	PushedBy string

	checkRun *result
}

// result is a check run, a workflow run or a job.
type result struct {
	ID                              int64
	Name, Status, Conclusion, Event string
	URL                             string             `json:"html_url"`
	CompletedAt                     time.Time          `json:"completed_at"`
	UpdatedAt                       time.Time          `json:"updated_at"`
	WorkflowID                      int64              `json:"workflow_id"`
	SuiteID                         int64              `json:"check_suite_id"`
	Suite                           struct{ ID int64 } `json:"check_suite"`
	Repository                      struct{ ID int64 }
	HeadRepository                  struct{ ID int64 } `json:"head_repository"`
	Path                            string
	Actor                           struct{ Login string }
	Output                          struct {
		Title, Summary, Text string
		Annotations          int `json:"annotations_count"`
	}
	App struct {
		ID   int64
		Slug string
	}
}

// Failed reports whether the conclusion of a check run or a workflow run is a failure.
func Failed(conclusion string) bool {
	return slices.Contains([]string{"failure", "timed_out", "startup_failure"}, conclusion)
}

// Cancelled reports whether a conclusion says that the run was ended before it had a result.
func Cancelled(conclusion string) bool { return conclusion == "cancelled" || conclusion == "stale" }

func (r *result) check() tracker.Check {
	c := tracker.Check{Name: r.Name, State: tracker.CheckPassed, URL: r.URL, Summary: r.Output.Title, FinishedAt: cmp.Or(r.CompletedAt, r.UpdatedAt)}
	switch {
	case r.Status != "completed":
		c.State = tracker.CheckPending
		c.Waits = r.Status == "waiting" || r.Status == "action_required"
	case Cancelled(r.Conclusion):
		c.State = tracker.CheckCancelled
	case Failed(r.Conclusion):
		c.State = tracker.CheckFailed
	}
	return c
}

// byAnybody reports whether an outsider can have started a workflow run, and chosen what it prints: by a review, or by
// a pull request from a fork with a commit of the repository's own branch. all has the runs of that commit.
func (r *result) byAnybody(all []*result) bool {
	byReview := func(r *result) bool { return strings.HasPrefix(r.Event, "pull_request_review") }
	own := func(r *result) bool { return r.HeadRepository == r.Repository && !byReview(r) }
	return byReview(r) || !own(r) && slices.ContainsFunc(all, own)
}

// isReview reports whether a workflow run or a check run is Copilot's review. It tests nothing, and fails once a quota is used up.
func (r *result) isReview() bool {
	return r.Name == checktext.CopilotReviewer || (r.Event == "dynamic" && strings.Contains(r.Path, checktext.CopilotReviewer))
}

// decide applies the state of a workflow run to one of its jobs. Only a success excuses a failed job.
func (r *result) decide(job *tracker.Check) {
	job.Workflow = r.Name
	switch run := r.check(); {
	case job.State != tracker.CheckFailed:
	case run.State == tracker.CheckPending:
		job.Provisional = true
	case r.Conclusion == "success":
		job.State = tracker.CheckPassed
	}
}

// explains reports whether a job accounts for the state of its workflow run.
func (r *result) explains(run tracker.CheckState) bool {
	job := r.check().State
	if job == tracker.CheckFailed || job == tracker.CheckPending {
		return true
	}
	return run == tracker.CheckPassed || run == job
}

// pusher returns who has pushed the commit of some workflow runs, which are listed newest first; "" if they don't tell.
// The commit itself names only an author, and needs access to the code.
func pusher(runs []*result) string {
	for _, event := range []string{"push", "pull_request"} {
		for _, r := range slices.Backward(runs) {
			if r.Event == event && !r.byAnybody(runs) {
				return r.Actor.Login
			}
		}
	}
	return ""
}

type commitStatus struct {
	Context, State, Description string
	URL                         string    `json:"target_url"`
	UpdatedAt                   time.Time `json:"updated_at"`
}

var statusStates = map[string]tracker.CheckState{"pending": tracker.CheckPending, "failure": tracker.CheckFailed, "error": tracker.CheckFailed}

// Denied reports whether the token may not read something, or the server lacks it.
func Denied(err error) bool {
	var failed *trigger.LaunchError
	return errors.As(err, &failed) && !failed.Busy && (failed.Status == http.StatusForbidden || failed.Status == http.StatusNotFound)
}

// listOf returns the first checksMax entries of a list. Each endpoint has its own name for them.
func listOf[T any](ctx context.Context, c *Client, path string, query url.Values) (all []*T, err error) {
	type page struct {
		Checks   [100]*T `json:"check_runs"`
		Runs     [100]*T `json:"workflow_runs"`
		Jobs     [100]*T `json:"jobs"`
		Statuses [100]*T `json:"statuses"`
	}
	pages := 0
	err = each(ctx, c, listMaxBytes, path, query, func(p *page) bool {
		all = append(all, slices.DeleteFunc(slices.Concat(p.Checks[:], p.Runs[:], p.Jobs[:], p.Statuses[:]), func(v *T) bool { return v == nil })...)
		pages++
		return pages < checksMax/100
	})
	return all, err
}

// CommitChecks returns the checks and statuses of a commit, each in its latest attempt, except those of the App
// ownApp. It leaves out the kinds that the token may not read, and fails if those are all three. A workflow run is
// among them while it is pending, or no check run has its state. Its conclusion decides for its jobs.
func (c *Client) CommitChecks(ctx context.Context, repo, commit string, ownApp int64) (all []CommitCheck, _ error) {
	c = c.conditional()
	of := "repos/" + repo + "/commits/" + url.PathEscape(commit)
	listRuns := func() ([]*result, error) {
		return listOf[result](ctx, c, "repos/"+repo+"/actions/runs", url.Values{"head_sha": {commit}, "exclude_pull_requests": {"true"}})
	}
	runs, runsErr := listRuns()
	checks, checksErr := listOf[result](ctx, c, of+"/check-runs", url.Values{})
	if runsErr == nil && hasJobWithoutRun(checks, runs) { // a workflow has started between the two requests
		runs, runsErr = listRuns()
	}
	statuses, statusesErr := listOf[commitStatus](ctx, c, of+"/status", url.Values{})
	errs := slices.DeleteFunc([]error{runsErr, checksErr, statusesErr}, Denied)
	if len(errs) == 0 {
		return nil, checksErr
	}
	if err := cmp.Or(errs...); err != nil {
		return nil, err
	}
	pushedBy := pusher(runs)
	ignored := make(map[int64]bool) // by suite
	for _, r := range runs {
		// A workflow runs again after a reopening, for example.
		ignored[r.SuiteID] = r.isReview() || r.byAnybody(runs) || slices.ContainsFunc(runs, func(o *result) bool {
			return o.WorkflowID == r.WorkflowID && o.Event == r.Event && o.HeadRepository == r.HeadRepository && o.ID > r.ID
		})
		check := r.check()
		check.Workflow = r.Name
		hasChecks := slices.ContainsFunc(checks, func(o *result) bool {
			return o.Suite.ID == r.SuiteID && o.explains(check.State)
		})
		if !ignored[r.SuiteID] && (!hasChecks || check.State == tracker.CheckPending) {
			all = append(all, CommitCheck{Check: check, Run: r.ID, WorkflowID: r.WorkflowID, PushedBy: pushedBy})
		}
	}
	for _, r := range checks {
		check := CommitCheck{Check: r.check(), checkRun: r}
		if r.isJob() {
			check.Job = r.ID
		} else if check.Running() {
			check.Waits = checktext.WaitsForPerson(r.Name, r.Output.Title)
		}
		if i := slices.IndexFunc(runs, func(run *result) bool { return run.SuiteID == r.Suite.ID }); i >= 0 {
			runs[i].decide(&check.Check)
			check.WorkflowID = runs[i].WorkflowID
			check.PushedBy = pushedBy
		}
		own := ownApp != 0 && r.App.ID == ownApp
		if !ignored[r.Suite.ID] && !own && !r.isReview() {
			all = append(all, check)
		}
	}
	for _, s := range statuses {
		state := cmp.Or(statusStates[s.State], tracker.CheckPassed)
		waits := state == tracker.CheckPending && checktext.WaitsForPerson(s.Context, s.Description)
		all = append(all, CommitCheck{Check: tracker.Check{Name: s.Context, State: state, Waits: waits, URL: s.URL, Summary: s.Description, FinishedAt: s.UpdatedAt}})
	}
	return all, nil
}

// isJob reports whether a check run belongs to GitHub Actions.
func (r *result) isJob() bool { return r.App.Slug == "github-actions" }

func hasJobWithoutRun(checks, runs []*result) bool {
	return slices.ContainsFunc(checks, func(check *result) bool {
		return check.isJob() && !slices.ContainsFunc(runs, func(run *result) bool { return run.SuiteID == check.Suite.ID })
	})
}

// logTime matches the time before each line of a log.
var logTime = lazyregexp.MustCompile(`(?m)^\x{feff}?\d{4}-\d\d-\d\dT[\d:.]+Z `)

// Log returns the end of a failed check's log, up to its last error: the rest is the job's cleanup.
// It returns "" if there is no log, or it can't be read.
func (c *Client) Log(ctx context.Context, repo string, check *CommitCheck) string {
	job := check.Job
	if job == 0 {
		return ""
	}
	owner, name, _ := strings.Cut(repo, "/")
	link, err := call(ctx, c, answerMaxBytes, func(api *github.Client) (*url.URL, *github.Response, error) {
		return api.Actions.GetWorkflowJobLogs(ctx, owner, name, job, 0)
	})
	if err != nil {
		return ""
	}
	text := c.logEnd(ctx, link)
	if i := strings.LastIndex(text, "##[error]"); i >= 0 {
		line, _, _ := strings.Cut(text[i:], "\n")
		text = text[:i] + line
	}
	token, _ := c.token(ctx)
	return redact.Secrets(logTime.ReplaceAllString(text, ""), token)
}

// logEnd downloads the last lines of a log. Its link is signed and leads to another host, so the request has no
// token. The transport checks the address, and follows no redirect.
func (c *Client) logEnd(ctx context.Context, link *url.URL) string {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, link.String(), nil)
	if err != nil {
		return ""
	}
	response, err := c.transport.RoundTrip(request)
	if err != nil {
		return ""
	}
	defer func() { _ = response.Body.Close() }()
	var end bytes.Buffer
	for read := 0; response.StatusCode == http.StatusOK && read < logMaxBytes; read += logEndBytes {
		if _, err := io.CopyN(&end, response.Body, logEndBytes); errors.Is(err, io.EOF) {
			return end.String()
		} else if err != nil {
			break
		}
		if over := end.Len() - logEndBytes; over > 0 {
			end.Next(over)
			_, _ = end.ReadBytes('\n') // it may begin with a part of a secret
		}
	}
	return ""
}

// DeniedChecks returns which of the permissions statuses and actions the token lacks for a repository.
func (c *Client) DeniedChecks(ctx context.Context, repo string) (permissions []string) {
	for _, probe := range [][2]string{{"actions", "/actions/runs"}, {"statuses", "/commits/HEAD/status"}} {
		if _, err := get[struct{}](ctx, c, "repos/"+repo+probe[1]+"?per_page=1"); Denied(err) && !isNotFound(err) {
			permissions = append(permissions, probe[0])
		}
	}
	return permissions
}
