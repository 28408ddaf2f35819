package lineartest

import (
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/text/duration"
)

// Hourly is how many requests Linear allows a user. The limit is a leaky bucket, which refills evenly.
const Hourly = 2500

// limit is the state of that bucket. It goes by the process's clock, which testing/synctest speeds up.
type limit struct {
	// fullAt is when all requests are available again.
	fullAt             time.Time
	accepted, rejected int
}

// take counts a request, and reports the rest of the limit in the header of its response.
func (l *limit) take(header http.Header) *Failure {
	const refill = time.Hour / Hourly
	now := time.Now()
	l.fullAt = duration.Later(l.fullAt, now)
	left := int((time.Hour - l.fullAt.Sub(now)) / refill)
	header.Set("X-RateLimit-Requests-Limit", strconv.Itoa(Hourly))
	header.Set("X-RateLimit-Requests-Remaining", strconv.Itoa(max(0, left-1)))
	if left == 0 {
		l.rejected++
		return &Failure{http.StatusBadRequest, "RATELIMITED", "ratelimited", "Rate limit exceeded"}
	}
	l.accepted++
	l.fullAt = l.fullAt.Add(refill)
	return nil
}

// UseUp takes all requests that are left, as another tool of the user can.
func (s *Server) UseUp() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.limit.fullAt = time.Now().Add(time.Hour)
}

// Requests returns how many requests the rate limit has accepted and rejected.
func (s *Server) Requests() (accepted, rejected int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.limit.accepted, s.limit.rejected
}

// hasLabel reports whether a team or the workspace has a label with the name.
func (s *Server) hasLabel(teamID, name any) bool {
	return slices.ContainsFunc(s.labels, func(l Object) bool {
		owner := idOf(l["team"])
		return strings.EqualFold(fmt.Sprint(l["name"]), fmt.Sprint(name)) && (owner == nil || owner == teamID)
	})
}
