package lineartest

import (
	"fmt"
	"slices"

	"github.com/google/uuid"
)

// AddMember adds a member with the id user-NAME. Like AddLabel and AddStatus, it must precede all requests.
func (s *Server) AddMember(name string) {
	s.users = append(s.users, Object{"id": "user-" + name, "name": "Ms " + name, "displayName": name, "email": name + "@example.com", "url": s.URL + "/acme/profiles/" + name})
}

// AddLabel adds a label with the id label-NAME.
func (s *Server) AddLabel(name string) {
	s.labels = append(s.labels, Object{"id": "label-" + name, "name": name, "isGroup": false})
}

// AddStatus gives each team a status with the id KEY/NAME.
func (s *Server) AddStatus(name, kind string) {
	for _, team := range s.teams {
		add(team, "states", Object{"id": fmt.Sprint(team["key"], "/", name), "name": name, "type": kind, "position": len(team["states"].([]Object))})
	}
}

// as makes a change in a member's name. Changes are those of the first user.
func (s *Server) as(member string, change func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	users := s.users
	s.users = slices.Concat([]Object{find(users, "displayName", member)}, users)
	change()
	s.users = users
}

// OpenAs is Open by another member.
func (s *Server) OpenAs(member, key, title string) (i *Issue) {
	s.as(member, func() {
		i = s.draft(find(s.teams, "key", key), uuid.NewString(), title)
		s.publish(i.o)
	})
	return i
}

// UpdateAs applies the input of an issueUpdate in a member's name.
func (i *Issue) UpdateAs(member string, input Object) { i.s.as(member, func() { i.update(input) }) }

// CommentAs is Comment by another member.
func (i *Issue) CommentAs(member, text string) {
	i.s.as(member, func() { i.s.comment(i.o, uuid.NewString(), text) })
}

// AttachAs links an open pull request that closes the issue, by a member who has connected their GitHub account.
func (i *Issue) AttachAs(member, url string) {
	i.s.as(member, func() { i.attach(url, "closes", "open", i.s.users[0]) })
}
