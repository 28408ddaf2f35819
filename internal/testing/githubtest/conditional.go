package githubtest

import (
	"crypto/sha256"
	"fmt"
	"net/http"
)

// revalidate gives a successful GET an ETag. If the request names that, the status is 304, which does not count
// against the hourly limit.
func (c *call) revalidate(a Answer) Answer {
	if c.http.Method != http.MethodGet || a.Status != http.StatusOK || c.by == nil {
		return a
	}
	c.header["ETag"] = fmt.Sprintf(`W/"%x"`, sha256.Sum256(encode(a.Body)))
	q := c.gh.quotas[c.by.account]
	if q == nil || c.http.Header.Get("If-None-Match") != c.header["ETag"] {
		return a
	}
	h := q.hour[c.resource()]
	h.used--
	c.gh.points--
	c.limits(c.resource(), h.used, h.reset)
	delete(c.header, "Link")
	return Answer{Status: http.StatusNotModified}
}
