package tracing

import (
	"crypto/tls"
	"crypto/x509"
	"net/url"
	"strconv"
	"strings"
	"unicode"

	"golang.org/x/net/http/httpguts"

	"github.com/triggerd/triggerd/internal/base/smallfile"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// The variables that are looked at here. The others of the OTLP exporter, of
// its batches and of its limits are the library's to read.
const (
	exporterPrefix = "OTEL_EXPORTER_OTLP_"
	tracesPrefix   = exporterPrefix + "TRACES_"
	envExporter    = "OTEL_TRACES_EXPORTER"
	envDisabled    = "OTEL_SDK_DISABLED"
	envResource    = "OTEL_RESOURCE_ATTRIBUTES"
)

const (
	// msMax is the longest time, a day, that a variable may say in milliseconds.
	msMax = 24 * 60 * 60 * 1000
	// spansMax bounds a queue and a batch: room for either is made at once.
	spansMax = 1_000_000
)

// environment is os.Getenv, in tests another.
type environment func(name string) string

func (env environment) get(name string) string { return strings.TrimSpace(env(name)) }

// otlp returns the exporter's variable of a name, that for traces before that
// for all signals, and which of them it is; "" if neither is set.
func (env environment) otlp(name string) (variable, value string) {
	for _, prefix := range []string{tracesPrefix, exporterPrefix} {
		if value := env.get(prefix + name); value != "" {
			return prefix + name, value
		}
	}
	return "", ""
}

// check reports whether anything is to be traced. It rejects what would leak a secret, weaken TLS or crash the
// library. Its error names the variable, and does not repeat its value.
func (env environment) check() (on bool, err error) {
	if _, endpoint := env.otlp("ENDPOINT"); endpoint == "" || strings.EqualFold(env.get(envDisabled), "true") {
		return false, nil
	}
	switch env.get(envExporter) {
	case "none":
		return false, nil
	case "", "otlp":
	default:
		return false, tracker.Fieldf(envExporter, "must be otlp or none")
	}
	for _, check := range []func() error{env.checkEndpoint, env.checkProtocol, env.checkHeaders, env.checkFiles, env.checkBatches} {
		if err := check(); err != nil {
			return false, err
		}
	}
	return true, nil
}

func (env environment) checkEndpoint() error {
	name, endpoint := env.otlp("ENDPOINT")
	u, err := url.Parse(endpoint)
	switch {
	case err != nil || (u.Scheme != "http" && u.Scheme != "https") || u.Host == "":
		return tracker.Fieldf(name, "must be an http or https URL")
	case u.User != nil || u.RawQuery != "":
		return tracker.Fieldf(name, "must not contain a user or a query: put credentials in "+exporterPrefix+"HEADERS")
	}
	if name, insecure := env.otlp("INSECURE"); insecure != "" && strings.EqualFold(insecure, "true") != (u.Scheme == "http") {
		// It would win: what is to go by TLS would go without.
		return tracker.Fieldf(name, "conflicts with the endpoint's scheme (http or https)")
	}
	return nil
}

func (env environment) checkProtocol() error {
	if name, protocol := env.otlp("PROTOCOL"); protocol != "" && protocol != "http/protobuf" {
		return tracker.Fieldf(name, "must be http/protobuf, the only supported protocol (port 4318 of most collectors)")
	}
	return nil
}

// checkHeaders refuses what the library would put into its log.
func (env environment) checkHeaders() error {
	for _, prefix := range []string{tracesPrefix, exporterPrefix} {
		headers := env.get(prefix + "HEADERS")
		if headers == "" {
			continue
		}
		for pair := range strings.SplitSeq(headers, ",") {
			key, value, ok := strings.Cut(pair, "=")
			value, err := url.PathUnescape(value)
			if !ok || err != nil || !httpguts.ValidHeaderFieldName(strings.TrimSpace(key)) || strings.ContainsFunc(value, unicode.IsControl) {
				return tracker.Fieldf(prefix+"HEADERS", "must be comma-separated name=value pairs with URL-encoded values")
			}
		}
	}
	return nil
}

// checkFiles finds out what is wrong with a file before a connection fails, or
// comes about, without it.
func (env environment) checkFiles() error {
	_, err := env.tlsConfig()
	return err
}

// tlsConfig returns the configuration with the files that the variables name; nil if they name none. The library would
// silently ignore a file that it can't parse, such as one with a byte order mark.
func (env environment) tlsConfig() (*tls.Config, error) {
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	if name, path := env.otlp("CERTIFICATE"); path != "" {
		text, err := readFile(name, path)
		if err != nil {
			return nil, err
		}
		config.RootCAs = x509.NewCertPool()
		if !config.RootCAs.AppendCertsFromPEM(text) {
			return nil, tracker.Fieldf(name, "names a file that contains no PEM certificate")
		}
	}
	for _, prefix := range []string{exporterPrefix, tracesPrefix} { // the later one wins
		pair, err := env.keyPair(prefix+"CLIENT_CERTIFICATE", prefix+"CLIENT_KEY")
		if err != nil {
			return nil, err
		}
		if pair != nil {
			config.Certificates = []tls.Certificate{*pair}
		}
	}
	if config.RootCAs == nil && config.Certificates == nil {
		return nil, nil
	}
	return config, nil
}

// keyPair reads a client's certificate and its key; nil if neither is set.
func (env environment) keyPair(certName, keyName string) (*tls.Certificate, error) {
	certPath, keyPath := env.get(certName), env.get(keyName)
	switch {
	case certPath == "" && keyPath == "":
		return nil, nil
	case certPath == "":
		return nil, tracker.Fieldf(certName, "is missing; %s needs it", keyName)
	case keyPath == "":
		return nil, tracker.Fieldf(keyName, "is missing; %s needs it", certName)
	}
	cert, err := readFile(certName, certPath)
	if err != nil {
		return nil, err
	}
	key, err := readFile(keyName, keyPath)
	if err != nil {
		return nil, err
	}
	pair, err := tls.X509KeyPair(cert, key)
	if err != nil {
		return nil, tracker.Fieldf(keyName, "contains no PEM key that matches the certificate in %s", certName)
	}
	return &pair, nil
}

// readFile reads the file that a variable names; its error doesn't.
func readFile(name, path string) ([]byte, error) {
	text, err := smallfile.Read(path, smallfile.CredentialMaxBytes)
	if err != nil {
		return nil, tracker.Fieldf(name, "names a file that can't be read")
	}
	return text, nil
}

// checkBatches rejects numbers at which the library would panic, or send without a pause.
func (env environment) checkBatches() error {
	for _, n := range []struct {
		name        string
		least, most int
	}{
		{"OTEL_BSP_SCHEDULE_DELAY", 1, msMax},
		{"OTEL_BSP_EXPORT_TIMEOUT", 0, msMax},
		{"OTEL_BSP_MAX_QUEUE_SIZE", 1, spansMax},
		{"OTEL_BSP_MAX_EXPORT_BATCH_SIZE", 1, spansMax},
	} {
		value := env(n.name) // not trimmed: the library does not trim these
		if value == "" {
			continue
		}
		if got, err := strconv.Atoi(value); err != nil || got < n.least || got > n.most {
			return tracker.Fieldf(n.name, "must be a number from %d to %d", n.least, n.most)
		}
	}
	return nil
}
