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
		assert.Contains(t, customer.get(t, run).Body, "sending is paused. Mona Lisa paused it.")
	})
}
