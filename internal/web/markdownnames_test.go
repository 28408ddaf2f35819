package web

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestANameStaysTextInARulesComment(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const link = "[click](https://x.example)"
		s := newHexSite(t)
		s.website.Title = link
		s.website.Columns[0].Name = link
		s.website.People[0].Name = link
		s.website.Labels[0].Name = link
		s.declare()
		s.post(s.editor, "/subscriptions", `{"name":"sync","feed":true,"bot":"app"}`)
		const names = `@${card.assignees} ${actor.display_name} ${card.author_name} ${card.display_name} ${card.column_name} ${card.board_title}` +
			` ${card.label_names.join('+')} ${card.assignee_names[0]}`
		s.post(s.member, "/subscriptions", `{"name":"say","on":{"kinds":["card.created"]},"do":{"comment":"`+names+` ${'[own](' + card.url + ')'}"}}`)
		s.createNamed("$one", link, `,"labels":["$bug"],"assignees":["$mona"]`)

		fed := slices.DeleteFunc(s.take("app"), func(b trigger.LaunchBody) bool { return b.Comment == nil })
		require.Len(t, fed, 1)
		text := fed[0].Comment.Text
		assert.Equal(t, 8, strings.Count(text, link), "the application gets each name as it has declared it")
		page := s.signedIn(s.editor).get(t, hexed("/w/acme/cards/key:$one")).Body
		assert.NotContains(t, page, `href="https://x.example`)
		assert.Contains(t, page, ">own</a>")
	})
}
