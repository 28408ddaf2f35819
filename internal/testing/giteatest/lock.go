package giteatest

import (
	"net/http"
	"testing"
)

// SetLock locks or unlocks the conversation. Only an admin of the repository may do so.
func (i *Issue) SetLock(tb testing.TB, by string, locked bool) {
	tb.Helper()
	method := http.MethodDelete
	if locked {
		method = http.MethodPut
	}
	i.Do(tb, by, method, "/lock", Object{}, nil)
}

// Locked reports whether the conversation is locked.
func (i *Issue) Locked(tb testing.TB) bool {
	tb.Helper()
	var now issue
	i.Do(tb, Owner, http.MethodGet, "", nil, &now)
	return now.Locked
}

// LockReason returns the reason of the latest lock, which only the timeline has.
func (i *Issue) LockReason(tb testing.TB) (reason string) {
	tb.Helper()
	var timeline []entry
	i.Do(tb, Owner, http.MethodGet, "/timeline", nil, &timeline)
	for _, e := range timeline {
		if e.Type == "lock" {
			reason = e.Body
		}
	}
	return reason
}

// lockRoutes adds the API of Gitea 1.24, which sends no webhooks.
func (s *standIn) lockRoutes() {
	s.route("PUT", "issues/{index}/lock", "issue", nil, s.changeLock)
	s.route("DELETE", "issues/{index}/lock", "issue", nil, s.changeLock)
}

func (s *standIn) changeLock(c *call) any {
	locks := c.Method == http.MethodPut
	switch {
	case !c.repo.isAdmin(c.by.Login):
		return failure(http.StatusForbidden)
	case c.issue.Locked == locks:
	case locks:
		s.record(c, &entry{Type: "lock", Body: c.in.LockReason})
	default:
		s.record(c, &entry{Type: "unlock"})
	}
	c.issue.Locked = locks
	return nil
}
