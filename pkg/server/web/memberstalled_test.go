package web

import (
	"net/http"
	"regexp"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestNeedsAttentionShowsAMembersStalledBots(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newHexSite(t)
		customer := s.signedIn(s.member)
		shown := func() string { return customer.get(t, "/w/acme/attention").Body }
		s.post(s.member, "/bots", `{"name":"m-down","url":"https://customer.example"}`)
		s.post(s.member, "/subscriptions", `{"name":"m-tell","on":{"board":"$site","kinds":["card.created"]},"bot":"m-down"}`)
		assert.Contains(t, shown(), "Nothing needs attention")
		assert.NotContains(t, shown(), "Everything that was due has started", "members aren't told what is late")

		s.change("$one", `"create":{"board":"$site","column":"$todo","title":"Door"}`)
		assert.NotContains(t, shown(), "Nothing needs attention")
		assert.Regexp(t, `(?s)Not responding.*1 launch of down did not start yet.*href="/w/acme/bots/m-down"`, shown())
		assert.NotContains(t, customer.get(t, "/w/acme/attention?bot=chat").Body, "did not start yet")

		require.Equal(t, http.StatusOK, customer.post(t, "/w/acme/bots/m-down/pause").Status)
		assert.Regexp(t, `(?s)Paused.*1 launch of down did not start yet`, shown())
	})
}

func TestARunNamesWhoHasPausedItsBot(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newHexSite(t)
		customer := s.signedIn(s.member)
		s.post(s.member, "/subscriptions", `{"name":"m-tell","on":{"board":"$site","kinds":["card.created"]},"bot":"chat"}`)
		require.Equal(t, http.StatusOK, customer.post(t, "/w/acme/bots/chat/pause").Status)
		time.Sleep(2 * time.Second) // until the worker has read the pause
		s.change("$one", `"create":{"board":"$site","column":"$todo","title":"Door"}`)

		run := regexp.MustCompile(`/w/acme/runs/\d+,m-tell`).FindString(customer.get(t, "/w/acme/runs").Body)
		require.NotEmpty(t, run)
		assert.Contains(t, customer.get(t, run).Body, "the bot is paused. Mona Lisa paused it.")
	})
}
