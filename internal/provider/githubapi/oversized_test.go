package githubapi_test

import (
	"io"
	"net/http"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/internal/testing/tier"
)

func TestAnOversizedPageOfIssuesIsReadInSmallerOnes(t *testing.T) {
	tier.Slow(t)
	issue := `{"body":"` + strings.Repeat(`\u0001`, 65536) + `"}`
	server := roundTrip(func(r *http.Request) (*http.Response, error) {
		n, err := strconv.Atoi(r.URL.Query().Get("per_page"))
		body := "[" + strings.Repeat(issue+",", n-1) + issue + "]"
		return &http.Response{StatusCode: http.StatusOK, Header: http.Header{}, Body: io.NopCloser(strings.NewReader(body))}, err
	})
	page, _, err := githubapi.Issues[struct{}](t.Context(), githubapi.New(server, "", githubtest.Token), "octo/hello", githubapi.IssueQuery{})
	require.NoError(t, err)
	require.NotEmpty(t, page)
}

type roundTrip func(*http.Request) (*http.Response, error)

func (f roundTrip) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }
