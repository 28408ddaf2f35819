package api

import (
	"context"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/store/seal"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/launch"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// During a rotation a bot that knows only one of the two secrets can verify every launch.
func TestABotsSecretIsRotated(t *testing.T) {
	t.Parallel()
	launcher := launch.NewHTTP(launch.HTTPParams{Networks: launch.Loopback})
	t.Cleanup(launcher.Close)
	b := setup(t)
	b.Launch = launcher.Launch
	b.run(t)
	editor := b.role(t, trigger.RoleEditor, "acme", "e")
	type got struct {
		header http.Header
		body   []byte
	}
	launches := make(chan got, 10)
	bot := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		text, _ := io.ReadAll(r.Body)
		launches <- got{r.Header, text}
	}))
	t.Cleanup(bot.Close)

	status, old := b.Raw(t, editor, "POST", "acme/bots", `{"name":"fixer","url":"`+bot.URL+`/run?token=s3cret"}`)
	require.Equal(t, 201, status)
	require.True(t, strings.HasPrefix(old, "whsec_"))
	all := body[Page[Bot]](t, b.ask(t, editor, "GET", "acme/bots", "", ""), 200)
	fixer := all.Items[0]
	if fixer.Name != "fixer" {
		fixer = all.Items[1]
	}
	require.Equal(t, bot.URL+"/***", fixer.URL)
	at := "acme/bots/" + fixer.Name
	require.Equal(t, 201, b.ask(t, editor, "POST", "acme/subscriptions", `{"name":"fix","bot":"`+fixer.Name+`","on":{"kinds":["card.created"]}}`, "").Status)

	n := 0
	verified := func(secret string) bool {
		n++
		require.Equal(t, tracker.KindCreated, b.merge(t, servertest.Changed(t, "issues.opened", map[string]any{"issue.number": n})).Kind)
		l := servertest.Recv(t, launches)
		key, err := launch.ParseSecret(secret)
		require.NoError(t, err)
		return launch.Verify(key, l.header, l.body, time.Now(), launch.VerifyToleranceDefault) == nil
	}
	require.True(t, verified(old))
	require.False(t, verified("another secret of the bot"))

	status, next := b.Raw(t, editor, "POST", at+"/secret", "")
	require.Equal(t, 200, status)
	require.NotEqual(t, old, next)
	require.True(t, verified(old), "it has not switched yet")
	require.True(t, verified(next), "it has")
	require.NotZero(t, body[Bot](t, b.ask(t, editor, "GET", at, "", ""), 200).RotatingSince)
	requireRefused(t, b.ask(t, editor, "POST", at+"/secret", "", ""), 409)
	require.Equal(t, 204, b.ask(t, editor, "DELETE", at+"/secret/previous", "", "").Status)
	requireRefused(t, b.ask(t, editor, "DELETE", at+"/secret/previous", "", ""), 409)
	requireRefused(t, b.ask(t, editor, "DELETE", at+"/secret/next", "", ""), 409)
	require.True(t, verified(next))
	require.False(t, verified(old), "its time is over")
	require.Zero(t, body[Bot](t, b.ask(t, editor, "GET", at, "", ""), 200).RotatingSince)

	// Cancel a rotation to a secret that the caller chose.
	given := "given-of-the-caller-77"
	b.Hidden = append(b.Hidden, given)
	for range 2 { // again is the same
		status, made := b.Raw(t, editor, "POST", at+"/secret", `{"secret":"`+given+`"}`)
		require.Equal(t, 200, status)
		require.Empty(t, made, "what was given is not repeated")
	}
	require.True(t, verified(given))
	require.Equal(t, 204, b.ask(t, editor, "DELETE", at+"/secret/next", "", "").Status)
	require.False(t, verified(given))
	require.True(t, verified(next))
}

// A token that the bot's side made is sent as it is. There is nothing to rotate: a new one is
// sent from now on.
func TestATokenReplacesTheOldOne(t *testing.T) {
	t.Parallel()
	launcher := launch.NewHTTP(launch.HTTPParams{Networks: launch.Loopback})
	t.Cleanup(launcher.Close)
	b := setup(t)
	b.Launch = launcher.Launch
	b.run(t)
	editor := b.role(t, trigger.RoleEditor, "acme", "e")
	got := make(chan string, 10)
	bot := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { got <- r.Header.Get("Authorization") }))
	t.Cleanup(bot.Close)
	const old, next = "whsec_old/token", "next-token"
	b.Hidden = append(b.Hidden, old, next)
	spec := `{"name":"agent","url":"` + bot.URL + `","headers":{"Authorization":"Bearer ${secret}"}`
	a := b.ask(t, editor, "POST", "acme/bots", spec+"}", "")
	requireRefused(t, a, 422, "body.secret") // none is made
	require.Equal(t, 201, b.ask(t, editor, "POST", "acme/bots", spec+`,"secret":"`+old+`"}`, "").Status)
	require.Equal(t, 201, b.ask(t, editor, "POST", "acme/subscriptions", `{"name":"fix","bot":"agent","on":{"kinds":["card.created"]}}`, "").Status)
	b.merge(t, servertest.Changed(t, "issues.opened", map[string]any{"issue.number": 1}))
	require.Equal(t, "Bearer "+old, servertest.Recv(t, got))

	requireRefused(t, b.ask(t, editor, "POST", "acme/bots/agent/secret", "", ""), 422, "body.secret")
	rotated := body[Bot](t, b.ask(t, editor, "POST", "acme/bots/agent/secret", `{"secret":"`+next+`"}`, ""), 200)
	require.Zero(t, rotated.RotatingSince)
	require.Equal(t, map[string]string{"Authorization": "Bearer ${secret}"}, rotated.Headers)
	b.merge(t, servertest.Changed(t, "issues.opened", map[string]any{"issue.number": 2}))
	require.Equal(t, "Bearer "+next, servertest.Recv(t, got))
}

// An editor never sees a token. So an edit can't have it sent to a server of the editor's.
func TestAnEditSendsNoTokenElsewhere(t *testing.T) {
	t.Parallel()
	b := setup(t)
	editor := b.role(t, trigger.RoleEditor, "acme", "e")
	const token = "token-of-the-service"
	b.Hidden = append(b.Hidden, token)
	with := func(fields, secret string) string {
		return `{"name":"agent",` + fields + secret + `,"headers":{"Authorization":"Bearer ${secret}"}}`
	}
	const given, stored = `,"secret":"` + token + `"`, `"url":"https://a.example/v1"`
	require.Equal(t, 201, b.ask(t, editor, "POST", "acme/bots", with(stored, given), "").Status)
	require.Equal(t, 200, b.ask(t, editor, "PUT", "acme/bots/agent", with(stored+`,"retry_for":"1h"`, ""), "*").Status)
	for _, fields := range []string{`"url":"https://b.example/v1"`, stored + `,"reports":true,"stop_url":"https://b.example/"`} {
		a := b.ask(t, editor, "PUT", "acme/bots/agent", with(fields, ""), "*")
		requireRefused(t, a, 422, "body.secret")
		require.Contains(t, a.Body, "this edit changes where or how it is sent")
		require.Equal(t, 200, b.ask(t, editor, "PUT", "acme/bots/agent", with(fields, given), "*").Status)
	}
	// A bot that needs no secret has none then, which a later edit could have sent.
	require.Equal(t, 200, b.ask(t, editor, "PUT", "acme/bots/agent", `{"name":"agent","kind":"pull"}`, "*").Status)
	requireRefused(t, b.ask(t, editor, "PUT", "acme/bots/agent", with(`"url":"https://b.example/v1"`, ""), "*"), 422, "body.secret")

	// One that signs never leaves triggerd.
	require.Equal(t, 200, b.ask(t, editor, "PUT", "acme/bots/implementer", `{"name":"implementer","url":"https://b.example/"}`, "*").Status)
	requireRefused(t, b.ask(t, editor, "PUT", "acme/bots/implementer", `{"name":"implementer","url":"https://b.example/${secret}"}`, "*"), 422, "body.secret")
}

// A hook's token is never shown, and an edit can't have it sent to a server of the editor's.
func TestAHooksTokenStaysWhereItBelongs(t *testing.T) {
	t.Parallel()
	b := setup(t)
	editor := b.role(t, trigger.RoleEditor, "acme", "e")
	const token = "ghp_of0the1hook2"
	private, err := rsa.GenerateKey(rand.Reader, 2048)
	require.NoError(t, err)
	key := string(pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(private)}))
	b.Hidden = append(b.Hidden, token, strings.Split(key, "\n")[1])
	with := func(fields, token string) string {
		text, err := json.Marshal(token)
		require.NoError(t, err)
		return strings.Replace(goodHook, "}}", "}"+fields+`,"token":`+string(text)+"}", 1)
	}
	edit := func(fields, token string) answer {
		return b.ask(t, editor, "PUT", "acme/hooks/fresh", with(fields, token), "*")
	}
	opened := func() string {
		hook, err := b.Mem.Hooks().Get(t.Context(), "acme", "fresh")
		require.NoError(t, err)
		text, err := b.Sealer.Open(trigger.HookOwner("acme", hook.ID), hook.Token)
		require.NoError(t, err)
		return string(text)
	}
	const project, elsewhere, app = `,"project":"https://github.com/orgs/octo/projects/5"`, `,"server":"https://b.example"`, `,"app_id":7`
	for fields, token := range map[string]string{project: "", app: "", `,"pull_requests":true`: "two words", app + project: token, `,"writes":{}`: key} {
		requireRefused(t, b.ask(t, editor, "POST", "acme/hooks", with(fields, token), ""), 422, "body.token")
	}
	status, _ := b.Raw(t, editor, "POST", "acme/hooks", with("", ""))
	require.Equal(t, 201, status)
	require.False(t, body[Hook](t, b.ask(t, editor, "GET", "acme/hooks/fresh", "", ""), 200).HasToken)
	requireRefused(t, edit(project, ""), 422, "body.token")
	require.True(t, body[Hook](t, edit(project, token), 200).HasToken)
	require.True(t, body[Hook](t, edit(project, ""), 200).HasToken, "it stays")
	requireRefused(t, edit("", ""), 422, "body.token") // every repository that sends webhooks
	require.Equal(t, 200, edit("", token).Status)
	require.Equal(t, 200, edit(`,"server":"https://github.com"`, "").Status, "that is the default")
	require.Equal(t, token, opened())

	for _, moved := range []string{elsewhere, app} {
		requireRefused(t, edit(moved, ""), 422, "body.token")
	}
	require.Contains(t, edit(elsewhere, "").Body, "this edit changes where or how it is sent")
	requireRefused(t, edit(elsewhere, token), 422, "body.secret") // the other server would get the old one
	require.Equal(t, 200, edit(app, key).Status)
	require.Equal(t, key, opened())
	require.Equal(t, 200, edit(app, "").Status)

	t.Log("an App may be installed for others, too")
	const repos = app + `,"repositories":["octo/hello"]`
	requireRefused(t, edit(repos, ""), 422, "body.token")
	require.Equal(t, 200, edit(repos, key).Status)
	require.Equal(t, 200, edit(app+`,"repositories":["Octo/Hello"]`, "").Status)
	for _, other := range []string{`,"repositories":["octo/hello","eve/hello"]`, `,"repositories":["octo/*"]`, project} {
		requireRefused(t, edit(app+other, ""), 422, "body.token")
	}
	requireRefused(t, edit("", ""), 422, "body.token")
}

// A bot's own body is shown as the JSON that was sent, and a wrong expression is refused with its
// place.
func TestOwnBodyOfABot(t *testing.T) {
	t.Parallel()
	b := setup(t)
	editor := b.role(t, trigger.RoleEditor, "acme", "e")
	const spec = `{"name":"chat","url":"http://h/","body":{"text":"${card.title}\n<b>","n":[1.50]},"answer":{"run_id":"answer.id"}}`
	a := b.ask(t, editor, "POST", "acme/bots", spec, "")
	require.Equal(t, 201, a.Status, a.Body)
	require.Contains(t, a.Body, `"body":{"n":[1.50],"text":"${card.title}\n`)
	require.Empty(t, body[Bot](t, a, 201).Secret, "it needs none")
	requireRefused(t, b.ask(t, editor, "PUT", "acme/bots/chat", strings.Replace(spec, "title", "titel", 1), "*"), 422, "body.body.text")
	requireRefused(t, b.ask(t, editor, "PUT", "acme/bots/chat", strings.Replace(spec, `"answer.id"`, `"answer.id +"`, 1), "*"), 422, "body.answer.run_id")
	requireRefused(t, b.ask(t, editor, "PUT", "acme/bots/chat", `{"name":"chat","url":"http://h/"}`, "*"), 422, "body.secret")
}

func TestRefusedSecrets(t *testing.T) {
	t.Parallel()
	b := setup(t)
	ctx := t.Context()
	editor := b.role(t, trigger.RoleEditor, "acme", "e")
	for _, kind := range []string{"bots/" + servertest.BotID, "hooks/" + servertest.HookID} {
		at := "acme/" + kind + "/secret"
		requireRefused(t, b.ask(t, editor, "POST", at, `{"secret":"s3cret"}`, ""), 422, "body.secret")
		requireRefused(t, b.ask(t, editor, "POST", at, `{"secret":{"$ne":""}}`, ""), 422, "body.secret")
		requireRefused(t, b.ask(t, editor, "POST", at, `{"secret":"`+strings.Repeat("s3cret", 700)+`"}`, ""), 422, "body.secret")
		requireRefused(t, b.ask(t, editor, "POST", at, `{"secret":"`+map[string]string{"bots/" + servertest.BotID: servertest.BotSecret, "hooks/" + servertest.HookID: servertest.HookSecret}[kind]+`"}`, ""), 422, "body.secret")
		requireRefused(t, b.ask(t, editor, "POST", at, "", `"7"`), 412)
		requireRefused(t, b.ask(t, editor, "DELETE", at+"/previous", "", `"7"`), 412)
		requireRefused(t, b.ask(t, editor, "DELETE", at+"/next", "", ""), 409)
	}
	requireRefused(t, b.ask(t, editor, "POST", "acme/bots", `{"name":"x","url":"http://h/","secret":"whsec_s3cret"}`, ""), 422, "body.secret")
	requireRefused(t, b.ask(t, editor, "PUT", "acme/bots/"+servertest.BotID, `{"name":"implementer","url":"http://h/","secret":"s3cret"}`, "*"), 422, "body.secret")

	// The server has another seal key than the replicas, or none.
	key, err := seal.ParseKey(seal.NewKey())
	require.NoError(t, err)
	another, err := seal.New(key)
	require.NoError(t, err)
	bots, err := b.Mem.Bots().List(ctx, "acme")
	require.NoError(t, err)
	hooks, err := b.Mem.Hooks().List(ctx, "acme")
	require.NoError(t, err)
	for _, sealer := range []trigger.Sealer{another, seal.Missing{}} {
		b.api.Sealer = sealer
		for _, text := range []string{"", `{"secret":"0123456789abcdefs3cret"}`} {
			for _, kind := range []string{"bots/" + servertest.BotID, "hooks/" + servertest.HookID} {
				a := b.ask(t, editor, "POST", "acme/"+kind+"/secret", text, "")
				requireRefused(t, a, 409)
				require.Contains(t, a.problem(t).Detail, "seal key")
			}
		}
	}
	for kind, good := range map[string]string{"bots": goodBot, "hooks": goodHook} {
		a := b.ask(t, editor, "POST", "acme/"+kind, good, "")
		requireRefused(t, a, 409)
		require.Contains(t, a.problem(t).Detail, "TRIGGERD_SEAL_KEY")
	}
	// Operations that need no seal key work without one.
	require.Equal(t, 200, b.ask(t, editor, "GET", "acme/bots/"+servertest.BotID, "", "").Status)
	after, err := b.Mem.Bots().List(ctx, "acme")
	require.NoError(t, err)
	require.Equal(t, bots, after)
	hooksAfter, err := b.Mem.Hooks().List(ctx, "acme")
	require.NoError(t, err)
	require.Equal(t, hooks, hooksAfter)
	require.Equal(t, 200, b.ask(t, editor, "PUT", "acme/bots/"+servertest.BotID, strings.Replace(goodBot, "fresh", servertest.BotID, 1), `"1"`).Status)
	bot, err := b.Mem.Bots().Get(ctx, "acme", servertest.BotID)
	require.NoError(t, err)
	require.Equal(t, bots[0].Secret, bot.Secret, "an edit leaves the secret")
}

func TestRefusedBotsAndHooks(t *testing.T) {
	t.Parallel()
	b := setup(t)
	editor := b.role(t, trigger.RoleEditor, "acme", "e")
	bot, hook := "acme/bots/"+servertest.BotID, "acme/hooks/"+servertest.HookID
	for _, c := range []struct{ path, from, to, field string }{
		{bot, "http://127.0.0.1:1/run", "ftp://h/s3cret", "body.url"},
		{bot, "http://127.0.0.1:1/run", "http://u:s3cret@h/", "body.url"},
		{bot, "http://127.0.0.1:1/run", "http://h/#s3cret", "body.url"},
		{bot, "http://127.0.0.1:1/run", "", "body.url"},
		{bot, "http://127.0.0.1:1/run", "http://h/" + strings.Repeat("s3cret", 400), "body.url"},
		{bot, "http://127.0.0.1:1/run", "http://another/***", "body.url"},
		{bot, `"url"`, `"replay":"s3cret","url"`, "body.replay"},
		{hook, "github", "s3cret", "body.provider"},
		{hook, "issues", "s3cret", "body.board"},
		{hook, `"todo"`, `"s3cret"`, "body.columns.open"},
		{hook, `"done"`, `"s3cret"`, "body.columns.closed"},
		{hook, `"done"`, `null`, "body.columns.closed"},
	} {
		good := goodBot
		if c.path == hook {
			good = goodHook
		}
		bad := strings.Replace(good, c.from, c.to, 1)
		require.NotEqual(t, good, bad)
		name := c.path[strings.LastIndex(c.path, "/")+1:]
		requireRefused(t, b.ask(t, editor, "PUT", c.path, strings.Replace(bad, "fresh", name, 1), "*"), 422, c.field)
		list, _, _ := strings.Cut(c.path, "-1")
		requireRefused(t, b.ask(t, editor, "POST", list[:strings.LastIndex(list, "/")], bad, ""), 422, c.field)
	}
	// Parts of a URL that may be a token are masked. If the masked URL is sent back, the
	// stored one stays.
	for _, secret := range []string{"http://h/run?token=s3cret", "http://h/services/T01/s3cret-s3cret", "http://h?s3cret"} {
		for _, url := range []string{secret, "http://h/***"} {
			got := body[Bot](t, b.ask(t, editor, "PUT", bot, strings.NewReplacer("fresh", servertest.BotID, "http://127.0.0.1:1/run", url).Replace(goodBot), "*"), 200)
			require.Equal(t, "http://h/***", got.URL)
			stored, err := b.Mem.Bots().Get(context.WithoutCancel(t.Context()), "acme", servertest.BotID)
			require.NoError(t, err)
			require.Equal(t, secret, stored.URL)
		}
	}
}
