package web

import (
	"context"
	"html"
	"net/http"
	"regexp"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/browser"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestARunForOtherCardsIsPreviewedAgain(t *testing.T) {
	t.Parallel()
	s := setup(t)
	token := s.token(t, trigger.RoleEditor)
	s.do(t, token, http.MethodPost, "/subscriptions", `{"name":"sweep","on":{"board":"issues","schedule":"0 0 * * *"},"do":{"add_labels":["old"]}}`, nil)
	s.cardIn(t, token, "One", "todo")
	v := s.as(t, trigger.RoleEditor)
	page := v.get(t, "/w/acme/triggers/sweep/run-all")
	s.cardIn(t, token, "Two", "todo")
	page = v.submit(t, page, "shown")
	page.shows(t, "Nothing was done", "Run sweep for 2 cards?")
	sub, err := s.Mem.Subscriptions().Get(t.Context(), "acme", "sweep")
	require.NoError(t, err)
	require.False(t, sub.Schedule.Sweep.Active())
	v.submit(t, page, "shown").shows(t, "Running sweep for 2 cards.")
}

func TestAMembersQuestionIsAskedAgainIfItsCountHasChanged(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const at = "/w/acme/triggers/m-tell/resume"
		s := newHexSite(t)
		s.post(s.member, "/subscriptions", `{"name":"m-tell","on":{"board":"$site","kinds":["card.created"]},"bot":"chat"}`)
		s.post(s.member, "/subscriptions/m-tell/pause", "")
		s.change("$one", `"create":{"board":"$site","column":"$todo","title":"Door"}`)
		customer := s.signedIn(s.member)
		question := customer.get(t, at)
		question.shows(t, "1 run waited")
		s.change("$two", `"create":{"board":"$site","column":"$todo","title":"Window"}`)
		customer.submit(t, question, "shown", "held", "discard").shows(t, "Nothing was done")
		require.True(t, s.stored("m-tell").Paused)
		customer.submit(t, customer.get(t, at), "shown", "held", "discard").shows(t, "Discarded 2 runs.")
	})
}

func TestAMemberReadsTheStatusOfAFailingWebhook(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newHexSite(t)
		s.Launch = func(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
			return trigger.Launched{}, &trigger.LaunchError{Message: "customer.example returned 500", Status: http.StatusInternalServerError, Definite: true}
		}
		s.post(s.member, "/bots", `{"name":"m-down","url":"https://customer.example"}`)
		s.post(s.member, "/subscriptions", `{"name":"m-tell","on":{"board":"$site","kinds":["card.created"]},"bot":"m-down"}`)
		s.change("$one", `"create":{"board":"$site","column":"$todo","title":"Door"}`)
		page := s.signedIn(s.member).get(t, memberList)
		page.shows(t, "returned 500. The requests are retried automatically.")
		require.NotContains(t, page.Body, "does not respond")
	})
}

func TestACardSaysWhenItsTimerFired(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := setupVirtual(t)
		s.Launch = func(context.Context, trigger.LaunchRequest) (trigger.Launched, error) { return trigger.Launched{}, nil }
		token := s.token(t, trigger.RoleEditor)
		s.do(t, token, http.MethodPost, "/subscriptions", `{"name":"nag","on":{"board":"issues"},"if":{"columns":["todo"]},"for":"20m","bot":"implementer"}`, nil)
		s.run(t)
		time.Sleep(time.Hour) // the save has then started its timers
		due := time.Now().Add(20 * time.Minute)
		card := s.cardIn(t, token, "Invoice", "todo")
		time.Sleep(time.Hour)
		page := s.as(t, trigger.RoleEditor).get(t, "/w/acme/cards/"+card)
		shown := regexp.MustCompile(`(?i)started at <time datetime="([^"]+)"`).FindStringSubmatch(page.Body)
		require.NotNil(t, shown)
		started, err := time.Parse(time.RFC3339, shown[1])
		require.NoError(t, err)
		require.WithinDuration(t, due, started, time.Minute)
	})
}

func TestACardSaysThatItsTriggerWasOff(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := setupVirtual(t)
		token := s.token(t, trigger.RoleEditor)
		s.do(t, token, http.MethodPost, "/subscriptions", `{"name":"hello","on":{"kinds":["card.created"]},"bot":"implementer"}`, nil)
		s.run(t)
		v := s.as(t, trigger.RoleEditor)
		v.post(t, "/w/acme/triggers/hello/disable")
		card := s.cardIn(t, token, "Invoice", "todo")
		time.Sleep(time.Minute)
		v.post(t, "/w/acme/triggers/hello/enable")
		v.get(t, "/w/acme/cards/"+card).shows(t, "he trigger was off")
	})
}

func TestChangingASecretSaysWhetherTheOldOneStays(t *testing.T) {
	t.Parallel()
	s := setup(t)
	token := s.token(t, trigger.RoleEditor)
	v := s.as(t, trigger.RoleEditor)
	for name, bot := range map[string]struct {
		fields   string
		oldStays bool
	}{
		"signed": {`"url":"https://crm.example"`, true},
		"header": {`"url":"https://crm.example","headers":{"Authorization":"Bearer ${secret}"},"secret":"the-first-key-of-the-crm"`, false},
		"url":    {`"url":"https://crm.example/${secret}","secret":"the-first-key-of-the-crm"`, false},
	} {
		s.do(t, token, http.MethodPost, "/bots", `{"name":"`+name+`",`+bot.fields+`}`, nil)
		says, secret := "replaces the old one at once", "the-second-key-of-the-crm"
		if bot.oldStays {
			says, secret = "The old secret stays valid", ""
		}
		v.get(t, "/w/acme/bots/"+name).shows(t, says)
		s.Raw(t, token, http.MethodPost, "acme/bots/"+name+"/secret", `{"secret":"`+secret+`"}`)
		stored, err := s.Mem.Bots().Get(t.Context(), "acme", name)
		require.NoError(t, err)
		require.Equal(t, bot.oldStays, !stored.RotatingSince.IsZero(), name)
	}
}

func TestDeletingACardSaysThatItsHistoryStays(t *testing.T) {
	t.Parallel()
	s := setup(t)
	v := s.as(t, trigger.RoleEditor)
	at := "/w/acme/cards/" + s.cardIn(t, s.token(t, trigger.RoleEditor), "Invoice", "todo")
	v.post(t, at+"/comments", "body", "A remark")
	v.get(t, at).shows(t, "A remark", "Its comments are deleted too. Its history stays")
	v.post(t, at+"/delete")
	deleted := v.get(t, at)
	deleted.shows(t, "created it")
	require.NotContains(t, deleted.Body, "A remark")
}

func TestADateInATextIsInTheTeamsZone(t *testing.T) {
	t.Parallel()
	const zone = "America/Los_Angeles"
	t.Run("of the visitor", func(t *testing.T) {
		t.Parallel()
		s := setup(t)
		e := s.as(t, trigger.RoleEditor).edit(t, "new")
		e.preview("here", zone)
		require.True(t, e.set("name", "dated", "event", "created", "bot", noBot+"comment", "do.comment", "Opened on ‹date›").save())
		require.Equal(t, zone, s.savedTrigger(t, "dated").On.Zone)
	})
	t.Run("of the board", func(t *testing.T) {
		t.Parallel()
		s := newProductSite(t, 0)
		s.website.TimeZone = zone
		s.declare(t, &s.website)
		e := s.as(t, trigger.RoleEditor).edit(t, "new")
		e.preview("here", "Asia/Tokyo")
		require.True(t, e.set("name", "dated", "event", "created", "on.board", siteBoard, "bot", noBot+"comment", "do.comment", "Opened on ‹date›").save())
		require.Equal(t, zone, s.savedTrigger(t, "dated").On.Zone)
	})
}

func TestAnOpenBoardFollowsItsColumns(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.run(t)
	token := s.token(t, trigger.RoleEditor)
	s.do(t, token, http.MethodPost, "/boards", `{"name":"work","columns":[{"id":"a","name":"Ideas"},{"id":"b","name":"Icebox"}]}`, nil)
	p := browser.Open(t, s.URL+"/sign-in?to=/w/acme/boards/work")
	p.Fill("Token", token)
	p.Click("button", "Sign in")
	p.See(".live", "Live")
	setColumns := func(body string) {
		require.Equal(t, http.StatusOK, s.Send(t, token, http.MethodPut, "/v1/tenants/acme/boards/work", "*", body).Status)
	}
	setColumns(`{"name":"work","columns":[{"id":"a","name":"Backlog"},{"id":"b","name":"Icebox"}]}`)
	p.See(".col header", "Backlog")
	setColumns(`{"name":"work","columns":[{"id":"a","name":"Backlog"}]}`)
	p.Gone(".col header", "Icebox")

	got := s.as(t, trigger.RoleEditor).post(t, "/w/acme/boards/work/new-card", "column", "b", "quick", "1", "title", "Typed meanwhile")
	got.shows(t, "That column no longer exists")
	require.Contains(t, got.Body, "Typed meanwhile")
}

func TestABoardsStreamEndsOnlyIfItsColumnsChange(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newHexSite(t)
		s.change("$one", `"create":{"board":"$site","column":"$ice","title":"Door"}`)
		s.website.Columns = slices.Delete(s.website.Columns, 1, 2)
		s.declare()
		v := s.signedIn(s.editor)
		stream := regexp.MustCompile(`data-stream="([^"]+)"`).FindStringSubmatch(v.get(t, hexed("/w/acme/boards/$site")).Body)[1]
		news := v.follow(t, html.UnescapeString(stream))
		time.Sleep(time.Minute)
		select {
		case got := <-news:
			require.FailNow(t, "a retired column is no change", got)
		default:
		}
		s.website.Columns[0].Name = "Backlog"
		s.declare()
		time.Sleep(2 * columnsEvery)
		_, open := <-news
		require.False(t, open)
	})
}
