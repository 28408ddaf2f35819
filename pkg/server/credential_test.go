package server

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func (b *talk) setMay(t *testing.T, may string) {
	t.Helper()
	a := b.Send(t, b.admin, http.MethodPut, "/v1/tenants/acme/bots/coder", "*", `{"name":"coder","url":"http://bot.invalid/","reports":true,"may":`+may+`}`)
	require.Equal(t, http.StatusOK, a.Status, a.Body)
}

func TestCredential_OwnCardAndRightsOnly(t *testing.T) {
	t.Parallel()
	b := startTalk(t)
	run := b.begin(t)
	b.Hidden = append(b.Hidden, run.ReportURL[strings.LastIndexByte(run.ReportURL, '/')+1:])
	b.newCard(t)
	b.launched(t)
	b.fromTracker(t, run.Card.ID, "by an outsider", tracker.Outsider)
	call := func(method, path, body string) servertest.Answer {
		return b.Send(t, run.ReportURL, method, "/v1/tenants/"+path, "", body)
	}
	calls := []struct{ right, method, path, body string }{
		{"read", http.MethodGet, "", ""},
		{"read", http.MethodGet, "/comments", ""},
		{"move", http.MethodPost, "/move", `{"column":"Done"}`},
		{"label", http.MethodPost, "/labels", `{"add":["wip"]}`},
		{"comment", http.MethodPost, "/comments", `{"body":"see ` + run.ReportURL + `"}`},
	}
	events := len(b.Events(t))
	for _, c := range calls {
		a := call(c.method, "acme/cards/issues-1"+c.path, c.body)
		require.Equal(t, http.StatusForbidden, a.Status, "an http bot has no right by default")
		require.Contains(t, a.Body, c.right)
	}
	b.setMay(t, `["read","move","comment","label"]`)
	for _, c := range calls {
		for _, card := range []string{"acme/cards/issues-2", "acme/cards/issues-99", "other/cards/issues-1"} {
			a := call(c.method, card+c.path, c.body)
			require.Equal(t, http.StatusForbidden, a.Status, card)
			require.Contains(t, a.Body, "only its own card, issues-1")
		}
	}
	require.Equal(t, http.StatusForbidden, call(http.MethodDelete, "acme/cards/issues-1", "").Status)
	require.Equal(t, http.StatusForbidden, call(http.MethodGet, "acme/bots/coder", "").Status)
	require.Equal(t, http.StatusForbidden, call(http.MethodPost, "acme/"+effectPath(run, "answer"), `{"text":"x"}`).Status)
	require.Len(t, b.Events(t), events)

	for _, c := range calls {
		b.setMay(t, `["`+c.right+`"]`)
		a := call(c.method, "acme/cards/"+run.Card.ID+c.path, c.body)
		require.Less(t, a.Status, 300, a.Body)
		require.NotContains(t, a.Body, "by an outsider")
	}
	for _, e := range b.Events(t)[events:] {
		require.Equal(t, tracker.Actor{Kind: tracker.ActorBot, ID: run.Bot.ID, Name: "coder"}, e.Actor)
		require.Equal(t, run.EffectID, e.ByRun)
	}
	require.Len(t, b.Events(t), events+3)
	require.Contains(t, b.Get(t, b.admin, "/v1/tenants/acme/audit").Body, `"token_id":"run:acme/`+strings.TrimPrefix(run.Event.EID, "board:")+"|"+run.Subscription.ID)
}

func TestCredential_LastsAsLongAsTheRun(t *testing.T) {
	t.Parallel()
	b := startTalk(t)
	b.setMay(t, `["read","move"]`)
	first := b.begin(t)
	read := func(url string) int { return b.Get(t, url, "/v1/tenants/acme/cards/issues-1").Status }
	require.Equal(t, http.StatusOK, read(first.ReportURL))
	require.Equal(t, http.StatusUnauthorized, read(strings.Replace(first.ReportURL, "/00/", "/01/", 1)))

	b.report(t, first, `{"state":"needs_input","text":"Which branch?"}`)
	b.report(t, first, `{"state":"succeeded","keep_question":true}`)
	require.Equal(t, http.StatusUnauthorized, read(first.ReportURL), "it has exited")
	b.comment(t, "main")
	second := b.launched(t)
	b.only(t, trigger.StateRunning)
	require.Equal(t, http.StatusUnauthorized, read(first.ReportURL), "another generation")
	require.Equal(t, http.StatusOK, read(second.ReportURL))

	b.post(t, effectPath(second, "stop"), `{}`)
	require.Contains(t, b.Send(t, second.ReportURL, http.MethodPost, "/v1/tenants/acme/cards/issues-1/move", "", `{"column":"done"}`).Body, "asked to stop")
	b.report(t, second, `{"state":"stopped"}`)
	require.Equal(t, http.StatusUnauthorized, read(second.ReportURL))
}

func TestCredential_OfAPullBot(t *testing.T) {
	t.Parallel()
	b := startTalk(t)
	b.post(t, "bots", `{"name":"local","kind":"pull"}`)
	b.post(t, "subscriptions", `{"name":"implement","bot":"local","on":{"kinds":["card.created","card.moved"],"actors":["test","bot:local"]}}`)
	b.newCard(t)
	fetched := b.Send(t, b.admin, http.MethodPost, "/v1/tenants/acme/bots/local/fetch", "", `{"fetch":"fetch-001","instance":"laptop","wait":30}`)
	_, rest, _ := strings.Cut(fetched.Body, `"report_url":"`)
	url, _, _ := strings.Cut(rest, `"`)
	move := func(url, column string) int {
		return b.Send(t, url, http.MethodPost, "/v1/tenants/acme/cards/issues-1/move", "", `{"column":"`+column+`"}`).Status
	}
	require.Equal(t, http.StatusUnauthorized, move(url+"2", "done"), "another claim")
	require.Equal(t, http.StatusOK, move(url, "done"))
	require.Equal(t, trigger.OutcomeLoopCut, b.matched(t)[1].Outcome, "a trigger that names the bot is not started by its own run")

	a := b.Send(t, b.admin, http.MethodPut, "/v1/tenants/acme/bots/local", "*", `{"name":"local","kind":"pull","may":[]}`)
	require.Equal(t, http.StatusOK, a.Status, a.Body)
	require.Equal(t, http.StatusForbidden, move(url, "todo"), "an empty list is not the default")
}

func TestCredential_InRequestBodies(t *testing.T) {
	t.Parallel()
	b := startTalk(t)
	b.setMay(t, `["move","label"]`)
	run := b.begin(t)
	b.newCard(t)
	call := func(t *testing.T, path, body string) servertest.Answer {
		t.Helper()
		return b.Send(t, run.ReportURL, http.MethodPost, "/v1/tenants/acme/cards/issues-1/"+path, "", body)
	}
	t.Run("it is no label", func(t *testing.T) {
		t.Parallel()
		a := call(t, "labels", `{"add":["`+run.ReportURL+`"]}`)
		require.Equal(t, http.StatusOK, a.Status, a.Body)
		require.NotContains(t, a.Body, run.ReportURL)
	})
	t.Run("it learns nothing about other cards", func(t *testing.T) {
		t.Parallel()
		for _, place := range []string{`"after":"issues-2"`, `"before":"issues-99"`} {
			require.Equal(t, http.StatusForbidden, call(t, "move", `{"column":"todo",`+place+`}`).Status, place)
		}
	})
}

func TestCredential_ConcurrentCallsMeetNoLimitOnTokens(t *testing.T) {
	t.Parallel()
	b := startTalk(t)
	b.setMay(t, `["read"]`)
	run := b.begin(t)
	fresh := api.New(b.server.api.Params)
	synctest.Test(t, func(t *testing.T) {
		statuses := make(chan int, 500)
		for range cap(statuses) {
			go func() {
				req := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/v1/tenants/acme/cards/issues-1", http.NoBody)
				req.Header.Set("Authorization", "Bearer "+run.ReportURL)
				w := httptest.NewRecorder()
				fresh.ServeHTTP(w, req)
				statuses <- w.Code
			}()
		}
		for range cap(statuses) {
			require.Equal(t, http.StatusOK, <-statuses)
		}
	})
}
