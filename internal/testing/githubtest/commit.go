package githubtest

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"time"
)

// commitStatus is a status of a commit.
type commitStatus struct {
	id                     int64
	commit, context, state string
	at                     time.Time
}

func init() {
	operations["repos/get-combined-status-for-ref"] = (*call).combinedStatus
	operations["actions/list-jobs-for-workflow-run"] = (*call).listJobs
	operations["actions/download-job-logs-for-workflow-run"] = (*call).downloadLog
}

// Status gives the pull request's latest commit a status: pending, success, failure or error. Its link is
// https://ci.example/CONTEXT. The pull request is not marked as updated.
func (i *Issue) Status(context, state string) {
	i.locked("ci[bot]", func(by *account) {
		r := i.Repo
		s := &commitStatus{id: r.gh.newID(), commit: i.pull.head, context: context, state: state, at: r.gh.now()}
		r.statuses = slices.DeleteFunc(r.statuses, func(o *commitStatus) bool { return o.commit == s.commit && o.context == context })
		r.statuses = append(r.statuses, s)
		r.emit("status", "", by, func() object {
			at, person := r.api("commits/"+s.commit), object{"name": "mona", "email": "mona@example.com", "date": s.at}
			o := s.object()
			o["sha"] = s.commit
			o["name"] = r.Name
			o["branches"] = []any{}
			o["commit"] = object{
				"sha": s.commit, "node_id": "C_" + s.commit, "url": at, "html_url": r.web("commit/" + s.commit), "comments_url": at + "/comments",
				"author": nil, "committer": nil, "parents": []any{},
				"commit": object{
					"author": person, "committer": person, "message": "Ship", "tree": object{"sha": s.commit, "url": at}, "url": at, "comment_count": 0,
					"verification": object{"verified": false, "reason": "unsigned", "signature": nil, "payload": nil, "verified_at": nil},
				},
			}
			return o
		})
	})
}

func (s *commitStatus) object() object {
	return object{
		"id": s.id, "context": s.context, "state": s.state, "description": s.context + ": " + s.state, "target_url": "https://ci.example/" + s.context,
		"avatar_url": nil, "created_at": s.at, "updated_at": s.at,
	}
}

// combinedStatus responds with the state "pending" for a commit without statuses, as GitHub does.
func (c *call) combinedStatus() Answer {
	r, commit := c.repo(), c.Path["ref"]
	all := slices.DeleteFunc(slices.Clone(r.statuses), func(s *commitStatus) bool { return s.commit != commit })
	list := objects(paged(c, all))
	for _, o := range list {
		o["node_id"] = fmt.Sprint("SC_", o["id"])
		o["url"] = r.api("statuses/" + commit)
	}
	var states []string
	for _, s := range all {
		states = append(states, s.state)
	}
	return ok(object{
		"state": combined(states), "sha": commit, "total_count": len(all), "statuses": list, "repository": r.object(),
		"commit_url": r.api("commits/" + commit), "url": r.api("commits/" + commit + "/status"),
	})
}

// combined returns the state of a commit. A failure shows while other checks are pending.
func combined(states []string) string {
	switch {
	case slices.Contains(states, "failure"), slices.Contains(states, "error"):
		return "failure"
	case len(states) == 0, slices.Contains(states, "pending"), slices.Contains(states, ""):
		return "pending"
	}
	return "success"
}

// rollup is the field statusCheckRollup.
func (i *Issue) rollup() any {
	var states []string
	for _, s := range i.Repo.statuses {
		if s.commit == i.pull.head {
			states = append(states, s.state)
		}
	}
	for _, check := range i.pull.checks {
		if check.head == i.pull.head {
			states = append(states, check.Conclusion)
		}
	}
	if states == nil {
		return nil
	}
	return node{"StatusCheckRollup", object{"state": strings.ToUpper(combined(states))}}
}

// MoveBase adds a commit to the base branch, with which the given pull requests conflict. No webhook reports that.
func (r *Repo) MoveBase(conflicting ...*Issue) {
	r.gh.mu.Lock()
	defer r.gh.mu.Unlock()
	for _, i := range r.issues {
		if i.pull != nil {
			i.pull.tried = false
			i.pull.conflict = i.pull.conflict || slices.Contains(conflicting, i)
		}
	}
}

// mergeable is the field of that name. GitHub tries a merge only once it is asked.
func (p *pull) mergeable(args) any {
	switch {
	case !p.tried:
		p.tried = true
		return "UNKNOWN"
	case p.conflict:
		return "CONFLICTING"
	}
	return "MERGEABLE"
}

// Job is a job of a workflow run, with its conclusion. It is a check run, too.
type Job struct{ Name, Conclusion, Log string }

// RunWorkflow starts a workflow for the pull request's latest commit. Its first jobs have finished, and
// Repo.SetRun ends it.
func (i *Issue) RunWorkflow(file string, jobs ...Job) (runID int64) {
	return i.runWorkflow(file, "pull_request", i.Head(), jobs)
}

func (i *Issue) runWorkflow(file, event, commit string, jobs []Job) (runID int64) {
	i.locked(actionsApp, func(by *account) {
		r, gh := i.Repo, i.Repo.gh
		if !slices.ContainsFunc(r.workflows, func(w *Workflow) bool { return w.File == file }) {
			r.workflows = append(r.workflows, &Workflow{File: file, id: gh.newID()})
		}
		w := r.workflows[slices.IndexFunc(r.workflows, func(w *Workflow) bool { return w.File == file })]
		run := r.start(w, i.pull.pusher, event, i.pull.branch, nil)
		run.head = commit
		run.Status = "in_progress"
		for _, job := range jobs {
			i.addCheck(by, &Check{Name: job.Name, Conclusion: job.Conclusion, run: run, log: job.Log, head: commit})
		}
		runID = run.ID
	})
	return runID
}

// jobs returns the check runs of workflows.
func (r *Repo) jobs(wanted func(*Check) bool) (jobs []*Check) {
	for _, i := range r.issues {
		if i.pull != nil {
			jobs = append(jobs, slices.DeleteFunc(slices.Clone(i.pull.checks), func(c *Check) bool { return c.run == nil || !wanted(c) })...)
		}
	}
	return jobs
}

func (c *call) listJobs() Answer {
	r := c.repo()
	run := r.run(c.number("run_id"))
	jobs := r.jobs(func(job *Check) bool { return job.run == run })
	list := []object{}
	for _, job := range paged(c, jobs) {
		list = append(list, object{
			"id": job.ID, "node_id": job.nodeID, "run_id": run.ID, "run_url": r.api(fmt.Sprint("actions/runs/", run.ID)), "head_sha": job.head,
			"workflow_name": run.workflow.File, "head_branch": run.branch, "name": job.Name, "url": r.api(fmt.Sprint("actions/jobs/", job.ID)),
			"html_url": job.webURL(), "status": job.Status, "conclusion": job.Conclusion, "check_run_url": r.api(fmt.Sprint("check-runs/", job.ID)),
			"created_at": job.startedAt, "started_at": job.startedAt, "completed_at": job.completedAt,
			"labels": []any{}, "runner_id": nil, "runner_name": nil, "runner_group_id": nil, "runner_group_name": nil,
		})
	}
	return ok(object{"total_count": len(jobs), "jobs": list})
}

// downloadLog redirects to another server. That ignores ranges, and fails the test if it gets a token.
func (c *call) downloadLog() Answer {
	gh := c.gh
	jobs := c.repo().jobs(func(job *Check) bool { return job.ID == c.number("job_id") })
	if len(jobs) == 0 {
		return problem(http.StatusNotFound, "Not Found")
	}
	if gh.logs == nil {
		gh.logs = httptest.NewServer(http.HandlerFunc(gh.serveLog))
	}
	return Answer{Status: http.StatusFound, Header: map[string]string{"Location": fmt.Sprintf("%s/%s?sig=%d", gh.logs.URL, jobs[0].nodeID, jobs[0].ID)}}
}

func (gh *GitHub) serveLog(w http.ResponseWriter, r *http.Request) {
	if r.Header.Get("Authorization") != "" {
		gh.t.Errorf("githubtest: the server of the logs got a token")
	}
	gh.mu.Lock()
	job, _ := gh.nodes[r.URL.Path[1:]].(*Check)
	gh.mu.Unlock()
	if job == nil || r.URL.Query().Get("sig") != strconv.FormatInt(job.ID, 10) {
		w.WriteHeader(http.StatusForbidden)
		return
	}
	var text strings.Builder
	for line := range strings.Lines(job.log + "\nPost job cleanup.\n") {
		text.WriteString(job.completedAt.Format("2006-01-02T15:04:05.0000000Z ") + line)
	}
	_, _ = io.WriteString(w, "\ufeff"+text.String())
}
