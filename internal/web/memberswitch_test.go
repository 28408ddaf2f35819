package web

import (
	"net/http"
	"regexp"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/testing/pagetext"
)

const memberList = "/w/acme/triggers"

// press sends what the switch or the button Resume sends from the list.
func (v *visitor) press(t *testing.T, name, change string) seen {
	t.Helper()
	return v.post(t, memberList+"/"+name+"/"+change, "ask", "1", "back", memberList)
}

func (s *hexSite) stored(name string) (sub api.Subscription) {
	s.do(s.t, s.editor, http.MethodGet, "/subscriptions/"+name, "", &sub)
	return sub
}

func (s *hexSite) rows(query string) int {
	var rows api.Page[api.Effect]
	s.do(s.t, s.editor, http.MethodGet, "/effects?"+query, "", &rows)
	return len(rows.Items)
}

func (s *hexSite) runsUsed() int {
	var usage api.TenantUsage
	s.do(s.t, s.editor, http.MethodGet, "/usage", "", &usage)
	return usage.Items[0].MemberRuns
}

func TestTheSwitchDisables_SoNothingIsHeldOrCounted(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newHexSite(t)
		customer := s.signedIn(s.member)
		s.post(s.member, "/subscriptions", `{"name":"m-tell","on":{"board":"$site","kinds":["card.created"]},"bot":"chat"}`)
		s.post(s.member, "/subscriptions", `{"name":"m-nudge","on":{"board":"$site"},"idle":"1h","do":{"comment":"Any news?"}}`)
		s.post(s.member, "/subscriptions", `{"name":"m-hourly","on":{"board":"$site","schedule":"0 * * * *"},"do":{"comment":"Hello"}}`)
		list := customer.get(t, memberList).Body
		assert.Regexp(t, `role="switch" aria-checked="true"[^>]*formaction="/w/acme/triggers/m-tell/disable"`, list)
		assert.NotContains(t, list+customer.get(t, memberList+"/m-tell").Body, "/pause")

		for _, name := range []string{"m-tell", "m-nudge", "m-hourly"} {
			assert.Equal(t, memberList, customer.press(t, name, "disable").Path, "nothing ends, so there is no question")
		}
		s.settle()
		s.change("$one", `"create":{"board":"$site","column":"$todo","title":"Door"}`)
		time.Sleep(61 * time.Minute)
		assert.Zero(t, s.rows(""))
		assert.Zero(t, s.runsUsed())

		assert.Equal(t, memberList, customer.press(t, "m-tell", "enable").Path)
		s.settle()
		assert.Empty(t, s.slack(), "nothing is replayed")
		s.change("$two", `"create":{"board":"$site","column":"$todo","title":"Roof"}`)
		assert.Len(t, s.slack(), 1)
		assert.Equal(t, 1, s.runsUsed())
	})
}

func TestTheSwitchFirstSaysWhatEndsOrFiresAgain(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newHexSite(t)
		customer := s.signedIn(s.member)
		s.post(s.member, "/bots", `{"name":"m-down","url":"https://customer.example"}`)
		s.post(s.member, "/subscriptions", `{"name":"m-tell","on":{"board":"$site","kinds":["card.created"]},"bot":"m-down"}`)
		s.post(s.member, "/subscriptions", `{"name":"m-nudge","on":{"board":"$site"},"idle":"3d","do":{"add_labels":["$old"]}}`)
		s.change("$one", `"create":{"board":"$site","column":"$todo","title":"Door"}`)
		s.change("$two", `"create":{"board":"$site","column":"$todo","title":"Roof"}`)

		assert.Regexp(t, `ends 2 \w+`, customer.press(t, "m-tell", "disable").Body)
		question := customer.press(t, "m-nudge", "disable")
		assert.Contains(t, question.Body, "ends 2 timers")
		assert.False(t, s.stored("m-nudge").Disabled)
		assert.Equal(t, memberList, customer.post(t, question.Path, "back", memberList).Path)
		assert.True(t, s.stored("m-nudge").Disabled)
		s.settle()

		question = customer.press(t, "m-nudge", "enable")
		assert.Contains(t, question.Body, "Its timers start for 2 cards.")
		assert.True(t, s.stored("m-nudge").Disabled)
		customer.post(t, question.Path)
		assert.False(t, s.stored("m-nudge").Disabled)
	})
}

func TestResumingAsksWhetherToRunOrDiscard(t *testing.T) {
	t.Parallel()
	for choice, messages := range map[string]int{"release": 1, "discard": 0} {
		t.Run(choice, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				s := newHexSite(t)
				customer := s.signedIn(s.member)
				s.post(s.member, "/subscriptions", `{"name":"m-tell","on":{"board":"$site","kinds":["card.created"]},"bot":"chat"}`)
				customer.post(t, memberList+"/m-tell/pause") // as a former page has sent it
				s.settle()
				s.change("$one", `"create":{"board":"$site","column":"$todo","title":"Door"}`)
				assert.Contains(t, customer.get(t, memberList).Body, "is paused, with 1 run waiting")

				question := customer.press(t, "m-tell", "resume")
				assert.Contains(t, question.Body, "1 run waited during the pause.")
				assert.Contains(t, question.Body, `name="held" value="`+choice+`"`)
				require.True(t, s.stored("m-tell").Paused)
				customer.post(t, question.Path, "held", choice)
				s.settle()
				assert.False(t, s.stored("m-tell").Paused)
				assert.Len(t, s.slack(), messages)
				assert.Zero(t, s.rows("state=held"))
			})
		})
	}
}

func TestAnExplanationsButtonsAskAsTheSwitchDoes(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newHexSite(t)
		s.post(s.editor, "/boards", `{"name":"notes","columns":[{"id":"todo"}]}`)
		s.post(s.member, "/subscriptions", `{"name":"m-paused","on":{"board":"notes","to":"todo"},"bot":"chat"}`)
		s.post(s.member, "/subscriptions", `{"name":"m-off","disabled":true,"on":{"board":"notes","to":"todo"},"bot":"chat"}`)
		s.post(s.member, "/subscriptions/m-paused/pause", `{}`)
		s.post(s.member, "/cards", `{"board":"notes","column":"todo","title":"Door"}`)
		why := between(t, s.signedIn(s.member).get(t, "/w/acme/cards/notes-1").Body, `id="why"`, "</main>")
		assert.Contains(t, why, `/m-paused/resume"><button class="btn" name="ask"`)
		assert.Contains(t, why, `/m-off/enable"><button class="btn" name="ask"`)
	})
}

func TestTheSwitchEndsNoPause_AndAnEditorsPauseLocksIt(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newHexSite(t)
		customer := s.signedIn(s.member)
		s.post(s.member, "/subscriptions", `{"name":"m-tell","on":{"board":"$site","kinds":["card.created"]},"bot":"chat"}`)
		s.post(s.member, "/subscriptions/m-tell/pause", `{}`)
		assert.Contains(t, customer.press(t, "m-tell", "disable").Body, "Off and paused")
		assert.Contains(t, customer.press(t, "m-tell", "enable").Body, "it is still paused")
		assert.True(t, s.stored("m-tell").Paused)
		assert.Equal(t, memberList, customer.press(t, "m-tell", "resume").Path, "nothing has waited")
		assert.False(t, s.stored("m-tell").Paused)

		s.post(s.editor, "/subscriptions/m-tell/pause", `{}`)
		for _, path := range []string{memberList, memberList + "/m-tell"} {
			body := customer.get(t, path).Body
			assert.Contains(t, body, `formaction="/w/acme/triggers/m-tell/disable" disabled>`)
			assert.NotContains(t, body, "/resume")
			assert.NotContains(t, body, "/delete")
		}
		customer.press(t, "m-tell", "disable")
		assert.False(t, s.stored("m-tell").Disabled)
		assert.Equal(t, http.StatusForbidden, customer.get(t, memberList+"/m-tell/resume").Status)
	})
}

// No link leads to these pages and messages, so a walk misses them.
func TestTheSwitchsQuestionsAndMessagesHaveTheMembersWords(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := busyHexSite(t)
		customer := s.signedIn(s.member)
		check := func(got seen) {
			require.Equal(t, http.StatusOK, got.Status, got.Path)
			text := textOfPage(t, got.Body)
			for _, unwanted := range []*regexp.Regexp{pagetext.OurWords, pagetext.ObjectID, pagetext.MemberPrefix} {
				assert.Empty(t, unwanted.FindAllString(text, -1), "%s ends with: %s", got.Path, text[max(0, len(text)-400):])
			}
		}
		for _, name := range []string{"m-spend", "m-nudge", "m-leave", "m-fail", "m-ask"} {
			for _, change := range []string{"resume", "disable", "enable", "delete"} {
				at := memberList + "/" + name + "/" + change
				check(customer.get(t, at))
				check(customer.post(t, at, "back", memberList))
			}
		}
	})
}
