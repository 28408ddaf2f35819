package server

import (
	"net"
	"strings"
)

// pagesURL returns the address of the web UI for links. Without a public URL, it has the host of the sign-in link, to
// which the visitor's cookie belongs, unless the replica listens only on an address that localhost does not reach.
func (s *Server) pagesURL() string {
	if s.p.PublicURL != "" || s.listener == nil {
		return s.base
	}
	host, port, _ := net.SplitHostPort(s.listener.Addr().String())
	if host == "127.0.0.1" || host == "::1" || net.ParseIP(host).IsUnspecified() {
		return s.base
	}
	scheme, _, _ := strings.Cut(s.base, "://")
	return scheme + "://" + net.JoinHostPort(host, port)
}
