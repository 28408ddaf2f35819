package launch

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestSlackDigest(t *testing.T) {
	t.Parallel()
	body := &trigger.LaunchBody{Subscription: trigger.LaunchSubscription{Name: "due-soon"}, LaunchDigest: &trigger.LaunchDigest{
		Total: 5,
		Cards: []trigger.DigestCard{{Name: "work-1", Title: "Ask <!channel>", URL: "https://board.example/work-1", Due: "2027-03-31"}, {Name: "work-2"}},
	}}
	const list = "\n• <https://board.example/work-1|work-1 Ask &lt;!channel&gt;> (due 2027-03-31)\n• work-2\nand 3 more"
	require.Equal(t, "*due-soon*: 5 cards"+list, sendSlack(t, body))
	body.Args = map[string]string{"text": "Due this week:"}
	require.Equal(t, "Due this week:"+list, sendSlack(t, body))
}
