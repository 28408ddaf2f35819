package githubtest

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

// pull is what a pull request has more than an issue.
type pull struct {
	head         string // the latest commit
	branch, base string
	draft        bool
	files        []string // the changed paths, in order
	commits      []pullCommit
	pusher       *account
	reviews      []*Review
	threads      []*Thread
	// tried is set once GitHub knows whether there is a conflict.
	conflict, tried bool
	mergedAt        time.Time
	checks          []*Check
	// rewritten is set if the branch was force-pushed after the close.
	rewritten bool
}

// Check is a check run.
type Check struct {
	ID         int64
	By         string
	Name       string
	ExternalID string
	DetailsURL string
	Status     string // queued, in_progress, completed
	Conclusion string
	Title      string
	Summary    string

	head                   string
	issue                  *Issue
	run                    *Run // if it is a job
	annotations            []Annotation
	usual                  bool
	nodeID, log            string
	startedAt, completedAt time.Time
}

func newPull(gh *GitHub, spec *IssueSpec) *pull {
	p := &pull{head: cmp.Or(spec.Head, sha(gh.newID())), branch: cmp.Or(spec.Branch, "mend"), base: "main", draft: spec.Draft, files: []string{baseFile}}
	if spec.Files != nil {
		p.setFiles(spec.Files)
	}
	return p
}

// OpenPull opens a pull request.
func (r *Repo) OpenPull(by string, spec IssueSpec) *Issue { return r.open(by, spec, true) }

// Push adds a commit to the pull request. It resolves any conflict.
func (i *Issue) Push(by string) { i.PushCommit(by, "") }

// PushCommit is Push for a commit with a given id.
func (i *Issue) PushCommit(by, commit string) {
	i.locked(by, func(by *account) { i.push(by, commit) })
}

func (i *Issue) push(by *account, commit string) {
	before := i.pull.head
	i.pull.head = cmp.Or(commit, sha(i.Repo.gh.newID()))
	i.pull.conflict = false
	i.pull.tried = false
	i.addUsualChecks(by)
	i.touch()
	i.emit(by, "synchronize", object{"before": before, "after": i.pull.head})
}

// SetDraft converts the pull request to a draft, or marks it as ready for review.
func (i *Issue) SetDraft(by string, draft bool) {
	i.locked(by, func(by *account) {
		if i.pull.draft == draft {
			return
		}
		i.pull.draft = draft
		i.touch()
		if draft {
			i.remember(&past{kind: "ConvertToDraftEvent", by: by})
			i.emit(by, "converted_to_draft", nil)
		} else {
			i.remember(&past{kind: "ReadyForReviewEvent", by: by})
			i.emit(by, "ready_for_review", nil)
		}
	})
}

// URL returns the address of the page of the issue or pull request.
func (i *Issue) URL() string { return get(i, i.webURL) }

// Retarget changes the branch that the pull request is merged into. The default branch is main.
func (i *Issue) Retarget(by, branch string) {
	i.locked(by, func(by *account) {
		from := object{"ref": object{"from": i.pull.base}, "sha": object{"from": sha(i.Repo.ID)}}
		i.pull.base = branch
		i.remember(&past{kind: "BaseRefChangedEvent", by: by})
		i.touch()
		i.emit(by, "edited", object{"changes": object{"base": from}})
	})
}

// RenameBase renames the branch that the pull request is merged into. It sends no webhook.
func (i *Issue) RenameBase(by, name string) {
	i.locked(by, func(by *account) {
		i.pull.base = name
		i.remember(&past{kind: "AutomaticBaseChangeSucceededEvent", by: by})
		i.touch()
	})
}

// Check completes a check run of an App on the pull request's latest commit.
func (i *Issue) Check(app *App, name, conclusion string) {
	i.locked(app.Slug+"[bot]", func(by *account) { i.addCheck(by, &Check{Name: name, Conclusion: conclusion}) })
}

// addCheck adds a completed check run.
func (i *Issue) addCheck(by *account, check *Check) {
	gh := i.Repo.gh
	check.ID = gh.newID()
	check.By = by.login
	check.Status = "completed"
	check.head = cmp.Or(check.head, i.pull.head)
	check.issue = i
	check.startedAt = gh.now()
	check.completedAt = gh.now()
	check.nodeID = gh.nodeID("CR", check, i.Repo.ID, check.ID)
	i.pull.checks = append(i.pull.checks, check)
	if !check.usual {
		check.emit(by, "completed")
	}
}

// Merge merges the pull request, and then closes the given issues, as GitHub does for those that it
// says it closes.
func (i *Issue) Merge(by string, closes ...*Issue) {
	i.locked(by, func(by *account) {
		i.pull.mergedAt = i.Repo.gh.now()
		i.setClosed(by, true)
		for _, issue := range closes {
			issue.setClosed(by, true)
		}
	})
}

// Head returns the latest commit of the pull request.
func (i *Issue) Head() string { return get(i, func() string { return i.pull.head }) }

// Checks returns the check runs on all commits of the pull request, oldest first.
func (i *Issue) Checks() []Check {
	return get(i, func() []Check {
		out := make([]Check, len(i.pull.checks))
		for k, c := range i.pull.checks {
			out[k] = *c
		}
		return slices.DeleteFunc(out, func(c Check) bool { return c.usual })
	})
}

// pullObject returns a pull request as the REST API and webhooks have it.
func (i *Issue) pullObject() object {
	o := i.object()
	for _, name := range []string{"pull_request", "repository_url", "labels_url", "events_url", "timeline_url", "performed_via_github_app", "state_reason", "reactions"} {
		delete(o, name)
	}
	at, p := i.Repo.api(fmt.Sprintf("pulls/%d", i.Number)), i.pull
	links := object{}
	for name, to := range map[string]string{
		"self": at, "html": i.webURL(), "issue": i.Repo.api(fmt.Sprintf("issues/%d", i.Number)),
		"comments": i.Repo.api(fmt.Sprintf("issues/%d/comments", i.Number)), "commits": at + "/commits",
		"statuses": i.Repo.api("statuses/" + p.head), "review_comments": at + "/comments",
		"review_comment": i.Repo.api("pulls/comments{/number}"),
	} {
		links[name] = object{"href": to}
		if name != "self" && name != "html" {
			o[name+"_url"] = to
		}
	}
	for name, v := range (object{
		"url": at, "diff_url": i.webURL() + ".diff", "patch_url": i.webURL() + ".patch", "_links": links,
		"head": i.headObject(), "base": i.Repo.branchObject(p.base, sha(i.Repo.ID)), "requested_reviewers": []any{}, "requested_teams": []any{},
		"auto_merge": nil, "merged": !p.mergedAt.IsZero(), "merged_at": orNull(p.mergedAt), "merged_by": nil,
		"merge_commit_sha": nil, "mergeable": nil, "rebaseable": nil, "mergeable_state": "unknown", "maintainer_can_modify": false,
		"review_comments": 0, "commits": 1, "additions": len(p.files), "deletions": deletions(p.files...), "changed_files": len(p.files),
	}) {
		o[name] = v
	}
	if !p.mergedAt.IsZero() {
		o["merged_by"], o["merge_commit_sha"] = i.closedBy.json(), sha(i.ID)
	}
	return o
}

// briefPullObject returns a pull request as the webhooks of reviews have it.
func (i *Issue) briefPullObject() object {
	o := i.pullObject()
	for name := range strings.FieldsSeq(`merged merged_by mergeable rebaseable mergeable_state maintainer_can_modify
		comments review_comments commits additions deletions changed_files`) {
		delete(o, name)
	}
	return o
}

func (r *Repo) branchObject(ref, commit string) object {
	return object{"label": r.owner.login + ":" + ref, "ref": ref, "sha": commit, "user": r.owner.json(), "repo": r.object()}
}

// headObject returns the pull request's branch. The API does not show its fork.
func (i *Issue) headObject() object {
	if i.Repo.is(i.author, "write") {
		return i.Repo.branchObject(i.pull.branch, i.pull.head)
	}
	fork := &Repo{gh: i.Repo.gh, ID: i.author.id, NodeID: "R_fork", Name: i.author.login + "/" + i.Repo.short(), owner: i.author, createdAt: i.createdAt}
	o := fork.branchObject(i.pull.branch, i.pull.head)
	o["repo"].(object)["fork"] = true
	return o
}
