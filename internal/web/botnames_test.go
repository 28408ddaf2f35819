package web

import (
	"context"
	"encoding/json"
	"fmt"
	"html"
	"net/http"
	"regexp"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// namesOf decodes names in which words such as $mona stand for ids.
func namesOf(t *testing.T, text string) (names *trigger.BodyNames) {
	t.Helper()
	require.NoError(t, json.Unmarshal([]byte(hexed(text)), &names))
	return names
}

func TestABotWithNamesGetsThem(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newHexSite(t)
		s.post(s.member, "/bots", `{"name":"hook","url":"https://customer.example","names":true}`)
		s.post(s.member, "/bots", `{"name":"plain","url":"https://customer.example"}`)
		s.post(s.editor, "/bots", `{"name":"copy","url":"https://app.example/feed","names":true}`)
		s.createNamed("$one", "#51", `,"labels":["$bug","$never"],"assignees":["$left"]`)
		for _, bot := range []string{"hook", "plain"} {
			s.post(s.member, "/subscriptions", fmt.Sprintf(`{"name":%q,"on":{"board":"$site","to":"$done"},"bot":%[1]q}`, bot))
		}
		s.post(s.editor, "/subscriptions", `{"name":"sync","feed":true,"compact":true,"bot":"copy"}`)
		s.change("$one", `"move":"$done"`)

		want := namesOf(t, `{"card":"#51","url":"https://app.example/cards/$one","board":"Website","columns":{"$todo":"To do","$done":"Done"},
			"labels":{"$bug":"Bug","$never":"a deleted label"},"people":{"$mona":"Mona Lisa","$left":"Lee"}}`)
		assert.Equal(t, want, s.take("hook")[0].Names)
		assert.Nil(t, s.take("plain")[0].Names)
		s.post(s.editor, "/subscriptions/sync/run", `{"card":"#51"}`)
		assert.Equal(t, "Done", s.take("copy")[0].Names.Columns[hexed("$done")])

		s.post(s.member, "/bots/hook/test", "")
		sample := s.take("hook")[0].Names
		assert.Equal(t, "TEST-1", sample.Card)
		assert.Equal(t, "https://app.example/cards/test", sample.URL)
		assert.Equal(t, map[string]string{hexed("$bug"): "Bug"}, sample.Labels)

		s.post(s.member, "/subscriptions", `{"name":"weekly","on":{"schedule":"0 9 1 6 *"},"bot":"hook"}`)
		s.post(s.member, "/subscriptions/weekly/run", `{}`)
		cardless := s.take("hook")[0].Names
		assert.Empty(t, cardless.Card+cardless.URL+cardless.Board)
		assert.Equal(t, map[string]string{}, cardless.Labels, "a receiver needs no check for null")
	})
}

func TestW12_NamesAreThoseOfTheFirstAttempt(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newHexSite(t)
		s.post(s.member, "/bots", `{"name":"m-down","url":"https://customer.example","names":true}`)
		s.post(s.member, "/subscriptions", `{"name":"call","on":{"kinds":["card.created"]},"bot":"m-down"}`)
		send := s.Launch
		s.Launch = func(ctx context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
			row, err := s.Mem.EffectGet(ctx, r.TenantID, r.EffectID)
			if assert.NoError(t, err) {
				assert.Contains(t, row.Rendered, `"board":"Website"`, "a crash now would lose the names")
			}
			return send(ctx, r)
		}
		s.createNamed("$one", "#51", `,"labels":["$bug"]`)
		first := s.take("m-down")[0].Names

		s.website.Title = "Homepage"
		s.website.Labels[0].Name = "Defect"
		s.declare()
		s.take("m-down")
		time.Sleep(10 * time.Minute)
		assert.Equal(t, first, s.take("m-down")[0].Names)
	})
}

func TestTheFormSetsNames(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newHexSite(t)
		save := func(v *visitor, page string, fields ...string) seen {
			return v.post(t, "/w/acme/bots/"+page, append([]string{"kind", "http", "url", "https://customer.example"}, fields...)...)
		}
		hasNames := func(name string) bool {
			bots, err := s.Mem.Bots().List(t.Context(), "acme")
			require.NoError(t, err)
			for i := range bots {
				if bots[i].Name() == name {
					return bots[i].Names
				}
			}
			require.Fail(t, "no bot "+name)
			return false
		}
		member := s.signedIn(s.member)
		save(member, "new", "name", "zap")
		assert.True(t, hasNames("m-zap"))
		save(member, "m-zap/edit", "etag", "*", "body", `{"text": "Hello"}`)
		assert.False(t, hasNames("m-zap"))
		save(member, "new", "name", "ping", "http_method", "GET")
		assert.False(t, hasNames("m-ping"))

		editor := s.signedIn(s.editor)
		save(editor, "new", "name", "crm", "names", "", "names", "on")
		assert.True(t, hasNames("crm"))
		assert.Contains(t, editor.get(t, "/w/acme/bots/crm/edit").Body, `name="names" checked`)
		rejected := save(editor, "crm/edit", "etag", "*", "names", "on", "body", `{"text": "Hello"}`)
		assert.Equal(t, http.StatusUnprocessableEntity, rejected.Status)
		assert.Contains(t, rejected.Body, "is only for the default body")
		save(editor, "crm/edit", "etag", "*", "names", "")
		assert.False(t, hasNames("crm"))
	})
}

func TestAMemberSeesAWebhooksSecretOnceByReplacingIt(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newHexSite(t)
		s.post(s.member, "/bots", `{"name":"m-hook","url":"https://customer.example","names":true}`)
		v := s.signedIn(s.member)
		const page = "/w/acme/bots/m-hook"
		shown := regexp.MustCompile(`id="new-secret">([^<]+)<`).FindStringSubmatch(v.post(t, page+"/secret").Body)
		require.NotNil(t, shown)
		assert.NotContains(t, v.get(t, page).Body, shown[1])

		v.post(t, page+"/secret", "do", "finish")
		s.post(s.member, "/bots/m-hook/test", "")
		s.mu.Lock()
		defer s.mu.Unlock()
		assert.Equal(t, html.UnescapeString(shown[1]), string(s.launches[len(s.launches)-1].Secret))
	})
}
