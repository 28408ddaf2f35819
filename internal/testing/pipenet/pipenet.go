// Package pipenet serves HTTP over connections in memory. A test in virtual time needs that:
// the clock of testing/synctest stands still while a goroutine waits on a real socket.
package pipenet

import (
	"context"
	"io"
	"net"
	"net/http"
	"testing"
)

// Serve runs the server until the test ends, and returns a transport that reaches it at any address.
func Serve(tb testing.TB, server *http.Server) *http.Transport {
	tb.Helper()
	return &http.Transport{DialContext: listen(tb, server, server.Serve).dial}
}

// ServeTLS is Serve for a server with a certificate. Its connections have buffers, because both sides of TLS may
// write at once.
func ServeTLS(tb testing.TB, server *http.Server) *http.Transport {
	tb.Helper()
	l := listen(tb, server, func(l net.Listener) error { return server.ServeTLS(l, "", "") })
	return &http.Transport{DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
		far, err := l.dial(ctx, network, address)
		if err != nil {
			return nil, err
		}
		client, near := net.Pipe()
		go relay(far, near)
		go relay(near, far)
		return client, nil
	}}
}

func relay(to, from net.Conn) {
	_, _ = io.Copy(to, from) // either side sees the end of the connection
	_ = to.Close()
	_, _ = io.Copy(io.Discard, from)
}

func listen(tb testing.TB, server *http.Server, serve func(net.Listener) error) *listener {
	tb.Helper()
	l := newListener(tb)
	go func() { _ = serve(l) }() // fails only when it is closed
	tb.Cleanup(func() {
		l.stop()
		_ = server.Close()
	})
	return l
}

// Listen returns a listener for a server that closes it, and a transport that reaches it at any address.
func Listen(tb testing.TB) (net.Listener, *http.Transport) {
	tb.Helper()
	l := newListener(tb)
	return l, &http.Transport{DialContext: l.dial}
}

func newListener(tb testing.TB) *listener {
	tb.Helper()
	open, stop := context.WithCancel(context.WithoutCancel(tb.Context()))
	return &listener{conns: make(chan net.Conn), closed: open.Done(), stop: stop}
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
