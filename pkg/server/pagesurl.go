package server

import (
	"net"
	"strings"
)

// pagesURL returns the address of the web UI for links: the public URL, or else the address on which the replica listens.
// That is the host of the sign-in link, whose cookie a browser would not send to localhost.
func (s *Server) pagesURL() string {
	if s.p.PublicURL != "" || s.listener == nil {
		return s.base
	}
	host, port, _ := net.SplitHostPort(s.listener.Addr().String())
	if net.ParseIP(host).IsUnspecified() {
		host = "127.0.0.1"
	}
	scheme, _, _ := strings.Cut(s.base, "://")
	return scheme + "://" + net.JoinHostPort(host, port)
}
