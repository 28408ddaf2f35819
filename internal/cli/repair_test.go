package cli

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestAnEditSaysHowManyLaunchesEnd(t *testing.T) {
	t.Parallel()
	for _, verb := range []string{"disable", "delete"} {
		s := newWaitScene(t)
		s.row.Event.Source = trigger.SourceBoard
		s.row.Event.Kind = tracker.KindLabeled
		s.row.Event.At = s.now
		card, err := s.Mem.CardsGet(t.Context(), "acme", []string{s.row.CardID})
		require.NoError(t, err)
		s.row.Event.After = card[0].Snapshot()
		s.start()
		assert.Contains(t, s.page("triggers/ship?forecast=1"), "This change ends 1 queued launch.")
		assert.Contains(t, s.cli.run(t, "triggers", verb, "ship").err, "ends 1 queued launch")
		row, err := s.Mem.EffectGet(t.Context(), "acme", s.row.ID)
		require.NoError(t, err)
		assert.Equal(t, trigger.StateDone, row.State)
	}
}

func TestEachViewOffersTheCorrectedLaunch(t *testing.T) {
	t.Parallel()
	s := newWaitScene(t)
	s.row.State = trigger.StateFailed
	s.row.Reason = trigger.ReasonPermanent
	s.row.Errors = []trigger.AttemptError{{At: s.now, Status: 422, Message: "bot at crm.example returned 422"}}
	s.row.SetTemplate(&s.sub, &s.bot)
	s.sub.Args = map[string]string{"project": "right"}
	s.sub.Disabled = true
	s.start()
	assert.Regexp(t, "(?s)Send corrected: +triggerd launches rerun 1000/ship.*Retry:", s.cli.ok(t, "launches", "show", "1000/ship"))
	assert.Contains(t, s.cli.ok(t, "launches", "ls", "-o", "json"), "corrected")
	assert.Contains(t, s.page("runs/1000,ship"), "Send corrected")

	retried := s.cli.run(t, "launches", "retry", "1000/ship")
	assert.Contains(t, retried.out, "1000/ship is held")
	assert.Contains(t, withoutWraps(retried.err), "the trigger was disabled")
	assert.Contains(t, withoutWraps(retried.err), "without your correction")
	assert.Contains(t, s.pageAt("/workspaces"), "wait for you to release")
}

func TestAPlanNamesThePolicyThatSharesABot(t *testing.T) {
	t.Parallel()
	s := newWaitScene(t)
	s.sub.Policy = "security"
	s.start()
	file := queueFile(t, "{policy: web, bots: [{name: crm, url: 'http://127.0.0.1:1'}], triggers: [{name: web, if: {labels_all: [web]}, bot: crm}]}")
	assert.Contains(t, s.cli.run(t, "plan", file).err, "the policy security uses the bot crm too")
}
