package gitea

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/url"
	"strings"

	"github.com/triggerd/triggerd/internal/provider/checktext"
	"github.com/triggerd/triggerd/internal/text/address"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// actions reads the workflow runs of a commit and their jobs, each list at most once. What the token may not list is missing.
type actions struct {
	*client
	repo, commit string

	listed  bool
	listErr error
	runs    []workflowRun
	jobs    map[string]jobList // by the id of their run
}

type workflowRun struct {
	ID  int64  `json:"id"`
	URL string `json:"html_url"`
	// Forgejo has the conclusion in Status.
	Status     string `json:"status"`
	Conclusion string `json:"conclusion"`
}

type workflowJob struct {
	ID   int64  `json:"id"`
	Name string `json:"name"`
	// URL is missing in some versions of Forgejo.
	URL string `json:"html_url"`
}

type jobList struct{ Jobs []workflowJob }

// UnmarshalJSON accepts Gitea's object and Forgejo's array.
func (l *jobList) UnmarshalJSON(data []byte) error {
	if bytes.HasPrefix(data, []byte("[")) {
		return json.Unmarshal(data, &l.Jobs)
	}
	type object jobList
	return json.Unmarshal(data, (*object)(l))
}

// runOf returns the run of the job with a page; the zero value if it is unknown.
func (a *actions) runOf(ctx context.Context, page string) (workflowRun, error) {
	if !a.listed {
		var list struct {
			Runs []workflowRun `json:"workflow_runs"`
		}
		a.listErr = unlessDenied(a.get(ctx, "/repos/"+a.repo+"/actions/runs?head_sha="+url.QueryEscape(a.commit), &list))
		a.runs = list.Runs
		a.listed = true
	}
	for _, run := range a.runs {
		if strings.HasPrefix(page, run.URL+"/") {
			return run, nil
		}
	}
	return workflowRun{}, a.listErr
}

// succeeded reports whether a check is a job of a workflow run that has succeeded.
func (a *actions) succeeded(ctx context.Context, c tracker.Check) (bool, error) {
	if address.RunOfJob(c.URL) == "" {
		return false, nil
	}
	run, err := a.runOf(ctx, c.URL)
	return cmp.Or(run.Conclusion, run.Status) == "success", err
}

// log returns the end of a job's log; "" if it can't be read. The job's page has the number of its run, which may
// differ from the id.
func (a *actions) log(ctx context.Context, c tracker.Check) string {
	runID := address.RunOfJob(c.URL)
	if runID == "" {
		return ""
	}
	run, _ := a.runOf(ctx, c.URL)
	if run.ID != 0 {
		runID = decimal(run.ID)
	}
	list, ok := a.jobs[runID]
	if !ok {
		_ = a.get(ctx, fmt.Sprintf("/repos/%s/actions/runs/%s/jobs?limit=%d", a.repo, runID, pageMax), &list)
		a.jobs[runID] = list
	}
	for _, job := range list.Jobs {
		named := job.URL == "" && run.ID != 0 && job.Name == checktext.Job(c.Workflow, c.Name)
		if named || job.URL == c.URL || strings.HasPrefix(job.URL, c.URL+"/") {
			return a.logEnd(ctx, "/repos/"+a.repo+"/actions/jobs/"+decimal(job.ID)+"/logs")
		}
	}
	return ""
}
