package editplan

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestLostConnection(t *testing.T) {
	t.Parallel()
	const server = "https://git.example.com"
	card := &tracker.Card{BoardID: "team", External: &tracker.External{Provider: "github", Repo: "octo/hello", Number: 1, URL: server + "/octo/hello/issues/1"}}
	assert.False(t, LostConnection(nil, card), "it never had one")
	card.Upstream.Seen = time.Now()
	assert.True(t, LostConnection(nil, card))

	lost := func(board, server, repository string, token trigger.Sealed) bool {
		spec := trigger.HookSpec{Provider: "github", BoardID: board, Server: server, Repositories: []string{repository}}
		return LostConnection([]trigger.Hook{{HookSpec: spec, Token: token}}, card)
	}
	assert.False(t, lost("team", server, "octo/former-name", "token"))
	assert.False(t, lost("team", "", "octo/hello", ""), "webhooks need no server")
	assert.False(t, lost("other", server, "octo/hello", "token"), "the card was moved to another board")
	assert.True(t, lost("other", server, "octo/other", "token"))
	assert.True(t, lost("team", "https://new.example.com", "octo/hello", "token"))
}
