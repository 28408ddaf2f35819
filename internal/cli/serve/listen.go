package serve

import (
	"net"

	"github.com/triggerd/triggerd/internal/cli/internal/input"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// listenFlags say where a replica answers, and how.
type listenFlags struct {
	Listen         string `help:"Address to listen on." default:"127.0.0.1:8080"`
	TLSCert        string `name:"tls-cert" help:"PEM file with the server's certificate and its chain; reloaded when it changes." placeholder:"FILE"`
	TLSKey         string `name:"tls-key" help:"PEM file with the certificate's key." placeholder:"FILE"`
	InsecureListen bool   `help:"Allow a non-loopback --listen address without TLS: behind a proxy, or in a private network."`
}

// check refuses to send tokens over a network in plain text, unless somebody
// has said that it is meant.
func (f listenFlags) check() error {
	if f.TLSKey == "" && f.TLSCert != "" {
		return tracker.Fieldf("--tls-key", "is missing; --tls-cert needs it")
	}
	if f.TLSCert == "" && f.TLSKey != "" {
		return tracker.Fieldf("--tls-cert", "is missing; --tls-key needs it")
	}
	if _, _, err := net.SplitHostPort(f.Listen); err != nil {
		return tracker.Fieldf("--listen", "must be host:port")
	}
	if f.insecure() && !f.InsecureListen {
		return tracker.Fieldf("--listen", "is not a loopback address: pass --tls-cert and --tls-key, or --insecure-listen behind a proxy or in a private network")
	}
	return nil
}

// insecure reports whether others can reach the address, and there is no TLS.
func (f listenFlags) insecure() bool {
	host, _, _ := net.SplitHostPort(f.Listen)
	return f.TLSCert == "" && !input.Loopback(host)
}
