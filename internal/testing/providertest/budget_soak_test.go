//go:build soak

package providertest

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/triggerd/triggerd/internal/testing/giteatest"
)

func TestSoakBudget(t *testing.T) {
	busy := repoSize{issues: 5000, pulls: 1000, events: 300}
	others := slices.Repeat([]repoSize{{issues: 50, pulls: 10, events: 6}}, 19)
	for name, c := range map[string]struct {
		sizes []repoSize
		limit int
	}{
		"one":    {[]repoSize{busy}, 1250},
		"twenty": {slices.Concat([]repoSize{busy}, others), 2499},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				o := newOrganization(t, c.sizes...)
				assert.NotEmpty(t, o.labelWaits, "labels during the import")
				o.run("first hour", time.Hour)
				requests, points := o.run("steady hour", time.Hour)
				assert.LessOrEqual(t, requests, c.limit)
				assert.LessOrEqual(t, points, c.limit)
			})
		})
	}
}

// The bound needs a Gitea that finishes a comment within a second. So the test is in the soak's part policies, which
// runs beside no other part.
func TestSoakCommentCostOnGitea(t *testing.T) {
	repo := giteatest.StartGitea(t).Repo(t)
	c := newCommentCost(t, repo)
	w := newWorld(t, c.subject, false)
	w.replica.Stop()
	w.api.Next = c.counting(w.api.Next)
	w.start(4 * time.Second)
	c.measure(w)
}
