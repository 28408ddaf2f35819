package web

import (
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestAMemberIsToldThatADeletionDiscardsFailures(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newHexSite(t)
		customer := s.signedIn(s.member)
		s.post(s.member, "/bots", `{"name":"m-hook","url":"https://customer.example"}`)
		s.post(s.member, "/subscriptions", `{"name":"m-tell","on":{"board":"$site","kinds":["card.created"]},"bot":"m-hook"}`)
		rule, err := s.Mem.Subscriptions().Get(t.Context(), "acme", "m-tell")
		require.NoError(t, err)
		id := s.effect(t, 900, trigger.StateFailed, func(e *trigger.Effect) {
			e.SubscriptionID = rule.ID
			e.BotID = rule.BotID
			e.Members = trigger.MemberOwn
		})

		const note = "This change discards 1 failed request, which ends that problem."
		assert.Contains(t, customer.get(t, "/w/acme/triggers/m-tell/delete").Body, note)
		assert.Contains(t, customer.get(t, "/w/acme/bots/m-hook").Body, "The failed requests of its deleted triggers are discarded.")
		assert.Contains(t, customer.post(t, "/w/acme/triggers/m-tell/delete").Body, note)
		assert.Equal(t, trigger.StateDiscarded, s.state(t, id))
	})
}
