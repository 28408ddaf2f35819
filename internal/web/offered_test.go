package web

import (
	"context"
	"net/http"
	"testing"
	"testing/synctest"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestPagesShowAnUndeliveredAction(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newHexSite(t)
		s.post(s.editor, "/subscriptions", `{"name":"sync","feed":true,"bot":"app"}`)
		s.post(s.editor, "/subscriptions/sync/pause", `{}`)
		s.post(s.member, "/subscriptions", `{"name":"freeze","on":{"board":"$site","to":"$todo"},"do":{"move":"$ice"}}`)
		s.change("k", `"create":{"board":"$site","column":"$todo","title":"Door"}`)
		s.change("k", `"delete":true`)
		v := s.as(t, trigger.RoleMember)
		for _, page := range []string{"/w/acme/runs", "/w/acme/triggers/freeze", "/w/acme/runs/1,freeze"} {
			v.get(t, page).shows(t, "Undelivered", "the card was deleted first")
		}
	})
}

func TestPagesShowAMemberMessageAsText(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const message = "the list is <b>locked</b> [now](https://x.example)"
		s := newHexSite(t)
		s.Launch = func(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
			return trigger.Launched{}, &trigger.LaunchError{Message: "rejected", MemberMessage: message, Status: http.StatusNotFound, Permanent: true, Definite: true}
		}
		s.post(s.editor, "/bots", `{"name":"archive","url":"https://app.example/archive","for_members":true}`)
		s.post(s.member, "/subscriptions", `{"name":"tidy","on":{"board":"$site","to":"$todo"},"bot":"archive"}`)
		s.change("k", `"create":{"board":"$site","column":"$todo","title":"Door"}`)
		v := s.as(t, trigger.RoleMember)
		for _, page := range []string{"/w/acme/runs", "/w/acme/attention", "/w/acme/runs/1,tidy"} {
			v.get(t, page).shows(t, "list is &lt;b&gt;locked&lt;/b&gt; [now](https://x.example)")
		}
	})
}
