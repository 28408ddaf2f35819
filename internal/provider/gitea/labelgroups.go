package gitea

import (
	"context"
	"strings"
)

// LabelsByGroup implements provider.LabelGrouper. A group has the exclusive labels of one scope.
func (c *client) LabelsByGroup(ctx context.Context, repo string) (map[string][]string, error) {
	labels, err := c.labels(ctx, repo)
	byScope := make(map[string][]string)
	for _, l := range labels {
		scope := ""
		if at := strings.LastIndex(l.Name, "/"); l.Exclusive && at > 0 {
			scope = l.Name[:at]
		}
		byScope[scope] = append(byScope[scope], l.Name)
	}
	return byScope, err
}
