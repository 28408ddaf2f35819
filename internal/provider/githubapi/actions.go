package githubapi

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"strconv"
	"strings"

	"github.com/google/go-github/v88/github"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// DispatchWorkflow starts a workflow, which is the name of its file. The report has the id and the
// page of its run, or nothing if GitHub's answer can't be read. GitHub refuses inputs that the workflow does not declare.
func (c *Client) DispatchWorkflow(ctx context.Context, repository, workflow, ref string, inputs map[string]string) (trigger.Report, error) {
	owner, name, _ := strings.Cut(repository, "/")
	event := github.CreateWorkflowDispatchEventRequest{Ref: ref, Inputs: make(map[string]any, len(inputs)), ReturnRunDetails: new(true)}
	for name, text := range inputs {
		event.Inputs[name] = text
	}
	run, err := call(ctx, c, answerMaxBytes, func(api *github.Client) (*github.WorkflowDispatchRunDetails, *github.Response, error) {
		return api.Actions.CreateWorkflowDispatchEventByFileName(ctx, owner, name, workflow, event)
	})
	if err != nil || run.GetWorkflowRunID() == 0 {
		return trigger.Report{}, unlessAccepted(err)
	}
	return trigger.Report{RunID: strconv.FormatInt(run.GetWorkflowRunID(), 10), URL: run.GetHTMLURL()}, nil
}

// DispatchEvent sends a repository_dispatch event, which can start several workflows. GitHub
// allows 10 fields and 65,535 characters in the payload.
func (c *Client) DispatchEvent(ctx context.Context, repository, event string, payload json.RawMessage) error {
	owner, name, _ := strings.Cut(repository, "/")
	_, err := call(ctx, c, answerMaxBytes, func(api *github.Client) (*github.Repository, *github.Response, error) {
		return api.Repositories.Dispatch(ctx, owner, name, github.DispatchRequestOptions{EventType: event, ClientPayload: &payload})
	})
	return unlessAccepted(err)
}

// unlessAccepted returns nil if the error is about the body of a 2xx.
func unlessAccepted(err error) error {
	if e, ok := errors.AsType[*trigger.LaunchError](err); ok && e.Status/100 == 2 {
		return nil
	}
	return err
}

// Run returns how a workflow run goes.
func (c *Client) Run(ctx context.Context, repository, id string) (trigger.Report, error) {
	number, err := runNumber(id)
	if err != nil {
		return trigger.Report{}, err
	}
	run, err := get[workflowRun](ctx, c, fmt.Sprintf("repos/%s/actions/runs/%d", repository, number))
	if err != nil {
		return trigger.Report{}, err
	}
	return run.report(), nil
}

func runNumber(id string) (int64, error) {
	number, err := strconv.ParseInt(id, 10, 64)
	if err != nil {
		return 0, errors.New("GitHub did not report which run it started")
	}
	return number, nil
}

// workflowRun has what is needed of a run.
type workflowRun struct {
	ID           int64  `json:"id"`
	DisplayTitle string `json:"display_title"`
	Status       string `json:"status"`
	Conclusion   string `json:"conclusion"`
	HTMLURL      string `json:"html_url"`
}

// report returns what GitHub says of a run.
func (run *workflowRun) report() trigger.Report {
	r := trigger.Report{
		State: trigger.RunFailed, Text: strings.ReplaceAll(cmp.Or(run.Conclusion, run.Status), "_", " "),
		RunID: strconv.FormatInt(run.ID, 10), URL: run.HTMLURL,
	}
	switch {
	case run.Status == "waiting":
		r.State, r.Text = trigger.RunNeedsInput, "waiting for approval on GitHub"
	case run.Status != "completed":
		r.State = trigger.RunGoing
	case run.Conclusion == "success", run.Conclusion == "neutral", run.Conclusion == "skipped":
		r.State = trigger.RunSucceeded
	case run.Conclusion == "cancelled":
		r.State = trigger.RunStopped
	}
	return r
}

// FindRun returns how the run goes that has a launch's id in its name. It looks at the latest 100
// runs that events of a type have started: those of a workflow, or of all if none is named. An
// error does not prove that there is no such run.
func (c *Client) FindRun(ctx context.Context, repository, workflow, event, launch string) (trigger.Report, error) {
	path := "repos/" + repository + "/actions/"
	if workflow != "" {
		path += "workflows/" + workflow + "/"
	}
	list, err := get[struct {
		Runs [100]workflowRun `json:"workflow_runs"` // an array ignores what is beyond its length
	}](ctx, c, path+"runs?exclude_pull_requests=true&per_page=100&event="+event)
	if err != nil {
		return trigger.Report{}, err
	}
	// A launch that is run again has the same id with # and a number.
	id := regexp.MustCompile(`(^|[^\w-])` + regexp.QuoteMeta(launch) + `($|[^\w#-])`)
	for i := range list.Runs {
		if run := &list.Runs[i]; id.MatchString(run.DisplayTitle) {
			return run.report(), nil
		}
	}
	return trigger.Report{}, errors.New("GitHub lists no run with the launch's id in its name")
}

// CancelRun asks GitHub to cancel a workflow run, which can take a while.
func (c *Client) CancelRun(ctx context.Context, repository, id string) error {
	number, err := runNumber(id)
	if err != nil {
		return err
	}
	owner, name, _ := strings.Cut(repository, "/")
	_, err = call(ctx, c, answerMaxBytes, func(api *github.Client) (any, *github.Response, error) {
		answer, err := api.Actions.CancelWorkflowRunByID(ctx, owner, name, number)
		return nil, answer, err
	})
	return unlessAccepted(err)
}

// Check is a check run on a commit. Only Apps can write them.
type Check struct {
	Name    string
	HeadSHA string // the commit; it can't be changed later
	// ExternalID is ours, to find the check by.
	ExternalID string
	URL        string // of a page about it
	// Conclusion is "" as long as the check goes on, and then success, failure, cancelled, neutral,
	// skipped, timed_out or action_required.
	Conclusion string
	Title      string
	Summary    string // Markdown
}

type checkOutput struct {
	Title   string `json:"title"`
	Summary string `json:"summary"`
}

// checkRun is a Check as GitHub wants it.
type checkRun struct {
	ID         int64        `json:"id,omitempty"`
	Name       string       `json:"name,omitempty"`
	HeadSHA    string       `json:"head_sha,omitempty"`
	ExternalID string       `json:"external_id,omitempty"`
	DetailsURL string       `json:"details_url,omitempty"`
	Status     string       `json:"status,omitempty"`
	Conclusion string       `json:"conclusion,omitempty"`
	Output     *checkOutput `json:"output,omitempty"`
}

func (check *Check) run() *checkRun {
	run := &checkRun{
		Name: check.Name, ExternalID: check.ExternalID, DetailsURL: check.URL,
		Status: "in_progress", Output: &checkOutput{check.Title, check.Summary},
	}
	if check.Conclusion != "" {
		run.Status, run.Conclusion = "completed", check.Conclusion
	}
	return run
}

// Head returns the latest commit of a pull request.
func (c *Client) Head(ctx context.Context, repo string, number int64) (sha string, err error) {
	pull, err := get[struct{ Head struct{ SHA string } }](ctx, c, fmt.Sprintf("repos/%s/pulls/%d", repo, number))
	return pull.Head.SHA, err
}

// CreateCheck writes a check run, and returns its id.
func (c *Client) CreateCheck(ctx context.Context, repo string, check Check) (id int64, err error) {
	run := check.run()
	run.HeadSHA = check.HeadSHA
	made, _, err := do[struct{ ID int64 }](ctx, c, listMaxBytes, http.MethodPost, "repos/"+repo+"/check-runs", run)
	return made.ID, err
}

// UpdateCheck changes a check run, and reports whether it is completed. GitHub never reopens a completed one.
func (c *Client) UpdateCheck(ctx context.Context, repo string, id int64, check Check) (completed bool, err error) {
	run, _, err := do[struct{ Status string }](ctx, c, listMaxBytes, http.MethodPatch, fmt.Sprintf("repos/%s/check-runs/%d", repo, id), check.run())
	return run.Status == "completed", unlessAccepted(err)
}

// FindCheck returns the id of the newest check run of a commit that has a name and an external id; 0 if
// there is none.
func (c *Client) FindCheck(ctx context.Context, repo, sha, name, externalID string) (id int64, err error) {
	type list struct {
		Runs [100]*struct {
			ID         int64
			ExternalID string `json:"external_id"`
		} `json:"check_runs"`
	}
	query := url.Values{"check_name": {name}, "filter": {"all"}}
	err = each(ctx, c, listMaxBytes, "repos/"+repo+"/commits/"+sha+"/check-runs", query, func(page *list) bool {
		for _, run := range page.Runs {
			if run != nil && run.ExternalID == externalID {
				id = max(id, run.ID)
			}
		}
		return true
	})
	return id, err
}
