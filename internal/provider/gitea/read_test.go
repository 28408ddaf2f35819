package gitea_test

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func testLargeBodies(t *testing.T, f *fixture) {
	tier.Slow(t)
	f.Do(t, outsider, http.MethodPost, f.Path("issues"), object{"title": "Large", "body": strings.Repeat("ä", 150<<10)}, nil)
	for range 3 { // together, they exceed the limit of a response
		f.Do(t, outsider, http.MethodPost, f.Path("issues"), object{"title": "Larger", "body": strings.Repeat("word ", 6<<20/5)}, nil)
	}
	found := f.poll(t, &provider.Query{Repository: f.Name, Since: time.Now().Add(time.Hour)}, func() {})
	require.Len(t, found, 4)
	for _, r := range found {
		require.LessOrEqual(t, len(r.Issue.Body), tracker.BodyMaxBytes)
		require.Greater(t, len(r.Issue.Body), 64<<10)
	}
}

func testDeletedIssue(t *testing.T, f *fixture) {
	i := f.Open(t, mona, "One")
	i.Do(t, mona, http.MethodDelete, "", nil, nil)
	_, err := f.client().CreateComment(t.Context(), f.external(i), provider.Post{Text: "Done"})
	var failure *trigger.LaunchError
	require.ErrorAs(t, err, &failure)
	require.Equal(t, http.StatusInternalServerError, failure.Status, "only a read shows that it is gone")
	require.Nil(t, f.read(t, i))
}
