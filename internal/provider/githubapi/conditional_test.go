package githubapi

import (
	"crypto/rand"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// tagged serves a body with an ETag, and counts the full responses.
type tagged struct {
	etag, body string
	sent       int
}

func (s *tagged) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Header.Get("If-None-Match") == s.etag {
		return &http.Response{StatusCode: http.StatusNotModified, Header: http.Header{}, Body: http.NoBody}, nil
	}
	s.sent++
	header := http.Header{"Etag": {s.etag}, "Link": {"next"}}
	return &http.Response{StatusCode: http.StatusOK, Header: header, Body: io.NopCloser(strings.NewReader(s.body))}, nil
}

func TestUnchangedResponsesAreRevalidated(t *testing.T) {
	t.Parallel()
	server, url := &tagged{etag: "1", body: "first"}, "https://github.example.com/"+rand.Text()
	read := func(token string, wantSent int) {
		t.Helper()
		r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, url, nil)
		r.Header.Set("Authorization", token)
		resp, err := revalidator{server}.RoundTrip(r)
		require.NoError(t, err)
		body, err := io.ReadAll(resp.Body)
		require.NoError(t, err)
		require.NoError(t, resp.Body.Close())
		require.Equal(t, http.StatusOK, resp.StatusCode)
		require.Equal(t, server.body, string(body))
		require.Equal(t, "next", resp.Header.Get("Link"))
		require.Equal(t, wantSent, server.sent)
	}
	read("a", 1)
	read("a", 1)
	read("another token", 2)
	*server = tagged{etag: "2", body: "second"}
	read("a", 1)
	read("a", 1)
	*server = tagged{etag: "3", body: strings.Repeat("large", freeBytes/4)}
	read("a", 1)
	read("a", 2)
}
