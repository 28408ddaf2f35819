package githubtest

import (
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"time"
)

func (c *call) getPull() Answer { return ok(c.pull().pullObject()) }

// pull returns the pull request that the path names.
func (c *call) pull() *Issue {
	c.Path["issue_number"] = c.Path["pull_number"]
	i := c.issue()
	if i.pull == nil {
		panic(problem(http.StatusNotFound, "Not Found"))
	}
	return i
}

func (c *call) createCheck() Answer {
	if c.by.installation == nil {
		return problem(http.StatusForbidden, "You must authenticate via a GitHub App.")
	}
	head, _ := field[string](c, "head_sha")
	for _, i := range c.repo().issues {
		if i.pull != nil && i.pull.head == head {
			check := &Check{ID: c.gh.newID(), By: c.by.account.login, Status: "queued", head: head, issue: i}
			check.nodeID = c.gh.nodeID("CR", check, i.Repo.ID, check.ID)
			i.pull.checks = append(i.pull.checks, check)
			c.changeCheck(check)
			check.emit(c.by.account, "created")
			return created(check.object())
		}
	}
	return invalid("CheckRun", "No commit found for SHA: "+head)
}

// changeCheck gives a check run what the body has.
func (c *call) changeCheck(check *Check) {
	check.Name = c.text("name", check.Name)
	check.ExternalID, check.DetailsURL = c.text("external_id", check.ExternalID), c.text("details_url", check.DetailsURL)
	check.Status, check.Conclusion = c.text("status", check.Status), c.text("conclusion", check.Conclusion)
	if output, has := field[object](c, "output"); has {
		check.Title, _ = output["title"].(string)
		check.Summary, _ = output["summary"].(string)
	}
	for name, at := range map[string]*time.Time{"started_at": &check.startedAt, "completed_at": &check.completedAt} {
		if t, err := time.Parse(time.RFC3339, c.text(name, "")); err == nil {
			*at = t
		}
	}
	if check.startedAt.IsZero() {
		check.startedAt = c.gh.now()
	}
	if check.Conclusion != "" {
		check.Status = "completed"
		if check.completedAt.IsZero() {
			check.completedAt = c.gh.now()
		}
	}
}

func (c *call) updateCheck() Answer {
	check := c.check()
	if check.By != c.by.account.login {
		return problem(http.StatusForbidden, "Invalid app_id: the check run belongs to another App")
	}
	was := check.Status
	c.changeCheck(check)
	if check.Status == "completed" && was != "completed" {
		check.emit(c.by.account, "completed")
	}
	return ok(check.object())
}

// check returns the check run that the path names.
func (c *call) check() *Check {
	id := c.number("check_run_id")
	for _, i := range c.repo().issues {
		if i.pull != nil {
			if k := slices.IndexFunc(i.pull.checks, func(check *Check) bool { return check.ID == id }); k >= 0 {
				return i.pull.checks[k]
			}
		}
	}
	panic(problem(http.StatusNotFound, "Not Found"))
}

func (c *call) listChecks() Answer {
	name, status, app := c.param("check_name", ""), c.param("status", ""), c.param("app_id", "")
	latest := c.param("filter", "latest") == "latest"
	var list []*Check
	for _, i := range c.repo().issues {
		if i.pull == nil {
			continue
		}
		for _, check := range i.pull.checks {
			if check.head != c.Path["ref"] || name != "" && name != check.Name || status != "" && status != check.Status ||
				app != "" && app != strconv.FormatInt(c.gh.appOf(check.By).ID, 10) {
				continue
			}
			if latest { // of those with the same name in a suite
				list = slices.DeleteFunc(list, func(older *Check) bool {
					return older.Name == check.Name && older.By == check.By && older.run == check.run
				})
			}
			list = append(list, check)
		}
	}
	return ok(object{"total_count": len(list), "check_runs": objects(paged(c, list))})
}

func (c *Check) emit(by *account, action string) {
	c.issue.Repo.emit("check_run", action, by, func() object { return object{"check_run": c.object()} })
}

func (c *Check) webURL() string {
	if c.run != nil {
		return c.issue.Repo.web(fmt.Sprintf("actions/runs/%d/job/%d", c.run.ID, c.ID))
	}
	return c.issue.Repo.web(fmt.Sprintf("runs/%d", c.ID))
}

func (c *Check) object() object {
	r, suite := c.issue.Repo, c.issue.ID
	if c.run != nil {
		suite = c.run.ID
	}
	at := r.api(fmt.Sprintf("check-runs/%d", c.ID))
	branch := func(ref, commit string) object {
		return object{"ref": ref, "sha": commit, "repo": object{"id": r.ID, "url": r.api(""), "name": r.short()}}
	}
	return object{
		"id": c.ID, "node_id": c.nodeID, "head_sha": c.head, "external_id": c.ExternalID, "name": c.Name,
		"url": at, "html_url": c.webURL(), "details_url": c.DetailsURL,
		"status": c.Status, "conclusion": orNull(c.Conclusion), "started_at": c.startedAt, "completed_at": orNull(c.completedAt),
		"output": object{
			"title": orNull(c.Title), "summary": orNull(c.Summary), "text": nil, "annotations_count": len(c.annotations), "annotations_url": at + "/annotations",
		},
		"check_suite": object{"id": suite}, "app": r.gh.appOf(c.By).object(),
		"pull_requests": []object{{
			"id": c.issue.ID, "number": c.issue.Number, "url": r.api(fmt.Sprintf("pulls/%d", c.issue.Number)),
			"head": branch("mend", c.head), "base": branch("main", sha(r.ID)),
		}},
	}
}
