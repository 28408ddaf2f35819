// Package listener opens a server's socket. A test in virtual time replaces the socket, because the clock of
// testing/synctest stands still while a goroutine waits on one.
package listener

import (
	"context"
	"net"
)

type key struct{}

// With returns a context for which Open returns l.
func With(ctx context.Context, l net.Listener) context.Context {
	return context.WithValue(ctx, key{}, l)
}

// Open listens on a TCP address, unless the context has a listener.
func Open(ctx context.Context, address string) (net.Listener, error) {
	if l, ok := ctx.Value(key{}).(net.Listener); ok {
		return l, nil
	}
	return new(net.ListenConfig).Listen(ctx, "tcp", address)
}
