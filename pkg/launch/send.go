package launch

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptrace"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// RoundTrip implements http.RoundTripper, for clients of services with an API of their own. It
// sends one request, as Launch does: only to allowed networks, and without a second try. Each
// error is a *trigger.LaunchError, whose Definite says that nothing was sent. After an
// upgrade that the request has asked for, the body is the connection, without a time limit.
func (h *HTTP) RoundTrip(req *http.Request) (*http.Response, error) {
	resp, err := h.send(req)
	if err != nil {
		return nil, err
	}
	if b, ok := resp.Body.(*body); ok && resp.StatusCode == http.StatusSwitchingProtocols && req.Header.Get("Upgrade") != "" {
		b.cancel()
		resp.Body = b.ReadCloser
	}
	return resp, nil
}

// send is RoundTrip. The time limit includes reading the answer's body.
func (h *HTTP) send(req *http.Request) (*http.Response, *trigger.LaunchError) {
	proxy, err := h.proxy(req)
	if err != nil { // its text can contain the proxy's password
		return nil, &trigger.LaunchError{Message: "HTTP_PROXY or HTTPS_PROXY is not a URL", Definite: true}
	}
	ctx, cancel := context.WithTimeout(context.WithValue(req.Context(), proxyKey{}, proxy), h.timeout)
	// net/http's errors don't tell whether connecting failed or the connection broke
	// later. GotConn does: it is called before anything of the request is written.
	connected := false
	once := req.Clone(httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) { connected = true }}))
	// With GetBody, net/http repeats a POST that has an Idempotency-Key when a reused
	// connection breaks (W8, unsafe bots).
	once.GetBody = nil
	once.Header.Set("User-Agent", h.userAgent)
	// An http.Client would follow redirects, and put the URL into its errors.
	resp, err := h.checkedRoundTrip(once)
	if err != nil {
		defer cancel()
		failed := &trigger.LaunchError{Message: h.failure(req.Context(), ctx, err), Definite: !connected}
		if errors.Is(err, errNetwork) {
			failed.Cause = trigger.ErrAddressDenied
		}
		return nil, failed
	}
	resp.Body = &body{resp.Body, cancel}
	return resp, nil
}

// body is the body of an answer. To close it ends the request.
type body struct {
	io.ReadCloser
	cancel context.CancelFunc
}

func (b *body) Close() error {
	defer b.cancel()
	return b.ReadCloser.Close()
}
