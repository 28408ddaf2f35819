package web

import (
	"net/url"
	"strings"
)

// filter has what limits a list, by the names in the page's address.
type filter map[string]string

func (c *call) filter(names ...string) filter {
	f, q := make(filter), c.URL.Query()
	for _, name := range names {
		if text := strings.TrimSpace(q.Get(name)); text != "" {
			f[name] = text
		}
	}
	return f
}

// With returns the address of the list with another value in the filter.
func (f filter) With(name, value string) string {
	q := url.Values{}
	for key, v := range f {
		q.Set(key, v)
	}
	if q.Del(name); value != "" {
		q.Set(name, value)
	}
	return "?" + q.Encode()
}

// option is a choice in a menu.
type option struct{ Value, Text string }

// sinces are the times that lists can be limited to.
var sinces = []option{{"", "Any time"}, {"1h", "Last hour"}, {"24h", "Last day"}, {"168h", "Last 7 days"}}
