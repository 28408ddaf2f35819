package web

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
)

var whySection = regexp.MustCompile(`(?s)id="why".*?</section>`)

// createNamed creates a card of the board Website.
func (s *hexSite) createNamed(key, displayName, fields string) {
	s.t.Helper()
	s.change(key, fmt.Sprintf(`"create":{"board":"$site","column":"$todo","title":"Card %s","display_name":%q%s}`, key, displayName, fields))
}

func TestTheAPIFindsACardByItsDisplayName(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newHexSite(t)
		for _, card := range [][2]string{{"a", "#1002"}, {"b", "#1"}, {"c", "NW-7"}, {"d", "Task 5/6"}, {"e", "#9"}, {"f", "#9"}} {
			s.createNamed(card[0], card[1], "")
		}
		shadowed := hexed("$site-1")
		s.createNamed("g", shadowed, "")
		s.Store.On("CardList", func(context.Context) error {
			t.Error("a look-up by name has listed cards")
			return nil
		})
		for text, want := range map[string]struct {
			status int
			has    string
		}{
			"#1002":    {http.StatusOK, `"key":"a"`},
			"#1":       {http.StatusOK, `"key":"b"`},
			"nw-7":     {http.StatusOK, `"key":"c"`},
			"Task 5/6": {http.StatusOK, `"key":"d"`},
			shadowed:   {http.StatusOK, `"key":"a"`},
			"#9":       {http.StatusUnprocessableEntity, "is the name of several cards"},
			"Task 7":   {http.StatusUnprocessableEntity, "a display name"},
			"1002":     {http.StatusNotFound, "did you mean #1002?"},
		} {
			got := s.Get(t, s.member, "/v1/tenants/acme/cards/"+url.PathEscape(text))
			assert.Equal(t, want.status, got.Status, text)
			assert.Contains(t, got.Body, want.has, text)
		}
		second := s.Get(t, s.member, "/v1/tenants/acme/cards/%232")
		assert.Equal(t, http.StatusNotFound, second.Status)
		assert.NotContains(t, second.Body, "did you mean", "triggerd's card number 2 is called #1")
	})
}

func TestAMemberNamesCardsAndLabelsAsTheApplicationDoes(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newHexSite(t)
		s.post(s.member, "/subscriptions", `{"name":"claim","on":{"board":"$site","to":"$done"},"do":{"assign":["$mona"]}}`)
		s.createNamed("a", "#10", `,"labels":["$bug"]`)
		s.createNamed("b", "#1", "")
		s.createNamed("c", "Task 3", "")
		s.change("twin", `"create":{"board":"$other","column":"$inbox","title":"Twin","display_name":"#10"}`)
		v := s.signedIn(s.member)
		const page = "/w/acme/triggers/claim"

		for _, card := range []string{"#10", "#1", "Task 3"} {
			v.post(t, page+"/run", "card", card)
		}
		s.settle()
		for key, want := range map[string][]string{"a": {hexed("$mona")}, "b": {hexed("$mona")}, "c": {hexed("$mona")}, "twin": nil} {
			card, err := tracker.CardGet(t.Context(), s.Mem, "acme", tracker.KeyedCardID(key))
			require.NoError(t, err)
			assert.Equal(t, want, card.Assignees, key)
		}

		for _, c := range []struct{ address, has, lacks string }{
			{"?find=%231", "Card b", "Card a"},
			{"?find=%2310", "Card a", "Twin"},
			{"/undo?cards=%231", "Card b", "Card a"},
			{"/undo?cards=Task+3,+%2310", "Card c", "Card b"},
			{"/undo?label=bug", "Card a", "Card b"},
		} {
			body := v.get(t, page+c.address).Body
			if picker := whySection.FindString(body); picker != "" {
				body = picker
			}
			assert.Contains(t, body, c.has, c.address)
			assert.NotContains(t, body, c.lacks, c.address)
		}
	})
}
