package api

import (
	"context"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// A bot's token can read only what belongs to the bot. Objects of other bots are not
// found.
func TestABotReadsItsOwn(t *testing.T) {
	t.Parallel()
	b := filled(t)
	require.NoError(t, b.Mem.Bots().Save(t.Context(), &trigger.Bot{TenantID: "acme", ID: "bot-2", BotSpec: trigger.BotSpec{URL: "http://127.0.0.1:1", Replay: trigger.ReplaySafe}, Secret: "x", Revision: 1}))
	mine := b.rowIn(t, 11, trigger.StateFailed)
	others := b.rowIn(t, 12, trigger.StateFailed, func(e *trigger.Effect) { e.BotID = "bot-2" })
	nobodys := b.rowIn(t, 13, trigger.StateFailed, func(e *trigger.Effect) { e.BotID = "" })
	b.newCard(t, "carried", func(c *tracker.Card) { c.BotID = servertest.BotID })
	b.newCard(t, "not-carried", func(c *tracker.Card) { c.BotID = "bot-2" })
	bot := b.tokenAs(t, TokenParams{Name: "b", Role: trigger.RoleBot, TenantID: "acme", BotID: servertest.BotID})
	effect := func(id string) string { return "/v1/tenants/acme/effects/" + url.PathEscape(id) }
	for path, want := range map[string]int{
		effect(mine): 200, effect(others): 404, effect(nobodys): 404, effect("acme/000000000099|greet"): 404,
		"/v1/tenants/acme/effects?bot=" + servertest.BotID: 200, "/v1/tenants/acme/effects?bot=bot-2": 404, "/v1/tenants/acme/effects?bot=bot-9": 404,
		"/v1/tenants/acme/effects": 403, "/v1/tenants/acme/effects?bot=": 403,
		"/v1/tenants/acme/bots/" + servertest.BotID: 200, "/v1/tenants/acme/bots/bot-2": 404, "/v1/tenants/acme/bots/bot-9": 404, "/v1/tenants/acme/bots": 200,
		"/v1/tenants/acme/cards?bot=" + servertest.BotID: 200, "/v1/tenants/acme/cards?bot=bot-2": 404, "/v1/tenants/acme/cards": 403,
		"/v1/tenants/acme/cards/carried": 200, "/v1/tenants/acme/cards/not-carried": 404,
		"/v1/tenants/other/effects?bot=" + servertest.BotID:               404,
		"/v1/tenants/acme/effects?bot=" + servertest.BotID + "&bot=bot-2": 422,
	} {
		require.Equal(t, want, b.get(t, bot, path).Status, path)
	}
	require.Equal(t, b.get(t, bot, effect("acme/000000000099|greet")).Body, b.get(t, bot, effect(others)).Body)
	p := b.page(t, bot, "/v1/tenants/acme/effects?limit=100&bot="+servertest.BotID)
	require.NotEmpty(t, p.Items)
	for _, e := range p.Items {
		require.Equal(t, servertest.BotID, e.Bot)
	}
	require.Equal(t, "text", body[CardDetail](t, b.get(t, bot, "/v1/tenants/acme/cards/carried"), 200).Body)
	bots := body[Page[Bot]](t, b.get(t, bot, "/v1/tenants/acme/bots"), 200)
	require.Len(t, bots.Items, 1, "so that the command line finds it by its name")
	require.Equal(t, servertest.BotID, bots.Items[0].Name)
	before := b.state(t)
	for op, c := range b.writes(t) {
		before = b.state(t) // the table makes rows
		a := b.write(t, bot, c)
		require.Contains(t, []int{403, 404}, a.Status, op)
	}
	require.Equal(t, before, b.state(t))
	reads, _ := b.operations(t)
	for op, path := range calls() {
		if _, marked := reads[op].Metadata["bot"]; !marked && op != aboutCaller {
			require.Equal(t, 403, b.get(t, bot, path).Status, op)
		}
	}
}

// A token that is revoked on one replica is refused by the others immediately.
func TestARevocationHoldsEverywhere(t *testing.T) {
	t.Parallel()
	one := setup(t)
	two := New(Params{Store: one.Mem, Sealer: one.Sealer, Logger: zerolog.Nop()})
	admin, editor := one.token(t, ""), one.tokenAs(t, TokenParams{ID: "tok-9", Name: "e", Role: trigger.RoleEditor, TenantID: "acme"})
	ask := func() int {
		req := httptest.NewRequest(http.MethodGet, "/v1/tenants/acme/effects", http.NoBody)
		req.Header.Set("Authorization", "Bearer "+editor)
		w := httptest.NewRecorder()
		two.ServeHTTP(w, req)
		return w.Code
	}
	require.Equal(t, 200, ask())
	require.Equal(t, 200, one.get(t, editor, "/v1/tenants/acme/effects").Status)
	require.Equal(t, 200, one.post(t, admin, "/v1/tokens/tok-9/revoke", "").Status)
	require.Equal(t, 401, ask())
	require.Equal(t, 401, one.get(t, editor, "/v1/tenants/acme/effects").Status)
	require.Equal(t, 200, one.post(t, admin, "/v1/tokens/tok-9/revoke", "").Status, "again is no error")
	require.Equal(t, 404, one.post(t, admin, "/v1/tokens/tok-8/revoke", "").Status)
}

// fetcherFunc implements Fetcher.
type fetcherFunc func() []engine.Fetched

func (f fetcherFunc) Fetch(context.Context, *trigger.Bot, engine.Fetch) ([]engine.Fetched, error) {
	return f(), nil
}

// A fetch that waits gets no launch if its token is revoked meanwhile.
func TestARevocationEndsAFetch(t *testing.T) {
	t.Parallel()
	b := setup(t)
	editor := b.tokenAs(t, TokenParams{ID: "tok-9", Name: "e", Role: trigger.RoleEditor, TenantID: "acme"})
	require.Equal(t, 201, b.post(t, editor, "/v1/tenants/acme/bots", `{"name":"me","kind":"pull"}`).Status)
	fetch := func() int {
		return b.post(t, editor, "/v1/tenants/acme/bots/me/fetch", `{"fetch":"f-0000001","instance":"one"}`).Status
	}
	b.api.Fetcher = fetcherFunc(func() []engine.Fetched { return []engine.Fetched{{Key: "k", Body: "{}"}} })
	require.Equal(t, 200, fetch())
	b.api.Fetcher = fetcherFunc(func() []engine.Fetched {
		b.revoke(t, "tok-9")
		return []engine.Fetched{{Key: "k", Body: "{}"}}
	})
	require.Equal(t, 401, fetch())
}

// Calls that a valid token does not allow are logged, at a limited rate.
func TestRefusedCallsAreLogged(t *testing.T) {
	t.Parallel()
	b := setup(t)
	viewer := b.token(t, "acme")
	for range 50 {
		require.Equal(t, 404, b.get(t, viewer, "/v1/tenants/other/effects").Status)
	}
	require.Contains(t, b.Logs.String(), `"operation":"list-effects","status":404,"message":"API: a call was denied for its token"`)
	require.Less(t, strings.Count(b.Logs.String(), "a call was denied for its token"), 50)
}

// HEAD needs the same role as GET, and is not in the audit log.
func TestHeadReads(t *testing.T) {
	t.Parallel()
	b := filled(t)
	viewer := b.token(t, "acme")
	bot := b.tokenAs(t, TokenParams{Name: "b", Role: trigger.RoleBot, TenantID: "acme", BotID: servertest.BotID})
	head := func(token, path string) int {
		return b.write(t, token, call{method: http.MethodHead, path: path}).Status
	}
	for op, path := range calls() {
		require.Equal(t, 200, head(viewer, path), op)
	}
	require.Equal(t, 200, head(bot, "/v1/tenants/acme/effects?bot="+servertest.BotID))
	require.Equal(t, 404, head(bot, "/v1/tenants/acme/effects?bot=bot-9"))
	require.Equal(t, 403, head(bot, "/v1/tenants/acme/events"))
	require.Equal(t, 401, head("", "/v1/tenants/acme/events"))
	require.Equal(t, 404, head(viewer, "/v1/tenants/other/events"))
	b.entries(t, "acme", 0)
}

func TestTokens(t *testing.T) {
	t.Parallel()
	b := filled(t)
	viewer, admin := b.token(t, "acme"), b.token(t, "")
	revoked, text, err := TokenCreate(t.Context(), b.Mem, TokenParams{Name: "revoked", Role: trigger.RoleViewer, TenantID: "acme"})
	require.NoError(t, err)
	b.revoke(t, revoked.ID)
	expired := b.token(t, "acme")
	stored, err := b.Mem.TokenByHash(t.Context(), tokenHash(expired))
	require.NoError(t, err)
	stored.ID, stored.Hash, stored.ExpiresAt = "expired", tokenHash(TokenPrefix+"expired"), b.Mem.Now()
	require.NoError(t, b.Mem.Tokens().Save(t.Context(), stored))

	for op, path := range calls() {
		for name, header := range map[string]string{
			"none": "", "no scheme": viewer, "another scheme": "Basic " + viewer, "no token": "Bearer", "an empty one": "Bearer ",
			"no prefix": "Bearer " + strings.TrimPrefix(viewer, TokenPrefix), "cut": "Bearer " + viewer[:len(viewer)-1],
			"longer": "Bearer " + viewer + "x", "very long": "Bearer " + TokenPrefix + strings.Repeat("x", 10_000),
			"unknown": "Bearer " + TokenPrefix + "s3cret-x'{$ne}", "the hash": "Bearer " + TokenPrefix + tokenHash(viewer),
			"revoked": "Bearer " + text, "expired": "Bearer " + TokenPrefix + "expired",
		} {
			req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, b.URL+path, http.NoBody)
			require.NoError(t, err)
			if header != "" {
				req.Header.Set("Authorization", header)
			}
			a := b.do(t, req)
			require.Equal(t, http.StatusUnauthorized, a.Status, "%s, %s", op, name)
			require.Equal(t, "Bearer", a.Header.Get("WWW-Authenticate"))
			require.Contains(t, a.problem(t).Detail, "token")
		}
		for name, token := range map[string]string{"viewer": viewer, "admin": admin} {
			a := b.get(t, token, path)
			require.Equal(t, http.StatusOK, a.Status, "%s, %s: %s", op, name, a.Body)
			want := "application/json"
			if op == "stream-events" {
				want = "text/event-stream"
			}
			require.Equal(t, want, a.Header.Get("Content-Type"))
		}
		req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, b.URL+path, http.NoBody)
		require.NoError(t, err)
		req.Header.Set("Authorization", "bearer  "+viewer+" ") // RFC 9110: the scheme ignores case
		require.Equal(t, http.StatusOK, b.do(t, req).Status, op)
	}
}

func TestARevocationHoldsAtOnce(t *testing.T) {
	t.Parallel()
	b := filled(t)
	token, text, err := TokenCreate(t.Context(), b.Mem, TokenParams{Name: "x", Role: trigger.RoleAdmin, TTL: time.Hour})
	require.NoError(t, err)
	b.Hidden = append(b.Hidden, text, token.Hash)
	for _, path := range calls() {
		require.Equal(t, http.StatusOK, b.get(t, text, path).Status)
	}
	b.revoke(t, token.ID)
	for _, path := range calls() {
		require.Equal(t, http.StatusUnauthorized, b.get(t, text, path).Status)
	}
}

// A viewer gets the same response for another tenant as for one that does not exist.
func TestAViewerSeesOneTenant(t *testing.T) {
	t.Parallel()
	b := filled(t)
	b.rows(t, "other", 1)
	viewer := b.token(t, "other")
	want := b.get(t, viewer, "/v1/tenants/other/effects/"+url.PathEscape(trigger.EffectID("other/000000000009", "greet")))
	require.Equal(t, http.StatusNotFound, want.Status)
	want.problem(t)
	want.Header.Del("Date")
	paths := map[string]string{
		"a card that is not there": "/v1/tenants/other/cards/" + servertest.IssueCard(),
		"another tenant's effect":  "/v1/tenants/other/effects/" + url.PathEscape(trigger.EffectID("acme/000000000001", "greet")),
	}
	for op, path := range calls() {
		if op == aboutCaller {
			continue
		}
		paths[op] = path
		paths[op+", no such tenant"] = strings.Replace(path, "/acme/", "/nobody/", 1)
		paths[op+", no tenant's name"] = strings.Replace(path, "/acme/", "/s3cret-x'%7B$ne%7D/", 1)
		sep := "?"
		if strings.Contains(path, "?") {
			sep = "&"
		}
		paths[op+", bad parameters"] = path + sep + "limit=s3cret&state=s3cret&after=s3cret"
	}
	for name, path := range paths {
		got := b.get(t, viewer, path)
		got.Header.Del("Date")
		require.Equal(t, want, got, name)
	}

	t.Log("its own it sees")
	var page Page[Effect]
	a := b.get(t, viewer, "/v1/tenants/other/effects")
	require.Equal(t, http.StatusOK, a.Status)
	require.NoError(t, json.Unmarshal([]byte(a.Body), &page))
	require.Len(t, page.Items, 1)
	require.Equal(t, "other/000000000001|greet", page.Items[0].ID)

	t.Log("an admin sees all of them")
	admin := b.token(t, "")
	for _, tenant := range []string{"acme", "other"} {
		a := b.get(t, admin, "/v1/tenants/"+tenant+"/effects")
		require.Equal(t, http.StatusOK, a.Status)
		require.Contains(t, a.Body, tenant+"/000000000001|greet")
	}
}
