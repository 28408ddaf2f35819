package githubtest

import "strings"

// assigneesMax is how many assignees GitHub allows.
const assigneesMax = 10

// changeAssignees adds or removes assignees. Like GitHub, it silently ignores a request without push
// access, and an account that can't be assigned.
func (c *call) changeAssignees() Answer {
	i := c.issue()
	add := c.Operation == "issues/add-assignees"
	logins, _ := field[[]any](c, "assignees")
	for _, login := range names(logins, "login") {
		if login == Copilot {
			c.gh.account(login) // it exists without a first use
		}
		switch who := c.gh.accounts[strings.ToLower(login)]; {
		case who == nil || !i.Repo.is(c.by.account, "write"):
		case !add:
			i.unassign(c.by.account, who)
		case i.Repo.is(who, "triage") && len(i.assignees) < assigneesMax:
			i.assign(c.by.account, who)
		}
	}
	if add {
		return created(i.object())
	}
	return ok(i.object())
}
