package web

import (
	"net/http"
	"regexp"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

const newDoor = `"create":{"board":"$site","column":"$todo","title":"Door","display_name":"WEB-1"}`

func TestAMemberLearnsOfAnAdministratorsPause(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newHexSite(t)
		customer := s.signedIn(s.member)
		s.post(s.member, "/bots", `{"name":"m-crm","url":"https://customer.example"}`)
		s.post(s.member, "/subscriptions", `{"name":"m-tell","on":{"board":"$site","kinds":["card.created"]},"bot":"m-crm"}`)
		s.post(s.member, "/subscriptions", `{"name":"m-note","on":{"board":"$site","to":"$done"},"do":{"comment":"Hello"}}`)
		s.post(s.editor, "/subscriptions", `{"name":"results","feed":true,"bot":"app"}`)
		s.signedIn(s.editor).post(t, "/w/acme/pause")
		time.Sleep(2 * time.Second) // until the worker has read the pause
		s.change("$one", newDoor)

		problems := between(t, customer.get(t, memberList).Body, `id="problems"`, "<table")
		assert.Contains(t, problems, "The requests wait, because "+byAdministrator)
		assert.NotContains(t, problems, "Discard")
		customer.post(t, "/w/acme/triggers/m-note/run", "card", "WEB-1").shows(t, "its result waits, because "+byAdministrator)
	})
}

func TestARetrySaysThatItWaitsForAPause(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.Subscribe(t)
	for seq := range 3 {
		s.effect(t, int64(seq+1), trigger.StateFailed, nil)
	}
	v := s.as(t, trigger.RoleEditor)
	v.post(t, "/w/acme/bots/implementer/pause")
	v.post(t, "/w/acme/runs/1,greet/replay").shows(t, "It waits, because implementer is paused.")
	const retry = attentionPage + "?replay=chosen"
	digest := between(t, v.get(t, retry).Body, `name="digest" value="`, `"`)
	v.post(t, retry, "digest", digest).shows(t, "2 launches queued. They wait, because implementer is paused.")
}

func TestABulkRetryReadsItsSampleOnlyDuringAPause(t *testing.T) {
	t.Parallel()
	const launches = 5
	reads := func(paused bool) int {
		s := setup(t)
		s.Subscribe(t)
		for seq := range launches {
			s.effect(t, int64(seq+1), trigger.StateFailed, nil)
		}
		v := s.as(t, trigger.RoleEditor)
		if paused {
			v.post(t, "/w/acme/bots/implementer/pause")
		}
		const retry = attentionPage + "?replay=chosen"
		digest := between(t, v.get(t, retry).Body, `name="digest" value="`, `"`)
		return s.callsOf(func() { v.post(t, retry, "digest", digest).shows(t, "5 launches queued.") }, "EffectGet")
	}
	assert.GreaterOrEqual(t, reads(true)-reads(false), launches)
}

func TestATriggerThatIsCreatedAgainSaysThatItIsDisabled(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.Subscribe(t)
	v := s.as(t, trigger.RoleEditor)
	v.post(t, "/w/acme/triggers/greet/disable")
	e := v.edit(t, "greet")
	v.post(t, "/w/acme/triggers/greet/delete")
	require.False(t, e.save())
	got := e.send("")
	got.shows(t, "It is disabled, so it does not fire.")
	require.NotContains(t, got.Body, "from now on")
}

func TestAMembersFormsHaveTheMembersWords(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newHexSite(t)
		customer := s.signedIn(s.member)
		s.post(s.member, "/subscriptions", `{"name":"m-note","on":{"board":"$site","to":"$done"},"do":{"comment":"Hello"}}`)
		for _, c := range []struct{ change, want string }{{"disable", "off"}, {"enable", "on"}} {
			e := customer.edit(t, "m-note").set("do.comment", c.change)
			s.post(s.member, "/subscriptions/m-note/"+c.change, `{}`)
			e.send("").shows(t, "Changes made in the meantime were kept (switched "+c.want+").")
		}

		s.post(s.member, "/bots", `{"name":"m-crm","url":"https://customer.example"}`)
		page := customer.get(t, "/w/acme/bots/m-crm/edit")
		customer.post(t, "/w/acme/bots/m-crm/delete", "confirmed", "1")
		got := customer.submit(t, page, "kind")
		require.Equal(t, http.StatusNotFound, got.Status)
		got.shows(t, "Address https://customer.example")
		assert.NotRegexp(t, `Http method|Kind|Record|Safe`, between(t, got.Body, `id="unsaved"`, "</section>"))
	})
}

func TestAMembersUndoDoesWhatItsPageShows(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const at = "/w/acme/triggers/m-close/undo"
		s := newHexSite(t)
		customer := s.signedIn(s.member)
		s.post(s.member, "/subscriptions", `{"name":"m-close","on":{"board":"$site","kinds":["card.created"]},"do":{"move":"$done"}}`)
		create := func(key string) {
			time.Sleep(time.Second)
			s.change(key, newDoor)
			time.Sleep(time.Second)
		}
		create("one")
		all := customer.get(t, at)
		all.shows(t, "Undo would restore 1 card.")
		assert.Contains(t, all.Body, "Changes since <time")
		customer.post(t, at, "label", "Nonsense").shows(t, "There is no label “Nonsense”.")
		hint := regexp.MustCompile(`name="cards" value="" placeholder="such as ([^"]+)"`).FindStringSubmatch(all.Body)
		require.NotNil(t, hint)
		customer.post(t, at, "cards", hint[1]).shows(t, "Undo would restore 1 card.")

		create("two")
		all = customer.submit(t, all, "selection", "confirmed", "1")
		all.shows(t, "Nothing was undone", "Undo would restore 2 cards.", "also covers what the trigger changes until it is paused")
		create("three")
		customer.finishUndo(t, at, customer.submit(t, all, "selection", "confirmed", "1")).shows(t, "Restored 3 cards.")
	})
}
