package sandbox

import (
	"context"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"slices"
	"sync"
	"time"

	"golang.org/x/net/netutil"
)

const (
	// connectionsMax limits the open connections to each port, and refusedMax the hosts that a run names.
	connectionsMax = 512
	refusedMax     = 10
	headerMaxBytes = 64 << 10
	connectTimeout = 30 * time.Second
)

var silent = log.New(io.Discard, "", 0)

// BoxParams describes the run that gets a Box.
type BoxParams struct {
	// Sockets is a directory to create, with a file beside it. No command may be able to write them.
	Sockets string
	// ReportURL is empty if there is no run.
	ReportURL string
	// Log gets a line for each host that is refused.
	Log io.Writer
}

// Box is the sandbox of one run, with its ways out. It is safe for concurrent use.
type Box struct {
	*Sandbox
	gateway
	sockets string
	log     io.Writer
	// accounts has the mount of the sandbox's own accountsFile.
	accounts []Mount
	// open ends with Close, which ends all connections.
	open  context.Context
	Close context.CancelFunc

	mu      sync.Mutex
	refused []string
	// unreachable is the error of the latest connection to a named host.
	unreachable error
}

// Open starts the proxy and the forwarded ports for a run.
func (s *Sandbox) Open(p BoxParams) (*Box, error) {
	accounts, err := writeAccounts(p.Sockets + ".passwd")
	if err != nil {
		return nil, fmt.Errorf("write the sandbox's %s: %w", accountsFile, err)
	}
	b := &Box{Sandbox: s, gateway: newGateway(p.ReportURL), sockets: p.Sockets, log: p.Log, accounts: accounts}
	b.open, b.Close = context.WithCancel(context.Background())
	if err := b.serve(); err != nil {
		b.Close()
		return nil, fmt.Errorf("start the sandbox's proxy: %w", err)
	}
	return b, nil
}

func (b *Box) serve() error {
	if err := os.Mkdir(b.sockets, 0o700); err != nil {
		return err
	}
	for address, target := range b.hosts.forwards() {
		listener, err := b.listen(address)
		if err != nil {
			return err
		}
		go forward(b.open, listener, func() (net.Conn, error) { return b.dial(b.open, target, nil) })
	}
	listener, err := b.listen(proxyAddress)
	if err != nil {
		return err
	}
	server := &http.Server{Handler: http.HandlerFunc(b.proxy), ReadHeaderTimeout: time.Minute, MaxHeaderBytes: headerMaxBytes, ErrorLog: silent}
	context.AfterFunc(b.open, func() { _ = server.Close() })
	go func() { _ = server.Serve(netutil.LimitListener(listener, connectionsMax)) }()
	return nil
}

// listen creates the socket that appears inside at an address.
func (b *Box) listen(address string) (net.Listener, error) {
	dir, err := os.Open(b.sockets)
	if err != nil {
		return nil, err
	}
	defer func() { _ = dir.Close() }()
	short := fmt.Sprintf("/proc/self/fd/%d/%s", dir.Fd(), address) // a socket's path has at most 107 bytes
	listener, err := net.ListenUnix("unix", &net.UnixAddr{Name: short})
	if err != nil {
		return nil, err
	}
	listener.SetUnlinkOnClose(false)
	context.AfterFunc(b.open, func() { _ = listener.Close() })
	return listener, nil
}

func (b *Box) noteRefused(h host) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if name := h.String(); len(b.refused) < refusedMax && !slices.Contains(b.refused, name) {
		b.refused = append(b.refused, name)
		fmt.Fprintf(b.log, "The sandbox refused a connection to %s.\n", name)
	}
}

// Unreachable returns, once, the error of the latest connection to a host that is allowed by name. The Box may be nil.
func (b *Box) Unreachable() error {
	if b == nil {
		return nil
	}
	return b.swapUnreachable(nil)
}

func (b *Box) swapUnreachable(err error) (former error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	former = b.unreachable
	b.unreachable = err
	return former
}

// forward joins each connection of a listener with a new one, until the listener is closed.
func forward(ctx context.Context, listener net.Listener, dial func() (net.Conn, error)) {
	slots := make(chan struct{}, connectionsMax)
	for {
		slots <- struct{}{}
		near, err := listener.Accept()
		if err != nil {
			return
		}
		go func() {
			defer func() { <-slots }()
			far, err := dial()
			if err != nil {
				_ = near.Close()
				return
			}
			join(ctx, near, far)
		}()
	}
}

// join copies in both directions until far or ctx ends, and closes both connections.
func join(ctx context.Context, near, far net.Conn) {
	ctx, end := context.WithCancel(ctx)
	defer end()
	context.AfterFunc(ctx, func() {
		_ = near.Close()
		_ = far.Close()
	})
	go func() {
		_, _ = io.Copy(far, near)
		if half, ok := far.(interface{ CloseWrite() error }); ok {
			_ = half.CloseWrite()
		}
	}()
	_, _ = io.Copy(near, far)
}
