package editor

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/manage/config"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestSentenceNamesTheBoardIfThereAreSeveral(t *testing.T) {
	t.Parallel()
	v := testWords()
	v.Boards = append(v.Boards, api.Board{Named: config.Named{Name: "roadmap"}})
	s := trigger.SubscriptionSpec{BotID: "fixer", On: trigger.EventFilter{BoardID: "plan", To: "ready"}}
	require.Equal(t, "When a card on plan enters Ready, launch fixer", v.Rule(&s).Sentence().String())
}
