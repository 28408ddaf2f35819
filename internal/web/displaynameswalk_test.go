package web

import (
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/net/html"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/store/member"
	"github.com/triggerd/triggerd/internal/testing/pagetext"
	"github.com/triggerd/triggerd/internal/web/gallery"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// busyHexSite is a hexSite with triggers, launches and a history. Its application has removed things that they name.
func busyHexSite(t *testing.T) *hexSite {
	t.Helper()
	s := newHexSite(t)
	s.post(s.editor, "/subscriptions", `{"name":"sync","feed":true,"bot":"app"}`)
	s.post(s.editor, "/subscriptions", `{"name":"theirs","on":{"board":"$site","to":"$ice"},"do":{"add_labels":["$old"]}}`)
	s.post(s.member, "/bots", `{"name":"m-broken","url":"https://customer.example"}`)
	s.post(s.member, "/bots", `{"name":"m-news","kind":"slack","url":"https://slack.example/news"}`)
	s.post(s.member, "/bots", `{"name":"m-worker","url":"https://customer.example/work","reports":true}`)
	for name, spec := range map[string]string{
		"tell":    `"on":{"board":"$site","to":"$done"},"bot":"m-news"`,
		"fail":    `"on":{"board":"$site","to":"$done"},"if":{"assignees":["$mona"]},"bot":"m-broken"`,
		"work":    `"on":{"board":"$site","to":"$done"},"bot":"m-worker"`,
		"gone":    `"on":{"board":"$site","kinds":["card.commented"]},"do":{"add_labels":["$evil"]}`,
		"poison":  `"on":{"board":"$site","kinds":["card.commented"]},"when":"card.labels[9] == 'a'","bot":"m-news"`,
		"ask":     `"on":{"board":"$site","to":"$done"},"approve":true,"bot":"m-news"`,
		"triage":  `"on":{"board":"$site","kinds":["card.labeled"],"actors":["$mona"]},"if":{"labels_all":["$bug"]},"do":{"move":"$ice","assign":["$eve","$left"],"add_labels":["$evil"]}`,
		"spend":   `"if":{"labels_all":["$old"]},"consume":["$old"],"bot":"m-news"`,
		"missing": `"on":{"board":"$site","to":"$todo"},"if":{"labels_all":["$evil"],"labels_none":["$old"]},"when":"!('$bug' in card.labels) && !('$old' in card.labels)","bot":"m-news"`,
		"nudge":   `"on":{"board":"$site"},"if":{"columns":["$todo"]},"idle":"3d","do":{"add_labels":["$bug"],"assign":["$mona"],"comment":"@${card.assignees} Any news?"}`,
		"leave":   `"on":{"board":"$site"},"if":{"columns":["$todo"]},"for":"2d","bot":"m-news"`,
		"weekly":  `"on":{"schedule":"0 9 * * 1","board":"$site"},"if":{"labels_any":["$bug","$old"]},"digest":true,"bot":"m-news"`,
		"sweep":   `"on":{"schedule":"0 9 * * 2","board":"$site"},"do":{"unassign":["$eve"],"remove_labels":["$evil"]}`,
	} {
		s.post(s.member, "/subscriptions", `{"name":"m-`+name+`",`+spec+`}`)
	}
	for _, key := range []string{"$one", "$two", "$tri", "$gone"} {
		s.change(key, `"create":{"board":"$site","column":"$todo","title":"Door","assignees":["$mona"]}`)
	}
	s.change("$one", `"display_name":"NW-1","add_labels":["$bug"]`)
	s.change("$two", `"move":"$done"`)
	s.change("$gone", `"move":"$done"`)
	s.change("$gone", `"delete":true`)
	s.change("$tri", `"comment":"Hello"`)
	s.post(s.member, "/subscriptions/m-spend/pause", `{}`)
	s.do(t, s.member, http.MethodPut, "/bots/m-broken/pause", `{}`, nil)
	s.do(t, s.member, http.MethodDelete, "/subscriptions/m-gone", "", nil)
	var held api.Page[api.Effect]
	s.do(t, s.member, http.MethodGet, "/effects?state=held", "", &held)
	require.NotEmpty(t, held.Items)
	s.post(s.member, "/effects/"+url.PathEscape(trigger.ShortID(held.Items[0].ID))+"/discard", `{}`)
	s.website.Columns = slices.Delete(s.website.Columns, 1, 2)
	s.website.People = s.website.People[:2]
	s.website.Labels = s.website.Labels[:2]
	s.declare()
	return s
}

func TestAMembersPagesShowNamesAndLeadToTheApplication(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := busyHexSite(t)
		v := s.signedIn(s.member)
		// No link leads a member to a card's page, but its address works.
		queue := strings.Fields(hexed("/w/acme /w/acme/upcoming /w/acme/runs?all=1 /w/acme/triggers/m-triage/undo?since=1h /w/acme/triggers/m-sweep/run-all" +
			" /w/acme/cards/key:$one /w/acme/cards/key:$two /w/acme/cards/key:$tri /w/acme/cards/key:$gone"))
		var all []string
		toApplication := 0
		for i := 0; i < len(queue); i++ {
			got := v.get(t, queue[i])
			require.Less(t, got.Status, 500, queue[i])
			page, err := html.Parse(strings.NewReader(got.Body))
			require.NoError(t, err)
			texts, links := pagetext.Shown(page)
			all = append(all, texts...)
			assert.NotContains(t, got.Body, "<b>Eve</b>", queue[i])
			assert.NotContains(t, strings.Join(texts, ""), "the label a deleted label", queue[i])
			for _, text := range texts {
				isForOperators := pagetext.ObjectID.MatchString(text) || pagetext.CommandLine.MatchString(text) || pagetext.MemberPrefix.MatchString(text)
				if isForOperators || strings.ContainsAny(text, "\x1b\u202e") {
					t.Errorf("%s shows %.200q", queue[i], text)
				}
			}
			for _, link := range links {
				link, _, _ = strings.Cut(link, "#")
				switch {
				case strings.HasPrefix(link, "https://app.example/cards/"):
					toApplication++
				case strings.HasPrefix(link, "/w/acme/cards/") && !strings.HasPrefix(link, got.Path):
					t.Errorf("%s links to %s", queue[i], link)
				case strings.HasPrefix(link, "/w/acme") && strings.Count(link, "=") < 2 && !slices.Contains(queue, link): // filters combine endlessly
					queue = append(queue, link)
				}
			}
		}
		t.Logf("%d pages, %d links to the application", len(queue), toApplication)
		assert.Greater(t, toApplication, 20)
		for _, want := range []string{"Website", "NW-1", "Mona Lisa", "Bug", "Icebox", "a deleted label", "an unknown person", "<b>Eve</b> <!channel> [2Jשלום"} {
			assert.True(t, slices.ContainsFunc(all, func(text string) bool { return strings.Contains(text, want) }), want)
		}
	})
}

func TestTheTemplatesTextsHaveNames(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newHexSite(t)
		s.change("$one", `"create":{"board":"$site","column":"$todo","title":"Door","labels":["$bug"],"assignees":["$mona"],"due":"2000-01-02"}`)
		messages, comments := 0, 0
		for _, template := range gallery.All() {
			for _, filled := range template.Fill(&gallery.Values{Board: hexed("$site"), Bot: "chat", Zone: "UTC", Declared: true}) {
				// This keeps the template's texts, and makes them fire now.
				spec := trigger.SubscriptionSpec{Digest: filled.Digest, On: trigger.EventFilter{BoardID: hexed("$site"), Schedule: "0 9 1 6 *"}}
				run := `{"card":"key:$one"}`
				switch {
				case !member.MayUseKinds(filled.On.Kinds):
					continue
				case filled.Do == nil:
					spec.BotID = "chat"
					spec.Args = filled.Args
					messages++
				case filled.Do.Comment != "":
					spec.Do = &trigger.CardAction{Comment: filled.Do.Comment}
					comments++
				default:
					continue
				}
				if spec.Digest {
					run = `{}`
				}
				body := api.Subscription{SubscriptionSpec: spec}
				body.Name = template.Name + "-" + filled.Name
				text, err := json.Marshal(body)
				require.NoError(t, err)
				s.do(t, s.member, http.MethodPost, "/subscriptions", string(text), nil)
				s.post(s.editor, "/subscriptions/"+body.Name+"/run", run)
			}
		}
		texts := s.slack()
		require.Len(t, texts, messages)
		var written api.Page[api.Comment]
		s.do(t, s.editor, http.MethodGet, hexed("/cards/key:$one/comments"), "", &written)
		require.Len(t, written.Items, comments)
		require.Positive(t, messages*comments)
		for _, comment := range written.Items {
			texts = append(texts, comment.Body)
		}
		t.Log(strings.Join(texts, "\n"))
		for _, text := range texts {
			text = strings.ReplaceAll(text, hexed("https://app.example/cards/$one"), "")
			assert.NotRegexp(t, pagetext.ObjectID, text)
			assert.NotRegexp(t, pagetext.CommandLine, text)
			assert.NotContains(t, text, "/w/acme")
		}
	})
}
