package githubtest

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// statusField is the field Status of a project, and statusValue the status of an item.
type (
	statusField struct{ project *Project }
	statusValue struct{ item *item }
	// viewer is the account of a token. For the GraphQL API it is a user, even if it is a bot.
	viewer struct{ *account }
)

// queries are the fields of Query.
func (c *call) queries() object {
	gh := c.gh
	find := func(kind string) func(args) any {
		return func(a args) any {
			login := a.text("login")
			if owner := gh.accounts[strings.ToLower(login)]; owner != nil && (kind == "" || owner.kind == kind) {
				return owner
			}
			return notFound("a "+kind, "login of", login)
		}
	}
	return object{
		"viewer": viewer{c.by.account},
		"node": func(a args) any {
			return c.byID(a.text("id"))
		},
		"nodes": func(a args) any {
			ids := a.get("ids").([]any)
			out := make([]any, len(ids))
			for i, id := range ids {
				out[i] = c.byID(id.(string))
			}
			return out
		},
		"user": find("User"), "organization": find("Organization"), "repositoryOwner": find(""),
		"repository": func(a args) any {
			a.get("followRenames")
			name := a.text("owner") + "/" + a.text("name")
			if r := gh.repo(name); r != nil && c.seesRepo(r) {
				return r
			}
			if r := gh.renamed[strings.ToLower(name)]; r != nil && c.seesRepo(r) {
				return r
			}
			return notFound("a Repository", "name", name)
		},
		"rateLimit": func(args) any {
			cost, _, _ := c.graphQLPrice()
			h := gh.quotas[c.by.account].hour["graphql"]
			return node{"", object{"cost": cost, "limit": hourly, "remaining": hourly - h.used, "used": h.used, "resetAt": h.reset}}
		},
	}
}

// byID returns what has an id, if it is still there.
func (c *call) byID(id string) any {
	v := c.gh.nodes[id]
	switch there := v.(type) {
	case *Issue:
		if !there.gone {
			return c.readable(there)
		}
		v = nil
	case *Repo:
		if !c.seesRepo(there) {
			v = nil
		}
	case *Project:
		if !c.sees(there) {
			return c.unseen("ProjectV2")
		}
	case *item:
		if !c.sees(there.project) {
			return c.unseen("ProjectV2Item")
		}
	}
	if v == nil {
		return notFound("a node", "global id of", id)
	}
	return v
}

// mutations are the fields of Mutation.
func (c *call) mutations() object {
	input := func(a args) (in object, p *Project) {
		in = a.get("input").(object)
		p, _ = c.gh.nodes[in["projectId"].(string)].(*Project)
		return in, p
	}
	move := func(in object, p *Project, to string) any {
		it, _ := c.gh.nodes[in["itemId"].(string)].(*item)
		switch {
		case !c.by.may("organization_projects", true):
			return c.unseen("updateProjectV2ItemFieldValue")
		case p == nil || it == nil || it.project != p:
			return notFound("a node", "global id of", in["itemId"].(string))
		case in["fieldId"] != p.fieldID:
			return notFound("a node", "global id of", in["fieldId"].(string))
		case !it.archived.IsZero():
			return failure{"UNPROCESSABLE", "The item is archived and cannot be updated"}
		}
		k := slices.IndexFunc(p.statuses, func(s *status) bool { return s.id == to })
		if k < 0 && to != "" {
			return failure{"VALIDATION", "The single select option Id does not belong to the field"}
		}
		if k < 0 {
			it.move(c.by.account, nil)
		} else {
			it.move(c.by.account, p.statuses[k])
		}
		return node{"", object{"clientMutationId": in["clientMutationId"], "projectV2Item": it}}
	}
	return object{
		"updateProjectV2ItemFieldValue": func(a args) any {
			in, p := input(a)
			to, _ := in["value"].(object)["singleSelectOptionId"].(string)
			if to == "" {
				return failure{"VALIDATION", "Did not receive a single select option Id to update a field of type single_select"}
			}
			return move(in, p, to)
		},
		"clearProjectV2ItemFieldValue": func(a args) any {
			in, p := input(a)
			return move(in, p, "")
		},
		"addProjectV2ItemById": func(a args) any {
			in, p := input(a)
			if !c.by.may("organization_projects", true) {
				return c.unseen("addProjectV2ItemById")
			}
			i, _ := c.byID(in["contentId"].(string)).(*Issue)
			if p == nil || i == nil {
				return notFound("a node", "global id of", in["contentId"].(string))
			}
			return node{"", object{"clientMutationId": in["clientMutationId"], "item": p.add(c.by.account, i)}}
		},
	}
}

// node returns the fields of something.
func (c *call) node(v any) node {
	switch v := v.(type) {
	case node:
		return v
	case viewer:
		n := c.node(v.account)
		n.fields["login"] = v.login
		return node{"User", n.fields}
	case *account:
		return c.accountNode(v)
	case *Repo:
		return c.repoNode(v)
	case *Issue:
		return c.issueNode(v)
	case *label:
		return node{"Label", object{"id": v.nodeID, "name": v.name, "color": "ededed", "description": nil, "repository": v.repo}}
	case *Comment:
		return node{"IssueComment", object{
			"id": v.nodeID, "databaseId": v.ID, "fullDatabaseId": strconv.FormatInt(v.ID, 10), "body": v.Text, "author": c.gh.account(v.By),
			"authorAssociation": v.issue.Repo.commenterAssociation(c.gh.account(v.By)), "lastEditedAt": orNull(v.editedAt),
			"createdAt": v.createdAt, "updatedAt": v.updatedAt, "url": fmt.Sprintf("%s#issuecomment-%d", v.issue.webURL(), v.ID),
		}}
	case *past:
		n := v.node()
		if v.project != nil && !c.sees(v.project) {
			n.fields["project"] = c.unseen("project")
		}
		return n
	case *Project:
		return c.projectNode(v)
	case *item:
		return c.itemNode(v)
	case *statusField:
		return node{"ProjectV2SingleSelectField", object{
			"id": v.project.fieldID, "name": "Status", "dataType": "SINGLE_SELECT", "project": v.project,
			"options": func(a args) any {
				wanted, _ := a.get("names").([]any)
				return slices.DeleteFunc(slices.Clone(v.project.statuses), func(s *status) bool { return wanted != nil && !slices.Contains(wanted, any(s.name)) })
			},
		}}
	case *status:
		return node{"", object{"id": v.id, "name": v.name, "color": "GRAY", "description": ""}}
	case statusValue:
		it := v.item
		return node{"ProjectV2ItemFieldSingleSelectValue", object{
			"id": "PVTFSV_" + it.nodeID, "name": it.status.name, "optionId": it.status.id, "updatedAt": it.statusAt, "createdAt": it.createdAt,
			"color": "GRAY", "description": "", "creator": it.creator, "item": it, "field": &statusField{it.project},
		}}
	}
	c.gh.t.Errorf("githubtest: the GraphQL API has no %T yet", v)
	return node{}
}

func (c *call) accountNode(v *account) node {
	projects := func() (list []*Project) {
		for _, p := range c.gh.projects {
			if p.owner == v && c.sees(p) {
				list = append(list, p)
			}
		}
		return list
	}
	o := object{
		"id": v.nodeID, "databaseId": v.id, "login": strings.TrimSuffix(v.login, "[bot]"), "name": nil,
		"url": c.gh.web(v.login), "resourcePath": "/" + v.login,
		"projectV2": func(a args) any {
			p := c.gh.project(v, a.number("number"))
			if p != nil && c.sees(p) {
				return p
			}
			if p != nil {
				return c.unseen("projectV2")
			}
			return notFound("a ProjectV2", "number", strconv.Itoa(a.number("number")))
		},
		"projectsV2": func(a args) any { return connection(c, a, projects()) },
	}
	return node{v.kind, o}
}

// sees reports whether a token shows a project. Only classic tokens show those of people.
func (c *call) sees(p *Project) bool {
	return c.by.may("organization_projects", false) && (c.by.scopes != nil || p.owner.kind == "Organization")
}

// unseen is the failure of a field that the token does not show.
func (c *call) unseen(what string) failure {
	if c.by.scopes != nil {
		return failure{"INSUFFICIENT_SCOPES", "Your token has not been granted the required scopes to execute this query. The '" + what +
			"' field requires one of the following scopes: ['read:project']."}
	}
	if c.by.installation == nil {
		return failure{"FORBIDDEN", "Resource not accessible by personal access token"}
	}
	return failure{"FORBIDDEN", "Resource not accessible by integration"}
}

func (c *call) repoNode(v *Repo) node {
	list := func(pulls bool) func(a args) any {
		return func(a args) any {
			states, _ := a.get("states").([]any)
			var since time.Time
			if !pulls {
				filter, _ := a.get("filterBy").(object)
				for name := range filter {
					if name != "since" && name != "states" && name != "viewerSubscribed" {
						c.gh.t.Errorf("githubtest: filterBy.%s is not there yet", name)
					}
				}
				text, _ := filter["since"].(string)
				since, _ = time.Parse(time.RFC3339, text)
				if in, ok := filter["states"].([]any); ok {
					states = in
				}
			}
			var out []*Issue
			for _, i := range v.issues {
				if (i.pull != nil) == pulls && !i.gone && !i.updatedAt.Before(since) && (states == nil || slices.Contains(states, any(i.stateName()))) {
					out = append(out, i)
				}
			}
			if order, ok := a.get("orderBy").(object); ok {
				slices.SortStableFunc(out, func(a, b *Issue) int {
					if order["field"] == "UPDATED_AT" {
						return a.updatedAt.Compare(b.updatedAt)
					}
					return a.createdAt.Compare(b.createdAt)
				})
				if order["direction"] == "DESC" {
					slices.Reverse(out)
				}
			}
			return connection(c, a, out)
		}
	}
	one := func(wanted func(*Issue) bool) func(a args) any {
		return func(a args) any {
			if n := a.number("number"); n > 0 && n <= len(v.issues) && !v.issues[n-1].gone && wanted(v.issues[n-1]) {
				return c.readable(v.issues[n-1])
			}
			return notFound("an issue or pull request", "number of", strconv.Itoa(a.number("number")))
		}
	}
	return node{"Repository", object{
		"id": v.NodeID, "databaseId": v.ID, "name": v.short(), "nameWithOwner": v.Name, "owner": v.owner, "url": v.web(""),
		"isArchived": v.archived, "hasIssuesEnabled": true, "isPrivate": v.private, "createdAt": v.createdAt,
		"defaultBranchRef": node{"Ref", object{"name": "main"}},
		"issues":           list(false), "pullRequests": list(true),
		"issue":              one(func(i *Issue) bool { return i.pull == nil }),
		"pullRequest":        one(func(i *Issue) bool { return i.pull != nil }),
		"labels":             func(a args) any { a.get("orderBy"); return connection(c, a, v.labels) },
		"issueOrPullRequest": one(func(*Issue) bool { return true }),
	}}
}

// stateName returns the state as the GraphQL API has it.
func (i *Issue) stateName() string {
	if i.pull != nil && !i.pull.mergedAt.IsZero() {
		return "MERGED"
	}
	return strings.ToUpper(i.state())
}

func (c *call) issueNode(v *Issue) node {
	kind := "Issue"
	if v.pull != nil {
		kind = "PullRequest"
	}
	o := object{
		"id": v.NodeID, "databaseId": v.ID, "fullDatabaseId": strconv.FormatInt(v.ID, 10), "number": v.Number, "title": v.title, "body": v.body,
		"state": v.stateName(), "closed": v.closed, "closedAt": orNull(v.closedAt), "createdAt": v.createdAt, "updatedAt": v.updatedAt,
		"url": v.webURL(), "author": v.author, "repository": v.Repo,
		"authorAssociation": v.Repo.association(v.author), "editor": v.editor, "lastEditedAt": orNull(v.editedAt),
		"labels":    func(a args) any { a.get("orderBy"); return connection(c, a, v.labels) },
		"assignees": func(a args) any { return connection(c, a, v.assignees) },
		"comments":  func(a args) any { a.get("orderBy"); return connection(c, a, v.comments) },
		"blockedBy": c.blockedBy(v),
		"projectItems": func(a args) any {
			archived := a.get("includeArchived") != false
			var list []*item
			for _, p := range c.gh.projects {
				if it := p.item(v); it != nil && c.sees(p) && p.owner == v.Repo.owner && (archived || it.archived.IsZero()) {
					list = append(list, it)
				}
			}
			return connection(c, a, list)
		},
		"timelineItems": func(a args) any {
			since, _ := time.Parse(time.RFC3339, a.text("since"))
			types, _ := a.get("itemTypes").([]any)
			list := slices.DeleteFunc(slices.Clone(v.history), func(p *past) bool {
				return p.at.Before(since) || p.late && p.at.After(c.gh.now()) ||
					types != nil && !slices.ContainsFunc(types, func(t any) bool { return typeOf(t.(string)) == p.kind })
			})
			return connection(c, a, c.cutTimeline(list))
		},
	}
	if v.pull != nil {
		o["headRefOid"], o["merged"], o["mergedAt"], o["isDraft"] = v.pull.head, !v.pull.mergedAt.IsZero(), orNull(v.pull.mergedAt), v.pull.draft
		o["additions"] = len(v.pull.files)
		o["deletions"] = deletions(v.pull.files...)
		o["baseRefName"] = v.pull.base
		o["baseRefOid"] = sha(v.Repo.ID)
		o["headRefName"] = v.pull.branch
		o["mergeable"] = v.pull.mergeable
		o["statusCheckRollup"] = v.rollup()
		c.addReviews(v, o)
		o["mergedBy"] = nil
		if !v.pull.mergedAt.IsZero() {
			o["mergedBy"] = v.closedBy
		}
	}
	return node{kind, o}
}

// typeOf returns the type of a kind of event: LabeledEvent for LABELED_EVENT.
func typeOf(kind string) string {
	var out strings.Builder
	for word := range strings.SplitSeq(kind, "_") {
		out.WriteString(word[:1] + strings.ToLower(word[1:]))
	}
	return out.String()
}

func (p *past) node() node {
	o := object{"id": p.nodeID, "createdAt": p.at, "actor": p.by}
	switch p.kind {
	case "LabeledEvent", "UnlabeledEvent":
		o["label"], o["labelable"] = p.label, p.issue
		if p.label.gone {
			o["label"] = missing{}
		}
	case "AssignedEvent", "UnassignedEvent":
		o["assignee"], o["assignable"] = p.assignee, p.issue
	case "RenamedTitleEvent":
		o["previousTitle"], o["currentTitle"], o["subject"] = p.from, p.to, p.issue
	case "MilestonedEvent":
		o["milestoneTitle"] = p.to
	case "DemilestonedEvent":
		o["milestoneTitle"] = p.from
	case "IssueTypeAddedEvent", "IssueTypeChangedEvent", "IssueTypeRemovedEvent":
	case "IssueFieldAddedEvent", "IssueFieldChangedEvent", "IssueFieldRemovedEvent":
		o["issueField"] = node{"IssueFieldSingleSelect", object{"name": "Priority"}}
		o["value"] = p.to
		o["newValue"] = p.to
		o["previousValue"] = p.from
	case "LockedEvent", "UnlockedEvent":
	case "ClosedEvent":
		o["closable"], o["stateReason"] = p.issue, "COMPLETED"
	case "ReopenedEvent":
		o["closable"], o["stateReason"] = p.issue, "REOPENED"
	default: // of a project
		o["project"], o["wasAutomated"] = p.project, p.by.login == automation
		if p.kind == "ProjectV2ItemStatusChangedEvent" {
			o["previousStatus"], o["status"] = p.from, p.to
		}
	}
	return node{p.kind, o}
}

func (c *call) projectNode(v *Project) node {
	return node{"ProjectV2", object{
		"id": v.ID, "databaseId": v.id, "fullDatabaseId": strconv.FormatInt(v.id, 10), "number": v.number, "title": v.title, "url": v.URL,
		"closed": false, "owner": v.owner, "createdAt": v.createdAt, "updatedAt": v.createdAt,
		"field": func(a args) any {
			if isStatusField(a.text("name")) {
				return &statusField{v}
			}
			return nil
		},
		"fields": func(a args) any { return connection(c, a, []*statusField{{v}}) },
		"items": func(a args) any {
			states, _ := a.get("archivedStates").([]any)
			list := slices.DeleteFunc(slices.Clone(v.items), func(it *item) bool {
				state := "ARCHIVED"
				if it.archived.IsZero() {
					state = "NOT_ARCHIVED"
				}
				unlisted := c.gh.itemDelay > 0 && c.gh.now().Sub(it.createdAt) < c.gh.itemDelay
				return unlisted || !slices.Contains(states, any(state))
			})
			return connection(c, a, list)
		},
	}}
}

func (c *call) itemNode(v *item) node {
	o := object{
		"id": v.nodeID, "databaseId": v.id, "fullDatabaseId": strconv.FormatInt(v.id, 10), "project": v.project, "creator": v.creator,
		"isArchived": !v.archived.IsZero(), "createdAt": v.createdAt, "updatedAt": v.updatedAt,
		"fieldValueByName": func(a args) any {
			switch {
			case !isStatusField(a.text("name")) || v.status == nil:
				return nil
			case v.unreadable:
				return failure{"SERVICE_UNAVAILABLE", "The field value could not be loaded"}
			}
			return statusValue{v}
		},
	}
	switch {
	case v.issue == nil:
		o["type"], o["content"] = "DRAFT_ISSUE", node{"DraftIssue", object{"id": v.draftID, "title": "A draft"}}
	case !c.reads(v.issue.Repo, v.issue.pull != nil):
		o["type"] = "REDACTED"
		o["content"] = c.unseen("content")
	case v.issue.pull != nil:
		o["type"], o["content"] = "PULL_REQUEST", v.issue
	default:
		o["type"], o["content"] = "ISSUE", v.issue
	}
	return node{"ProjectV2Item", o}
}
