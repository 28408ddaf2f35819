// Package lineartest is a stand-in for Linear. Its API follows the schema, and its webhooks, which it records
// without sending them, the shape of captured ones. It has the teams ENG and OPS, and the labels agent, seen,
// working and agent-failed. The last two are in one group.
package lineartest

import (
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/google/uuid"
)

// Token is the only API key. It belongs to the member alice.
const Token = "lin_api_standin"

// Server is the stand-in. Set its exported fields only while no request is running.
type Server struct {
	URL string
	// Failure, if set, is the response to every request.
	Failure *Failure
	// ReadOnly and NoAdmin restrict the token.
	ReadOnly, NoAdmin bool
	// Points is the complexity of all requests.
	Points float64
	// Age is how old new issues are. The history lacks an issue's first three minutes.
	Age time.Duration
	// Webhooks are those that were created.
	Webhooks []Object

	t                                                   *testing.T
	mu                                                  sync.Mutex
	clock                                               time.Time
	ahead                                               time.Duration
	teams, users, labels, issues, comments, attachments []Object
	limit                                               limit
	outbox                                              []Object
}

// New starts a stand-in.
func New(t *testing.T) *Server {
	t.Helper()
	s := &Server{t: t}
	server := httptest.NewServer(http.HandlerFunc(s.serve))
	t.Cleanup(server.Close)
	s.URL = server.URL
	return s.populate()
}

// populate adds the teams, the members and the labels.
func (s *Server) populate() *Server {
	for _, key := range []string{"ENG", "OPS"} {
		var states []Object
		for i, state := range [][2]string{{"Done", "completed"}, {"Review", "started"}, {"Backlog", "backlog"}, {"Ready", "unstarted"}} {
			states = append(states, Object{"id": key + "/" + state[0], "name": state[0], "type": state[1], "position": i})
		}
		s.teams = append(s.teams, Object{"id": "team-" + key, "key": key, "name": "Team " + key, "states": states})
	}
	for _, name := range []string{"alice", "bob"} {
		s.AddMember(name)
	}
	s.labels = []Object{{"id": "label-agent", "name": "agent", "isGroup": false}, {"id": "label-seen", "name": "seen", "isGroup": false, "team": s.teams[0]}}
	group := Object{"id": "label-stage", "name": "stage", "isGroup": true}
	s.labels = append(s.labels, group)
	for _, name := range []string{"working", "agent-failed"} {
		s.labels = append(s.labels, Object{"id": "label-" + name, "name": name, "isGroup": false, "parent": group})
	}
	return s
}

// ShiftClock sets how far the times of later changes are ahead of the process's clock. The Date header stays.
func (s *Server) ShiftClock(ahead time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.ahead = ahead
	s.clock = time.Time{}
}

func (s *Server) now() time.Time {
	now := time.Now().Add(s.ahead)
	if s.clock = s.clock.Add(time.Millisecond); now.After(s.clock) {
		s.clock = now.UTC().Truncate(time.Millisecond).Add(time.Millisecond)
	}
	return s.clock
}

func find(all []Object, field string, value any) Object {
	if i := slices.IndexFunc(all, func(o Object) bool { return o[field] == value }); i >= 0 {
		return all[i]
	}
	return nil
}

func pick(value any, fields ...string) Object {
	o, _ := value.(Object)
	if o == nil {
		return nil
	}
	out := Object{}
	for _, f := range fields {
		out[f] = o[f]
	}
	return out
}

func idOf(value any) any { return pick(value, "id")["id"] }

func add(o Object, field string, entry Object) { o[field] = append(o[field].([]Object), entry) }

// resolve returns a root field.
func (s *Server) resolve(mutation bool, name string, args Object) (any, *Failure) {
	input, _ := args["input"].(Object)
	done := Object{"success": true}
	switch {
	case s.NoAdmin && (name == "webhooks" || name == "webhookCreate" || name == "webhookUpdate"):
		return nil, forbidden("Invalid role: admin required")
	case mutation && s.ReadOnly:
		return nil, forbidden("Invalid scope: `write` required")
	}
	switch name {
	case "attachmentsForURL":
		return slices.DeleteFunc(slices.Clone(s.attachments), func(a Object) bool { return a["url"] != args["url"] }), nil
	case "issueUpdate":
		issue := find(s.issues, "id", args["id"])
		if issue == nil {
			return nil, invalid("Entity not found: Issue")
		}
		done["issue"] = issue
		return done, s.update(issue, input)
	case "issueCreate":
		issue, failure := s.create(input)
		done["issue"] = issue
		return done, failure
	case "issueLabelCreate":
		if s.hasLabel(input["teamId"], input["name"]) {
			return nil, invalid("duplicate label name")
		}
		label := Object{"id": uuid.NewString(), "name": input["name"], "isGroup": false, "team": find(s.teams, "id", input["teamId"])}
		s.labels = append(s.labels, label)
		done["issueLabel"] = label
	case "commentCreate":
		if id, err := uuid.Parse(fmt.Sprint(input["id"])); err != nil || id.Version() != 4 || id.Variant() != uuid.RFC4122 || find(s.comments, "id", input["id"]) != nil {
			return nil, invalid("conflict on insert of Comment")
		}
		s.comment(find(s.issues, "id", input["issueId"]), input["id"], input["body"])
	case "commentUpdate":
		comment := find(s.comments, "id", args["id"])
		if comment == nil {
			return nil, invalid("Entity not found: Comment")
		}
		maps.Copy(comment, Object{"body": input["body"], "editedAt": s.now()})
	case "webhookCreate":
		maps.Copy(input, Object{"id": uuid.NewString(), "enabled": true, "team": find(s.teams, "id", input["teamId"])})
		s.Webhooks = append(s.Webhooks, input)
	case "webhookUpdate":
		maps.Copy(find(s.Webhooks, "id", args["id"]), input)
	default:
		return Object{
			"viewer": s.users[0], "teams": s.teams, "users": s.users, "issueLabels": s.labels, "issues": s.issues,
			"comments": s.comments, "webhooks": s.Webhooks, "issue": find(s.issues, "id", args["id"]),
		}[name], nil
	}
	return done, nil
}

func labelIDs(issue Object) []any {
	ids := []any{}
	for _, l := range issue["labels"].([]Object) {
		ids = append(ids, l["id"])
	}
	return ids
}

func (s *Server) update(issue, input Object) *Failure {
	now, team := s.now(), issue["team"].(Object)
	entry := Object{"id": uuid.NewString(), "createdAt": now, "updatedAt": now, "actor": s.users[0], "actorId": s.users[0]["id"]}
	from := Object{"updatedAt": issue["updatedAt"]}
	if input["addedLabelIds"] != nil || input["removedLabelIds"] != nil {
		from["labelIds"] = labelIDs(issue)
		if failure := s.relabel(issue, input); failure != nil {
			return failure
		}
		maps.Copy(entry, pick(input, "addedLabelIds", "removedLabelIds"))
	}
	if id, ok := input["stateId"]; ok {
		state := find(team["states"].([]Object), "id", id)
		if state == nil {
			return invalid("the state is of another team")
		}
		from["stateId"] = issue["state"].(Object)["id"]
		maps.Copy(entry, Object{"fromState": issue["state"], "fromStateId": from["stateId"], "toState": state})
		issue["state"] = state
	}
	if id, ok := input["assigneeId"]; ok {
		from["assigneeId"] = idOf(issue["assignee"])
		maps.Copy(entry, Object{"fromAssigneeId": from["assigneeId"], "toAssigneeId": id})
		issue["assignee"] = find(s.users, "id", id)
	}
	if date, ok := input["dueDate"]; ok {
		from["dueDate"] = issue["dueDate"]
		maps.Copy(entry, Object{"fromDueDate": issue["dueDate"], "toDueDate": date})
		issue["dueDate"] = date
	}
	for _, field := range []string{"cycleId", "estimate", "parentId", "projectId"} {
		if value, ok := input[field]; ok {
			from[field] = issue[field]
			issue[field] = value
		}
	}
	plan(issue, input, entry, from)
	if issue["updatedAt"] = now; now.Sub(issue["createdAt"].(time.Time)) > 3*time.Minute {
		add(issue, "history", entry)
	}
	s.notify("Issue", "update", issueData(issue), from)
	return nil
}

// relabel adds and removes labels. An issue can have only one label of a group.
func (s *Server) relabel(issue, input Object) *Failure {
	added, _ := input["addedLabelIds"].([]any)
	removed, _ := input["removedLabelIds"].([]any)
	labels := slices.DeleteFunc(slices.Clone(issue["labels"].([]Object)), func(l Object) bool {
		return slices.Contains(removed, l["id"]) || slices.Contains(added, l["id"])
	})
	for _, id := range added {
		label := find(s.labels, "id", id)
		if owner := idOf(label["team"]); label == nil || owner != nil && owner != idOf(issue["team"]) {
			return invalid("the label is of another team")
		}
		if group := idOf(label["parent"]); group != nil && slices.ContainsFunc(labels, func(l Object) bool { return idOf(l["parent"]) == group }) {
			return invalid("the issue has another label of that group")
		}
		labels = append(labels, label)
	}
	issue["labels"] = labels
	return nil
}

// comment does not update the issue, because nothing promises that.
func (s *Server) comment(issue Object, id, body any) {
	comment := Object{"id": id, "body": body, "createdAt": s.now(), "user": s.users[0], "url": fmt.Sprint(issue["url"], "#comment-", id)}
	s.comments = append(s.comments, comment)
	add(issue, "comments", comment)
	s.notify("Comment", "create", commentData(issue, comment), nil)
}

// Issue is an issue of the stand-in. Its methods act as alice.
type Issue struct {
	ID string
	s  *Server
	o  Object
}

// Open creates an issue in Backlog.
func (s *Server) Open(key, title string) *Issue {
	s.mu.Lock()
	defer s.mu.Unlock()
	i := s.draft(find(s.teams, "key", key), uuid.NewString(), title)
	s.publish(i.o)
	return i
}

// create executes issueCreate.
func (s *Server) create(input Object) (Object, *Failure) {
	team := find(s.teams, "id", input["teamId"])
	id, err := uuid.Parse(fmt.Sprint(input["id"]))
	switch {
	case team == nil:
		return nil, invalid("Entity not found: Team")
	case err != nil || id.Version() != 4 || find(s.issues, "id", input["id"]) != nil:
		return nil, invalid("conflict on insert of Issue")
	}
	issue := s.draft(team, id.String(), fmt.Sprint(input["title"])).o
	issue["description"] = input["description"]
	if id, ok := input["assigneeId"]; ok {
		issue["assignee"] = find(s.users, "id", id)
	}
	if id, ok := input["stateId"]; ok {
		if issue["state"] = find(team["states"].([]Object), "id", id); idOf(issue["state"]) == nil {
			return nil, invalid("the state is of another team")
		}
	}
	if failure := s.relabel(issue, Object{"addedLabelIds": input["labelIds"]}); failure != nil {
		return nil, failure
	}
	s.publish(issue)
	return issue, nil
}

func (s *Server) publish(issue Object) {
	s.issues = append(s.issues, issue)
	s.notify("Issue", "create", issueData(issue), nil)
}

func (s *Server) draft(team Object, id, title string) *Issue {
	key, at, number := team["key"], s.now().Add(-s.Age), len(s.issues)+1
	i := &Issue{ID: id, s: s}
	i.o = Object{
		"id": i.ID, "identifier": fmt.Sprint(key, "-", number), "number": number, "url": fmt.Sprint(s.URL, "/acme/issue/", key, "-", number, "/a-title"),
		"title": title, "priority": 0, "createdAt": at, "updatedAt": at, "team": team, "state": find(team["states"].([]Object), "name", "Backlog"), "creator": s.users[0],
	}
	for _, connection := range []string{"labels", "history", "comments", "attachments", "inverseRelations"} {
		i.o[connection] = []Object{}
	}
	return i
}

func (i *Issue) locked(do func()) {
	i.s.mu.Lock()
	defer i.s.mu.Unlock()
	do()
}

func (i *Issue) update(input Object) {
	if failure := i.s.update(i.o, input); failure != nil {
		i.s.t.Error(failure.Message)
	}
}

// Label adds a label.
func (i *Issue) Label(name string) {
	i.locked(func() { i.update(Object{"addedLabelIds": []any{find(i.s.labels, "name", name)["id"]}}) })
}

// Assign sets the assignee, alice or bob.
func (i *Issue) Assign(name string) {
	i.locked(func() { i.update(Object{"assigneeId": "user-" + name}) })
}

// SetDue sets the due date. "" removes it.
func (i *Issue) SetDue(date string) {
	input := Object{"dueDate": date}
	if date == "" {
		input["dueDate"] = nil
	}
	i.locked(func() { i.update(input) })
}

// Move sets the status.
func (i *Issue) Move(status string) {
	i.locked(func() { i.update(Object{"stateId": fmt.Sprint(i.o["team"].(Object)["key"], "/", status)}) })
}

// Comment adds a comment.
func (i *Issue) Comment(text string) { i.locked(func() { i.s.comment(i.o, uuid.NewString(), text) }) }

// Break fails each request for a field of the issue, such as comments. "" ends that.
func (i *Issue) Break(field string) { i.locked(func() { i.o["broken"] = field }) }

// Trash deletes the issue. As in Linear, that does not change its updatedAt.
func (i *Issue) Trash() {
	i.locked(func() {
		maps.Copy(i.o, Object{"trashed": true, "archivedAt": i.s.now()})
		i.s.notify("Issue", "remove", issueData(i.o), nil)
	})
}

// Restore takes the issue out of the trash, some seconds later.
func (i *Issue) Restore() {
	i.locked(func() {
		i.s.clock = i.s.now().Add(5 * time.Second)
		maps.Copy(i.o, Object{"trashed": nil, "archivedAt": nil})
		i.s.notify("Issue", "update", issueData(i.o), Object{"trashed": true})
	})
}

// Relate adds a relation from another issue, which sends no webhook.
func (i *Issue) Relate(kind string, from *Issue) {
	i.locked(func() { add(i.o, "inverseRelations", Object{"id": uuid.NewString(), "type": kind, "issue": from.o}) })
}

// Attach adds or updates the attachment of a pull request.
func (i *Issue) Attach(url, linkKind, status string) {
	i.locked(func() { i.attach(url, linkKind, status, nil) })
}

func (i *Issue) attach(url, linkKind, status string, creator Object) {
	a := find(i.o["attachments"].([]Object), "url", url)
	if a == nil {
		a = Object{"id": uuid.NewString(), "url": url, "title": "Fix it", "issue": i.o, "issueId": i.ID, "createdAt": i.s.now(), "sourceType": "github"}
		maps.Copy(a, Object{"creator": creator, "creatorId": idOf(creator)})
		add(i.o, "attachments", a)
		i.s.attachments = append(i.s.attachments, a)
	}
	maps.Copy(a, Object{"updatedAt": i.s.now(), "metadata": Object{"status": status, "linkKind": linkKind, "userLogin": "octo", "mergedAt": nil}})
	i.s.notify("Attachment", "update", pick(a, "id", "url", "title", "issueId", "createdAt", "updatedAt", "sourceType", "metadata", "creatorId"), nil)
}

// Fields returns what the issue has.
func (i *Issue) Fields() (status, assignee string, labels, comments []string) {
	i.locked(func() {
		status, _ = i.o["state"].(Object)["name"].(string)
		assignee, _ = pick(i.o["assignee"], "displayName")["displayName"].(string)
		for _, l := range i.o["labels"].([]Object) {
			labels = append(labels, fmt.Sprint(l["name"]))
		}
		for _, c := range i.o["comments"].([]Object) {
			comments = append(comments, fmt.Sprint(c["body"]))
		}
	})
	return status, assignee, labels, comments
}
