package githubtest

import (
	"fmt"
	"slices"
)

// By default, a pull request has what it would have in a busy repository, none of which calls for a round. These things
// exist as soon as their commit does, and send no webhooks. Repo.Runs and Issue.Checks leave them out.
const (
	// ReviewApp reviews each new pull request with AppSummary, and an inline AppFinding on the lines 12 to 18 of app.txt.
	ReviewApp  = "copilot-pull-request-reviewer[bot]"
	AppSummary = "The change reads well, apart from one handle."
	AppFinding = "This handle is never closed."
	// OptionalJob fails on each commit, in a workflow that succeeds.
	OptionalJob = "nightly toolchain"
	// WaitingStatus stays pending on each commit, until a person acts.
	WaitingStatus = "UI Review"
	// Scanner is a check that explains itself only in annotations. It is neutral, until Issue.Alert.
	Scanner = "CodeQL"

	scannerApp = "github-advanced-security[bot]"
	actionsApp = "github-actions[bot]"
)

// Annotation is a remark of a check run on a line. Its level is notice, warning or failure.
type Annotation struct {
	Path, Level, Message string
	Line                 int
}

func init() { operations["checks/list-annotations"] = (*call).listAnnotations }

// Quiet leaves the repository's later pull requests and commits without the default reviews and checks.
func (r *Repo) Quiet() *Repo {
	r.gh.mu.Lock()
	defer r.gh.mu.Unlock()
	r.quiet = true
	return r
}

// AppThread returns the thread of AppFinding.
func (i *Issue) AppThread() *Thread { return get(i, func() *Thread { return i.pull.threads[0] }) }

// Alert fails the Scanner on the pull request's latest commit.
func (i *Issue) Alert(annotations ...Annotation) {
	i.locked(scannerApp, func(by *account) {
		i.addCheck(by, &Check{Name: Scanner, Conclusion: "failure", Title: "1 new alert", Summary: "The annotations have the details.", annotations: annotations})
	})
}

// addUsualReview adds the review of ReviewApp, and its workflow run, which fails as it does without a quota.
func (i *Issue) addUsualReview() {
	if i.Repo.quiet {
		return
	}
	by := i.Repo.gh.account(ReviewApp)
	i.addReview(by, "commented", AppSummary, Inline{Path: "app.txt", StartLine: 12, Line: 18, Text: AppFinding})
	i.addUsualRun(&Run{workflow: &Workflow{File: "copilot-pull-request-reviewer", id: 1}, by: by, event: "dynamic", Conclusion: "failure"}, "Agent")
}

// addUsualChecks records a new head commit, and adds its checks.
func (i *Issue) addUsualChecks(pusher *account) {
	r, gh := i.Repo, i.Repo.gh
	i.pull.pusher = pusher
	i.pull.commits = append(i.pull.commits, pullCommit{id: i.pull.head, by: pusher, at: gh.now()})
	if r.quiet {
		return
	}
	i.addUsualRun(&Run{workflow: &Workflow{File: "canary.yml", id: 2}, by: pusher, event: "pull_request", Conclusion: "success"}, OptionalJob)
	r.statuses = append(r.statuses, &commitStatus{id: gh.newID(), commit: i.pull.head, context: WaitingStatus, state: "pending", at: gh.now()})
	note := Annotation{Path: "app.txt", Line: 1, Level: "notice", Message: "This variable is not used."}
	i.addCheck(gh.account(scannerApp), &Check{Name: Scanner, Conclusion: "neutral", annotations: []Annotation{note}, usual: true})
}

// addUsualRun adds a completed workflow run with one failed job.
func (i *Issue) addUsualRun(run *Run, job string) {
	r, gh := i.Repo, i.Repo.gh
	run.ID = gh.newID()
	run.Status = "completed"
	run.repo = r
	run.branch = i.pull.branch
	run.head = i.pull.head
	run.createdAt = gh.now()
	run.updatedAt = gh.now()
	run.usual = true
	r.runs = append(r.runs, run)
	i.addCheck(gh.account(actionsApp), &Check{Name: job, Conclusion: "failure", run: run, usual: true})
}

// ownApp returns one of GitHub's own Apps, which need no installation.
func (gh *GitHub) ownApp(bot string) *App {
	id := int64(slices.Index([]string{actionsApp, scannerApp}, bot) + 1)
	return &App{
		gh: gh, ID: id, nodeID: fmt.Sprint("A_", id), Slug: bot[:len(bot)-len("[bot]")], owner: gh.accountOf("github", "Organization"),
		Permissions: map[string]string{}, Events: []string{},
	}
}

// commenterAssociation is the association of a comment's author in GraphQL. Memberships are private by default, so
// members look like anybody who has contributed.
func (r *Repo) commenterAssociation(a *account) string {
	association := r.association(a)
	if association == "MEMBER" && r.associations[a] == "" {
		return "CONTRIBUTOR"
	}
	return association
}

func (c *call) listAnnotations() Answer {
	check := c.check()
	list := []object{}
	for _, a := range paged(c, check.annotations) {
		list = append(list, object{
			"path": a.Path, "start_line": a.Line, "end_line": a.Line, "start_column": nil, "end_column": nil, "annotation_level": a.Level,
			"title": "", "message": a.Message, "raw_details": nil, "blob_href": c.repo().web("blob/" + check.head + "/" + a.Path),
		})
	}
	return ok(list)
}

// FinishOnBase adds a completed workflow run to the commit of the pull request's base.
func (i *Issue) FinishOnBase(file, conclusion string, jobs ...Job) {
	id := i.runWorkflow(file, "push", sha(i.Repo.ID), jobs)
	i.Repo.SetRun(id, "completed", conclusion)
}

// MakePublic undoes MakePrivate.
func (r *Repo) MakePublic() {
	r.gh.mu.Lock()
	defer r.gh.mu.Unlock()
	r.private = false
}
