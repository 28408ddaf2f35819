package server

import (
	"bytes"
	"crypto/tls"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/base/smallfile"
)

// certCheckEvery is the shortest time between two reads of the certificate's files.
const certCheckEvery = time.Second

// certFiles is a certificate that is read again when its files change, so that a
// renewal needs no restart.
type certFiles struct {
	cert, key  string
	checkEvery time.Duration
	log        zerolog.Logger

	mu        sync.Mutex
	checkedAt time.Time
	text      [2][]byte // content of the files when they were last read
	current   *tls.Certificate
}

// openCert reads a certificate and its key. Its errors name the files, but contain
// nothing of their content.
func openCert(cert, key string, log zerolog.Logger) (*certFiles, error) {
	c := &certFiles{cert: cert, key: key, checkEvery: certCheckEvery, log: log}
	text, err := c.read()
	if err != nil {
		return nil, err
	}
	if err := c.use(text); err != nil {
		return nil, err
	}
	c.checkedAt = time.Now()
	return c, nil
}

func (c *certFiles) read() (text [2][]byte, err error) {
	for i, f := range []struct{ flag, path string }{{"--tls-cert", c.cert}, {"--tls-key", c.key}} {
		if text[i], err = smallfile.Read(f.path, smallfile.CredentialMaxBytes); err != nil {
			return text, fmt.Errorf("%s: %w", f.flag, err)
		}
	}
	return text, nil
}

func (c *certFiles) use(text [2][]byte) error {
	c.text = text
	pair, err := tls.X509KeyPair(bytes.TrimSpace(text[0]), bytes.TrimSpace(text[1]))
	if err != nil {
		return fmt.Errorf("--tls-cert %s, --tls-key %s: %w", c.cert, c.key, err)
	}
	if pair.Leaf != nil && time.Now().After(pair.Leaf.NotAfter) {
		c.log.Warn().Time("not_after", pair.Leaf.NotAfter).Msg("the TLS certificate has expired")
	}
	c.current = &pair
	return nil
}

// get implements tls.Config.GetCertificate. If new files can't be used, it logs that
// once and returns the previous certificate. This also happens between the writes of
// the two files.
func (c *certFiles) get(*tls.ClientHelloInfo) (*tls.Certificate, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if time.Since(c.checkedAt) < c.checkEvery {
		return c.current, nil
	}
	c.checkedAt = time.Now()
	text, err := c.read()
	if err == nil && bytes.Equal(text[0], c.text[0]) && bytes.Equal(text[1], c.text[1]) {
		return c.current, nil
	}
	if err != nil {
		if c.text[0] == nil && c.text[1] == nil {
			return c.current, nil // logged before
		}
		c.text = [2][]byte{}
	} else if err = c.use(text); err == nil {
		c.log.Info().Time("not_after", c.current.Leaf.NotAfter).Msg("the TLS certificate was replaced")
	}
	if err != nil {
		c.log.Warn().Err(err).Msg("the new TLS certificate can't be used; the previous one stays in use")
	}
	return c.current, nil
}

// httpLog is the log of net/http. Failed TLS handshakes are logged at debug level,
// because port scanners cause them.
type httpLog struct{ log zerolog.Logger }

func (l httpLog) Write(p []byte) (int, error) {
	level := zerolog.ErrorLevel
	if bytes.HasPrefix(p, []byte("http: TLS handshake error")) {
		level = zerolog.DebugLevel
	}
	l.log.WithLevel(level).Msg(strings.TrimSpace(string(p)))
	return len(p), nil
}
