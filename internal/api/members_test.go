package api

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/manage/undo"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/launch"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

func TestT13_WhatCanBeSaved(t *testing.T) {
	t.Parallel()
	s := newCustomerScene(t)
	bot := func(rest string) string {
		return `{"name":"b","for_members":true,"url":"` + s.customer.URL + rest + `}`
	}
	s.byEditor("POST bots", `{"name":"app","url":"`+s.provider.URL+`"}`)
	s.byEditor("PUT bots/shared", `{"name":"shared","for_members":true,"url":"`+s.provider.URL+`"}`)
	s.byEditor("POST subscriptions", `{"name":"sync","feed":true,"bot":"app"}`)
	s.ok("POST subscriptions", onNewCards("mine", `"bot":"own"`))
	for _, c := range []struct{ token, request, body, field string }{
		{s.member, "POST subscriptions", onNewCards("a", `"bot":"closed"`), "bot"},
		{s.member, "POST subscriptions", onNewCards("b", `"bot":"closed","mode":"promote"`), "bot"},
		{s.member, "POST subscriptions", onNewCards("c", `"bot":"own","args":{"a":"${event.data.plan}"}`), "args"},
		{s.member, "POST subscriptions", onNewCards("d", `"bot":"own","when":"[event].exists(e, e.data.plan == 'a')"`), "when"},
		{s.member, "POST subscriptions", onNewCards("e", `"do":{"create":{"board":"issues","title":"t","issue":true}}`), "do.create.issue"},
		{s.member, "POST subscriptions", `{"name":"f","on":{"kinds":["billing.paid"]},"bot":"own"}`, "on.kinds"},
		{s.member, "POST subscriptions/dry-run", `{"name":"g","on":{"kinds":["effect.failed"]},"bot":"own"}`, "on.kinds"},
		{s.member, "POST subscriptions", `{"name":"h","feed":true,"bot":"own"}`, "feed"},
		{s.member, "POST bots", `{"name":"p","kind":"pull"}`, "kind"},
		{s.member, "POST bots", bot(`"`), "for_members"},
		{s.editor, "POST subscriptions", onNewCards("i", `"bot":"own"`), "bot"},
		{s.editor, "PUT subscriptions/mine", onNewCards("mine", `"bot":"closed"`), "bot"},
		{s.editor, "PUT subscriptions/sync", `{"name":"sync","feed":true,"bot":"shared"}`, "bot"},
		{s.editor, "PUT bots/app", `{"name":"app","for_members":true,"url":"` + s.provider.URL + `"}`, "for_members"},
		{s.editor, "POST bots", bot(`/${args.path}"`), "for_members"},
		{s.editor, "POST bots", bot(`","body":"task=${args['task']}"`), "for_members"},
		{s.editor, "POST bots", bot(`","body":"say ${message}"`), "for_members"},
		{s.editor, "POST bots", bot(`","body":"${card.body}","headers":{"Content-Type":"application/json"}`), "for_members"},
	} {
		assert.Contains(t, s.as(c.token, c.request, c.body).Body, `"field":"body.`+c.field+`"`, c.body)
	}
	s.byEditor("POST bots", bot(`/${card.number}","body":{"task":"${args.task}"}`))
	s.ok("POST subscriptions", `{"name":"nightly","on":{"schedule":"0 3 * * *"},"bot":"own"}`)
	s.ok("POST subscriptions", `{"name":"stale","on":{"board":"work"},"idle":"3d","do":{"move":"done"}}`)
}

func TestT13_MembersManageWhatIsTheirs(t *testing.T) {
	t.Parallel()
	s := newCustomerScene(t, launch.Loopback...)
	s.ok("POST bots", `{"name":"chat","kind":"slack","url":"`+s.customer.URL+`"}`)
	s.ok("POST subscriptions", onNewCards("mine", `"bot":"own"`))
	s.byEditor("PUT subscriptions/mine", onNewCards("mine", `"bot":"chat"`))
	assert.Contains(t, s.byEditor("PUT bots/own", `{"name":"own","method":"PUT","url":"`+s.customer.URL+`"}`), `"by_member":true`)
	s.byEditor("POST subscriptions", onNewCards("sync", `"bot":"shared"`))
	s.addCard()
	assert.Contains(t, wait.Receive(t, "a launch", s.customer.bodies), `{"text":`)
	s.await("mine", trigger.StateFailed)
	s.await("sync", trigger.StateFailed)

	const discardAll = `{"action":"discard","filter":{"state":"failed"}}`
	ofEditor := body[Bulk](t, s.as(s.editor, "POST effects/bulk", discardAll), http.StatusCreated)
	s.denied("GET effects/bulk/"+ofEditor.ID, "")
	bulk := body[Bulk](t, s.try("POST effects/bulk", discardAll), http.StatusCreated)
	assert.Equal(t, 1, bulk.Count)
	assert.Contains(t, s.ok("POST effects/bulk/"+bulk.ID+"/run", `{"digest":"`+bulk.Digest+`"}`), `"applied":1`)
	assert.Contains(t, s.ok("GET subscriptions/mine/versions", ""), `"bot":"own"`)
	for _, verb := range strings.Fields("dry-run pause resume disable enable") {
		s.ok("POST subscriptions/mine/"+verb, "")
	}
	for _, request := range []string{
		"POST bots/own/test", "PUT bots/own/pause", "DELETE bots/own/pause",
		"POST bots/own/secret", "POST bots/own/secret", "DELETE bots/own/secret/previous", // the first call adds a secret
		"DELETE subscriptions/mine", "DELETE bots/own",
	} {
		s.ok(request, "")
	}
}

func TestT13_OnlyRulesChangeKeyedCards(t *testing.T) {
	t.Parallel()
	s := newCustomerScene(t)
	s.ok("POST subscriptions", onNewCards("mine", `"do":{"add_labels":["seen"]}`))
	s.byEditor("POST card-changes", `{"key":"T-1","version":1,"actor":"u1","create":{"board":"work","column":"todo","title":"Keyed"}}`)
	s.await("mine", trigger.StateDone)
	s.denied("POST cards/key:T-1/move", `{"column":"done"}`)
	s.denied("POST cards/key:T-1/comments", `{"body":"Hello"}`)
	assert.Contains(t, s.ok("POST bulk/cards/label", `{"cards":["key:T-1"],"add":["x"]}`), `"result":"refused"`)
	assert.Contains(t, s.ok("GET cards/key:T-1", ""), `"labels":["seen"]`)
}

func TestT13_AnEditorsPauseHolds(t *testing.T) {
	t.Parallel()
	s := newCustomerScene(t)
	s.ok("POST subscriptions", onNewCards("mine", `"do":{"move":"done"}`))
	s.ok("POST subscriptions/mine/pause", "")
	s.ok("PUT bots/own/pause", "")
	s.addCard()
	held := s.await("mine", trigger.StateHeld)
	bulk := body[Bulk](t, s.try("POST effects/bulk", `{"action":"release","filter":{"state":"held"}}`), http.StatusCreated)
	for _, request := range []string{"POST subscriptions/mine/pause", "PUT bots/own/pause"} {
		s.byEditor(request, "")
		s.ok(request, "")
	}
	assert.Contains(t, s.ok("POST effects/bulk/"+bulk.ID+"/run", `{"digest":"`+bulk.Digest+`"}`), `"refused":1`)
	s.denied("POST "+held+"/release", "")
	s.denied("POST subscriptions/mine/run", `{"card":"work-1"}`)
	s.ok("POST subscriptions/mine/undo", `{"since":"1h"}`)
	for _, request := range []string{"POST subscriptions/mine/resume", "DELETE subscriptions/mine", "DELETE bots/own/pause", "DELETE bots/own"} {
		s.denied(request, "")
	}
}

func TestT13_AnUndoReachesNoOtherTrigger(t *testing.T) {
	t.Parallel()
	s := newCustomerScene(t)
	s.byEditor("POST subscriptions", onNewCards("tag", `"do":{"add_labels":["first"]}`))
	s.byEditor("POST subscriptions", `{"name":"react","on":{"board":"work","to":"done"},"bot":"closed","approve":true}`)
	s.addCard()
	s.await("tag", trigger.StateDone)
	s.byEditor("DELETE subscriptions/tag", "")
	deleted := s.Mem.Now()
	wait.Until(t, "the next millisecond", func() bool { return s.Mem.Now().Sub(deleted) > time.Millisecond })
	s.ok("POST subscriptions", onNewCards("tag", `"do":{"move":"done"}`))
	s.addCard()
	reaction := s.await("react", trigger.StateHeld)
	s.denied("POST subscriptions/tag/undo", `{"since":"1h","reactions":true}`)
	next := ""
	for more := true; more; more = next != "" {
		next = body[undo.Summary](t, s.try("POST subscriptions/tag/undo?continue="+next, `{"since":"1h"}`), http.StatusOK).Next
	}
	assert.Contains(t, s.ok("GET cards/work-1", ""), `"first"`, "the deleted trigger's change stays")
	assert.Contains(t, s.ok("GET cards/work-2", ""), `"column":"todo"`)
	assert.Contains(t, s.ok("GET "+reaction, ""), `"state":"held"`)
	s.ok("POST subscriptions/tag/resume", "")
}

func TestT13_ForMembersIsCheckedBeforeEachAttempt(t *testing.T) {
	t.Parallel()
	s := newCustomerScene(t)
	s.ok("POST subscriptions", onNewCards("ask", `"bot":"shared","args":{"task":"wrong"}`))
	s.addCard()
	row := s.await("ask", trigger.StateFailed)
	assert.NotContains(t, s.ok("GET "+row, ""), `"corrected"`)
	s.ok("PUT subscriptions/ask", onNewCards("ask", `"bot":"shared","args":{"task":"right"}`))
	assert.Contains(t, s.ok("GET "+row, ""), `"corrected":true`)
	causes := body[ops.Failures](t, s.try("GET effects/failures", ""), http.StatusOK).Causes
	require.Len(t, causes, 1)
	assert.Equal(t, 1, causes[0].Corrected)
	sendCorrected := `{"action":"rerun","filter":{"state":"failed"},"corrected":true,"causes":["` + causes[0].ID + `"]}`
	assert.Contains(t, s.ok("POST effects/bulk/dry-run", sendCorrected), `"count":1`)

	s.byEditor("PUT bots/shared", s.providerBot("shared", false))
	s.ok("POST "+row+"/replay", "")
	assert.Contains(t, s.byEditor("GET "+s.await("ask", trigger.StateFailed), ""), "not open to members")
	s.deleteKeepingFailures("ask")
	s.ok("POST "+row+"/replay", "")
	s.ok("POST "+s.await("ask", trigger.StateHeld)+"/release", "")
	s.await("ask", trigger.StateFailed)
	assert.Len(t, s.provider.bodies, 1)

	s.byEditor("PUT bots/shared", s.providerBot("shared", true))
	s.ok("POST "+row+"/replay", "")
	s.await("ask", trigger.StateFailed)
	assert.Len(t, s.provider.bodies, 2, "it is sent without its trigger")
}

func TestT13_ALaunchTakesNothingToItsNextBot(t *testing.T) {
	t.Parallel()
	s := newCustomerScene(t, launch.Loopback...)
	s.ok("POST subscriptions", onNewCards("mine", `"bot":"own","if":{"labels_all":["go"]},"consume":["go"]`))
	s.addCard()
	for _, bot := range []string{"shared", "own"} {
		row := s.await("mine", trigger.StateFailed)
		s.ok("PUT subscriptions/mine", onNewCards("mine", `"bot":"`+bot+`","if":{"labels_all":["go"]},"consume":["go"]`))
		s.ok("POST "+row+"/replay", "")
	}
	s.ok("GET "+s.await("mine", trigger.StateFailed), "")
	require.Len(t, s.customer.bodies, 2)
	require.Len(t, s.provider.bodies, 1)
	s.checkPrivate("the members' bot", <-s.customer.bodies+<-s.customer.bodies)
	assert.JSONEq(t, `{"t":"private-template"}`, <-s.provider.bodies)
}

func TestT13_AFileTakesOverWithoutSecretsOrBodies(t *testing.T) {
	t.Parallel()
	s := newCustomerScene(t, launch.Loopback...)
	s.ok("POST subscriptions", onNewCards("mine", `"bot":"own","if":{"labels_all":["go"]},"consume":["go"]`))
	s.ok("POST bots/own/secret", "") // its first secret
	s.ok("POST bots/own/secret", "") // a rotation would block the file's secret
	s.addCard()
	row := s.await("mine", trigger.StateFailed)
	exported := body[struct{ File string }](t, s.as(s.editor, "GET export", ""), http.StatusOK)
	assert.Contains(t, exported.File, "# by a member: bot own")
	same := s.applyFile(exported.File)
	require.Equal(t, http.StatusOK, same.Status, same.Body)
	assert.NotContains(t, same.Body, "taken over")

	file := "bots: [{name: own, for_members: true, url: '" + s.provider.URL + "'%s}]"
	assert.Contains(t, s.applyFile(fmt.Sprintf(file, "")).Body, "is required, because the file takes this bot over")
	require.Contains(t, s.applyFile(fmt.Sprintf(file, ", secret: {env: KEY, initial: true}")).Body, "taken over from the members")
	bot, err := s.Mem.Bots().Get(t.Context(), "acme", "own")
	require.NoError(t, err)
	secret, err := s.Sealer.Open(trigger.BotOwner("acme", bot.ID), bot.Secret)
	require.NoError(t, err)
	assert.Equal(t, providerSecret, string(secret))
	assert.Empty(t, bot.NextSecret)
	s.denied("POST bots/own/test", "")

	s.ok("POST "+row+"/replay", "")
	assert.Contains(t, s.ok("GET "+s.await("mine", trigger.StateFailed), ""), "rerun the launch")
	require.Empty(t, s.provider.bodies)
	s.ok("POST "+row+"/rerun", "")
	s.ok("GET "+s.await("mine", trigger.StateFailed), "")
	require.Len(t, s.provider.bodies, 1)
	assert.Contains(t, <-s.provider.bodies, `"tenant_id":"acme"`)

	assert.Contains(t, s.applyFile("triggers: [{name: mine, on: {board: work, to: done}, bot: closed}]").Body, "taken over from the members")
	s.denied("POST subscriptions/mine/disable", "")
	s.denied("POST "+row+"/rerun", "")
}

func TestT13_NoTestOrLaunchReachesBotNetworks(t *testing.T) {
	t.Parallel()
	s := newCustomerScene(t)
	draft := `{"name":"draft","url":"` + s.customer.URL + `"}`
	assert.Contains(t, s.byEditor("POST bots/draft/test", draft), "own-error")
	assert.Contains(t, s.ok("POST bots/draft/test", draft), "can't be reached from the internet")
	assert.Contains(t, s.byEditor("POST bots/own/test", ""), "can't be reached from the internet")
	assert.Contains(t, s.ok("POST bots", draft), "can't be reached from the internet", "a warning")
	s.ok("POST subscriptions", onNewCards("mine", `"bot":"own"`))
	s.addCard()
	wait.Receive(t, "a launch", s.Settled)
	assert.Contains(t, s.ok("GET effects", ""), "can't be reached from the internet")
	assert.Len(t, s.customer.bodies, 1)
}

func TestT13_AMembersBotGetsNoPayload(t *testing.T) {
	t.Parallel()
	s := newCustomerScene(t, launch.Loopback...)
	s.ok("POST bots", `{"name":"plain","url":"`+s.customer.URL+`"}`)
	s.ok("POST subscriptions", `{"name":"mine","on":{"board":"work","to":"done"},"bot":"plain"}`)
	s.addCard()
	id := body[Card](t, s.try("GET cards/work-1", ""), http.StatusOK).ID
	_, err := s.engine.Board.Edit(t.Context(), "acme", id, func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		event, err := tracker.Edit{Column: "done"}.Apply(card)
		require.NoError(t, err)
		event.Actor = tracker.Actor{Kind: tracker.ActorHuman, ID: "mona"}
		event.Webhook = trigger.NewWebhook([]byte(`{"plan":"private-data"}`))
		return card, event, nil
	})
	require.NoError(t, err)
	s.checkPrivate("the launch", wait.Receive(t, "a launch", s.customer.bodies))
	assert.Contains(t, s.byEditor("GET events/2", ""), "private-data")
}
