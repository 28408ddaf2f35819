package boardmongo

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"strings"
	"sync/atomic"
	"time"

	"go.mongodb.org/mongo-driver/v2/mongo/options"
	"go.mongodb.org/mongo-driver/v2/x/mongo/driver/ocsp"
)

// tlsDialer opens TLS connections with the current contents of the files that a URI names. The driver
// reads them only once, and crypto/tls has no callback for a client's trusted authorities.
type tlsDialer struct {
	// filesURI has only the TLS options of the URI, so that parsing it looks up no SRV record.
	filesURI string
	// config is from the latest files that were valid.
	config atomic.Pointer[tls.Config]
	// unreadable is set if the files were not valid at the latest connection.
	unreadable atomic.Bool
	// revocation is nil if the URI disables the check.
	revocation *ocsp.VerifyOptions
}

// reloadTLS replaces the driver's TLS with a tlsDialer. It returns nil if the options name no TLS files.
func reloadTLS(opts *options.ClientOptions) *tlsDialer {
	config := opts.TLSConfig
	if config == nil || (config.RootCAs == nil && len(config.Certificates) == 0) {
		return nil
	}
	d := &tlsDialer{filesURI: "mongodb://localhost/?" + tlsOptions(opts.GetURI())}
	d.config.Store(config)
	isSet := func(option *bool) bool { return option != nil && *option }
	if !config.InsecureSkipVerify && !isSet(opts.DisableCertificateRevocationCheck) {
		d.revocation = &ocsp.VerifyOptions{
			Cache: ocsp.NewCache(), DisableEndpointChecking: isSet(opts.DisableOCSPEndpointCheck), HTTPClient: opts.HTTPClient,
		}
	}
	opts.SetTLSConfig(nil).SetDialer(d)
	return d
}

// tlsOptions returns the options of a URI's query that concern TLS.
func tlsOptions(uri string) string {
	_, query := splitURI(uri)
	var kept []string
	for option := range strings.FieldsFuncSeq(query, func(r rune) bool { return r == '&' || r == ';' }) {
		if name := strings.ToLower(option); strings.HasPrefix(name, "tls") || strings.HasPrefix(name, "ssl") {
			kept = append(kept, option)
		}
	}
	return strings.Join(kept, "&")
}

// load reads the files. While they are missing or half written, it returns their previous contents.
func (d *tlsDialer) load() *tls.Config {
	opts := options.Client().ApplyURI(d.filesURI)
	valid := opts.Validate() == nil && opts.TLSConfig != nil
	d.unreadable.Store(!valid)
	if valid {
		d.config.Store(opts.TLSConfig)
	}
	return d.config.Load()
}

// DialContext implements options.ContextDialer, with the same checks as the driver.
func (d *tlsDialer) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := (&tls.Dialer{Config: d.load()}).DialContext(ctx, network, address)
	if err != nil || d.revocation == nil {
		return conn, err
	}
	if err := ocsp.Verify(ctx, conn.(*tls.Conn).ConnectionState(), d.revocation); err != nil {
		_ = conn.Close()
		return nil, err
	}
	return conn, nil
}

// explain adds what is wrong with the files to a command's error. MongoDB closes the connection of a
// client with an expired certificate without a reason. d may be nil.
func (d *tlsDialer) explain(err error) error {
	if d == nil {
		return err
	}
	if d.unreadable.Load() {
		err = fmt.Errorf("the TLS files of the URI are missing or invalid, so their previous contents are used: %w", err)
	}
	for _, cert := range d.config.Load().Certificates {
		if cert.Leaf != nil && time.Now().After(cert.Leaf.NotAfter) {
			return fmt.Errorf("the TLS client certificate expired at %s; renew its file: %w", cert.Leaf.NotAfter.Format(time.RFC3339), err)
		}
	}
	return err
}
