package giteatest

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"time"
)

// InProcess returns a stand-in without a socket, for a test in virtual time. It is the transport that reaches it.
func InProcess(tb testing.TB) *Server {
	tb.Helper()
	return InProcessWith(tb, http.DefaultTransport)
}

// InProcessWith is InProcess with a transport for its webhooks.
func InProcessWith(tb testing.TB, webhooks http.RoundTripper) *Server {
	tb.Helper()
	standIn := newStandIn(time.Now)
	standIn.sender = &http.Client{Transport: webhooks}
	s := standIn.server(tb, "https://git.example.com")
	s.client = &http.Client{Transport: s}
	return s
}

// RoundTrip implements http.RoundTripper for a stand-in.
func (s *Server) RoundTrip(r *http.Request) (*http.Response, error) {
	response := httptest.NewRecorder()
	s.Serve(response, r.Clone(r.Context()))
	return response.Result(), nil
}
