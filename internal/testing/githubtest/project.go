package githubtest

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// automation is the bot that carries out the workflows of a project.
const automation = "github-project-automation[bot]"

// Project is a project, whose items have a status.
type Project struct {
	ID  string // in the GraphQL API
	URL string

	gh        *GitHub
	owner     *account
	id        int64
	number    int
	title     string
	fieldID   string // of the field Status
	statuses  []*status
	items     []*item
	closedTo  string // the status of closed issues, or ""
	createdAt time.Time
}

// status is an option of the field Status.
type status struct{ id, name string }

// item is an issue, a pull request or a draft on a project.
type item struct {
	unreadable bool // its status is an error

	project   *Project
	id        int64
	nodeID    string
	draftID   string // the id of a draft
	issue     *Issue // nil for a draft
	creator   *account
	status    *status // nil if it has none
	statusAt  time.Time
	createdAt time.Time
	updatedAt time.Time
	archived  time.Time
}

// Project makes a project of an organization or a person, with these statuses. Projects of
// people send no webhooks.
func (gh *GitHub) Project(owner, title string, statuses ...string) *Project {
	gh.mu.Lock()
	defer gh.mu.Unlock()
	p := &Project{gh: gh, owner: gh.accountOf(owner, "Organization"), id: gh.newID(), title: title, number: 1, createdAt: gh.now()}
	for _, other := range gh.projects {
		if other.owner == p.owner {
			p.number++
		}
	}
	p.ID = gh.nodeID("PVT", p, p.owner.id, p.id)
	p.fieldID = gh.nodeID("PVTSSF", &statusField{p}, p.owner.id, p.id, gh.newID())
	p.URL = gh.web(p.path())
	for _, name := range statuses {
		p.addStatus(name)
	}
	gh.projects = append(gh.projects, p)
	return p
}

func (p *Project) path() string {
	kind := "orgs"
	if p.owner.kind == "User" {
		kind = "users"
	}
	return fmt.Sprintf("%s/%s/projects/%d", kind, p.owner.login, p.number)
}

// locked runs f for Go calls.
func (p *Project) locked(f func()) {
	p.gh.mu.Lock()
	defer p.gh.mu.Unlock()
	f()
}

func (p *Project) addStatus(name string) {
	p.statuses = append(p.statuses, &status{fmt.Sprintf("%08x", p.gh.newID()), name})
}

// AddStatus adds a status.
func (p *Project) AddStatus(name string) { p.locked(func() { p.addStatus(name) }) }

// RenameStatus gives a status another name. GitHub sends no webhook for it.
func (p *Project) RenameStatus(name, to string) { p.locked(func() { p.statusOf(name).name = to }) }

// DoneWhenClosed switches on GitHub's own workflow: an issue that is closed gets the status.
func (p *Project) DoneWhenClosed(status string) { p.locked(func() { p.closedTo = status }) }

// closedOrReopened runs the project's workflows.
func (p *Project) closedOrReopened(i *Issue) {
	if it := p.item(i); it != nil && i.closed && p.closedTo != "" {
		it.move(p.gh.account(automation), p.statusOf(p.closedTo))
	}
}

// statusOf returns the status of a name; nil for "".
func (p *Project) statusOf(name string) *status {
	i := slices.IndexFunc(p.statuses, func(s *status) bool { return s.name == name })
	if i < 0 && name != "" {
		p.gh.t.Errorf("githubtest: the project has no status %s", name)
	}
	if i < 0 {
		return nil
	}
	return p.statuses[i]
}

// item returns the item of an issue, or nil.
func (p *Project) item(issue *Issue) *item {
	for _, it := range p.items {
		if it.issue == issue {
			return it
		}
	}
	return nil
}

// Add puts an issue or a pull request on the project.
func (p *Project) Add(by string, issue *Issue) { p.locked(func() { p.add(p.gh.account(by), issue) }) }

// AddDraft puts a draft on the project, which is no issue.
func (p *Project) AddDraft(by string) { p.locked(func() { p.add(p.gh.account(by), nil) }) }

// add returns the item that the issue has already, or a new one.
func (p *Project) add(by *account, issue *Issue) *item {
	if issue != nil {
		if it := p.item(issue); it != nil {
			return it
		}
	}
	it := &item{project: p, id: p.gh.newID(), issue: issue, creator: by, createdAt: p.gh.now(), updatedAt: p.gh.now()}
	it.nodeID = p.gh.nodeID("PVTI", it, p.owner.id, p.id, it.id)
	p.items = append(p.items, it)
	if issue == nil {
		it.draftID = p.gh.nodeID("DI", it, p.owner.id, p.gh.newID())
	} else {
		issue.remember(&past{kind: "AddedToProjectV2Event", by: by, project: p})
	}
	it.emit(by, "created", nil)
	return it
}

// Fill puts issues on the project that are there already, with a status each: no webhook tells of
// them.
func (p *Project) Fill(issues []*Issue, status func(i int) string) {
	p.locked(func() {
		for i, issue := range issues {
			it := &item{project: p, id: p.gh.newID(), issue: issue, creator: issue.author, createdAt: issue.createdAt, updatedAt: issue.updatedAt}
			it.nodeID = p.gh.nodeID("PVTI", it, p.owner.id, p.id, it.id)
			it.status, it.statusAt = p.statusOf(status(i)), issue.updatedAt
			p.items = append(p.items, it)
		}
	})
}

// Move gives an issue a status, or takes it away with "". The issue gets onto the project if it
// is not there.
func (p *Project) Move(by string, issue *Issue, status string) {
	p.locked(func() { p.add(p.gh.account(by), issue).move(p.gh.account(by), p.statusOf(status)) })
}

func (it *item) move(by *account, to *status) {
	from := it.status
	if from == to {
		return
	}
	p := it.project
	it.status, it.statusAt, it.updatedAt = to, p.gh.now(), p.gh.now()
	if it.issue != nil {
		it.issue.remember(&past{kind: "ProjectV2ItemStatusChangedEvent", by: by, project: p, from: from.title(), to: to.title()})
	}
	it.emit(by, "edited", object{"field_value": object{
		"field_node_id": p.fieldID, "field_type": "single_select", "field_name": "Status", "project_number": p.number,
		"from": from.object(), "to": to.object(),
	}})
}

// Archive archives an issue's item.
func (p *Project) Archive(by string, issue *Issue) {
	p.locked(func() {
		if it := p.item(issue); it != nil && it.archived.IsZero() {
			it.archived, it.updatedAt = p.gh.now(), p.gh.now()
			it.emit(p.gh.account(by), "archived", object{"archived_at": object{"from": nil, "to": it.archived}})
		}
	})
}

// Restore ends Archive.
func (p *Project) Restore(by string, issue *Issue) {
	p.locked(func() {
		if it := p.item(issue); it != nil && !it.archived.IsZero() {
			was := it.archived
			it.archived, it.updatedAt = time.Time{}, p.gh.now()
			it.emit(p.gh.account(by), "restored", object{"archived_at": object{"from": was, "to": nil}})
		}
	})
}

// Remove takes an issue off the project.
func (p *Project) Remove(by string, issue *Issue) {
	p.locked(func() {
		if it := p.item(issue); it != nil {
			p.items = without(p.items, it)
			delete(p.gh.nodes, it.nodeID)
			issue.remember(&past{kind: "RemovedFromProjectV2Event", by: p.gh.account(by), project: p})
			it.emit(p.gh.account(by), "deleted", nil)
		}
	})
}

// FailStatus begins or ends a failure of the field with the issue's status. The rest of a response is intact.
func (p *Project) FailStatus(issue *Issue, fails bool) {
	p.locked(func() { p.item(issue).unreadable = fails })
}

// Has reports whether an issue is on the project.
func (p *Project) Has(issue *Issue) (has bool) {
	p.locked(func() { has = p.item(issue) != nil })
	return has
}

// Status returns the status of an issue; "" if it has none.
func (p *Project) Status(issue *Issue) (name string) {
	p.locked(func() {
		if it := p.item(issue); it != nil {
			name = it.status.title()
		}
	})
	return name
}

// title returns the name of the status, and "" without one.
func (s *status) title() string {
	if s == nil {
		return ""
	}
	return s.name
}

// object returns the status as webhooks have it.
func (s *status) object() any {
	if s == nil {
		return nil
	}
	return object{"id": s.id, "name": s.name, "color": "GRAY", "description": ""}
}

// emit sends the webhooks of a change to an item.
func (it *item) emit(by *account, action string, changes object) {
	p := it.project
	hooks := p.gh.hooksFor("projects_v2_item", p.owner, nil)
	hooks = slices.DeleteFunc(hooks, func(h *Hook) bool { return h.repo != nil }) // only organizations get them
	if len(hooks) == 0 || p.owner.kind != "Organization" {
		return
	}
	content, kind := it.draftID, "DraftIssue"
	if it.issue != nil {
		content, kind = it.issue.NodeID, "Issue"
		if it.issue.pull != nil {
			kind = "PullRequest"
		}
	}
	payload := object{"projects_v2_item": object{
		"id": it.id, "node_id": it.nodeID, "project_node_id": p.ID, "content_node_id": content, "content_type": kind,
		"creator": it.creator.json(), "created_at": it.createdAt, "updated_at": it.updatedAt, "archived_at": orNull(it.archived),
	}}
	if changes != nil {
		payload["changes"] = changes
	}
	p.gh.emit("projects_v2_item", action, p.owner, by, payload, 0, hooks)
}

// project returns the project with a number of an account, or nil.
func (gh *GitHub) project(owner *account, number int) *Project {
	for _, p := range gh.projects {
		if p.owner == owner && p.number == number {
			return p
		}
	}
	return nil
}

// isStatusField reports whether a field has the name of the field Status.
func isStatusField(name string) bool { return strings.EqualFold(name, "Status") }
