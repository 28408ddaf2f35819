package web

import (
	"net/http"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	chat "github.com/triggerd/triggerd/internal/rule/message"
)

func TestMessagesLeaveOutThePrefixOfMembersTriggers(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newHexSite(t)
		s.change("$one", `"create":{"board":"$site","column":"$todo","title":"Door"}`)
		s.post(s.editor, "/bots", `{"name":"ops","kind":"slack","url":"https://slack.example/ops"}`)
		const digest = `"on":{"schedule":"0 9 1 6 *","board":"$site"},"digest":true`
		s.post(s.member, "/subscriptions", `{"name":"m-weekly",`+digest+`,"bot":"chat"}`)
		s.post(s.editor, "/subscriptions", `{"name":"m-and-a",`+digest+`,"bot":"ops"}`)
		s.post(s.editor, "/subscriptions/m-weekly/run", `{}`)
		s.post(s.editor, "/subscriptions/m-and-a/run", `{}`)

		theirs := s.take("chat")
		require.Len(t, theirs, 1)
		assert.Regexp(t, `^\*On the cron schedule .*, send the Slack channel “chat” a digest of the cards on Website\*: 1 card\n`, chat.Slack(&theirs[0]))
		assert.Regexp(t, `^On the cron schedule .* on Website: 1 card\n`, chat.Plain(&theirs[0]))
		assert.Equal(t, "m-weekly", theirs[0].Subscription.Name)
		operators := s.take("ops")
		require.Len(t, operators, 1)
		assert.Regexp(t, `^\*m-and-a\*: 1 card\n`, chat.Slack(&operators[0]))
	})
}

func TestOnlyMembersReadTheirNamesWithoutThePrefix(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newHexSite(t)
		s.post(s.editor, "/bots", `{"name":"m-pesa","url":"https://app.example/pay","for_members":true}`)
		s.post(s.member, "/bots", `{"name":"m-zapier","url":"https://customer.example"}`)
		s.post(s.member, "/subscriptions", `{"name":"m-tell","on":{"board":"$site","kinds":["card.created"]},"bot":"m-zapier"}`)
		s.change("$one", `"create":{"board":"$site","column":"$todo","title":"m-zapier is down"}`)

		customer := s.signedIn(s.member)
		runs := customer.get(t, "/w/acme/runs?bot=m-zapier&trigger=m-tell").Body
		assert.Contains(t, runs, `<option value="m-tell" selected>When a card on Website is created, call the webhook zapier</option>`)
		assert.Contains(t, customer.get(t, "/w/acme/bots/m-pesa").Body, "<bdi>M pesa</bdi>", "the operator's bot keeps its prefix")
		assert.Contains(t, runs, ">m-zapier is down</bdi>", "a card's title stays")
		assert.Contains(t, s.signedIn(s.editor).get(t, "/w/acme/runs").Body, "<td>m-zapier</td>")

		paused := customer.post(t, "/w/acme/bots/m-zapier/pause")
		require.Equal(t, http.StatusOK, paused.Status)
		assert.Contains(t, paused.Body, ">The webhook “zapier” is paused. Its requests wait.")
	})
}

func TestATextNamesAMembersTriggerWithoutThePrefix(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newHexSite(t)
		s.post(s.member, "/subscriptions", `{"name":"m-finish","on":{"board":"$site","kinds":["card.created"]},"do":{"move":"$done"}}`)
		s.post(s.member, "/subscriptions", `{"name":"m-tell","on":{"board":"$site","to":"$done"},"bot":"chat","args":{"text":"${actor.display_name} did it"}}`)
		s.change("$one", `"create":{"board":"$site","column":"$todo","title":"Door"}`)
		assert.Equal(t, []string{"When a card on Website is created, move the card to Done did it"}, s.slack())
	})
}
