package testdb

import (
	"context"
	"net/url"
	"testing"

	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"
)

// WithTLS is WithAuth for a standalone server that requires TLS and a client certificate. It reads the files at
// each start. Its URI presents the server's own certificate.
func WithTLS(tb testing.TB, caFile, certificateKeyFile string) *Server {
	tb.Helper()
	s, err := newServer(tb.Context(), "", []string{"--auth", "--tlsMode", "requireTLS", "--tlsCAFile", caFile, "--tlsCertificateKeyFile", certificateKeyFile})
	if err != nil {
		tb.Fatalf("prepare a test database with TLS: %v", err)
	}
	tb.Cleanup(func() { _ = s.Close() })
	s.URI += "&" + url.Values{"tlsCAFile": {caFile}, "tlsCertificateKeyFile": {certificateKeyFile}}.Encode()
	s.ready = func(ctx context.Context) error {
		client, err := mongo.Connect(options.Client().ApplyURI(s.URI).SetServerSelectionTimeout(startTimeout))
		if err != nil {
			return err
		}
		defer func() { _ = client.Disconnect(context.WithoutCancel(ctx)) }()
		return client.Ping(ctx, nil)
	}
	if err := s.Start(tb.Context()); err != nil {
		tb.Fatalf("start a test database with TLS: %v", err)
	}
	return s
}
