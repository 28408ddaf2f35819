package githubtest

import (
	"fmt"
	"math"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// These are limits that GitHub documents, for each user and each installation of an App.
const (
	hourly         = 5000 // requests to the REST API, and points for GraphQL
	restMinute     = 900  // points: 1 for reading, 5 for writing
	graphQLMinute  = 2000 // points: 1 for a query, 5 for a mutation
	contentMinute  = 80   // new issues, comments, labels and so on
	contentHour    = 500
	patience       = 300 * time.Millisecond
	secondaryAbout = "https://docs.github.com/rest/using-the-rest-api/rate-limits-for-the-rest-api#about-secondary-rate-limits"
)

// faults are what goes wrong, and the limits.
type faults struct {
	one                 sync.Mutex // held while intercept runs
	intercept           func(Request) *Answer
	lose                []string
	mustLose            bool
	lost                int
	down                bool
	usedUp              time.Time // the hourly limit is used up until then
	slow                time.Time // a secondary limit counts until then
	counts              map[string]int
	refused             int
	points, queryPoints int
	quotas              map[*account]*quota
}

// quota is what an account has used of its limits.
type quota struct {
	hour map[string]*hour // by resource: core, graphql
	// recent are the requests of the last minute.
	recent []spent
	// created has the times of the last hour's new content.
	created []time.Time
	// The client was told at a time, by the real clock, to wait until another, by GitHub's clock.
	// It is for one resource, or for all if that is "".
	toldAt, until time.Time
	resource      string
}

type hour struct {
	used  int
	reset time.Time
}

type spent struct {
	at       time.Time
	resource string
	points   int
	content  bool
}

func (f *faults) start() { f.counts, f.quotas = map[string]int{}, map[*account]*quota{} }

// Intercept lets f answer requests instead of GitHub, one at a time. If it returns nil, GitHub
// answers. The request is as GitHub wants it, but the token may not be valid.
func (gh *GitHub) Intercept(f func(r Request) *Answer) {
	gh.mu.Lock()
	defer gh.mu.Unlock()
	gh.intercept = f
}

// LoseAnswer breaks the connection of the next such request after it was carried out. The
// operation is that of the REST API, such as issues/update, or the name of a mutation. The test fails if no
// answer is lost by its end.
func (gh *GitHub) LoseAnswer(operation string) {
	gh.MayLoseAnswer(operation)
	gh.mu.Lock()
	defer gh.mu.Unlock()
	gh.mustLose = true
}

// MayLoseAnswer is LoseAnswer for a random history, in which no such request may follow.
func (gh *GitHub) MayLoseAnswer(operation string) {
	gh.mu.Lock()
	defer gh.mu.Unlock()
	gh.lose = append(gh.lose, operation)
}

// Down begins or ends an outage: every request is answered with 503.
func (gh *GitHub) Down(down bool) {
	gh.mu.Lock()
	defer gh.mu.Unlock()
	gh.down = down
}

// UseUp uses up the hourly limit of all tokens, for a time.
func (gh *GitHub) UseUp(d time.Duration) {
	gh.mu.Lock()
	defer gh.mu.Unlock()
	gh.usedUp = gh.now().Add(d.Truncate(time.Second) + time.Second)
}

// SlowDown lets the secondary limit count for a time: requests are refused with Retry-After.
func (gh *GitHub) SlowDown(d time.Duration) {
	gh.mu.Lock()
	defer gh.mu.Unlock()
	gh.slow = gh.clock().Add(d)
}

// Count returns how many requests of an operation came, or of all if it is "". Queries and
// mutations of the GraphQL API count as "graphql".
func (gh *GitHub) Count(operation string) int {
	gh.mu.Lock()
	defer gh.mu.Unlock()
	return gh.counts[operation]
}

// Points returns how much of the hourly limits all requests have used, of REST and GraphQL together.
func (gh *GitHub) Points() int {
	gh.mu.Lock()
	defer gh.mu.Unlock()
	return gh.points
}

// Used returns how much of the hourly limit of REST, and of that of GraphQL, all requests have used.
func (gh *GitHub) Used() (requests, points int) {
	gh.mu.Lock()
	defer gh.mu.Unlock()
	return gh.points - gh.queryPoints, gh.queryPoints
}

// Refused returns how many requests were refused because of a limit. A client that waits as it is
// told makes one for each limit.
func (gh *GitHub) Refused() int {
	gh.mu.Lock()
	defer gh.mu.Unlock()
	return gh.refused
}

// resource returns the limit to which a request counts.
func (c *call) resource() string {
	if c.Operation == "graphql" {
		return "graphql"
	}
	return "core"
}

// count counts a request. The test fails if the client was told to wait.
func (c *call) count() {
	gh := c.gh
	gh.counts[""]++
	gh.counts[c.Operation]++
	if c.by == nil || c.by.account == nil {
		return
	}
	q := gh.quotas[c.by.account]
	if q != nil && gh.clock().Before(q.until) && (q.resource == "" || q.resource == c.resource()) && time.Since(q.toldAt) > patience {
		gh.t.Errorf("githubtest: %s came %v after the client was told to wait until %v",
			c.Operation, time.Since(q.toldAt).Round(time.Millisecond), q.until.Format(time.TimeOnly))
	}
}

// refusal returns the answer to a request that GitHub does not take now, or nil.
func (c *call) refusal() *Answer {
	gh, now := c.gh, c.gh.clock()
	if gh.down {
		return &Answer{Status: http.StatusServiceUnavailable, Body: "<html>Unicorn!</html>"}
	}
	if c.by == nil || c.by.account == nil || c.Operation == "rate-limit/get" {
		return nil
	}
	q := gh.quotas[c.by.account]
	if q == nil {
		q = &quota{hour: map[string]*hour{}}
		gh.quotas[c.by.account] = q
	}
	resource := c.resource()
	h := q.hour[resource]
	if h == nil || !now.Before(h.reset) {
		h = &hour{reset: gh.now().Add(time.Hour)}
		q.hour[resource] = h
	}
	used, reset := h.used, h.reset
	if now.Before(gh.usedUp) {
		used, reset = hourly, gh.usedUp
	}
	cost, points, content := c.price()
	if used+cost > hourly {
		c.limits(resource, hourly, reset)
		q.toldAt, q.until, q.resource = time.Now(), reset, resource
		gh.refused++
		const message = "API rate limit exceeded"
		if resource == "graphql" {
			return &Answer{Status: http.StatusOK, Body: object{"errors": []object{{"type": "RATE_LIMITED", "message": message}}}}
		}
		a := problem(http.StatusForbidden, message)
		return &a
	}
	if until := q.secondary(now, spent{now, resource, points, content}, gh.slow); now.Before(until) {
		wait := int(math.Ceil(until.Sub(now).Seconds()))
		q.toldAt, q.until, q.resource = time.Now(), until, ""
		gh.refused++
		a := problem(http.StatusTooManyRequests, "You have exceeded a secondary rate limit. Please wait a few minutes before you try again.")
		if resource == "graphql" {
			a.Status = http.StatusForbidden
		}
		a.Body.(object)["documentation_url"], a.Header = secondaryAbout, map[string]string{"Retry-After": strconv.Itoa(wait)}
		return &a
	}
	h.used += cost
	gh.points += cost
	if resource == "graphql" {
		gh.queryPoints += cost
	}
	c.limits(resource, h.used, h.reset)
	return nil
}

// limits tells in the answer's header how much of the hourly limit is used.
func (c *call) limits(resource string, used int, reset time.Time) {
	for name, v := range map[string]any{"Limit": hourly, "Used": used, "Remaining": hourly - used, "Reset": reset.Unix(), "Resource": resource} {
		c.header["X-RateLimit-"+name] = fmt.Sprint(v)
	}
}

// secondary returns until when no request is taken. If the new one is taken, it counts.
func (q *quota) secondary(now time.Time, add spent, slow time.Time) (until time.Time) {
	if now.Before(slow) {
		return slow
	}
	for len(q.recent) > 0 && now.Sub(q.recent[0].at) >= time.Minute {
		q.recent = q.recent[1:]
	}
	points, contents := add.points, 0
	for _, s := range q.recent {
		if s.resource == add.resource {
			points += s.points
		}
		if s.content && add.content {
			contents++
		}
	}
	limit := restMinute
	if add.resource == "graphql" {
		limit = graphQLMinute
	}
	if points > limit || contents >= contentMinute {
		return q.recent[0].at.Add(time.Minute)
	}
	if add.content {
		q.created = slices.DeleteFunc(q.created, func(at time.Time) bool { return now.Sub(at) >= time.Hour })
		if len(q.created) >= contentHour {
			return q.created[0].Add(time.Hour)
		}
		q.created = append(q.created, now)
	}
	q.recent = append(q.recent, add)
	return time.Time{}
}

// price returns what a request costs of the hourly limit and of that for a minute, and whether it
// makes content.
func (c *call) price() (cost, points int, content bool) {
	switch {
	case c.Operation == "graphql":
		return c.graphQLPrice()
	case c.http.Method == http.MethodGet:
		return 1, 1, false
	}
	return 1, 5, strings.Contains(c.Operation, "/create") || c.Operation == "issues/add-labels"
}
