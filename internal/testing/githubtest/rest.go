package githubtest

import (
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"
)

// operations answer the requests to the REST API. They run while nothing else changes. Those in
// forApps are for an App itself, not for its installations.
var operations, forApps = map[string]func(c *call) Answer{}, map[string]func(c *call) Answer{}

func init() {
	for name, f := range map[string]func(c *call) Answer{
		"issues/list-for-repo": (*call).listIssues,
		"issues/get":           func(c *call) Answer { return ok(c.issue().object()) },
		"issues/create":        (*call).createIssue,
		"issues/update":        (*call).updateIssue,
		"issues/lock":          (*call).changeLock,
		"issues/unlock":        (*call).changeLock,

		"issues/list-labels-on-issue": func(c *call) Answer { return ok(forms(paged(c, c.issue().labels))) },
		"issues/add-labels":           (*call).addLabels,
		"issues/set-labels":           (*call).addLabels,
		"issues/remove-label":         (*call).removeLabel,

		"issues/add-assignees":    (*call).changeAssignees,
		"issues/remove-assignees": (*call).changeAssignees,

		"issues/list-comments":  (*call).listComments,
		"issues/get-comment":    func(c *call) Answer { return ok(c.comment().object()) },
		"issues/create-comment": (*call).createComment,
		"issues/update-comment": (*call).updateComment,

		"pulls/get":           (*call).getPull,
		"checks/create":       (*call).createCheck,
		"checks/get":          func(c *call) Answer { return ok(c.check().object()) },
		"checks/update":       (*call).updateCheck,
		"checks/list-for-ref": (*call).listChecks,

		"repos/get": func(c *call) Answer { return ok(c.repoObject(c.repo())) },
		"repos/get-collaborator-permission-level": (*call).getPermission,
		"repos/list-for-org":                      (*call).listRepos,
		"repos/list-for-user":                     (*call).listRepos,
		"repos/list-for-authenticated-user":       (*call).listRepos,
		"users/get-authenticated":                 (*call).getMe,
		"users/get-by-username":                   (*call).getUser,
		"rate-limit/get":                          (*call).rateLimit,
	} {
		operations[name] = f
	}
	for _, on := range []string{"repos", "orgs"} {
		for name, f := range map[string]func(c *call) Answer{
			"list-webhooks":              func(c *call) Answer { return ok(objects(paged(c, c.hooks()))) },
			"get-webhook":                func(c *call) Answer { return ok(c.hook().object()) },
			"create-webhook":             (*call).createHook,
			"update-webhook":             (*call).updateHook,
			"delete-webhook":             (*call).deleteHook,
			"ping-webhook":               func(c *call) Answer { c.hook().ping(c.by.account); return noContent() },
			"list-webhook-deliveries":    (*call).listDeliveries,
			"get-webhook-delivery":       (*call).getDelivery,
			"redeliver-webhook-delivery": (*call).redeliver,
		} {
			operations[on+"/"+name] = f
		}
	}
}

// repo returns the repository that the path names.
func (c *call) repo() *Repo {
	name := c.Path["owner"] + "/" + c.Path["repo"]
	r := c.gh.repo(name)
	if now := c.gh.renamed[strings.ToLower(name)]; r == nil && now != nil {
		_, rest, _ := strings.Cut(c.http.URL.Path, name)
		panic(c.elsewhere(fmt.Sprintf("repositories/%d%s", now.ID, rest)))
	}
	if r == nil || !c.seesRepo(r) || c.by.installation != nil && !c.by.installation.sees(r) {
		panic(problem(http.StatusNotFound, "Not Found"))
	}
	if c.lacksSSO(r.owner, false) {
		panic(problem(http.StatusForbidden, "Resource protected by organization SAML enforcement."))
	}
	return r
}

// elsewhere is the answer to a request for what has another address now.
func (c *call) elsewhere(path string) Answer {
	a := problem(http.StatusMovedPermanently, "Moved Permanently")
	if c.http.Method != http.MethodGet {
		a = problem(http.StatusTemporaryRedirect, "Temporary Redirect")
	}
	a.Header = map[string]string{"Location": c.gh.api(path)}
	return a
}

// issue returns the issue that the path names.
func (c *call) issue() *Issue {
	r, n := c.repo(), c.number("issue_number")
	if n < 1 || n > int64(len(r.issues)) {
		panic(problem(http.StatusNotFound, "Not Found"))
	}
	i := r.issues[n-1]
	if i.moved != nil {
		panic(c.elsewhere(fmt.Sprintf("repositories/%d/issues/%d", i.moved.Repo.ID, i.moved.Number)))
	}
	if i.gone {
		panic(problem(http.StatusGone, "This issue was deleted"))
	}
	c.needsAccess(i)
	return i
}

// pagesMax is up to which page GitHub counts pages of issues. All of them are reached by links.
const pagesMax = 10

// NumberPages makes the lists of issues link their pages by number, without a cursor.
func (gh *GitHub) NumberPages() {
	gh.mu.Lock()
	defer gh.mu.Unlock()
	gh.numberedPages = true
}

func (c *call) listIssues() Answer {
	state, order := c.param("state", "open"), c.param("sort", "created")
	since, _ := time.Parse(time.RFC3339, c.param("since", ""))
	// place is where an issue is in the list.
	place := func(i *Issue) [2]int64 {
		switch order {
		case "updated":
			return [2]int64{i.updatedAt.Unix(), int64(i.Number)}
		case "comments":
			return [2]int64{int64(len(i.comments)), int64(i.Number)}
		}
		return [2]int64{i.createdAt.Unix(), int64(i.Number)}
	}
	compare := func(a, b [2]int64) int { return slices.Compare(a[:], b[:]) }
	if c.param("direction", "desc") == "desc" {
		compare = func(a, b [2]int64) int { return slices.Compare(b[:], a[:]) }
	}
	var after *[2]int64
	if cursor := c.param("after", ""); cursor != "" {
		after = new([2]int64)
		if _, err := fmt.Sscanf(cursor, "%d-%d", &after[0], &after[1]); err != nil {
			return problem(http.StatusUnprocessableEntity, "The after cursor is not valid")
		}
	}
	var list []*Issue
	for _, i := range c.repo().issues {
		if !i.gone && c.reads(i.Repo, i.pull != nil) && (state == "all" || state == i.state()) && !i.updatedAt.Before(since) && (after == nil || compare(place(i), *after) > 0) {
			list = append(list, i)
		}
	}
	slices.SortFunc(list, func(a, b *Issue) int { return compare(place(a), place(b)) })
	size, page := c.pageSize()
	if after == nil {
		if page > pagesMax {
			return problem(http.StatusUnprocessableEntity, "Pagination with the page parameter is not supported for large datasets, please use cursor based pagination (after/before)")
		}
		list = list[min(size*(page-1), len(list)):]
	}
	if len(list) > size && c.gh.numberedPages {
		c.link("next", "page", strconv.Itoa(page+1))
		return ok(objects(list[:size]))
	}
	if len(list) > size {
		list = list[:size]
		last := place(list[size-1])
		c.link("next", "after", fmt.Sprintf("%d-%d", last[0], last[1]), "page", strconv.Itoa(page+1))
	}
	return ok(objects(list))
}

func (c *call) createIssue() Answer {
	title, _ := field[string](c, "title")
	body, _ := field[string](c, "body")
	labels, _ := field[[]any](c, "labels")
	assignees, _ := field[[]any](c, "assignees")
	if !c.repo().is(c.by.account, "write") { // GitHub drops them silently
		labels = nil
		assignees = nil
	}
	for _, login := range names(assignees, "login") {
		if c.repo().roles[c.gh.account(login)] == "none" {
			a := problem(http.StatusUnprocessableEntity, "Validation Failed")
			a.Body.(object)["errors"] = []object{{"resource": "Issue", "field": "assignees", "code": "invalid", "value": login}}
			return a
		}
	}
	i := c.repo().add(c.by.account, IssueSpec{Title: title, Body: body, Labels: names(labels, "name"), Assignees: names(assignees, "login")}, false)
	i.opened()
	return created(i.object())
}

func (c *call) updateIssue() Answer {
	i, by := c.issue(), c.by.account
	c.needs(i.Repo, "triage")
	merged := i.pull != nil && !i.pull.mergedAt.IsZero()
	if merged && c.text("state", "") == "open" {
		return problem(http.StatusUnprocessableEntity, "Validation Failed")
	}
	if i.pull != nil && i.pull.rewritten && c.text("state", "") == "open" {
		a := problem(http.StatusUnprocessableEntity, "Validation Failed")
		why := "state cannot be changed. The " + i.pull.branch + " branch was force-pushed or recreated."
		a.Body.(object)["errors"] = []object{{"resource": "PullRequest", "field": "state", "code": "custom", "message": why}}
		return a
	}
	i.edit(by, c.text("title", i.title), c.text("body", i.body))
	if labels, has := field[[]any](c, "labels"); has {
		i.setLabels(by, names(labels, "name"))
	}
	if assignees, has := field[[]any](c, "assignees"); has {
		logins := names(assignees, "login")
		for _, a := range slices.Clone(i.assignees) {
			if !slices.Contains(logins, a.login) {
				i.unassign(by, a)
			}
		}
		for _, login := range logins {
			i.assign(by, c.gh.account(login))
		}
	}
	if reason, _ := field[string](c, "state_reason"); reason != "" && c.text("state", "") == "closed" {
		i.closeAs(by, reason)
	}
	i.setClosed(by, c.text("state", i.state()) == "closed")
	return ok(i.object())
}

// setLabels lets the issue have these labels and no others.
func (i *Issue) setLabels(by *account, names []string) {
	for _, l := range slices.Clone(i.labels) {
		if !slices.ContainsFunc(names, func(name string) bool { return strings.EqualFold(name, l.name) }) {
			i.removeLabel(by, l.name)
		}
	}
	i.addLabels(by, names)
}

func (c *call) addLabels() Answer {
	i := c.issue()
	c.needs(i.Repo, "triage")
	labels, _ := field[[]any](c, "labels")
	if c.Operation == "issues/set-labels" {
		i.setLabels(c.by.account, names(labels, "name"))
	} else {
		i.addLabels(c.by.account, names(labels, "name"))
	}
	return ok(forms(i.labels))
}

func (c *call) removeLabel() Answer {
	i := c.issue()
	c.needs(i.Repo, "triage")
	if !i.removeLabel(c.by.account, c.Path["name"]) {
		return problem(http.StatusNotFound, "Label does not exist")
	}
	return ok(forms(i.labels))
}

func (c *call) listComments() Answer {
	since, _ := time.Parse(time.RFC3339, c.param("since", ""))
	var list []*Comment
	for _, comment := range c.issue().comments {
		if !comment.updatedAt.Before(since) {
			list = append(list, comment)
		}
	}
	return ok(objects(paged(c, list)))
}

// comment returns the comment that the path names.
func (c *call) comment() *Comment {
	id := c.number("comment_id")
	for _, i := range c.repo().issues {
		for _, comment := range i.comments {
			if comment.ID == id {
				c.needsAccess(i)
				return comment
			}
		}
	}
	panic(problem(http.StatusNotFound, "Not Found"))
}

func (c *call) createComment() Answer {
	text, _ := field[string](c, "body")
	if i := c.issue(); i.isLocked && (c.by.installation != nil || !i.Repo.is(c.by.account, "write")) {
		return problem(http.StatusForbidden, "Unable to create comment because issue is locked.")
	}
	return created(c.issue().comment(c.by.account, text).object())
}

func (c *call) updateComment() Answer {
	comment := c.comment()
	comment.edit(c.by.account, c.text("body", comment.Text))
	return ok(comment.object())
}

func (c *call) listRepos() Answer {
	owner := c.Path["org"] + c.Path["username"]
	var list []*Repo
	for _, r := range c.gh.repos {
		if c.seesRepo(r) && !c.lacksSSO(r.owner, true) && (owner == "" || strings.EqualFold(r.owner.login, owner)) {
			list = append(list, r)
		}
	}
	if a := c.gh.accounts[strings.ToLower(owner)]; owner != "" && (a == nil || c.Path["org"] != "" && a.kind != "Organization") {
		return problem(http.StatusNotFound, "Not Found")
	}
	return ok(c.repoObjects(list))
}

// profile are the fields that a user has alone, not as the author of something.
func (a *account) profile() object {
	o := a.object()
	for _, name := range []string{"name", "company", "location", "email", "hireable", "bio"} {
		o[name] = nil
	}
	for _, name := range []string{"public_repos", "public_gists", "followers", "following"} {
		o[name] = 0
	}
	o["blog"], o["created_at"], o["updated_at"] = "", "2020-01-01T00:00:00Z", "2020-01-01T00:00:00Z"
	return o
}

func (c *call) getMe() Answer {
	if c.by.installation != nil {
		return problem(http.StatusForbidden, "Resource not accessible by integration")
	}
	return ok(c.by.account.profile())
}

func (c *call) getUser() Answer {
	a := c.gh.accounts[strings.ToLower(c.Path["username"])]
	if a == nil {
		return problem(http.StatusNotFound, "Not Found")
	}
	return ok(a.profile())
}

func (c *call) rateLimit() Answer {
	resources := object{}
	for _, name := range []string{"core", "graphql", "search"} {
		limit := object{"limit": hourly, "used": 0, "remaining": hourly, "reset": c.gh.now().Add(time.Hour).Unix()}
		if q := c.gh.quotas[c.by.account]; q != nil && q.hour[name] != nil {
			h := q.hour[name]
			limit = object{"limit": hourly, "used": h.used, "remaining": hourly - h.used, "reset": h.reset.Unix()}
		}
		if c.gh.clock().Before(c.gh.usedUp) {
			limit = object{"limit": hourly, "used": hourly, "remaining": 0, "reset": c.gh.usedUp.Unix()}
		}
		resources[name] = limit
	}
	return ok(object{"resources": resources, "rate": resources["core"]})
}
