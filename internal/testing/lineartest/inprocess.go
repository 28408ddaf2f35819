package lineartest

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"time"
)

// InProcess returns a stand-in without a socket, for a test in virtual time. It is the transport that reaches it.
func InProcess(t *testing.T) *Server {
	t.Helper()
	return (&Server{t: t, URL: "https://linear.example.com"}).populate()
}

// RoundTrip implements http.RoundTripper.
func (s *Server) RoundTrip(r *http.Request) (*http.Response, error) {
	response := httptest.NewRecorder()
	response.Header().Set("Date", time.Now().UTC().Format(http.TimeFormat)) // as a server with a socket does
	s.serve(response, r)
	return response.Result(), nil
}
