package githubtest

import (
	"net/http"
	"net/http/httptest"
	"testing"
)

// InProcess returns a stand-in without a socket, for a test in virtual time. The stand-in is the transport that
// reaches it, and sends its webhooks through another.
func InProcess(t testing.TB, webhooks http.RoundTripper) *GitHub {
	t.Helper()
	gh := newGitHub(t)
	gh.URL = "https://github.example.com"
	gh.client.Transport = webhooks
	return gh
}

// RoundTrip implements http.RoundTripper. It can't lose a response.
func (gh *GitHub) RoundTrip(r *http.Request) (*http.Response, error) {
	received := r.Clone(r.Context())
	if received.Body == nil {
		received.Body = http.NoBody
	}
	recorder := httptest.NewRecorder()
	gh.serve(recorder, received)
	response := recorder.Result()
	response.Request = r
	return response, nil
}
