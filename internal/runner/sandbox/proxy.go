package sandbox

import (
	"bufio"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httputil"
	"net/netip"
	"net/url"
	"slices"
	"time"
)

var (
	errRefused   = errors.New("the sandbox does not allow this host")
	defaultPorts = map[string]string{"http": "80", "https": "443"}
)

// proxy handles all requests to proxyAddress.
func (b *Box) proxy(w http.ResponseWriter, r *http.Request) {
	if r.URL.Host == "" {
		b.passToServer(w, r)
		return
	}
	target, ok := parseHost(r.URL.Host)
	target.port = cmp.Or(target.port, defaultPorts[r.URL.Scheme])
	if !ok || target.port == "" {
		http.Error(w, "The request names no host and port.", http.StatusBadRequest)
		return
	}
	fail := func(w http.ResponseWriter, _ *http.Request, err error) {
		if errors.Is(err, errRefused) {
			b.noteRefused(target)
			http.Error(w, fmt.Sprintf("triggerd's sandbox does not allow %s. A person can add it to the runner's sandbox-host.", target), http.StatusForbidden)
			return
		}
		if _, ok := errors.AsType[*net.DNSError](err); ok { // LookupAdvice would take its text for a lookup inside
			err = errors.New("the runner found no address for it")
		}
		http.Error(w, fmt.Sprintf("%s can't be reached: %s", target, err), http.StatusBadGateway)
	}
	upstream, err := b.upstream.ProxyFunc()(&url.URL{Scheme: cmp.Or(r.URL.Scheme, "https"), Host: target.address()})
	if err != nil {
		fail(w, r, errors.New("the runner's proxy is not valid"))
		return
	}
	if r.Method != http.MethodConnect {
		unchanged := func(out *httputil.ProxyRequest) { out.Out.URL.RawQuery = r.URL.RawQuery }
		relay := httputil.ReverseProxy{Rewrite: unchanged, Transport: b.transport(target, upstream), FlushInterval: -1, ErrorHandler: fail, ErrorLog: silent}
		relay.ServeHTTP(w, r)
	} else if err := b.tunnel(w, target, upstream); err != nil {
		fail(w, r, err)
	}
}

// transport returns the way for one request without a tunnel.
func (b *Box) transport(target host, upstream *url.URL) *http.Transport {
	t := &http.Transport{DisableKeepAlives: true, DisableCompression: true}
	if upstream != nil && b.hosts.access(target) == named { // many proxies open no tunnel to the port of HTTP
		t.Proxy = http.ProxyURL(upstream)
		return t
	}
	t.DialContext = func(ctx context.Context, _, _ string) (net.Conn, error) { return b.dial(ctx, target, upstream) }
	return t
}

// tunnel answers a request with the method CONNECT.
func (b *Box) tunnel(w http.ResponseWriter, target host, upstream *url.URL) error {
	far, err := b.dial(b.open, target, upstream)
	if err != nil {
		return err
	}
	near, buffered, err := http.NewResponseController(w).Hijack()
	if err != nil {
		return errors.Join(err, far.Close())
	}
	fmt.Fprint(near, "HTTP/1.1 200 OK\r\n\r\n")
	_, _ = io.CopyN(far, buffered, int64(buffered.Reader.Buffered()))
	join(b.open, near, far)
	return nil
}

// dial connects to a host if it is allowed, through the proxy upstream unless that is nil.
func (b *Box) dial(ctx context.Context, target host, upstream *url.URL) (net.Conn, error) {
	switch b.hosts.access(target) {
	case named:
		conn, err := connect(ctx, target, upstream)
		_ = b.swapUnreachable(err)
		return conn, err
	case ifPublic:
		return connectPublic(ctx, target, upstream)
	}
	return nil, errRefused
}

// connectPublic connects to an address that it has checked, so that a second look-up can't lead elsewhere.
func connectPublic(ctx context.Context, target host, upstream *url.URL) (conn net.Conn, err error) {
	own, err := net.InterfaceAddrs()
	if err != nil {
		return nil, err
	}
	addresses, err := net.DefaultResolver.LookupNetIP(ctx, "ip", target.name)
	if err != nil {
		return nil, err
	}
	slices.SortStableFunc(addresses, func(a, b netip.Addr) int { return a.Unmap().BitLen() - b.Unmap().BitLen() })
	err = errRefused
	for _, address := range addresses {
		if err != nil && isPublic(address, own) {
			conn, err = connect(ctx, host{address.Unmap().String(), target.port}, upstream)
		}
	}
	return conn, err
}

func connect(ctx context.Context, target host, upstream *url.URL) (net.Conn, error) {
	dialer := net.Dialer{Timeout: connectTimeout}
	if upstream == nil {
		return dialer.DialContext(ctx, "tcp", target.address())
	}
	if defaultPorts[upstream.Scheme] == "" {
		return nil, errors.New("the runner's proxy must have the scheme http or https")
	}
	conn, err := dialer.DialContext(ctx, "tcp", host{upstream.Hostname(), cmp.Or(upstream.Port(), defaultPorts[upstream.Scheme])}.address())
	if err != nil {
		return nil, err
	}
	if upstream.Scheme == "https" {
		conn = tls.Client(conn, &tls.Config{ServerName: upstream.Hostname(), MinVersion: tls.VersionTLS12})
	}
	if err := requestTunnel(conn, target, upstream.User); err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	return conn, nil
}

// requestTunnel asks the proxy at the other end of a connection for a tunnel.
func requestTunnel(conn net.Conn, target host, user *url.Userinfo) error {
	request := &http.Request{Method: http.MethodConnect, URL: &url.URL{Opaque: target.address()}, Host: target.address(), Header: make(http.Header)}
	if password, _ := user.Password(); user != nil {
		request.Header.Set("Proxy-Authorization", "Basic "+base64.StdEncoding.EncodeToString([]byte(user.Username()+":"+password)))
	}
	if err := errors.Join(conn.SetDeadline(time.Now().Add(connectTimeout)), request.Write(conn)); err != nil {
		return err
	}
	head := bufio.NewReader(io.LimitReader(byteByByte{conn}, headerMaxBytes))
	response, err := http.ReadResponse(head, request) //nolint:bodyclose // its body is the tunnel
	if err != nil {
		return err
	}
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("the runner's proxy responded with %d", response.StatusCode)
	}
	return conn.SetDeadline(time.Time{})
}

// byteByByte keeps a buffered reader from reading ahead.
type byteByByte struct{ io.Reader }

func (r byteByByte) Read(data []byte) (int, error) { return r.Reader.Read(data[:min(1, len(data))]) }
