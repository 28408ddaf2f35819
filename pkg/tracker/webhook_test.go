package tracker

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestW15_ALookUpGivesThePayloadOnlyToItsSendersChanges(t *testing.T) {
	mona, checks := Actor{Kind: ActorHuman, ID: "mona"}, Actor{Kind: ActorSystem, ID: "links"}
	for name, c := range map[string]struct {
		webhook Webhook
		actor   Actor
		want    bool
	}{
		"the webhook's own change":      {Webhook{Sender: "eve"}, mona, true},
		"the sender's change":           {Webhook{Sender: "mona", LookUp: true}, mona, true},
		"another person's change":       {Webhook{Sender: "eve", LookUp: true}, mona, false},
		"checks after a check":          {Webhook{LookUp: true}, checks, true},
		"checks after a review":         {Webhook{Sender: "eve", LookUp: true}, checks, false},
		"a review that a check reveals": {Webhook{LookUp: true}, mona, false},
	} {
		e := BoardEvent{Actor: c.actor}
		e.TakeWebhook(WithWebhook(t.Context(), &c.webhook), &Card{})
		require.Equal(t, c.want, e.Webhook != nil, name)
	}
}
