package web

import (
	"html"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/rule/phrasebook"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// between returns the part of a page from one text up to another.
func between(t *testing.T, page, from, to string) string {
	t.Helper()
	_, rest, found := strings.Cut(page, from)
	require.True(t, found, from)
	part, _, _ := strings.Cut(rest, to)
	return html.UnescapeString(part)
}

func TestAMemberHasTwoTabs_AndFormerAddressesWork(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newHexSite(t)
		customer := s.signedIn(s.member)
		tabs := func() string {
			return textOfPage(t, between(t, customer.get(t, memberList).Body, `<nav aria-label="Main">`, "</nav>"))
		}
		assert.Equal(t, "Triggers Problems History", tabs())
		for _, path := range []string{memberList, "/w/acme/runs"} {
			assert.NotContains(t, customer.get(t, path).Body, `class="filter"`, "%s has no rows", path)
		}
		for _, path := range []string{"/w/acme", "/w/acme/attention", "/w/acme/attention?kind=failed", "/w/acme/bots"} {
			assert.Equal(t, memberList, customer.get(t, path).Path)
		}
		for _, path := range []string{"/w/acme/upcoming", "/w/acme/boards", "/w/acme/bots/chat", "/w/acme/runs?state=running&since=1h&all=1"} {
			assert.Equal(t, http.StatusOK, customer.get(t, path).Status, path)
		}

		s.post(s.editor, "/boards", `{"name":"notes","columns":[{"id":"todo"}]}`)
		assert.Equal(t, "Triggers Problems History Board", tabs())
	})
}

func TestT13_AMembersPageHasTheProblemsOfTheBanners(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newHexSite(t)
		s.post(s.member, "/bots", `{"name":"m-broken","url":"https://customer.example"}`)
		for name, spec := range map[string]string{
			"column": `"on":{"board":"$site","to":"$ice"},"do":{"comment":"Cold"}`,
			"label":  `"on":{"board":"$site","to":"$done"},"do":{"add_labels":["$old"]}`,
			"person": `"on":{"board":"$site","to":"$done"},"do":{"assign":["$left"]}`,
			"phrase": `"on":{"board":"$site","kinds":["card.unlabeled"]},"when":"\"$old\" in event.removed","do":{"comment":"Gone"}`,
			"turns":  `"on":{"board":"$site","to":"$done"},"do":{"assign":[` + strconv.Quote(phrasebook.Turns([]string{"$mona", "$left"})) + `]}`,
			"fail":   `"on":{"board":"$site","kinds":["card.created"]},"bot":"m-broken"`,
		} {
			s.post(s.member, "/subscriptions", `{"name":"m-`+name+`",`+spec+`}`)
		}
		s.post(s.editor, "/subscriptions", `{"name":"theirs","on":{"board":"$site","to":"$ice"},"do":{"comment":"Cold"}}`)
		s.change("$one", `"create":{"board":"$site","column":"$todo","title":"Door"}`)
		s.website.Columns = append(s.website.Columns[:1], s.website.Columns[2])
		s.website.People = s.website.People[:2]
		s.website.Labels = s.website.Labels[:2]
		s.declare()

		customer := s.signedIn(s.member)
		shown := func() string { return between(t, customer.get(t, memberList).Body, `id="problems"`, "<table") }
		incidents, err := s.api.Health().Incidents(t.Context(), "acme", nil)
		require.NoError(t, err)
		problems := shown()
		banners := 0
		for _, incident := range incidents {
			assert.Equal(t, incident.ByMember, strings.Contains(problems, "<h2>"+wording.Capital(incident.Summary)+"</h2>"), incident.Summary)
			if incident.ByMember {
				banners++
			}
		}
		assert.Equal(t, 6, banners)
		assert.Equal(t, banners, strings.Count(problems, `class="problem"`))
		assert.Contains(t, problems, `href="/w/acme/triggers/m-label"`)
		assert.Contains(t, customer.get(t, "/w/acme/attention/count").Body, `"count":"6"`)

		discard := regexp.MustCompile(`/w/acme/attention\?discard=[^"]+`).FindString(problems)
		panel := customer.get(t, discard).Body
		assert.Contains(t, panel, "Discard 1 run?")
		done := customer.post(t, discard, "digest", between(t, panel, `name="digest" value="`, `"`))
		assert.Equal(t, memberList, done.Path)
		assert.Contains(t, done.Body, "1 run discarded.")
		assert.Equal(t, 5, strings.Count(shown(), `class="problem"`))
	})
}

func TestT13_AMemberReadsNoCountOfAnotherTenantsProblems(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newHexSite(t)
		s.post(s.member, "/bots", `{"name":"m-broken","url":"https://customer.example"}`)
		s.post(s.member, "/subscriptions", `{"name":"m-fail","on":{"board":"$site","kinds":["card.created"]},"bot":"m-broken"}`)
		s.change("$one", `"create":{"board":"$site","column":"$todo","title":"Door"}`)
		require.NoError(t, s.Mem.Tenants().Save(t.Context(), &trigger.Tenant{ID: "beta", Revision: 1}))
		_, token, err := api.TokenCreate(t.Context(), s.Mem, api.TokenParams{Name: "bo", Role: trigger.RoleMember, TenantID: "beta"})
		require.NoError(t, err)
		stranger := s.signedIn(token)

		const counted = `">(1) `
		require.Contains(t, s.signedIn(s.member).get(t, memberList).Body, counted)
		for _, path := range []string{memberList, "/w/acme/attention/count"} {
			page := stranger.get(t, path)
			assert.Equal(t, http.StatusNotFound, page.Status, path)
			assert.NotContains(t, page.Body, counted, path)
		}
	})
}

func TestATriggerThatAlwaysSkipsALabelIsAProblem(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newHexSite(t)
		customer := s.signedIn(s.member)
		s.post(s.member, "/subscriptions", `{"name":"m-tag","on":{"board":"$site","kinds":["card.created"]},"do":{"add_labels":["${card.title}"]}}`)
		s.change("$one", `"create":{"board":"$site","column":"$todo","title":"January"}`)
		list := customer.get(t, memberList).Body
		assert.Contains(t, list, "keeps skipping a label that the board doesn’t have")
		assert.NotContains(t, list, "Working")

		s.change("$two", `"create":{"board":"$site","column":"$todo","title":"$bug"}`)
		list = customer.get(t, memberList).Body
		assert.NotContains(t, list, "keeps skipping")
		assert.Contains(t, list, "Working")
	})
}

func TestAMemberApprovesRunsAboveTheTriggers(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newHexSite(t)
		s.post(s.member, "/subscriptions", `{"name":"m-ask","on":{"board":"$site","kinds":["card.created"]},"approve":true,"bot":"chat"}`)
		s.change("$one", `"create":{"board":"$site","column":"$todo","title":"Door"}`)
		customer := s.signedIn(s.member)
		problems := between(t, customer.get(t, memberList).Body, `id="problems"`, "<table")
		assert.Contains(t, problems, "can’t start without your approval")
		assert.Contains(t, problems, "The trigger requires approval for each run.")
		approve := regexp.MustCompile(`/w/acme/attention\?` + string(trigger.ActionRelease) + `=[^"]+`).FindString(problems)
		customer.post(t, approve, "digest", between(t, customer.get(t, approve).Body, `name="digest" value="`, `"`))
		s.settle()
		assert.Len(t, s.slack(), 1)
	})
}

func TestAMembersStalledWebhookIsAProblemBeforeItsAlert(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newHexSite(t)
		customer := s.signedIn(s.member)
		shown := func() string { return between(t, customer.get(t, memberList).Body, `id="problems"`, "<table") }
		s.post(s.member, "/bots", `{"name":"m-down","url":"https://customer.example"}`)
		s.post(s.member, "/subscriptions", `{"name":"m-tell","on":{"board":"$site","kinds":["card.created"]},"bot":"m-down"}`)
		assert.NotContains(t, shown(), `class="problem"`)

		s.change("$one", `"create":{"board":"$site","column":"$todo","title":"Door"}`)
		assert.Regexp(t, `(?s)“down” has yet to receive 1 request.*href="/w/acme/bots/m-down"`, shown())
		time.Sleep(10 * time.Minute)
		assert.Equal(t, 1, strings.Count(shown(), `class="problem"`), "the alert replaces it")
	})
}

func TestATriggersPageHasItsWebhookAndWhatIsUpcoming(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newHexSite(t)
		customer := s.signedIn(s.member)
		s.post(s.member, "/bots", `{"name":"m-crm","url":"https://customer.example/crm"}`)
		s.post(s.member, "/subscriptions", `{"name":"m-stale","on":{"board":"$site"},"idle":"3d","bot":"m-crm"}`)
		s.change("$one", `"create":{"board":"$site","column":"$todo","title":"Door"}`)

		unused := between(t, customer.get(t, memberList).Body, `id="unused"`, "</section>")
		assert.Contains(t, unused, "/w/acme/bots/chat")
		assert.NotContains(t, unused, "m-crm")
		assert.NotContains(t, unused, "/bots/app", "that is the application's")

		page := customer.get(t, memberList+"/m-stale").Body
		assert.NotContains(t, between(t, page, `id="upcoming"`, "</section>"), "Door", "the form waits for no plan")
		assert.Contains(t, page, "data-unplanned")
		assert.Contains(t, between(t, customer.get(t, memberList+"/m-stale?upcoming&live=1").Body, `id="upcoming"`, "</section>"), "Door")
		edit := regexp.MustCompile(`/w/acme/bots/m-crm/edit[^"]+`).FindString(between(t, page, `id="webhook"`, "</section>"))
		form := customer.get(t, edit).Body
		back := between(t, form, `name="back" value="`, `"`)
		etag := between(t, form, `name="etag" value="`, `">`)
		saved := customer.post(t, "/w/acme/bots/m-crm/edit", "kind", "http", "url", "https://customer.example/new", "back", back, "etag", etag)
		assert.Equal(t, memberList+"/m-stale", saved.Path)
		assert.Contains(t, saved.Body, "https://customer.example/new")
	})
}

func TestMoreOptionsStayFoldedForTheDefaultLimit(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newHexSite(t)
		s.limitRuns(t.Context(), 1000)
		const rule = `"on":{"board":"$site","to":"$done"},"do":{"comment":"Done"}`
		s.post(s.member, "/subscriptions", `{"name":"m-plain",`+rule+`}`)
		s.post(s.member, "/subscriptions", `{"name":"m-rare","max_per_card":2,`+rule+`}`)
		customer := s.signedIn(s.member)
		assert.Contains(t, customer.get(t, memberList+"/m-plain").Body, `<details id="row-options">`)
		assert.Contains(t, customer.get(t, memberList+"/m-rare").Body, `<details id="row-options" open>`)
	})
}

func TestASentenceWithinASentenceHasQuotationMarks(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newHexSite(t)
		s.change("$one", `"create":{"board":"$site","column":"$done","title":"Door"}`)
		s.post(s.member, "/subscriptions", `{"name":"m-tell","on":{"board":"$site","to":"$done"},"bot":"chat"}`)
		customer := s.signedIn(s.member)
		assert.Regexp(t, `“When [^”]+”</b> fires only`, customer.get(t, memberList+"?saved=m-tell").Body)
		assert.Regexp(t, `A copy of <a [^>]+>“When `, customer.get(t, memberList+"/new?copy=m-tell").Body)
		assert.Regexp(t, `Running “When `, customer.post(t, memberList+"/m-tell/run-all").Body)
	})
}

func TestAMembersPreviewRefersOnlyToWhatItLists(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newHexSite(t)
		s.change("$one", `"create":{"board":"$site","column":"$todo","title":"Door"}`)
		s.post(s.member, "/subscriptions", `{"name":"m-tell","on":{"board":"$site","to":"$done"},"bot":"chat"}`)
		customer := s.signedIn(s.member)
		assert.NotRegexp(t, "other card|any of these", between(t, customer.get(t, withForecast(memberList+"/m-tell")).Body, `class="would"`, "</section>"))
	})
}

func TestANewBotPresumesNoSafeRetries(t *testing.T) {
	t.Parallel()
	s := setup(t)
	for _, role := range []trigger.Role{trigger.RoleMember, trigger.RoleEditor} {
		assert.Contains(t, s.as(t, role).get(t, "/w/acme/bots/new").Body, `name="safe">`, role)
	}
}
