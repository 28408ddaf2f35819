package launch

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"syscall"
)

// failure describes why a request got no answer. It uses texts of its own, because Go's
// errors can contain secrets: they quote what the bot sent, and a malformed proxy URL
// with its password.
func (h *HTTP) failure(ctx, requestCtx context.Context, err error) string {
	var (
		proxy   *proxyError
		dns     *net.DNSError
		op      *net.OpError
		invalid x509.CertificateInvalidError
	)
	switch {
	case errors.Is(err, errNetwork) && h.forMembers:
		return memberNetworkDenied
	case errors.Is(err, errNetwork):
		return errNetwork.Error()
	case errors.Is(err, errInterfaces):
		return errInterfaces.Error()
	case errors.As(err, &proxy):
		return proxy.Error()
	case errors.As(err, &op) && op.Op == "proxyconnect":
		return "the proxy could not be reached"
	case errors.Is(err, syscall.ECONNREFUSED):
		return "connection refused"
	case errors.Is(ctx.Err(), context.Canceled):
		return "the request was cancelled before a response arrived"
	case ctx.Err() != nil:
		return "no response before the attempt's deadline"
	case requestCtx.Err() != nil:
		return fmt.Sprintf("no response within %s", h.timeout)
	case errors.As(err, &dns) && dns.IsNotFound:
		return "the host name does not exist"
	case errors.As(err, &dns):
		return "the host name could not be resolved"
	case isTimeout(err):
		return fmt.Sprintf("no connection within %s", min(connectTimeout, h.timeout))
	case errors.As(err, new(x509.UnknownAuthorityError)) && h.forMembers:
		return "TLS: the certificate is signed by an unknown authority"
	case errors.As(err, new(x509.UnknownAuthorityError)):
		return "TLS: the certificate is signed by an unknown authority; for a private CA, start triggerd with SSL_CERT_FILE set to its PEM file"
	case errors.As(err, new(x509.HostnameError)):
		return "TLS: the certificate is not for this host"
	case errors.As(err, &invalid) && invalid.Reason == x509.Expired:
		return "TLS: the certificate has expired or is not valid yet"
	case errors.As(err, new(*tls.CertificateVerificationError)):
		return "TLS: the certificate is not valid"
	case errors.As(err, new(tls.RecordHeaderError)):
		return "TLS: the server did not respond with TLS; does the URL have to begin with http://?"
	case strings.HasPrefix(err.Error(), "tls: "), errors.As(err, &op) && (op.Op == "remote error" || op.Op == "local error"):
		return "TLS: the handshake failed"
	case errors.As(err, &op) && op.Op == "dial":
		return "could not connect"
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF), errors.As(err, &op):
		return "the connection was lost before a response arrived"
	}
	return "no valid HTTP response"
}

func isTimeout(err error) bool {
	var ne net.Error
	return errors.As(err, &ne) && ne.Timeout()
}

// proxyError says that the proxy refused to open a tunnel to the bot.
type proxyError struct{ status int }

func (e *proxyError) Error() string {
	return fmt.Sprintf("the proxy returned %d to CONNECT", e.status)
}

// checkProxyAnswer implements http.Transport.OnProxyConnectResponse.
func checkProxyAnswer(_ context.Context, _ *url.URL, _ *http.Request, resp *http.Response) error {
	if resp.StatusCode != http.StatusOK {
		return &proxyError{status: resp.StatusCode}
	}
	return nil
}
