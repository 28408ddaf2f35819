package boardmongo

import (
	"crypto/tls"
	"io"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/triggerd/triggerd/internal/testing/certtest"
)

// nameEcho starts a TLS server that sends each client the name in its certificate, and returns its address.
func nameEcho(t *testing.T, ca *certtest.Authority, ocspStaple []byte) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "server.pem")
	ca.Issue(t, file, "server", ca.Cert.NotAfter)
	cert, err := tls.LoadX509KeyPair(file, file)
	require.NoError(t, err)
	cert.OCSPStaple = ocspStaple
	listener, err := tls.Listen("tcp", "127.0.0.1:0", &tls.Config{Certificates: []tls.Certificate{cert}, ClientAuth: tls.RequireAnyClientCert})
	require.NoError(t, err)
	t.Cleanup(func() { _ = listener.Close() })
	go func() {
		for {
			accepted, err := listener.Accept()
			if err != nil {
				return
			}
			if conn := accepted.(*tls.Conn); conn.HandshakeContext(t.Context()) == nil {
				_, _ = io.WriteString(conn, conn.ConnectionState().PeerCertificates[0].Subject.CommonName)
			}
			_ = accepted.Close()
		}
	}()
	return listener.Addr().String()
}

func TestTLSFilesAreReadForEachConnection(t *testing.T) {
	t.Parallel()
	caFile := filepath.Join(t.TempDir(), "our ca.pem")
	clientFile := filepath.Join(t.TempDir(), "client.pem")
	ca := certtest.NewAuthority(t, caFile)
	ca.Issue(t, clientFile, "expired", time.Now().Add(-time.Hour))
	query := url.Values{"TLSCAFile": {caFile}, "tlsCertificateKeyFile": {clientFile}, "authSource": {"admin"}}
	dialer := reloadTLS(options.Client().ApplyURI("mongodb://mona:s3cret@127.0.0.1/app?" + query.Encode()))
	dial := func(address string) string {
		conn, err := dialer.DialContext(t.Context(), "tcp", address)
		if err != nil {
			return err.Error()
		}
		defer func() { _ = conn.Close() }()
		name, err := io.ReadAll(conn)
		require.NoError(t, err)
		return string(name)
	}
	server := nameEcho(t, ca, nil)
	require.Equal(t, "expired", dial(server))
	require.ErrorContains(t, dialer.explain(io.EOF), "certificate expired")

	ca.Issue(t, clientFile, "renewed", ca.Cert.NotAfter)
	require.Equal(t, "renewed", dial(server))
	require.Equal(t, io.EOF, dialer.explain(io.EOF))
	require.Contains(t, dial(strings.Replace(server, "127.0.0.1", "localhost", 1)), "x509", "the server's name is checked")
	require.Contains(t, dial(nameEcho(t, ca, []byte("invalid"))), "stapled response", "revocation is checked")

	successor := nameEcho(t, certtest.NewAuthority(t, caFile), nil)
	require.Equal(t, "renewed", dial(successor))
	require.Contains(t, dial(server), "unknown authority")

	require.NoError(t, os.Truncate(clientFile, 100))
	require.Equal(t, "renewed", dial(successor), "a half-written file is ignored")
	require.ErrorContains(t, dialer.explain(io.EOF), "missing or invalid")
}
