package launch_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/launch"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestAnEchoRevealsNoHiddenQueryBesideASecret(t *testing.T) {
	t.Parallel()
	bot := trigger.BotSpec{URL: "https://crm.example/rooms?k=opensesame", Headers: map[string]string{"Authorization": "Bearer ${secret}"}}
	said := launch.Excerpt("no room has the code opensesame", &trigger.LaunchRequest{Bot: bot})
	require.Contains(t, said, "no room")
	require.NotContains(t, said, "opensesame")
}
