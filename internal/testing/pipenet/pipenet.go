// Package pipenet serves HTTP over connections in memory. A test in virtual time needs that:
// the clock of testing/synctest stands still while a goroutine waits on a real socket.
package pipenet

import (
	"context"
	"net"
	"net/http"
	"testing"
)

// Serve runs the server until the test ends, and returns a transport that reaches it at any address.
func Serve(tb testing.TB, server *http.Server) *http.Transport {
	tb.Helper()
	open, stop := context.WithCancel(context.WithoutCancel(tb.Context()))
	l := &listener{conns: make(chan net.Conn), closed: open.Done(), stop: stop}
	go func() { _ = server.Serve(l) }() // fails only when it is closed
	tb.Cleanup(func() {
		stop()
		_ = server.Close()
	})
	return &http.Transport{DialContext: l.dial}
}

type listener struct {
	conns  chan net.Conn
	closed <-chan struct{}
	stop   func()
}

func (l *listener) dial(context.Context, string, string) (net.Conn, error) {
	client, server := net.Pipe()
	select {
	case l.conns <- server:
		return client, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *listener) Accept() (net.Conn, error) {
	select {
	case conn := <-l.conns:
		return conn, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *listener) Close() error {
	l.stop()
	return nil
}

func (l *listener) Addr() net.Addr { return &net.UnixAddr{Name: "pipe", Net: "pipe"} }
