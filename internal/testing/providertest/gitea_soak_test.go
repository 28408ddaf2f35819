//go:build soak

package providertest

import (
	"testing"
	"time"

	"github.com/triggerd/triggerd/internal/testing/giteatest"
)

func TestSoakGiteaCardsAgree(t *testing.T) {
	server := giteatest.StartGitea(t)
	run := func(name string, test func(*testing.T, backlog)) {
		t.Run(name, func(t *testing.T) {
			b := backlogOn(t, server)
			b.settle = func() { time.Sleep(12 * time.Second) } // on Gitea's clock, until polls no longer list the issues
			test(t, b)
		})
	}
	t.Run("an archive", func(t *testing.T) { sparesArchive(t, server) })
	t.Run("a renamed repository", func(t *testing.T) { writesAfterRename(t, server) })
	run("deleted issues and blockers", removesGoneIssues)
	run("a write to a deleted issue", writeRemovesCard)
	run("milestones", completesPlanning)
	run("lost access", keepsCards)
	run("labels and people", repairsCards) // last, because it renames an account
}
