package web

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestRun_PairsEachRequestWithItsResponse(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.Subscribe(t)
	s.effect(t, 1, trigger.StateDone, func(e *trigger.Effect) {
		e.Exchanges = []trigger.Exchange{
			{Attempt: 1, BotID: e.BotID, Method: "POST", URL: "http://127.0.0.1:1/redy", Status: 404, Response: "<script>nowhere</script>"},
			{Attempt: 1, BotID: e.BotID, Method: "POST", URL: "http://127.0.0.1:1/ready", Status: 200, Response: "welcome", Accepted: true},
		}
	})
	const page = "/w/acme/runs/1%2Fgreet"
	assert.Regexp(t, `(?s)200 OK.*/ready.*welcome.*404 Not Found.*/redy.*&lt;script&gt;nowhere`, s.as(t, trigger.RoleEditor).get(t, page).Body)
	viewed := s.as(t, trigger.RoleViewer).get(t, page).Body
	assert.Contains(t, viewed, "Only those who may edit the bot")
	assert.NotRegexp(t, "welcome|nowhere|Edit the bot", viewed)
}

func TestRecordInTheForm(t *testing.T) {
	t.Parallel()
	v := setup(t).as(t, trigger.RoleEditor)
	for name, checkbox := range map[string]string{"off": "", "on": "on"} {
		v.post(t, "/w/acme/bots/new", "kind", "http", "name", name, "url", "http://127.0.0.1:1/", "record", checkbox)
		v.submit(t, v.get(t, "/w/acme/bots/"+name+"/edit"), "rate", "rate", "5/s")
	}
	assert.Regexp(t, "(?s)At most 5/s.*Not recorded", v.get(t, "/w/acme/bots/off").Body)
	assert.NotContains(t, v.get(t, "/w/acme/bots/on").Body, "Not recorded")
}

func TestAColumnsTriggerCanGoBackToItsFirstVersion(t *testing.T) {
	t.Parallel()
	s := setup(t)
	v := s.as(t, trigger.RoleEditor)
	viewer := s.as(t, trigger.RoleViewer)
	assert.Contains(t, v.get(t, "/w/acme/boards/issues").Body, `/w/acme/triggers/new?board=issues&amp;column=done"`)
	assert.NotContains(t, viewer.get(t, "/w/acme/boards/issues").Body, "Add a trigger")
	require.True(t, v.edit(t, "new?board=issues&column=done").set("name", "ship", "bot", servertest.BotID).save())
	const page = "/w/acme/triggers/ship"
	first := v.edit(t, "ship").yaml()
	assert.Contains(t, first, "done")

	require.True(t, v.edit(t, "ship").set("title", "Second").save())
	assert.Contains(t, v.get(t, page).Body, page+"?version=1")
	assert.NotContains(t, viewer.get(t, page).Body, "Earlier versions")
	assert.Equal(t, http.StatusForbidden, viewer.get(t, page+"?version=1").Status)
	assert.Equal(t, http.StatusNotFound, v.get(t, page+"?version=9").Status)

	loaded := v.edit(t, "ship?version=1")
	assert.NotEqual(t, first, v.edit(t, "ship").yaml(), "loading saves nothing")
	require.True(t, loaded.save())
	assert.Equal(t, first, v.edit(t, "ship").yaml())
}

func TestAPausedLaunchLeadsToResume(t *testing.T) {
	t.Parallel()
	const bot = "/w/acme/bots/" + servertest.BotID
	for _, c := range []struct {
		pause        trigger.Pause
		page, button string
	}{
		{trigger.Pause{BotID: servertest.BotID, Until: time.Now().Add(time.Hour)}, bot, ">Resume and retry now</button>"},
		{trigger.Pause{BotID: servertest.BotID, By: "token:mona"}, bot, ">Resume</button>"},
		{trigger.Pause{By: "token:mona"}, "/w/acme/overview", ">Resume</button>"},
	} {
		s := setup(t)
		s.Subscribe(t)
		s.effect(t, 1, trigger.StatePending, func(e *trigger.Effect) { e.Errors = nil })
		c.pause.TenantID = "acme"
		c.pause.Revision = 1
		c.pause.At = s.Mem.Now()
		require.NoError(t, s.Mem.Pauses().Save(t.Context(), &c.pause))
		v := s.as(t, trigger.RoleEditor)
		assert.Regexp(t, `Waiting: .*href="`+c.page+`"`, v.get(t, "/w/acme/runs/1%2Fgreet").Body)
		assert.Contains(t, v.get(t, c.page).Body, c.button)
	}
}
