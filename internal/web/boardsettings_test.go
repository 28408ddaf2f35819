package web

import (
	"net/http"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestEditor_OffersTheBoardsZoneFirst(t *testing.T) {
	t.Parallel()
	s := newProductSite(t, 0)
	s.website.TimeZone = "Asia/Tokyo"
	s.declare(t, &s.website)
	v := s.as(t, trigger.RoleEditor)
	draft := func() *editorPage {
		e := v.edit(t, "new")
		e.preview("here", "America/Lima")
		return e.set("on.board", siteBoard, "event", eventSweep, "bot", "-comment", "do.comment", "Hello")
	}
	e := draft()
	assert.Equal(t, "Asia/Tokyo", e.shown().Get("on.zone"))
	require.True(t, e.set("name", "board").save(), textOf(e.form))
	assert.Equal(t, "Asia/Tokyo", s.savedTrigger(t, "board").On.Zone)

	e = draft().set("on.zone", "UTC", "name", "own")
	require.True(t, e.save(), textOf(e.form))
	assert.Empty(t, s.savedTrigger(t, "own").On.Zone)
	assert.Equal(t, "UTC", v.edit(t, "own").shown().Get("on.zone"))
	e = v.edit(t, "new?copy=own")
	require.True(t, e.set("name", "copy").save(), textOf(e.form))
	assert.Empty(t, s.savedTrigger(t, "copy").On.Zone, "a copy stays in UTC")
}

func TestPagesTakeAnApplicationsIDs(t *testing.T) {
	t.Parallel()
	s := newProductSite(t, 0)
	s.declare(t, &tracker.BoardChange{Board: "_Road_Map", Title: "Roadmap", Columns: []tracker.Column{{ID: "To_do", Name: "Soon"}, {ID: "to_do", Name: "Later"}}})
	s.do(t, s.token, http.MethodPost, "/card-changes", `{"key":"k","version":1,"create":{"board":"_Road_Map","column":"To_do","title":"Door"}}`, nil)
	s.customer.get(t, "/w/acme/boards/_Road_Map").shows(t, "Roadmap", "Soon", "Later", "Door")
	s.customer.get(t, "/w/acme/cards/_Road_Map-1").shows(t, "Door")

	e := s.as(t, trigger.RoleEditor).edit(t, "new").set("on.board", "_Road_Map", "if.columns", "To_do", "bot", "-comment", "do.comment", "Hello", "name", "greet")
	require.True(t, e.save(), textOf(e.form))
	assert.Equal(t, []string{"To_do"}, s.savedTrigger(t, "greet").If.Columns)
}

func TestPagesShowWhatTheApplicationRefused(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newHexSite(t)
		s.post(s.member, "/subscriptions", `{"name":"freeze","on":{"board":"$site","to":"$todo"},"do":{"move":"$ice"}}`)
		s.change("k", `"create":{"board":"$site","column":"$todo","title":"Door"}`)
		s.change("k", `"refusal":true,"move":"$todo"`)
		v := s.as(t, trigger.RoleMember)
		v.get(t, "/w/acme/cards/key:k").shows(t, "refused the move: moved it from Icebox to To do")
		for _, page := range []string{"/w/acme/runs", "/w/acme/triggers/freeze"} {
			v.get(t, page).shows(t, "but the application refused the move")
		}
	})
}
