package web

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/net/html"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/testing/pagetext"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// refusalOf returns why the API rejects a member's new trigger; "" if it saves the trigger.
func (s *hexSite) refusalOf(body string) string {
	c, err := client.New(client.Params{Handler: s.api, Token: s.member, Once: true})
	require.NoError(s.t, err)
	if err := c.Create(s.t.Context(), client.Path("tenants", "acme", "subscriptions"), json.RawMessage(hexed(body)), nil); err != nil {
		return err.Error()
	}
	return ""
}

// replace edits a resource as the editor.
func (s *hexSite) replace(path, body string) {
	s.t.Helper()
	got := s.Send(s.t, s.editor, http.MethodPut, "/v1/tenants/acme"+path, "*", hexed(body))
	require.Equal(s.t, http.StatusOK, got.Status, got.Body)
}

func TestALabelOfAGroupIsNamedWithItsGroup(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newHexSite(t)
		s.website.Labels = append(s.website.Labels,
			tracker.BoardLabel{ID: hexed("$low"), Name: "low", Group: "Priority"}, tracker.BoardLabel{ID: hexed("$high"), Name: "high", Group: "Priority"})
		s.declare()
		const rule = `{"name":"m-raise","on":{"board":"$site","to":"$todo"},"if":{"labels_none":["$low"]},"do":{%s}}`
		assert.Contains(t, s.refusalOf(fmt.Sprintf(rule, `"add_labels":["$low","$bug","$high"]`)), "only one label of a group")
		s.post(s.member, "/subscriptions", fmt.Sprintf(rule, `"add_labels":["$high"]`))
		s.change("k", `"create":{"board":"$site","column":"$todo","title":"Door"}`)
		v := s.signedIn(s.member)
		v.get(t, "/w/acme/triggers").shows(t, "Priority: low", "add the label Priority: high")
		v.get(t, "/w/acme/runs").shows(t, "Added Priority: high")

		s.replace("/subscriptions/m-raise", strings.Replace(fmt.Sprintf(rule, `"add_labels":["$bug"],"unassign":["${card.assignees}"]`), "$todo", "$ice", 1))
		_, versions, _ := strings.Cut(v.get(t, "/w/acme/triggers/m-raise").Body, `id="versions"`)
		assert.Contains(t, versions, "(Add labels: Priority: high → Bug; Unassign: none → ‹all assignees›; To column: To do → Icebox)")
	})
}

func TestAScheduleWithoutCardsTakesNoActionOnACard(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newHexSite(t)
		s.post(s.editor, "/bots", archiveAction)
		s.post(s.editor, "/bots", `{"name":"report","title":"Mail the report","url":"https://app.example/r","for_members":true,"needs_card":false}`)
		s.post(s.editor, "/bots", `{"name":"create","title":"Create a card","url":"https://app.example/c","for_members":true,"inputs":[{"name":"title","optional":true}]}`)
		s.post(s.editor, "/bots", `{"name":"copy","title":"Copy the card","url":"https://app.example/c","for_members":true,"inputs":[{"name":"title","optional":true}],"needs_card":true}`)
		for bot, isSaved := range map[string]bool{"archive": false, "report": true, "create": true, "copy": false} {
			refusal := s.refusalOf(`{"name":"m-` + bot + `","on":{"schedule":"0 9 * * 1"},"bot":"` + bot + `"}`)
			assert.Equal(t, isSaved, refusal == "", bot)
			assert.Equal(t, !isSaved, strings.Contains(refusal, "needs a card"), refusal)
		}
		assert.Empty(t, s.refusalOf(`{"name":"m-sweep","on":{"schedule":"0 9 * * 1","board":"$site"},"bot":"archive"}`))

		editor := s.signedIn(s.member).get(t, "/w/acme/triggers/m-report")
		editor.hasMarkup(t, ">Create a card</option>")
		assert.NotContains(t, editor.Body, "Archive the card")
	})
}

func TestADeletedBoardIsOneProblemThatNamesIt(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newHexSite(t)
		for i := range 10 {
			s.post(s.member, "/subscriptions", fmt.Sprintf(`{"name":"m-%d","on":{"board":"$other","to":"$inbox"},"do":{"add_labels":["$faq"]}}`, i))
		}
		s.post(s.editor, "/board-changes", `{"board":"$other","version":2,"delete":true}`)
		var problems api.Page[api.MemberProblem]
		s.do(t, s.member, http.MethodGet, "/member-problems", "", &problems)
		require.Len(t, problems.Items, 1)
		assert.Equal(t, "the board “Support” no longer exists, so its triggers do nothing", problems.Items[0].Summary)
	})
}

func TestMembersReadWhetherAWebhookOrAnActionIsGone(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newHexSite(t)
		s.post(s.editor, "/bots", archiveAction)
		s.post(s.member, "/bots", `{"name":"m-crm","url":"https://customer.example"}`)
		for name, c := range map[string]struct{ bot, words string }{"m-tell": {"m-crm", "call a deleted webhook"}, "m-tidy": {"archive", "run a removed action"}} {
			s.post(s.member, "/subscriptions", `{"name":"`+name+`","on":{"board":"$site","to":"$done"},"bot":"`+c.bot+`"}`)
			bots, err := s.Mem.Bots().List(t.Context(), "acme")
			require.NoError(t, err)
			for _, bot := range bots {
				if bot.Name() == c.bot {
					require.NoError(t, s.Mem.Bots().Delete(t.Context(), "acme", bot.ID, bot.Revision))
				}
			}
			v := s.signedIn(s.member)
			v.get(t, "/w/acme/triggers").shows(t, c.words)
			for _, page := range []seen{v.get(t, "/w/acme/triggers"), v.get(t, "/w/acme/triggers/"+name), v.edit(t, name).send("")} {
				assert.NotRegexp(t, pagetext.OurWords, shownText(t, page))
			}
		}
	})
}

func TestMinutesInWordsGetNoWarningAboutMonths(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newHexSite(t)
		for name, c := range map[string]struct {
			idle  string
			warns bool
		}{"words": {"2 minutes", false}, "letter": {"2m", true}} {
			s.post(s.editor, "/subscriptions", `{"name":"`+name+`","on":{"board":"$site"},"idle":"`+c.idle+`","do":{"add_labels":["$old"]}}`)
			v := s.signedIn(s.editor)
			assert.Equal(t, c.warns, strings.Contains(v.get(t, "/w/acme/triggers/"+name).Body, "If you mean months"), name)
			v.edit(t, name).set("title", "Quiet cards").send("")
			var saved api.Subscription
			s.do(t, s.editor, http.MethodGet, "/subscriptions/"+name, "", &saved)
			assert.Equal(t, "Quiet cards", saved.Title)
			assert.Equal(t, c.warns, strings.Contains(fmt.Sprint(saved.Warnings), "If you mean months"), name)
		}
	})
}

func TestASchedulesNewCardAsksForOneOfSeveralBoards(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newHexSite(t)
		s.post(s.editor, "/boards", `{"name":"work","columns":[{"id":"open"}]}`)
		s.post(s.editor, "/boards", `{"name":"ops","columns":[{"id":"open"}]}`)
		s.post(s.editor, "/subscriptions", `{"name":"weekly","on":{"schedule":"0 9 1 6 *"},"do":{"create":{"board":"work","title":"Plan"}}}`)
		editor := s.signedIn(s.editor).get(t, "/w/acme/triggers/weekly")
		editor.hasMarkup(t, ">which board?</option>")
		assert.NotContains(t, editor.Body, "the trigger’s board</option>")
	})
}

func shownText(t *testing.T, page seen) string {
	t.Helper()
	root, err := html.Parse(strings.NewReader(page.Body))
	require.NoError(t, err)
	texts, _ := pagetext.Shown(root)
	return strings.Join(texts, "\n")
}
