package waiting

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestAPollHasNotReadWhatItLeftOut(t *testing.T) {
	now := time.Now()
	leftOut := tracker.External{ID: "7", Repo: "octo/web", Number: 1}
	other := tracker.External{ID: "8", Repo: "octo/api", Number: 1}
	for name, follow := range map[string]trigger.HookFollow{
		"a repository on GitHub": {Places: []trigger.HookPlace{{Repository: 1, Since: now.Add(-time.Minute)}}},
		"an issue on GitHub":     {Skipped: []trigger.HookIssue{{Repository: 1, Number: 1}}},
		"an issue elsewhere":     {Unread: []tracker.External{leftOut}},
	} {
		follow.Named = []trigger.HookRepository{{Name: "octo/web", ID: 1}, {Name: "octo/api", ID: 2}}
		follow.SeenAt = now
		follow.AskedAt = now
		poll := latePoll{follow: &follow}
		assert.Zero(t, poll.readAt(&leftOut), name)
		assert.Equal(t, now, poll.readAt(&other), name)
	}
}
