package web

import (
	"net/http"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	askedAgain    = "Enter the secret again"
	secretMissing = "the secret that you typed is missing"
)

func TestForms_AConflictDropsNoSecret(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const path = "/w/acme/bots/m-crm/edit"
		s := newHexSite(t)
		v := s.signedIn(s.member)
		s.post(s.member, "/bots", `{"name":"m-crm","url":"https://customer.example","secret":"the-old-secret-4711","headers":{"X-Key":"${secret}"}}`)
		page := v.get(t, path)
		require.NotContains(t, page.Body, askedAgain)
		v.submit(t, page, "kind", "name", "Theirs")
		page = v.submit(t, page, "kind", "name", "Mine", "secret", "the-new-secret-4711")
		page.shows(t, "Name Theirs Theirs Yours Mine", askedAgain)
		require.NotContains(t, page.Body, "the-new-secret")
		for range 2 {
			page = v.submit(t, page, "kind")
			require.Equal(t, http.StatusUnprocessableEntity, page.Status)
			page.shows(t, secretMissing, askedAgain)
		}
		v.submit(t, page, "kind", "secret", "the-new-secret-4711").shows(t, "“Mine” was saved.")
	})
}

func TestForms_ARejectedFormAsksForItsSecret(t *testing.T) {
	t.Parallel()
	s := setup(t)
	v := s.as(t, trigger.RoleEditor)
	const address = "http://127.0.0.1:1/"
	page := v.submit(t, v.get(t, "/w/acme/bots/new?kind=http"), "kind", "name", "crm", "url", "nowhere", "secret", "the-typed-secret-4711")
	page.shows(t, askedAgain)
	v.submit(t, page, "kind", "url", address).shows(t, secretMissing)
	v.submit(t, page, "kind", "url", address, withoutSecretField, "on").shows(t, "whsec_")
	v.submit(t, page, "kind", "name", "local", "kind", "pull").shows(t, "local was created")

	page = v.submit(t, v.get(t, "/w/acme/bots/new?recipe=slack"), "kind", "name", "crm", "secret", address+"services/T/B/abcdefgh")
	page.shows(t, askedAgain)
	v.submit(t, page, "kind", "name", "news").shows(t, secretMissing)

	page = v.submit(t, v.get(t, "/w/acme/trackers/forgejo"), "follow", "follow", address+"a/b", "board", "!", "token", "t0ken")
	page.shows(t, askedAgain)
	v.submit(t, page, "follow", "board", "hello").shows(t, secretMissing)

	v.post(t, "/w/acme/new-slack", "name", "!", "token", "xapp-1-made-up", "server", address).shows(t, askedAgain)
	v.post(t, "/w/acme/new-slack", "name", "chat", "token", "xapp-1-made-up", "server", address)
	page = v.submit(t, v.get(t, "/w/acme/connect/chat/options"), "etag", "event.when", "((", "token", "xapp-2-made-up")
	page.shows(t, askedAgain)
	page = v.submit(t, page, "etag", "event.when", "")
	page.shows(t, secretMissing)
	v.submit(t, page, "etag", "token", "xapp-2-made-up").shows(t, "Saved the options.")
}
