package web

import (
	"context"
	"net/http"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/browser"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// clickTwice clicks a button, and again while the server is still at an operation of the store.
func (s *site) clickTwice(p *browser.Page, button, operation string) {
	repeated := make(chan struct{})
	onRepeat := sync.OnceFunc(func() { close(repeated) })
	s.Store.On("ReceiptGet", func(context.Context) error {
		onRepeat()
		return nil
	})
	s.Store.On(operation, func(context.Context) error {
		<-repeated
		return nil
	})
	// The protocol's mouse events wait for a navigation, so the page clicks.
	p.Eval(`const button = [...document.querySelectorAll('button')].find(b => b.textContent.trim() === '` + button + `')
		button.click()
		setTimeout(() => button.click(), 100)`)
}

func TestForms_ADoubleClickActsOnce(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.Subscribe(t)
	unclear := s.effect(t, 1, trigger.StateReconcile, nil)
	p := browser.Open(t, s.URL+"/w/acme/bots/new?kind=http", &http.Cookie{Name: "triggerd", Value: s.token(t, trigger.RoleEditor)})
	p.Fill("Name", "deploy")
	p.Eval(`document.querySelector('[name=url]').value = 'http://127.0.0.1:1/deploy'`)
	s.clickTwice(p, "Create bot", "BotSave")
	p.See(".once", "whsec_")

	p.Go(s.URL + "/w/acme/triggers/new?event=commented&bot=" + servertest.BotID)
	s.clickTwice(p, "Save", "SubscriptionSave")
	p.See("#say", "commented-implementer")
	triggers, err := s.Mem.Subscriptions().List(t.Context(), "acme")
	require.NoError(t, err)
	require.Len(t, triggers, 2)

	p.Go(s.URL + "/w/acme/runs/1,greet")
	p.DoubleClick("button", "Send again") // a script sends this form
	p.Gone("button", "Send again")
	require.Equal(t, trigger.StatePending, s.state(t, unclear))
}
