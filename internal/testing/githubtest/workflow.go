package githubtest

import (
	"fmt"
	"net/http"
	"path"
	"slices"
	"strconv"
	"time"
)

// Workflow is a workflow of GitHub Actions.
type Workflow struct {
	File string // such as ship.yml
	// Inputs are those of workflow_dispatch.
	Inputs []string
	// Event is the type of a repository_dispatch event that starts it, instead of workflow_dispatch.
	Event string
	// Title returns the title of a run, from the inputs or the event's payload. By default it is the
	// file's name.
	Title func(inputs map[string]any) string

	id int64
}

// Run is a run of a workflow.
type Run struct {
	ID         int64
	Inputs     map[string]any // or the event's payload
	Title      string
	Status     string // queued, in_progress, waiting, completed
	Conclusion string // success, failure, cancelled …

	repo                 *Repo
	workflow             *Workflow
	by                   *account
	event, branch, head  string
	fork, usual          bool
	number               int
	nodeID               string
	createdAt, updatedAt time.Time
}

// AddWorkflow adds a workflow to the repository.
func (r *Repo) AddWorkflow(w Workflow) {
	r.gh.mu.Lock()
	defer r.gh.mu.Unlock()
	w.id = r.gh.newID()
	r.workflows = append(r.workflows, &w)
}

// Runs returns the runs of all workflows, oldest first.
func (r *Repo) Runs() []Run {
	r.gh.mu.Lock()
	defer r.gh.mu.Unlock()
	out := make([]Run, len(r.runs))
	for i, run := range r.runs {
		out[i] = *run
	}
	return slices.DeleteFunc(out, func(run Run) bool { return run.usual })
}

// SetRun changes how a run goes: its status, and its conclusion if it is completed.
func (r *Repo) SetRun(id int64, status, conclusion string) {
	r.gh.mu.Lock()
	defer r.gh.mu.Unlock()
	r.run(id).set(status, conclusion)
}

// SetRunOrigin sets the event that has started a run, and whether its head is in a fork.
func (r *Repo) SetRunOrigin(id int64, event string, fork bool) {
	r.gh.mu.Lock()
	defer r.gh.mu.Unlock()
	run := r.run(id)
	run.event = event
	run.fork = fork
}

func (r *Repo) run(id int64) *Run {
	i := slices.IndexFunc(r.runs, func(run *Run) bool { return run.ID == id })
	if i < 0 {
		panic(problem(http.StatusNotFound, "Not Found"))
	}
	return r.runs[i]
}

func (run *Run) set(status, conclusion string) {
	run.Status, run.Conclusion, run.updatedAt = status, conclusion, run.repo.gh.now()
	if status == "in_progress" || status == "completed" {
		run.emit(status)
	}
}

func (run *Run) emit(action string) {
	w, r := run.workflow, run.repo
	at := r.api(fmt.Sprintf("actions/workflows/%d", w.id))
	r.emit("workflow_run", action, run.by, func() object {
		return object{"workflow_run": run.object(), "workflow": object{
			"id": w.id, "node_id": fmt.Sprintf("W_%d", w.id), "name": w.File, "path": ".github/workflows/" + w.File, "state": "active",
			"created_at": run.createdAt, "updated_at": run.createdAt, "url": at,
			"html_url": r.web("blob/main/.github/workflows/" + w.File), "badge_url": r.web("workflows/" + w.File + "/badge.svg"),
		}}
	})
}

// start starts a workflow.
func (r *Repo) start(w *Workflow, by *account, event, branch string, inputs map[string]any) *Run {
	run := &Run{
		ID: r.gh.newID(), Inputs: inputs, Title: w.File, Status: "queued", repo: r, workflow: w, by: by, event: event, branch: branch, head: sha(r.ID),
		number: len(r.runs) + 1, createdAt: r.gh.now(), updatedAt: r.gh.now(),
	}
	if w.Title != nil {
		run.Title = w.Title(inputs)
	}
	run.nodeID = r.gh.nodeID("WFR", run, r.ID, run.ID)
	r.runs = append(r.runs, run)
	run.emit("requested")
	return run
}

func init() {
	operations["actions/create-workflow-dispatch"] = (*call).dispatchWorkflow
	operations["repos/create-dispatch-event"] = (*call).dispatchEvent
	operations["actions/get-workflow-run"] = func(c *call) Answer {
		c.param("exclude_pull_requests", "")
		return ok(c.repo().run(c.number("run_id")).object())
	}
	operations["actions/cancel-workflow-run"] = (*call).cancelRun
	operations["actions/list-workflow-runs"] = (*call).listRuns
	operations["actions/list-workflow-runs-for-repo"] = (*call).listRuns
}

// workflow returns the workflow that the path names, by its file or its id.
func (c *call) workflow() *Workflow {
	for _, w := range c.repo().workflows {
		if w.File == c.Path["workflow_id"] || strconv.FormatInt(w.id, 10) == c.Path["workflow_id"] {
			return w
		}
	}
	panic(problem(http.StatusNotFound, "Not Found"))
}

func (c *call) dispatchWorkflow() Answer {
	w := c.workflow()
	if w.Event != "" {
		return problem(http.StatusUnprocessableEntity, "Workflow does not have 'workflow_dispatch' trigger")
	}
	inputs, _ := field[object](c, "inputs")
	for name := range inputs {
		if !slices.Contains(w.Inputs, name) {
			return problem(http.StatusUnprocessableEntity, fmt.Sprintf("Unexpected inputs provided: [%q]", name))
		}
	}
	ref, _ := field[string](c, "ref")
	details, _ := field[bool](c, "return_run_details")
	run := c.repo().start(w, c.by.account, "workflow_dispatch", path.Base(ref), inputs)
	if !details {
		return noContent()
	}
	o := run.object()
	return ok(object{"workflow_run_id": run.ID, "run_url": o["url"], "html_url": o["html_url"]})
}

func (c *call) dispatchEvent() Answer {
	event, _ := field[string](c, "event_type")
	payload, _ := field[object](c, "client_payload")
	if len(payload) > 10 {
		return invalid("RepositoryDispatch", "No more than 10 properties are allowed")
	}
	if len(encode(payload)) > 65535 {
		return invalid("RepositoryDispatch", "client_payload is too large")
	}
	r := c.repo()
	for _, w := range r.workflows {
		if w.Event == event {
			r.start(w, c.by.account, "repository_dispatch", "main", payload)
		}
	}
	return noContent()
}

func (c *call) cancelRun() Answer {
	run := c.repo().run(c.number("run_id"))
	if run.Status == "completed" {
		return problem(http.StatusConflict, "Cannot cancel a workflow run that is completed.")
	}
	run.set("completed", "cancelled")
	return Answer{Status: http.StatusAccepted, Body: object{}}
}

// listRuns lists the runs of a workflow, or of all, newest first.
func (c *call) listRuns() Answer {
	var of *Workflow
	if c.Path["workflow_id"] != "" {
		of = c.workflow()
	}
	c.param("exclude_pull_requests", "")
	event, head := c.param("event", ""), c.param("head_sha", "")
	list := slices.DeleteFunc(slices.Clone(c.repo().runs), func(run *Run) bool {
		return of != nil && run.workflow != of || event != "" && run.event != event || head != "" && run.head != head
	})
	slices.Reverse(list)
	return ok(object{"total_count": len(list), "workflow_runs": objects(paged(c, list))})
}

// object returns the run as the REST API and webhooks have it.
func (run *Run) object() object {
	r, commit := run.repo, run.head
	at := r.api(fmt.Sprintf("actions/runs/%d", run.ID))
	person := object{"name": run.by.login, "email": "mona@example.com"}
	head := r.object()
	if run.fork {
		head["id"] = 1 << 30
		head["fork"] = true
	}
	o := object{
		"id": run.ID, "node_id": run.nodeID, "name": run.workflow.File, "display_title": run.Title, "event": run.event,
		"status": run.Status, "conclusion": orNull(run.Conclusion), "head_branch": run.branch, "head_sha": commit,
		"path": ".github/workflows/" + run.workflow.File, "run_number": run.number, "run_attempt": 1, "referenced_workflows": []any{},
		"workflow_id": run.workflow.id, "workflow_url": r.api(fmt.Sprintf("actions/workflows/%d", run.workflow.id)),
		"check_suite_id": run.ID, "check_suite_node_id": "CS_" + run.nodeID, "check_suite_url": r.api(fmt.Sprintf("check-suites/%d", run.ID)),
		"url": at, "html_url": r.web(fmt.Sprintf("actions/runs/%d", run.ID)), "previous_attempt_url": nil, "pull_requests": []any{},
		"created_at": run.createdAt, "updated_at": run.updatedAt, "run_started_at": run.createdAt,
		"actor": run.by.json(), "triggering_actor": run.by.json(), "repository": r.object(), "head_repository": head,
		"head_commit": object{
			"id": commit, "tree_id": commit, "message": "Ship", "timestamp": run.createdAt, "author": person, "committer": person,
		},
	}
	if run.workflow.Title != nil {
		o["name"] = run.Title
	}
	if run.event == "dynamic" {
		o["name"] = "Copilot code review"
		o["path"] = "dynamic/agents/" + run.workflow.File
	}
	for _, name := range []string{"jobs", "logs", "artifacts", "cancel", "rerun"} {
		o[name+"_url"] = at + "/" + name
	}
	return o
}
