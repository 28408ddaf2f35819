package lineartest

import (
	"maps"
	"slices"

	"github.com/google/uuid"
)

// This file has changes that update no issue.

// OpenWith creates an issue that is assigned to bob, and creates its labels if they are missing.
func (s *Server) OpenWith(key, title string, labels ...string) *Issue {
	s.mu.Lock()
	defer s.mu.Unlock()
	i := s.draft(find(s.teams, "key", key), uuid.NewString(), title)
	i.o["assignee"] = find(s.users, "id", "user-bob")
	for _, name := range labels {
		if find(s.labels, "name", name) == nil {
			s.labels = append(s.labels, Object{"id": "label-" + name, "name": name, "isGroup": false})
		}
		add(i.o, "labels", find(s.labels, "name", name))
	}
	s.publish(i.o)
	return i
}

// RenameLabel renames a label.
func (s *Server) RenameLabel(from, to string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	find(s.labels, "name", from)["name"] = to
}

// DeleteLabel deletes a label.
func (s *Server) DeleteLabel(name string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	meant := func(l Object) bool { return l["name"] == name }
	s.labels = slices.DeleteFunc(s.labels, meant)
	for _, issue := range s.issues {
		issue["labels"] = slices.DeleteFunc(issue["labels"].([]Object), meant)
	}
}

// RenameUser changes a member's user name.
func (s *Server) RenameUser(from, to string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.Copy(find(s.users, "displayName", from), Object{"displayName": to, "url": s.URL + "/acme/profiles/" + to})
}

// HideIssues takes all issues out of the token's sight, as a move to a private team does.
func (s *Server) HideIssues() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.issues = nil
}

// NameMilestone gives all issues the same milestone, with this name. A second call is a rename.
func (s *Server) NameMilestone(name string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, issue := range s.issues {
		issue["projectMilestone"] = Object{"id": "milestone", "name": name}
	}
}
