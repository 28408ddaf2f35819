package web

import (
	"html"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestCustomEvents_LeadToTheirTrigger(t *testing.T) {
	t.Parallel()
	s := setup(t)
	v := s.as(t, trigger.RoleEditor)
	v.submit(t, v.get(t, "/w/acme/new-webhook?kind=ci.failed"), "auth", "name", "builds")
	page := v.get(t, "/w/acme/connect/builds").Body
	require.Contains(t, page, "No webhook has arrived yet.</p>")
	link := regexp.MustCompile(`href="([^"]+)">Create a trigger for it`).FindStringSubmatch(page)
	require.Regexp(t, `name="on.kinds"[^>]* value="ci.failed"`, v.get(t, html.UnescapeString(link[1])).Body)
}
