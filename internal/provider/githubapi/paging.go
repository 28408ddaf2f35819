package githubapi

import (
	"net/url"
	"time"
)

// NextSince returns the IssueQuery.Next after a page whose issues were updated from first to last. next is the
// result of Issues.
//
// A server without cursors numbers its pages. An update then moves an issue to the end of the list, and another one to
// a page that was already read. So the list continues by since, unless that would return the same page again.
func NextSince(next string, first, last time.Time) string {
	query, err := url.ParseQuery(next)
	numbered := err == nil && query.Has("page") && !query.Has("after")
	if !numbered {
		return next
	}
	since := before(last)
	previous, _ := time.Parse(time.RFC3339, query.Get("since")) // zero for the whole list
	if !since.After(first) || !since.After(previous) {
		return next
	}
	query.Del("page")
	query.Set("since", since.Format(time.RFC3339))
	return query.Encode()
}
