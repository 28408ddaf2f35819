package gitea

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/provider"
)

// The server accepts several labels with one name, and its search by that name then finds no issue.

// ensureLabel returns the first label that is meant. If there is none, one write of all replicas creates it.
func (c *client) ensureLabel(
	ctx context.Context, repo string, meant func(label) bool, create func(ctx context.Context, existing []label) (label, error),
) (found label, _ error) {
	var labels []label
	lookUp := func(ctx context.Context) (missing bool, err error) {
		labels, err = c.labels(ctx, repo)
		at := slices.IndexFunc(labels, meant)
		if at >= 0 {
			found = labels[at]
		}
		return at < 0 && err == nil, err
	}
	if missing, err := lookUp(ctx); !missing {
		return found, err
	}
	err := c.Pacer.CreateLabel(ctx, func(ctx context.Context) error {
		missing, err := lookUp(ctx)
		if missing {
			found, err = create(ctx, labels)
		}
		return err
	})
	return found, err
}

// checkDuplicates names the labels that a repository has more than once. They don't keep the connection from working.
func (c *client) checkDuplicates(ctx context.Context, repo string) []provider.Step {
	labels, _ := list[label](ctx, c, "/repos/"+repo+"/labels") // other steps report missing access
	counts := make(map[string]int)
	for _, l := range labels {
		counts[l.Name]++
	}
	var names []string
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		if counts[name] > 1 {
			names = append(names, fmt.Sprintf("%s (%d times)", name, counts[name]))
		}
	}
	if len(names) == 0 {
		return nil
	}
	return []provider.Step{{
		// Clients wait for a step of another name to end.
		Name: "permissions", State: provider.Waits, Link: c.Hook.ServerURL() + "/" + repo + "/labels",
		Text: repo + " has duplicate labels: " + strings.Join(names, ", "),
		Do:   "Give their issues one label of each name, and delete the others",
	}}
}
