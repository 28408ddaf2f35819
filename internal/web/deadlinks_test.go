package web

import (
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/net/html"

	"github.com/triggerd/triggerd/internal/testing/pagetext"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// followLinks opens each page of the server that links lead to, fails for any that is not there, and returns the
// addresses. Of those that differ only in the values of their parameters, it opens two. It stops inside the manual,
// whose own tests check its links.
func (v *visitor) followLinks(t *testing.T, first string) []string {
	t.Helper()
	const variantsMax = 2
	queue := []string{first}
	foundOn := map[string]string{first: "the start"}
	variants := make(map[string]int)
	for i := 0; i < len(queue); i++ {
		got := v.get(t, queue[i])
		assert.Equal(t, http.StatusOK, got.Status, "%s, linked on %s", queue[i], foundOn[queue[i]])
		if strings.HasPrefix(got.Path, "/manual") {
			continue
		}
		root, err := html.Parse(strings.NewReader(got.Body))
		require.NoError(t, err)
		_, links := pagetext.Shown(root)
		for _, text := range links {
			link, err := (&url.URL{Path: got.Path}).Parse(text)
			require.NoError(t, err)
			address := link.RequestURI()
			shape := link.Path + "?" + strings.Join(slices.Sorted(maps.Keys(link.Query())), "&")
			isOtherPage := link.Host == "" && !strings.HasPrefix(text, "#")
			hasEnough := variants[shape] == variantsMax || len(link.Query()) > 3 // filters combine without end
			if !isOtherPage || hasEnough || foundOn[address] != "" {
				continue
			}
			variants[shape]++
			foundOn[address] = queue[i]
			queue = append(queue, address)
		}
	}
	return queue
}

func TestNoLinkIsDead_OnAnEmptyStore(t *testing.T) {
	t.Parallel()
	s := emptySite(t)
	operator := s.as(t, trigger.RoleAdmin)
	first := operator.get(t, "/").Body
	assert.Contains(t, first, "<h1>triggerd lets the users of your application attach durable triggers to their boards.</h1>")
	assert.Subset(t, operator.followLinks(t, "/"), []string{"/manual/your-application", "/workspaces"})

	assert.Equal(t, "/w/home/new-board", operator.post(t, "/start", "do", "board").Path)
	assert.Subset(t, operator.followLinks(t, "/"), []string{"/w/home/triggers/new", "/w/home/bots/new?create", "/w/home/overview"})
}

func TestNoLinkIsDead_ForANewMember(t *testing.T) {
	t.Parallel()
	s := emptySite(t)
	require.Equal(t, "/w/acme/start", s.as(t, trigger.RoleAdmin).post(t, "/workspaces", "id", "acme").Path)
	assert.Subset(t, s.as(t, trigger.RoleMember).followLinks(t, "/"), []string{"/w/acme/triggers/new", "/w/acme/runs", "/w/acme/bots/new?create"})
}

func TestNoLinkIsDead_AfterDeletions(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := busyHexSite(t)
		for _, path := range []string{"/subscriptions/m-fail", "/subscriptions/m-ask", "/subscriptions/m-work", "/bots/m-worker"} {
			s.do(t, s.member, http.MethodDelete, path, "", nil)
		}
		visited := strings.Join(s.signedIn(s.member).followLinks(t, "/"), " ")
		assert.Regexp(t, `/w/acme/runs/\d+,m-gone`, visited)
		assert.Regexp(t, `/w/acme/runs/\d+,m-work`, visited)
		assert.Contains(t, visited, "/w/acme/triggers/m-tell/delete")
	})
}
